//! Waits until this node has events for a stream, and reads them.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_replica::shards::query::streams::{Position, StreamRound};
use likewise_state::digest::Digest;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until, timeout_at};

use super::round::RoundBuilder;
use super::selection::Selection;
use super::{ROUND, ROUND_WAIT};
use crate::changes::Subscription;
use crate::node::Node;

/// Reads the rounds of one stream from this node. It does not check that the node holds the posts.
pub(super) struct Reader {
    source: Source,
    /// The time spent on reading, also for rounds that turned out empty.
    work: Duration,
}

enum Source {
    /// The change log, for changes and counts.
    Log(Subscription),
    /// The state, for counts only.
    State {
        watcher: watch::Receiver<()>,
        /// The digest of each slot when it was last read. While the digest is unchanged, so are the counts.
        digests: BTreeMap<usize, Digest>,
    },
}

impl Reader {
    /// Begins to read at this position.
    pub(super) fn new(node: &Node, position: &Position) -> Self {
        let changes = node.changes();
        let source = match *position {
            Position::Now => Source::Log(changes.subscribe(None)),
            Position::Log(cursor) => Source::Log(changes.subscribe(Some(cursor))),
            Position::Counts(_) => {
                Source::State { watcher: changes.watch(), digests: BTreeMap::new() }
            }
        };
        Self { source, work: Duration::ZERO }
    }

    /// Waits for events, for at most [`ROUND_WAIT`]. A stream that is catching up gets its round at once. `position` is the
    /// end of the last round.
    pub(super) async fn next_round(
        &mut self,
        node: &Node,
        selection: &Selection,
        position: &Position,
        is_catching_up: bool,
    ) -> StreamRound {
        let end = Instant::now() + ROUND_WAIT;
        let mut round = self.read(node, selection, position, is_catching_up);
        if is_catching_up {
            return round;
        }
        let mut pause = None;
        while round.events.is_empty() && !round.is_leaving && Instant::now() < end {
            if let Some(pause) = pause {
                sleep_until(pause).await;
            }
            let _ = timeout_at(end, self.watcher().changed()).await;
            // The changes of other posts wake this reader too, so it pauses before it looks again.
            pause = Some(Instant::now() + ROUND);
            round = self.read(node, selection, position, false);
        }
        round
    }

    pub(super) fn take_work(&mut self) -> Duration {
        std::mem::take(&mut self.work)
    }

    /// Reads the events that there are now.
    fn read(
        &mut self,
        node: &Node,
        selection: &Selection,
        position: &Position,
        is_catching_up: bool,
    ) -> StreamRound {
        let began = Instant::now();
        // This round covers all that has happened so far. Whatever happens from here on wakes the watcher again.
        self.watcher().mark_unchanged();
        let builder = RoundBuilder::new(node.state(), selection);
        let round = match (&mut self.source, position) {
            (Source::Log(subscription), _) => builder.read_log(subscription, is_catching_up),
            (Source::State { digests, .. }, Position::Counts(sent)) => {
                builder.recount(sent, digests)
            }
            (Source::State { .. }, _) => unreachable!("a stream of counts stays one"),
        };
        self.work += began.elapsed();
        StreamRound { is_leaving: node.is_draining(), ..round }
    }

    fn watcher(&mut self) -> &mut watch::Receiver<()> {
        match &mut self.source {
            Source::Log(subscription) => &mut subscription.watcher,
            Source::State { watcher, .. } => watcher,
        }
    }
}
