//! The access log: one event per request.
//!
//! Off by default, because a path contains the ids of posts and users. The query string is left
//! out: a cursor in it contains a user id too.

use std::net::IpAddr;
use std::time::Duration;

use axum::body::HttpBody;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use axum::response::Response;

/// The target of the events; `--log likewise::access=warn` turns them off.
const TARGET: &str = "likewise::access";

/// Longer paths are cut, in bytes. Two ids of maximum length fit, even if every byte is percent-encoded.
const PATH_BYTES_MAX: usize = 4 << 10;

/// Longer request ids are ignored, in bytes.
const REQUEST_ID_BYTES_MAX: usize = 128;

static X_REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");

/// Logs a request once the head of its response is ready. `node` is the name of the node.
pub(crate) fn log(
    node: &HeaderValue,
    request: &Parts,
    client: Option<IpAddr>,
    took: Duration,
    response: &mut Response,
) {
    let id = request_id(&request.headers);
    let shown = |id: &HeaderValue| id.to_str().map(str::to_owned).ok();
    tracing::info!(
        target: TARGET,
        method = %request.method,
        path = shortened(request.uri.path()),
        status = response.status().as_u16(),
        microseconds = u64::try_from(took.as_micros()).unwrap_or(u64::MAX),
        bytes = response.body().size_hint().exact(),
        client = client.map(tracing::field::display),
        node = shown(node),
        request_id = id.as_ref().and_then(shown),
        "request"
    );
    if let Some(id) = id {
        response.headers_mut().insert(X_REQUEST_ID.clone(), id);
    }
}

/// The `X-Request-ID` that the client or a proxy has set, if it can be logged and returned unchanged.
fn request_id(headers: &HeaderMap) -> Option<HeaderValue> {
    let id = headers.get(&X_REQUEST_ID)?;
    let fits = (1..=REQUEST_ID_BYTES_MAX).contains(&id.len());
    (fits && id.as_bytes().iter().all(u8::is_ascii_graphic)).then(|| id.clone())
}

fn shortened(path: &str) -> &str {
    &path[..path.floor_char_boundary(PATH_BYTES_MAX)]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_short_printable_request_ids_are_logged() {
        let id = |id: &str| {
            let value = HeaderValue::from_bytes(id.as_bytes()).unwrap();
            request_id(&HeaderMap::from_iter([(X_REQUEST_ID.clone(), value)])).is_some()
        };
        assert!(id("7f-3") && id(&"x".repeat(128)));
        for other in ["", "a b", "\u{e9}", "a\tb", &"x".repeat(129)] {
            assert!(!id(other), "{other:?}");
        }
    }

    #[test]
    fn a_long_path_is_cut() {
        assert_eq!(shortened(&"x".repeat(5_000)).len(), PATH_BYTES_MAX);
        assert_eq!(shortened("/livez"), "/livez");
        assert_eq!(shortened(&"\u{20ac}".repeat(2_000)).len(), PATH_BYTES_MAX - 1);
    }
}
