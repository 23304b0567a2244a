//! The rounds that this node writes where there are shards: those of the posts that it holds, also for clients of other
//! nodes.

use std::sync::Arc;

use likewise_node::changes::Cursor;
use likewise_node::node::{PendingRound, ROUND_WAIT};
use likewise_replica::query::decode;
use likewise_replica::query::streams::{self, NextRound, Position};
use tokio::time::{Instant, sleep_until};

use super::filter::Filter;
use super::round::Counts;
use super::{Source, Stream};
use crate::api::Api;
use crate::http::limits::ROUND;

/// Writes the rounds that nodes ask for from now on.
pub(crate) fn serve(api: &Api) {
    // The node must not keep the API alive, which has the node.
    let weak = Arc::downgrade(&api.0);
    let write = move |query: Vec<u8>| -> PendingRound {
        let api = weak.upgrade().map(Api);
        Box::pin(async move { next_round(api?, &query).await })
    };
    api.node.write_rounds_with(write);
}

/// Waits for events, for at most [`ROUND_WAIT`]. The first round of a stream is there at once.
async fn next_round(api: Api, query: &[u8]) -> Option<streams::Round> {
    let query = decode::<NextRound<'_>>(query).ok()?;
    let filter = Filter::of_query(&query, &api);
    let NextRound { is_first, after, .. } = query;
    let mut stream = Stream { source: Source::at(after, &api), api, filter };
    let end = Instant::now() + ROUND_WAIT;
    let mut next = Instant::now();
    let mut text = stream.round(is_first);
    while text.is_empty() && !is_first && next < end && !stream.api.node.is_draining() {
        sleep_until(next).await;
        tokio::select! {
            () = stream.changed() => {}
            () = sleep_until(end) => {}
        }
        next = Instant::now() + ROUND;
        text = stream.round(false);
    }
    let is_leaving = stream.api.node.is_draining();
    Some(streams::Round { text, position: stream.source.into_position(), is_leaving })
}

impl Source {
    /// Continues where the last round has ended.
    fn at(position: Position, api: &Api) -> Self {
        let changes = api.node.changes();
        match position {
            Position::Now => Self::Log(changes.subscribe(None)),
            Position::Log { log, offset } => {
                Self::Log(changes.subscribe(Some(Cursor { log, offset })))
            }
            Position::Counts(sent) => Self::State(Counts::sent_before(sent), changes.watch()),
        }
    }

    fn into_position(self) -> Position {
        match self {
            Self::Log(subscription) => {
                let Cursor { log, offset } = subscription.cursor();
                Position::Log { log, offset }
            }
            Self::State(counts, _) => Position::Counts(counts.sent),
        }
    }
}
