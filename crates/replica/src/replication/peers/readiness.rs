//! What this node knows about itself, and the review that turns this and the [records of the peers](super::contacts) into
//! its [`Health`].
//!
//! A node is *stalled* while its memory or its disk takes no changes of peers. A disk that hangs counts like a full one.
//!
//! The review runs once a second, and after each event that may change its result. All callers use the last result.

use std::collections::BTreeSet;
use std::time::Duration;

use likewise_state::mistake;
use likewise_state::slot::Slots;

use super::Peers;
use super::heartbeat::Heartbeat;
use crate::cluster::health::{CatchUp, Facts, Health, HealthReport};
use crate::cluster::member::NodeId;
use crate::limits::{NEW_MEMBER_TIME, STATUS_INTERVAL};
use crate::request::memory::Memory;

/// Whether this node has caught up with its shard, and whether it has room to keep up.
pub(crate) struct Readiness {
    /// Whether this node had any entries when it started.
    came_with_data: bool,
    /// Whether this node holds what a peer held when this node started, or has found no peer to catch up with.
    has_likes_of_a_peer: bool,
    /// How many peers of its shard a new node must copy from.
    expected_peers: usize,
    join: Join,
    /// Whether this node is new, and knows of a member of its shard that is down.
    awaits_shard_peer: bool,
    /// Whether this node knows which slots it serves. After a move it has to ask its peers.
    knows_slots: bool,
    /// The slots that this node still serves, although the map gives them to another shard.
    outgoing: Slots,
    /// Whether a peer in touch has handed over slots that this node serves without hearing their new owner.
    has_missed_move: bool,
    /// Whether the journal takes writes.
    writable: bool,
    memory: Memory,
    /// The result of the last review.
    health: Health,
    pub(super) catch_up: Option<CatchUp>,
    /// When the next review is due: at the next regular one, or at once.
    next_review: Duration,
    /// When the peers get the next regular status.
    next_status: Duration,
    /// What the last status was based on.
    last_told: Option<(Health, bool, bool)>,
}

/// How far a new node is with copying from the peers that it expects.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Join {
    /// So many peers are still missing.
    Copying(usize),
    /// The copies are complete, but some of their entries may be only in memory.
    Copied,
    /// The node waits for the batch that makes the copies durable.
    Saving,
    Done,
}

impl Readiness {
    pub(super) const fn new(came_with_data: bool) -> Self {
        Self {
            came_with_data,
            has_likes_of_a_peer: false,
            expected_peers: 0,
            join: Join::Done,
            awaits_shard_peer: false,
            knows_slots: true,
            outgoing: Slots::NONE,
            has_missed_move: false,
            writable: true,
            memory: Memory::Available,
            health: Health::Starting,
            catch_up: None,
            next_review: Duration::ZERO,
            next_status: Duration::ZERO,
            last_told: None,
        }
    }

    /// The result of the last review.
    pub(crate) const fn health(&self) -> Health {
        self.health
    }

    /// The same with details. `asks_doubtful_node` tells whether reads go to another node that may not be current.
    pub(crate) fn report(&self, asks_doubtful_node: bool) -> HealthReport {
        HealthReport {
            health: self.health,
            is_stale: self.health != Health::Current || asks_doubtful_node,
            is_stalled: self.is_stalled(),
            has_missed_move: self.has_missed_move,
            expected_peers: self.expected_peers,
            missing_peers: if let Join::Copying(missing) = self.join { missing } else { 0 },
            awaits_shard_peer: self.awaits_shard_peer,
            catch_up: self.catch_up,
        }
    }

    /// Something has happened that may change the health.
    pub(super) const fn review_soon(&mut self) {
        self.next_review = Duration::ZERO;
    }

    /// This node has never caught up, whatever it holds, and must copy from so many peers first.
    pub(crate) const fn expect(&mut self, peers: usize) {
        self.came_with_data = false;
        self.expected_peers = peers;
        if peers > 0 {
            self.join = Join::Copying(peers);
        }
        self.review_soon();
    }

    pub(crate) const fn await_shard_peer(&mut self) {
        self.awaits_shard_peer = true;
        self.review_soon();
    }

    /// True once, when a new node has all its copies. [`Self::join_saved`] must follow when they are durable.
    pub(crate) fn begin_saving_join(&mut self) -> bool {
        let is_due = self.join == Join::Copied;
        if is_due {
            self.join = Join::Saving;
        }
        is_due
    }

    pub(crate) const fn join_saved(&mut self) {
        assert!(matches!(self.join, Join::Saving), "a join ends only after its batch");
        self.join = Join::Done;
        self.review_soon();
    }

    /// Whether this node has the likes of its shard, as far as it must before it is ready.
    pub(crate) fn has_caught_up(&self) -> bool {
        self.has_likes_of_a_peer && self.join == Join::Done
    }

    pub(crate) const fn has_likes_of_a_peer(&self) -> bool {
        self.has_likes_of_a_peer
    }

    /// Whether other nodes can catch up with this one.
    pub(crate) fn is_bootstrapped(&self) -> bool {
        self.has_caught_up() || self.came_with_data
    }

    /// Whether this node has started with data of its own, and has not caught up yet.
    pub(super) const fn is_restarting(&self) -> bool {
        self.came_with_data && !self.has_likes_of_a_peer
    }

    pub(crate) const fn is_writable(&self) -> bool {
        self.writable
    }

    pub(crate) const fn set_writable(&mut self, writable: bool) {
        self.writable = writable;
        self.review_soon();
    }

    pub(crate) const fn memory(&self) -> Memory {
        self.memory
    }

    pub(crate) const fn set_memory(&mut self, memory: Memory) {
        self.memory = memory;
        self.review_soon();
    }

    /// Whether the changes of peers have to wait. Then there is no use in finding out what is missing here.
    pub(crate) fn is_stalled(&self) -> bool {
        !self.writable || self.memory >= Memory::Critical
    }
}

impl Peers {
    /// This node holds what a peer held when this node started, or has no peer to catch up with.
    pub(crate) fn set_caught_up(&mut self) {
        self.readiness.has_likes_of_a_peer = true;
        self.readiness.review_soon();
        self.backlogs.end_restart();
    }

    /// This node serves these slots now, and its shard owns those. `is_final` is false while the node has yet to hear whether
    /// its slots have moved.
    pub(crate) fn set_serving(&mut self, serving: Slots, owned: Slots, is_final: bool) {
        self.readiness.outgoing = serving - owned;
        self.readiness.knows_slots = is_final;
        for contact in self.contacts.values_mut() {
            // This node is not behind with slots that it has handed over.
            contact.ahead.take_if(|slots| !slots.intersects(&serving));
        }
        self.readiness.review_soon();
    }

    /// These are the other members of this shard that have not left.
    pub(crate) fn set_shard_members(&mut self, members: &BTreeSet<NodeId>) {
        let is_current = self.readiness.health == Health::Current;
        let spared_until = if is_current { self.now + NEW_MEMBER_TIME } else { Duration::ZERO };
        for (node, contact) in &mut self.contacts {
            contact.is_member &= members.contains(node);
        }
        for &node in members {
            let contact = self.contact(node);
            if !contact.is_member {
                contact.is_member = true;
                contact.spared_until = contact.spared_until.max(spared_until);
            }
        }
        self.readiness.review_soon();
    }

    /// Whether [`Self::review`] is due.
    #[inline]
    pub(crate) fn is_review_due(&self) -> bool {
        self.now >= self.readiness.next_review
    }

    /// When the next review is due. Without any peer, the health does not depend on time.
    pub(crate) fn next_review(&self) -> Option<Duration> {
        Some(self.readiness.next_review).filter(|&at| at != Duration::MAX)
    }

    /// Brings the health and the status of copies up to date, and tells the peers. O(links and members).
    pub(crate) fn review(&mut self) {
        let (now, is_stalled) = (self.now, self.readiness.is_stalled());
        let linked = BTreeSet::from_iter(self.links.values().map(|link| link.peer.node));
        self.contacts.retain(|node, contact| {
            contact.ahead.take_if(|_| !is_stalled);
            linked.contains(node) || contact.matters_without_link(now)
        });
        self.review_join();
        let unrelayed = self.unrelayed_slots();
        let counted = self.contacts.values().filter(|contact| contact.is_counted(now));
        let in_touch = counted.clone().filter(|contact| contact.is_in_touch(now));
        let sources = in_touch.clone().filter(|peer| peer.is_source_of(&unrelayed, now)).count();
        self.readiness.has_missed_move = sources < in_touch.count();
        let readiness = &self.readiness;
        let health = Health::of(Facts {
            is_new: readiness.expected_peers > 0 || readiness.awaits_shard_peer,
            has_caught_up: readiness.has_caught_up() && readiness.knows_slots,
            has_peer_ahead: self.contacts.values().any(|contact| contact.ahead.is_some()),
            peers: counted.count(),
            peers_in_touch: sources,
        });
        let has_gone_back = readiness.health.has_caught_up() && !health.has_caught_up();
        debug_assert!(!has_gone_back, "a node that has caught up never starts again");
        self.readiness.health = health;
        self.readiness.catch_up = self.catch_up();
        self.count_copies();
        self.send_statuses_if_due();
        self.readiness.next_review =
            if self.contacts.is_empty() { Duration::MAX } else { self.readiness.next_status };
    }

    /// The outgoing slots whose likes this node can get only from its own shard. A peer that has handed them over has none
    /// of their new likes, so it is no help to be in touch with that peer.
    ///
    /// A node of the new owner sends its changes too. But that is enough only if this node has been current all along.
    pub(super) fn unrelayed_slots(&self) -> Slots {
        let mut slots = self.readiness.outgoing;
        if !slots.is_empty() && self.readiness.health == Health::Current {
            let of_other_shards = self.links.values().filter(|link| !link.is_same_shard);
            for link in of_other_shards.filter(|link| self.says_current(link.peer.node)) {
                slots -= link.view.slots;
            }
        }
        slots
    }

    /// Counts the peers that a new node has copied from.
    fn review_join(&mut self) {
        let Join::Copying(_) = self.readiness.join else { return };
        let copied = self.contacts.values().filter(|contact| contact.is_copied);
        // A stalled peer gives nothing. Without this excuse, one hung disk would block every replacement, and so all writes.
        let has_source = copied.clone().any(|contact| contact.synced_at.is_some());
        let is_excused = |node| has_source && self.status_of(node) == Some(Heartbeat::Stalled);
        let excused = self.of_this_shard().filter(|&node| {
            mistake!("a new node is ready with the likes of one peer" => return !self.contacts[&node].is_copied);
            !self.contacts[&node].is_copied && is_excused(node)
        });
        let missing =
            self.readiness.expected_peers.saturating_sub(copied.count() + excused.count());
        let is_complete = missing == 0 && self.readiness.has_likes_of_a_peer;
        self.readiness.join = if is_complete { Join::Copied } else { Join::Copying(missing) };
    }

    /// The peers get a status regularly, and at once when it changes.
    fn send_statuses_if_due(&mut self) {
        let readiness = &mut self.readiness;
        let told = Some((readiness.health, readiness.is_stalled(), readiness.has_caught_up()));
        if self.now < readiness.next_status && told == readiness.last_told {
            return;
        }
        readiness.next_status = self.now + STATUS_INTERVAL;
        readiness.last_told = told;
        // These two need no timer of their own.
        self.note_progress();
        self.end_transfers();
        self.send_statuses();
    }
}
