//! The byte stream between a client and hyper. The stream tells the [`Progress`] when a head is incomplete, and when a response is sent.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use crate::http::transport::http1::progress::Progress;

/// A response of up to this size is copied into one piece, because `send` costs the kernel less than `writev`.
const JOINED_BYTES_MAX: usize = 1 << 10;

/// The byte stream of a client.
pub(super) struct ClientStream<S> {
    stream: S,
    progress: Arc<Progress>,
    /// Whether bytes have arrived that `progress` has not heard of.
    has_unreported_bytes: bool,
}

impl<S> ClientStream<S> {
    pub(super) const fn new(stream: S, progress: Arc<Progress>) -> Self {
        Self { stream, progress, has_unreported_bytes: false }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for ClientStream<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        let read = Pin::new(&mut self.stream).poll_read(context, buffer);
        self.has_unreported_bytes |= buffer.filled().len() > before;
        // Nearly every head arrives at once, and hyper then does not read again before it answers. So the time of the first
        // byte is needed only if hyper has to wait for more.
        if read.is_pending() && std::mem::take(&mut self.has_unreported_bytes) {
            self.progress.received();
        }
        read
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
        if self.progress.flushed() {
            self.has_unreported_bytes = false;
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
