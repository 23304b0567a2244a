//! Measures how a cluster scales: how long a like takes to reach all nodes, and what each node sends.
//!
//! Real replicas and memberships run on a network without faults, in one thread and from one seed.
//! [`world`](crate::world) checks each step of up to ten machines. This module must fit a thousand nodes, so it
//! simulates only what the results need: the latencies of messages and syncs. `cargo bench -p likewise-bench
//! --bench convergence` prints the tables and draws the plot.
//!
//! Reading order: [`measure`], `cluster`, `memberships`; `event_queue`, `streams`; [`propagation`], [`traffic`].

use std::time::Duration;

use likewise_replica::limits::NOTICE_INTERVAL;

mod cluster;
mod memberships;
mod event_queue;
mod streams;
pub mod propagation;
pub mod traffic;

use cluster::Cluster;
use memberships::Memberships;
use propagation::Latency;
use traffic::Traffic;

/// The mean latency of a message, as between two data centers of one city. Single ones differ by up to half of it.
pub const LATENCY: Duration = Duration::from_millis(1);

/// The mean time of a sync, which differs in the same way.
pub const SYNC: Duration = Duration::from_millis(1);

/// The time between two turns of a node with more work.
const TURN: Duration = Duration::from_micros(20);

/// The number of posts.
const POSTS: usize = 1_000;

/// The time until the first repairs are over, so that only new entries are sent.
const FIRST_REPAIRS: Duration = Duration::from_secs(3);

/// The time between two checks whether all likes have arrived.
const STEP: Duration = Duration::from_millis(100);

/// The time until a thousand memberships have stopped announcing each other.
const MEMBERSHIP_WARMUP: Duration = Duration::from_secs(15);

/// What to measure.
#[derive(Clone, Copy, Debug)]
pub struct Setup {
    /// The number of nodes.
    pub nodes: usize,
    /// The number of shards, of which the number of nodes is a multiple. With 1, all nodes have everything.
    pub shards: usize,
    /// The seed of all random choices.
    pub seed: u64,
    /// Likes a second in the whole cluster.
    pub likes_a_second: f64,
    /// The time before the measurement.
    pub before: Duration,
    /// The time of the measurement.
    pub time: Duration,
    /// How long the last likes may take.
    pub timeout: Duration,
}

/// The results.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Measurement {
    /// The number of likes.
    pub likes: usize,
    /// The number of peers that a node replicates to.
    pub peers: usize,
    /// The time until a client had its answer.
    pub answers: Latency,
    /// The time until half of the other nodes that will have a like had it.
    pub half: Latency,
    /// The time until all of them had it.
    pub all: Latency,
    /// What a node sent in a second.
    pub traffic: Traffic,
}

/// Runs a measurement.
///
/// # Errors
/// If some likes have not reached all nodes in time.
pub fn measure(setup: &Setup) -> Result<Measurement, String> {
    let Setup { nodes, seed, likes_a_second, .. } = *setup;
    let mut members = Memberships::new(nodes, seed);
    let mut cluster = Cluster::new(seed, &members.wanted(), setup.shards);
    cluster.run_until(FIRST_REPAIRS);
    cluster.like(likes_a_second);
    cluster.run_until(FIRST_REPAIRS + setup.before);
    cluster.count_keep_alives();
    cluster.streams.traffic = Traffic::default();
    let (first, begin) = (cluster.likes.len(), cluster.now);
    cluster.run_until(begin + setup.time);
    cluster.count_keep_alives();
    let sent = cluster.streams.traffic;
    let likes = first..cluster.likes.len();
    let end = cluster.now + setup.timeout;
    while !cluster.likes.have_arrived(likes.clone()) {
        if cluster.now >= end {
            return Err(format!("some likes have not reached all nodes after {:?}", setup.timeout));
        }
        cluster.run_until(cluster.now + STEP);
    }
    let [half, all] = cluster.likes.latencies(likes.clone());
    let answers = cluster.likes.answers(likes.clone());
    // Each node sends its whole view once in this time.
    let gossip = members.listen(&cluster.links, MEMBERSHIP_WARMUP, NOTICE_INTERVAL);
    let mut traffic = sent.a_node_a_second(nodes, setup.time);
    traffic += gossip.a_node_a_second(nodes, NOTICE_INTERVAL);
    let peers = cluster.links.len() / nodes;
    Ok(Measurement { likes: likes.len(), peers, answers, half, all, traffic })
}
