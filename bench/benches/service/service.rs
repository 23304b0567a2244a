//! What the measured servers have in common.

use std::time::Duration;

use likewise_harness::process::Process;

use crate::cpu::CpuClock;
use crate::protocol::Endpoint;

/// How long a server may take to start or to stop.
pub(crate) const START_TIMEOUT: Duration = Duration::from_secs(600);

/// The durability of acknowledged likes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Durability {
    /// A like is synced to disk before it is acknowledged.
    Always,
    /// A like is written to disk, but its acknowledgement does not wait for a sync.
    Never,
    /// Likes are only in memory.
    InMemory,
}

/// A running server that stores likes. Dropping it ends its process.
pub(crate) trait Service {
    fn endpoint(&self) -> Endpoint;
    fn process(&self) -> &Process;

    /// The endpoints over which clients spread their connections.
    fn endpoints(&self) -> Vec<Endpoint> {
        vec![self.endpoint()]
    }

    /// All processes of a service that has several.
    fn processes(&self) -> Vec<&Process> {
        vec![self.process()]
    }

    fn clock(&self) -> CpuClock {
        CpuClock::of_all(self.processes())
    }

    /// Bytes of memory in use: by default, the resident memory of the process.
    fn memory_bytes(&self) -> f64 {
        self.process().resident_bytes() as f64
    }

    /// Runs the maintenance that is due after a bulk load.
    fn maintain(&self) {}
}
