//! When this node begins a round of repair, and with which peer.
//!
//! | peer | a round begins |
//! |---|---|
//! | of the same shard | about every 5 seconds, with the next peer in rotation: a *regular round* |
//! | of any shard | when the link opens or the outbox overflows, and again while the peer may lack entries |
//! | of another shard | when the digest in the peer's heartbeat differs |
//!
//! Nodes of different shards have only the floors of users in common, and the slots that move.
//!
//! This node keeps two separate facts about each peer:
//!
//! - Repair is *pending* while the peer may lack entries that are not in its outbox. That ends when a round finds the
//!   states equal, or after [`PENDING_REPAIR_ROUNDS`] rounds.
//! - A round is *planned* if it has a time in `RepairSchedule::due`. Every round but a regular one is planned first.
//!
//! Each peer has at most one planned round. These methods set its time:
//!
//! | method | if no round is planned | if one is planned |
//! |---|---|---|
//! | `repair_unless_planned` | plans one for a given time | does nothing |
//! | `hasten_planned_repair` | does nothing | moves it to now |
//! | `repair_again` | plans one after a delay | moves it to that time |
//! | `needs_repair` | plans one for a given time, and makes repair pending | moves it to that time, and makes repair pending |

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_state::mistake;
use likewise_state::sketch::salted;

use super::{Receiver, Receivers};
use crate::cluster::member::{LinkId, NodeId};
use crate::limits::{
    PENDING_REPAIR_ROUNDS, REPAIR_INTERVAL, REPAIR_RETRY_INTERVAL, REPAIR_START_DELAY,
    TRANSFER_IDLE_TIME,
};
use crate::replication::peers::receivers::Delivery;
use crate::replication::runtime::Runtime;

/// A round of repair that begins now.
pub(crate) struct DueRound {
    pub(crate) node: NodeId,
    pub(crate) link: LinkId,
    pub(crate) salt: u64,
    /// Whether it is a regular round, and not a planned one.
    pub(crate) is_regular: bool,
}

/// When this node compares its state with which peer.
pub(crate) struct RepairSchedule {
    me: NodeId,
    /// How many rounds this node has begun.
    rounds: u64,
    /// When the next regular round begins.
    next_regular: Duration,
    /// The peer of the last regular round.
    last_regular: NodeId,
    /// The planned rounds: with which peer, and when.
    due: BTreeMap<NodeId, Duration>,
    /// The peer that sends whole slots, and when it last did. Only one peer at a time may, or every peer would send the
    /// same slots to an empty node.
    transfer: Option<(NodeId, Duration)>,
}

impl RepairSchedule {
    pub(super) const fn new(me: NodeId) -> Self {
        Self {
            me,
            rounds: 0,
            next_regular: REPAIR_INTERVAL,
            // Each node begins with the peer after itself, so that not all nodes choose the same peer.
            last_regular: me,
            due: BTreeMap::new(),
            transfer: None,
        }
    }

    /// This node has opened a link to a peer. The node with the smaller id compares first, so that the two nodes don't
    /// do the same work at the same time.
    pub(super) fn link_opened(&mut self, node: NodeId, now: Duration) {
        let delay = if self.me < node { Duration::ZERO } else { REPAIR_START_DELAY };
        self.due.insert(node, now + delay);
    }

    /// The link to a peer is gone.
    pub(super) fn cancel(&mut self, node: NodeId) {
        mistake!("a repair stays due after its link has closed" => return);
        self.due.remove(&node);
    }

    /// The peer that is sending whole slots, and until when no states are compared because of that.
    fn running_transfer(&self, now: Duration) -> Option<(NodeId, Duration)> {
        let (from, last_chunk) = self.transfer?;
        let until = last_chunk + TRANSFER_IDLE_TIME;
        (now < until).then_some((from, until))
    }

    /// A number that differs from round to round. It stands in for a random number, which this crate must not draw.
    pub(super) fn salt(&self, now: Duration) -> u64 {
        salted(self.rounds, now.as_nanos() as u64)
    }

    /// [`REPAIR_INTERVAL`], shorter or longer by up to a quarter, so that nodes that started together drift apart.
    fn regular_interval(&self) -> Duration {
        let chance = salted(self.rounds, self.me.0) % 1_024;
        REPAIR_INTERVAL.mul_f64(0.75 + chance as f64 / 2_048.0)
    }

    /// Notes that a peer sends whole slots, or is about to. No round begins meanwhile.
    pub(crate) fn transfer_from(&mut self, node: NodeId, now: Duration) {
        if !self.has_other_transfer(node, now) {
            self.transfer = Some((node, now));
        }
    }

    /// A peer has sent all its slots, or its link has closed. Other peers need not wait for the transfer to time out.
    pub(crate) fn end_transfer_from(&mut self, node: NodeId) {
        self.transfer.take_if(|(from, _)| *from == node);
    }

    /// Whether another peer than this one sends whole slots.
    pub(crate) fn has_other_transfer(&self, node: NodeId, now: Duration) -> bool {
        self.running_transfer(now).is_some_and(|(from, _)| from != node)
    }

    /// Delays the next regular round by [`REST_PER_ENTRY`](crate::limits::REST_PER_ENTRY) for each entry that the last
    /// one has sketched. A planned round never waits for this.
    pub(crate) fn rest_after_sketching(&mut self, entries: usize, runtime: &Runtime) {
        let rest = runtime
            .bounds
            .rest_per_entry
            .saturating_mul(u32::try_from(entries).unwrap_or(u32::MAX));
        self.next_regular = self.next_regular.max(runtime.now + rest);
    }
}

impl Receivers {
    /// Makes repair with a peer pending, because the peer lacks something that is not in its outbox. Plans a round for
    /// the time `at`.
    pub(crate) fn needs_repair(&mut self, node: NodeId, at: Duration) {
        if let Some(receiver) = self.by_node.get_mut(&node) {
            receiver.pending_rounds = PENDING_REPAIR_ROUNDS;
            receiver.outbox_gaps += 1;
            if matches!(receiver.delivery, Delivery::Sending(_)) {
                receiver.delivery = Delivery::Repairing;
            }
            self.schedule.due.insert(node, at);
        }
    }

    /// Plans a round with a peer for the time `at`, unless a round is planned already or this node has no link to the peer.
    pub(crate) fn repair_unless_planned(&mut self, node: NodeId, at: Duration) {
        if self.by_node.contains_key(&node) {
            self.schedule.due.entry(node).or_insert(at);
        }
    }

    /// If a round with a peer is planned for later, makes it due now.
    pub(crate) fn hasten_planned_repair(&mut self, node: NodeId, now: Duration) {
        if let Some(due) = self.schedule.due.get_mut(&node) {
            *due = now.min(*due);
        }
    }

    /// Compares states with all peers soon, because a client knows of a deletion that this node has not heard of.
    pub(crate) fn look_for_deletions(&mut self, now: Duration) {
        let due = now + REPAIR_RETRY_INTERVAL;
        for &node in self.by_node.keys() {
            self.schedule.due.entry(node).or_insert(due);
        }
    }

    /// The round that begins now, if one is due.
    #[inline]
    pub(crate) fn take_due_repair(&mut self, now: Duration) -> Option<DueRound> {
        let node = self.next_to_repair(now)?;
        assert!(self.by_node.contains_key(&node), "a repair is due only for a peer with a link");
        let receiver = &self.by_node[&node];
        // Repair would only find what is on its way.
        if receiver.outbox.is_transferring() {
            self.repair_again(node, REPAIR_RETRY_INTERVAL, now);
            return None;
        }
        let is_regular = self.schedule.due.remove(&node).is_none();
        self.schedule.rounds += 1;
        Some(DueRound { node, link: receiver.link, salt: self.schedule.salt(now), is_regular })
    }

    /// When the next round is due.
    pub(crate) fn next_repair_at(&self, now: Duration) -> Option<Duration> {
        if self.by_node.is_empty() {
            return None;
        }
        let RepairSchedule { due, next_regular, .. } = &self.schedule;
        let first = due.values().copied().chain([*next_regular]).min();
        let transfer_end = self.schedule.running_transfer(now).map(|(_, until)| until);
        first.max(transfer_end)
    }

    fn next_to_repair(&mut self, now: Duration) -> Option<NodeId> {
        mistake!("no repair after an overflow" => if self.metrics.overflows > 0 {
            self.schedule.due.clear();
            self.schedule.next_regular = now + REPAIR_INTERVAL;
        });
        if self.schedule.running_transfer(now).is_some() {
            return None;
        }
        // Planned rounds go before the regular ones, and the round that has waited longest goes first. In a fixed order,
        // a few peers that always need another round would keep this node from ever reaching the others.
        let first = self.schedule.due.iter().min_by_key(|&(_, &due)| due);
        if let Some((&node, _)) = first.filter(|&(_, &due)| due <= now) {
            return Some(node);
        }
        if now < self.schedule.next_regular {
            return None;
        }
        self.schedule.next_regular = now + self.schedule.regular_interval();
        // The peers take turns in the order of their ids. When every node does that, it is as good as a random choice.
        let after = self.of_this_shard().find(|&node| node > self.schedule.last_regular);
        let next = after.or_else(|| self.of_this_shard().next())?;
        self.schedule.last_regular = next;
        Some(next)
    }

    /// Counts a finished round towards the end of the pending repair with a peer.
    pub(crate) fn count_round(&mut self, node: NodeId) {
        let Some(receiver) = self.by_node.get_mut(&node) else { return };
        receiver.busy_delay = Duration::ZERO;
        // If another round is due already, the outbox may have had no room for all entries. Then this round does not count.
        if !self.schedule.due.contains_key(&node) {
            receiver.pending_rounds = receiver.pending_rounds.saturating_sub(1);
        }
    }

    /// Whether a peer may lack entries that are not in its outbox.
    pub(crate) fn is_repair_pending(&self, node: NodeId) -> bool {
        self.by_node.get(&node).is_some_and(|receiver| receiver.pending_rounds > 0)
    }

    /// Plans a round with a peer after this delay, in place of any round that was planned.
    pub(crate) fn repair_again(&mut self, node: NodeId, delay: Duration, now: Duration) {
        // The link may have been replaced and closed by now.
        if self.by_node.contains_key(&node) {
            self.schedule.due.insert(node, now + delay);
        }
    }

    /// A peer is too busy for a repair. The peer may stay busy for long, so the delay doubles each time in a row.
    pub(crate) fn found_busy(&mut self, node: NodeId, now: Duration) {
        let Some(Receiver { busy_delay, .. }) = self.by_node.get_mut(&node) else { return };
        *busy_delay = (*busy_delay * 2).clamp(REPAIR_RETRY_INTERVAL, REPAIR_INTERVAL);
        self.schedule.due.insert(node, now + *busy_delay);
    }

    /// Notes that a peer has begun a round with this node. The peer is then busy only until that round ends, so the
    /// delay for a busy peer is reset.
    pub(crate) fn found_repairing(&mut self, node: NodeId) {
        if let Some(receiver) = self.by_node.get_mut(&node) {
            receiver.busy_delay = Duration::ZERO;
        }
    }

    /// Like [`Self::needs_repair`], because the outbox of the peer had no room for some entries.
    pub(super) fn entries_dropped(&mut self, node: NodeId, at: Duration) {
        self.needs_repair(node, at);
        if let Some(receiver) = self.by_node.get_mut(&node) {
            receiver.has_untold_gap = true;
            self.new_gaps.insert(node);
        }
    }
}
