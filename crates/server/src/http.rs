//! The HTTP server of a node.
//!
//! ```text
//! transport ──> router ──> handlers ──> node
//!                 │           ├── request:  parameters and bodies
//!            middleware       └── response: JSON, errors and event streams
//! ```
//!
//! Start with the table of routes in [`handlers`].

use futures_util::future::BoxFuture;
use tokio::net::TcpListener;

use crate::api::Api;
use crate::http::middleware::{Middleware, MiddlewareConfig};
use crate::http::router::Router;

pub(crate) mod handlers;
mod route;
pub(crate) mod router;
mod request;
pub mod response;
mod writes;
mod quorum;
pub mod middleware;
pub(crate) mod transport;
pub mod monitoring_port;
mod chunks;
mod limits;
pub mod assets;
pub(crate) mod fuzz;

pub use handlers::openapi::openapi_json;
pub use route::Endpoint;

/// Each method of each route, in the order of the table. Tests of all routes begin here.
#[must_use]
pub fn endpoints() -> Vec<Endpoint> {
    handlers::routes().iter().flat_map(route::Route::endpoints).collect()
}

/// Serves HTTP on `listener` until `shutdown` completes, then finishes the requests in flight within a time limit.
///
/// The futures are boxed so that the code of the port is compiled once, in this crate. Rust compiles the body of an
/// `async fn` again in each crate that awaits it.
pub fn serve<'a>(
    listener: TcpListener,
    api: Api,
    config: &'a MiddlewareConfig,
    shutdown: BoxFuture<'a, ()>,
) -> BoxFuture<'a, ()> {
    Box::pin(async move {
        let router = Router::new(api.clone(), Middleware::new(config, &api));
        tokio::select! {
            () = transport::accept(listener, router, shutdown) => {}
            () = handlers::events::purge_log(&api) => {}
            never = api.overload.report(&api.metrics.overloaded) => match never {},
        }
    })
}
