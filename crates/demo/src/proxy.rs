//! A reverse proxy: `/nodes/{name}/…` forwards to that node, including event streams, so that one page can use all
//! nodes.

use std::time::Duration;

use axum::body::Body;
use axum::http::header::{
    CONNECTION, HOST, HeaderName, ORIGIN, PROXY_AUTHENTICATE, PROXY_AUTHORIZATION, TE, TRAILER,
    TRANSFER_ENCODING, UPGRADE,
};
use axum::http::{HeaderMap, Request, Response, StatusCode, Uri};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use tokio::time::timeout;

use crate::front::problem;
use crate::node::{Condition, Node};

/// A client that keeps connections.
pub(crate) type HttpClient = Client<HttpConnector, Body>;

/// How long a node may take to start its answer. It is longer than a node waits for its disk or the voters. The body
/// has no time limit, because of streams.
const HEADER_TIMEOUT: Duration = Duration::from_secs(60);

/// How long an idle connection is kept.
const IDLE_TIMEOUT: Duration = Duration::from_secs(5);

/// Hop-by-hop headers, which a proxy must not forward (RFC 9110, section 7.6.1).
const HOP_BY_HOP: [HeaderName; 8] = [
    CONNECTION,
    HeaderName::from_static("keep-alive"),
    PROXY_AUTHENTICATE,
    PROXY_AUTHORIZATION,
    TE,
    TRAILER,
    TRANSFER_ENCODING,
    UPGRADE,
];

pub(crate) fn http_client() -> HttpClient {
    let mut builder = Client::builder(TokioExecutor::new());
    builder.pool_timer(TokioTimer::new()).pool_idle_timeout(IDLE_TIMEOUT).build_http()
}

/// Forwards `request` to `path` of `node`, and returns the answer.
pub(crate) async fn forward(
    client: &HttpClient,
    node: &Node,
    path: &str,
    mut request: Request<Body>,
) -> Response<Body> {
    let name = node.name();
    let unavailable =
        |detail: String| problem(StatusCode::BAD_GATEWAY, "Node unavailable", &detail);
    match node.condition() {
        Condition::Running => {}
        Condition::Paused => return unavailable(format!("{name} is paused; resume it")),
        Condition::Killed => return unavailable(format!("{name} was killed; restart it")),
        Condition::Starting => return unavailable(format!("{name} is starting; try again")),
    }
    let Ok(uri) = format!("http://{}{path}", node.authority()).parse::<Uri>() else {
        return problem(StatusCode::BAD_REQUEST, "Invalid path", "the path can't be part of a URL");
    };
    *request.uri_mut() = uri;
    remove_hop_by_hop(request.headers_mut());
    // The client sets the host of the node instead.
    request.headers_mut().remove(HOST);
    // The front has checked the origin, which the node would take for that of another site.
    request.headers_mut().remove(ORIGIN);
    let answered = match timeout(HEADER_TIMEOUT, client.request(request)).await {
        Ok(Ok(answer)) => answer,
        Ok(Err(error)) => return unavailable(format!("can't reach {name}: {error}")),
        Err(_) => return unavailable(format!("{name} did not answer within {HEADER_TIMEOUT:?}")),
    };
    let mut answer = answered.map(Body::new);
    remove_hop_by_hop(answer.headers_mut());
    answer
}

fn remove_hop_by_hop(headers: &mut HeaderMap) {
    // `Connection` can list further ones.
    let named: Vec<HeaderName> = headers
        .get_all(CONNECTION)
        .iter()
        .filter_map(|value| value.to_str().ok())
        .flat_map(|value| value.split(','))
        .filter_map(|name| name.trim().parse().ok())
        .collect();
    for name in named.iter().chain(&HOP_BY_HOP) {
        headers.remove(name);
    }
}
