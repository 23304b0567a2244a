//! Reads the clears and deletions of a cluster from a backup, or by queries.

use likewise_api::query::QueryAnswer;
use likewise_state::digest::DigestKey;
use likewise_state::length::CausalLength;
use likewise_state::state::{Keys, State};
use likewise_state::table_key::TableKey;
use serde_json::json;

use super::download;
use crate::client::{Client, NO_USER};
use crate::error::ClientError;

/// The posts in one query. So many fit into a request, even if every byte of their ids is escaped.
const QUERY_POSTS_MAX: usize = 250;

/// A made-up post that has no likes. The version of a user's like of this post is therefore the floor of the user.
const NO_POST: &str = "likewise-no-post";

/// What a node says about a post and a user.
pub(crate) struct Queried {
    /// The likes of all users.
    pub(crate) likes: u64,
    /// The version of the user's like. For a user without likes, this is the floor.
    pub(crate) version: CausalLength,
}

/// Asks for some kinds of many posts, in few requests. The answers are in the order of the posts.
pub(crate) fn query(
    client: &Client,
    posts: &[&str],
    kinds: &str,
    user: &str,
) -> Result<Vec<Queried>, ClientError> {
    let mut found = Vec::new();
    for posts in posts.chunks(QUERY_POSTS_MAX) {
        let query = json!({ "posts": posts, "kind": kinds, "user": user }).to_string();
        let answer =
            client.post("/v1/query?consistency=local", "application/json", query.as_bytes())?;
        for post in answer.read::<QueryAnswer<'_>>()?.posts {
            let version = post.version.and_then(CausalLength::new).unwrap_or_default();
            found.push(Queried { likes: post.likes, version });
        }
    }
    Ok(found)
}

/// Asks for the floor of a post.
pub(crate) fn of_post(client: &Client, post: &str) -> Result<CausalLength, ClientError> {
    version(client, post, NO_USER)
}

/// Asks for the floor of a user.
pub(crate) fn of_user(client: &Client, user: &str) -> Result<CausalLength, ClientError> {
    version(client, NO_POST, user)
}

fn version(client: &Client, post: &str, user: &str) -> Result<CausalLength, ClientError> {
    let found = query(client, &[post], "*", user)?;
    Ok(found.first().map(|post| post.version).unwrap_or_default())
}

/// A state that has all floors of the cluster, and no likes.
pub(crate) fn download(client: &Client) -> Result<State, ClientError> {
    let floors = scratch_state();
    download::for_each_entry(client, |entry, value| {
        if entry.like().is_none() {
            floors.merge_entry(entry, value, |_, _, _| {});
        }
        Ok(())
    })?;
    Ok(floors)
}

/// An empty state for the entries of a backup.
pub(crate) fn scratch_state() -> State {
    // The state serves no client, so its keys need not be secret.
    State::new(Keys { digest: DigestKey::new([0; 16]), table: TableKey::new([0; 16]), instance: 0 })
}
