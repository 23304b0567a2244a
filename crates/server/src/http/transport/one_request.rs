//! Connections that carry a single request of HTTP/1, for probes.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::http::Request;
use axum::response::Response;
use futures_util::FutureExt;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use rustls::ServerConfig;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::http::limits::HEAD_BYTES_MAX;
use crate::tls;

/// The connections of a port that are answered at once. Further ones wait in the queue of the system.
pub(crate) const CONNECTIONS_MAX: usize = 64;

/// How long a connection may take for its only request.
const CONNECTION_TIME: Duration = Duration::from_secs(5);

/// Answers one request, and closes the connection.
pub(crate) async fn serve<F: Future<Output = Response>>(
    stream: TcpStream,
    tls: Option<Arc<ServerConfig>>,
    answer: impl Fn(Request<Body>) -> F,
) {
    let serve = async {
        let Some(tls) = tls else { return serve_stream(stream, answer).await };
        let mut without_http_2 = ServerConfig::clone(&tls);
        without_http_2.alpn_protocols.retain(|protocol| protocol != tls::HTTP_2);
        if let Ok(stream) = tls::handshake(stream, Arc::new(without_http_2), CONNECTION_TIME).await
        {
            serve_stream(stream, answer).await;
        }
    };
    let _ = timeout(CONNECTION_TIME, serve).await;
}

async fn serve_stream<F: Future<Output = Response>>(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    answer: impl Fn(Request<Body>) -> F,
) {
    let service =
        service_fn(|request: Request<Incoming>| answer(request.map(Body::new)).map(Ok::<_, !>));
    let mut builder = http1::Builder::new();
    builder
        .header_read_timeout(None)
        .half_close(true)
        .keep_alive(false)
        .max_buf_size(HEAD_BYTES_MAX);
    // The client may have gone.
    let _ = builder.serve_connection(TokioIo::new(stream), service).await;
}
