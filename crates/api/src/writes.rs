//! Responses to writes: likes, bulk writes, deletions and restores.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::time::At;

/// The most lines in [`BulkAnswer::unchanged`]. A request of 1 MiB has fewer lines.
pub const UNCHANGED_LINES_MAX: usize = 50_000;

/// The result of a like or unlike.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Written)]
pub struct WrittenAnswer<'a> {
    /// The post.
    pub post: &'a str,
    /// The user.
    pub user: &'a str,
    /// The kind of the like. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<&'a str>,
    /// Whether the user likes the post. With consistency `quorum` or `linearizable`, as of this write.
    pub liked: bool,
    /// How often the like has changed: odd means liked, even means not liked. For a whole group, such as `vote:`, the
    /// version is always even. Send it as `seen` with the next write. To switch to another choice of a group, first
    /// round it up to an even number. With consistency `quorum` or `linearizable`, this is the version that this write
    /// produced; later writes may have changed it since.
    #[schema(maximum = 9_007_199_254_740_991i64)]
    pub version: u64,
    /// Whether this request changed anything. An unlike that finds no like reports no change. Absent with consistency `quorum` or `linearizable`: deciding which of two
    /// concurrent requests for the same version made the change would need consensus.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub changed: Option<bool>,
    /// How many users like the post. Absent with consistency `quorum` or `linearizable`, because
    /// the write does not read the count. Request the count separately.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub likes: Option<u64>,
    /// When the user liked the post. Absent if the user doesn't like it, or if the time is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub at: Option<At>,
    /// The user's previous choice in the group of `kind`, such as `vote:up`, if this request has removed it in favor of
    /// another choice, or by an unlike of the whole group. Absent with consistency `quorum` or `linearizable`, like `changed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaced: Option<String>,
    /// The user's choice in the group of `kind`, if this like has lost against that choice. If the user has just
    /// clicked, send the like again with `version` as `seen`. Don't do that for a request that may be old.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub choice: Option<String>,
    /// True if the write had no effect, because its `seen` is from before a clear or a deletion. Absent otherwise. If the
    /// user has just clicked, send it again with `version` as `seen`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    pub void: bool,
    /// Why the write had no effect, and what to do. Only with `choice` or `void`. For people, not for programs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub detail: Option<String>,
}

/// The result of a bulk write.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[schema(as = BulkWritten)]
pub struct BulkAnswer {
    /// Lines that were applied and are durable.
    pub accepted: u64,
    /// Accepted lines that changed something.
    pub changed: u64,
    /// Accepted lines without effect, because their `seen` is from before a clear or a deletion. Absent if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub void: u64,
    /// Lines that were skipped, because they are invalid, or because their post is deleted or their user is erased.
    pub rejected: u64,
    /// The first 100 rejected lines.
    pub errors: Vec<LineError>,
    /// The numbers of the first 50,000 lines that have certainly changed nothing, the rejected lines included. The list
    /// leaves out a line that a failed node of another shard may have written. Only with `list=unchanged`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unchanged: Option<Vec<u64>>,
}

/// Why a line was rejected.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct LineError {
    /// The line number, or the position in the array, starting at 1.
    pub line: u64,
    /// The problem type that a single click would get, such as `/problems/post-deleted`. Stable for programs.
    #[serde(default)]
    #[schema(required = true)]
    pub r#type: String,
    /// What is wrong with the line, and how to fix it.
    pub detail: String,
}

/// The likes of a post were removed.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Cleared)]
pub struct ClearedAnswer<'a> {
    /// The post.
    pub post: &'a str,
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<&'a str>,
    /// How many likes this node knew before.
    pub removed: u64,
}

/// Whether a post is deleted.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Deleted)]
pub struct DeletedAnswer<'a> {
    /// The post.
    pub post: &'a str,
    /// Whether it is deleted, and takes no likes.
    pub deleted: bool,
    /// Whether this request changed that.
    pub changed: bool,
}

/// Likes of a user that were removed.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = ClearedUser)]
pub struct ClearedUserAnswer<'a> {
    /// The user.
    pub user: &'a str,
    /// How many likes of all kinds this node knew before.
    pub removed: u64,
}

/// Whether a user is erased.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Erased)]
pub struct ErasedAnswer<'a> {
    /// The user.
    pub user: &'a str,
    /// Whether the user is erased, and can't like posts.
    pub erased: bool,
    /// Whether this request changed that.
    pub changed: bool,
    /// How many likes of all kinds this request removed, as known to this node.
    pub removed: u64,
}

/// The result of a restore request.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[schema(as = Restored)]
pub struct RestoredAnswer {
    /// Entries that were processed. Each is durable on this node, at the version in the backup or a later one.
    pub entries: u64,
    /// Entries that changed something on this node.
    pub changed: u64,
    /// Likes that a later clear or deletion keeps away. Absent if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub void: u64,
}

const fn is_zero(count: &u64) -> bool {
    *count == 0
}
