//! The port that serves the metrics of a follower.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use hyper::header::CONTENT_TYPE;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Response, StatusCode};
use hyper_util::rt::TokioIo;
use likewise_archive::follow::follower::Follower;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;

use crate::error::ClientError;
use crate::output::log;

/// The text format of Prometheus.
const MEDIA_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";

/// Open connections. Further ones wait.
const CONNECTIONS_MAX: usize = 16;

/// How long a connection may last. It serves one request.
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(5);

/// The wait after a connection could not be accepted, usually for lack of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Serves `/metrics` in the background, on the current runtime.
pub(super) fn serve(follower: &Arc<Follower>, address: SocketAddr) -> Result<(), ClientError> {
    let failed = || ClientError::file(format!("listen on --metrics {address}"));
    let bound = tokio::runtime::Handle::current().block_on(TcpListener::bind(address));
    let listener = bound.map_err(failed())?;
    log(&format!("serving http://{}/metrics", listener.local_addr().map_err(failed())?));
    let follower = Arc::clone(follower);
    let permits = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    tokio::spawn(async move {
        while let Ok(permit) = Arc::clone(&permits).acquire_owned().await {
            let Ok((stream, _)) = listener.accept().await else {
                tokio::time::sleep(ACCEPT_PAUSE).await;
                continue;
            };
            let follower = Arc::clone(&follower);
            tokio::spawn(async move {
                respond(&follower, stream).await;
                drop(permit);
            });
        }
    });
    Ok(())
}

async fn respond(follower: &Follower, stream: TcpStream) {
    let service = service_fn(|request| {
        let (status, text) = match request.uri().path() {
            "/metrics" => (StatusCode::OK, follower.metrics.text()),
            _ => (StatusCode::NOT_FOUND, "not found; use /metrics\n".to_owned()),
        };
        let response = Response::builder().status(status).header(CONTENT_TYPE, MEDIA_TYPE);
        let response = response.body(text).expect("the header is valid");
        std::future::ready(Ok::<_, !>(response))
    });
    let connection =
        http1::Builder::new().keep_alive(false).serve_connection(TokioIo::new(stream), service);
    // Fails only if the client is gone or too slow.
    let _ = tokio::time::timeout(CONNECTION_TIMEOUT, connection).await;
}
