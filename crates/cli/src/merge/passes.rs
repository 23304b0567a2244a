//! Moves the likes in one pass, and begins another pass if a node is lost meanwhile.
//!
//! A single request simply goes on to the next node. That is not enough for a merge: a backup can't be continued, the
//! change feed waits for the node that it follows, and the last moves may have reached only the lost node. A new pass reads
//! what the old ids still have, just as a second run of the command would.

use std::thread::sleep;

use likewise_archive::error::ArchiveError;
use ureq::http::StatusCode;

use crate::client::Client;
use crate::client::failover::Backoff;
use crate::error::ClientError;
use crate::error::consumer::ConsumerError;
use crate::merge::changes::Changes;
use crate::merge::mover::Progress;
use crate::merge::plan::Plan;
use crate::merge::{lookup, scan, survey};

/// The most passes of one merge. If no node answers, they take about 20 seconds together. Then the command fails.
const PASSES_MAX: u32 = 10;

/// So many likes are always looked up one by one. A node serves only two backups at a time, and many readers may log in at
/// once.
const FEW_LIKES: u64 = 100;

/// About how many likes a scan passes in the time of one lookup. This number only affects the speed: both ways give the
/// same result.
const SCANNED_PER_LOOKUP: u64 = 1_000;

/// Moves the likes of the old ids. `counts` has the number of likes of each old id.
pub(super) fn run(
    client: &Client,
    plan: &Plan,
    counts: &[u64],
    progress: &Progress,
) -> Result<(), ClientError> {
    let likes: u64 = counts.iter().sum();
    let mut backoff = Backoff::default();
    let mut first_node = client.url();
    let mut result = pass(client, plan, counts, progress);
    for _ in 1..PASSES_MAX {
        match &result {
            Ok(()) if client.url() == first_node => break,
            // The present node may lack the moves that the first node has taken.
            Ok(()) => {}
            Err(error) => match lost_node(client, error) {
                Some(why) => progress.note(&format!("{why}; reading again what is left to move")),
                None => break,
            },
        }
        sleep(backoff.next_wait());
        result = survey::count_old_ids(client, plan).and_then(|counts| {
            first_node = client.url();
            progress.begin_again(likes.saturating_sub(counts.iter().sum()));
            pass(client, plan, &counts, progress)
        });
    }
    result
}

/// What has happened, if the error may come from the loss of a node.
fn lost_node(client: &Client, error: &ClientError) -> Option<String> {
    match error {
        ClientError::Unreachable { url, source } => Some(format!("can't reach {url}: {source}")),
        ClientError::Consumer(ConsumerError::Unavailable { .. }) => {
            Some("the node that has sent the changes does not answer any more".to_owned())
        }
        // Through a proxy, a backup that broke off can arrive as a complete response.
        ClientError::Archive(ArchiveError::Damaged { .. }) => {
            Some(format!("the backup from {} is incomplete", client.url()))
        }
        ClientError::Refused {
            status: status @ (StatusCode::BAD_GATEWAY | StatusCode::GATEWAY_TIMEOUT),
            ..
        } => Some(format!("a proxy has answered with status {}", status.as_u16())),
        _ => None,
    }
}

fn pass(
    client: &Client,
    plan: &Plan,
    counts: &[u64],
    progress: &Progress,
) -> Result<(), ClientError> {
    let likes: u64 = counts.iter().sum();
    if likes > FEW_LIKES && likes > survey::count_all(client)? / SCANNED_PER_LOOKUP {
        match Changes::from_now(client) {
            Ok(changes) => return scan::run(client, plan, changes, progress),
            Err(ClientError::Refused { status: StatusCode::FORBIDDEN, .. }) => progress.note(
                "reading the likes one by one; a token with the permission `admin` makes a large merge much faster",
            ),
            Err(error) => return Err(error),
        }
    }
    let mut with_likes = plan.pairs.iter().zip(counts).filter(|(_, likes)| **likes > 0);
    with_likes.try_for_each(|(pair, _)| lookup::run(client, plan.side, pair, progress))
}
