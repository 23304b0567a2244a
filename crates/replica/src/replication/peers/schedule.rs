//! Whose turn it is to be repaired, and when. Nodes of the same shard compare their states in turn. Those of other shards
//! have only the floors of users in common, and slots that move. They compare them when their digests differ.

use std::time::Duration;

use likewise_state::mistake;
use likewise_state::sketch::salted;

use super::{Peers, Receiver};
use crate::cluster::member::{LinkId, NodeId};
use crate::limits::{
    PENDING_REPAIR_ROUNDS, REPAIR_INTERVAL, REPAIR_RETRY_INTERVAL, SETTLING_TIME,
    TRANSFER_IDLE_TIME,
};

impl Peers {
    /// A peer lacks something that is not in its outbox. States are compared at the time `at`.
    pub(crate) fn needs_repair(&mut self, node: NodeId, at: Duration) {
        if let Some(receiver) = self.receivers.get_mut(&node) {
            receiver.pending_rounds = PENDING_REPAIR_ROUNDS;
            receiver.lapses += 1;
            self.repairs_due.insert(node, at);
        }
    }

    /// Compares states with all peers of this shard once more. A peer whose disk has failed does not take part: it has
    /// changes only in memory, so this node must not leave them to it.
    pub(crate) fn compare_with_all(&mut self) {
        let peers: Vec<NodeId> = self.of_this_shard().filter(|_| !self.is_stalled()).collect();
        peers.into_iter().for_each(|node| self.needs_repair(node, self.now));
    }

    /// Compares states with a peer ahead of its turn, if this node sends to it.
    pub(crate) fn repair_soon(&mut self, node: NodeId) {
        if self.receivers.contains_key(&node) {
            self.repairs_due.entry(node).or_insert(self.now);
        }
    }

    /// Compares states with all peers soon, because a client knows of a deletion that this node has not heard of.
    pub(crate) fn look_for_deletions(&mut self) {
        let due = self.now + REPAIR_RETRY_INTERVAL;
        for &node in self.receivers.keys() {
            self.repairs_due.entry(node).or_insert(due);
        }
    }

    /// Until when no states are compared, because a peer sends whole slots.
    pub(super) fn transfer_until(&self) -> Option<Duration> {
        let (_, last) = self.transfer?;
        Some(last + TRANSFER_IDLE_TIME).filter(|&until| until > self.now)
    }

    /// A peer sends whole slots, or is about to.
    pub(crate) fn transfer_from(&mut self, node: NodeId) {
        if !self.has_other_transfer(node) {
            self.transfer = Some((node, self.now));
        }
    }

    /// Whether another peer than this one sends whole slots.
    pub(crate) fn has_other_transfer(&self, node: NodeId) -> bool {
        let from = self.transfer.filter(|_| self.transfer_until().is_some());
        from.is_some_and(|(from, _)| from != node)
    }

    /// The peer whose repair begins now, the link to the peer, and the salt of the round.
    #[inline]
    pub(crate) fn take_due_repair(&mut self) -> Option<(NodeId, LinkId, u64)> {
        let node = self.next_to_repair()?;
        let receiver = self.receivers.get(&node)?;
        // Repair would only find what is on its way.
        if receiver.outbox.is_transferring() {
            self.repair_again(node, REPAIR_RETRY_INTERVAL);
            return None;
        }
        self.repairs_due.remove(&node);
        self.repairs += 1;
        Some((node, receiver.link, salted(self.repairs, self.now.as_nanos() as u64)))
    }

    /// When the next repair is due. A stalled node waits for the input that there is room again.
    pub(crate) fn next_repair_at(&self) -> Option<Duration> {
        if self.receivers.is_empty() || self.is_stalled() {
            return None;
        }
        let due = self.repairs_due.values().copied();
        due.chain([self.next_repair]).min().max(self.transfer_until())
    }

    fn next_to_repair(&mut self) -> Option<NodeId> {
        mistake!("no repair after an overflow" => if self.metrics.overflows > 0 {
            self.repairs_due.clear();
            self.next_repair = self.now + REPAIR_INTERVAL;
        });
        if self.is_stalled() || self.transfer_until().is_some() {
            return None;
        }
        let due = self.repairs_due.iter().find(|&(_, &due)| due <= self.now);
        if let Some((&node, _)) = due {
            return Some(node);
        }
        if self.now < self.next_repair {
            return None;
        }
        self.next_repair = self.now + self.repair_interval();
        // In turn: when every node does that, it is as good as a random choice.
        let after = self.of_this_shard().find(|&node| Some(node) > self.last_repaired);
        let next = after.or_else(|| self.of_this_shard().next())?;
        self.last_repaired = Some(next);
        Some(next)
    }

    /// Whether a comparison would only find what is on its way, or what this node has no room for.
    pub(crate) fn is_busy_for(&self, link: LinkId) -> bool {
        let node = self.links[&link].peer.node;
        let receiver = self.receivers.get(&node);
        let is_transferring = receiver.is_some_and(|receiver| receiver.outbox.is_transferring());
        is_transferring || !self.can_take_from(node)
    }

    /// Whether this node has room for the entries of a peer, and is not getting them in another way.
    pub(crate) fn can_take_from(&self, node: NodeId) -> bool {
        !(self.is_stalled() || self.has_other_transfer(node) || self.awaits_backlogs())
    }

    /// A round is over, and everything that it found missing at a peer is in the outbox.
    pub(crate) fn round_done(&mut self, node: NodeId) {
        let Some(receiver) = self.receivers.get_mut(&node) else { return };
        receiver.busy_delay = Duration::ZERO;
        // If the outbox could not hold all of it, another repair is due already.
        if !self.repairs_due.contains_key(&node) {
            receiver.pending_rounds = receiver.pending_rounds.saturating_sub(1);
        }
    }

    /// Whether a peer may lack entries that are not in its outbox.
    pub(crate) fn is_repair_pending(&self, node: NodeId) -> bool {
        self.receivers.get(&node).is_some_and(|receiver| receiver.pending_rounds > 0)
    }

    pub(crate) fn repair_again(&mut self, node: NodeId, delay: Duration) {
        // The link may have been replaced and closed by now.
        if self.receivers.contains_key(&node) {
            self.repairs_due.insert(node, self.now + delay);
        }
    }

    /// A peer is too busy for a repair. The peer may stay busy for long, so the delay doubles each time in a row.
    pub(crate) fn found_busy(&mut self, node: NodeId) {
        let Some(Receiver { busy_delay, .. }) = self.receivers.get_mut(&node) else { return };
        *busy_delay = (*busy_delay * 2).clamp(REPAIR_RETRY_INTERVAL, REPAIR_INTERVAL);
        self.repairs_due.insert(node, self.now + *busy_delay);
    }

    /// [`REPAIR_INTERVAL`], shorter or longer by up to a quarter, so that nodes that started together drift apart.
    pub(super) fn repair_interval(&self) -> Duration {
        let chance = salted(self.repairs, self.me.0) % 1_024;
        REPAIR_INTERVAL.mul_f64(0.75 + chance as f64 / 2_048.0)
    }

    /// The peers of the same shard that this node sends its changes to.
    pub(super) fn of_this_shard(&self) -> impl Iterator<Item = NodeId> {
        let whole = self.receivers.iter().filter(|(_, it)| it.is_same_shard);
        whole.map(|(&node, _)| node)
    }

    /// A peer has told its digest. One of another shard lacks the floor of a user, or has one that is missing here, if the
    /// digests still differ when the last changes have arrived.
    pub(super) fn root_received(&mut self, link: LinkId) {
        let Some(known) = self.links.get(&link) else { return };
        let (node, view, theirs) = (known.peer.node, known.view, known.root);
        if !known.is_same_shard
            && theirs != Some(view.root_digest(&self.state))
            && self.receivers.contains_key(&node)
        {
            self.repairs_due.entry(node).or_insert(self.now + SETTLING_TIME);
        }
    }
}
