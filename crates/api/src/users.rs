//! Responses about one user.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::time::At;

/// A made-up user who has no likes. The version of this user's like is therefore the floor of the post. The id needs no
/// encoding in a URL.
pub const NO_USER: &str = "likewise-restore";

/// How many posts a user likes.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = User)]
pub struct UserAnswer<'a> {
    /// The user.
    pub user: &'a str,
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<&'a str>,
    /// How many posts the user likes. With several kinds, a post counts for each.
    pub likes: u64,
    /// Whether the user is erased, and can't like posts. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub erased: bool,
    /// Whether files of this node may still have the id. Only for an erased user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub on_disk: Option<bool>,
}

/// A page of posts that a user likes.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = LikedPosts)]
pub struct LikedPostsAnswer {
    /// The posts, the newest like first unless `order` says otherwise.
    pub likes: Vec<LikedPost>,
    /// The `cursor` for the next page. Any node accepts it. Null on the last page.
    #[schema(required)]
    pub next: Option<String>,
}

/// A post that a user likes.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct LikedPost {
    /// The post.
    pub post: String,
    /// The kind of the like. Only in lists of several kinds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<String>,
    /// When the user liked it. Absent if that is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub at: Option<At>,
}
