//! Unread request bodies: reads them before the response, so that the client gets to see it and keeps its connection.
//!
//! hyper closes the connection if the request body was not read to its end. If the client is still
//! sending then, its operating system discards the response together with the connection. So before
//! a response, the rest of a short body is read and discarded.

use axum::body::{Body, HttpBody};
use axum::http::header::{CONNECTION, EXPECT};
use axum::http::request::Parts;
use axum::http::{HeaderValue, StatusCode, Version};
use axum::response::Response;
use bytes::Bytes;
use http_body_util::BodyExt;
use tokio::time::timeout;

use crate::http::limits::{LEFTOVER_BYTES_MAX, LEFTOVER_TIME, REFUSED_BYTES_MAX, REFUSED_TIME};

/// Whether a response has to wait for [`discard`]. HTTP/2 keeps its connection anyway, but some clients show an error
/// response only if they could finish their upload.
pub(crate) fn is_left(request: &Parts, body: &Body, response: &Response) -> bool {
    !body.is_end_stream()
        && (request.version < Version::HTTP_2 || response.status().as_u16() >= 400)
}

/// Reads and discards the rest of the body, within bounds. Beyond them hyper closes a connection of HTTP/1, and the
/// response says so. Otherwise the client would lose its next request.
pub(crate) async fn discard(request: &Parts, body: &mut Body, response: &mut Response) {
    let (bytes_max, time) = match response.status() {
        StatusCode::SERVICE_UNAVAILABLE => (REFUSED_BYTES_MAX, REFUSED_TIME),
        _ => (LEFTOVER_BYTES_MAX, LEFTOVER_TIME),
    };
    // A client that waits for `100 Continue` sends nothing until the body is read, and is spared the upload.
    let is_read = !request.headers.contains_key(EXPECT)
        && timeout(time, read_to_end(body, bytes_max)).await.unwrap_or(false);
    if !is_read && request.version < Version::HTTP_2 {
        response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    }
}

/// Returns false if the body has more than `left` bytes.
async fn read_to_end(body: &mut Body, mut left: u64) -> bool {
    if body.size_hint().lower() > left {
        return false;
    }
    while let Some(Ok(frame)) = body.frame().await {
        let bytes = frame.data_ref().map_or(0, Bytes::len) as u64;
        let Some(rest) = left.checked_sub(bytes) else { return false };
        left = rest;
    }
    true
}
