//! Whether the node is ready for reads and for writes, and why not.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use likewise_replica::cluster::copies::CopyStatus;
use likewise_replica::input::Input;
use likewise_replica::request::memory::Memory;
use parking_lot::Mutex;

use super::{Event, Node};
use crate::memory::{self, MemoryLimit, MemoryUsage};

/// Readiness of the node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// Whether the node is ready for reads, its disk takes writes, and it reaches the zones that must store them.
    pub ready: bool,
    /// Whether load balancers should send reads here.
    pub readable: bool,
    /// Whether the disk takes writes.
    pub writable: bool,
    /// The reason, for people.
    pub detail: String,
}

/// What all threads know of the readiness. The event loop publishes the part of the replica.
#[derive(Default)]
pub(super) struct Readiness {
    draining: AtomicBool,
    expected_peers: AtomicUsize,
    awaits_mate: AtomicBool,
    pub(super) has_met_peers: AtomicBool,
    pub(super) had_peers_before: AtomicBool,
    pub(super) caught_up: AtomicBool,
    pub(super) behind: AtomicBool,
    copies: Mutex<CopyStatus>,
}

impl Readiness {
    /// A node that lacks copies at its start must not look ready before the first turn of its event loop.
    pub(super) fn new(copies: CopyStatus) -> Self {
        Self { copies: Mutex::new(copies), ..Self::default() }
    }
}

impl Node {
    /// Whether the node is ready, and why not.
    #[must_use]
    pub fn status(&self) -> Status {
        let draining = self.is_draining().then(|| "shutting down".to_owned());
        let unreadable = draining.or_else(|| self.why_incomplete());
        let read_only = self.read_only();
        let full = self.memory().and_then(|(level, usage)| memory::problem(level, usage));
        let readable = unreadable.is_none();
        let writable = read_only.is_none();
        let shortage = self.copy_status().shortage().map(|shortage| shortage.to_string());
        let ready = readable && writable && shortage.is_none();
        let problems: Vec<String> =
            [unreadable, read_only, shortage, full].into_iter().flatten().collect();
        let detail = if problems.is_empty() {
            "recovered and writable".to_owned()
        } else {
            problems.join("; ")
        };
        Status { ready, readable, writable, detail }
    }

    /// Whether the node can make the copies that its settings ask for.
    #[must_use]
    pub fn copy_status(&self) -> CopyStatus {
        *self.0.readiness.copies.lock()
    }

    /// Publishes a new status of copies, and tells the operator when a shortage begins or ends.
    pub(super) fn publish_copies(&self, before: CopyStatus, now: CopyStatus) {
        *self.0.readiness.copies.lock() = now;
        match (before.shortage(), now.shortage()) {
            // A node that stops closes its links itself.
            (None, Some(shortage)) if !self.is_draining() => {
                tracing::warn!("writes are refused, and reads go on: {shortage}");
            }
            (Some(_), None) => {
                tracing::info!(
                    zones = now.reachable,
                    "this node reaches enough zones, and takes writes"
                );
            }
            _ => {}
        }
    }

    /// Why this node may lack many of the likes that its peers have, if it may.
    #[must_use]
    pub fn why_incomplete(&self) -> Option<String> {
        if self.is_behind() {
            return Some("behind the cluster: no room for the changes of peers".to_owned());
        }
        if !self.is_catching_up() {
            return None;
        }
        let mut why = match self.0.cluster.lock().peers.len() {
            0 => "no link to any member yet".to_owned(),
            1 => "1 member linked".to_owned(),
            linked => format!("{linked} members linked"),
        };
        if !self.has_met_peers() {
            let nodes = self.0.readiness.expected_peers.load(Ordering::Relaxed) + 1;
            let scope = if self.has_shards() { " for this shard" } else { "" };
            why += &format!(", and expect-nodes is {nodes}{scope}");
        }
        if self.0.readiness.awaits_mate.load(Ordering::Relaxed) {
            why += ", and it waits for the likes of a member of its shard that was down";
        }
        Some(format!("catching up with the cluster: {why}"))
    }

    /// Limits the memory of the node. A second call has no effect.
    pub fn limit_memory(&self, limit: MemoryLimit) {
        let _ = self.0.memory_limit.set(limit);
        self.0.turns.events.send(Event::Input(Input::Tick));
    }

    /// The level of the memory and its usage, if there is a limit.
    #[must_use]
    pub fn memory(&self) -> Option<(Memory, MemoryUsage)> {
        let usage = self.0.memory_limit.get()?.measure();
        Some((*self.0.memory.lock(), usage))
    }

    /// Keeps the node from serving likes until it has met so many peers of its shard, and has caught up. Call it before the
    /// first link opens.
    pub(crate) fn expect_peers(&self, peers: usize) {
        self.0.readiness.expected_peers.store(peers, Ordering::Relaxed);
        self.0.turns.events.send(Event::Input(Input::Joining { peers }));
    }

    /// Keeps the node from serving likes until it has caught up, because a member of its shard that is down may have them.
    pub(crate) fn await_mate(&self) {
        self.0.readiness.awaits_mate.store(true, Ordering::Relaxed);
    }

    /// Whether the node has met the peers that it expects.
    pub(crate) fn has_met_peers(&self) -> bool {
        !self.is_joining() || self.0.readiness.has_met_peers.load(Ordering::Relaxed)
    }

    /// Whether the node is new, knows that it has peers, and has not caught up with them. Its counts would be false zeros.
    #[must_use]
    pub fn is_joining(&self) -> bool {
        let Readiness { expected_peers, awaits_mate, .. } = &self.0.readiness;
        self.is_catching_up()
            && (expected_peers.load(Ordering::Relaxed) > 0 || awaits_mate.load(Ordering::Relaxed))
    }

    /// Whether the node has no room for the changes of peers, while a peer goes on.
    #[must_use]
    pub fn is_behind(&self) -> bool {
        self.0.readiness.behind.load(Ordering::Relaxed)
    }

    /// Tells the node whether it knew other members before this start.
    pub(crate) fn set_had_peers_before(&self, had_peers: bool) {
        self.0.readiness.had_peers_before.store(had_peers, Ordering::Relaxed);
    }

    /// Makes the node ready without a peer to catch up with: it runs standalone, or is the first of its cluster.
    pub fn skip_catch_up(&self) {
        // Not left to the node thread: a standalone node must be ready before its first request.
        if !self.0.must_hear_peers {
            self.0.readiness.caught_up.store(true, Ordering::Relaxed);
        }
        // An error means that the node thread has ended, and then nothing becomes ready any more.
        self.0.turns.events.send(Event::Input(Input::Alone));
    }

    /// Reports "not ready" from now on, so that load balancers send new requests to other nodes.
    pub fn drain(&self) {
        self.0.readiness.draining.store(true, Ordering::Relaxed);
        // Open event streams check for this when they wake up, and end.
        self.0.changes.interrupt();
    }

    /// Whether the node is shutting down.
    #[must_use]
    pub fn is_draining(&self) -> bool {
        self.0.readiness.draining.load(Ordering::Relaxed)
    }

    /// Whether the node is still copying what its peers have.
    #[must_use]
    pub fn is_catching_up(&self) -> bool {
        !self.0.readiness.caught_up.load(Ordering::Relaxed)
    }
}
