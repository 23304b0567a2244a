//! Server-Sent Events for likes: streams of changes and of counts.
//!
//! [`filter`] reads what a client wants and may see. [`stream`] gets the events from the node and sends them, and [`id`] is
//! the id with which a client resumes.

use axum::http::HeaderMap;
use axum::response::Response;
use likewise_api::events::{ChangeData, CountData, GapData};
use likewise_node::stream_log::PURGE_INTERVAL;
use serde::Serialize;
use tokio::time::{Instant, sleep};
use utoipa::ToSchema;

use crate::api::Api;
use crate::budgets::pool::Resource;
use crate::budgets::visitor::Visitor;
use crate::http::handlers::events::filter::Filter;
use crate::http::handlers::events::id::EventId;
use crate::http::handlers::events::stream::Stream;
use crate::http::request::call::Call;
use crate::http::request::parameter::{Form, KINDS, POST, Parameter, header, parameters, query};
use crate::http::request::parameters::Parameters;
use crate::http::response::error::ApiError;
use crate::http::response::sse;
use crate::metrics::open::OpenGuard;

mod filter;
mod id;
mod stream;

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
/// counts, which is cheap enough for thousands of clients. These counts come less often as the number of clients grows.
///
/// A stream ends after an hour, when its token expires or is revoked, or when the node stops. To continue without missing changes, reconnect with the last
/// `id` as `Last-Event-ID` or `after`. If the node no longer has the changes since then, or the client reads too
/// slowly, the stream sends a `gap` followed by the current count.
#[utoipa::path(
    get, path = "/v1/posts/{post}/events", operation_id = "streamPost", tag = "posts",
    params(ToStreamPost),
    responses((status = 200, description = "Server-Sent Events: `change`, `count` and `gap`", body = inline(StreamData<'static>), content_type = "text/event-stream")),
)]
pub(crate) async fn of_post(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, requester, visitor, uri, headers, .. } = call;
    let parameters = ToStreamPost::parse(uri)?;
    let post = parameters.text(&POST).unwrap_or_default().into();
    let filter = Filter::of(&parameters, &[post], api, requester)?;
    let after = after(api, &parameters, headers)?;
    open(api.clone(), visitor.cloned(), filter, after).await
}

/// Streams the changes and counts of several posts, or of all posts.
///
/// This stream works like the stream of one post. The stream starts with the counts of the posts in `post`.
/// Without `post`, it covers all posts, sends the count of a post only when it changes, and does
/// not support `changes=false`. If such a stream is interrupted between a change and its count, the
/// count follows with the post's next change. At most 1,000 posts and kinds are counted at once.
#[utoipa::path(
    get, path = "/v1/events", operation_id = "streamPosts", tag = "posts",
    params(ToStreamPosts),
    responses((status = 200, description = "Server-Sent Events: `change`, `count` and `gap`", body = inline(StreamData<'static>), content_type = "text/event-stream")),
)]
pub(crate) async fn of_posts(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, requester, visitor, uri, headers, .. } = call;
    let parameters = ToStreamPosts::parse(uri)?;
    if parameters.list.is_empty() {
        requester.may_read_all()?;
    }
    let filter = Filter::of(&parameters, &parameters.list, api, requester)?;
    let after = after(api, &parameters, headers)?;
    open(api.clone(), visitor.cloned(), filter, after).await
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
    let stream = Stream::open(api, filter, after).await;
    tokio::spawn(stream.run(to, open));
    Ok(response)
}

/// Keeps erased ids out of the change log, also on a node without requests. Never returns.
pub(crate) async fn purge_log(api: &Api) {
    loop {
        sleep(PURGE_INTERVAL).await;
        if api.node.stream_log().is_recording() {
            let node = api.node.clone();
            api.node
                .scan(u64::MAX, move |state| node.stream_log().purge(state, Instant::now().into()))
                .await;
        }
    }
}
