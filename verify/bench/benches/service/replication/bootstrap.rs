//! The time until an empty node has copied all likes from a full one.

use std::path::Path;
use std::time::Instant;

use likewise_harness::node::Setup;

use super::Scale;
use crate::cluster;
use crate::http::write_now;
use crate::likes::hash;
use crate::load::in_bulk;
use crate::node::{Node, sent_bytes};
use crate::service::{Durability, Service};

/// Likes per post.
const LIKES_PER_POST: u64 = 10;

/// The number of users. Each of them likes about twenty posts.
const USERS: u64 = 500_000;

pub(crate) fn run(folder: &Path, scale: Scale) {
    println!("### An empty node joins a full node\n");
    println!(
        "| likes | ready after | equal after | bytes sent | bytes per like | CPU time of the full node | of the empty node |"
    );
    println!("|---:|---:|---:|---:|---:|---:|---:|");
    let full = Node::start(Setup::new("full", folder), Durability::Always);
    full.child.wait_until_ready();
    in_bulk(full.http(), 0..scale.likes, |numbers, to| {
        let like = |number| (number / LIKES_PER_POST, hash(number) % USERS);
        write_now(to, numbers.map(u64::from).map(like))
    });
    let (cpu, sent) = (full.process().cpu_seconds(), sent_bytes(&full.child));
    let started = Instant::now();
    let empty =
        Node::start(Setup::new("empty", folder).join(&full.child.address), Durability::Always);
    empty.child.wait_until_ready();
    let ready = started.elapsed();
    let nodes = [full, empty];
    cluster::wait_until_equal(&nodes);
    let equal = started.elapsed();
    let sent = sent_bytes(&nodes[0].child) - sent;
    println!(
        "| {} | {:.2} s | {:.2} s | {sent:.0} | {:.1} | {:.2} s | {:.2} s |\n",
        scale.likes,
        ready.as_secs_f64(),
        equal.as_secs_f64(),
        sent / f64::from(scale.likes),
        nodes[0].process().cpu_seconds() - cpu,
        nodes[1].process().cpu_seconds(),
    );
}
