//! Whether the likes of this node are fit to be read, and what it tells its peers about that.
//!
//! A node is *stalled* while its memory or its disk is too full for the changes of peers. If a peer goes on, the stalled
//! node is *behind*, and clients should read at that peer. The node stays behind while that peer is down: it still
//! lacks the likes. If all nodes are stalled, none is behind, and reads go on.
//!
//! To tell the two cases apart, only a node that is fit sends its digest in a [`Status`](Message::Status). Other nodes send
//! one of two reserved values.

use likewise_state::digest::Digest;
use likewise_state::mistake;

use super::view::View;
use super::{Awaited, Peers, root_digests};
use crate::cluster::member::{LinkId, NodeId};
use crate::limits::{ROUNDS_TO_CATCH_UP, STATUS_INTERVAL};
use crate::message::Message;
use crate::request::memory::Memory;

/// The status of a node that takes no changes of peers.
pub(super) const STALLED: Digest = Digest::from_bytes([0xff; 16]);

/// The status of a node that has not caught up.
pub(super) const CATCHING_UP: Digest = Digest::from_bytes([0xfe; 16]);

impl Peers {
    /// This node has never caught up, whatever it holds, and must meet so many peers first.
    pub(crate) const fn expect(&mut self, peers: usize) {
        self.came_with_data = false;
        self.expected_peers = peers;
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

    pub(crate) fn set_caught_up(&mut self) {
        self.caught_up = true;
        self.backlogs.end_restart();
    }

    /// Whether this node has not caught up yet, and the peer on this link is of the same shard.
    pub(crate) fn catches_up_on(&self, link: LinkId) -> bool {
        !self.caught_up && self.is_same_shard(link)
    }

    /// A peer is sending so many entries that this node needs to catch up.
    pub(crate) fn await_missing(&mut self, from: NodeId, entries: u64) {
        self.awaited = Some(Awaited { from, entries });
        self.check_caught_up();
    }

    /// This node has caught up after enough rounds in which everything arrived that was missing.
    pub(super) fn check_caught_up(&mut self) {
        if self.awaited.take_if(|awaited| awaited.entries == 0).is_some() {
            self.completed_rounds += 1;
            if self.completed_rounds >= ROUNDS_TO_CATCH_UP {
                self.set_caught_up();
            }
        }
    }

    /// Whether other nodes can catch up with this one.
    pub(crate) const fn is_bootstrapped(&self) -> bool {
        self.caught_up || self.came_with_data
    }

    /// Whether the peer can catch up with this node. One of another shard can't.
    pub(crate) fn helps_to_catch_up(&self, link: LinkId) -> bool {
        mistake!("a node catches up with another shard" => return self.is_bootstrapped());
        self.is_bootstrapped()
            && self.links.get(&link).is_none_or(|it| it.is_same_shard && it.has_all_of_theirs)
    }

    pub(crate) fn heard_bootstrapped(&mut self, node: NodeId, bootstrapped: bool) {
        if let Some(receiver) = self.receivers.get_mut(&node) {
            receiver.bootstrapped = Some(bootstrapped);
        }
    }

    pub(crate) const fn is_writable(&self) -> bool {
        self.writable
    }

    pub(crate) fn set_writable(&mut self, writable: bool) {
        self.writable = writable;
        self.room_changed();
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

    /// Whether this node should wait to catch up with a peer. A stalled peer repairs nothing, so a node that has data of its
    /// own goes on without it.
    pub(crate) fn can_catch_up_with(&self, node: NodeId) -> Option<bool> {
        let mut links = self.links.values().filter(|link| link.peer.node == node);
        if !self.caught_up && self.came_with_data && links.any(|link| link.root == Some(STALLED)) {
            return Some(false);
        }
        self.receivers.get(&node)?.bootstrapped
    }

    /// What a status has in place of the digest, if this node is not fit.
    fn unfit(&self) -> Option<Digest> {
        match (self.is_stalled(), self.has_caught_up()) {
            (true, _) => Some(STALLED),
            (false, false) => Some(CATCHING_UP),
            (false, true) => None,
        }
    }

    /// Tells the peers the status of this node: regularly, and at once when it becomes fit or unfit.
    pub(super) fn send_status(&mut self) {
        let unfit = self.unfit();
        if self.now < self.next_status && unfit == self.last_unfit {
            return;
        }
        self.next_status = self.now + STATUS_INTERVAL;
        self.last_unfit = unfit;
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
        let root = self.unfit().filter(|_| self.is_same_shard(link)).unwrap_or_else(|| root(view));
        self.send(link, &Message::Status { root });
    }

    /// A peer has told its status.
    pub(super) fn status_received(&mut self, link: LinkId, root: Digest) {
        let is_stalled = self.is_stalled();
        let Some(known) = self.links.get_mut(&link) else { return };
        known.root = Some(root);
        // A peer that catches up after a restart still has its likes.
        if is_stalled && known.is_same_shard && root != CATCHING_UP {
            if root == STALLED || root == known.view.root_digest(&self.state) {
                self.ahead.remove(&known.peer.node);
            } else {
                self.ahead.insert(known.peer.node);
            }
        }
        self.root_received(link);
    }
}
