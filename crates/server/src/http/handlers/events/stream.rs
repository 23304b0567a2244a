//! The loop of a stream: it gets rounds of events from each shard that holds selected posts, and sends them to the client.
//! A cluster without shards is one shard.
//!
//! ```text
//! client <── a1 <── rounds ── a1   for the posts of its own shard
//!               <── rounds ── b2   for those of the other shard
//! ```
//!
//! A shard is asked for its next round when the last one is on its way to the client. So a slow client makes this node
//! keep one round of each shard, and no more.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use likewise_node::node::{CHANGES_UNAVAILABLE, RequestError, ShardStream, write_event};
use likewise_replica::cluster::directory::Layout;
use likewise_replica::shards::query::streams::{Cursor, Event, EventData, Position, StreamRound};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until, timeout_at};

use super::filter::Filter;
use super::id::EventId;
use crate::api::Api;
use crate::budgets::visitor::REQUEST_WORK;
use crate::http::limits::{EVENT_HEARTBEAT, STREAM_TIME_MAX, SUBSCRIBE_TIMEOUT};
use crate::http::response::sse::{self, EventSender};
use crate::metrics::open::OpenGuard;
use crate::readers;

/// The first line of each stream: clients wait this many milliseconds before they reconnect.
const RETRY: &str = "retry: 2000\n\n";

/// Replaces a cursor that is missing from an id. No change log has this one, so the client gets a gap.
const UNKNOWN_CURSOR: Cursor = Cursor { log: 0, offset: u64::MAX };

const POSTS_MOVED: &str = "posts have moved to another shard; the counts that follow are current";

/// One stream.
pub(super) struct Stream {
    api: Api,
    filter: Filter,
    /// The shards when the stream began, or when slots last moved. A shard is known by its number in this layout.
    layout: Arc<Layout>,
    /// How far the client has read each shard.
    id: EventId,
    /// What the client knows of each shard that holds selected posts.
    statuses: BTreeMap<usize, Status>,
    /// Each of these shards is either waiting to be asked for a round, or in a task of `asked`.
    unasked: Vec<(usize, ShardStream)>,
    asked: JoinSet<Answered>,
    /// The text that the client gets next.
    text: String,
    /// The work for that text, which a visitor is charged with.
    work: Duration,
}

/// The result of asking a shard for a round.
struct Answered {
    shard: usize,
    source: ShardStream,
    round: Result<StreamRound, RequestError>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Status {
    /// The shard has not answered yet.
    Starting,
    /// The last request had an answer.
    Live,
    /// The client was told that the shard does not answer.
    Lost,
}

impl Stream {
    /// Opens a stream of the events after this id, or from now on.
    pub(super) async fn open(api: Api, filter: Filter, after: Option<EventId>) -> Self {
        let mut stream = Self::new(api, filter, RETRY.to_owned());
        match after {
            Some(id) if id.0.len() == stream.id.0.len() => stream.start(Some(id)).await,
            Some(_) => stream.start_after_gap(CHANGES_UNAVAILABLE).await,
            None => stream.start(None).await,
        }
        stream
    }

    /// Sends events until the client disconnects or this node shuts down: an open stream must not delay that.
    pub(super) async fn run(mut self, to: EventSender, _open: OpenGuard) {
        let end = Instant::now() + STREAM_TIME_MAX;
        let mut sent = Instant::now();
        loop {
            if !self.text.is_empty() {
                // The channel holds one text, so a slow client delays the next round.
                if to.send(std::mem::take(&mut self.text)).await.is_err() {
                    return;
                }
                sent = Instant::now();
            }
            if to.pace(std::mem::take(&mut self.work)).await.is_err() {
                return;
            }
            if self.filter.counts_only && readers::must_end_stream(&self.api) {
                return;
            }
            self.ask_shards();
            tokio::select! {
                biased;
                () = to.closed() => return,
                () = sleep_until(end) => return,
                () = self.api.node.interrupted(&self.layout) => {
                    if self.api.node.is_draining() {
                        return;
                    }
                    // Slots have moved. The cursors belong to the old shards, so the stream starts again.
                    self = Self::new(self.api, self.filter, String::new());
                    // The box keeps the future of each stream small.
                    Box::pin(self.start_after_gap(POSTS_MOVED)).await;
                }
                Some(answered) = self.asked.join_next() => {
                    self.receive(answered.expect("a panic ends the process"));
                }
                () = sleep_until(sent + EVENT_HEARTBEAT) => self.write_heartbeat(),
            }
        }
    }

    fn new(api: Api, filter: Filter, text: String) -> Self {
        let layout = api.node.layout();
        Self {
            api,
            filter,
            id: EventId(vec![None; layout.labels.len()]),
            // Most streams have one shard, and a list that grows would take the memory of four.
            unasked: Vec::with_capacity(1),
            layout,
            statuses: BTreeMap::new(),
            asked: JoinSet::new(),
            text,
            work: Duration::ZERO,
        }
    }

    /// Starts from now on, and tells the client why it misses earlier changes.
    async fn start_after_gap(&mut self, reason: &str) {
        if !self.filter.counts_only {
            self.write_gap(reason.to_owned());
        }
        self.start(None).await;
    }

    /// Divides the selected posts among the shards. An id must have a cursor for each shard of the layout.
    async fn start(&mut self, after: Option<EventId>) {
        for (shard, (_, slots)) in self.layout.shards.iter().enumerate() {
            let selection = self.filter.selection.clone().within(slots);
            if selection.slots().is_empty() {
                continue;
            }
            let position = match &after {
                _ if self.filter.counts_only => Position::Counts(BTreeMap::new()),
                Some(id) => Position::Log(id.0[shard].unwrap_or(UNKNOWN_CURSOR)),
                None => Position::Now,
            };
            self.unasked
                .push((shard, ShardStream::new(self.api.node.clone(), selection, position)));
            self.statuses.insert(shard, Status::Starting);
        }
        match after {
            Some(id) => self.id = id,
            None if !self.filter.counts_only => self.subscribe().await,
            None => {}
        }
    }

    /// Waits for the first round of each shard.
    ///
    /// A stream of new changes begins in a shard only when the request arrives there. Without this wait, a client could
    /// write after it has received the headers, and miss that change without a gap.
    async fn subscribe(&mut self) {
        self.ask_shards();
        let end = Instant::now() + SUBSCRIBE_TIMEOUT;
        let mut first = BTreeMap::new();
        while let Ok(Some(answered)) = timeout_at(end, self.asked.join_next()).await {
            let answered = answered.expect("a panic ends the process");
            // The id of the first event must already have the cursors of all shards.
            if let Ok(round) = &answered.round {
                self.id.0[answered.shard] = round.end;
            }
            first.insert(answered.shard, answered);
        }
        for shard in Vec::from_iter(self.statuses.keys().copied()) {
            match first.remove(&shard) {
                Some(answered) => self.receive(answered),
                None => self.report_lost(shard),
            }
        }
    }

    /// Asks each shard for a round, unless it is being asked.
    fn ask_shards(&mut self) {
        for (shard, mut source) in self.unasked.drain(..) {
            self.asked.spawn(async move {
                let round = source.next().await;
                Answered { shard, source, round }
            });
        }
    }

    fn receive(&mut self, Answered { shard, mut source, round }: Answered) {
        self.work += source.take_work().unwrap_or(REQUEST_WORK);
        self.unasked.push((shard, source));
        match round {
            Ok(round) => self.write_round(shard, round),
            // The shard is not lost, but has other slots. The loop notices that next, and starts again.
            Err(_) if !self.api.node.has_layout(&self.layout) => {}
            Err(_) => self.report_lost(shard),
        }
    }

    fn write_round(&mut self, shard: usize, round: StreamRound) {
        let began = Instant::now();
        for Event { data, cursor } in round.events {
            if let Some(data) = self.filter.shown(data) {
                self.advance_id(shard, cursor);
                self.write_event(&data, cursor.is_some());
            }
        }
        self.advance_id(shard, round.end);
        if self.statuses.insert(shard, Status::Live) != Some(Status::Live) {
            // The heartbeat has an id, so that a client that is disconnected before its first change can resume.
            self.write_heartbeat();
        }
        self.work += began.elapsed();
    }

    fn advance_id(&mut self, shard: usize, cursor: Option<Cursor>) {
        if cursor.is_some() {
            self.id.0[shard] = cursor;
        }
    }

    /// Tells the client that a shard does not answer, unless the client knows.
    fn report_lost(&mut self, shard: usize) {
        if self.statuses.insert(shard, Status::Lost) != Some(Status::Lost) {
            let name = self.layout.shards.names()[shard].to_owned();
            self.write_gap(format!(
                "shard {name:?} can't be reached, so its events are paused; when it is back, the current counts of the \
                 selected posts follow"
            ));
        }
    }

    fn write_gap(&mut self, reason: String) {
        self.write_event(&EventData::Gap { missed: None, reason }, false);
    }

    /// Appends an event to the text, with the present id if the client can resume after the event.
    fn write_event(&mut self, event: &EventData, has_id: bool) {
        let metrics = &self.api.metrics.streams;
        match event {
            EventData::Change { .. } => metrics.changes.inc(),
            EventData::Count { .. } => metrics.counts.inc(),
            EventData::Gap { .. } => metrics.gaps.inc(),
        };
        write_event(&mut self.text, event, has_id.then_some(&self.id as &dyn Display));
    }

    /// A comment that keeps the connection alive. In a stream of changes it has an id, so that a client that reconnects
    /// skips the changes of other posts.
    fn write_heartbeat(&mut self) {
        if self.filter.counts_only {
            self.text += sse::HEARTBEAT;
        } else {
            self.text += &format!(": live\nid: {}\n\n", self.id);
        }
    }
}
