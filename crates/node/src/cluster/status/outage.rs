//! Whether new likes fail at this node, and why. The dashboard shows this first, in words for the owner of a site,
//! and `/readyz/likes` fails for it.
//!
//! This is not the same as `/readyz`. A node whose memory is full is ready, and so is a node that can't reach another
//! shard. A node that is shutting down is not ready, but still takes likes.

use likewise_api::cluster::OutageAnswer;
use likewise_replica::cluster::health::Health;
use likewise_replica::request::majority::ReplyStatus;

use crate::cluster::status::verdict::SyncState;
use crate::cluster::{Cluster, MemberView, ShardView, Shared};

impl Shared {
    /// Why this node can't store a new like, if it can't. The words follow "because".
    pub(crate) fn refusal(&self) -> Option<&'static str> {
        let node = &self.node;
        if node.why_silent().is_some() {
            Some("another process runs with the id of this node")
        } else if node.is_stand_in() {
            Some("the server is still waiting for its likes from a backup or another node")
        } else if node.health() == Health::Joining {
            Some("the node has not joined its cluster yet")
        } else if node.disk_problem().is_some() && self.facts.is_folder_gone() {
            Some("the data folder is gone")
        } else if node.disk_problem().is_some() {
            Some("the disk is full, has failed or is too slow")
        } else if node.copy_status().shortage().is_some() {
            Some("too few nodes can store a copy")
        } else if node.is_refilling() {
            Some("the server is merging lost changes from its backup")
        } else if node.memory_problem().is_some() {
            Some("the memory is full")
        } else {
            None
        }
    }
}

impl Cluster {
    /// Why new likes that clients send to this node fail, if all of them or those of one shard do. `needs_majority` says
    /// whether the default consistency of this node needs voters.
    #[must_use]
    pub fn outage(&self, needs_majority: bool) -> Option<OutageAnswer> {
        let node = &self.0.node;
        let (members, shards) = (self.members(), self.shards());
        let place = match members.len() {
            1 => String::new(),
            _ => format!(" at {}", node.name()),
        };
        // A node whose shard has no posts only forwards likes, which it does once it has joined.
        let is_own_and_empty = |shard: &ShardView| shard.forwarded.is_none() && shard.slots == 0;
        let only_forwards = shards.iter().any(is_own_and_empty) && node.health() != Health::Joining;
        if !only_forwards && let Some(cause) = self.0.refusal() {
            let summary = format!("New likes can't be saved{place}, because {cause}.");
            return Some(OutageAnswer { summary, detail: Some(node.status().detail) });
        }
        if needs_majority && self.lacks_majority() {
            let summary =
                format!("New likes can't be saved{place}, because too few voters are online.");
            return Some(OutageAnswer { summary, detail: None });
        }
        let mut others = shards.iter().filter(|shard| shard.forwarded.is_some() && shard.slots > 0);
        let cause = others.find_map(|shard| self.refusal_of_shard(shard, &members))?;
        let summary = format!("New likes can't be saved for some posts, because {cause}.");
        Some(OutageAnswer { summary, detail: None })
    }

    fn lacks_majority(&self) -> bool {
        let Some(quorum) = self.0.node.quorum() else { return false };
        let online = quorum.voters.iter().filter(|(_, status)| *status == ReplyStatus::Replied);
        online.count() < quorum.majority
    }

    /// Why no node of another shard takes the likes that this node forwards, if none does.
    fn refusal_of_shard(&self, shard: &ShardView, members: &[MemberView]) -> Option<String> {
        let name = &shard.name;
        if !shard.is_reachable {
            return Some(format!("shard {name} can't be reached"));
        }
        let mut cause = None;
        for member in members {
            if member.shard.as_ref() != Some(name) || member.sync != Some(SyncState::Reachable) {
                continue;
            }
            cause = Some(self.0.facts.of_peer(member.node)?.0.refusal?);
        }
        cause.map(|cause| format!("{cause} in shard {name}"))
    }
}
