//! Redirects, which proxies send, for example from `http://` to `https://`.
//!
//! A write follows none, because it would become a GET and look successful. A read follows a redirect, but must arrive at
//! the route that it asked for, because a login page would otherwise look like a node.

use ureq::http::{HeaderMap, HeaderValue, Request, Response, StatusCode, Uri, header};
use ureq::middleware::MiddlewareNext;
use ureq::{Body, ResponseExt, SendBody};

use super::header_text;
use crate::error::excerpt;

/// The most redirects that one read follows.
pub(super) const REDIRECTS_MAX: u32 = 10;

/// Turns the response of another route back into the redirect that led there.
pub(super) fn check_target(
    request: Request<SendBody<'_>>,
    next: MiddlewareNext<'_>,
) -> Result<Response<Body>, ureq::Error> {
    let asked = request.uri().clone();
    let mut response = next.handle(request)?;
    let reached = response.get_uri().clone();
    if last_segment(&reached) != last_segment(&asked) {
        *response.status_mut() = StatusCode::FOUND;
        let location =
            HeaderValue::try_from(reached.to_string()).map_err(ureq::http::Error::from)?;
        response.headers_mut().insert(header::LOCATION, location);
    }
    Ok(response)
}

/// A redirect may add or remove a prefix, so only the end of the path is compared.
fn last_segment(uri: &Uri) -> Option<&str> {
    uri.path().rsplit('/').next()
}

/// What to tell the user about a redirect that was not followed.
pub(super) fn explanation(headers: &HeaderMap) -> String {
    let location = header_text(headers, "location");
    // The query of a login page may contain secrets.
    let location = location.and_then(|url| url.split('?').next()).unwrap_or_default();
    format!(
        "the server redirects to {:?}; set --url to the address at which the node itself answers",
        excerpt(location)
    )
}
