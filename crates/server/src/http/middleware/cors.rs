//! Cross-origin resource sharing (CORS): which web pages of other origins may call the API.
//!
//! Source: the Fetch standard, "HTTP-CORS protocol". Every response gets the headers, so that pages can read errors too.
//! Preflight requests are answered before access control, because they carry no token. Credentials mode is not supported:
//! clients send tokens in a header.

use axum::http::header::{
    ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS, ACCESS_CONTROL_ALLOW_ORIGIN,
    ACCESS_CONTROL_EXPOSE_HEADERS, ACCESS_CONTROL_MAX_AGE, ACCESS_CONTROL_REQUEST_METHOD, ORIGIN,
    VARY,
};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse, Response};

use crate::http::route::Route;

/// How many seconds a browser may cache a preflight response. Kept short, so that removing an origin takes effect soon.
const PREFLIGHT_SECONDS: u32 = 600;

/// Request headers that pages may send, in addition to the safelisted ones.
const REQUEST_HEADERS: &str = "authorization, content-type, if-none-match, last-event-id, traceparent, tracestate, x-request-id";

/// Response headers that pages may read, in addition to the safelisted ones.
const RESPONSE_HEADERS: &str = "etag, likewise-alone, likewise-node, likewise-stale, likewise-truncated, \
                    ratelimit, ratelimit-policy, retry-after, x-request-id";

/// The configured origins.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CorsOrigins {
    /// All origins.
    Any,
    /// These origins, as browsers send them.
    Listed(Vec<HeaderValue>),
}

impl CorsOrigins {
    /// The entries of the setting, in their order.
    pub(crate) fn as_configured(&self) -> &[HeaderValue] {
        static ANY: [HeaderValue; 1] = [HeaderValue::from_static("*")];
        if let Self::Listed(list) = self { list } else { &ANY }
    }

    /// The value of `Access-Control-Allow-Origin` for `origin`, if it is allowed.
    pub(super) fn allowed(&self, origin: Option<&HeaderValue>) -> Option<HeaderValue> {
        match (self, origin) {
            (Self::Any, _) => Some(HeaderValue::from_static("*")),
            (Self::Listed(list), Some(origin)) if list.contains(origin) => Some(origin.clone()),
            (Self::Listed(_), _) => None,
        }
    }

    /// Adds the CORS headers to the response to a request with these headers.
    pub(crate) fn add_headers(&self, request: &HeaderMap, response: &mut Response) {
        let headers = response.headers_mut();
        if matches!(self, Self::Listed(_)) {
            // Caches must not serve the response for one origin to another.
            headers.append(VARY, HeaderValue::from_static("origin"));
        }
        if let Some(allowed) = self.allowed(request.get(ORIGIN)) {
            headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, allowed);
            headers
                .insert(ACCESS_CONTROL_EXPOSE_HEADERS, HeaderValue::from_static(RESPONSE_HEADERS));
        }
    }

    /// The response to a preflight request, or `None` for any other request.
    pub(crate) fn preflight(&self, route: &Route, request: &Parts) -> Option<Response> {
        let is_preflight = request.method == Method::OPTIONS
            && request.headers.contains_key(ORIGIN)
            && request.headers.contains_key(ACCESS_CONTROL_REQUEST_METHOD);
        if !is_preflight {
            return None;
        }
        let mut response = StatusCode::NO_CONTENT.into_response();
        // Without these headers, the browser blocks the request.
        if self.allowed(request.headers.get(ORIGIN)).is_some() {
            let headers = response.headers_mut();
            headers.insert(ACCESS_CONTROL_ALLOW_METHODS, allowed_methods(route));
            headers.insert(ACCESS_CONTROL_ALLOW_HEADERS, HeaderValue::from_static(REQUEST_HEADERS));
            headers.insert(ACCESS_CONTROL_MAX_AGE, HeaderValue::from(PREFLIGHT_SECONDS));
        }
        Some(response)
    }
}

/// An unknown path allows all methods. Otherwise a browser would report a CORS error, and hide the 404.
fn allowed_methods(route: &Route) -> HeaderValue {
    let all = [Method::GET, Method::PUT, Method::POST, Method::DELETE];
    let allowed = all.iter().filter(|method| route.is_unknown() || route.method(method).is_some());
    let names: Vec<_> = allowed.map(Method::as_str).collect();
    HeaderValue::try_from(names.join(", ")).expect("methods are tokens")
}
