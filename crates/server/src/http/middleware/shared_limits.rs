//! Explains a refusal whose likely cause is that many readers share the limits of one address.
//!
//! | the address is that of | sign | who is told |
//! |---|---|---|
//! | a proxy that is not trusted | it has reported another address | the client and the log |
//! | the site's own server | the request has no token, and is not from a browser | the client |
//! | a CDN whose header another proxy has replaced | none | the log |

use std::net::IpAddr;
use std::sync::Once;

use axum::http::header::{AUTHORIZATION, ORIGIN};
use axum::http::{HeaderMap, StatusCode};

use crate::budgets::Exceeded;
use crate::http::middleware::client_address::TrustedProxies;
use crate::http::response::error::ApiError;

/// Each warning is logged once, so that a flood of refusals can't flood the log.
pub(crate) struct SharedLimits {
    about_untrusted_proxy: Once,
    about_address: Once,
}

impl Default for SharedLimits {
    fn default() -> Self {
        Self { about_untrusted_proxy: Once::new(), about_address: Once::new() }
    }
}

impl SharedLimits {
    /// Adds the likely cause to a refusal with the status 429. Without `proxies`, no limit depends on an address.
    pub(crate) fn explain(
        &self,
        error: ApiError,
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
            self.about_untrusted_proxy.call_once(|| {
                tracing::warn!(
                    "a request from {address} with X-Forwarded-For has reached a limit; if that address is your proxy or \
                     CDN, all your readers share the limits of one client, so add --trusted-proxies {address}"
                );
            });
            return ApiError::ThroughUntrustedProxy(Box::new(error));
        }
        let is_from_browser =
            headers.contains_key(ORIGIN) || headers.contains_key("sec-fetch-site");
        let limits_address = match error {
            ApiError::RateLimited { .. } | ApiError::Budget(Exceeded::AnonymousIds { .. }) => true,
            // The budgets of a JWT belong to its user.
            _ if headers.contains_key(AUTHORIZATION) => false,
            _ if !is_from_browser => return ApiError::WithoutToken(Box::new(error)),
            _ => true,
        };
        if limits_address {
            self.about_address.call_once(|| {
                tracing::warn!(
                    "the address {address} has reached a limit: {error}. If it is the address of a proxy or a CDN, all \
                     your readers share that limit; trust each proxy, and let each add to X-Forwarded-For instead of \
                     replacing that header"
                );
            });
        }
        error
    }
}
