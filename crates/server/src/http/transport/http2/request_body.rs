//! The bodies of HTTP/2 requests, in frames of any size.
//!
//! Some clients send a frame for each line of a bulk body. In h2 such a frame takes ten times its size, and thousands
//! arrive while the handler waits for the disk. So the connection collects all frames at once and joins them. The
//! client's window reopens only when the handler reads, which keeps the waiting bytes within
//! [`WINDOW_BYTES`](super::WINDOW_BYTES).

use std::collections::VecDeque;
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Waker};

use axum::body::{Body, HttpBody};
use axum::http::header::{CONTENT_LENGTH, EXPECT};
use axum::http::{HeaderValue, Request};
use bytes::Bytes;
use h2::{Reason, RecvStream};
use hyper::body::{Frame, SizeHint};
use parking_lot::Mutex;
use tokio::sync::oneshot;

/// Bytes up to which frames are joined. It is the size of the largest frame.
const PIECE_BYTES_MAX: usize = 16 << 10;

/// The bodies of one connection that are still arriving.
#[derive(Default)]
pub(super) struct RequestBodies(Vec<Weak<Mutex<Received>>>);

impl RequestBodies {
    /// Gives a request the body that its handler reads. If the client waits for `100 Continue`, the receiver tells when the
    /// handler first wants the body.
    pub(super) fn add(
        &mut self,
        request: Request<RecvStream>,
    ) -> (Request<Body>, Option<oneshot::Receiver<()>>) {
        if request.body().is_end_stream() {
            return (request.map(|_| Body::empty()), None);
        }
        let headers = request.headers();
        let left = headers.get(CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse().ok());
        let expectation = headers.get(EXPECT).map(HeaderValue::as_bytes);
        let waits = expectation.is_some_and(|text| text.eq_ignore_ascii_case(b"100-continue"));
        let (on_first_read, first_read) = waits.then(oneshot::channel).unzip();
        let request = request.map(|stream| {
            let received = Received { stream, pieces: VecDeque::new(), end: None, handler: None };
            let received = Arc::new(Mutex::new(received));
            self.0.push(Arc::downgrade(&received));
            Body::new(RequestBody { received, left, on_first_read })
        });
        (request, first_read)
    }

    /// Takes all frames out of h2. The connection calls this whenever h2 has run, so h2 needs no waker.
    pub(super) fn collect_frames(&mut self) {
        self.0.retain(|body| body.upgrade().is_some_and(|body| body.lock().collect_frames()));
    }
}

/// A body that is incomplete when the connection ends must not look complete.
impl Drop for RequestBodies {
    fn drop(&mut self) {
        for body in self.0.iter().filter_map(Weak::upgrade) {
            let mut body = body.lock();
            body.end = Some(Err(Reason::CANCEL.into()));
            body.wake_handler();
        }
    }
}

/// The part of a body that has arrived and was not read yet.
struct Received {
    stream: RecvStream,
    pieces: VecDeque<Vec<u8>>,
    end: Option<Result<(), h2::Error>>,
    handler: Option<Waker>,
}

impl Received {
    /// Returns whether more frames will follow.
    fn collect_frames(&mut self) -> bool {
        let mut context = Context::from_waker(Waker::noop());
        while self.end.is_none() {
            match self.stream.poll_data(&mut context) {
                Poll::Ready(Some(Ok(frame))) => self.append(&frame),
                Poll::Ready(Some(Err(error))) => self.end = Some(Err(error)),
                Poll::Ready(None) => self.end = Some(Ok(())),
                Poll::Pending => break,
            }
        }
        if self.end.is_some() || !self.pieces.is_empty() {
            self.wake_handler();
        }
        self.end.is_none()
    }

    fn append(&mut self, frame: &[u8]) {
        match self.pieces.back_mut() {
            Some(last) if last.len() + frame.len() <= PIECE_BYTES_MAX => {
                last.extend_from_slice(frame)
            }
            _ if frame.is_empty() => {}
            _ => self.pieces.push_back(frame.to_vec()),
        }
    }

    fn wake_handler(&mut self) {
        if let Some(handler) = self.handler.take() {
            handler.wake();
        }
    }
}

/// A body as its handler sees it.
struct RequestBody {
    received: Arc<Mutex<Received>>,
    /// The bytes that the handler has not read, if the request states its length.
    left: Option<u64>,
    on_first_read: Option<oneshot::Sender<()>>,
}

impl HttpBody for RequestBody {
    type Data = Bytes;
    type Error = h2::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, h2::Error>>> {
        let Self { received, left, on_first_read } = self.get_mut();
        if let Some(sender) = on_first_read.take() {
            // Without a receiver, the client has cancelled the request.
            let _ = sender.send(());
        }
        let mut received = received.lock();
        if let Some(piece) = received.pieces.pop_front() {
            received.stream.flow_control().release_capacity(piece.len())?;
            *left = left.map(|left| left.saturating_sub(piece.len() as u64));
            return Poll::Ready(Some(Ok(Frame::data(piece.into()))));
        }
        if let Some(end) = &mut received.end {
            std::mem::replace(end, Ok(()))?;
            return Poll::Ready(None);
        }
        received.handler = Some(context.waker().clone());
        Poll::Pending
    }

    fn size_hint(&self) -> SizeHint {
        self.left.map(SizeHint::with_exact).unwrap_or_default()
    }
}
