//! Measures clusters of real nodes on loopback: replication latency, throughput, idle cost, consistency
//! levels, shards and the reserve of memory.
//!
//! The nodes and the load generator share the machine, unlike in production.

pub(crate) mod visibility;
pub(crate) mod rate;
pub(crate) mod idle;
pub(crate) mod consistency;
pub(crate) mod shards;
pub(crate) mod reserve;

use std::time::Duration;

/// The scale of these measurements.
#[derive(Clone, Copy)]
pub(crate) struct Scale {
    /// Likes per second in the measurement of visibility.
    rates: &'static [u32],
    /// Samples per rate.
    samples: usize,
    /// The first rate in the search for the highest sustained one, and the duration of each attempt.
    first_rate: u32,
    rate_time: Duration,
    /// How long the cluster is idle.
    idle_time: Duration,
    /// Likes in each cluster with another number of shards.
    sharded_likes: u64,
    /// The limits up to which nodes are filled, and with what.
    memory_limits: &'static [&'static str],
    shapes: &'static [reserve::Shape],
}

pub(crate) const FULL: Scale = Scale {
    rates: &[100, 1_000, 10_000, 50_000, 100_000],
    samples: 300,
    first_rate: 40_000,
    rate_time: Duration::from_secs(5),
    idle_time: Duration::from_secs(20),
    sharded_likes: 2_000_000,
    memory_limits: &["115MiB", "460MiB"],
    shapes: &reserve::SHAPES,
};

pub(crate) const QUICK: Scale = Scale {
    rates: &[100, 1_000],
    samples: 20,
    first_rate: 1_000_000,
    rate_time: Duration::from_millis(300),
    idle_time: Duration::from_secs(1),
    sharded_likes: 10_000,
    memory_limits: &["115MiB"],
    shapes: &[reserve::SHAPES[0]],
};
