//! HTTP while a new node copies the image of a peer, and so has no state to serve yet.
//!
//! A copy can take minutes. Without an answer to `/livez`, a supervisor would restart the node and the copy would never
//! end. Every other request gets a 503 that says how far the copy is.

use std::convert::Infallible;
use std::future::ready;

use axum::response::{IntoResponse, Response};
use likewise_access::reload::Reloaded;
use rustls::ServerConfig;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::api::node_header;
use crate::http::response::error::ApiError;
use crate::http::response::text;
use crate::http::router::NODE_HEADER;
use crate::http::transport::one_request;
use crate::listener;

/// Answers the requests on `listener` until the future is dropped. `progress` has the reason why the node is not ready.
///
/// Each connection gets one answer, so that the client's next request can reach the node once it has started.
pub async fn serve(
    listener: &TcpListener,
    tls: Option<&Reloaded<ServerConfig>>,
    name: &str,
    progress: watch::Receiver<String>,
) -> Infallible {
    let mut connections = JoinSet::new();
    loop {
        if connections.len() >= one_request::CONNECTIONS_MAX {
            connections.join_next().await;
        }
        let Ok((stream, _)) = listener.accept().await else {
            sleep(listener::ACCEPT_PAUSE).await;
            continue;
        };
        let (name, why) = (name.to_owned(), progress.borrow().clone());
        let connection = one_request::serve(stream, tls.map(Reloaded::now), move |request| {
            ready(answer(request.uri().path(), &name, &why))
        });
        // A task of its own finishes its response, even if the copy ends meanwhile.
        connections.spawn(tokio::spawn(connection));
    }
}

fn answer(path: &str, name: &str, why: &str) -> Response {
    let mut response = match path {
        "/livez" => text("live\n".to_owned()),
        _ => ApiError::NotReady(why.to_owned()).into_response(),
    };
    response.headers_mut().insert(NODE_HEADER.clone(), node_header(name));
    response
}
