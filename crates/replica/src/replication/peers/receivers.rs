//! The sending side of replication: a record and an outbox for each peer that this node has opened a link to.
//!
//! | module | subject |
//! |---|---|
//! | `spreading` | which peers get a change |
//! | `schedule` | when repair runs with which peer |
//! | `missing` | how the findings of repair are sent |
//! | `progress` | how many changes each peer lacks |

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use likewise_state::mistake;
use likewise_state::slot::Slots;

use super::RepairMetrics;
use super::write_sets::WriteSetProgress;
use crate::cluster::health::Standing;
use crate::cluster::member::{LinkId, NodeId, Peer};
use crate::limits::{BACKLOG_TIMEOUT, PENDING_REPAIR_ROUNDS, TICK_MAX, TICK_MIN, TICK_PER_PEER};
use crate::replication::backlogs::Backlogs;
use crate::replication::outbox::{LastRead, Mark, Outbox};
use crate::replication::runtime::Runtime;
use crate::request::memory::Memory;
use crate::request::trace::TraceContext;

pub(crate) mod spreading;
mod schedule;
mod missing;
mod progress;

use progress::PeerProgress;
use schedule::RepairSchedule;
use spreading::WantedSlots;

/// The peers that this node sends its changes to. Nothing here depends on the health of a node.
pub(crate) struct Receivers {
    pub(crate) by_node: BTreeMap<NodeId, Receiver>,
    /// The slots that are relayed to any receiver.
    relayed: Slots,
    pub(crate) backlogs: Backlogs,
    /// The earliest time at which an outbox has a frame to send. Checking hundreds of outboxes after each input would
    /// take most of a node's time.
    pub(crate) frames_due: Duration,
    pub(crate) schedule: RepairSchedule,
    /// The peers that are due to hear that their outbox has dropped entries.
    pub(crate) new_gaps: BTreeSet<NodeId>,
    /// When an entry has last changed here.
    last_change: Duration,
    pub(crate) progress: PeerProgress,
    pub(crate) metrics: RepairMetrics,
}

/// The record that this node keeps for sending its changes to one peer. The peer is the one that receives.
pub(crate) struct Receiver {
    pub(crate) link: LinkId,
    pub(crate) is_same_shard: bool,
    /// Whether a copy at the peer can replace the copy at this node: the peer has a disk, or neither node has one.
    pub(crate) keeps_entries: bool,
    wanted: WantedSlots,
    pub(crate) outbox: Outbox,
    pub(crate) write_sets: WriteSetProgress,
    /// Grows whenever the peer may lack changes that are not in the outbox. A migration to the peer then starts over.
    ///
    /// The causes are a full outbox, a bulk transfer into a relayed slot, and the last repair before this node leaves.
    pub(crate) outbox_gaps: u64,
    /// Whether the outbox has dropped entries since the last heartbeat.
    pub(crate) has_untold_gap: bool,
    /// The standing in the last heartbeat.
    pub(crate) told_standing: Option<Standing>,
    /// Until when this node holds back its first heartbeat on this link. `None` once the peer has acknowledged the
    /// backlog.
    ///
    /// The first heartbeat tells a restarted peer that it has the whole backlog: see [`heartbeat`](crate::replication::health::heartbeat).
    pub(crate) first_heartbeat_due: Option<Duration>,
    pub(crate) overflows: u64,
    /// How many more rounds of repair are needed. At 0, this node is sure that the peer lacks only what is in the
    /// outbox.
    pub(crate) pending_rounds: u32,
    pub(crate) delivery: Delivery,
    /// What the peer said when states were last compared: see [`PeerStatus::bootstrapped`](super::PeerStatus::bootstrapped).
    pub(crate) bootstrapped: Option<bool>,
    takes_contexts: bool,
    /// How long to wait before the next repair, because the peer has said that it is busy.
    busy_delay: Duration,
}

/// The sender's side of [catching up](crate::replication::health::catching_up): how far this node has come in sending one peer the entries that this node had when
/// the link opened.
///
/// This is unrelated to the message `Delivered`, which belongs to moving slots.
#[derive(Clone, Copy)]
pub(crate) enum Delivery {
    /// Repair is pending, so some of these entries may not be in the outbox yet.
    Repairing,
    /// Each of these entries is at the peer, or in the outbox before this mark.
    Sending(Mark),
    /// The peer has acknowledged all these entries.
    Done,
}

impl Receiver {
    /// At most how many entries the peer lacks, if that is known. A peer that does not keep them counts as lacking all.
    pub(super) fn lacking(&self) -> Option<u64> {
        let is_known = self.pending_rounds == 0 && !self.outbox.is_transferring();
        (is_known && self.keeps_entries).then(|| self.outbox.entries() as u64)
    }
}

impl Receivers {
    pub(super) fn new(came_with_data: bool, runtime: &Runtime) -> Self {
        Self {
            by_node: BTreeMap::new(),
            relayed: Slots::NONE,
            backlogs: Backlogs::new(runtime.bounds.outbox_entries, came_with_data),
            frames_due: Duration::MAX,
            schedule: RepairSchedule::new(runtime.me),
            new_gaps: BTreeSet::new(),
            last_change: Duration::ZERO,
            progress: PeerProgress::default(),
            metrics: RepairMetrics::default(),
        }
    }

    pub(crate) fn get(&self, node: &NodeId) -> Option<&Receiver> {
        self.by_node.get(node)
    }

    pub(crate) fn get_mut(&mut self, node: &NodeId) -> Option<&mut Receiver> {
        self.by_node.get_mut(node)
    }

    /// Counts the entries of a peer that have changed the state.
    pub(crate) fn merged(&mut self, entries: u64, now: Duration) {
        self.metrics.merged += entries;
        if entries > 0 {
            self.last_change = now;
            self.progress.merged(entries);
        }
    }

    /// Sends the changes for a peer on this link from now on, beginning with the peer's backlog.
    pub(super) fn add(
        &mut self,
        link: LinkId,
        peer: &Peer,
        is_same_shard: bool,
        keeps_entries: bool,
        runtime: &Runtime,
    ) {
        self.suspend(peer.node, runtime.now);
        let backlog = if is_same_shard { self.backlogs.take(peer.node) } else { Vec::new() };
        let mut outbox = Outbox::new(runtime.bounds, backlog, runtime.now);
        if !is_same_shard {
            outbox.pace();
        }
        self.frames_due = self.frames_due.min(outbox.next_deadline());
        let receiver = Receiver {
            link,
            is_same_shard,
            keeps_entries,
            wanted: WantedSlots::without_moves(is_same_shard),
            outbox,
            write_sets: WriteSetProgress::default(),
            outbox_gaps: 0,
            has_untold_gap: false,
            told_standing: None,
            first_heartbeat_due: Some(runtime.now + BACKLOG_TIMEOUT),
            overflows: 0,
            // Also with a backlog: the peer may have lost entries that it had acknowledged.
            pending_rounds: PENDING_REPAIR_ROUNDS,
            delivery: Delivery::Repairing,
            // There is nothing to catch up with in another shard.
            bootstrapped: if is_same_shard { None } else { Some(false) },
            takes_contexts: peer.takes_contexts,
            busy_delay: Duration::ZERO,
        };
        self.by_node.insert(peer.node, receiver);
        self.schedule.link_opened(peer.node, runtime.now);
    }

    /// Stops sending to a peer, and keeps the entries that the peer has not acknowledged.
    pub(super) fn suspend(&mut self, node: NodeId, now: Duration) {
        self.note_shared(node);
        let Some(receiver) = self.by_node.remove(&node) else { return };
        self.schedule.cancel(node);
        if receiver.is_same_shard {
            self.backlogs.begin(node, receiver.outbox.into_unacknowledged(), now);
        }
    }

    /// Whether a peer has not yet acknowledged the backlog that this node had for it.
    pub(crate) fn has_backlog_for(&self, node: NodeId) -> bool {
        self.by_node.get(&node).is_some_and(|receiver| receiver.outbox.has_backlog())
    }

    /// The time since an entry has last changed here.
    pub(crate) const fn quiet_time(&self, now: Duration) -> Duration {
        now.saturating_sub(self.last_change)
    }

    /// Changes the outbox of a peer, if this node sends to it.
    pub(crate) fn with_outbox(&mut self, node: NodeId, change: impl FnOnce(&mut Outbox)) {
        if let Some(receiver) = self.by_node.get_mut(&node) {
            change(&mut receiver.outbox);
            mistake!("no deadline for a changed outbox" => return);
            self.frames_due = self.frames_due.min(receiver.outbox.next_deadline());
        }
    }

    /// The last changes belong to a trace.
    pub(crate) fn trace(&mut self, context: TraceContext) {
        mistake!("contexts are sent to peers that don't accept them" =>
            return self.by_node.values_mut().for_each(|receiver| receiver.outbox.trace(context)));
        for receiver in self.by_node.values_mut().filter(|receiver| receiver.takes_contexts) {
            receiver.outbox.trace(context);
        }
    }

    /// Makes outputs of everything that is due.
    pub(crate) fn advance(&mut self, memory: Memory, runtime: &mut Runtime) {
        if runtime.now >= self.frames_due {
            self.send_frames(memory, runtime);
        }
    }

    fn send_frames(&mut self, memory: Memory, runtime: &mut Runtime) {
        let peers = self.of_this_shard().count() as u32;
        // With more peers, each gets frames less often, so that the number of frames in a second stays bounded.
        let tick = (TICK_PER_PEER * peers).clamp(TICK_MIN, TICK_MAX);
        let further_tick = tick.max(runtime.load.tick_of_further_nodes(runtime.now));
        let (mut frames, mut last_read) = (Vec::new(), LastRead::default());
        self.frames_due = Duration::MAX;
        for receiver in self.by_node.values_mut() {
            let tick = match receiver {
                // No client waits for changes of slots that only one side serves, and each frame costs the peer a sync.
                _ if receiver.wanted.is_apart => TICK_MAX,
                _ if receiver.is_same_shard && !receiver.write_sets.is_of_voter() => further_tick,
                _ => tick,
            };
            while let Some(frame) = receiver.outbox.poll(tick, memory, &mut last_read, runtime) {
                frames.push((receiver.link, frame));
            }
            self.frames_due = self.frames_due.min(receiver.outbox.next_deadline());
        }
        for (link, frame) in frames {
            runtime.send(link, &frame);
        }
    }

    /// Whether all peers have acknowledged their outboxes, and no repair is pending.
    pub(crate) fn is_flushed(&self) -> bool {
        let mut receivers = self.by_node.values();
        receivers.all(|receiver| receiver.outbox.is_empty() && receiver.pending_rounds == 0)
    }

    /// The peers of the same shard that this node sends its changes to.
    pub(crate) fn of_this_shard(&self) -> impl Iterator<Item = NodeId> {
        let peers = self.by_node.iter().filter(|(_, peer)| peer.is_same_shard);
        peers.map(|(&node, _)| node)
    }

    /// Remembers the progress of the peers that are missing only what is in their outboxes.
    pub(crate) fn note_progress(&mut self) {
        for (&node, receiver) in &self.by_node {
            if receiver.pending_rounds == 0 && receiver.is_same_shard {
                self.progress.received_all_but(node, receiver.outbox.entries() as u64);
                self.progress.shared_all_but(node, receiver.lacking());
            }
        }
    }

    /// Remembers how many changes of clients a peer has, because that is no longer known once its link has broken.
    pub(super) fn note_shared(&mut self, node: NodeId) {
        if let Some(receiver) = self.by_node.get(&node).filter(|peer| peer.is_same_shard) {
            self.progress.shared_all_but(node, receiver.lacking());
        }
    }

    /// About how many changes each peer is missing. Peers of which that is unknown are left out.
    pub(crate) fn missing(&self) -> BTreeMap<NodeId, u64> {
        let mut missing = self.progress.missing();
        for (node, receiver) in &self.by_node {
            if receiver.pending_rounds == 0 && receiver.is_same_shard {
                missing.insert(*node, receiver.outbox.entries() as u64);
            }
        }
        missing
    }
}
