//! HTTP/2, for clients that ask for it during the TLS handshake, as browsers do.
//!
//! All requests and streams of a client share one connection. Over HTTP/1.1 a browser opens only six.
//!
//! The connection uses h2 without hyper, which hides flow control. [`request_body`] needs flow control to accept many
//! small frames, and [`response`] to notice a client that has stopped reading.
//!
//! [`waiting`] has the rules for an overloaded node.

use std::future::pending;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::body::Body;
use axum::http::Request;
use axum::response::Response;
use bytes::Bytes;
use h2::server::{Builder, SendResponse};
use h2::{Ping, PingPong, Reason, RecvStream};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::{oneshot, watch};
use tokio::time::sleep;
use tokio_util::io::{InspectReader, InspectWriter};

use crate::http::limits::HEAD_BYTES_MAX;
use crate::http::transport::http2::activity::{Activity, OpenRequest};
use crate::http::transport::http2::read_quota::ReadQuota;
use crate::http::transport::http2::request_body::RequestBodies;
use crate::http::transport::http2::waiting::{Count, Waiting};
use crate::http::transport::idle::IdleConnections;
use crate::http::transport::{serve_until_close, until_close, with_write_timeout};
use crate::limits::ServeLimits;
use crate::overload::Overload;

mod activity;
mod request_body;
mod read_quota;
mod response;
mod waiting;

pub(super) use waiting::Queues;

/// Requests and streams of one connection at a time. Further ones wait at the client.
const STREAMS_MAX: u32 = 256;

/// Event streams at which the client is told to use a new connection for further requests (GOAWAY), while the event
/// streams continue. They have no end, so a request that waited for one of [`STREAMS_MAX`] would hang.
const EVENT_STREAMS_MAX: usize = 200;

/// The same two limits for a narrow connection.
const NARROW_STREAMS_MAX: u32 = 8;
const NARROW_EVENT_STREAMS_MAX: usize = 6;

/// Bytes of request bodies of one connection that the handlers have not read yet. Then the client waits.
const WINDOW_BYTES: u32 = 1 << 20;

/// Bytes of one response that wait for the socket. Then the response waits.
const SEND_BYTES_MAX: usize = 64 << 10;

/// How long a client with open requests may be silent. Then a ping checks whether it has gone.
const PING_INTERVAL: Duration = Duration::from_secs(30);

/// How long the client may stay silent after a ping. Then the connection is closed.
const PONG_TIME: Duration = Duration::from_secs(20);

/// How long a client may take to finish a connection after it was told to. One that reads nothing never does.
const CLOSE_TIME: Duration = Duration::from_secs(5);

/// The same for an idle connection that gives way, because a new one has taken its place already.
const GIVE_WAY_TIME: Duration = Duration::from_millis(20);

/// The extension of a request that its client had cancelled before the node got to it.
#[derive(Clone, Copy)]
pub(crate) struct Cancelled;

/// What the connections of a port share.
#[derive(Clone, Copy)]
pub(super) struct Shared<'a> {
    pub(super) limits: &'a ServeLimits,
    pub(super) idle: &'a IdleConnections,
    pub(super) overload: &'a Overload,
    pub(super) queues: &'a Queues,
}

impl Shared<'_> {
    /// Whether a long wait means overload: more requests wait than one connection can carry, or an overload has begun
    /// in that way and goes on.
    fn is_crowded(&self) -> bool {
        self.queues.waiting.get() > STREAMS_MAX as usize || self.overload.has_late_requests()
    }
}

/// Serves one connection until it ends, is idle for too long, or until `stopped` and the requests in flight are finished.
pub(super) async fn serve<F: Future<Output = Response> + Send + 'static>(
    stream: impl AsyncRead + AsyncWrite,
    age_max: Option<Duration>,
    answer: impl Fn(Request<Body>) -> F + Unpin,
    shared: Shared<'_>,
    stopped: watch::Receiver<()>,
) {
    let limits = shared.limits;
    let is_narrow = shared.overload.has_late_requests();
    let (streams_max, event_streams_max) = if is_narrow {
        (NARROW_STREAMS_MAX, NARROW_EVENT_STREAMS_MAX)
    } else {
        (STREAMS_MAX, EVENT_STREAMS_MAX)
    };
    let activity = &Activity::new(event_streams_max);
    shared.idle.add(activity);
    let should_close = |mut stopped: watch::Receiver<()>| async move {
        tokio::select! {
            () = until_close(age_max, &mut stopped) => {}
            () = activity.idle(limits.head_time, limits.idle_time) => {}
            () = activity.retired() => {}
            () = shared.overload.until_no_request_is_late(), if is_narrow => {}
        }
    };
    let is_overdue = || async {
        sleep(GIVE_WAY_TIME).await;
        if !activity.is_giving_way() {
            activity.idle(CLOSE_TIME, CLOSE_TIME).await;
        }
    };
    let quota = ReadQuota::new();
    let stream = quota.limit(with_write_timeout(stream, limits.stall_time));
    let stream = InspectReader::new(stream, |_: &[u8]| activity.received());
    let stream = InspectWriter::new(stream, |bytes: &[u8]| activity.sent(bytes.len()));
    let handshake = settings(streams_max).handshake(stream);
    let is_late = async {
        should_close(stopped.clone()).await;
        is_overdue().await;
    };
    let mut frames = tokio::select! {
        result = handshake => match result {
            Ok(frames) => frames,
            Err(error) => return tracing::debug!(%error, "the HTTP/2 handshake failed"),
        },
        () = is_late => return,
    };
    let pings = frames.ping_pong().expect("this is the first call");
    let bodies = RequestBodies::default();
    let waiting = Waiting::new(is_narrow);
    let connection = Connection { frames, quota, bodies, waiting, activity, answer, shared };
    let shutdown = Connection::graceful_shutdown;
    tokio::select! {
        () = serve_until_close(connection, shutdown, should_close(stopped), is_overdue()) => {}
        () = until_gone(pings, activity) => tracing::debug!("the client did not answer a ping"),
    }
}

fn settings(streams_max: u32) -> Builder {
    let mut builder = Builder::new();
    builder
        .max_concurrent_streams(streams_max)
        .max_header_list_size(HEAD_BYTES_MAX as u32)
        .initial_window_size(WINDOW_BYTES)
        .initial_connection_window_size(WINDOW_BYTES)
        // The quota limits the memory of small frames. h2's budget would close the connection instead, and also counts
        // the discarded frames of refused requests.
        .data_frame_budget(usize::MAX)
        .max_send_buffer_size(SEND_BYTES_MAX);
    builder
}

/// Waits until the client has gone during a request. Idle connections get no pings, because some clients read nothing
/// between two requests.
async fn until_gone(mut pings: PingPong, activity: &Activity) {
    loop {
        activity.silent(PING_INTERVAL).await;
        let pong = tokio::select! {
            pong = pings.ping(Ping::opaque()) => pong,
            () = activity.silent(PING_INTERVAL + PONG_TIME) => return,
        };
        if pong.is_err() {
            // The connection is ending, and reports the reason itself.
            return pending().await;
        }
    }
}

/// Exchanges frames with the client, and starts a task for each request.
struct Connection<'a, S, A> {
    frames: h2::server::Connection<S, Bytes>,
    quota: ReadQuota,
    bodies: RequestBodies,
    waiting: Waiting<Box<Received>>,
    activity: &'a Arc<Activity>,
    answer: A,
    shared: Shared<'a>,
}

/// A request that has not been started.
struct Received {
    request: Request<Body>,
    first_read: Option<oneshot::Receiver<()>>,
    to: SendResponse<Bytes>,
    open: OpenRequest,
    /// Counts this request among the waiting ones.
    _counted: Count,
}

impl<S, A, F> Connection<'_, S, A>
where
    S: AsyncRead + AsyncWrite + Unpin,
    A: Fn(Request<Body>) -> F + Unpin,
    F: Future<Output = Response> + Send + 'static,
{
    fn graceful_shutdown(mut self: Pin<&mut Self>) {
        self.frames.graceful_shutdown();
    }

    fn receive(&mut self, request: Request<RecvStream>, to: SendResponse<Bytes>) {
        let is_read = request.method().is_safe();
        let (request, first_read) = self.bodies.add(request);
        let received = Received {
            request,
            first_read,
            to,
            open: self.activity.open(),
            _counted: self.shared.queues.waiting.clone(),
        };
        self.waiting.push(Box::new(received), is_read);
    }

    /// Starts the requests for which the workers have room, and refuses those that have waited too long.
    fn start_waiting(&mut self, context: &mut Context<'_>) {
        let mut room = self.shared.queues.room();
        while room > 0
            && let Some((mut received, has_waited_long)) = self.waiting.pop()
        {
            let is_late = has_waited_long && self.shared.is_crowded();
            if is_late {
                self.shared.overload.note_late_request();
            }
            if is_late && !self.waiting.is_narrow {
                // This reason tells the client that nothing was processed.
                received.to.send_reset(Reason::REFUSED_STREAM);
                received.open.retire_connection();
            } else {
                self.start(*received, context);
                room -= 1;
            }
        }
        if !self.waiting.is_empty() {
            // The task of the connection runs again after the tasks that it has started.
            context.waker().wake_by_ref();
        }
    }

    fn start(&self, received: Received, context: &mut Context<'_>) {
        let Received { mut request, first_read, mut to, open, .. } = received;
        if to.poll_reset(context).is_ready() {
            request.extensions_mut().insert(Cancelled);
        }
        let answer = (self.answer)(request);
        let starting = self.shared.queues.starting.clone();
        let stall_time = self.shared.limits.stall_time;
        tokio::spawn(async move {
            drop(starting);
            if let Err(error) = response::send(answer, first_read, to, open, stall_time).await {
                tracing::debug!(%error, "the response ended early");
            }
        });
    }
}

impl<S, A, F> Future for Connection<'_, S, A>
where
    S: AsyncRead + AsyncWrite + Unpin,
    A: Fn(Request<Body>) -> F + Unpin,
    F: Future<Output = Response> + Send + 'static,
{
    type Output = Result<(), h2::Error>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let ended = loop {
            match self.frames.poll_accept(context) {
                Poll::Ready(Some(Ok((request, to)))) => self.receive(request, to),
                Poll::Ready(Some(Err(error))) => break Some(Err(error)),
                Poll::Ready(None) => break Some(Ok(())),
                Poll::Pending => break None,
            }
        };
        if let Some(result) = ended {
            // The click of a reader who has left the page still counts.
            while let Some((received, _)) = self.waiting.pop() {
                self.start(*received, context);
            }
            return Poll::Ready(result);
        }
        self.start_waiting(context);
        // The quota is renewed only after the frames have left h2, so h2 never holds more than one quota of small frames.
        self.bodies.collect_frames();
        self.quota.renew();
        Poll::Pending
    }
}

#[cfg(test)]
mod tests;
