//! The port for probes and metrics, which answers while the HTTP port is overloaded.
//!
//! The connections of this port are not paced, and run in the caller's task, so no probe queues for a worker. The workers
//! still poll the sockets, so probes fail if all workers hang.

use axum::body::Body;
use axum::http::Request;
use axum::response::IntoResponse;
use futures_util::StreamExt;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use tokio::net::TcpListener;
use tokio::time::sleep;

use crate::api::Api;
use crate::http::middleware::Middleware;
use crate::http::middleware::strangers::Strangers;
use crate::http::response::error::{ApiError, excerpt};
use crate::http::router::{NODE_HEADER, Router};
use crate::http::transport::one_request;
use crate::listener::ACCEPT_PAUSE;
use crate::presence::Presence;

/// The routes of this port.
const PATHS: [&str; 5] = ["/livez", "/readyz", "/readyz/reads", "/readyz/likes", "/metrics"];

/// Answers the requests on `listener` until the future is dropped. Uses TLS if the HTTP port does.
///
/// The future is boxed so that the code of the port is compiled once, and not in each crate that awaits it.
pub fn serve(listener: TcpListener, api: Api) -> BoxFuture<'static, !> {
    Box::pin(answer_requests(listener, api))
}

async fn answer_requests(listener: TcpListener, api: Api) -> ! {
    // The operator has opened this port for the monitors of other machines, which have no tokens.
    let middleware = Middleware { strangers: Strangers::Trusted, ..Middleware::default() };
    let router = &Router::new(api, middleware);
    let mut connections = FuturesUnordered::new();
    loop {
        let accepted = tokio::select! {
            Some(()) = connections.next() => continue,
            accepted = listener.accept(), if connections.len() < one_request::CONNECTIONS_MAX => accepted,
        };
        let Ok((stream, peer)) = accepted else {
            sleep(ACCEPT_PAUSE).await;
            continue;
        };
        let answer = move |request: Request<Body>| async move {
            let path = request.uri().path();
            if !PATHS.contains(&path) {
                let node = [(NODE_HEADER.clone(), router.api.node_header.clone())];
                return (node, ApiError::OnMonitoringPort(excerpt(path))).into_response();
            }
            router.answer(request, peer.ip(), &Presence::Assumed).await
        };
        let tls = router.api.tls.as_ref().map(|tls| tls.now().config.clone());
        connections.push(one_request::serve(stream, tls, answer));
    }
}
