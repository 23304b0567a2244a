//! The connection of a client as hyper sees it, with two rules that hyper does not have.
//!
//! **A connection may be idle for longer than a request head may take.** Load balancers keep connections open, often for
//! 60 s. If the node closed one of them first, the balancer's next request would fail with a 502. hyper has one timer,
//! which starts when it begins to wait for a head. [`Progress::until_overdue`] counts from the first byte of the head instead. A new
//! connection has no such extra time, so that clients that never send anything don't use up all connections.
//!
//! **A client may close its side after the request** (`nc -N` does), and still gets the response. So hyper is set up not
//! to read while it responds, which also saves a new read buffer for each request. An event stream has no end, though.
//! During one, [`ClientStream`] watches the client's side, and takes its end for a disconnect.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use axum::body::{Body, HttpBody};
use axum::http::header::CONTENT_TYPE;
use axum::response::Response;
use bytes::Bytes;
use hyper::body::{Frame, SizeHint};
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, sleep_until};

use crate::http::response::sse::EVENT_STREAM;
use crate::limits::ServeLimits;

/// A response of up to this size is copied into one piece, because `send` costs the kernel less than `writev`.
const JOINED_BYTES_MAX: usize = 1 << 10;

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
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// A request is expected.
    Idle,
    /// The response is not complete.
    Responding,
    /// The response is an event stream.
    Streaming,
    /// hyper has the complete response, and may not have sent all of it.
    Flushing,
}

impl State {
    fn idle(is_used: bool) -> Self {
        Self { idle_since: Instant::now(), first_byte: None, phase: Phase::Idle, is_used }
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
    /// A timer for each request would cost more than a poll now and then. No new deadline can pass between two polls.
    pub(crate) async fn until_overdue(&self, limits: &ServeLimits) {
        loop {
            let now = Instant::now();
            let next_poll = now + limits.head_time.min(limits.idle_time);
            let deadline = self.0.lock().deadline(limits).unwrap_or(next_poll);
            if deadline <= now {
                return;
            }
            sleep_until(deadline.min(next_poll)).await;
        }
    }

    /// Notes that the head of a request has arrived.
    pub(crate) fn begin_request(&self) {
        self.0.lock().phase = Phase::Responding;
    }

    /// Notes when a response is complete.
    pub(crate) fn of_response(&self, response: Response) -> Response {
        let is_endless =
            response.headers().get(CONTENT_TYPE).is_some_and(|media| media == EVENT_STREAM);
        if is_endless {
            self.0.lock().phase = Phase::Streaming;
        } else if response.body().size_hint().exact().is_some() {
            // hyper takes a body of known length as a whole.
            self.0.lock().phase = Phase::Flushing;
            return response;
        }
        response.map(|body| Body::new(Observed { body, progress: self.clone() }))
    }

    /// Notes that all that hyper has written is sent, and returns the phase that follows.
    fn flushed(&self) -> Phase {
        let mut state = self.0.lock();
        if state.phase == Phase::Flushing {
            *state = State::idle(true);
        }
        state.phase
    }
}

/// The body of a response, whose end is noted.
struct Observed {
    body: Body,
    progress: Progress,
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
        self.progress.0.lock().phase = Phase::Flushing;
    }
}

/// The byte stream of a client.
pub(crate) struct ClientStream<S> {
    stream: S,
    progress: Progress,
    /// The first byte of a request that the client has sent during an event stream.
    early_byte: Option<u8>,
}

impl<S: AsyncRead + Unpin> ClientStream<S> {
    pub(crate) const fn new(stream: S, progress: Progress) -> Self {
        Self { stream, progress, early_byte: None }
    }

    /// Fails if the client has closed its side. Otherwise the task is woken when the client does so.
    fn watch_for_disconnect(&mut self, context: &mut Context<'_>) -> io::Result<()> {
        if self.early_byte.is_some() {
            return Ok(());
        }
        let mut byte = [0];
        let mut buffer = ReadBuf::new(&mut byte);
        if Pin::new(&mut self.stream).poll_read(context, &mut buffer)?.is_ready() {
            self.early_byte = Some(*buffer.filled().first().ok_or(io::ErrorKind::UnexpectedEof)?);
        }
        Ok(())
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for ClientStream<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        match self.early_byte.take() {
            Some(byte) => buffer.put_slice(&[byte]),
            None => ready!(Pin::new(&mut self.stream).poll_read(context, buffer))?,
        }
        if buffer.filled().len() > before {
            self.progress.0.lock().first_byte.get_or_insert_with(Instant::now);
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> AsyncWrite for ClientStream<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    /// hyper calls this whenever the task of the connection runs and no write is blocked.
    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(Pin::new(&mut self.stream).poll_flush(context))?;
        if self.progress.flushed() == Phase::Streaming {
            self.watch_for_disconnect(context)?;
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
        let stream = Pin::new(&mut self.stream);
        let length = buffers.iter().map(|buffer| buffer.len()).sum();
        if length > JOINED_BYTES_MAX {
            return stream.poll_write_vectored(context, buffers);
        }
        let mut joined = Vec::with_capacity(length);
        buffers.iter().for_each(|buffer| joined.extend_from_slice(buffer));
        stream.poll_write(context, &joined)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex};

    use super::*;

    /// The client's end and the node's end of a connection whose response has begun.
    fn responding(phase: Phase) -> (DuplexStream, ClientStream<DuplexStream>) {
        let (client, node) = duplex(64);
        let progress = Progress::new();
        progress.0.lock().phase = phase;
        (client, ClientStream::new(node, progress))
    }

    #[tokio::test]
    async fn the_end_of_the_clients_side_is_a_disconnect_only_during_an_event_stream() {
        for (phase, is_disconnect) in [(Phase::Responding, false), (Phase::Streaming, true)] {
            let (mut client, mut node) = responding(phase);
            node.flush().await.unwrap();
            client.shutdown().await.unwrap();
            assert_eq!(node.flush().await.is_err(), is_disconnect);
        }
    }

    #[tokio::test]
    async fn a_request_that_arrives_during_an_event_stream_stays_whole() {
        let (mut client, mut node) = responding(Phase::Streaming);
        client.write_all(b"GET /").await.unwrap();
        client.shutdown().await.unwrap();
        node.flush().await.unwrap();
        node.flush().await.unwrap();
        let mut request = String::new();
        node.read_to_string(&mut request).await.unwrap();
        assert_eq!(request, "GET /");
    }
}
