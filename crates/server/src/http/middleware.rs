//! The checks and logs between clients and handlers, and their settings. The [router](crate::http::router) calls them in order.

use std::time::Duration;

use ipnet::IpNet;

use crate::api::Api;
use crate::http::middleware::client_address::TrustedProxies;
use crate::http::middleware::cors::CorsOrigins;
use crate::http::middleware::rates::{Rate, Rates};
use crate::http::middleware::strangers::Strangers;
use crate::tls::TlsFiles;

pub(crate) mod access_log;
pub mod strangers;
pub mod cors;
pub(crate) mod other_origins;
pub(crate) mod admission;
pub(crate) mod unread_body;
pub mod rates;
pub(crate) mod shared_limits;
pub mod client_address;
pub(crate) mod access;
pub(crate) mod bearer;
pub(crate) mod revocation;
pub(crate) mod budgets;

/// The configuration of everything between clients and handlers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MiddlewareConfig {
    /// Whether a node without access control serves strangers too.
    pub open: bool,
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

/// Everything that can be configured between clients and handlers. By default all of it is off, and strangers are refused.
#[derive(Default)]
pub(crate) struct Middleware {
    /// What the clients of other machines get.
    pub(crate) strangers: Strangers,
    /// The origins that CORS allows.
    pub(crate) cors: Option<CorsOrigins>,
    /// The rate limit of each client.
    pub(crate) rates: Option<Rates>,
    /// The proxies whose `X-Forwarded-For` is trusted. `None` if nothing needs the client's address.
    pub(crate) proxies: Option<TrustedProxies>,
    /// Whether the access log is on.
    pub(crate) access_log: bool,
    /// The maximum age of a connection.
    pub(crate) connection_age_max: Option<Duration>,
}

impl Middleware {
    pub(crate) fn new(config: &MiddlewareConfig, api: &Api) -> Self {
        let needs_address =
            config.rate.is_some() || config.access_log || api.access.needs_addresses();
        let proxies = || TrustedProxies(config.trusted_proxies.clone());
        let strangers = match (api.access.is_open(), config.open) {
            (false, _) => Strangers::NeedToken,
            (true, false) => Strangers::Refused,
            (true, true) => Strangers::Trusted,
        };
        Self {
            strangers,
            cors: config.cors.clone(),
            rates: config.rate.map(Rates::new),
            proxies: needs_address.then(proxies),
            access_log: config.access_log,
            connection_age_max: config.connection_age_max,
        }
    }
}
