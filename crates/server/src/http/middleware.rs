//! What a request passes on the way to its handler. Middleware that is not configured is not installed.
//!
//! ```text
//! access log ──> CORS ──> limits and metrics ──> rate limit ──> permission ──> budgets ──> handler
//! ```

use std::sync::Arc;
use std::time::Duration;

use axum::http::Method;
use axum::middleware::from_fn_with_state;
use axum::routing::MethodRouter;
use ipnet::IpNet;

use crate::api::Api;
use crate::http::middleware::client_address::TrustedProxies;
use crate::http::middleware::cors::{CorsOrigins, Preflights};
use crate::http::middleware::observe::{Observe, Shedding};
use crate::http::middleware::rates::{Rate, Rates};
use crate::tls::TlsFiles;

mod access_log;
pub mod cors;
pub(crate) mod observe;
mod unread_body;
pub mod rates;
pub mod client_address;
pub(crate) mod access;
pub(crate) mod bearer;
pub(crate) mod budgets;

/// The configuration of everything between clients and handlers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MiddlewareConfig {
    /// The certificate and key for TLS; `None` to serve without TLS.
    pub tls: Option<TlsFiles>,
    /// The origins that CORS allows; `None` to send no CORS headers.
    pub cors: Option<CorsOrigins>,
    /// The rate limit of each client, if any.
    pub rate: Option<Rate>,
    /// The proxies whose `X-Forwarded-For` is trusted.
    pub trusted_proxies: Vec<IpNet>,
    /// Whether the access log is on.
    pub access_log: bool,
    /// The maximum age of a connection, if any.
    pub connection_age_max: Option<Duration>,
    /// How long the node still accepts connections after the signal to stop.
    pub drain_delay: Duration,
}

/// Everything that can be configured between clients and handlers. By default all of it is off.
#[derive(Clone, Default)]
pub(crate) struct Middleware {
    /// The origins that CORS allows.
    pub(crate) cors: Option<Arc<CorsOrigins>>,
    /// The rate limit of each client.
    pub(crate) rates: Option<Rates>,
    /// The proxies whose `X-Forwarded-For` is trusted. `None` if nothing needs the client's address.
    pub(crate) proxies: Option<Arc<TrustedProxies>>,
    /// Whether the access log is on.
    pub(crate) access_log: bool,
    /// The maximum age of a connection.
    pub(crate) connection_age_max: Option<Duration>,
}

impl Middleware {
    pub(crate) fn new(config: &MiddlewareConfig, api: &Api) -> Self {
        let needs_address =
            config.rate.is_some() || config.access_log || api.access.needs_addresses();
        let proxies = || Arc::new(TrustedProxies(config.trusted_proxies.clone()));
        Self {
            cors: config.cors.clone().map(Arc::new),
            rates: config.rate.map(Rates::new),
            proxies: needs_address.then(proxies),
            access_log: config.access_log,
            connection_age_max: config.connection_age_max,
        }
    }
}

/// Wraps a route in its middleware, innermost first. The headers of [`cors`] and the access log are outside of load
/// shedding: pages must be able to read a 503, and operators want to see it in the log.
pub(crate) fn wrap(
    api: &Api,
    middleware: &Middleware,
    template: &'static str,
    shedding: Shedding,
    accepted: &[Method],
    mut methods: MethodRouter<Api>,
) -> MethodRouter<Api> {
    if let Some(rates) = middleware.rates.as_ref().filter(|_| shedding != Shedding::AlwaysServed) {
        let state = (rates.clone(), api.metrics.rate_limited.clone());
        methods = methods.layer(from_fn_with_state(state, rates::limit));
    }
    if let Some(cors) = &middleware.cors {
        let preflights = Preflights::new(cors, accepted);
        methods = methods.layer(from_fn_with_state(preflights, cors::preflight));
    }
    methods = methods.layer(Observe::new(api, template, shedding));
    if let Some(cors) = &middleware.cors {
        methods = methods.layer(from_fn_with_state(cors.clone(), cors::add_headers));
    }
    if middleware.access_log {
        methods = methods.layer(from_fn_with_state(api.node_header.clone(), access_log::log));
    }
    methods
}
