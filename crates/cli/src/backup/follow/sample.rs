//! Keeps the full backup of an emptied cluster from replacing the last good one.
//!
//! A cluster that has lost all its nodes gives an empty replay without any error. Counting can't tell that from a large
//! deletion. Versions can, because they only grow, also by deletions: a cluster that has a lower version of a like than
//! the backup has lost that like.

use std::time::Duration;

use likewise_api::query::QueryAnswer;
use likewise_args::NodeArgs;
use likewise_state::id::Like;
use serde_json::json;

use super::follower::Follower;
use crate::backup::series::{Series, SeriesName};
use crate::client::Client;
use crate::error::ClientError;
use crate::error::target::TargetError;

/// How many pieces are read, spread evenly over the series.
const PIECES_MAX: usize = 16;

/// How many likes of each piece are compared, spread evenly over it.
const LIKES_PER_PIECE_MAX: u64 = 8;

/// Fails if the cluster lacks a like of a sample from the series.
pub(super) fn compare(
    follower: &Follower,
    nodes: &Client,
    series: Option<SeriesName>,
) -> Result<(), ClientError> {
    let Some(series) = series else { return Ok(()) };
    let url = nodes.fetch("/readyz/reads", Duration::ZERO)?.url;
    let client = Client::of(&NodeArgs { url, ..follower.node.clone() })?;
    let mut series = Series::list(&follower.target, series)?;
    series.pieces.retain(|piece| piece.entries > 0);
    let mut compared = 0;
    let mut lacking = 0;
    for piece in series.pieces.iter().step_by(series.pieces.len().div_ceil(PIECES_MAX).max(1)) {
        let bytes = match series.read(piece) {
            // A damaged series needs its successor all the more.
            Err(ClientError::Target(TargetError::Broken { .. })) => continue,
            bytes => bytes?,
        };
        let step = piece.entries.div_ceil(LIKES_PER_PIECE_MAX);
        let mut likes = 0_u64;
        series.for_each_entry(piece, &bytes, |entry, value| {
            let Some(like) = entry.like() else { return Ok(()) };
            if likes.is_multiple_of(step)
                && let Some(version) = version(&client, like)?
            {
                compared += 1;
                lacking += usize::from(version < value.length().value());
            }
            likes += 1;
            Ok(())
        })?;
    }
    follower.metrics.set_lacking(lacking > 0);
    match lacking {
        0 => Ok(()),
        _ => Err(TargetError::Lacking { series: series.to_string(), lacking, compared }.into()),
    }
}

/// The version of a like in the cluster. `None` if the node answers for another spelling of the kind, which `--kinds` lists.
fn version(client: &Client, like: Like<'_>) -> Result<Option<u64>, ClientError> {
    let Like { post, kind, user } = like;
    // The user may be erased, so the id must not be in a path, which access logs have.
    let query = json!({ "posts": [post.as_str()], "kind": kind.as_str(), "user": user.as_str() });
    let path = "/v1/query?consistency=local";
    let answer = client.post(path, "application/json", query.to_string().as_bytes())?;
    let QueryAnswer { kind: answered, posts } = answer.read()?;
    let version = posts.first().and_then(|post| post.version).unwrap_or_default();
    Ok(answered.is_none_or(|answered| answered == kind.as_str()).then_some(version))
}
