//! Keeps the pages of other origins from changing a node that has no access control.
//!
//! A browser asks with a preflight request before it sends a PUT, a DELETE or a POST of JSON to another origin, and the
//! node agrees only for `--cors-origins`. But a browser sends other POSTs without asking, such as those of forms and
//! pings, and CORS then only hides the response. With access control, such a page lacks a token. Without it, the browser of
//! a developer would let any site write to their node.

use axum::http::header::{CONTENT_TYPE, HOST, ORIGIN};
use axum::http::request::Parts;
use axum::http::{Method, Version};

use crate::http::middleware::cors::CorsOrigins;
use crate::http::response::error::{ApiError, excerpt};

/// A page can't add these headers without a preflight. Behind a proxy, the node does not know its own origin, and the proxy
/// may handle CORS itself.
const FORWARDING_HEADERS: [&str; 6] =
    ["forwarded", "via", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-real-ip"];

/// JSON, JSON lines and backups. The list names the accepted types, because browsers also send types without a preflight
/// that no form can have, such as `text/ping` and `application/csp-report`.
const PREFLIGHTED_TYPES: [&str; 5] = [
    "application/json",
    "application/x-ndjson",
    "application/ndjson",
    "application/jsonl",
    likewise_backup::format::MEDIA_TYPE,
];

/// Refuses a change that a browser may have sent, without a preflight, for a page whose origin is not allowed.
pub(crate) fn check(cors: Option<&CorsOrigins>, request: &Parts) -> Result<(), ApiError> {
    let headers = &request.headers;
    let Some(origin) = headers.get(ORIGIN) else { return Ok(()) };
    if needs_preflight(request) {
        return Ok(());
    }
    let is_allowed = cors.is_some_and(|cors| cors.allowed(Some(origin)).is_some());
    // No browser speaks HTTP/1.0, but nginx does if it has no settings for its headers.
    let is_forwarded = request.version == Version::HTTP_10
        || FORWARDING_HEADERS.iter().any(|&name| headers.contains_key(name));
    let origin = String::from_utf8_lossy(origin.as_bytes());
    if is_allowed || is_forwarded || is_own(&origin, request) {
        return Ok(());
    }
    Err(ApiError::OtherOrigin(excerpt(&origin)))
}

/// Such a request has passed a preflight at the node or at a proxy, or does not come from a page of another origin.
fn needs_preflight(request: &Parts) -> bool {
    if request.method == Method::PUT || request.method == Method::DELETE {
        return true;
    }
    let Some(value) = request.headers.get(CONTENT_TYPE) else { return false };
    let text = String::from_utf8_lossy(value.as_bytes());
    // A page can send `text/plain; a=application/json` without a preflight, so the parameters must not count.
    let media_type = text.split(';').next().unwrap_or_default().trim_ascii();
    PREFLIGHTED_TYPES.iter().any(|name| media_type.eq_ignore_ascii_case(name))
}

fn is_own(origin: &str, request: &Parts) -> bool {
    // `none` means that no page has caused the request, but the user or an extension of the browser.
    let site = request.headers.get("sec-fetch-site");
    if site.is_some_and(|site| site == "same-origin" || site == "none") {
        return true;
    }
    // Browsers send that header only to HTTPS and to loopback.
    let host = request.headers.get(HOST).and_then(|host| host.to_str().ok());
    let host = host.or_else(|| Some(request.uri.authority()?.as_str()));
    origin
        .split_once("://")
        .zip(host)
        .is_some_and(|((_, of_page), host)| of_page.eq_ignore_ascii_case(host))
}
