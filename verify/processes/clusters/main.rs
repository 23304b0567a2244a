//! Tests of clusters of real processes, with faults of nodes and of the network, and tests with so much data that
//! they need an optimized binary.

#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

mod faults;
#[cfg(target_os = "linux")]
mod hanging_disk;
#[cfg(target_os = "linux")]
mod health;
#[cfg(target_os = "linux")]
mod gray;
mod images;
mod interrupted_joins;
mod joining;
mod leaving;
#[cfg(target_os = "linux")]
mod memory;
mod rolling;
mod shards;
mod moving;
mod zones;
#[cfg(target_os = "linux")]
mod slips;
#[cfg(target_os = "linux")]
mod partition;
#[cfg(target_os = "linux")]
mod slow_line;
mod cut_links;
mod choices;
mod clicks;
mod any_size;
#[cfg(target_os = "linux")]
mod network;
mod voters;
mod backups;
mod large_imports;
mod merges;
mod rejected_peers;
mod checked_restarts;
mod twins;
#[cfg(target_os = "linux")]
mod histories;
#[cfg(target_os = "linux")]
mod recorded_clients;
#[cfg(target_os = "linux")]
mod demo;
mod events;
mod playground;
mod collector;
mod traces;
mod shard_view;
#[cfg(target_os = "linux")]
mod mixed;
