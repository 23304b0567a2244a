//! Response bodies. Their fields are public API: add fields, never change or remove them.

use std::collections::BTreeMap;

use likewise_state::id::{Kind, Like};
use likewise_state::value::Value;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::timestamp::At;

/// The result of a like or unlike.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Written)]
pub(crate) struct WrittenAnswer<'a> {
    /// The post.
    pub(crate) post: &'a str,
    /// The user.
    pub(crate) user: &'a str,
    /// The kind of the like. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) kind: Option<&'a str>,
    /// Whether the user likes the post. With consistency `quorum` or `linearizable`, as of this write.
    pub(crate) liked: bool,
    /// How often the like has changed: odd means liked, even means not liked. Send it as `seen`
    /// with the next write. With consistency `quorum` or `linearizable`, this is the version that
    /// this write produced; later writes may have changed it since.
    #[schema(maximum = 9_007_199_254_740_991i64)]
    pub(crate) version: u64,
    /// Whether this request changed anything. Absent with consistency `quorum` or `linearizable`: deciding which of two
    /// concurrent requests for the same version made the change would need consensus.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) changed: Option<bool>,
    /// How many users like the post. Absent with consistency `quorum` or `linearizable`, because
    /// the write does not read the count. Request the count separately.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) likes: Option<u64>,
    /// When the user liked the post. Absent if the user doesn't like it, or if the time is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub(crate) at: Option<At>,
}

/// Whether a user likes a post.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Like)]
pub(crate) struct LikeAnswer<'a> {
    /// The post.
    pub(crate) post: &'a str,
    /// The user.
    pub(crate) user: &'a str,
    /// The kind of the like. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) kind: Option<&'a str>,
    /// Whether the user likes the post.
    pub(crate) liked: bool,
    /// How often the like has changed: odd means liked, even means not liked. Send it as `seen` with the next write.
    #[schema(maximum = 9_007_199_254_740_991i64)]
    pub(crate) version: u64,
    /// When the user liked the post. Absent if the user doesn't like it, or if the time is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub(crate) at: Option<At>,
}

impl<'a> LikeAnswer<'a> {
    /// The response for a like that has this value.
    pub(crate) fn new(like: Like<'a>, value: Value) -> Self {
        Self {
            post: like.post.as_str(),
            user: like.user.as_str(),
            kind: non_default(like.kind),
            liked: value.liked(),
            version: value.length().value(),
            at: value.at().map(At),
        }
    }
}

/// How many users like a post.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Post)]
pub(crate) struct PostAnswer<'a> {
    /// The post.
    pub(crate) post: &'a str,
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) kind: Option<&'a str>,
    /// How many users like it.
    pub(crate) likes: u64,
}

/// The likes of a post were removed.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Cleared)]
pub(crate) struct ClearedAnswer<'a> {
    /// The post.
    pub(crate) post: &'a str,
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) kind: Option<&'a str>,
    /// How many likes this node knew before.
    pub(crate) removed: u64,
}

/// Whether a post is deleted.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Deleted)]
pub(crate) struct DeletedAnswer<'a> {
    /// The post.
    pub(crate) post: &'a str,
    /// Whether it is deleted, and takes no likes.
    pub(crate) deleted: bool,
    /// Whether this request changed that.
    pub(crate) changed: bool,
}

/// Likes of a user that were removed.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ClearedUser)]
pub(crate) struct ClearedUserAnswer<'a> {
    /// The user.
    pub(crate) user: &'a str,
    /// How many likes of all kinds this node knew before.
    pub(crate) removed: u64,
}

/// Whether a user is erased.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Erased)]
pub(crate) struct ErasedAnswer<'a> {
    /// The user.
    pub(crate) user: &'a str,
    /// Whether the user is erased, and can't like posts.
    pub(crate) erased: bool,
    /// Whether this request changed that.
    pub(crate) changed: bool,
    /// How many likes of all kinds this request removed, as known to this node.
    pub(crate) removed: u64,
}

/// How many users like a post, by kind.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Reactions)]
pub(crate) struct ReactionsAnswer<'a> {
    /// The post.
    pub(crate) post: &'a str,
    /// The count of each kind that has likes.
    pub(crate) kinds: BTreeMap<String, u64>,
}

/// A page of users who like a post.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Likers)]
pub(crate) struct LikersAnswer {
    /// The users, sorted by the bytes of their ids, or as `order` says.
    pub(crate) users: Vec<String>,
    /// The same users with the times of their likes. Only with `order=newest`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) likes: Option<Vec<LikeOfPost>>,
    /// The `cursor` for the next page. Any node accepts it. Null on the last page.
    #[schema(required)]
    pub(crate) next: Option<String>,
}

/// A user who likes a post.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct LikeOfPost {
    /// The user.
    pub(crate) user: String,
    /// When the user liked the post. Absent if that is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub(crate) at: Option<At>,
}

/// How many posts a user likes.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = User)]
pub(crate) struct UserAnswer<'a> {
    /// The user.
    pub(crate) user: &'a str,
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) kind: Option<&'a str>,
    /// How many posts the user likes.
    pub(crate) likes: u64,
    /// Whether the user is erased, and can't like posts. Absent if not.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) erased: bool,
    /// Whether files of this node may still have the id. Only for an erased user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) on_disk: Option<bool>,
}

/// A page of posts that a user likes.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = LikedPosts)]
pub(crate) struct LikedPostsAnswer {
    /// The posts, the newest like first.
    pub(crate) likes: Vec<LikedPost>,
    /// The `cursor` for the next page. Any node accepts it. Null on the last page.
    #[schema(required)]
    pub(crate) next: Option<String>,
}

/// A post that a user likes.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct LikedPost {
    /// The post.
    pub(crate) post: String,
    /// When the user liked it. Absent if that is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub(crate) at: Option<At>,
}

/// The likes of a post by when they were given.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = History)]
pub(crate) struct HistoryAnswer<'a> {
    /// The post.
    pub(crate) post: &'a str,
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) kind: Option<&'a str>,
    /// The steps, the oldest first. The last one is not over yet.
    pub(crate) steps: Vec<HistoryStep>,
}

/// A step of a history.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct HistoryStep {
    /// When the step begins.
    #[schema(value_type = String, format = DateTime)]
    pub(crate) at: Option<At>,
    /// How many likes were given in it.
    pub(crate) likes: u64,
}

/// The most liked posts.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Top)]
pub(crate) struct TopAnswer<'a> {
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) kind: Option<&'a str>,
    /// The posts, most liked first. Posts with the same count are sorted by id.
    pub(crate) posts: Vec<TopPost>,
}

/// One of the most liked posts.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct TopPost {
    /// The post.
    pub(crate) post: String,
    /// How many users like it.
    pub(crate) likes: u64,
}

/// The likes of several posts.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Feed)]
pub(crate) struct FeedAnswer<'a> {
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) kind: Option<&'a str>,
    /// The posts in the order of the request.
    pub(crate) posts: Vec<FeedPost<'a>>,
}

/// The likes of one post.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct FeedPost<'a> {
    /// The post.
    pub(crate) post: &'a str,
    /// How many users like it.
    pub(crate) likes: u64,
    /// Whether the `user` of the request likes it. Absent if the request names no user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) liked: Option<bool>,
    /// The version of that user's like. Send it as `seen` with the next write.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 9_007_199_254_740_991i64)]
    pub(crate) version: Option<u64>,
    /// Who of the users in `among` likes it. Absent if the request has no `among`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) among: Option<AmongAnswer>,
}

/// Who of some users likes a post.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Among)]
pub(crate) struct AmongAnswer {
    /// How many of them.
    pub(crate) likes: u64,
    /// Up to 10 of them, the newest like first.
    pub(crate) users: Vec<String>,
}

/// The result of a bulk write.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BulkWritten)]
pub(crate) struct BulkAnswer {
    /// Lines that were applied and are durable.
    pub(crate) accepted: u64,
    /// Accepted lines that changed something.
    pub(crate) changed: u64,
    /// Invalid lines, which were skipped.
    pub(crate) rejected: u64,
    /// The first 100 rejected lines.
    pub(crate) errors: Vec<LineError>,
}

/// Why a line was rejected.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub(crate) struct LineError {
    /// The line number, or the position in the array, starting at 1.
    pub(crate) line: u64,
    /// What is wrong with the line, and how to fix it.
    pub(crate) detail: String,
}

/// The likes of a post, for clients of the original API that accept JSON.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ClassicLikes)]
pub(crate) struct ClassicAnswer<'a> {
    /// The post.
    pub(crate) post: &'a str,
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) kind: Option<&'a str>,
    /// How many users like it.
    pub(crate) likes: u64,
    /// The users. Absent without `detail`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) users: Option<Vec<String>>,
}

/// The node that answered.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Node)]
pub(crate) struct NodeAnswer<'a> {
    /// The name of the node.
    pub(crate) node_name: &'a str,
}

/// The status of the node.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Status)]
pub(crate) struct StatusAnswer {
    /// Whether the node is ready for requests.
    pub(crate) ready: bool,
    /// Whether the node accepts writes.
    pub(crate) writable: bool,
    /// The reason.
    pub(crate) detail: String,
}

/// The kind, or `None` for the default kind, which responses omit.
pub(crate) fn non_default(kind: Kind<'_>) -> Option<&str> {
    (!kind.is_like()).then(|| kind.as_str())
}
