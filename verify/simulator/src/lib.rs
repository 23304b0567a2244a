//! A deterministic simulator that injects faults into Likewise.
//!
//! It runs many machines in one thread, each with the real replica, membership and journal on a disk in memory.
//! Between them is a network that loses, duplicates, delays and blocks messages, and clients retry their requests. A
//! [`scenario`] and a seed decide everything, so each failure can be repeated:
//!
//! ```text
//! cargo run --release -p likewise-sim -- --seed 17          one run, line by line
//! cargo run --release -p likewise-sim -- --runs 10000       many runs, and the shortest one that fails
//! ```
//!
//! A run has two phases. In the fault phase, faults happen as its [`options`] and its [`schedule`] say, and no promise
//! may be broken. In the recovery phase there are no faults. Within a bounded time all nodes must have equal states,
//! agree on the members, and have each like that was acknowledged to a client.
//!
//! Reading order: [`world`] and its modules, `machine`, `storage`, `network`, `clients`, `quorum_clients`,
//! `voter_tracker`; `model`, which knows what must hold; [`run`], which runs a seed, and shrinks failing runs;
//! [`sweep`], which runs many seeds; [`mistakes`], which the runs must find.
//! [`scaling`] is separate: it measures latency and traffic by cluster size.

pub mod rng;
pub mod clock;
pub mod scenario;
pub mod options;
pub mod schedule;
pub mod trace;
pub mod world;
mod machine;
mod storage;
mod ledger;
mod consumer;
mod network;
mod clients;
mod quorum_clients;
mod voter_tracker;
mod model;
pub mod run;
pub mod sweep;
pub mod mistakes;
pub mod scaling;
