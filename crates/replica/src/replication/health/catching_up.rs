//! When this node has caught up with one peer.
//!
//! If a comparison finds the two states equal, the node has caught up. Under load that hardly ever happens, so there is
//! a second way. A round of repair tells this node how many entries it lacks, and the peer sends them. The round is
//! *complete* when that many entries have arrived from the peer. The node has caught up after [`ROUNDS_TO_CATCH_UP`]
//! complete rounds.
//!
//! Counting entries is only an estimate, because other changes arrive before and between the missing entries. So the
//! peer accepts no sketch of a further round until the entries of the last round are acknowledged. After two rounds,
//! this node therefore has all that the first round found.
//!
//! If the peer's outbox has no room for the missing entries, the peer says so with a heartbeat, and the count of rounds
//! begins anew.
//!
//! A round can still overlook a slot. That is good enough for a node that has its own data. But once a new node is ready, an operator may destroy the peer. So a new
//! node also needs a confirmation from the peer, which knows exactly what was acknowledged. The peer tracks that in a
//! [`Delivery`]. Its heartbeat says [`StillSending`](Heartbeat::StillSending) until the delivery is done. The
//! confirmation is the first heartbeat with a digest, [`Heartbeat::Fit`]. Every node plays both roles, so this file has
//! both sides.
//!
//! A node relies only on rounds that it has begun itself. Such a round describes the peer at some time after the
//! round's last request was sent, and this node knows when that was. A request from the peer proves nothing: it may
//! have waited in a socket for minutes while this process was frozen.

use std::time::Duration;

use likewise_state::mistake;
use likewise_state::slot::{SLOTS, Slots};

use super::HealthMonitor;
use crate::cluster::health::{CatchUp, Health};
use crate::cluster::member::{LinkId, NodeId};
use crate::limits::{PENDING_REPAIR_ROUNDS, ROUNDS_TO_CATCH_UP};
use crate::message::Heartbeat;
use crate::replication::peers::Peers;
use crate::replication::peers::receivers::Delivery;
use crate::replication::runtime::Runtime;

/// The result of a finished round of repair that this node has begun.
#[derive(Clone, Copy)]
pub(crate) struct Compared {
    /// When this node began the round.
    pub(crate) began_at: Duration,
    /// When this node sent the last request of the round.
    pub(crate) at: Duration,
    /// Whether the peer was bootstrapped, by its own reply: the peer had caught up, or had started with data.
    pub(crate) is_bootstrapped: bool,
    /// The slots that the round has compared.
    pub(crate) slots: Slots,
    /// Whether the round was about all slots of this shard that the peer serves.
    pub(crate) has_all_slots: bool,
    /// Whether the round was about all slots that both nodes serve now.
    pub(crate) has_common_slots: bool,
}

/// The rounds of repair with one peer.
#[derive(Default)]
pub(crate) struct Rounds {
    /// How many rounds are complete: as many entries have arrived from the peer as each of them found missing.
    completed: u32,
    /// The last round, and how many of its entries are still to come.
    awaited: Option<(Compared, u64)>,
    /// A round that began earlier does not count.
    first_at: Duration,
}

impl Rounds {
    /// Forgets the earlier rounds, and the one that is under way.
    pub(crate) const fn beginning_at(now: Duration) -> Self {
        Self { completed: 0, awaited: None, first_at: now }
    }
}

impl HealthMonitor {
    /// Whether the last round on this link should be followed by another one soon, so that this node catches up.
    pub(crate) fn needs_another_round(&self, link: LinkId, peers: &Peers, now: Duration) -> bool {
        let Some(known) = peers.links.get(&link) else { return false };
        let contact = &self.contacts.by_node[&known.peer.node];
        // Further rounds can bring this node in touch only with a peer that takes part. A peer that sends no heartbeats
        // sends no changes either.
        let needs_contact =
            contact.takes_part(now) && !(contact.is_in_touch(now) && contact.is_proven);
        let needs_copy = !self.has_caught_up() && !self.has_copied_from(known.peer.node);
        let is_starting = !self.is_first_catch_up_over() || needs_copy;
        needs_contact || known.is_same_shard && is_starting
    }

    /// Whether one of the two nodes on a link waits for repair before it is ready or current.
    pub(crate) fn is_repair_urgent(&self, link: LinkId, peers: &Peers, now: Duration) -> bool {
        let known = peers.links.get(&link).filter(|known| known.is_same_shard);
        let heartbeat = known.and_then(|known| self.contacts.heartbeat(known.peer.node, now));
        self.needs_another_round(link, peers, now) || heartbeat == Some(Heartbeat::CatchingUp)
    }

    /// Whether this node serves all slots that it must get from the peer on a link. In a cluster whose slots have
    /// moved, a new node serves no slot at first.
    pub(crate) fn serves_all_to_copy(&self, link: LinkId, peers: &Peers) -> bool {
        let serving = &self.serving;
        peers.links.get(&link).is_some_and(|known| {
            known.is_same_shard && serving.slots.includes(&(known.served_by_peer & serving.owned))
        })
    }

    /// Notes that a round has ended, and that the peer is sending this many entries that this node lacks.
    pub(crate) fn await_missing(
        &mut self,
        node: NodeId,
        round: Compared,
        entries: u64,
        peers: &mut Peers,
        now: Duration,
    ) {
        let rounds = &mut self.contacts.of(node).rounds;
        rounds.awaited = (round.began_at >= rounds.first_at).then_some((round, entries));
        // If nothing is missing, the round is complete already.
        self.arrived(node, 0, peers, now);
    }

    /// Counts entries that have arrived from a peer. They may complete a round, and so end the catching up with that
    /// peer.
    pub(crate) fn arrived(&mut self, node: NodeId, entries: u64, peers: &mut Peers, now: Duration) {
        let needs_confirmation = !self.is_bootstrapped();
        let Some(contact) = self.contacts.by_node.get_mut(&node) else { return };
        let Some((round, awaited)) = &mut contact.rounds.awaited else { return };
        *awaited = awaited.saturating_sub(entries);
        if *awaited > 0 {
            return;
        }
        let round = *round;
        contact.rounds.awaited = None;
        contact.rounds.completed += 1;
        // Whether a new node can stop waiting for the confirmation of this peer.
        let has_sent_all = match contact.heartbeat(now) {
            Some(Heartbeat::Fit(_)) => true,
            // A peer that is not bootstrapped is new too, and can't confirm before it has caught up. Two new nodes must
            // not wait for each other.
            Some(Heartbeat::CatchingUp) => !round.is_bootstrapped,
            _ => false,
        };
        if contact.rounds.completed >= ROUNDS_TO_CATCH_UP && (has_sent_all || !needs_confirmation) {
            self.caught_up_with(node, round, peers);
        }
    }

    /// Notes that this node has all that a peer had at the time of a round.
    pub(crate) fn caught_up_with(&mut self, node: NodeId, round: Compared, peers: &mut Peers) {
        let contact = self.contacts.of(node);
        if round.has_all_slots {
            contact.note_copy(round.slots, round.is_bootstrapped);
        }
        // A peer of this shard that is not bootstrapped may be empty itself. Being equal to it does not show that this
        // node has the likes of the shard.
        let begins_contact =
            if contact.is_same_shard { round.is_bootstrapped } else { round.has_common_slots };
        if begins_contact {
            // The time must not be later than the peer's last heartbeat. A peer that has stopped sending heartbeats
            // sends no changes either, so its next like would be missing here.
            contact.synced_at = contact.synced_at.max(Some(round.at.min(contact.heard_at)));
            contact.explained_at = contact.explained_at.max(round.at);
            contact.is_proven = true;
        }
        // The health of a learner depends on the standing of the peer, which comes with the first heartbeat. And the likes
        // of a stalled peer may be old, so `review_join` decides whether they are enough for a new node.
        let is_enough = match contact.last_heartbeat {
            None => !self.is_learner,
            Some((heartbeat, _)) => heartbeat != Heartbeat::Stalled || self.is_bootstrapped(),
        };
        if round.is_bootstrapped && is_enough {
            self.end_first_catch_up(peers);
        }
        self.review_soon();
    }

    /// Whether the peer can catch up with this node. A peer of another shard can't.
    pub(crate) fn helps_to_catch_up(&self, link: LinkId, peers: &Peers) -> bool {
        mistake!("a node catches up with another shard" => return self.is_bootstrapped());
        self.is_bootstrapped() && self.serves_all_to_copy(link, peers)
    }

    /// Whether this node should wait to catch up with a peer, or `None` if the peer has not said yet. A stalled peer
    /// repairs nothing, so a node that has data of its own goes on without that peer.
    pub(crate) fn can_catch_up_with(
        &self,
        node: NodeId,
        peers: &Peers,
        now: Duration,
    ) -> Option<bool> {
        if self.is_restarting() && self.contacts.heartbeat(node, now) == Some(Heartbeat::Stalled) {
            return Some(false);
        }
        peers.receivers.get(&node)?.bootstrapped
    }

    /// Whether a comparison would only find what is on its way, or what this node has no room for.
    pub(crate) fn is_busy_for(&self, link: LinkId, peers: &Peers, runtime: &Runtime) -> bool {
        let node = peers.links[&link].peer.node;
        let receiver = peers.receivers.get(&node);
        let is_transferring = receiver.is_some_and(|receiver| receiver.outbox.is_transferring());
        is_transferring || !self.can_take_from(node, peers, runtime)
    }

    /// Whether this node has room for the entries of a peer, and is not getting them in another way.
    pub(crate) fn can_take_from(&self, node: NodeId, peers: &Peers, runtime: &Runtime) -> bool {
        !(runtime.is_stalled()
            || peers.receivers.schedule.has_other_transfer(node, runtime.now)
            || self.awaits_backlogs(peers, runtime.now))
    }

    /// A comparison has found the state of a peer equal to the state of this node, so the peer lacks nothing.
    pub(crate) fn found_equal(&mut self, node: NodeId, peers: &mut Peers, runtime: &mut Runtime) {
        if let Some(receiver) = peers.receivers.get_mut(&node) {
            receiver.pending_rounds = 0;
            peers.receivers.note_progress();
            self.follow_delivery(node, peers, runtime);
        }
    }

    /// A round is over, and everything that it found missing at a peer is in the outbox.
    pub(crate) fn round_done(&mut self, node: NodeId, peers: &mut Peers, runtime: &mut Runtime) {
        peers.receivers.count_round(node);
        self.follow_delivery(node, peers, runtime);
    }

    /// Notes which slots the peer on a link serves. Call [`Self::set_serving`] first.
    pub(crate) fn set_slots(
        &mut self,
        link: LinkId,
        theirs: Slots,
        peers: &mut Peers,
        now: Duration,
    ) {
        let ours = self.serving.slots;
        let Some(known) = peers.links.get_mut(&link) else { return };
        let before = std::mem::replace(&mut known.view.slots, ours & theirs);
        known.served_by_peer = theirs;
        let node = known.peer.node;
        if known.is_same_shard && !before.includes(&known.view.slots) {
            self.deliver_again(node, peers, now);
            self.copy_again(node, peers, now);
        }
        peers.change_voters(|voters| voters.set_served(link, theirs));
    }

    /// Advances the [`Delivery`] to a peer. When the delivery ends, the peer gets a heartbeat at once, because the peer
    /// may be waiting for that to become ready.
    #[inline]
    pub(crate) fn follow_delivery(
        &mut self,
        node: NodeId,
        peers: &mut Peers,
        runtime: &mut Runtime,
    ) {
        let Some(receiver) = peers.receivers.by_node.get_mut(&node) else { return };
        if matches!(receiver.delivery, Delivery::Repairing) && receiver.pending_rounds == 0 {
            receiver.delivery = Delivery::Sending(receiver.outbox.flush_and_mark());
            peers.receivers.frames_due =
                peers.receivers.frames_due.min(receiver.outbox.next_deadline());
        }
        if let Delivery::Sending(mark) = receiver.delivery
            && receiver.outbox.has_delivered(mark)
        {
            assert!(receiver.pending_rounds == 0, "a delivery ends only if no repair is pending");
            receiver.delivery = Delivery::Done;
            if receiver.is_same_shard {
                if receiver.keeps_entries {
                    peers.receivers.progress.delivered_to(node);
                }
                self.send_heartbeat(node, peers, runtime);
            }
        }
    }

    /// A peer of this shard has begun to serve more slots. If the peer is new, it has got these slots from another node.
    /// So the peer may lack entries that only this node has, and the [`Delivery`] begins again.
    pub(crate) fn deliver_again(&mut self, node: NodeId, peers: &mut Peers, now: Duration) {
        if self.contacts.may_be_catching_up(node, now)
            && let Some(receiver) = peers.receivers.get_mut(&node)
        {
            receiver.pending_rounds = PENDING_REPAIR_ROUNDS;
            receiver.delivery = Delivery::Repairing;
            peers.receivers.repair_unless_planned(node, now);
        }
    }

    /// This node and a peer of its shard now serve more slots in common. If this node is new, its earlier rounds have
    /// left those slots out, so the count of rounds begins anew.
    pub(crate) fn copy_again(&mut self, node: NodeId, peers: &mut Peers, now: Duration) {
        if !self.is_bootstrapped() {
            self.contacts.of(node).rounds = Rounds::beginning_at(now);
            peers.receivers.repair_unless_planned(node, now);
        }
    }

    /// Makes this node catch up with a peer anew, before heartbeats with another digest count again.
    pub(crate) fn prove_again(&mut self, node: NodeId, peers: &mut Peers, now: Duration) {
        let contact = self.contacts.of(node);
        (contact.is_proven, contact.rounds) = (false, Rounds::default());
        peers.receivers.repair_unless_planned(node, now);
    }
}

/// A pass that has not advanced for so long is over. One batch of a sketch takes about a tenth of a second.
const PASS_OVER_AFTER: Duration = Duration::from_secs(2);

/// The pass over the slots that is shown.
#[derive(Clone, Copy)]
pub(crate) struct Pass {
    link: LinkId,
    catch_up: CatchUp,
    advanced_at: Duration,
}

/// How far this node has come in a long repair, for its operator. Nothing else depends on it.
///
/// Sketches and bulk transfers both go through the slots in ascending order, and the slots are about equally large. So
/// the number of a slot tells how much is done.
impl HealthMonitor {
    /// A sketch or a bulk transfer on a link has reached a slot.
    pub(crate) fn reached_slot(
        &mut self,
        link: LinkId,
        slot: usize,
        is_copying: bool,
        peers: &Peers,
        now: Duration,
    ) {
        // The figure must not jump between two passes that run at once. Copying takes longer, so it goes first.
        let is_shown = self.open_pass(now).is_none_or(|shown| {
            let has_same_activity = shown.catch_up.is_copying == is_copying;
            if has_same_activity { shown.link == link } else { is_copying }
        });
        if is_shown && peers.is_same_shard(link) {
            let catch_up = CatchUp { is_copying, percent: (100 * slot / SLOTS) as u8 };
            self.pass = Some(Pass { link, catch_up, advanced_at: now });
        }
    }

    pub(super) fn open_pass(&self, now: Duration) -> Option<Pass> {
        self.pass.filter(|pass| now < pass.advanced_at + PASS_OVER_AFTER)
    }

    /// How far this node is. A node that is current repairs too, but nothing waits for that.
    pub(super) fn catch_up(&self) -> Option<CatchUp> {
        let pass = self.pass.filter(|_| self.verdict != Health::Current)?;
        Some(pass.catch_up)
    }
}
