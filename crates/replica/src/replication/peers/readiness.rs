//! Whether the likes of this node are fit to be read, and what it tells its peers about that.
//!
//! A node is *stalled* while its memory or its disk is too full for the changes of peers. If a peer goes on, the stalled
//! node is *behind*, and clients should read at that peer. That peer serves some of the same slots, and during a move
//! it may be of another shard. The node stays behind while that peer is down: it still lacks the likes.
//! If all nodes are stalled, none is behind, and reads go on.
//!
//! To tell the two cases apart, only a node that is fit sends its digest in a [`Status`](Message::Status). Other nodes send
//! one of two reserved values.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_state::digest::Digest;
use likewise_state::mistake;
use likewise_state::slot::Slots;

use super::view::View;
use super::{Peers, root_digests};
use crate::cluster::member::{LinkId, NodeId};
use crate::limits::{ROUNDS_TO_CATCH_UP, STATUS_INTERVAL};
use crate::message::Message;
use crate::request::memory::Memory;

/// The status of a node that takes no changes of peers.
pub(super) const STALLED: Digest = Digest::from_bytes([0xff; 16]);

/// The status of a node that has not caught up.
pub(super) const CATCHING_UP: Digest = Digest::from_bytes([0xfe; 16]);

/// Whether this node has caught up with its shard, and whether it has room to keep up.
pub(crate) struct Readiness {
    /// Whether this node had any entries when it started.
    came_with_data: bool,
    /// Whether this node holds what a peer held when this node started.
    caught_up: bool,
    /// How many peers of its shard a new node must have links to. Zero once the node has had those links.
    expected_peers: usize,
    /// What was missing here at the last comparison.
    awaited: Option<Awaited>,
    /// The comparisons after which everything has arrived that was missing.
    completed_rounds: u32,
    /// Whether the journal takes writes.
    writable: bool,
    memory: Memory,
    /// The peers that were fit and had other likes at their last status, since this node has stalled. Each has the slots that
    /// both nodes served.
    ahead: BTreeMap<NodeId, Slots>,
    /// When the peers get the next regular status.
    pub(super) next_status: Duration,
    /// What the last status had in place of the digest.
    last_unfit: Option<Digest>,
}

/// Entries that a peer holds and that were missing here. Entries from other peers don't count, because they may be
/// different ones.
#[derive(Clone, Copy)]
struct Awaited {
    from: NodeId,
    /// How many are still to come.
    entries: u64,
}

impl Readiness {
    pub(super) const fn new(came_with_data: bool) -> Self {
        Self {
            came_with_data,
            caught_up: false,
            expected_peers: 0,
            awaited: None,
            completed_rounds: 0,
            writable: true,
            memory: Memory::Available,
            ahead: BTreeMap::new(),
            next_status: Duration::ZERO,
            last_unfit: None,
        }
    }

    /// This node has never caught up, whatever it holds, and must meet so many peers first.
    pub(crate) const fn expect(&mut self, peers: usize) {
        self.came_with_data = false;
        self.expected_peers = peers;
    }

    /// This node now has links to so many peers of its shard.
    pub(super) const fn has_links_to(&mut self, peers: usize) {
        if peers >= self.expected_peers {
            self.expected_peers = 0;
        }
    }

    pub(crate) const fn has_met_peers(&self) -> bool {
        self.expected_peers == 0
    }

    pub(crate) const fn has_caught_up(&self) -> bool {
        self.caught_up && self.has_met_peers()
    }

    /// Whether this node holds what a peer held when this node started, or has no peer to catch up with.
    pub(crate) const fn has_likes_of_a_peer(&self) -> bool {
        self.caught_up
    }

    /// Whether other nodes can catch up with this one.
    pub(crate) const fn is_bootstrapped(&self) -> bool {
        self.caught_up || self.came_with_data
    }

    /// Whether this node has started with data of its own, and has not caught up yet.
    pub(super) const fn is_restarting(&self) -> bool {
        self.came_with_data && !self.caught_up
    }

    /// A peer has opened a new link. Entries that were awaited from the peer were lost with its earlier link, and its
    /// backlog must not count in their place.
    pub(super) fn link_opened_by(&mut self, node: NodeId) {
        self.awaited.take_if(|awaited| awaited.from == node);
    }

    /// So many entries have arrived from a peer. Returns true if this node has now caught up: in enough rounds, everything
    /// has arrived that was missing.
    pub(super) fn arrived(&mut self, from: NodeId, entries: u64) -> bool {
        let Some(awaited) = &mut self.awaited else { return false };
        if awaited.from != from {
            return false;
        }
        awaited.entries = awaited.entries.saturating_sub(entries);
        if awaited.entries > 0 {
            return false;
        }
        self.awaited = None;
        self.completed_rounds += 1;
        self.completed_rounds >= ROUNDS_TO_CATCH_UP
    }

    pub(crate) const fn is_writable(&self) -> bool {
        self.writable
    }

    pub(crate) fn set_writable(&mut self, writable: bool) {
        self.writable = writable;
        self.room_changed();
    }

    pub(crate) const fn memory(&self) -> Memory {
        self.memory
    }

    pub(crate) fn set_memory(&mut self, memory: Memory) {
        self.memory = memory;
        self.room_changed();
    }

    fn room_changed(&mut self) {
        if !self.is_stalled() {
            self.ahead.clear();
        }
    }

    /// Whether the changes of peers have to wait. Then there is no use in finding out what is missing here.
    pub(crate) fn is_stalled(&self) -> bool {
        !self.writable || self.memory >= Memory::Critical
    }

    pub(crate) fn is_behind(&self) -> bool {
        !self.ahead.is_empty()
    }

    /// This node serves these slots now. It is not behind with slots that it has handed over.
    pub(super) fn set_serving(&mut self, serving: Slots) {
        self.ahead.retain(|_, slots| slots.intersects(&serving));
    }

    /// What a status has in place of the digest, if this node is not fit.
    fn unfit(&self) -> Option<Digest> {
        match (self.is_stalled(), self.has_caught_up()) {
            (true, _) => Some(STALLED),
            (false, false) => Some(CATCHING_UP),
            (false, true) => None,
        }
    }

    /// Whether the peers get a status now: regularly, and at once when this node becomes fit or unfit.
    fn take_due_status(&mut self, now: Duration) -> bool {
        let unfit = self.unfit();
        if now < self.next_status && unfit == self.last_unfit {
            return false;
        }
        self.next_status = now + STATUS_INTERVAL;
        self.last_unfit = unfit;
        true
    }
}

impl Peers {
    pub(crate) fn set_caught_up(&mut self) {
        self.readiness.caught_up = true;
        self.backlogs.end_restart();
    }

    /// Whether this node has not caught up yet, and the peer on this link is of the same shard.
    pub(crate) fn catches_up_on(&self, link: LinkId) -> bool {
        !self.readiness.caught_up && self.is_same_shard(link)
    }

    /// A peer is sending so many entries that this node needs to catch up.
    pub(crate) fn await_missing(&mut self, from: NodeId, entries: u64) {
        self.readiness.awaited = Some(Awaited { from, entries });
        // If nothing is missing, the round is complete already.
        if self.readiness.arrived(from, 0) {
            self.set_caught_up();
        }
    }

    /// Whether the peer can catch up with this node. A peer of another shard can't.
    pub(crate) fn helps_to_catch_up(&self, link: LinkId) -> bool {
        mistake!("a node catches up with another shard" => return self.readiness.is_bootstrapped());
        self.readiness.is_bootstrapped()
            && self.links.get(&link).is_none_or(|it| it.is_same_shard && it.has_all_of_theirs)
    }

    pub(crate) fn heard_bootstrapped(&mut self, node: NodeId, bootstrapped: bool) {
        if let Some(receiver) = self.receivers.get_mut(&node) {
            receiver.bootstrapped = Some(bootstrapped);
        }
    }

    /// Whether this node should wait to catch up with a peer. A stalled peer repairs nothing, so a node that has data of its
    /// own goes on without that peer.
    pub(crate) fn can_catch_up_with(&self, node: NodeId) -> Option<bool> {
        let mut links = self.links.values().filter(|link| link.peer.node == node);
        if self.readiness.is_restarting() && links.any(|link| link.root == Some(STALLED)) {
            return Some(false);
        }
        self.receivers.get(&node)?.bootstrapped
    }

    /// Tells the peers the status of this node, if that is due.
    pub(super) fn send_status(&mut self) {
        if !self.readiness.take_due_status(self.now) {
            return;
        }
        // These two need no timer of their own.
        self.note_progress();
        self.end_transfers();
        let state = self.state.clone();
        let mut root = root_digests(&state);
        let told = self.receivers.iter().filter(|&(&node, _)| !self.withholds_status(node));
        let links: Vec<LinkId> = told.map(|(_, receiver)| receiver.link).collect();
        for link in links {
            self.send_status_on(link, &mut root);
        }
    }

    /// Tells one peer the status of this node. `root` computes the digest of a view.
    pub(super) fn send_status_on(&mut self, link: LinkId, root: impl FnOnce(View) -> Digest) {
        let view = self.view(link);
        let root = match self.readiness.unfit() {
            // A peer of another shard can take over reads of this node only while both serve a slot.
            Some(unfit) if self.is_same_shard(link) || !view.slots.is_empty() => unfit,
            _ => root(view),
        };
        self.send(link, &Message::Status { root });
    }

    /// A peer has told its status.
    pub(super) fn status_received(&mut self, link: LinkId, root: Digest) {
        let is_stalled = self.readiness.is_stalled();
        let Some(known) = self.links.get_mut(&link) else { return };
        known.root = Some(root);
        let (node, common) = (known.peer.node, known.view.slots);
        let can_take_over = !common.is_empty();
        mistake!("a stalled node looks only at its own shard" => let can_take_over = known.is_same_shard);
        // A peer that catches up after a restart still has its likes.
        if is_stalled && can_take_over && root != CATCHING_UP {
            if root == STALLED || root == known.view.root_digest(&self.state) {
                self.readiness.ahead.remove(&node);
            } else {
                self.readiness.ahead.insert(node, common);
            }
        }
        self.note_fitness(node, root);
        self.root_received(link);
    }
}
