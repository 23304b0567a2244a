//! Server-Sent Events, for all streams.
//!
//! The format: <https://html.spec.whatwg.org/multipage/server-sent-events.html>.

use std::time::Duration;

use axum::body::Body;
use axum::http::HeaderMap;
use axum::http::header::{CACHE_CONTROL, CONTENT_ENCODING, RETRY_AFTER};
use axum::http::{HeaderName, HeaderValue};
use axum::response::Response;
use bytes::Bytes;
use futures_util::stream::{StreamExt, poll_fn};
use likewise_node::node::RequestError;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout};

use crate::api::Api;
use crate::budgets::pool::{Lease, Resource};
use crate::budgets::visitor::{REQUEST_WORK, Visitor};
use crate::http::limits::EVENT_HEARTBEAT;
use crate::http::response::error::ApiError;
use crate::http::response::{prefers, uncached};
use crate::readers;

/// Sends text to the client of a stream, and holds the slot of the stream.
pub(crate) struct EventSender {
    api: Api,
    visitor: Option<Visitor>,
    /// A channel reserves memory for 32 items, so the items are small.
    texts: mpsc::Sender<Box<Bytes>>,
    _slot: Lease,
}

/// The stream must end: its client has gone, or a budget is used up. The client then resumes with its last id.
pub(crate) struct Ended;

/// How often a paused stream checks the budget of its visitor, and whether the node is shutting down.
const PAUSE_INTERVAL: Duration = Duration::from_secs(1);

/// The media type of a stream.
pub(crate) const EVENT_STREAM: &str = "text/event-stream";

/// After how many seconds an `EventSource` tries again, at least.
const RECONNECT_SECONDS: u64 = 3;

/// A comment that keeps an idle stream alive.
pub(crate) const HEARTBEAT: &str = ": live\n\n";

/// Keeps proxies from buffering events.
static NO_BUFFERING: HeaderName = HeaderName::from_static("x-accel-buffering");

impl EventSender {
    /// Sends text. Waits while the client does not read.
    pub(crate) async fn send(&self, mut text: String) -> Result<(), Ended> {
        text.shrink_to_fit();
        if let Some(visitor) = &self.visitor {
            visitor.charge_bytes(text.len());
        }
        let lease = self.api.budgets.lease(Resource::Bytes, self.visitor.as_ref(), text.len());
        let text = lease.map_err(|_| Ended)?.attach(text.into());
        self.texts.send(Box::new(text)).await.map_err(|_| Ended)
    }

    /// Charges a visitor with the work of a round, and waits while the visitor's budget is overdrawn.
    pub(crate) async fn pace(&self, work: Duration) -> Result<(), Ended> {
        let Some(visitor) = &self.visitor else { return Ok(()) };
        visitor.charge(work);
        let began = Instant::now();
        while !visitor.debt().is_zero() && !self.api.node.is_draining() {
            let is_closed = timeout(PAUSE_INTERVAL, self.closed()).await.is_ok();
            // A longer pause would look like a lost connection.
            if is_closed || began.elapsed() >= EVENT_HEARTBEAT {
                return Err(Ended);
            }
        }
        Ok(())
    }

    /// Returns when the client has gone.
    pub(crate) async fn closed(&self) {
        self.texts.closed().await;
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.texts.is_closed()
    }
}

/// Whether the client of a stream is an `EventSource`, as in browsers.
pub(crate) fn is_event_source(headers: &HeaderMap) -> bool {
    prefers(headers, EVENT_STREAM, "*/*")
}

/// Replaces an error that asks for a retry by an empty stream that does. An `EventSource` never tries again after an
/// error.
pub(crate) fn with_retry(response: Response) -> Response {
    let seconds =
        response.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse().ok());
    let Some(seconds) = seconds else { return response };
    let text = format!("retry: {}\n\n", RECONNECT_SECONDS.max(seconds) * 1_000);
    streaming(text.into())
}

/// Takes a slot of this pool, and creates a streaming response and the sender for its text.
pub(crate) async fn stream(
    api: &Api,
    pool: Resource,
    visitor: Option<Visitor>,
) -> Result<(EventSender, Response), ApiError> {
    if api.node.is_draining() {
        // Otherwise clients would keep reconnecting to a stream that ends at once.
        return Err(RequestError::ShuttingDown.into());
    }
    readers::admit_stream(api, pool)?;
    let slot = api.budgets.lease(pool, visitor.as_ref(), 1)?;
    if let Some(visitor) = &visitor {
        visitor.take_work(REQUEST_WORK).await?;
    }
    let (sender, mut queue) = mpsc::channel::<Box<Bytes>>(1);
    let texts = poll_fn(move |context| queue.poll_recv(context));
    let response = streaming(Body::from_stream(texts.map(|text| Ok::<_, !>(*text))));
    Ok((EventSender { api: api.clone(), visitor, texts: sender, _slot: slot }, response))
}

fn streaming(body: Body) -> Response {
    let mut response = uncached(EVENT_STREAM, body);
    let headers = response.headers_mut();
    headers.insert(NO_BUFFERING.clone(), HeaderValue::from_static("no"));
    // A proxy that compresses the stream, such as a rewrite of Next.js, holds events back until its buffer is full.
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store, no-transform"));
    // Caddy 2.6 ignores `no-transform`, but does not compress a response that already names an encoding.
    headers.insert(CONTENT_ENCODING, HeaderValue::from_static("identity"));
    response
}
