//! The text of Server-Sent Events, and the data of those in a stream of posts.

use std::fmt::{Display, Write};

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::time::At;

/// The data of a `change` event: a user liked or unliked a post, and the change is durable on this node.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = LikeChanged)]
pub struct ChangeData<'a> {
    /// The post.
    pub post: &'a str,
    /// The kind of like. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<&'a str>,
    /// The user.
    pub user: &'a str,
    /// Whether the user likes the post.
    pub liked: bool,
    /// The version of the like. Send it as `seen` with the next write.
    pub version: u64,
    /// When the user liked the post. Absent if the user doesn't like it, or if the time is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub at: Option<At>,
}

/// The data of a `count` event: the current count of a post.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = PostCounted)]
pub struct CountData<'a> {
    /// The post.
    pub post: &'a str,
    /// The kind of like. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<&'a str>,
    /// How many users like the post.
    pub likes: u64,
    /// How many changes this count includes, counting those sent as `change` events. Absent from the first count.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub changes: Option<u64>,
    /// Whether the `user` of the request likes the post.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub liked: Option<bool>,
    /// The version of that user's like.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<u64>,
}

/// The data of a `gap` event: this client missed changes.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = ChangesMissed)]
pub struct GapData<'a> {
    /// How many changes the client missed. It may include those of other posts. Null if unknown.
    pub missed: Option<u64>,
    /// The reason, and what to do.
    pub reason: &'a str,
}

/// Appends an event. A client that reconnects sends the last `id` it received.
pub fn append_event(
    text: &mut String,
    name: impl Display,
    data: &impl Serialize,
    id: Option<&dyn Display>,
) {
    let data = serde_json::to_string(data).expect("events serialize to JSON");
    let id = id.map_or_else(String::new, |id| format!("id: {id}\n"));
    write!(text, "event: {name}\n{id}data: {data}\n\n").expect("writing to a string can't fail");
}
