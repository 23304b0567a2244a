//! Responses about the members of a cluster.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The cluster as one node sees it.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[schema(as = Cluster)]
pub struct ClusterAnswer<'a> {
    /// The name of the cluster.
    pub cluster: String,
    /// The name of the node that responds.
    pub node: String,
    /// The id of this node, which belongs to its data folder.
    pub id: String,
    /// Two nodes of a cluster have the same digest exactly if they have the same likes. The digest ignores when each like
    /// was given.
    pub digest: String,
    /// Whether all live members are known to have the same likes as this node. Under constant load it is often false.
    /// With shards, only the members of the same shard count.
    pub equal: bool,
    /// `in-sync` (all members have the same likes, except for those of the last moments), `waiting` (some have not
    /// reported yet), `catching-up` or `unreachable`. The worst state of a member counts. With shards, `in-sync` is about
    /// the members of the same shard, and says that those of other shards can be reached.
    #[schema(example = "in-sync")]
    pub sync: &'a str,
    /// The same in a sentence or two, with names and numbers.
    #[schema(example = "All 3 nodes are in sync.")]
    pub verdict: String,
    /// Present while new likes that are sent to this node fail, for all posts or for those of a shard.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub outage: Option<OutageAnswer>,
    /// Whether the token of this request permits to write, and to delete posts and users.
    pub may_write: bool,
    /// All members that this node knows, itself first. With shards, they are grouped by shard, beginning with the shard of
    /// this node.
    pub members: Vec<MemberAnswer<'a>>,
    /// All shards, sorted by name. Left out if there are none: then each node has all likes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub shards: Vec<ShardAnswer>,
    /// How many zones must store a write, and how many can.
    pub copies: CopiesAnswer,
    /// The settings for visitors in which other members differ from this node, in sentences. Left out if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub warnings: Vec<String>,
    /// The voters of this node's shard, sorted by name. Empty if none are configured.
    pub voters: Vec<VoterAnswer<'a>>,
    /// How many voters must store each write, unless `min-copies` is 1. As many must answer a request with consistency
    /// `quorum` or `linearizable`.
    pub majority: Option<usize>,
    /// The status of this node as a voter: `resuming` or `fresh` (it syncs from the other voters), `settling` (it
    /// persists what it has synced) or `active` (it votes). Null if it is not a voter.
    #[schema(example = "active")]
    pub standing: Option<&'a str>,
}

/// Why new likes fail.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Outage)]
pub struct OutageAnswer {
    /// The effect and the cause, in one sentence for people.
    #[schema(example = "New likes can't be saved, because the memory is full.")]
    pub summary: String,
    /// The reason that `/readyz` gives. Left out unless this node itself can't store likes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub detail: Option<String>,
}

/// The copies of writes, as one node sees them.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[schema(as = Copies)]
pub struct CopiesAnswer {
    /// The `min-copies` of this node: so many zones must have a write on disk before the node acknowledges the write.
    /// Above 1, a majority of the voters must have the write too.
    pub min: usize,
    /// The zones that can store a write of this node now, its own included. Only nodes of its shard count, and only if
    /// they sync each write, are linked, have caught up and have room. So a single node with `--in-memory` reports 0.
    /// If `min` is 1, such a node still accepts writes.
    pub zones: usize,
    /// By how many `zones` exceeds `min`. If this is 0 and `min` is above 1, the loss of one more zone stops writes, or
    /// they have stopped already.
    pub spare_zones: usize,
    /// Whether active members differ in `min-copies`, or it is above 1 and only some of them have a zone.
    pub settings_differ: bool,
    /// What an operator should know about copies, in sentences. These cover other shards too. Empty if all is well.
    pub warnings: Vec<String>,
}

/// A shard as one node sees it.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Shard)]
pub struct ShardAnswer {
    /// Its name.
    pub name: String,
    /// Whether this node can reach a node of it. If not, its posts can't be read or liked here.
    pub reachable: bool,
    /// How many of the 1,024 slots it owns.
    pub slots: usize,
}

/// A voter as one node sees it.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Voter)]
pub struct VoterAnswer<'a> {
    /// Its name.
    pub name: String,
    /// `active` (it can vote), `fresh` (it is still syncing), `unreachable` (there is no link to it), `other-list` (it
    /// is configured with different voters) or `replaced` (another node has taken over its name).
    #[schema(example = "active")]
    pub state: &'a str,
}

/// A member as one node sees it.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[schema(as = Member)]
pub struct MemberAnswer<'a> {
    /// Its name. Null until a link or a peer has told it.
    pub name: Option<String>,
    /// Its id, which belongs to its data folder and identifies it.
    pub id: String,
    /// Whether it is the node that responds.
    #[serde(rename = "self")]
    pub is_self: bool,
    /// Its cluster address. Null for a node without a cluster.
    pub address: Option<String>,
    /// Its HTTP address. Null until a link or a peer has told it.
    pub http: Option<String>,
    /// `alive`, `suspect` (it does not respond), `down` (marked as down) or `left` (it has stopped cleanly).
    #[schema(example = "alive")]
    pub state: &'a str,
    /// When it entered this state, in RFC 3339 format.
    pub since: String,
    /// Its incarnation, which grows with each start.
    pub incarnation: u64,
    /// Its shard. Left out without shards, and until this node has had a link to it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "a")]
    pub shard: Option<String>,
    /// Its zone. Null if it is a zone of its own, and until this node has had a link to it.
    #[schema(example = "eu-west-1a")]
    pub zone: Option<String>,
    /// Its `min-copies`. Null until this node has had a link to it.
    pub min_copies: Option<usize>,
    /// The version of Likewise that it runs. Null if unknown.
    #[schema(example = "0.11.0")]
    pub version: Option<String>,
    /// Its uptime in seconds. Null if it is not alive, or if unknown.
    pub uptime_s: Option<u64>,
    /// Whether there are links in both directions.
    pub linked: bool,
    /// Entries that wait to be sent to it.
    pub outbox: u64,
    /// How long the oldest unacknowledged entry has been waiting, in milliseconds.
    pub lag_ms: f64,
    /// Entries that it has not acknowledged.
    pub lag_entries: u64,
    /// How often its outbox overflowed. Repair then transfers the entries.
    pub overflows: u64,
    /// Whether it has the same likes as this node, according to its last report, about a second old
    /// at most. Null if unknown, and for a member of another shard.
    pub equal: Option<bool>,
    /// Whether repair is pending: it may lack entries that are not in its outbox.
    pub owed: bool,
    /// Whether it is in sync with this node, with the same words as for the cluster. A member of another shard is
    /// `reachable` instead, whatever its likes. Null if it has left.
    #[schema(example = "in-sync")]
    pub sync: Option<&'a str>,
    /// For the node that responds: `joining`, `starting`, `behind`, `unsure` or `current`. For another member: `behind` if it
    /// has said that its disk or its memory takes no likes, `unsure` if it is of another shard and has said so, and else null.
    #[schema(example = "current")]
    pub health: Option<&'a str>,
    /// About how many changes of this node it is missing. Null if unknown.
    pub missing: Option<u64>,
    /// How far it is while it catches up, in a few words for people. Left out unless that takes a while.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "comparing 40%")]
    pub progress: Option<String>,
}

impl MemberAnswer<'_> {
    /// The name, or the id while the name is unknown.
    #[must_use]
    pub fn label(&self) -> &str {
        self.name.as_deref().unwrap_or(&self.id)
    }
}

/// A node that is leaving.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Leave)]
pub struct LeaveAnswer {
    /// Its name.
    pub leaving: String,
    /// Set if the node may take the only copy of some likes along. It says what to do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub warning: Option<String>,
}
