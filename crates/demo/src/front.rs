//! The HTTP server of the playground: its page, its commands and the proxy to each node.
//!
//! | route | purpose |
//! |---|---|
//! | `GET /`, `GET /ui/{file}` | the page and its files |
//! | `GET /playground?post=&kind=` | the state of all nodes and links |
//! | `POST /playground/{cut,heal}` | `{"links":[["node-1","node-2"]]}` or `{"all":true}` |
//! | `POST /playground/{pause,resume,kill,restart}` | `{"node":"node-1"}` |
//! | `/nodes/{name}/…` | the HTTP API of that node |
//!
//! The server can stop processes, so other machines and other web sites must not reach the server. It listens on
//! loopback only, refuses requests whose `Host` is another name (DNS rebinding), and accepts changes only from its own
//! page or from clients that are not browsers.

use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::{Path, Query, Request, State};
use axum::http::header::{CONTENT_TYPE, HOST, ORIGIN};
use axum::http::{HeaderMap, HeaderValue, Method, Response, StatusCode, Uri};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Redirect};
use axum::routing::{any, get, post};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use likewise_cli::error::ClientError;
use likewise_server::http::assets;
use likewise_server::http::middleware::strangers::is_local_host;
use likewise_server::listener;
use serde_json::{Value, json};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tower::Service;

use crate::playground::{Action, Playground, Refused};
use crate::proxy::{self, HttpClient, http_client};

/// The media type of a problem.
const PROBLEM_JSON: &str = "application/problem+json";

/// The page.
const PAGE: &str = "playground.html";

/// The required header of a command. Pages of other sites can't send it.
const HEADER: &str = "likewise-playground";

/// The maximum number of connections. Further ones wait.
const CONNECTIONS_MAX: usize = 256;

/// How long a connection may take to send the headers of a request, and how long it may be idle.
const HEADER_TIMEOUT: Duration = Duration::from_secs(30);

/// The largest body of a command, in bytes: enough for all links of the largest demo.
const BODY_BYTES_MAX: usize = 32 << 10;

/// The pause after the system failed to accept a connection.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// The default post, which the demo has liked.
const POST: &str = "hello";

/// The server, listening but not serving yet.
pub(crate) struct Front {
    listener: TcpListener,
    address: SocketAddr,
}

#[derive(Clone)]
struct App {
    playground: Arc<Playground>,
    client: HttpClient,
}

/// Binds the address.
pub(crate) async fn listen(address: SocketAddr) -> Result<Front, ClientError> {
    let failed = || {
        ClientError::file(format!(
            "serve the playground on {address} (choose another address with --http)"
        ))
    };
    let listener = listener::listen(address).map_err(failed())?;
    let address = listener.local_addr().map_err(failed())?;
    Ok(Front { listener, address })
}

impl Front {
    /// The URL of the playground.
    pub(crate) fn url(&self) -> String {
        format!("http://{}/", self.address)
    }

    /// Serves until `stop`, which also ends open requests.
    pub(crate) async fn serve(self, playground: Playground, stop: impl Future<Output = ()>) {
        let router = router(App { playground: Arc::new(playground), client: http_client() });
        let mut connections = JoinSet::new();
        let mut stop = pin!(stop);
        loop {
            let has_room = connections.len() < CONNECTIONS_MAX;
            tokio::select! {
                () = &mut stop => return,
                Some(_) = connections.join_next() => {}
                accepted = self.listener.accept(), if has_room => match accepted {
                    Ok((stream, _)) => {
                        connections.spawn(serve_connection(stream, router.clone()));
                    }
                    Err(_) => tokio::time::sleep(ACCEPT_PAUSE).await,
                },
            }
        }
    }
}

async fn serve_connection(stream: TcpStream, router: Router) {
    // If this fails, responses are only slower.
    let _ = stream.set_nodelay(true);
    let service = service_fn(move |request| router.clone().call(request));
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEADER_TIMEOUT)
        .serve_connection(TokioIo::new(stream), service);
    // Fails only if the client has disconnected.
    let _ = connection.await;
}

fn router(app: App) -> Router {
    Router::new()
        .route("/", get(|| async { Redirect::to("ui/playground.html") }))
        .route("/ui", get(|| async { Redirect::to("ui/playground.html") }))
        .route("/ui/", get(|| async { Redirect::to(PAGE) }))
        .route("/ui/{*file}", get(file))
        .route("/playground", get(state))
        .route("/playground/{action}", post(command))
        .route("/nodes/{name}/", any(forward))
        .route("/nodes/{name}/{*rest}", any(forward))
        .fallback(missing)
        .layer(middleware::from_fn(guard))
        .with_state(app)
}

/// Refuses requests for other hosts, and changes that come from pages of other sites.
async fn guard(request: Request, next: Next) -> Response<Body> {
    let headers = request.headers();
    let text = |name| headers.get(name).and_then(|value: &HeaderValue| value.to_str().ok());
    let host = text(HOST).unwrap_or_default();
    if !is_local_host(host) {
        let detail =
            "the playground is available on this machine only; use http://127.0.0.1 and its port";
        return problem(StatusCode::FORBIDDEN, "Unknown host", detail);
    }
    let is_read = matches!(*request.method(), Method::GET | Method::HEAD | Method::OPTIONS);
    let is_foreign =
        headers.contains_key(ORIGIN) && text(ORIGIN) != Some(&format!("http://{host}"));
    if !is_read && is_foreign {
        let detail = "only the page of the playground can change anything";
        return problem(StatusCode::FORBIDDEN, "Request from another site", detail);
    }
    next.run(request).await
}

async fn missing() -> Response<Body> {
    problem(StatusCode::NOT_FOUND, "Not found", "the playground is at /ui/playground.html")
}

async fn file(Path(name): Path<String>, headers: HeaderMap) -> Response<Body> {
    match assets::answer(&name, &headers) {
        Some(answer) => answer,
        None => missing().await,
    }
}

/// The query of the state.
#[derive(serde::Deserialize)]
struct StateQuery {
    post: Option<String>,
    kind: Option<String>,
}

async fn state(State(app): State<App>, Query(query): Query<StateQuery>) -> Response<Body> {
    let (post, kind) = (query.post.as_deref(), query.kind.as_deref());
    let shown = app.playground.state(post.unwrap_or(POST), kind.unwrap_or("like")).await;
    json_of(StatusCode::OK, "application/json", &shown)
}

async fn command(
    State(app): State<App>,
    Path(name): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> Response<Body> {
    if headers.get(HEADER).is_none_or(|value| value != "1") {
        let detail = "send the header Likewise-Playground: 1";
        return problem(StatusCode::FORBIDDEN, "Missing header", detail);
    }
    let Ok(body) = to_bytes(body, BODY_BYTES_MAX).await else {
        let detail = format!("use at most {BODY_BYTES_MAX} bytes");
        return problem(StatusCode::PAYLOAD_TOO_LARGE, "Body too long", &detail);
    };
    let action = match Action::read(&name, &body) {
        None => return missing().await,
        Some(Err(error)) => {
            let detail = format!(
                "{error}; use {{\"node\":\"node-1\"}}, or for links {{\"links\":[[\"node-1\",\"node-2\"]]}} or \
                 {{\"all\":true}}"
            );
            return problem(StatusCode::BAD_REQUEST, "Invalid body", &detail);
        }
        Some(Ok(action)) => action,
    };
    match app.playground.act(action).await {
        Ok(()) => StatusCode::NO_CONTENT.into_response(),
        Err(refused) => refusal(refused),
    }
}

fn refusal(refused: Refused) -> Response<Body> {
    let (status, title, detail) = match refused {
        Refused::Unknown(node) => {
            (StatusCode::NOT_FOUND, "Unknown node", format!("the demo has no node {node:?}"))
        }
        Refused::OneNode(node) => (
            StatusCode::BAD_REQUEST,
            "Invalid body",
            format!("{node} has no link to itself; use two nodes"),
        ),
        Refused::Condition(node, condition) => {
            let detail = format!("{node} is {condition:?}; restart it").to_lowercase();
            (StatusCode::CONFLICT, "Node not running", detail)
        }
        Refused::Failed(why) => (StatusCode::INTERNAL_SERVER_ERROR, "Command failed", why),
    };
    problem(status, title, &detail)
}

async fn forward(State(app): State<App>, uri: Uri, request: Request) -> Response<Body> {
    // The raw path, because ids in it must stay percent-encoded.
    let path = uri.path_and_query().map_or("/", |path| path.as_str());
    let rest = path.strip_prefix("/nodes/").unwrap_or_default();
    let (name, rest) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    match app.playground.node(name) {
        Ok(node) => proxy::forward(&app.client, node, rest, request).await,
        Err(refused) => refusal(refused),
    }
}

/// A problem document as in RFC 9457.
pub(crate) fn problem(status: StatusCode, title: &str, detail: &str) -> Response<Body> {
    let document = json!({ "title": title, "status": status.as_u16(), "detail": detail });
    json_of(status, PROBLEM_JSON, &document)
}

fn json_of(status: StatusCode, media_type: &'static str, value: &Value) -> Response<Body> {
    (status, [(CONTENT_TYPE, media_type)], value.to_string()).into_response()
}
