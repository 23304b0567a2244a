//! One record for each peer: its last heartbeat, and whether this node is *in touch* with the peer.
//!
//! A node comes in touch with a peer by [catching up](super::catching_up) with it. From then on the peer sends each of its
//! changes, and its heartbeats travel behind those changes on the same link. So each heartbeat keeps the node in touch
//! for another [`CONTACT_TIMEOUT`].
//!
//! That reasoning needs links that carry likes, and a small heartbeat may pass where a large frame does not. So a heartbeat
//! counts only if its digest is equal, or if the links are *proven*: the node has caught up over them. The proof ends when a
//! link closes, and when the digests go on differing although no change is on its way.
//!
//! A record belongs to the peer and not to a link, so a link that breaks for a moment changes no health. All times are those of
//! this node's clock.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use likewise_state::mistake;
use likewise_state::slot::Slots;

use super::catching_up::Rounds;
use super::join::Copied;
use crate::cluster::health::{Standing, Tally};
use crate::cluster::member::{CountedMembers, Direction, NodeId};
use crate::cluster::shard::Shard;
use crate::limits::CONTACT_TIMEOUT;
use crate::message::Heartbeat;

/// The records of the linked peers, of the members that count, and of other peers while they still matter.
#[derive(Default)]
pub(crate) struct Contacts {
    pub(crate) by_node: BTreeMap<NodeId, Contact>,
    pub(crate) members: CountedMembers,
}

/// What this node knows about one peer.
#[derive(Default)]
pub(crate) struct Contact {
    /// Whether the peer has introduced itself as a node of this shard.
    pub(crate) is_same_shard: bool,
    /// The number of the peer's name on this node's list of voters.
    pub(crate) voter: Option<usize>,
    /// The last heartbeat of the peer's present *incarnation*, with the standing in it. The incarnation is a number that
    /// grows when the peer restarts.
    pub(super) last_heartbeat: Option<(Heartbeat, Standing)>,
    /// When that heartbeat arrived, or else when this incarnation last opened a link to this node.
    pub(super) heard_at: Duration,
    /// How many nodes of its shard the peer counts, according to that heartbeat.
    pub(crate) shard_size: u8,
    /// When the peer has last become a [candidate](Standing::Candidate).
    pub(super) candidate_since: Duration,
    /// The highest incarnation that the peer has opened a link with.
    pub(super) incarnation: u64,
    /// The latest time up to which this node has the changes of the peer.
    pub(super) synced_at: Option<Duration>,
    /// Whether the present links are known to carry likes.
    pub(crate) is_proven: bool,
    /// When a heartbeat last had an equal digest, or changes on their way explained the difference.
    pub(super) explained_at: Duration,
    /// How far this node has come in catching up with the peer.
    pub(crate) rounds: Rounds,
    /// What this node has copied from the peer. `None` before the first round or pull has ended.
    pub(super) copied: Option<Copied>,
    /// Whether the peer has ever been among the members that count.
    was_member: bool,
    /// Until when this member is excused if it is out of touch. A member that has just appeared, or is catching up, is
    /// assumed to have no likes that this node lacks.
    pub(super) excused_until: Duration,
    /// `Some` if the peer is *ahead*: while this node was stalled, the peer was fit and told a digest that differs from
    /// this node's. The value is the slots that both nodes served then.
    ///
    /// A peer that is ahead makes this node *behind*. The value stays while the peer is down, because this node still
    /// lacks the peer's likes.
    pub(super) slots_ahead: Option<Slots>,
}

/// The part of a [`Tally`] that a peer belongs to.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
pub(super) enum Touch {
    Out,
    Excused,
    In,
}

impl Contacts {
    /// The record of a peer, which is made if there is none.
    pub(crate) fn of(&mut self, node: NodeId) -> &mut Contact {
        self.by_node.entry(node).or_default()
    }

    /// The records of the peers of this shard.
    pub(crate) fn of_own_shard(&self) -> impl Iterator<Item = &Contact> {
        self.by_node.values().filter(|contact| contact.is_same_shard)
    }

    /// The last heartbeat of a peer, unless it is too old to rely on.
    pub(crate) fn heartbeat(&self, node: NodeId, now: Duration) -> Option<Heartbeat> {
        self.by_node.get(&node)?.heartbeat(now)
    }

    /// Whether a peer has recently said that it has caught up and is not stalled. A fit peer of this shard may be unsure.
    pub(crate) fn is_fit(&self, node: NodeId, now: Duration) -> bool {
        self.by_node.get(&node).is_some_and(|contact| contact.is_fit(now))
    }

    /// See [`Contact::takes_part`].
    pub(crate) fn takes_part(&self, node: NodeId, now: Duration) -> bool {
        self.by_node[&node].takes_part(now)
    }

    /// Whether a peer is fit, and its answers would have no mark.
    pub(crate) fn is_current(&self, node: NodeId, now: Duration) -> bool {
        let Some(contact) = self.by_node.get(&node) else { return false };
        mistake!("a forwarded answer loses its mark" => return contact.is_fit(now));
        // A node of another shard is fit only while it is current. That holds for a learner too.
        contact.is_fit(now)
            && (!contact.is_same_shard || contact.standing(now) >= Some(Standing::Current))
    }

    /// Whether a peer has said that it is catching up, or has said nothing.
    pub(super) fn may_be_catching_up(&self, node: NodeId, now: Duration) -> bool {
        matches!(self.heartbeat(node, now), None | Some(Heartbeat::CatchingUp))
    }

    /// Sets the members that count. Those that have just appeared are excused until the given time.
    pub(super) fn set_members(&mut self, members: CountedMembers, excused_until: Duration) {
        for node in members.all().filter(|&node| !self.members.counts(node)) {
            let contact = self.by_node.entry(node).or_default();
            contact.was_member = true;
            contact.excused_until = contact.excused_until.max(excused_until);
        }
        self.members = members;
    }

    /// Counts these members. A member that this node has not heard from since the given time is out of touch.
    pub(super) fn tally(
        &self,
        members: &BTreeSet<NodeId>,
        since: Duration,
        now: Duration,
    ) -> Tally {
        let touches = members.iter().map(|node| self.by_node[node].touch(since, now));
        let with = |touch| touches.clone().filter(|it| *it == touch).count();
        Tally {
            in_touch: with(Touch::In),
            excused: with(Touch::Excused),
            out_of_touch: with(Touch::Out),
        }
    }

    /// Whether these nodes are more than half of the members of another shard, or that shard has no members.
    pub(crate) fn are_majority_of(&self, shard: &Shard, nodes: &BTreeSet<NodeId>) -> bool {
        self.members.of_other_shards.get(shard).is_none_or(|members| {
            let in_touch = members.intersection(nodes).count();
            Tally { in_touch, out_of_touch: members.len() - in_touch, excused: 0 }.has_majority()
        })
    }

    /// Like [`Self::tally`] for this node's shard, with this node among those in touch.
    ///
    /// A member that has just left stays in touch for as long as a member that has crashed. Otherwise a rolling restart would
    /// make a node unsure that has caught up with only the peer that is stopped next.
    pub(super) fn tally_own_shard(&self, since: Duration, now: Duration) -> Tally {
        let peers = self.tally(&self.members.of_own_shard, since, now);
        let leavers = self.by_node.iter().filter(|&(&node, peer)| {
            let has_left = peer.is_same_shard && peer.was_member && !self.members.counts(node);
            let is_fit = peer.is_fit(now) && !peer.is_fit_learner(now);
            has_left && is_fit && peer.is_in_touch_since(since, now)
        });
        Tally { in_touch: 1 + peers.in_touch + leavers.count(), ..peers }
    }

    /// How many nodes of its shard this node counts, for its heartbeats.
    pub(super) fn shard_size(&self, now: Duration) -> u8 {
        let tally = self.tally_own_shard(Duration::ZERO, now);
        u8::try_from(tally.in_touch + tally.out_of_touch).unwrap_or(u8::MAX)
    }
}

impl Contact {
    fn recent_heartbeat(&self, now: Duration) -> Option<(Heartbeat, Standing)> {
        self.last_heartbeat.filter(|_| now < self.heard_at + CONTACT_TIMEOUT)
    }

    /// The last heartbeat, unless it is too old to rely on.
    pub(crate) fn heartbeat(&self, now: Duration) -> Option<Heartbeat> {
        self.recent_heartbeat(now).map(|(heartbeat, _)| heartbeat)
    }

    /// The standing in that heartbeat.
    pub(crate) fn standing(&self, now: Duration) -> Option<Standing> {
        self.recent_heartbeat(now).map(|(_, standing)| standing)
    }

    /// Whether the peer has recently said that it has caught up and takes changes.
    ///
    /// The heartbeats `Fit` and `StillSending` both say so.
    pub(crate) fn is_fit(&self, now: Duration) -> bool {
        matches!(self.heartbeat(now), Some(Heartbeat::Fit(_) | Heartbeat::StillSending))
    }

    /// Whether this node can come in touch with the peer: the peer is fit, or is an unsure node of another shard.
    pub(crate) fn takes_part(&self, now: Duration) -> bool {
        self.is_fit(now) || self.heartbeat(now) == Some(Heartbeat::Unsure)
    }

    /// Whether the peer is a learner that has caught up.
    pub(super) fn is_fit_learner(&self, now: Duration) -> bool {
        self.is_fit(now) && self.standing(now).is_some_and(Standing::is_learner)
    }

    /// Whether the peer is a learner of this shard that waits for a node to vouch for it.
    pub(super) fn is_candidate(&self, now: Duration) -> bool {
        self.is_same_shard && self.standing(now) == Some(Standing::Candidate)
    }

    /// Whether this node has caught up with the peer, and has lately had a sign that the peer's changes still arrive.
    pub(crate) fn is_in_touch(&self, now: Duration) -> bool {
        self.synced_at.is_some_and(|at| now < at + CONTACT_TIMEOUT)
    }

    /// A peer that this node has not heard from since the given time is out of touch.
    pub(super) fn touch(&self, since: Duration, now: Duration) -> Touch {
        // A stalled peer repairs nothing, so the likes of third nodes don't come through it.
        let is_stalled = self.heartbeat(now) == Some(Heartbeat::Stalled)
            && !mistake!("a stalled peer bridges a split");
        match self.is_in_touch_since(since, now) {
            true if !is_stalled => Touch::In,
            false if now >= self.excused_until || self.heard_at < since => Touch::Out,
            _ => Touch::Excused,
        }
    }

    fn is_in_touch_since(&self, since: Duration, now: Duration) -> bool {
        self.is_in_touch(now) && self.synced_at >= Some(since)
    }

    /// Whether the record must be kept although the peer has no link, and is no member.
    pub(super) fn matters_without_link(&self, now: Duration) -> bool {
        self.slots_ahead.is_some() || self.is_in_touch(now)
    }

    /// A link to or from the peer has opened, in this incarnation of the peer.
    pub(crate) fn link_opened(&mut self, incarnation: u64, direction: Direction, now: Duration) {
        // What the peer was sending may have been lost with its earlier link.
        self.rounds = Rounds::default();
        if incarnation > self.incarnation {
            // The peer may have restarted, and then its last heartbeat no longer holds.
            self.incarnation = incarnation;
            self.last_heartbeat = None;
        }
        // Only a link that the peer has opened brings its changes.
        if direction == Direction::Incoming && self.last_heartbeat.is_none() {
            self.heard_at = now;
        }
    }
}
