//! The loop that accepts connections, and the limits of each connection.
//!
//! A connection is closed without a response if it is idle for [`ServeLimits::idle_time`](crate::http::ServeLimits), or
//! if the head of a request takes longer than [`ServeLimits::head_time`](crate::http::ServeLimits): see
//! [`client_stream`](crate::http::client_stream), and [`http2`].
//!
//! The TLS handshake runs in the task of its connection, so a slow one delays no other. It counts towards the
//! limit of open connections.

use std::fmt::Display;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::http::HeaderName;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use likewise_access::reload::Reloaded;
use rustls::ServerConfig;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_io_timeout::TimeoutStream;
use tower::Service;

use crate::http::Api;
use crate::http::client_address::TrustedProxies;
use crate::http::client_stream::{ClientStream, HeadTimer, Progress};
use crate::http::error::{ApiError, PROBLEM_JSON};
use crate::http::limits::{CONNECTIONS_WAITING_MAX, HEAD_BYTES_MAX};
use crate::http::observe::NODE_HEADER;
use crate::http::{http2, tls};
use crate::metrics::Shed;
use crate::metrics::open::OpenGuard;

/// The pause after the system fails to accept a connection, for example because no file descriptor is left.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Connections beyond the limit that get a 503 at the same time. Any more are closed without a response.
const REJECTED_MAX: usize = 64;

/// The divisor for the jitter of the maximum age: a connection may live up to a quarter longer.
const AGE_JITTER_PART: f64 = 4.0;

/// How long a rejected connection may take to read its 503.
const REJECT_TIME: Duration = Duration::from_secs(1);

/// Like [`TcpListener::bind`], with a longer queue for connections that arrive at once.
///
/// # Errors
/// If the address can't be bound.
pub fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    // Otherwise a restarted node could not bind while old connections are in TIME_WAIT.
    #[cfg(unix)]
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(CONNECTIONS_WAITING_MAX)
}

/// Serves `router` on `listener` until `shutdown` completes, then finishes the requests in flight within a time limit.
pub(crate) async fn accept(
    listener: TcpListener,
    router: Router,
    api: &Api,
    shutdown: impl Future<Output = ()>,
) {
    let limits = &api.limits;
    let too_many: Arc<str> = too_many_connections(api).into();
    let (stop, stopped) = watch::channel(());
    let mut connections = JoinSet::new();
    let mut rejected = JoinSet::new();
    let mut shutdown = pin!(shutdown);
    loop {
        let (stream, peer) = tokio::select! {
            () = &mut shutdown => break,
            Some(_) = connections.join_next() => continue,
            Some(_) = rejected.join_next() => continue,
            accepted = listener.accept() => match accepted {
                Ok((stream, peer)) => (stream, peer.ip()),
                Err(error) => {
                    pause_after(&error).await;
                    continue;
                }
            },
        };
        let arrival = Arrival { address: peer, number: api.metrics.connections_accepted.inc() };
        if connections.len() < limits.connections_max {
            connections.spawn(serve(stream, arrival, router.clone(), api.clone(), stopped.clone()));
            continue;
        }
        api.metrics.count_shed(Shed::Connections);
        // With TLS a 503 would need a handshake first, so the connection is just closed.
        if rejected.len() < REJECTED_MAX && api.middleware.tls.is_none() {
            rejected.spawn(reject(stream, too_many.clone()));
        }
    }
    drop(listener);
    drop(stop);
    drop(stopped);
    let all_done = async { while connections.join_next().await.is_some() {} };
    if timeout(limits.drain_time, all_done).await.is_err() {
        let left = connections.len();
        tracing::warn!(left, "dropped requests that did not finish before the shutdown timeout");
    }
}

/// Connections that broke before they were accepted need no pause. Other errors may persist, and
/// retrying at once would only burn CPU time.
pub(crate) async fn pause_after(error: &io::Error) {
    use io::ErrorKind::{ConnectionAborted, ConnectionRefused, ConnectionReset};
    if matches!(error.kind(), ConnectionAborted | ConnectionRefused | ConnectionReset) {
        return;
    }
    tracing::error!(%error, "can't accept connections; retrying");
    tokio::time::sleep(ACCEPT_PAUSE).await;
}

/// The origin of a connection.
#[derive(Clone, Copy)]
pub(crate) struct Arrival {
    pub(crate) address: IpAddr,
    /// The number of connections before this one.
    pub(crate) number: u64,
}

/// Serves one connection until it ends, or until `stopped` and the request in flight is finished.
async fn serve(
    stream: TcpStream,
    arrival: Arrival,
    router: Router,
    api: Api,
    stopped: watch::Receiver<()>,
) {
    let _open = OpenGuard::new(&api.metrics.connections);
    // Responses are written at once, so Nagle's algorithm would only delay them.
    if let Err(error) = stream.set_nodelay(true) {
        tracing::debug!(%error, "the connection closed before the first request");
        return;
    }
    match api.middleware.tls.clone() {
        None => serve_stream(stream, arrival, router, api, stopped).await,
        // The TLS state is large. Boxing it keeps the futures of plain connections small.
        Some(tls) => Box::pin(serve_tls(stream, tls, arrival, router, api, stopped)).await,
    }
}

/// Performs the TLS handshake, then serves the connection.
async fn serve_tls(
    stream: TcpStream,
    tls: Reloaded<ServerConfig>,
    arrival: Arrival,
    router: Router,
    api: Api,
    mut stopped: watch::Receiver<()>,
) {
    let handshake = tls::handshake(stream, tls.now(), api.limits.handshake_time);
    let result = tokio::select! {
        result = handshake => result,
        // There is no request yet that could be lost.
        _ = stopped.changed() => return,
    };
    match result {
        Ok(stream) if stream.get_ref().1.alpn_protocol() == Some(http2::NAME) => {
            http2::serve(stream, arrival, router, api, stopped).await;
        }
        Ok(stream) => serve_stream(stream, arrival, router, api, stopped).await,
        Err(error) => {
            api.metrics.tls_handshakes_failed.inc();
            tracing::debug!(client = %arrival.address, %error, "TLS handshake failed");
        }
    }
}

/// Serves HTTP on any byte stream.
pub(crate) async fn serve_stream(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    arrival: Arrival,
    router: Router,
    api: Api,
    mut stopped: watch::Receiver<()>,
) {
    let proxies = api.middleware.proxies.clone();
    let progress = Progress::default();
    let stream = ClientStream::new(stream, progress.clone());
    let timer = HeadTimer::new(&api.limits, progress.clone());
    let service = service_fn(move |mut request: hyper::Request<Incoming>| {
        note_client(&mut request, proxies.as_deref(), arrival);
        let answer = router.clone().call(progress.of_request(request));
        let progress = progress.clone();
        async move { answer.await.map(|response| progress.of_response(response)) }
    });
    // Don't enable `pipeline_flush`: with it, hyper holds back a response while it has unread
    // bytes, and so drops the response to a rejected body.
    let connection = http1::Builder::new()
        .timer(timer)
        .header_read_timeout(api.limits.idle_time)
        .max_buf_size(HEAD_BYTES_MAX)
        .serve_connection(TokioIo::new(with_write_timeout(stream, api.limits.stall_time)), service);
    let should_close = until_close(&api, arrival.number, &mut stopped);
    let graceful_shutdown = http1::Connection::graceful_shutdown;
    serve_until_close(connection, graceful_shutdown, should_close, std::future::pending()).await;
}

/// Serves a connection of either version of HTTP until it ends, or until it should close and the requests in flight are
/// finished. Then it is dropped if it `is_overdue`.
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

/// Notes the address of the client that sent a request, if the middleware needs it.
pub(crate) fn note_client<B>(
    request: &mut hyper::Request<B>,
    proxies: Option<&TrustedProxies>,
    arrival: Arrival,
) {
    if let Some(proxies) = proxies {
        let client = proxies.client(arrival.address, request.headers());
        request.extensions_mut().insert(client);
    }
}

/// Waits until the connection should close after the request in flight: when the server stops, or
/// when the connection reaches its maximum age.
pub(crate) async fn until_close(api: &Api, number: u64, stopped: &mut watch::Receiver<()>) {
    let Some(age) = api.middleware.connection_age_max else {
        // The sender never sends a value. Dropping it ends the wait.
        let _ = stopped.changed().await;
        return;
    };
    let age = age + jitter(age, number);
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

/// Responds without reading the request, then waits for the client to close. If the server closed
/// first, with unread bytes, the operating system would discard the response.
async fn reject(mut stream: TcpStream, answer: Arc<str>) {
    let sent = async {
        stream.write_all(answer.as_bytes()).await?;
        stream.shutdown().await?;
        let mut request = [0; 1_024];
        while stream.read(&mut request).await? > 0 {}
        Ok::<_, io::Error>(())
    };
    if !matches!(timeout(REJECT_TIME, sent).await, Ok(Ok(()))) {
        tracing::debug!("a rejected connection closed before it read the response");
    }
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
