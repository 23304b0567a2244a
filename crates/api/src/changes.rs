//! The items of the change feed.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::time::At;

/// An item of the change feed. Skip those of an unknown `type`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(tag = "type", rename_all = "lowercase")]
#[schema(as = FeedChange)]
pub enum Change<'a> {
    /// A like has changed. Overwrite your row with this `id`, or delete the row if `liked` is false.
    #[schema(title = "FeedLike")]
    Like {
        /// The key of the like: a hash of its post, kind and user.
        #[serde(borrow)]
        id: Cow<'a, str>,
        /// The post.
        #[serde(borrow)]
        post: Cow<'a, str>,
        /// The kind of like.
        #[serde(borrow)]
        kind: Cow<'a, str>,
        /// The user.
        #[serde(borrow)]
        user: Cow<'a, str>,
        /// Whether the user likes the post now.
        liked: bool,
        /// The version of the like. It can be lower than before if a node has lost data.
        version: u64,
        /// When the user liked the post. Absent if the user doesn't like it, or if the time is unknown.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<String>, format = DateTime)]
        at: Option<At>,
        /// Whether the item is part of a replay. The like may still be new to you.
        replay: bool,
        /// The label of a replay. Store it with the row, because a `sweep` refers to it.
        #[serde(borrow)]
        source: Cow<'a, str>,
    },
    /// A clear, a deletion or an erasure has removed likes. Delete your rows of this post and kind whose version is at most
    /// `version`. If the item has an `id`, that applies only to the row with this `id`.
    #[schema(title = "FeedRemoved")]
    Removed {
        /// The id of the like, or null for those of all users.
        id: Option<Cow<'a, str>>,
        /// The post.
        #[serde(borrow)]
        post: Cow<'a, str>,
        /// The kind of like.
        #[serde(borrow)]
        kind: Cow<'a, str>,
        /// Rows with a higher version stay.
        version: u64,
    },
    /// A count has changed. Overwrite your count of this post and kind.
    #[schema(title = "FeedCount")]
    Count {
        /// The post.
        #[serde(borrow)]
        post: Cow<'a, str>,
        /// The kind of like.
        #[serde(borrow)]
        kind: Cow<'a, str>,
        /// How many users like the post now.
        likes: u64,
        /// The label of a replay. Store it with the count, because a `sweep` refers to it.
        #[serde(borrow)]
        source: Cow<'a, str>,
    },
    /// A replay has ended. Delete each row whose `source` is missing or not in `keep`, and set each such count to zero.
    #[schema(title = "FeedSweep")]
    Sweep {
        /// The values of `source` that are still valid.
        keep: Vec<Cow<'a, str>>,
    },
}
