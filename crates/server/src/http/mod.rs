//! The HTTP server of a node: its routes, and the loop that accepts connections.
//!
//! ```text
//! connection ──> access log ──> CORS ──> metrics ──> rate limit ──> permission ──> budgets ──> handler
//! ```
//!
//! [`connections`] accepts connections. The table of [`mod@route`]s in this file names every route
//! and the permission that each of its methods requires; [`mod@access`] checks it. [`mod@middleware`]
//! wraps each route in the middleware that is configured: [`access_log`], [`cors`] and [`rates`].
//! Middleware that is not configured is not installed and costs nothing.
//!
//! In reading order: [`mod@limits`] (every bound), [`problem`] and [`error`] (every error), [`parameters`] and [`body`]
//! (request parsing), [`quorum`] (answers that need a majority of voters), then the handlers.
//!
//! Handlers never call the replica or the journal: they write through [`Node::write`], send
//! quorum requests through [`Node::coordinate`], and read through [`Node::read`] and its relatives.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::http::{HeaderValue, Method, Uri};
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use hyper::body::Body as _;
use likewise_access::Access;
use likewise_access::permission::RequiredPermission;
use likewise_node::cluster::Cluster;
use likewise_node::node::Node;
use likewise_replica::write::{Outcome, Writes};
use percent_encoding::{CONTROLS, utf8_percent_encode};
use tokio::net::TcpListener;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::timeout;

use crate::budgets::Budgets;
use crate::consistency::Consistency;
use crate::http::error::{ApiError, excerpt};
use crate::http::limits::{BACKUPS_MAX, BULK_BYTES_MAX, EXPORTS_MAX};
use crate::http::middleware::{Middleware, wrap};
use crate::http::observe::{Shedding, UNKNOWN};
use crate::http::route::{Route, route};
use crate::metrics::{Metrics, Shed};

pub(crate) mod limits;
mod problem;
mod error;
mod parameters;
pub(crate) mod body;
pub(crate) mod timestamp;
mod cursor;
mod answers;
mod quorum;
mod likes;
mod posts;
mod history;
pub(crate) mod deletion;
mod users;
mod erasure;
mod query;
mod lines;
mod items;
mod pace;
mod bulk;
mod export;
mod backup;
mod restore;
mod classic;
mod ui;
mod members;
mod sse;
mod events;
mod changes;
mod operate;
mod client_stream;
mod unread_body;
mod bearer;
mod access;
mod budgets;
mod route;
mod observe;
pub mod connections;
mod http2;
pub mod client_address;
pub mod rates;
pub mod cors;
mod access_log;
pub mod tls;
pub mod middleware;
mod openapi;
pub(crate) mod fuzz;

pub(crate) use bearer::token as token_of;
pub use limits::ServeLimits;
pub use openapi::openapi_json;

/// The routes of a node, for [`serve`].
pub struct Routes {
    cluster: Cluster,
    consistency: Consistency,
    middleware: Middleware,
    access: Access,
}

/// The routes of a node of `cluster`. `consistency` applies to requests that don't specify one. All
/// routes are public until [`Routes::with_access`] adds access control.
#[must_use]
pub fn router(cluster: Cluster, consistency: Consistency) -> Routes {
    Routes { cluster, consistency, middleware: Middleware::default(), access: Access::default() }
}

impl Routes {
    /// Adds middleware.
    pub fn with_middleware(self, middleware: Middleware) -> Self {
        Self { middleware, ..self }
    }

    /// Adds access control.
    #[must_use]
    pub fn with_access(self, access: Access) -> Self {
        Self { access, ..self }
    }
}

/// Serves `routes` on `listener` until `shutdown` completes. Then stops accepting connections and
/// returns once the requests in flight have finished, or after [`ServeLimits::drain_time`].
pub async fn serve(
    listener: TcpListener,
    routes: Routes,
    limits: ServeLimits,
    shutdown: impl Future<Output = ()>,
) {
    serve_with(listener, Api::new(routes, limits), shutdown).await;
}

/// Like [`serve`], for callers that share `api` with another server.
pub async fn serve_with(listener: TcpListener, api: Api, shutdown: impl Future<Output = ()>) {
    changes::serve(&api);
    let router = build(&api);
    connections::accept(listener, router, &api, shutdown).await;
}

/// The state that all handlers share. Cheap to clone.
#[derive(Clone)]
pub struct Api(Arc<Shared>);

/// The inside of [`Api`].
pub struct Shared {
    pub(crate) node: Node,
    cluster: Cluster,
    /// The consistency of requests that don't specify one.
    consistency: Consistency,
    pub(crate) middleware: Middleware,
    /// Checks tokens.
    pub(crate) access: Access,
    pub(crate) limits: ServeLimits,
    pub(crate) metrics: Metrics,
    node_header: HeaderValue,
    bulk_requests: Semaphore,
    exports: Arc<Semaphore>,
    backups: Arc<Semaphore>,
    pub(crate) budgets: Budgets,
}

impl std::ops::Deref for Api {
    type Target = Shared;

    fn deref(&self) -> &Shared {
        &self.0
    }
}

impl Api {
    /// Serves these routes within these limits.
    #[must_use]
    pub fn new(routes: Routes, limits: ServeLimits) -> Self {
        let Routes { cluster, consistency, middleware, access } = routes;
        let node = cluster.node().clone();
        // A name may contain characters that a header can't.
        let name = utf8_percent_encode(node.name(), CONTROLS).to_string();
        let metrics = Metrics::new(cluster.clone(), middleware.stale.clone());
        Self(Arc::new(Shared {
            node_header: HeaderValue::from_str(&name)
                .expect("percent-encoding leaves printable ASCII"),
            bulk_requests: Semaphore::new(limits.bulk_requests_max),
            exports: Arc::new(Semaphore::new(EXPORTS_MAX)),
            backups: Arc::new(Semaphore::new(BACKUPS_MAX)),
            budgets: Budgets::new(&limits, metrics.budgets.clone()),
            metrics,
            node,
            cluster,
            consistency,
            middleware,
            access,
            limits,
        }))
    }

    /// Writes, and returns once the writes are durable.
    async fn write(&self, writes: Writes) -> Result<Vec<Outcome>, ApiError> {
        write_within(&self.node, writes, self.limits.write_time).await
    }

    /// Fails if this node may lack many likes: a copy of it would look complete. A node whose disk has failed is exempt,
    /// because a copy may be the only way to rescue its likes.
    fn check_complete(&self) -> Result<(), ApiError> {
        let Some(why) = self.node.why_incomplete() else { return Ok(()) };
        if !self.node.status().writable {
            return Ok(());
        }
        Err(ApiError::NotReady(format!(
            "this node may lack likes ({why}); retry when it is ready, or use another node"
        )))
    }

    /// Takes a slot for a bulk request. Dropping the permit frees it.
    fn bulk_permit(&self, body: &Body) -> Result<SemaphorePermit<'_>, ApiError> {
        let max = self.limits.bulk_requests_max;
        let permit = self.bulk_requests.try_acquire().map_err(|_| {
            self.metrics.count_shed(Shed::Bulk);
            ApiError::TooMany { what: "bulk requests", max }
        })?;
        if body.size_hint().lower() > BULK_BYTES_MAX {
            Err(ApiError::BulkTooLarge)
        } else {
            Ok(permit)
        }
    }
}

/// Writes; if the writes are not durable within `time`, the outcome is unknown.
async fn write_within(
    node: &Node,
    writes: Writes,
    time: Duration,
) -> Result<Vec<Outcome>, ApiError> {
    match timeout(time, node.write(writes)).await {
        Ok(result) => Ok(result?),
        Err(_) => Err(ApiError::Unanswered { seconds: time.as_secs() }),
    }
}

/// The table of routes: whether overload sheds each of them, and the permission that each method requires.
fn routes() -> [Route; 32] {
    use RequiredPermission::{
        Admin, ClearAsUser, Export, Public, Read, ReadAsUser, ReadPosts, Write, WriteAsUser,
    };
    use Shedding::{AlwaysServed, Sheds, ShedsOverload};
    [
        route("/v1/posts/{post}/likes/{user}", Sheds)
            .put(WriteAsUser, likes::like)
            .delete(WriteAsUser, likes::unlike)
            .get(ReadPosts, likes::read),
        route("/v1/posts/{post}/likes", Sheds)
            .get(ReadPosts, posts::likers)
            .delete(Write, deletion::clear),
        route("/v1/posts/{post}/reactions", Sheds).get(ReadPosts, posts::reactions),
        route("/v1/posts/{post}", Sheds)
            .get(ReadPosts, posts::read)
            .put(Write, deletion::open)
            .delete(Write, deletion::delete),
        route("/v1/posts/{post}/events", Sheds).get(ReadPosts, changes::of_post),
        route("/v1/posts/{post}/history", Sheds).get(ReadPosts, history::read),
        route("/v1/users/{user}", Sheds)
            .get(ReadAsUser, users::read)
            .put(Write, erasure::open)
            .delete(Write, erasure::erase),
        route("/v1/users/{user}/likes", Sheds)
            .get(ReadAsUser, users::likes)
            .delete(ClearAsUser, erasure::clear),
        route("/v1/events", Sheds).get(ReadPosts, changes::of_posts),
        route("/v1/query", Sheds).post(ReadPosts, query::query),
        route("/v1/likes", Sheds).post(WriteAsUser, bulk::write),
        route("/v1/export", Sheds).get(Export, export::export),
        route("/v1/backup", Sheds).get(Admin, backup::read),
        route("/v1/restore", Sheds).post(Admin, restore::write),
        route("/v1/top", Sheds).get(Read, posts::top),
        route("/like", Sheds).post(WriteAsUser, classic::like),
        route("/likes", Sheds).get(ReadPosts, classic::likes),
        route("/", ShedsOverload).get(Public, classic::node),
        route("/ui", AlwaysServed).get(Public, ui::folder),
        route("/ui/", AlwaysServed).get(Public, ui::index),
        route("/ui/{file}", AlwaysServed).get(Public, ui::file),
        route("/like-button.js", AlwaysServed).get(Public, ui::like_button),
        route("/v1/cluster", AlwaysServed).get(Read, members::read),
        route("/v1/cluster/events", ShedsOverload).get(Read, events::stream),
        route("/v1/cluster/leave", AlwaysServed).post(Admin, members::leave),
        route("/v1/cluster/members/{name}", AlwaysServed).delete(Admin, members::forget),
        route("/livez", AlwaysServed).get(Public, operate::livez),
        route("/readyz", AlwaysServed).get(Public, operate::readyz),
        route("/readyz/reads", AlwaysServed).get(Public, operate::ready_for_reads),
        route("/metrics", AlwaysServed).get(Public, operate::metrics),
        route("/openapi.json", AlwaysServed).get(Public, openapi::serve),
        route("/problems/{slug}", AlwaysServed).get(Public, operate::problem),
    ]
}

/// The routes, wrapped in their middleware.
fn build(api: &Api) -> Router {
    let router = routes().into_iter().fold(Router::new(), |router, route| {
        let (template, shedding) = (route.template, route.shedding);
        let methods = wrap(api, template, shedding, route.into_method_router(api));
        router.route(template, methods)
    });
    let unknown = wrap(api, UNKNOWN, Shedding::ShedsOverload, any(not_found));
    router.fallback_service(unknown.with_state(api.clone())).with_state(api.clone())
}

async fn method_not_allowed(method: Method, uri: Uri) -> ApiError {
    ApiError::MethodNotAllowed { method, path: excerpt(uri.path()) }
}

async fn not_found(uri: Uri) -> Response {
    let path = excerpt(uri.path());
    let has_id = ["/v1/posts/", "/v1/users/"].iter().any(|start| path.starts_with(start));
    if has_id { ApiError::SplitId(path) } else { ApiError::NotFound(path) }.into_response()
}
