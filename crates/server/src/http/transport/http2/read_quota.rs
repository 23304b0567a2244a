//! Limits how much h2 reads at once. Otherwise it would read until the socket is empty, and small frames would fill the
//! memory before [`request_body`](super::request_body) can collect them.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, ReadBuf};

/// Bytes that h2 reads before the frames are collected. Then the task of the connection yields. A frame with data has at
/// least 10 bytes and takes about 256 in h2, so the frames of one quota take up to 420 KB.
const QUOTA_BYTES: usize = 16 << 10;

/// How many bytes a connection may still read.
pub(super) struct ReadQuota(Arc<AtomicUsize>);

impl ReadQuota {
    pub(super) fn new() -> Self {
        Self(Arc::new(AtomicUsize::new(QUOTA_BYTES)))
    }

    pub(super) fn renew(&self) {
        self.0.store(QUOTA_BYTES, Ordering::Relaxed);
    }

    /// Applies the quota to a stream.
    pub(super) fn limit<S>(&self, stream: S) -> Limited<S> {
        Limited { stream, left: self.0.clone() }
    }
}

/// A stream whose reads use up a quota.
pub(super) struct Limited<S> {
    stream: S,
    left: Arc<AtomicUsize>,
}

impl<S: AsyncRead + Unpin> AsyncRead for Limited<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let left = self.left.load(Ordering::Relaxed);
        if left == 0 {
            context.waker().wake_by_ref();
            return Poll::Pending;
        }
        let mut limited = (&mut self.stream).take(left as u64);
        ready!(Pin::new(&mut limited).poll_read(context, buffer))?;
        let left = limited.limit() as usize;
        self.left.store(left, Ordering::Relaxed);
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Limited<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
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

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::task::Waker;

    use super::*;

    #[test]
    fn reading_pauses_until_the_quota_is_renewed() {
        let quota = ReadQuota::new();
        let mut stream = quota.limit(&[0; 3 * QUOTA_BYTES][..]);
        let mut context = Context::from_waker(Waker::noop());
        let mut read = Vec::new();
        for round in 1..=2 {
            assert!(pin!(stream.read_to_end(&mut read)).poll(&mut context).is_pending());
            assert_eq!(read.len(), round * QUOTA_BYTES);
            quota.renew();
        }
    }
}
