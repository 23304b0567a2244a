//! A stream where there are shards: a node of each shard writes the events of its posts, and this node sends them all.
//!
//! ```text
//! client <── a1 <── rounds ── a1   for the posts of its own shard
//!               <── rounds ── b2   for those of the other shard
//! ```
//!
//! Each shard is asked for its next round when the last one is on its way to the client. So a slow client makes this
//! node keep one round of each shard, and no more.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use likewise_api::events::GapData;
use likewise_node::changes::Cursor;
use likewise_node::node::RequestError;
use likewise_replica::cluster::directory::Layout;
use likewise_replica::shards::query::streams::{self, NextRound, Position};
use likewise_state::id::{PostId, UserId};
use likewise_state::slot::Slots;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

use super::filter::Filter;
use super::id::EventId;
use super::round::{self, CHANGES_UNAVAILABLE};
use super::{RETRY, UNKNOWN_CURSOR};
use crate::api::Api;
use crate::budgets::visitor::REQUEST_WORK;
use crate::http::limits::{EVENT_HEARTBEAT, ROUND, STREAM_TIME_MAX, SUBSCRIBE_TIMEOUT};
use crate::http::response::sse::{self, EventSender};
use crate::metrics::open::OpenGuard;

/// How long a stream waits before it asks a shard again that did not answer, or whose node is shutting down.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

const POSTS_MOVED: &str = "posts have moved to another shard; the counts that follow are current";

/// One stream.
pub(super) struct MergedStream {
    api: Api,
    layout: Arc<Layout>,
    filter: Filter,
    /// What the client has received.
    id: EventId,
    /// The shards that hold selected posts, by their numbers in the layout.
    parts: BTreeMap<usize, Part>,
    /// The next round of each of them.
    rounds: JoinSet<(usize, Result<streams::Round, RequestError>)>,
    /// Text for the client.
    text: String,
}

/// What one shard contributes.
struct Part {
    /// The slots of its selected posts.
    slots: Slots,
    /// The selected posts that it holds. Empty for all posts.
    posts: Vec<String>,
    /// The end of its last round.
    position: Position,
    /// Whether the client still needs the current counts, or is catching up.
    is_first: bool,
    /// Whether the client knows that the shard does not answer.
    is_lost: bool,
}

impl MergedStream {
    /// Opens a stream of the events after this id, or from now on.
    pub(super) async fn open(api: Api, filter: Filter, after: Option<EventId>) -> Self {
        let layout = api.node.layout();
        let shards = layout.labels.len();
        let is_unknown = after.as_ref().is_some_and(|id| id.0.len() != shards);
        let after = after.filter(|_| !is_unknown);
        let part = |(shard, (slots, posts)): (usize, _)| {
            let cursor = after.as_ref().map(|id| id.0[shard]);
            let position = match cursor.map(|cursor| cursor.unwrap_or(UNKNOWN_CURSOR)) {
                _ if filter.counts_only => Position::Counts(BTreeMap::new()),
                Some(Cursor { log, offset }) => Position::Log { log, offset },
                None => Position::Now,
            };
            (shard, Part { slots, posts, position, is_first: true, is_lost: false })
        };
        let mut stream = Self {
            parts: divide(filter.posts.as_ref(), &layout).into_iter().map(part).collect(),
            id: after.unwrap_or_else(|| EventId(vec![None; shards])),
            api,
            layout,
            filter,
            rounds: JoinSet::new(),
            text: RETRY.to_owned(),
        };
        if is_unknown && !stream.filter.counts_only {
            stream.write_gap(CHANGES_UNAVAILABLE);
        }
        stream.subscribe().await;
        stream
    }

    /// Goes on with a stream whose posts have moved, after the text that it had yet to send.
    pub(super) async fn after_move(api: Api, filter: Filter, text: String) -> Self {
        let mut stream = Self::open(api, filter, None).await;
        let first = std::mem::replace(&mut stream.text, text);
        if !stream.filter.counts_only {
            stream.write_gap(POSTS_MOVED);
        }
        stream.text += first.trim_start_matches(RETRY);
        stream
    }

    /// Asks each shard for its first round.
    ///
    /// A stream of new changes begins in a shard only when the question arrives there. So this waits for those rounds:
    /// otherwise a client could write after it has received the headers, and miss that change without a gap.
    async fn subscribe(&mut self) {
        let shards: Vec<usize> = self.parts.keys().copied().collect();
        shards.iter().for_each(|&shard| self.ask(shard, Duration::ZERO));
        if !self.parts.values().any(|part| matches!(part.position, Position::Now)) {
            return;
        }
        let end = Instant::now() + SUBSCRIBE_TIMEOUT;
        let mut first = BTreeMap::new();
        while let Ok(Some(asked)) = timeout_at(end, self.rounds.join_next()).await {
            let (shard, round) = asked.expect("a panic ends the process");
            // So that already the first id has all shards.
            if let Ok(streams::Round { position: Position::Log { log, offset }, .. }) = round {
                self.id.0[shard] = Some(Cursor { log, offset });
            }
            first.insert(shard, round);
        }
        for shard in shards {
            match first.remove(&shard) {
                Some(round) => self.receive(shard, round),
                None => self.report_lost(shard),
            }
        }
    }

    /// Sends events until the client disconnects or this node shuts down.
    pub(super) async fn run(mut self, to: EventSender, _open: OpenGuard) {
        let end = Instant::now() + STREAM_TIME_MAX;
        let mut sent = Instant::now();
        let mut stopping = Box::pin(interrupted(self.api.clone(), self.layout.clone()));
        loop {
            if !self.text.is_empty() {
                if to.send(std::mem::take(&mut self.text)).await.is_err() {
                    return;
                }
                sent = Instant::now();
            }
            if to.pace(REQUEST_WORK).await.is_err() {
                return;
            }
            tokio::select! {
                biased;
                () = to.closed() => return,
                () = sleep_until(end) => return,
                () = &mut stopping => {
                    if self.api.node.is_draining() {
                        return;
                    }
                    self = Self::after_move(self.api, self.filter, self.text).await;
                    stopping.set(interrupted(self.api.clone(), self.layout.clone()));
                }
                Some(asked) = self.rounds.join_next() => {
                    let (shard, round) = asked.expect("a panic ends the process");
                    self.receive(shard, round);
                }
                () = sleep_until(sent + EVENT_HEARTBEAT) => self.write_heartbeat(),
            }
        }
    }

    /// Asks a shard for its next round after a delay.
    fn ask(&mut self, shard: usize, delay: Duration) {
        let Part { slots, posts, position, is_first, .. } = &self.parts[&shard];
        let post = |post| PostId::new(post).expect("the id was validated before");
        let user = |user| UserId::new(user).expect("the id was validated before");
        let query = NextRound {
            posts: posts.iter().map(|text| post(text)).collect(),
            kind: self.filter.selected().named(),
            user: self.filter.user.as_deref().map(user),
            is_first: *is_first,
            after: position.clone(),
        };
        let round = self.api.node.next_round(*slots, &query);
        self.rounds.spawn(async move {
            sleep(delay).await;
            (shard, round.await)
        });
    }

    /// Passes on a round, and asks for the next one.
    fn receive(&mut self, shard: usize, round: Result<streams::Round, RequestError>) {
        let part = self.parts.get_mut(&shard).expect("only these shards are asked");
        let delay = match round {
            Ok(streams::Round { text, position, is_leaving }) => {
                let is_full = round::is_full(&text);
                self.text += &self.id.pass_on(shard, &self.filter.hide_private(text));
                if let Position::Log { log, offset } = position {
                    self.id.0[shard] = Some(Cursor { log, offset });
                }
                let (is_first, is_catching_up) = (part.is_first, part.is_first && is_full);
                (part.position, part.is_first, part.is_lost) = (position, is_catching_up, false);
                if is_first {
                    // It has an id, so that a client that is disconnected early can resume.
                    self.write_heartbeat();
                }
                match (is_leaving, is_catching_up) {
                    (true, _) => RETRY_INTERVAL,
                    (false, true) => Duration::ZERO,
                    (false, false) => ROUND,
                }
            }
            Err(_) if !self.api.node.has_layout(&self.layout) => return,
            Err(_) => {
                part.is_first = true;
                if let Position::Counts(sent) = &mut part.position {
                    sent.clear();
                }
                self.report_lost(shard);
                RETRY_INTERVAL
            }
        };
        self.ask(shard, delay);
    }

    /// Tells the client that a shard does not answer, unless it knows.
    fn report_lost(&mut self, shard: usize) {
        let part = self.parts.get_mut(&shard).expect("only these shards are asked");
        if !std::mem::replace(&mut part.is_lost, true) {
            let name = self.layout.shards.names()[shard].to_owned();
            self.write_gap(&format!(
                "shard {name:?} can't be reached, so its events are paused; when it is back, the current counts of the \
                 selected posts follow"
            ));
        }
    }

    fn write_gap(&mut self, reason: &str) {
        self.api.metrics.streams.gaps.inc();
        sse::event(&mut self.text, "gap", &GapData { missed: None, reason }, None);
    }

    /// A comment that keeps the connection alive.
    fn write_heartbeat(&mut self) {
        self.text += &match self.filter.counts_only {
            true => sse::HEARTBEAT.to_owned(),
            false => format!(": live\nid: {}\n\n", self.id),
        };
    }
}

/// Returns when this node shuts down, or has another layout.
async fn interrupted(api: Api, layout: Arc<Layout>) {
    let mut watcher = api.node.changes().watch();
    while !api.node.is_draining() && api.node.has_layout(&layout) {
        watcher.changed().await;
        sleep(ROUND).await;
    }
}

/// The selected posts of each shard that holds some, after their slots. Without a selection, all slots of all shards.
fn divide(
    posts: Option<&BTreeMap<String, usize>>,
    layout: &Layout,
) -> Vec<(usize, (Slots, Vec<String>))> {
    let part = |slots: Slots| match posts {
        None => (slots, Vec::new()),
        Some(posts) => {
            let held = posts.iter().filter(|&(_, &slot)| slots.contains(slot));
            (
                held.clone().map(|(_, &slot)| slot).collect(),
                held.map(|(post, _)| post.clone()).collect(),
            )
        }
    };
    let parts = layout.shards.iter().map(|(_, slots)| part(slots)).enumerate();
    parts.filter(|(_, (slots, _))| !slots.is_empty()).collect()
}
