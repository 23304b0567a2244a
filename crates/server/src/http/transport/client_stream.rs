//! The connection of a client as hyper sees it, with two rules that hyper does not have.
//!
//! **A connection may be idle for longer than a request head may take.** Load balancers keep connections open, often for
//! 60 s. If the node closed one of them first, the balancer's next request would fail with a 502. hyper has one timer,
//! which starts when it begins to wait for a head. [`HeadTimer`] counts from the first byte of the head instead. A new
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
use std::time::{Duration, Instant};

use axum::body::{Body, HttpBody};
use axum::http::header::CONTENT_TYPE;
use axum::response::Response;
use bytes::Bytes;
use hyper::Request;
use hyper::body::{Frame, Incoming, SizeHint};
use hyper::rt::{Sleep, Timer};
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use crate::http::response::sse::EVENT_STREAM;
use crate::limits::ServeLimits;

/// What a connection is doing.
#[derive(Clone, Default)]
pub(crate) struct Progress(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    /// When data arrived first since the last response.
    first_byte: Option<Instant>,
    phase: Phase,
    /// Whether there was a response.
    is_used: bool,
    /// Set while the end of the stream is held back. Waking it makes hyper read on.
    reader: Option<Waker>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Phase {
    /// A request is expected.
    #[default]
    Idle,
    /// The handler has not read the whole request.
    Receiving,
    /// The response is not complete.
    Responding,
    /// hyper has the complete response, and may not have sent all of it.
    Flushing,
}

impl Progress {
    /// Notes when the body of a request has arrived.
    pub(crate) fn of_request(&self, request: Request<Incoming>) -> Request<Body> {
        if request.body().is_end_stream() {
            self.0.lock().phase = Phase::Responding;
            return request.map(Body::new);
        }
        self.0.lock().phase = Phase::Receiving;
        request.map(|body| Body::new(Observed { body, progress: self.clone(), is_request: true }))
    }

    /// Notes when a response is complete.
    pub(crate) fn of_response(&self, response: Response) -> Response {
        let is_endless = response.headers().get(CONTENT_TYPE).is_some_and(|it| it == EVENT_STREAM);
        if is_endless {
            self.finish();
            return response;
        }
        // hyper takes a body of known length as a whole.
        if response.body().size_hint().exact().is_some() {
            self.0.lock().phase = Phase::Flushing;
            return response;
        }
        response.map(|body| Body::new(Observed { body, progress: self.clone(), is_request: false }))
    }

    fn finish(&self) {
        let used = State { is_used: true, ..State::default() };
        let reader = std::mem::replace(&mut *self.0.lock(), used).reader;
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
        } else if state.phase != Phase::Idle {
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

/// The timer for the head of a request, in place of hyper's deadline.
pub(crate) struct HeadTimer {
    progress: Progress,
    idle_time: Duration,
    head_time: Duration,
}

impl HeadTimer {
    pub(crate) const fn new(limits: &ServeLimits, progress: Progress) -> Self {
        Self { progress, idle_time: limits.idle_time, head_time: limits.head_time }
    }
}

impl Timer for HeadTimer {
    fn sleep(&self, _duration: Duration) -> Pin<Box<dyn Sleep>> {
        let is_used = self.progress.0.lock().is_used;
        let time = if is_used { self.idle_time } else { self.head_time };
        let sleep = Box::pin(tokio::time::sleep(time));
        let (progress, head_time) = (self.progress.clone(), self.head_time);
        Box::pin(HeadSleep { sleep, progress, head_time, is_in_head: false })
    }

    fn sleep_until(&self, _deadline: Instant) -> Pin<Box<dyn Sleep>> {
        self.sleep(Duration::ZERO)
    }
}

/// Ends when the connection has been idle for too long, or the head takes too long.
struct HeadSleep {
    sleep: Pin<Box<tokio::time::Sleep>>,
    progress: Progress,
    head_time: Duration,
    is_in_head: bool,
}

impl Sleep for HeadSleep {}

impl Future for HeadSleep {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        let first_byte = self.progress.0.lock().first_byte;
        if let Some(first_byte) = first_byte.filter(|_| !self.is_in_head) {
            let deadline = first_byte + self.head_time;
            self.is_in_head = true;
            self.sleep.as_mut().reset(deadline.into());
        }
        self.sleep.as_mut().poll(context)
    }
}
