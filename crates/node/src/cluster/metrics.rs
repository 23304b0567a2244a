//! Counters of gossip and links.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use parking_lot::Mutex;

/// Counters of gossip and links.
#[derive(Debug, Default)]
pub struct ClusterMetrics {
    /// Gossip packets sent.
    pub packets_sent: AtomicU64,
    /// Gossip packets received.
    pub packets_received: AtomicU64,
    /// Bytes of sent packets.
    pub packet_bytes_sent: AtomicU64,
    /// Bytes of received packets.
    pub packet_bytes_received: AtomicU64,
    /// Packets that were not sent, because the socket was busy.
    pub packets_dropped: AtomicU64,
    /// Received packets that were rejected, by reason.
    pub packets_refused: ReasonCounters,
    /// Links that failed to open, in either direction, by reason.
    pub links_refused: ReasonCounters,
    /// Open links that broke, by reason.
    pub links_broken: ReasonCounters,
    /// Attempts of this node to open a link.
    pub link_attempts: AtomicU64,
    /// Those attempts that failed.
    pub link_failures: AtomicU64,
    /// Bytes sent on links.
    pub link_bytes_sent: Arc<AtomicU64>,
    /// Bytes received on links.
    pub link_bytes_received: Arc<AtomicU64>,
}

impl ClusterMetrics {
    pub(super) fn new() -> Self {
        let of_packets = ["cluster", "secret", "stale", "forged", "not_likewise"];
        let of_links = ["cluster", "secret", "version", "not_likewise", "connect"];
        Self {
            packets_refused: ReasonCounters::new(of_packets),
            links_refused: ReasonCounters::new(of_links),
            links_broken: ReasonCounters::new(["connection", "silent", "stuck"]),
            ..Self::default()
        }
    }
}

/// One counter for each reason. The reasons are constants in the code, so their number is bounded.
#[derive(Debug, Default)]
pub struct ReasonCounters(Mutex<BTreeMap<&'static str, u64>>);

impl ReasonCounters {
    /// Counters for these reasons, at 0. A counter that exists before its first event shows an increase in
    /// Prometheus; one that appears with the value 1 does not.
    fn new<const N: usize>(reasons: [&'static str; N]) -> Self {
        Self(Mutex::new(reasons.map(|reason| (reason, 0)).into()))
    }

    /// Counts an event with this reason.
    pub(super) fn count(&self, reason: &'static str) {
        *self.0.lock().entry(reason).or_default() += 1;
    }

    /// The count of each reason.
    pub fn all(&self) -> BTreeMap<&'static str, u64> {
        self.0.lock().clone()
    }
}
