//! The rounds that this node writes where there are shards: those of the posts that it holds, also for clients of other
//! nodes.

use std::sync::Arc;

use likewise_node::changes::Cursor;
use likewise_node::node::ROUND_WAIT;
use likewise_replica::shards::query::streams::{self, Position};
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
    api.node.write_rounds_with(move |query, slots| {
        let api = Api(weak.upgrade()?);
        let filter = Filter::of_query(&query, slots, &api);
        let stream = Stream { source: Source::at(query.after, &api), api, filter };
        Some(Box::pin(next_round(stream, query.is_first)))
    });
}

/// Waits for events, for at most [`ROUND_WAIT`]. The first round of a stream is there at once.
async fn next_round(mut stream: Stream, is_first: bool) -> streams::Round {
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
    streams::Round { text, position: stream.source.into_position(), is_leaving }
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
