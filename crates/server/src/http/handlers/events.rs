//! Server-Sent Events for likes: streams of changes and of counts.
//!
//! ```text
//! change log ──> stream of changes: at most 10 rounds per second; up to 100 changes or a gap, then the count of each post
//! state      ──> stream of counts:  at most 10 rounds per second; the counts that changed
//! ```
//!
//! A stream of changes first *catches up*: its rounds follow each other at once and leave nothing out, until one is not full.
//!
//! [`filter`] is the filter of a stream, [`round`] builds the events of one round. Where there are shards, [`rounds`] writes
//! those of this node's shard, and [`merged`] puts the rounds of all shards into one stream. [`id`] is the id of an event.

use std::time::Duration;

use axum::extract::State;
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
use likewise_api::events::{ChangeData, CountData, GapData};
use likewise_node::changes::{Cursor, PURGE_INTERVAL, Subscription, Watcher};
use likewise_replica::cluster::directory::Ticket;
use serde::Serialize;
use tokio::time::{Instant, sleep, sleep_until};
use utoipa::ToSchema;

use crate::api::Api;
use crate::budgets::pool::Resource;
use crate::budgets::visitor::Visitor;
use crate::http::handlers::events::filter::Filter;
use crate::http::handlers::events::id::EventId;
use crate::http::handlers::events::merged::MergedStream;
use crate::http::handlers::events::round::{Counts, Round};
use crate::http::limits::{EVENT_HEARTBEAT, ROUND, STREAM_TIME_MAX};
use crate::http::request::parameter::{Form, KINDS, POST, Parameter, header, parameters, query};
use crate::http::request::parameters::Parameters;
use crate::http::request::requester::Requester;
use crate::http::response::error::ApiError;
use crate::http::response::sse::{self, EventSender};
use crate::metrics::open::OpenGuard;

mod filter;
mod round;
mod id;
mod rounds;
mod merged;

pub(crate) use rounds::serve;

/// The first line of each stream: clients wait this many milliseconds before they reconnect.
const RETRY: &str = "retry: 2000\n\n";

const POSTS: Parameter =
    query("post", Form::List, "A post; repeat for up to 100 posts. All posts by default");
const VIEWER: Parameter =
    query("user", Form::Id, "Each `count` then says whether this user likes the post");
const CHANGES: Parameter = query("changes", Form::Boolean, "`false` for counts only");
const AFTER: Parameter = query("after", Form::Text, "The `id` of the last event received");
const LAST_ID: Parameter = header("Last-Event-ID", "Like `after`, and takes precedence over it");

parameters!(ToStreamPost: POST, KINDS, VIEWER, CHANGES, AFTER, LAST_ID);
parameters!(ToStreamPosts: POSTS, KINDS, VIEWER, CHANGES, AFTER, LAST_ID);

/// Streams the changes and the count of a post.
///
/// The stream starts with the count. After that, each like and unlike that becomes durable on this node produces a
/// `change` event, followed by a `count`. This includes changes from other nodes. Events arrive at most ten times per
/// second. If more than 100 changes arrive at once, or a deletion removes likes, a `gap` takes their place. With `changes=false`, the stream has only
/// counts, which is cheap enough for thousands of clients.
///
/// A stream ends after an hour, or when the node stops. To continue without missing changes, reconnect with the last
/// `id` as `Last-Event-ID` or `after`. If the node no longer has the changes since then, or the client reads too
/// slowly, the stream sends a `gap` followed by the current count.
#[utoipa::path(
    get, path = "/v1/posts/{post}/events", operation_id = "streamPost", tag = "posts",
    params(ToStreamPost),
    responses((status = 200, description = "Server-Sent Events: `change`, `count` and `gap`", body = inline(StreamData<'static>), content_type = "text/event-stream")),
)]
pub(crate) async fn of_post(
    State(api): State<Api>,
    requester: Requester,
    visitor: Option<Visitor>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let parameters = ToStreamPost::parse(&uri)?;
    let post = parameters.text(&POST).unwrap_or_default().into();
    let filter = Filter::of(&parameters, &[post], &api, &requester)?;
    let after = after(&api, &parameters, &headers)?;
    open(api, visitor, filter, after).await
}

/// Streams the changes and counts of several posts, or of all posts.
///
/// Works like the stream of one post. The stream starts with the counts of the posts in `post`.
/// Without `post`, it covers all posts, sends the count of a post only when it changes, and does
/// not support `changes=false`. If such a stream is interrupted between a change and its count, the
/// count follows with the post's next change. At most 1,000 posts and kinds are counted at once.
#[utoipa::path(
    get, path = "/v1/events", operation_id = "streamPosts", tag = "posts",
    params(ToStreamPosts),
    responses((status = 200, description = "Server-Sent Events: `change`, `count` and `gap`", body = inline(StreamData<'static>), content_type = "text/event-stream")),
)]
pub(crate) async fn of_posts(
    State(api): State<Api>,
    requester: Requester,
    visitor: Option<Visitor>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let parameters = ToStreamPosts::parse(&uri)?;
    if parameters.list.is_empty() {
        requester.may_read_all()?;
    }
    let filter = Filter::of(&parameters, &parameters.list, &api, &requester)?;
    let after = after(&api, &parameters, &headers)?;
    open(api, visitor, filter, after).await
}

/// The data of an event; the event's name says which.
#[derive(Serialize, ToSchema)]
#[serde(untagged)]
#[expect(dead_code, reason = "it only exists for the API description")]
enum StreamData<'a> {
    Change(ChangeData<'a>),
    Count(CountData<'a>),
    Gap(GapData<'a>),
}

/// Replaces a cursor that is missing from an id. No change log has this one.
const UNKNOWN_CURSOR: Cursor = Cursor { log: 0, offset: u64::MAX };

/// Returns the id that the client sent, if any.
fn after<const N: usize>(
    api: &Api,
    parameters: &Parameters<'_, N>,
    headers: &HeaderMap,
) -> Result<Option<EventId>, ApiError> {
    if let Some(id) = headers.get(LAST_ID.name) {
        // Browsers reconnect with whatever id they have. An error would end the stream for good, a gap does not.
        let id = id.to_str().ok().and_then(EventId::parse);
        return Ok(Some(id.unwrap_or(EventId(Vec::new()))));
    }
    let Some(text) = parameters.text(&AFTER) else { return Ok(None) };
    let may_be_id = |id: &EventId| api.node.has_shards() || matches!(*id.0, [Some(_)]);
    let id = EventId::parse(text).filter(may_be_id).ok_or_else(|| {
        AFTER.error(format!(
            "is not the id of an event: {text:?}; use the id of the last event, or omit it to get new events only"
        ))
    })?;
    Ok(Some(id))
}

/// Starts a stream.
async fn open(
    api: Api,
    visitor: Option<Visitor>,
    filter: Filter,
    after: Option<EventId>,
) -> Result<Response, ApiError> {
    let streams = &api.metrics.streams;
    let (pool, gauge) = if filter.counts_only {
        (Resource::CountStreams, &streams.of_counts)
    } else {
        (Resource::ChangeStreams, &streams.of_changes)
    };
    let (to, response) = sse::stream(&api, pool, visitor).await?;
    let open = OpenGuard::new(gauge);
    let Some(ticket) = api.node.ticket_for_all() else {
        tokio::spawn(MergedStream::open(api, filter, after).await.run(to, open));
        return Ok(response);
    };
    let changes = api.node.changes();
    let source = if filter.counts_only {
        Source::State(Counts::default(), changes.watch())
    } else {
        let after = after.map(|id| match *id.0 {
            [Some(cursor)] => cursor,
            _ => UNKNOWN_CURSOR,
        });
        Source::Log(changes.subscribe(after))
    };
    tokio::spawn(Stream { api, filter, source }.run(ticket, to, open));
    Ok(response)
}

/// Keeps erased ids out of the change log, also on a node without requests. Never returns.
pub(crate) async fn purge_log(api: &Api) {
    loop {
        sleep(PURGE_INTERVAL).await;
        if api.node.changes().is_recording() {
            let node = api.node.clone();
            api.node
                .scan(u64::MAX, move |state| node.changes().purge(state, Instant::now().into()))
                .await;
        }
    }
}

/// One stream.
struct Stream {
    api: Api,
    filter: Filter,
    source: Source,
}

/// The source of the events.
enum Source {
    /// The change log, for changes and counts.
    Log(Subscription),
    /// The state, for counts only, and the signal that something changed.
    State(Counts, Watcher),
}

impl Stream {
    /// Sends events until the client disconnects or the node shuts down: an open stream must not delay that.
    async fn run(mut self, ticket: Ticket, to: EventSender, open: OpenGuard) {
        let end = Instant::now() + STREAM_TIME_MAX;
        let mut sent = Instant::now();
        // The first text contains an id, so that a client that is disconnected early can resume.
        let (first, mut is_catching_up) = self.shown_round(true);
        let mut text = RETRY.to_owned() + &first + &self.heartbeat();
        let mut work = sent.elapsed();
        while !self.api.node.is_draining() {
            if !self.api.node.is_valid(ticket) {
                return MergedStream::after_move(self.api, self.filter, text)
                    .await
                    .run(to, open)
                    .await;
            }
            let next = Instant::now() + ROUND;
            if !text.is_empty() {
                // The channel holds one round, so a slow client delays the next one.
                if to.send(text).await.is_err() {
                    return;
                }
                sent = Instant::now();
            }
            if to.pace(work).await.is_err() {
                return;
            }
            if is_catching_up && Instant::now() < end {
                let began = Instant::now();
                (text, is_catching_up) = self.shown_round(true);
                work = began.elapsed();
                continue;
            }
            work = Duration::ZERO;
            sleep_until(next).await;
            text = tokio::select! {
                biased;
                () = to.closed() => return,
                () = sleep_until(end) => return,
                // The heartbeat must be sent even if other posts wake this stream all the time.
                () = sleep_until(sent + EVENT_HEARTBEAT) => self.heartbeat(),
                () = self.changed() => {
                    let began = Instant::now();
                    let (text, _) = self.shown_round(false);
                    work = began.elapsed();
                    text
                }
            };
        }
    }

    async fn changed(&mut self) {
        match &mut self.source {
            Source::Log(subscription) => subscription.watcher.changed().await,
            Source::State(_, watcher) => watcher.changed().await,
        }
    }

    /// The next round as the client may see it, and whether it is full.
    fn shown_round(&mut self, is_first: bool) -> (String, bool) {
        let text = self.round(is_first);
        let is_full = is_first && round::is_full(&text);
        (self.filter.hide_private(text), is_full)
    }

    /// The events of one round. The first rounds catch up, and include the counts of the named posts.
    fn round(&mut self, is_first: bool) -> String {
        let mut round = Round::new(&self.api, &self.filter);
        match &mut self.source {
            Source::State(counts, _) => round.recount(counts),
            Source::Log(subscription) => {
                let (missed, batches) = subscription.read();
                if is_first || missed.is_some() {
                    round.include_named();
                }
                // After a gap the client has to read the state anyway.
                let rest = round.add_changes(missed, &batches, is_first && missed.is_none());
                rest.into_iter().for_each(|offset| subscription.rewind(offset));
                round.write_events(subscription.cursor());
            }
        }
        round.into_text()
    }

    /// A comment that keeps the connection alive. It carries an id, so that a client that
    /// reconnects skips the changes of other posts.
    fn heartbeat(&self) -> String {
        match &self.source {
            Source::Log(subscription) => format!(": live\nid: {}\n\n", subscription.cursor()),
            Source::State(..) => sse::HEARTBEAT.to_owned(),
        }
    }
}
