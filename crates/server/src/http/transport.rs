//! HTTP connections, and their limits.
//!
//! A connection is closed without a response if it is idle for too long, or if the head of a request takes too long: see
//! [`http1`] and [`http2`]. An [`idle`] connection also gives way to a new one if the node has no room for both.
//!
//! The TLS handshake runs in the task of its connection, so a slow one delays no other. It counts towards the
//! limit of open connections.

use std::fmt::Display;
use std::net::{IpAddr, SocketAddr};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::http::HeaderName;
use likewise_access::reload::Reloaded;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::time::timeout;
use tokio_io_timeout::TimeoutStream;

use crate::api::Api;
use crate::http::response::error::{ApiError, PROBLEM_JSON};
use crate::http::router::{NODE_HEADER, Router};
use crate::http::transport::idle::IdleConnections;
use crate::metrics::Shed;
use crate::metrics::open::OpenGuard;
use crate::presence::{Presence, SharedSocket};
use crate::tls::Identity;
use crate::{listener, readers, tls};

pub(crate) mod http1;
mod http2;
mod idle;
pub(super) mod one_request;

/// The divisor for the jitter of the maximum age: a connection may live up to a quarter longer.
const AGE_JITTER_PART: f64 = 4.0;

/// What the connections of the HTTP port share.
pub(crate) struct Port {
    pub(crate) router: Router,
    idle: IdleConnections,
    queues: http2::Queues,
}

impl Port {
    pub(crate) fn new(router: Router) -> Self {
        Self { router, idle: IdleConnections::default(), queues: http2::Queues::default() }
    }
}

/// Serves `router` on `listener` until `shutdown` completes, then finishes the requests in flight within a time limit.
pub(crate) async fn accept(
    listener: TcpListener,
    router: Router,
    shutdown: impl Future<Output = ()>,
) {
    let port = Arc::new(Port::new(router));
    let router = &port.router;
    let api = &router.api;
    let too_many: Arc<str> = too_many_connections(api).into();
    let (stop, stopped) = watch::channel(());
    let admit = |stream, peer: SocketAddr| {
        let number = api.metrics.connections_accepted.inc();
        let age_max = router.middleware.connection_age_max.map(|age| age + jitter(age, number));
        let arrival = Arrival { address: peer.ip(), age_max };
        serve(stream, arrival, port.clone(), stopped.clone())
    };
    let reject = |stream| {
        api.metrics.connections_accepted.inc();
        api.metrics.count_shed(Shed::Connections);
        let response = too_many.clone();
        // With TLS a 503 would need a handshake first, so the connection is just closed.
        let is_plain = api.tls.is_none();
        async move { if is_plain { listener::close(stream, response.as_bytes()).await } else { Ok(()) } }
    };
    let shutdown = async move {
        shutdown.await;
        drop(stop);
    };
    let has_room = |open| open < api.limits.connections_max;
    let make_room = |idle_time| {
        let has_closed = port.idle.close_one(idle_time);
        api.metrics.connections_replaced.inc_by(has_closed.into());
        has_closed
    };
    let left = tokio::select! {
        left = listener::accept(listener, api, admit, reject, has_room, make_room, shutdown) => left,
        never = readers::close_idle_for_likes(api, make_room) => match never {},
        never = readers::return_memory(api, || port.idle.forget_closed()) => match never {},
    };
    if left > 0 {
        tracing::warn!(left, "dropped requests that did not finish before the shutdown timeout");
    }
}

/// The origin of a connection, and its settings.
#[derive(Clone, Copy)]
pub(crate) struct Arrival {
    pub(crate) address: IpAddr,
    pub(crate) age_max: Option<Duration>,
}

/// Serves one connection until it ends, or until `stopped` and the request in flight is finished.
async fn serve(stream: TcpStream, arrival: Arrival, port: Arc<Port>, stopped: watch::Receiver<()>) {
    let api = &port.router.api;
    let _open = OpenGuard::new(&api.metrics.connections);
    readers::note_arrival(api);
    // Responses are written at once, so Nagle's algorithm would only delay them.
    if let Err(error) = stream.set_nodelay(true) {
        tracing::debug!(%error, "the connection closed before the first request");
        return;
    }
    let stream = SharedSocket::new(stream);
    match api.tls.clone() {
        None => {
            let presence = stream.presence();
            http1::serve(stream, arrival, &presence, &port, stopped).await;
        }
        // The TLS state is large. Boxing it keeps the futures of plain connections small.
        Some(tls) => Box::pin(serve_tls(stream, tls, arrival, &port, stopped)).await,
    }
}

/// Performs the TLS handshake, then serves the connection.
async fn serve_tls(
    stream: SharedSocket,
    tls: Reloaded<Identity>,
    arrival: Arrival,
    port: &Arc<Port>,
    mut stopped: watch::Receiver<()>,
) {
    let api = &port.router.api;
    let presence = stream.presence();
    let handshake = tls::handshake(stream, tls.now().config.clone(), api.limits.handshake_time);
    let result = tokio::select! {
        result = handshake => result,
        // There is no request yet that could be lost.
        _ = stopped.changed() => return,
    };
    match result {
        Ok(stream) if stream.get_ref().1.alpn_protocol() == Some(tls::HTTP_2) => {
            let answer = |request: hyper::Request<Body>| {
                let port = port.clone();
                let is_cancelled = request.extensions().get::<http2::Cancelled>().is_some();
                let presence = if is_cancelled { Presence::Cancelled } else { presence.clone() };
                async move { port.router.answer(request, arrival.address, &presence).await }
            };
            let Port { idle, queues, .. } = &**port;
            let shared =
                http2::Shared { limits: &api.limits, idle, overload: &api.overload, queues };
            http2::serve(stream, arrival.age_max, answer, shared, stopped).await;
        }
        Ok(stream) => http1::serve(stream, arrival, &presence, port, stopped).await,
        Err(error) => {
            api.metrics.tls_handshakes_failed.inc();
            tracing::debug!(client = %arrival.address, %error, "TLS handshake failed");
        }
    }
}

/// Serves a connection of either version of HTTP until it ends, or until it should close and the requests in flight are
/// finished. While those requests finish, the connection is dropped as soon as `is_overdue` completes.
pub(crate) async fn serve_until_close<C: Future<Output = Result<(), impl Display>>>(
    connection: C,
    graceful_shutdown: fn(Pin<&mut C>),
    should_close: impl Future<Output = ()>,
    is_overdue: impl Future<Output = ()>,
) {
    let mut connection = pin!(connection);
    let result = tokio::select! {
        biased;
        result = connection.as_mut() => result,
        () = should_close => {
            graceful_shutdown(connection.as_mut());
            tokio::select! {
                biased;
                result = connection => result,
                () = is_overdue => Ok(()),
            }
        }
    };
    if let Err(error) = result {
        tracing::debug!(%error, "the connection closed early");
    }
}

/// Waits until the connection should close after the request in flight: when the server stops, or
/// when the connection reaches its maximum age.
pub(crate) async fn until_close(age_max: Option<Duration>, stopped: &mut watch::Receiver<()>) {
    let Some(age) = age_max else {
        // The sender never sends a value. Dropping it ends the wait.
        let _ = stopped.changed().await;
        return;
    };
    let _ = timeout(age, stopped.changed()).await;
}

/// How much longer than `age` connection `number` may live. Without jitter, connections that were opened together would
/// also close and reconnect together. Multiples of the golden ratio spread evenly for any number of connections.
fn jitter(age: Duration, number: u64) -> Duration {
    const GOLDEN: u64 = 0x9e37_79b9_7f4a_7c15;
    let share = number.wrapping_mul(GOLDEN) >> 48;
    age.mul_f64(share as f64 / f64::from(1u32 << 16) / AGE_JITTER_PART)
}

/// Limits how long a write may be blocked, so that a client that reads no response can't keep its connection and the
/// memory of its response. Idle connections are not affected.
pub(crate) fn with_write_timeout<S: AsyncRead + AsyncWrite>(
    stream: S,
    limit: Duration,
) -> Pin<Box<TimeoutStream<S>>> {
    let mut stream = TimeoutStream::new(stream);
    stream.set_write_timeout(Some(limit));
    Box::pin(stream)
}

/// The complete response for connections beyond the limit.
fn too_many_connections(api: &Api) -> String {
    let error = ApiError::TooMany { what: "connections", max: api.limits.connections_max };
    let body = serde_json::to_string(&error.document()).expect("problems serialize to JSON");
    let node: &HeaderName = &NODE_HEADER;
    let name = api.node_header.to_str().expect("the header is printable ASCII");
    let seconds = error.problem().retry_after.unwrap_or_default();
    format!(
        "HTTP/1.1 503 Service Unavailable\r\ncontent-type: {PROBLEM_JSON}\r\nretry-after: {seconds}\r\n\
         {node}: {name}\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}",
        body.len()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connections_opened_together_close_at_different_times() {
        let age = Duration::from_secs(100);
        let mut jitters: Vec<Duration> = (0..100).map(|number| jitter(age, number)).collect();
        jitters.sort();
        assert!(jitters[0] < age / 50 && jitters[99] > age / 5 && jitters[99] < age / 4);
        let widest = jitters.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap();
        assert!(widest < Duration::from_secs(1), "{widest:?}");
    }
}
