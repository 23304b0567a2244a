//! A step of a rolling update: restarts a node with its data.
//!
//! When a node is ready, it holds all likes that its peers held when it started. To check that, this waits until all
//! peers hold every acknowledged like, starts the node, and exports its likes as soon as it is ready.

use std::time::{Duration, Instant};

use crate::cluster::Cluster;
use crate::export::{export, missing};
use crate::load::Load;
use crate::record::Record;
use crate::wait::{TIMEOUT, check, wait_until};

/// Writes that other nodes acknowledge while the node is down.
const WRITES: usize = 100;

/// The measurements of a step.
#[derive(Debug)]
pub struct Step {
    /// The time from SIGTERM to the end of the process.
    pub stopped: Duration,
    /// The time from the next start until the node is ready.
    pub ready: Duration,
    /// Likes that the node did not hold then. All of them were acknowledged by a peer in the last milliseconds.
    pub late: usize,
}

/// Stops a node with SIGTERM, starts it again, and waits until it is ready.
pub fn restart(cluster: &mut Cluster, number: usize, clients: &Load) -> Step {
    let start = Instant::now();
    let status = cluster.nodes[number].stop();
    assert!(status.success(), "node {number} ended with {status}");
    let stopped = start.elapsed();
    clients.wait_for_writes(WRITES);
    let before = clients.record();
    for peer in cluster.running() {
        wait_until(&format!("{} has all acknowledged likes", peer.setup.name), TIMEOUT, || {
            let missing = missing(&export(&peer.url).0, &before);
            check(missing.is_empty(), || format!("{} are missing", missing.len()))
        });
    }
    let start = Instant::now();
    let node = &mut cluster.nodes[number];
    node.restart();
    let mut just_before = Record::default();
    wait_until(&format!("{} is ready", node.setup.name), TIMEOUT, || {
        just_before = clients.record();
        node.check_ready()
    });
    let ready = start.elapsed();
    let versions = export(&node.url).0;
    let missing_before = missing(&versions, &before);
    assert!(missing_before.is_empty(), "node {number} is ready without {missing_before:?}");
    Step { stopped, ready, late: missing(&versions, &just_before).len() }
}
