//! Sends an HTTP/2 response as fast as the client's flow control allows.
//!
//! A client can pause one response while it still reads the socket and answers pings. Such a response is cancelled after
//! a time, because it holds memory, and perhaps one of the few slots for exports. The connection stays open.

use std::future::poll_fn;
use std::time::Duration;

use axum::body::{Body, HttpBody};
use axum::http::header::{CONNECTION, CONTENT_LENGTH, CONTENT_TYPE, DATE};
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::Response;
use bytes::Bytes;
use h2::server::SendResponse;
use h2::{Reason, SendStream};
use http_body_util::BodyExt;
use jiff::Timestamp;
use jiff::fmt::rfc2822::DateTimePrinter;
use tokio::sync::oneshot;

use crate::http::request::pace::Pace;
use crate::http::response::sse::EVENT_STREAM;
use crate::http::transport::http2::SEND_BYTES_MAX;
use crate::http::transport::http2::activity::OpenRequest;

/// Waits for the handler's response and sends it. Drops the handler if the client cancels the request.
///
/// A client that waits for `100 Continue` gets it at the handler's `first_read` of the body.
pub(super) async fn send(
    answer: impl Future<Output = Response>,
    first_read: Option<oneshot::Receiver<()>>,
    mut to: SendResponse<Bytes>,
    mut request: OpenRequest,
    stall_time: Duration,
) -> Result<(), h2::Error> {
    let response = tokio::select! {
        biased;
        response = answer => response,
        reason = until_reset(&mut to, first_read) => return Err(reason?.into()),
    };
    let (mut head, body) = response.into_parts();
    if head.headers.get(CONTENT_TYPE).is_some_and(|media| media == EVENT_STREAM) {
        request.note_event_stream();
    }
    complete_headers(&mut head.headers, &body);
    let is_empty = body.is_end_stream();
    let stream = to.send_response(Response::from_parts(head, ()), is_empty)?;
    if is_empty { Ok(()) } else { send_body(body, stream, Pace::new(stall_time)).await }
}

/// Waits until the client cancels its request, and sends `100 Continue` meanwhile if that is due.
async fn until_reset(
    to: &mut SendResponse<Bytes>,
    first_read: Option<oneshot::Receiver<()>>,
) -> Result<Reason, h2::Error> {
    if let Some(first_read) = first_read {
        tokio::select! {
            Ok(()) = first_read => {}
            reason = poll_fn(|context| to.poll_reset(context)) => return reason,
        }
        let mut interim = Response::new(());
        *interim.status_mut() = StatusCode::CONTINUE;
        to.send_informational(interim)?;
    }
    poll_fn(|context| to.poll_reset(context)).await
}

fn complete_headers(headers: &mut HeaderMap, body: &Body) {
    // HTTP/2 forbids this header.
    headers.remove(CONNECTION);
    if let Some(length @ 1..) = body.size_hint().exact() {
        headers.insert(CONTENT_LENGTH, length.into());
    }
    if let Ok(date) = DateTimePrinter::new().timestamp_to_rfc9110_string(&Timestamp::now()) {
        headers.insert(DATE, HeaderValue::try_from(date).expect("a date is printable ASCII"));
    }
}

async fn send_body(
    mut body: Body,
    mut to: SendStream<Bytes>,
    mut pace: Pace,
) -> Result<(), h2::Error> {
    loop {
        let frame = tokio::select! {
            biased;
            frame = body.frame() => frame,
            reason = poll_fn(|context| to.poll_reset(context)) => return Err(reason?.into()),
        };
        let mut bytes = match frame {
            Some(Ok(frame)) => frame.into_data().unwrap_or_default(),
            Some(Err(_)) => return Err(reset(to, Reason::INTERNAL_ERROR)),
            None => return to.send_data(Bytes::new(), true),
        };
        while !bytes.is_empty() {
            let Some(granted) = pace.wait_for(reserve(&mut to, bytes.len())).await else {
                return Err(reset(to, Reason::CANCEL));
            };
            let piece = bytes.split_to(granted?);
            pace.received(piece.len());
            if bytes.is_empty() && body.is_end_stream() {
                return to.send_data(piece, true);
            }
            to.send_data(piece, false)?;
        }
    }
}

/// Waits until some of the `wanted` bytes can be sent, and returns how many.
async fn reserve(stream: &mut SendStream<Bytes>, wanted: usize) -> Result<usize, h2::Error> {
    stream.reserve_capacity(wanted.min(SEND_BYTES_MAX));
    while stream.capacity() == 0 {
        poll_fn(|context| stream.poll_capacity(context)).await.ok_or(Reason::STREAM_CLOSED)??;
    }
    Ok(stream.capacity().min(wanted))
}

/// Tells the client that the response is incomplete.
fn reset(mut stream: SendStream<Bytes>, reason: Reason) -> h2::Error {
    stream.send_reset(reason);
    reason.into()
}
