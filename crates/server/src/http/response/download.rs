//! A long response that another thread produces. It looks complete to the client only if it is.
//!
//! The end travels in the same queue as the pieces. `http_body_util::Channel` has a second queue for the end, and loses
//! the last piece if both are sent after the reader has polled the first queue and before it polls the second.

use std::io;

use axum::body::Body;
use axum::response::Response;
use bytes::Bytes;
use futures_util::stream::{StreamExt, poll_fn};
use tokio::sync::mpsc;

/// Sends the pieces of a response. If it is dropped before [`Self::finish`], the response breaks off.
pub(crate) struct Download(mpsc::Sender<Option<Bytes>>);

/// The client has disconnected.
pub(crate) struct Disconnected;

impl Download {
    /// A download, and its response.
    pub(crate) fn new(media_type: &'static str) -> (Self, Response) {
        let (sender, mut queue) = mpsc::channel::<Option<Bytes>>(1);
        let pieces = poll_fn(move |context| {
            queue.poll_recv(context).map(|received| match received {
                Some(Some(piece)) => Some(Ok(piece)),
                // The sender has finished.
                Some(None) => None,
                None => Some(Err(io::Error::other("the response is incomplete"))),
            })
        });
        // Without `fuse`, a poll after the end would find the queue closed, and report an error.
        (Self(sender), super::uncached(media_type, Body::from_stream(pieces.fuse())))
    }

    /// Waits until the client has taken the piece before.
    pub(crate) async fn send(&self, piece: Bytes) -> Result<(), Disconnected> {
        self.0.send(Some(piece)).await.map_err(|_| Disconnected)
    }

    /// Ends the response as complete.
    pub(crate) async fn finish(self) {
        let _ = self.0.send(None).await;
    }
}

#[cfg(test)]
mod tests {
    use http_body_util::BodyExt;

    use super::*;

    async fn received(is_finished: bool) -> Option<Bytes> {
        let (download, response) = Download::new("text/plain");
        tokio::spawn(async move {
            for piece in ["one ", "two"] {
                assert!(download.send(piece.into()).await.is_ok());
            }
            if is_finished {
                download.finish().await;
            }
        });
        response.into_body().collect().await.ok().map(|body| body.to_bytes())
    }

    #[tokio::test]
    async fn a_download_has_all_its_pieces_or_breaks_off() {
        assert_eq!(received(true).await.unwrap(), "one two");
        assert_eq!(received(false).await, None);
    }
}
