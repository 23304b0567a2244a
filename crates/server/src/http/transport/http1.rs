//! HTTP/1. hyper serves the requests of a connection, until the response to one of them is an [event stream](EventStream).

use std::sync::Arc;

use axum::body::{Body, HttpBody};
use futures_util::FutureExt;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::watch;

use crate::http::limits::HEAD_BYTES_MAX;
use crate::http::transport::http1::client_stream::ClientStream;
use crate::http::transport::http1::event_stream::EventStream;
use crate::http::transport::http1::progress::Progress;
use crate::http::transport::{Arrival, Port, serve_until_close, until_close, with_write_timeout};
use crate::presence::Presence;
use crate::seldom::Seldom;

mod client_stream;
mod event_stream;
mod progress;

/// Serves a connection on any byte stream.
pub(crate) async fn serve(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    arrival: Arrival,
    presence: &Presence,
    port: &Port,
    stopped: watch::Receiver<()>,
) {
    let progress = Progress::new();
    port.idle.add(&progress);
    let stall_time = port.router.api.limits.stall_time;
    let mut stream = with_write_timeout(ClientStream::new(stream, progress.clone()), stall_time);
    // The box is freed when an event stream begins.
    let requests = answer_requests(&mut stream, &progress, arrival, presence, port, stopped);
    if let Some(events) = Box::pin(requests).await
        && let Err(error) = events.send(&mut stream).await
    {
        tracing::debug!(%error, "the event stream ended early");
    }
}

/// Answers requests until the connection ends, or until the head of an event stream is sent.
async fn answer_requests(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    progress: &Arc<Progress>,
    arrival: Arrival,
    presence: &Presence,
    port: &Port,
    mut stopped: watch::Receiver<()>,
) -> Option<EventStream> {
    let router = &port.router;
    let until_overdue = || progress.until_overdue(&router.api.limits);
    let should_close = Seldom::new(async {
        tokio::select! {
            biased;
            () = until_close(arrival.age_max, &mut stopped) => {}
            () = progress.until_it_must_give_way() => {}
            () = until_overdue() => tracing::debug!("the client sent no request in time"),
        }
    });
    let service = service_fn(move |request: hyper::Request<Incoming>| {
        progress.begin_request();
        let version = request.version();
        let request =
            request.map(|body| if body.is_end_stream() { Body::empty() } else { Body::new(body) });
        let answer = router.answer(request, arrival.address, presence);
        answer.map(move |response| Ok::<_, !>(progress.of_response(response, version)))
    });
    // With `half_close`, a client may close its side after the request, as `nc -N` does, and still gets the response.
    // hyper then does not read while it responds, which also saves a new read buffer for each request.
    // Don't enable `pipeline_flush`: with it, hyper holds back a response while it has unread
    // bytes, and so drops the response to a rejected body.
    let connection = http1::Builder::new()
        .header_read_timeout(None)
        .half_close(true)
        .max_buf_size(HEAD_BYTES_MAX)
        .serve_connection(TokioIo::new(stream), service);
    let graceful_shutdown = http1::Connection::graceful_shutdown;
    tokio::select! {
        biased;
        () = serve_until_close(connection, graceful_shutdown, should_close, until_overdue()) => None,
        events = progress.event_stream() => Some(events),
    }
}
