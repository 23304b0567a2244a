//! A node that starts empty learns from the other shards which members belong to its own shard: its *shard peers*.
//!
//! By itself, an empty node can't tell whether its shard is new, or whether the nodes that have the likes are down. In
//! the second case it must not serve, because its counts would be false zeros. So the node waits until each shard peer is
//! back, is replaced by a node of the same name, or is forgotten.
//!
//! This fails if no node of another shard is reachable, or if all reachable nodes have restarted since the shard went
//! down. Only `--expect-nodes` protects the empty node then.

use super::notice::{Notice, ShardPeer};
use super::{Event, EventKind, Member, Membership, Output};
use crate::cluster::member::Peer;
use crate::cluster::shard::Shard;

impl Membership {
    /// The notice that begins a link to a peer. It has the [view](Self::view), and also the members of the peer's shard if
    /// the peer has started empty in another shard than `own`. In its own shard, the peer can catch up with this node.
    #[must_use]
    pub fn view_for(&self, peer: &Peer, own: &Shard) -> Vec<u8> {
        let mut shard_peers = Vec::new();
        if peer.started_empty && peer.shard != *own {
            let seen = self.members().filter(|member| member.gone_before_start.is_none());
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
