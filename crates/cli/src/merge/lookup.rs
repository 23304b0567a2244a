//! Finds the moves of one pair by listing the old id, and asking for each like at both ids.

use likewise_api::time::At;
use likewise_args::merge::Side;
use likewise_import::like::Line;
use likewise_import::merge::pairs::Pair;
use likewise_state::id::{Kind, Like};
use likewise_state::length::CausalLength;
use likewise_state::value::Value;
use serde::Deserialize;

use crate::bulk::stored::Stored;
use crate::client::{Client, encoded};
use crate::error::ClientError;
use crate::merge::mover::{Mover, Progress};
use crate::merge::plan::renamed;
use crate::merge::rule::Held;

/// The likes that are read and moved together. A small page keeps the time between a read and its copy short.
const PAGE_LIKES: usize = 100;

/// A page of the likes of a post or a user.
#[derive(Deserialize)]
struct Page<'a> {
    #[serde(borrow)]
    likes: Vec<Listed<'a>>,
    next: Option<&'a str>,
}

/// A like without the id that the whole list is about.
#[derive(Deserialize)]
struct Listed<'a> {
    post: Option<&'a str>,
    user: Option<&'a str>,
    kind: &'a str,
}

/// Moves the likes of one pair.
pub(super) fn run(
    client: &Client,
    side: Side,
    pair: &Pair,
    progress: &Progress,
) -> Result<(), ClientError> {
    let old = encoded(&pair.old);
    let list = match side {
        Side::Post => format!("/v1/posts/{old}/likes?kind=*&limit={PAGE_LIKES}&consistency=local"),
        Side::User => format!("/v1/users/{old}/likes?kind=*&limit={PAGE_LIKES}"),
    };
    let mut mover = Mover::new(client, progress);
    let mut next_page = Some(list.clone());
    while let Some(path) = next_page {
        let answer = client.get(&path)?;
        let page: Page<'_> = answer.read()?;
        for Listed { post, user, kind } in page.likes {
            let like = Like::new(post.unwrap_or(&pair.old), kind, user.unwrap_or(&pair.old));
            let like = like.map_err(|_| unexpected(client, answer.to_string()))?;
            let at_old_id = fetch(client, like)?;
            let source = held(client, like, &at_old_id)?;
            if source.value.liked() {
                let copy = renamed(side, like, &pair.new);
                let at_new_id = fetch(client, copy)?;
                mover.push(held(client, copy, &at_new_id)?, &[source])?;
                // The copy of a vote would replace a vote that came after the read, so that copy does not wait.
                if like.kind.or_group().is_group() {
                    mover.flush()?;
                }
            }
        }
        mover.flush()?;
        next_page = page.next.map(|cursor| format!("{list}&cursor={}", encoded(cursor)));
    }
    Ok(())
}

fn fetch(client: &Client, like: Like<'_>) -> Result<Stored, ClientError> {
    Stored::ask(client, &Line::of(like, Value::default()))
}

/// What the node has for `like`. For a vote, that is whichever choice the user has in the group.
fn held<'a>(
    client: &Client,
    mut like: Like<'a>,
    stored: &'a Stored,
) -> Result<Held<'a>, ClientError> {
    let invalid = || unexpected(client, format!("{stored:?}"));
    if let Some(choice) = &stored.choice {
        like.kind = Kind::new(choice).map_err(|_| invalid())?;
    }
    let version = CausalLength::new(stored.version).ok_or_else(invalid)?;
    Ok(Held { like, value: Value::new(version, stored.at.map(|At(time)| time)) })
}

/// The error for an answer with an id or a version that no node has.
fn unexpected(client: &Client, answer: String) -> ClientError {
    ClientError::Answer { url: client.url().to_owned(), answer }
}
