//! The connection of a client as hyper sees it, with two rules that hyper does not have.
//!
//! **A connection may be idle for longer than a request head may take.** Load balancers keep connections open, often for
//! 60 s. If the node closed one of them first, the balancer's next request would fail with a 502. hyper has one timer,
//! which starts when it begins to wait for a head. [`Progress::until_overdue`] counts from the first byte of the head instead. A new
//! connection has no such extra time, so that clients that never send anything don't use up all connections.
//!
//! **A client may close its side after the request** (`nc -N` does), and still gets the response. hyper would take the
//! end of the stream for a disconnect, and drop the request. [`ClientStream`] holds the end back until the response is
//! complete. It does not if the handler waits for more of the request, or the response is an event stream, which has no
//! end: there it is a disconnect.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker, ready};

use axum::body::{Body, HttpBody};
use axum::http::header::CONTENT_TYPE;
use axum::response::Response;
use bytes::Bytes;
use hyper::Request;
use hyper::body::{Frame, Incoming, SizeHint};
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, sleep_until};

use crate::http::response::sse::EVENT_STREAM;
use crate::limits::ServeLimits;

/// What a connection is doing.
#[derive(Clone)]
pub(crate) struct Progress(Arc<Mutex<State>>);

struct State {
    /// When the last response was sent, or else when the connection began.
    idle_since: Instant,
    /// When data arrived first since the last response.
    first_byte: Option<Instant>,
    phase: Phase,
    /// Whether there was a response.
    is_used: bool,
    /// Set while the end of the stream is held back. Waking it makes hyper read on.
    reader: Option<Waker>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// A request is expected.
    Idle,
    /// The handler has not read the whole request.
    Receiving,
    /// The response is not complete.
    Responding,
    /// The response is an event stream.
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
            reader: None,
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
    pub(crate) fn new() -> Self {
        Self(Arc::new(Mutex::new(State::idle(false))))
    }

    /// Waits until the connection has been idle for too long, or the head of a request takes too long.
    ///
    /// A timer for each request would cost more than a look now and then. No new deadline can pass between two looks.
    pub(crate) async fn until_overdue(&self, limits: &ServeLimits) {
        loop {
            let now = Instant::now();
            let next_look = now + limits.head_time.min(limits.idle_time);
            let deadline = self.0.lock().deadline(limits).unwrap_or(next_look);
            if deadline <= now {
                return;
            }
            sleep_until(deadline.min(next_look)).await;
        }
    }

    /// Notes when the body of a request has arrived.
    pub(crate) fn of_request(&self, request: Request<Incoming>) -> Request<Body> {
        if request.body().is_end_stream() {
            self.0.lock().phase = Phase::Responding;
            return request.map(|_| Body::empty());
        }
        self.0.lock().phase = Phase::Receiving;
        request.map(|body| Body::new(Observed { body, progress: self.clone(), is_request: true }))
    }

    /// Notes when a response is complete.
    pub(crate) fn of_response(&self, response: Response) -> Response {
        let is_endless = response.headers().get(CONTENT_TYPE).is_some_and(|it| it == EVENT_STREAM);
        if is_endless {
            self.finish();
            self.0.lock().phase = Phase::Streaming;
        } else if response.body().size_hint().exact().is_some() {
            // hyper takes a body of known length as a whole.
            self.0.lock().phase = Phase::Flushing;
            return response;
        }
        response.map(|body| Body::new(Observed { body, progress: self.clone(), is_request: false }))
    }

    fn finish(&self) {
        let reader = std::mem::replace(&mut *self.0.lock(), State::idle(true)).reader;
        reader.into_iter().for_each(Waker::wake);
    }
}

/// A body whose end is noted.
struct Observed<B> {
    body: B,
    progress: Progress,
    is_request: bool,
}

impl<B: HttpBody<Data = Bytes> + Unpin> HttpBody for Observed<B> {
    type Data = Bytes;
    type Error = B::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, B::Error>>> {
        let polled = Pin::new(&mut self.body).poll_frame(context);
        match &polled {
            _ if !self.is_request => {}
            Poll::Pending if self.progress.0.lock().reader.is_some() => self.progress.finish(),
            Poll::Pending => {}
            Poll::Ready(frame) if frame.is_none() || self.body.is_end_stream() => {
                self.progress.0.lock().phase = Phase::Responding;
            }
            Poll::Ready(_) => {}
        }
        polled
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

impl<B> Drop for Observed<B> {
    fn drop(&mut self) {
        if !self.is_request {
            self.progress.0.lock().phase = Phase::Flushing;
        }
    }
}

/// The byte stream of a client.
pub(crate) struct ClientStream<S> {
    stream: S,
    progress: Progress,
}

impl<S> ClientStream<S> {
    pub(crate) const fn new(stream: S, progress: Progress) -> Self {
        Self { stream, progress }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for ClientStream<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        ready!(Pin::new(&mut self.stream).poll_read(context, buffer))?;
        let mut state = self.progress.0.lock();
        if buffer.filled().len() > before {
            state.first_byte.get_or_insert_with(Instant::now);
        } else if !matches!(state.phase, Phase::Idle | Phase::Streaming) {
            if state.phase == Phase::Receiving && state.reader.is_none() {
                // Polls the handler once more: what it still needs may have arrived just before the end.
                context.waker().wake_by_ref();
            }
            state.reader = Some(context.waker().clone());
            return Poll::Pending;
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for ClientStream<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(Pin::new(&mut self.stream).poll_flush(context))?;
        if self.progress.0.lock().phase == Phase::Flushing {
            self.progress.finish();
        }
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffers: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(context, buffers)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }
}
