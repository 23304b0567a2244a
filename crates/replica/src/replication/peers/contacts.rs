//! One record for each peer: its last heartbeat, and whether this node has caught up with the peer.
//!
//! A record belongs to the peer and not to a link, so a link that breaks for a moment changes nothing. All times are
//! those of this node's clock.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_state::slot::Slots;

use super::catching_up::Rounds;
use super::heartbeat::Heartbeat;
use crate::cluster::member::{Direction, NodeId};
use crate::limits::CONTACT_TIMEOUT;

/// The records of the linked peers, of the members of this shard, and of other peers while they still matter.
pub(super) type Contacts = BTreeMap<NodeId, Contact>;

/// What this node knows about one peer.
#[derive(Default)]
pub(super) struct Contact {
    /// The last heartbeat of the peer's present *incarnation*. The incarnation is a number that grows when the peer
    /// restarts.
    pub(super) last_heartbeat: Option<Heartbeat>,
    /// When that heartbeat arrived, or else when this incarnation last opened a link to this node.
    pub(super) heard_at: Duration,
    /// The highest incarnation that the peer has opened a link with.
    pub(super) incarnation: u64,
    /// The latest time up to which this node has the changes of the peer. Catching up with the peer sets this time.
    /// From then on the peer sends each of its changes, so each further heartbeat moves the time forward.
    pub(super) synced_at: Option<Duration>,
    /// The slots that both nodes serve.
    pub(super) common: Slots,
    /// How far this node has come in catching up with the peer.
    pub(super) rounds: Rounds,
    /// Whether this node has at some time had all entries of the peer. A joining node needs that for each expected
    /// peer, even for an empty one.
    pub(super) was_copied_from: bool,
    /// Whether the peer is a member of this shard that has not left.
    pub(super) is_member: bool,
    /// Until when this member is left out when this node counts the majority of its shard. A member that has just
    /// appeared, or is catching up, is assumed to have no likes that this node lacks.
    pub(super) uncounted_until: Duration,
    /// `Some` if the peer is *ahead*: while this node was stalled, the peer was fit and told a digest that differs from
    /// this node's. The value is the slots that both nodes served then.
    ///
    /// A peer that is ahead makes this node *behind*. The value stays while the peer is down, because this node still
    /// lacks the peer's likes.
    pub(super) slots_ahead: Option<Slots>,
}

impl Contact {
    /// The last heartbeat, unless it is too old to rely on.
    pub(super) fn heartbeat(&self, now: Duration) -> Option<Heartbeat> {
        self.last_heartbeat.filter(|_| now < self.heard_at + CONTACT_TIMEOUT)
    }

    /// Whether the peer has recently said that it has caught up and takes changes.
    ///
    /// The heartbeats `Fit` and `StillSending` both say so.
    pub(super) fn is_fit(&self, now: Duration) -> bool {
        matches!(self.heartbeat(now), Some(Heartbeat::Fit(_) | Heartbeat::StillSending))
    }

    /// Whether this node has caught up with the peer, and has heard from it ever since.
    pub(super) fn is_in_touch(&self, now: Duration) -> bool {
        self.synced_at.is_some_and(|at| now < at + CONTACT_TIMEOUT)
    }

    /// Whether this node is in touch with the peer, and the peer still serves these slots.
    pub(super) fn is_in_touch_for(&self, slots: &Slots, now: Duration) -> bool {
        self.is_in_touch(now) && self.common.includes(slots)
    }

    /// Whether the peer counts when this node checks that it is in touch with a majority of its shard.
    pub(super) fn is_counted(&self, now: Duration) -> bool {
        self.is_member && (now >= self.uncounted_until || self.is_in_touch(now))
    }

    /// Whether the record must be kept while the peer has no link.
    pub(super) fn matters_without_link(&self, now: Duration) -> bool {
        self.is_member || self.slots_ahead.is_some() || self.is_in_touch(now)
    }

    /// A link to or from the peer has opened, in this incarnation of the peer.
    pub(super) fn link_opened(&mut self, incarnation: u64, direction: Direction, now: Duration) {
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
