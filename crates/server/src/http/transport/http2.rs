//! HTTP/2, for clients that ask for it during the TLS handshake, as browsers do.
//!
//! All requests and streams of a client share one connection. Over HTTP/1.1 a browser opens only six.
//!
//! The connection uses h2 without hyper, which hides flow control. [`request_body`] needs flow control to accept many
//! small frames, and [`response`] to notice a client that has stopped reading.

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
use h2::{Ping, PingPong, RecvStream};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::watch;
use tokio_util::io::{InspectReader, InspectWriter};

use crate::http::limits::HEAD_BYTES_MAX;
use crate::http::transport::http2::activity::Activity;
use crate::http::transport::http2::read_quota::ReadQuota;
use crate::http::transport::http2::request_body::RequestBodies;
use crate::http::transport::{serve_until_close, until_close, with_write_timeout};
use crate::limits::ServeLimits;

mod activity;
mod request_body;
mod read_quota;
mod response;

/// Requests and streams of one connection at a time. Further ones wait at the client.
const STREAMS_MAX: u32 = 256;

/// Event streams at which the client is told to use a new connection for further requests (GOAWAY), while the event
/// streams continue. They have no end, so a request that waited for one of [`STREAMS_MAX`] would hang.
const EVENT_STREAMS_MAX: usize = 200;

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

/// The extension of a request that its client had cancelled before the node got to it.
#[derive(Clone, Copy)]
pub(crate) struct Cancelled;

/// Serves one connection until it ends, is idle for too long, or until `stopped` and the requests in flight are finished.
pub(crate) async fn serve<F: Future<Output = Response> + Send + 'static>(
    stream: impl AsyncRead + AsyncWrite,
    age_max: Option<Duration>,
    answer: impl Fn(Request<Body>) -> F + Unpin,
    limits: &ServeLimits,
    stopped: watch::Receiver<()>,
) {
    let activity = &Activity::new();
    let should_close = |mut stopped: watch::Receiver<()>| async move {
        tokio::select! {
            () = until_close(age_max, &mut stopped) => {}
            () = activity.idle(limits.head_time, limits.idle_time) => {}
            () = activity.crowded() => {}
        }
    };
    let is_overdue = || activity.idle(CLOSE_TIME, CLOSE_TIME);
    let quota = ReadQuota::new();
    let stream = quota.limit(with_write_timeout(stream, limits.stall_time));
    let stream = InspectReader::new(stream, |_: &[u8]| activity.received());
    let stream = InspectWriter::new(stream, |bytes: &[u8]| activity.sent(bytes.len()));
    let handshake = Builder::new()
        .max_concurrent_streams(STREAMS_MAX)
        .max_header_list_size(HEAD_BYTES_MAX as u32)
        .initial_window_size(WINDOW_BYTES)
        .initial_connection_window_size(WINDOW_BYTES)
        // The quota limits the memory of small frames. h2's budget would close the connection instead, and also counts
        // the discarded frames of refused requests.
        .data_frame_budget(usize::MAX)
        .max_send_buffer_size(SEND_BYTES_MAX)
        .handshake(stream);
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
    let connection =
        Connection { frames, quota, bodies, activity, answer, stall_time: limits.stall_time };
    let shutdown = Connection::graceful_shutdown;
    tokio::select! {
        () = serve_until_close(connection, shutdown, should_close(stopped), is_overdue()) => {}
        () = until_gone(pings, activity) => tracing::debug!("the client did not answer a ping"),
    }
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
    activity: &'a Arc<Activity>,
    answer: A,
    stall_time: Duration,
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

    fn start(&mut self, request: Request<RecvStream>, to: SendResponse<Bytes>) {
        let (request, first_read) = self.bodies.add(request);
        let answer = (self.answer)(request);
        let (open, stall_time) = (self.activity.open(), self.stall_time);
        tokio::spawn(async move {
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
        while let Poll::Ready(accepted) = self.frames.poll_accept(context)? {
            let Some((mut request, mut to)) = accepted else { return Poll::Ready(Ok(())) };
            if to.poll_reset(context).is_ready() {
                request.extensions_mut().insert(Cancelled);
            }
            self.start(request, to);
        }
        // The quota is renewed only after the frames have left h2, so h2 never holds more than one quota of small frames.
        self.bodies.collect_frames();
        self.quota.renew();
        Poll::Pending
    }
}

#[cfg(test)]
mod tests;
