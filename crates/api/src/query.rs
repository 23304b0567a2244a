//! The response to a query about many posts.

use compact_str::CompactString;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::posts::LikeOfPost;

mod by_name;

// The names of the schemas are public, and so stay as they were released.
/// The likes of several posts.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Feed)]
pub struct QueryAnswer<'a> {
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<&'a str>,
    /// The posts in the order of the request.
    pub posts: Vec<QueriedPost<'a>>,
}

/// The likes of one post.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[schema(as = FeedPost)]
pub struct QueriedPost<'a> {
    /// The post.
    pub post: &'a str,
    /// How many users like it. Several kinds are added up.
    pub likes: u64,
    /// Whether the `user` of the request likes it, with any of the kinds. Absent if the request names no user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub liked: Option<bool>,
    /// The version of that user's like. Send it as `seen` with the next write. With several kinds it is the `seen` for a kind
    /// that is not in `kinds`. A choice of a group needs at least the highest version in the group, rounded up to even.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 9_007_199_254_740_991i64)]
    pub version: Option<u64>,
    /// Which of the users in `among` like the post. Absent if the request has no `among`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub among: Option<AmongAnswer>,
    /// The newest likes, if the request asks for them and for one kind.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub newest: Option<Vec<LikeOfPost>>,
    /// The likes of each kind, if the request asks for several kinds. The map has the 200 kinds with the most likes, and the
    /// kinds that `user` has liked or unliked. With `*` and a `user`, it also has each cleared kind and each cleared group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(with = "by_name")]
    #[schema(value_type = Option<BTreeMap<String, QueriedKind>>)]
    pub kinds: Option<Vec<(CompactString, QueriedKind)>>,
    /// Whether the post is deleted, and so takes no likes. Absent if it is not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub deleted: bool,
}

/// One kind of a post.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = FeedKind)]
pub struct QueriedKind {
    /// How many users like the post with this kind.
    pub likes: u64,
    /// Whether the `user` of the request likes the post with this kind. Absent if the request names no user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub liked: Option<bool>,
    /// The version of that user's like. Send it as `seen` with the next write.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 9_007_199_254_740_991i64)]
    pub version: Option<u64>,
    /// Which of the users in `among` like the post with this kind. Absent if the request has no `among`, or the kind is private to the caller.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub among: Option<AmongAnswer>,
    /// The newest likes, if the request asks for them and the kind is not private to the caller.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub newest: Option<Vec<LikeOfPost>>,
}

/// Which of the users in `among` like a post.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Among)]
pub struct AmongAnswer {
    /// How many of these users like the post.
    pub likes: u64,
    /// The ids of up to 10 of these users, the newest like first.
    pub users: Vec<String>,
}
