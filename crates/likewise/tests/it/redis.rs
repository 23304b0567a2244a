//! The Redis port: the replies are compared with those of Redis, and features that only a node has are tested.

mod access;
mod audit;
mod budgets;
mod client;
mod clients;
mod comparison;
mod conversation;
mod kept_pages;
mod lists;
mod removals;
mod order;
mod pipelines;
mod scans;
mod settings;
mod shards;
mod sorted_sets;
mod transactions;
mod wait;
