//! The members that a node knew before its restart.
//!
//! Gossip tells a restarted node only about the members that are alive. Without its own memory, the node would not know
//! that a member which is down has likes, or still has the id of an erased user on its disk.
//!
//! A remembered member counts as down until gossip finds it. The node never waits for it, and never names it as a
//! [shard peer](super::Membership::absent_shard_peers): the member may have been destroyed while this node was down.

use std::net::SocketAddr;
use std::time::Duration;

use super::{Identity, Member, MemberState, Membership};
use crate::cluster::copies::Storage;
use crate::cluster::member::Peer;
use crate::cluster::shard::Shard;
use crate::cluster::voters::Voters;
use crate::limits::{LOST_AFTER, MEMBERS_MAX};

/// What a node keeps of a member for its next start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Remembered {
    /// Its id, incarnation and address.
    pub identity: Identity,
    /// Its name, if it is known.
    pub name: Option<String>,
    /// The address of its HTTP server, if it is known.
    pub http: Option<String>,
    /// Its shard, if there has been a link.
    pub shard: Option<Shard>,
    /// See [`Member::voters`].
    pub voters: Option<Voters>,
    /// Whether it is a learner.
    pub is_learner: bool,
    /// See [`Member::has_disk`].
    pub has_disk: bool,
    /// Whether a peer has told that it is of this node's shard, and no learner.
    pub is_inherited_peer: bool,
    /// Whether it has left by itself.
    pub has_left: bool,
    /// Whether the member has left at an operator's request.
    pub has_left_for_good: bool,
    /// How long it has been down, or how long ago it has left. `None` if it is active.
    pub gone_for: Option<Duration>,
}

impl Member {
    /// Whether it is gone, and never had a link with this node. A node that replaces another one hears of its predecessor
    /// for a few seconds. Each replacement would add such a member, until they are half of the shard.
    pub(super) const fn is_only_gossiped(&self) -> bool {
        !self.state.is_active() && self.shard.is_none()
    }
}

impl Membership {
    /// The members to remember. The node that this one replaces is left out. After a restart, this node would not recognize
    /// that member as its predecessor, and would wait for the member's return.
    #[must_use]
    pub fn remembered(&self, now: Duration) -> Vec<Remembered> {
        let mut members = self.described(now);
        members.retain(|member| member.name.is_none() || member.name != self.own_name);
        members
    }

    /// The members of which this node knows more than gossip tells.
    pub(super) fn described(&self, now: Duration) -> Vec<Remembered> {
        let remember = |member: &Member| Remembered {
            identity: member.identity,
            name: member.name.clone(),
            http: member.http.clone(),
            shard: member.shard.clone(),
            voters: member.voters.clone(),
            is_learner: member.is_learner,
            has_disk: member.has_disk,
            is_inherited_peer: member.is_inherited_peer,
            has_left: member.state == MemberState::Left,
            has_left_for_good: !member.is_expected(),
            gone_for: (!member.state.is_active()).then(|| member.time_in_state(now)),
        };
        let is_kept = |member: &&Member| !member.is_only_gossiped() || member.name.is_some();
        self.members().filter(is_kept).map(remember).collect()
    }

    /// Adds the members that the node knew before its start. Call it before any input.
    ///
    /// A peer that was still new when this node stopped may have finished its join since, and may have the only copy of some likes.
    /// So new nodes must wait for that peer too.
    #[must_use]
    pub fn with_remembered(mut self, members: Vec<Remembered>, own: &Shard) -> Self {
        for mut member in members.into_iter().take(MEMBERS_MAX) {
            let was_joining = member.is_learner && member.gone_for.is_none();
            if was_joining && member.shard.as_ref() == Some(own) {
                member.is_inherited_peer = true;
            }
            self.add_gone(member);
        }
        self
    }

    /// Adds a node that gets likes before it joins. The node counts as having left until gossip finds the node. So an
    /// erasure waits for the disk of a node that never joins, and the peers stay healthy.
    pub fn add_newcomer(&mut self, peer: Peer, address: SocketAddr, now: Duration) {
        self.now = now;
        if self.roster.find(peer.node).is_none() {
            // The incarnation with which the node joins must win against this entry.
            let identity = Identity {
                node: peer.node,
                incarnation: peer.incarnation.saturating_sub(1),
                address,
            };
            let (name, http) = (Some(peer.name), Some(peer.http));
            self.add_gone(Remembered {
                identity,
                name,
                http,
                shard: None,
                voters: None,
                is_learner: false,
                has_disk: peer.copies.storage != Storage::Memory,
                is_inherited_peer: false,
                has_left: true,
                has_left_for_good: false,
                gone_for: None,
            });
        }
    }

    /// Adds a member that this node has not seen active since its start, unless the member has expired.
    pub(super) fn add_gone(&mut self, gone: Remembered) -> Option<Member> {
        let gone_for = gone.gone_for.unwrap_or_default();
        let state = if gone.has_left { MemberState::Left } else { MemberState::Down };
        let member = Member {
            name: gone.name,
            http: gone.http,
            shard: gone.shard,
            voters: gone.voters,
            is_learner: gone.is_learner,
            has_disk: gone.has_disk,
            is_long_gone: gone_for > LOST_AFTER,
            is_inherited_peer: gone.is_inherited_peer,
            leaving: gone.has_left.then_some(gone.identity.incarnation),
            leaving_for_good: gone.has_left_for_good.then_some(gone.identity.incarnation),
            was_seen: true,
            gone_before_start: Some(gone_for),
            ..Member::new(gone.identity, state, self.now)
        };
        if gone.identity.node == self.me().node || member.is_long_gone && !member.is_kept() {
            return None;
        }
        self.roster.insert(member.clone());
        Some(member)
    }
}
