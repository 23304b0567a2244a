//! Keeps the pages of other origins from changing a node that has no access control.
//!
//! CORS only hides the response from such a page: a browser sends a POST with plain text without asking first. With access
//! control, the page lacks a token. Without it, the browser of a developer would let any site write to their node.

use axum::http::Version;
use axum::http::header::{HOST, ORIGIN};
use axum::http::request::Parts;

use crate::http::middleware::cors::CorsOrigins;
use crate::http::response::error::{ApiError, excerpt};

/// A page can't add these headers without a preflight. Behind a proxy, the node does not know its own origin, and the proxy
/// may handle CORS itself.
const FORWARDING_HEADERS: [&str; 6] =
    ["forwarded", "via", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-real-ip"];

/// Refuses a change that a browser sends for a page whose origin is not allowed.
pub(crate) fn check(cors: Option<&CorsOrigins>, request: &Parts) -> Result<(), ApiError> {
    let headers = &request.headers;
    let Some(origin) = headers.get(ORIGIN) else { return Ok(()) };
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
