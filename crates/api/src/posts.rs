//! Responses about one post: its count, its likers and its history.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::time::At;

/// How many users like a post.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Post)]
pub struct PostAnswer<'a> {
    /// The post.
    pub post: &'a str,
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<&'a str>,
    /// How many users like it. Several kinds are added up.
    pub likes: u64,
    /// The count of each of the 200 kinds with the most likes. Only if the request asks for several kinds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kinds: Option<BTreeMap<String, u64>>,
    /// Whether the post is deleted, and so takes no likes. Absent if it is not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub deleted: bool,
}

/// A page of users who like a post.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Likers)]
pub struct LikersAnswer {
    /// The users, sorted by the bytes of their ids, or as `order` says. With several kinds, one for each like.
    pub users: Vec<String>,
    /// The same users with the times of their likes. Only in lists by time, and in lists of several kinds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub likes: Option<Vec<LikeOfPost>>,
    /// The `cursor` for the next page. Any node accepts it. Null on the last page.
    #[schema(required)]
    pub next: Option<String>,
}

/// A user who likes a post.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct LikeOfPost {
    /// The user.
    pub user: String,
    /// The kind of the like. Only in lists of several kinds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<String>,
    /// When the user liked the post. Absent if that is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub at: Option<At>,
}

/// The likes of a post by when they were given.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = History)]
pub struct HistoryAnswer<'a> {
    /// The post.
    pub post: &'a str,
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<&'a str>,
    /// The steps, the oldest first. The last one is not over yet.
    pub steps: Vec<HistoryStep>,
}

/// A step of a history.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct HistoryStep {
    /// When the step begins.
    #[schema(value_type = String, format = DateTime)]
    pub at: At,
    /// How many likes were given in it.
    pub likes: u64,
}
