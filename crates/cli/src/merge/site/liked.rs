//! What the node knows about the pages of a site.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader};

use likewise_import::like::Line;
use likewise_state::value::Time;

use crate::client::Client;
use crate::error::ClientError;

/// The posts that have a like, by their ids without the prefix.
pub(super) type Liked = BTreeMap<String, Span>;

/// When a post has got its likes. A like without a time counts as the earliest.
pub(super) struct Span {
    pub(super) first: Option<Time>,
    pub(super) last: Option<Time>,
    pub(super) first_user: String,
}

pub(super) fn posts(node: &Client, prefix: &str) -> Result<Liked, ClientError> {
    let mut liked = Liked::new();
    for_each_entry(node, prefix, |path, line| {
        if !line.liked {
            return;
        }
        let at = line.at.map(|at| at.0);
        let new = || Span { first: at, last: at, first_user: line.user.to_string() };
        let span = liked.entry(path.to_owned()).or_insert_with(new);
        if at < span.first {
            *span = Span { last: span.last, ..new() };
        }
        span.last = span.last.max(at);
    })?;
    Ok(liked)
}

/// The paths at which the node has an unlike of the user that `users` names for that path.
pub(super) fn with_unlike(
    node: &Client,
    prefix: &str,
    users: &BTreeMap<&str, &str>,
) -> Result<BTreeSet<String>, ClientError> {
    let mut paths = BTreeSet::new();
    if !users.is_empty() {
        for_each_entry(node, prefix, |path, line| {
            if !line.liked && users.get(path) == Some(&&*line.user) {
                paths.insert(path.to_owned());
            }
        })?;
    }
    Ok(paths)
}

/// Calls `take` for each like and unlike of a post with this prefix, with the rest of the post's id.
fn for_each_entry(
    node: &Client,
    prefix: &str,
    mut take: impl FnMut(&str, &Line<'_>),
) -> Result<(), ClientError> {
    for text in BufReader::new(node.export()?).lines() {
        let text = text.map_err(|error| node.disconnected(error))?;
        let Ok(line) = serde_json::from_str::<Line<'_>>(&text) else {
            return Err(ClientError::Answer { url: node.url().to_owned(), answer: text });
        };
        if let Some(path) = line.post.strip_prefix(prefix) {
            take(path, &line);
        }
    }
    Ok(())
}
