//! The HTTP server of a node.
//!
//! ```text
//! transport ──> middleware ──> handlers ──> node
//!                                 ├── request:  parameters and bodies
//!                                 └── response: JSON, errors and event streams
//! ```
//!
//! Start with the table of routes in [`handlers`].

use axum::Router;
use axum::http::{Method, Uri};
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use tokio::net::TcpListener;

use crate::api::Api;
use crate::http::middleware::observe::{Shedding, UNKNOWN};
use crate::http::middleware::{Middleware, MiddlewareConfig, wrap};
use crate::http::response::error::{ApiError, excerpt};

pub(crate) mod handlers;
mod route;
mod request;
pub mod response;
mod writes;
mod quorum;
pub mod middleware;
pub(crate) mod transport;
mod limits;
mod openapi;
pub mod assets;
pub(crate) mod fuzz;

pub use openapi::openapi_json;

/// Serves HTTP on `listener` until `shutdown` completes, then finishes the requests in flight within a time limit.
pub async fn serve(
    listener: TcpListener,
    api: Api,
    config: &MiddlewareConfig,
    shutdown: impl Future<Output = ()>,
) {
    let middleware = Middleware::new(config, &api);
    let router = router(&api, &middleware);
    tokio::select! {
        () = transport::accept(listener, router, &api, &middleware, shutdown) => {}
        () = handlers::events::purge_log(&api) => {}
    }
}

/// The routes, wrapped in their middleware.
pub(crate) fn router(api: &Api, middleware: &Middleware) -> Router {
    let all = [Method::GET, Method::PUT, Method::POST, Method::DELETE];
    let router = handlers::routes().into_iter().fold(Router::new(), |router, route| {
        let (template, shedding) = (route.template, route.shedding);
        let mut accepted = all.to_vec();
        accepted.retain(|method| route.methods.iter().any(|it| it.method == method));
        let methods =
            wrap(api, middleware, template, shedding, &accepted, route.into_method_router(api));
        router.route(template, methods)
    });
    // An unknown path passes the preflight too. Otherwise a browser would report a CORS error, and hide the 404.
    let unknown = wrap(api, middleware, UNKNOWN, Shedding::ShedsOverload, &all, any(not_found));
    router.fallback_service(unknown.with_state(api.clone())).with_state(api.clone())
}

async fn not_found(uri: Uri) -> Response {
    let path = excerpt(uri.path());
    let has_id = ["/v1/posts/", "/v1/users/"].iter().any(|start| path.starts_with(start));
    if has_id { ApiError::SplitId(path) } else { ApiError::NotFound(path) }.into_response()
}
