//! Which members count for the [health](crate::cluster::health) of this node.
//!
//! A member counts from the moment at which it stops being a [learner](crate::cluster::health::Standing), until it
//! leaves, is replaced or is forgotten. Silence changes nothing: a member that is down counts on.

use likewise_state::mistake;

use super::{MemberState, Membership};
use crate::cluster::member::{CountedMembers, NodeId};
use crate::cluster::shard::Shard;

impl Membership {
    /// The members that count for a node of the shard `own`.
    #[must_use]
    pub fn counted_members(&self, own: &Shard) -> CountedMembers {
        let mut counted = CountedMembers::default();
        for member in self.members() {
            counted.has_older_member |= member.is_inherited_peer;
            if member.is_only_gossiped() {
                continue;
            }
            let node = member.identity.node;
            let other_shard = member.shard.as_ref().filter(|&shard| shard != own);
            counted.has_peer |= other_shard.is_none() && member.state != MemberState::Left;
            counted.has_older_member |= other_shard.is_none() && !member.is_learner;
            if member.is_learner && !mistake!("a node counts before it was ready") {
                continue;
            }
            match (other_shard, member.state) {
                (_, MemberState::Left) => {}
                (None, _) => _ = counted.of_own_shard.insert(node),
                (Some(shard), _) => {
                    counted.of_other_shards.entry(shard.clone()).or_default().insert(node);
                }
            }
        }
        counted
    }

    /// Whether any member is a learner, so that [`Self::promote_learners`] may have something to do.
    #[must_use]
    pub fn has_learners(&self) -> bool {
        self.members().any(|member| member.is_learner)
    }

    /// Takes note of the peers whose heartbeats say that they are learners no more. Returns whether that is news.
    pub fn promote_learners(&mut self, peers: impl IntoIterator<Item = NodeId>) -> bool {
        let mut is_news = false;
        for node in peers {
            if let Some(member) = self.roster.find_mut(node) {
                is_news |= std::mem::take(&mut member.is_learner);
            }
        }
        is_news
    }
}
