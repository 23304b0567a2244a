//! Responses about all posts, or all posts with a prefix.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::posts::HistoryStep;
use crate::time::At;

/// The most liked posts.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Top)]
pub struct TopAnswer<'a> {
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<&'a str>,
    /// The posts, most liked first, or with `minus`, highest score first. Posts that are equal in this are sorted by id.
    pub posts: Vec<TopPost>,
    /// The `cursor` for the next page. Any node accepts it. Null on the last page.
    pub next: Option<String>,
}

/// One of the most liked posts.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct TopPost {
    /// The post.
    pub post: String,
    /// How many users like it. The likes of `minus` are left out.
    pub likes: u64,
    /// Only with `minus`: `likes` minus the likes of that kind. It can be negative.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub score: Option<i64>,
}

/// What the posts with a prefix add up to.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Total)]
pub struct TotalAnswer<'a> {
    /// The prefix.
    pub prefix: &'a str,
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<&'a str>,
    /// How many likes the posts have.
    pub likes: u64,
    /// How many of the posts have likes. Absent if the request has a period.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub posts: Option<u64>,
    /// The count of each of the 200 kinds with the most likes. Only if the request asks for several kinds, and has no period.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kinds: Option<BTreeMap<String, u64>>,
}

/// The likes of the posts with a prefix, by when they were given.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = ScopeHistory)]
pub struct ScopeHistoryAnswer<'a> {
    /// The prefix.
    pub prefix: &'a str,
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<&'a str>,
    /// The steps, the oldest first. The last one is not over yet.
    pub steps: Vec<HistoryStep>,
}

/// A page of the likes that some posts have received.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = ReceivedLikes)]
pub struct ReceivedAnswer {
    /// The likes, the newest first unless `order` says otherwise.
    pub likes: Vec<ReceivedLike>,
    /// The `cursor` for the next page. Any node accepts it. Null on the last page.
    #[schema(required)]
    pub next: Option<String>,
}

/// A like that a post has received.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ReceivedLike {
    /// The post.
    pub post: String,
    /// The user.
    pub user: String,
    /// The kind of the like. Only in lists of several kinds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<String>,
    /// When the user liked the post. Absent if that is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub at: Option<At>,
}
