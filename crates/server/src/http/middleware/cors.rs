//! Cross-origin resource sharing (CORS): which web pages of other origins may call the API.
//!
//! Source: the Fetch standard, "HTTP-CORS protocol". [`add_headers`] runs outside of every layer that can
//! respond, so that pages can read errors too. [`preflight`] runs before access control, because
//! preflight requests carry no token. Credentials mode is not supported: clients send tokens in a
//! header.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::header::{
    ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS, ACCESS_CONTROL_ALLOW_ORIGIN,
    ACCESS_CONTROL_EXPOSE_HEADERS, ACCESS_CONTROL_MAX_AGE, ACCESS_CONTROL_REQUEST_METHOD, ORIGIN,
    VARY,
};
use axum::http::{HeaderValue, Method, StatusCode};
use axum::middleware::Next;
use axum::response::Response;

/// How many seconds a browser may cache a preflight response. Kept short, so that removing an origin takes effect soon.
const PREFLIGHT_SECONDS: u32 = 600;

/// Request headers that pages may send, in addition to the safelisted ones.
const REQUEST_HEADERS: &str = "authorization, content-type, if-none-match, last-event-id, traceparent, tracestate, x-request-id";

/// Response headers that pages may read, in addition to the safelisted ones.
const RESPONSE_HEADERS: &str = "etag, likewise-alone, likewise-node, likewise-truncated, ratelimit, \
                    ratelimit-policy, retry-after, x-request-id";

/// The configured origins.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CorsOrigins {
    /// All origins.
    Any,
    /// These origins, as browsers send them.
    Listed(Vec<HeaderValue>),
}

impl CorsOrigins {
    /// The value of `Access-Control-Allow-Origin` for `origin`, if it is allowed.
    fn allowed(&self, origin: Option<&HeaderValue>) -> Option<HeaderValue> {
        match (self, origin) {
            (Self::Any, _) => Some(HeaderValue::from_static("*")),
            (Self::Listed(list), Some(origin)) if list.contains(origin) => Some(origin.clone()),
            (Self::Listed(_), _) => None,
        }
    }
}

/// Adds the CORS headers to a response.
pub(crate) async fn add_headers(
    State(cors): State<Arc<CorsOrigins>>,
    request: Request,
    next: Next,
) -> Response {
    let allowed = cors.allowed(request.headers().get(ORIGIN));
    let mut response = next.run(request).await;
    let headers = response.headers_mut();
    if matches!(*cors, CorsOrigins::Listed(_)) {
        // Caches must not serve the response for one origin to another.
        headers.append(VARY, HeaderValue::from_static("origin"));
    }
    if let Some(allowed) = allowed {
        headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, allowed);
        headers.insert(ACCESS_CONTROL_EXPOSE_HEADERS, HeaderValue::from_static(RESPONSE_HEADERS));
    }
    response
}

/// The preflight response of a route. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Preflights {
    cors: Arc<CorsOrigins>,
    methods: HeaderValue,
}

impl Preflights {
    /// For a route that accepts `methods`.
    pub(crate) fn new(cors: &Arc<CorsOrigins>, methods: &[Method]) -> Self {
        let names: Vec<&str> = methods.iter().map(Method::as_str).collect();
        let methods = HeaderValue::from_str(&names.join(", ")).expect("methods are tokens");
        Self { cors: cors.clone(), methods }
    }
}

/// Answers preflight requests.
pub(crate) async fn preflight(
    State(preflights): State<Preflights>,
    request: Request,
    next: Next,
) -> Response {
    let headers = request.headers();
    let is_preflight =
        headers.contains_key(ORIGIN) && headers.contains_key(ACCESS_CONTROL_REQUEST_METHOD);
    if request.method() != Method::OPTIONS || !is_preflight {
        return next.run(request).await;
    }
    let mut response = Response::new(Body::empty());
    *response.status_mut() = StatusCode::NO_CONTENT;
    // Without these headers, the browser blocks the request.
    if preflights.cors.allowed(headers.get(ORIGIN)).is_some() {
        let headers = response.headers_mut();
        headers.insert(ACCESS_CONTROL_ALLOW_METHODS, preflights.methods.clone());
        headers.insert(ACCESS_CONTROL_ALLOW_HEADERS, HeaderValue::from_static(REQUEST_HEADERS));
        headers.insert(ACCESS_CONTROL_MAX_AGE, HeaderValue::from(PREFLIGHT_SECONDS));
    }
    response
}
