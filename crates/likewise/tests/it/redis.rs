//! The Redis port: its replies, and the features that only a node has. `.ci/run counterparts` compares it with Redis.

use likewise_harness::redis as client;

mod access;
mod audit;
mod budgets;
mod clients;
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

#[test]
fn a_node_gives_the_documented_replies() {
    let node = client::node(&[]);
    client::conversation::check_replies(client::Client::of(&node), '=');
}
