//! What a node may put off under load, and for how long.
//!
//! A sync is *put off* if something waits for the next batch, and a turn ends without giving that batch to the idle disk. Whether a
//! node is under load follows from the requests that have waited for copies, and not from what the node thinks.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use likewise_replica::cluster::member::LinkId;
use likewise_replica::limits::{
    FRAMES_PER_ROUND_TRIP, LOAD_TIME, MOVED_CHUNK_SYNC_DELAY, SYNC_DELAY_UNDER_LOAD, TICK_MIN,
    TICK_PER_PEER, TICK_UNDER_LOAD,
};
use likewise_replica::message::Message;

use super::World;

/// What the simulator has seen of the load of one node. All times are those of the node's clock.
#[derive(Default)]
pub(super) struct LoadWatch {
    /// When enough requests for a load have last waited for copies.
    loaded_at: Option<Duration>,
    /// Since when each turn has put off the sync.
    put_off_since: Option<Duration>,
    /// The frames with write sets that this node has received, and has not acknowledged.
    write_sets: BTreeSet<(LinkId, u64)>,
    /// When each frame of this node has left, until the peer acknowledges it.
    sent: BTreeMap<(LinkId, u64), Duration>,
    /// The longest time that a peer has taken to acknowledge a frame.
    slowest_ack: Duration,
    /// Whether the journal has stalled or failed, and has not confirmed a batch since.
    pub(super) is_stopped: bool,
}

impl LoadWatch {
    /// Notes a message that the node has received.
    pub(super) fn received(&mut self, link: LinkId, message: &Message, now: Duration) {
        match *message {
            Message::WriteSet { frame, .. } => _ = self.write_sets.insert((link, frame)),
            Message::Ack { frame } => {
                let sent_at = self.sent.remove(&(link, frame)).unwrap_or(now);
                self.slowest_ack = self.slowest_ack.max(now - sent_at);
            }
            _ => {}
        }
    }

    /// Notes a message that the node has sent.
    pub(super) fn sent(&mut self, link: LinkId, message: &Message, now: Duration) {
        match *message {
            Message::Ack { frame } => _ = self.write_sets.remove(&(link, frame)),
            Message::WriteSet { frame, .. }
            | Message::Delta { frame, .. }
            | Message::Chunk { frame, .. } => _ = self.sent.insert((link, frame), now),
            _ => {}
        }
    }

    /// Notes that the node has given a batch to its disk.
    pub(super) const fn sync_began(&mut self) {
        self.put_off_since = None;
    }

    /// Whether the node has been under load within this time.
    fn was_loaded(&self, within: Duration, now: Duration) -> bool {
        self.loaded_at.is_some_and(|at| now <= at + LOAD_TIME + within)
    }
}

impl World {
    /// Notes whether a node is under load at this moment.
    pub(super) fn watch_load(&mut self, machine: usize, local: Duration) {
        let Some(node) = &mut self.machines[machine].node else { return };
        if node.replica.backlog().pending_copies >= self.options.bounds.load_requests {
            node.observed.load.loaded_at = Some(local);
        }
    }

    /// Checks at the end of a turn that a node puts off only what it may.
    pub(super) fn check_load(&mut self, machine: usize, local: Duration) {
        let has_moves = self.options.moves > 0;
        let Some(node) = &mut self.machines[machine].node else { return };
        let (backlog, watch) = (node.replica.backlog(), &mut node.observed.load);
        let next_turn = node.replica.next_deadline().unwrap_or(Duration::MAX);
        let mut broken = None;

        let is_disk_idle = node.observed.persisting_since.is_none() && !watch.is_stopped;
        if is_disk_idle && backlog.waiting > 0 {
            self.stats.put_off_syncs += u64::from(watch.put_off_since.is_none());
            let since = *watch.put_off_since.get_or_insert(local);
            let delay = if has_moves { MOVED_CHUNK_SYNC_DELAY } else { SYNC_DELAY_UNDER_LOAD };
            let is_open = |(link, _): &(LinkId, u64)| node.links.contains_key(link);
            if !has_moves && !watch.was_loaded(delay, local) {
                broken = Some("a calm node puts off no sync");
            } else if next_turn > since + delay {
                broken = Some("a sync is put off only for a moment");
            } else if backlog.frames == 0 && watch.write_sets.iter().any(is_open) {
                broken = Some("the write set of a peer is synced at once");
            }
        } else {
            watch.put_off_since = None;
        }

        // Some frames for another shard are further apart.
        if self.options.shards == 1 && backlog.outbox > 0 && backlog.in_flight == 0 {
            let is_loaded = watch.was_loaded(TICK_UNDER_LOAD, local);
            let tick = if is_loaded { TICK_UNDER_LOAD } else { TICK_MIN };
            let of_distance = watch.slowest_ack / FRAMES_PER_ROUND_TRIP;
            let of_peers = TICK_PER_PEER * self.machines.len() as u32;
            if next_turn > local + tick.max(of_distance).max(of_peers) {
                broken = Some("a change leaves for each peer within a tick");
            }
        }
        if let Some(check) = broken {
            self.fail(check, format!("n{machine}: {backlog:?}, next turn at {next_turn:?}"));
        }
    }
}
