//! Unread request bodies: reads them before an error response, so that the client gets to see it.
//!
//! hyper closes the connection if the request body was not read to its end. If the client is still
//! sending then, its operating system discards the response together with the connection. So before
//! an error response, the rest of a short body is read and discarded.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use axum::body::Body;
use axum::extract::Request;
use axum::http::header::{CONNECTION, EXPECT};
use axum::http::{HeaderValue, StatusCode, Version};
use axum::response::Response;
use bytes::Bytes;
use http_body_util::BodyExt;
use hyper::body::{Frame, SizeHint};
use parking_lot::Mutex;
use tokio::time::timeout;

use crate::http::limits::{LEFTOVER_BYTES_MAX, LEFTOVER_TIME, REFUSED_BYTES_MAX, REFUSED_TIME};

/// Recovers the request body from a handler.
#[derive(Default)]
pub(crate) struct UnreadBody(Option<(Returned, Version)>);

type Returned = Arc<Mutex<Option<Body>>>;

/// A body that returns itself when the handler drops it.
struct TrackedBody {
    body: Body,
    returned: Returned,
}

impl UnreadBody {
    /// Wraps the body of `request`.
    pub(crate) fn of(request: Request) -> (Request, Self) {
        // A client that waits for `100 Continue` sends nothing until the handler reads the body.
        let is_sent = !request.headers().contains_key(EXPECT);
        if hyper::body::Body::is_end_stream(request.body()) || !is_sent {
            return (request, Self(None));
        }
        let returned = Returned::default();
        let (parts, body) = request.into_parts();
        let tracked = Body::new(TrackedBody { body, returned: returned.clone() });
        let unread = Self(Some((returned, parts.version)));
        (Request::from_parts(parts, tracked), unread)
    }

    /// Reads and discards the rest of the body, within bounds. Beyond them hyper closes a connection of HTTP/1, and the
    /// response says so. Otherwise the client would lose its next request.
    pub(crate) async fn discard(self, response: &mut Response) {
        let Some((slot, version)) = self.0 else { return };
        let Some(body) = slot.lock().take() else { return };
        let (bytes_max, time) = match response.status() {
            StatusCode::SERVICE_UNAVAILABLE => (REFUSED_BYTES_MAX, REFUSED_TIME),
            _ => (LEFTOVER_BYTES_MAX, LEFTOVER_TIME),
        };
        let is_read = timeout(time, read_to_end(body, bytes_max)).await.unwrap_or(false);
        if !is_read && version < Version::HTTP_2 {
            response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
        }
    }
}

/// Returns false if the body has more than `left` bytes.
async fn read_to_end(mut body: Body, mut left: u64) -> bool {
    if hyper::body::Body::size_hint(&body).lower() > left {
        return false;
    }
    while let Some(Ok(frame)) = body.frame().await {
        let bytes = frame.data_ref().map_or(0, Bytes::len) as u64;
        let Some(rest) = left.checked_sub(bytes) else { return false };
        left = rest;
    }
    true
}

impl hyper::body::Body for TrackedBody {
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

impl Drop for TrackedBody {
    fn drop(&mut self) {
        *self.returned.lock() = Some(std::mem::take(&mut self.body));
    }
}
