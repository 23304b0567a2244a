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
    /// Overwrite the row with this `id`, or delete it if `liked` is false.
    #[schema(title = "FeedLike")]
    Like {
        /// A keyed hash of post, kind and user.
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
        /// Whether a replay has found it. It may still be new to the consumer.
        replay: bool,
        /// Store it with the row, for sweeps.
        #[serde(borrow)]
        source: Cow<'a, str>,
    },
    /// Delete the rows of this post and kind up to `version`; given an `id`, only that row.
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
    /// Overwrite the count of this post and kind.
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
        /// Store it with the count, for sweeps.
        #[serde(borrow)]
        source: Cow<'a, str>,
    },
    /// Delete the rows, and zero the counts, whose source is null or not in `keep`.
    #[schema(title = "FeedSweep")]
    Sweep {
        /// The present sources.
        keep: Vec<Cow<'a, str>>,
    },
}
