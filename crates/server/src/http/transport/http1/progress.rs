//! What a connection of HTTP/1 is doing, which decides when it is closed.
//!
//! A connection may be idle for longer than a request head may take. Load balancers keep connections open, often for
//! 60 s. If the node closed one of them first, the balancer's next request would fail with a 502. hyper has one timer,
//! which starts when it begins to wait for a head. [`Progress::until_overdue`] counts from the first byte of the head instead. A new
//! connection has no such extra time, so that clients that never send anything don't use up all connections.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use axum::body::{Body, HttpBody};
use axum::http::Version;
use axum::http::header::CONTENT_TYPE;
use axum::response::Response;
use bytes::Bytes;
use hyper::body::{Frame, SizeHint};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until};

use crate::http::response::sse::EVENT_STREAM;
use crate::http::transport::http1::event_stream::EventStream;
use crate::http::transport::idle::MayIdle;
use crate::limits::ServeLimits;

/// What a connection is doing.
pub(super) struct Progress {
    state: Mutex<State>,
    must_give_way: Notify,
}

struct State {
    /// When the last response was sent, or else when the connection began.
    idle_since: Instant,
    /// When data arrived first since the last response.
    first_byte: Option<Instant>,
    phase: Phase,
    /// Whether there was a response.
    is_used: bool,
    /// The body of a response that is an event stream.
    events: Option<EventStream>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// A request is expected.
    Idle,
    /// The response is not complete.
    Responding,
    /// The head of an event stream is sent, so hyper is done.
    Streaming,
    /// hyper has the complete response, and may not have sent all of it.
    Flushing,
}

impl State {
    fn idle(is_used: bool) -> Self {
        Self {
            idle_since: Instant::now(),
            first_byte: None,
            phase: Phase::Idle,
            is_used,
            events: None,
        }
    }

    /// When the head of the next request must be complete, if the connection waits for one.
    fn deadline(&self, limits: &ServeLimits) -> Option<Instant> {
        let deadline = match self.first_byte {
            Some(first_byte) => first_byte + limits.head_time,
            None if self.is_used => self.idle_since + limits.idle_time,
            None => self.idle_since + limits.head_time,
        };
        (self.phase == Phase::Idle).then_some(deadline)
    }
}

impl Progress {
    pub(super) fn new() -> Arc<Self> {
        Arc::new(Self { state: Mutex::new(State::idle(false)), must_give_way: Notify::new() })
    }

    pub(super) async fn until_it_must_give_way(&self) {
        self.must_give_way.notified().await;
    }

    /// Waits until the head of an event stream is sent. Poll this after hyper in the same task: nothing else wakes it.
    pub(super) async fn event_stream(&self) -> EventStream {
        poll_fn(|_| {
            let State { phase, events, .. } = &mut *self.state.lock();
            events.take_if(|_| *phase == Phase::Streaming).map_or(Poll::Pending, Poll::Ready)
        })
        .await
    }

    /// Notes that the client has sent something, and that hyper waits for more.
    pub(super) fn received(&self) {
        self.state.lock().first_byte.get_or_insert_with(Instant::now);
    }

    /// Waits until the connection has been idle for too long, or the head of a request takes too long.
    ///
    /// A timer for each request would cost more than a poll now and then. No new deadline can pass between two polls.
    pub(super) async fn until_overdue(&self, limits: &ServeLimits) {
        loop {
            let now = Instant::now();
            let next_poll = now + limits.head_time.min(limits.idle_time);
            let deadline = self.state.lock().deadline(limits).unwrap_or(next_poll);
            if deadline <= now {
                return;
            }
            sleep_until(deadline.min(next_poll)).await;
        }
    }

    /// Notes that the head of a request has arrived.
    pub(super) fn begin_request(&self) {
        self.state.lock().phase = Phase::Responding;
    }

    /// Notes when a response is complete.
    pub(super) fn of_response(
        self: &Arc<Self>,
        mut response: Response,
        version: Version,
    ) -> Response {
        // hyper takes a body of known length as a whole.
        if response.body().size_hint().exact().is_none() {
            if response.headers().get(CONTENT_TYPE).is_none_or(|media| media != EVENT_STREAM) {
                return response.map(|body| Body::new(Observed { body, progress: self.clone() }));
            }
            self.state.lock().events = Some(EventStream::take(&mut response, version));
        }
        self.state.lock().phase = Phase::Flushing;
        response
    }

    /// Notes that all that hyper has written is sent. Returns whether that has ended a response.
    pub(super) fn flushed(&self) -> bool {
        let mut state = self.state.lock();
        match (state.phase, &state.events) {
            (Phase::Flushing, None) => *state = State::idle(true),
            (Phase::Flushing, Some(_)) => state.phase = Phase::Streaming,
            _ => return false,
        }
        true
    }
}

impl MayIdle for Progress {
    fn idle_since(&self) -> Option<Instant> {
        let state = self.state.lock();
        (state.phase == Phase::Idle && state.first_byte.is_none()).then_some(state.idle_since)
    }

    fn give_way(&self) {
        self.must_give_way.notify_one();
    }
}

/// The body of a response, whose end is noted.
struct Observed {
    body: Body,
    progress: Arc<Progress>,
}

impl HttpBody for Observed {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        Pin::new(&mut self.body).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

impl Drop for Observed {
    fn drop(&mut self) {
        self.progress.state.lock().phase = Phase::Flushing;
    }
}
