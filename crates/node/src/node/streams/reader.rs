//! Waits until this node has events for a stream, and reads them.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_replica::shards::query::streams::{Position, StreamRound};
use likewise_state::digest::Digest;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until, timeout_at};

use super::round::RoundBuilder;
use super::selection::Selection;
use super::watchlist::Watch;
use super::{ROUND, ROUND_WAIT};
use crate::node::Node;
use crate::stream_log::Subscription;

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
        watch: Watch,
        interruptions: watch::Receiver<()>,
        /// The digest of each slot when it was last read. While the digest is unchanged, so are the counts.
        digests: BTreeMap<usize, Digest>,
    },
}

impl Reader {
    /// Begins to read at this position.
    pub(super) fn new(node: &Node, selection: &Selection, position: &Position) -> Self {
        let stream_log = node.stream_log();
        let source = match *position {
            Position::Now => Source::Log(stream_log.subscribe(None)),
            Position::Log(cursor) => Source::Log(stream_log.subscribe(Some(cursor))),
            Position::Counts(_) => Source::State {
                watch: node.0.watchlist.watch(selection.named()),
                interruptions: stream_log.watch_interruptions(),
                digests: BTreeMap::new(),
            },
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
        if is_catching_up || node.is_draining() {
            return self.read(node, selection, position, is_catching_up);
        }
        self.ask_for_turn_if_behind(node, selection, position);
        let end = Instant::now() + ROUND_WAIT;
        let mut earliest = None;
        loop {
            let _ = timeout_at(end, self.news(earliest)).await;
            let round = self.read(node, selection, position, false);
            if !round.events.is_empty() || round.is_leaving || Instant::now() >= end {
                return round;
            }
            earliest = Some(Instant::now() + ROUND);
        }
    }

    pub(super) fn take_work(&mut self) -> Duration {
        std::mem::take(&mut self.work)
    }

    /// A stream whose client is at another node gets a new reader for each round. If a count has changed between two of
    /// these readers, the stream waits for its turn like any other.
    fn ask_for_turn_if_behind(&self, node: &Node, selection: &Selection, position: &Position) {
        if let (Source::State { watch, digests, .. }, Position::Counts(sent)) =
            (&self.source, position)
            && digests.is_empty()
        {
            let builder = RoundBuilder::new(node.state(), selection);
            if !builder.recount(sent, &mut BTreeMap::new()).events.is_empty() {
                watch.ask_for_turn();
            }
        }
    }

    /// Waits until there may be events. After a read that found none, `earliest` is the time for the next one.
    async fn news(&mut self, earliest: Option<Instant>) {
        match (&mut self.source, earliest) {
            (Source::Log(_), None) => {}
            // A stream of changes follows the changes of other posts too, so that its cursor stays within the log.
            (Source::Log(subscription), Some(earliest)) => {
                let _ = subscription.watcher.changed().await;
                sleep_until(earliest).await;
            }
            (Source::State { watch, interruptions, .. }, _) => tokio::select! {
                () = watch.turn() => {}
                _ = interruptions.changed() => {}
            },
        }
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
        let builder = RoundBuilder::new(node.state(), selection);
        let round = match (&mut self.source, position) {
            (Source::Log(subscription), _) => {
                // This round covers all that has happened so far. Whatever happens from here on wakes the watcher again.
                subscription.watcher.mark_unchanged();
                builder.read_log(subscription, is_catching_up)
            }
            (Source::State { digests, .. }, Position::Counts(sent)) => {
                builder.recount(sent, digests)
            }
            (Source::State { .. }, _) => unreachable!("a stream of counts stays one"),
        };
        self.work += began.elapsed();
        StreamRound { is_leaving: node.is_draining(), ..round }
    }
}
