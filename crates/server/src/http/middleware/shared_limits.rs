//! Explains a refusal whose likely cause is that many readers share the limits of one address.
//!
//! | the address is that of | sign | who is told |
//! |---|---|---|
//! | a proxy that is not trusted | it has reported another address | the client and the log |
//! | the site's own server | the request has no token, and is not from a browser | the client |
//! | a CDN whose header another proxy has replaced | none | the log |

use std::net::IpAddr;
use std::time::{Duration, Instant};

use axum::http::header::{AUTHORIZATION, ORIGIN};
use axum::http::{HeaderMap, StatusCode};
use likewise_access::Access;
use likewise_access::permission::Caller;
use parking_lot::Mutex;

use crate::budgets::Exceeded;
use crate::http::middleware::bearer;
use crate::http::middleware::client_address::TrustedProxies;
use crate::http::response::error::ApiError;

/// The least time between two warnings of one sort, so that a flood of refusals can't flood the log.
const WARNING_INTERVAL: Duration = Duration::from_mins(10);

/// When each warning was last logged.
#[derive(Default)]
pub(crate) struct SharedLimits {
    about_untrusted_proxy: Mutex<Option<Instant>>,
    about_address: Mutex<Option<Instant>>,
}

/// Whether to log a warning now. If so, notes the time.
fn is_due(logged_at: &Mutex<Option<Instant>>) -> bool {
    let mut logged_at = logged_at.lock();
    let is_due = logged_at.is_none_or(|at| at.elapsed() >= WARNING_INTERVAL);
    if is_due {
        *logged_at = Some(Instant::now());
    }
    is_due
}

impl SharedLimits {
    /// Adds the likely cause to a refusal with the status 429. Without `proxies`, no limit depends on an address.
    pub(crate) fn explain(
        &self,
        error: ApiError,
        access: &Access,
        proxies: Option<&TrustedProxies>,
        peer: IpAddr,
        headers: &HeaderMap,
    ) -> ApiError {
        let Some(proxies) = proxies.filter(|_| error.status() == StatusCode::TOO_MANY_REQUESTS)
        else {
            return error;
        };
        let address = proxies.client(peer, headers);
        if proxies.ends_at_untrusted_proxy(peer, headers) {
            if is_due(&self.about_untrusted_proxy) {
                tracing::warn!(
                    "a request from {address} with X-Forwarded-For has reached a limit. If that is your own proxy, all your \
                     readers share the limits of one client, so add --trusted-proxies {address}; for your CDN, add the \
                     ranges that it publishes. Any client can send that header, so add no address that you don't know"
                );
            }
            return ApiError::ThroughUntrustedProxy(Box::new(error));
        }
        let is_from_browser =
            headers.contains_key(ORIGIN) || headers.contains_key("sec-fetch-site");
        let limits_address = match error {
            ApiError::RateLimited { .. } | ApiError::Budget(Exceeded::AnonymousIds { .. }) => true,
            // The budgets of a JWT with a user belong to that user.
            _ if headers.contains_key(AUTHORIZATION) => {
                let caller = bearer::token(headers).and_then(|token| access.caller(token));
                matches!(caller, Ok(Caller::Guest(_) | Caller::Anonymous(_)))
            }
            _ if !is_from_browser => return ApiError::WithoutToken(Box::new(error)),
            _ => true,
        };
        if limits_address && is_due(&self.about_address) {
            tracing::warn!(
                "the address {address} has reached a limit: {error}. If it is the address of your proxy or CDN, all your \
                 readers share that limit; list each proxy in --trusted-proxies, and let each add to X-Forwarded-For \
                 instead of replacing that header"
            );
        }
        error
    }
}
