//! A node that starts empty inherits the names of the members that its peers know.
//!
//! Gossip has no names, and tells a new node only about the members that are alive. So once all nodes were replaced, no
//! node would know of a member that is down and still has the id of an erased user on its disk. And a node that replaces
//! another one at once would list its own predecessor as a member that is down.
//!
//! The shard of a member is not inherited, so the member does not count for the [health](crate::cluster::health) of the new
//! node. Otherwise nodes with random names would pass on their dead members until these are half of the shard. A peer of
//! the new node's shard says only which members are of that shard. While the new node knows of such a member, it does not take
//! itself for the founder of the shard.

use std::time::Duration;

use super::notice::{Notice, ShardPeer};
use super::{Event, EventKind, Member, Membership, Output, Remembered};
use crate::cluster::member::Peer;
use crate::cluster::shard::Shard;

impl Membership {
    /// The notices that begin a link to a peer: its [view](Self::view_for), and the names of the members if the peer
    /// is new.
    #[must_use]
    pub fn first_notices(&self, peer: &Peer, own: &Shard, now: Duration) -> Vec<Vec<u8>> {
        let mut notices = vec![self.view_for(peer, own)];
        let mut members = self.described(now);
        members.retain(|member| member.name.is_some() && member.identity.node != peer.node);
        let is_same_shard = peer.shard == *own;
        for member in &mut members {
            let is_older = member.shard.as_ref() == Some(own) && !member.is_learner;
            member.is_inherited_peer = is_same_shard && (is_older || member.is_inherited_peer);
        }
        // Gossip tells an empty node the rest about the other members.
        let matters = |member: &Remembered| {
            member.gone_for.is_some()
                || member.name.as_ref() == Some(&peer.name)
                || member.is_inherited_peer && peer.is_learner
        };
        if (peer.started_empty || peer.is_learner) && members.iter().any(matters) {
            notices.push(Notice::MemberNames { receiver: peer.name.clone(), members }.encode());
        }
        notices
    }

    /// A peer has told the members that it knows, and the name of this node.
    pub(super) fn inherit(&mut self, own_name: String, members: Vec<Remembered>) {
        for told in members {
            let node = told.identity.node;
            // The name may have come first from a node of another shard, which does not tell who is of this shard.
            if let Some(known) = self.roster.find_mut(node) {
                known.is_inherited_peer |= told.is_inherited_peer;
            }
            let known = self.roster.find(node);
            if node == self.me().node
                || known.is_some_and(|known| known.is_forgotten || known.name.is_some())
            {
                continue;
            }
            let others = self.roster.others_named(told.name.as_deref().unwrap_or_default(), node);
            if let Some(known) = self.roster.find_mut(node).filter(|known| known.was_seen) {
                (known.name, known.http) = (told.name, told.http);
            } else if told.gone_for.is_some() && told.name.as_ref() != Some(&own_name) {
                let kind = if told.has_left { EventKind::Left } else { EventKind::Down };
                if let Some(member) = self.add_gone(told) {
                    self.outputs.push_back(Output::Event(Event { kind, member }));
                }
            }
            // A node that replaces the member may have introduced itself already.
            self.compare_names(node, others);
        }
        self.own_name = Some(own_name);
        self.hide_predecessors();
    }

    /// Forgets the members that had the name of this node, once they are gone.
    pub(super) fn hide_predecessors(&mut self) {
        let Some(name) = &self.own_name else { return };
        for node in self.roster.others_named(name, self.me().node) {
            if self.roster.find(node).is_some_and(|member| !member.state.is_active()) {
                self.hide(node);
            }
        }
    }
}

/// A node that starts empty learns from the other shards which members belong to its own shard: its *shard peers*.
///
/// By itself, an empty node can't tell whether its shard is new, or whether the nodes that have the likes are down. In
/// the second case it must not serve, because its counts would be false zeros. So the node waits until each shard peer is
/// back, is replaced by a node of the same name, or is forgotten.
///
/// This fails if no node of another shard is reachable, or if all reachable nodes have restarted since the shard went
/// down. Only `--voters` or `--expect-nodes` protects the empty node then.
impl Membership {
    /// The notice that begins a link to a peer. It has the [view](Self::view), and also the members of the peer's shard if
    /// the peer has started empty in another shard than `own`. In its own shard, the peer can catch up with this node.
    #[must_use]
    pub fn view_for(&self, peer: &Peer, own: &Shard) -> Vec<u8> {
        let mut shard_peers = Vec::new();
        if peer.started_empty && peer.shard != *own {
            let is_recent = |it: &&Member| it.gone_before_start.is_none() && !it.is_long_gone;
            let seen = self.members().filter(is_recent);
            for member in seen.filter(|member| member.shard.as_ref() == Some(&peer.shard)) {
                // This leaves out the peer itself, and the node that it replaces.
                if let Some(name) = member.name.clone().filter(|name| *name != peer.name) {
                    shard_peers.push(ShardPeer { node: member.identity.node, name });
                }
            }
        }
        Notice::Members { members: self.all_members(), shard_peers }.encode()
    }

    /// The shard peers of this node that are down or have left.
    pub fn absent_shard_peers(&self) -> impl Iterator<Item = &Member> {
        self.members()
            .filter(|member| member.name_as_shard_peer.is_some() && !member.state.is_active())
            .filter(|member| !member.is_long_gone)
    }

    /// A node of another shard has named a shard peer of this node. The roster has that member by now, unless the member
    /// has been gone for too long.
    pub(super) fn add_shard_peer(&mut self, ShardPeer { node, name }: ShardPeer) {
        let Some(member) = self.roster.find_mut(node) else { return };
        if member.is_forgotten || member.name_as_shard_peer.is_some() {
            return;
        }
        member.name_as_shard_peer = Some(name.clone());
        if !member.was_seen {
            member.was_seen = true;
            let member = member.clone();
            self.outputs.push_back(Output::Event(Event { kind: EventKind::Down, member }));
        }
        // A node that replaces the shard peer may have introduced itself already.
        self.compare_names(node, self.roster.others_named(&name, node));
    }
}
