//! Reading request bodies, within bounds of size and time, and writing response bodies.

use std::collections::BTreeMap;
use std::io::Write;

use axum::body::Body;
use axum::extract::{FromRequest, Request};
use axum::http::header::{
    ACCEPT, ACCEPT_ENCODING, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_TYPE, ETAG, IF_NONE_MATCH,
    VARY,
};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};
use axum::response::Response;
use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use http_body_util::BodyExt;
use hyper::body::Body as _;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use tokio::time::timeout;

use crate::budgets::pool::{Lease, Resource, SMALL_BYTES_MAX};
use crate::budgets::visitor::{REQUEST_WORK, Visitor};
use crate::http::Api;
use crate::http::error::ApiError;
use crate::http::limits::JSON_BYTES_MAX;

/// Reads the whole body, up to [`JSON_BYTES_MAX`] bytes. They count towards the budget of bytes until they are dropped.
pub(crate) async fn read(
    mut body: Body,
    api: &Api,
    visitor: Option<&Visitor>,
) -> Result<Bytes, ApiError> {
    let announced = usize::try_from(body.size_hint().lower()).unwrap_or(usize::MAX);
    let mut lease = Lease::empty(&api.budgets, Resource::Bytes, visitor);
    let mut bytes = Vec::new();
    reserve(&mut bytes, announced, &mut lease, visitor).await?;
    let read = async {
        while let Some(frame) = body.frame().await {
            let data = frame.map_err(broken)?.into_data().unwrap_or_default();
            reserve(&mut bytes, data.len(), &mut lease, visitor).await?;
            bytes.extend_from_slice(&data);
            // A body can come in frames of one byte.
            if let Some(visitor) = visitor.filter(|_| bytes.len() > SMALL_BYTES_MAX) {
                visitor.take_work(REQUEST_WORK).await?;
            }
        }
        Ok(())
    };
    let time = api.limits.body_time;
    match timeout(time, read).await {
        Ok(result) => result.map(|()| lease.attach(bytes.into())),
        Err(_) => Err(ApiError::BodyTimeout { bytes: bytes.len() as u64, seconds: time.as_secs() }),
    }
}

/// Makes room for `more` bytes, if the limit and the budgets allow it.
async fn reserve(
    bytes: &mut Vec<u8>,
    more: usize,
    lease: &mut Lease,
    visitor: Option<&Visitor>,
) -> Result<(), ApiError> {
    let needed = bytes.len().saturating_add(more);
    if needed > JSON_BYTES_MAX {
        return Err(ApiError::JsonTooLarge);
    }
    if needed > bytes.capacity() {
        let capacity = (bytes.capacity() * 2).clamp(needed, JSON_BYTES_MAX);
        lease.resize(capacity)?;
        if let Some(visitor) = visitor.filter(|_| capacity > SMALL_BYTES_MAX) {
            visitor.pace(capacity - bytes.capacity()).await?;
        }
        bytes.reserve_exact(capacity - bytes.len());
    }
    Ok(())
}

/// Refuses options in the body of a write. Ignoring `{"kind":"down"}` would write another like than the client
/// meant. Other bodies pass, because some clients always send one.
pub(crate) struct NoBody;

impl FromRequest<Api> for NoBody {
    type Rejection = ApiError;

    async fn from_request(request: Request, api: &Api) -> Result<Self, ApiError> {
        if request.body().is_end_stream() {
            return Ok(Self);
        }
        let visitor: Option<Visitor> = request.extensions().get().cloned();
        let is_put = request.method() == Method::PUT;
        // Boxed, so that the futures of requests without a body stay small.
        let body = Box::pin(read(request.into_body(), api, visitor.as_ref())).await?;
        let Some(option) = ignored_option(&body, is_put) else { return Ok(Self) };
        Err(ApiError::Body(format!(
            "this route reads no body, and would ignore {option:?}; use PUT to like and DELETE to unlike, with options \
             as query parameters, such as ?kind=down"
        )))
    }
}

/// An option in a JSON object or a form that asks for something else than a write does by default.
fn ignored_option(body: &[u8], is_put: bool) -> Option<&'static str> {
    let text = String::from_utf8_lossy(body);
    let text = text.trim_start_matches('\u{feff}').trim();
    let object: BTreeMap<String, &RawValue> = serde_json::from_str(text).unwrap_or_default();
    let value = |name: &str| match object.get(name) {
        Some(value) => Some(value.get().trim_matches('"')),
        None => text.split('&').find_map(|field| field.strip_prefix(name)?.strip_prefix('=')),
    };
    let liked = if is_put { "true" } else { "false" };
    let defaults =
        [("kind", "like"), ("liked", liked), ("seen", ""), ("at", ""), ("consistency", "local")];
    let differs = |&(name, default): &(&str, &str)| {
        value(name).is_some_and(|value| ![default, "null"].contains(&value))
    };
    defaults.into_iter().find(differs).map(|(name, _)| name)
}

/// Parses a JSON object. Without this check, serde would take an array for the fields of a struct in their order, so
/// `["ann","hello"]` would be a like of the post `ann`.
pub(crate) fn object<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> Result<T, String> {
    let found = match bytes.trim_ascii_start().first() {
        Some(b'[') => "an array",
        Some(b'"') => "a string",
        Some(b'-' | b'0'..=b'9') => "a number",
        Some(b't' | b'f' | b'n') => "no object",
        _ => return serde_json::from_slice(bytes).map_err(|error| error.to_string()),
    };
    // If it is not JSON at all, that is the error to report.
    let parsed = serde_json::from_slice::<IgnoredAny>(bytes).map_err(|error| error.to_string());
    parsed.and_then(|_| Err(format!("expected a JSON object, found {found}")))
}

/// The error for a body that ends early. The client has usually disconnected and won't read it.
pub(crate) fn broken(error: axum::Error) -> ApiError {
    ApiError::Body(format!("the body ended early ({error}); send it again"))
}

/// A 200 response with `value` as JSON. No cache may store it: it changes at any time, and may name users.
pub(crate) fn json<T: Serialize>(value: &T) -> Response {
    let mut bytes = Vec::with_capacity(256);
    serde_json::to_writer(&mut bytes, value).expect("response types serialize to JSON");
    if bytes.len() > SMALL_BYTES_MAX {
        // The budget of bytes counts the length.
        bytes.shrink_to_fit();
    }
    let mut response = Response::new(Body::from(bytes));
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

/// A 200 response with `value` as JSON and `tag` as its ETag, or a 304 if the client already has this version.
pub(crate) fn tagged_json<T: Serialize>(headers: &HeaderMap, tag: &str, value: &T) -> Response {
    let mut response = if has_tag(headers, tag) {
        let mut response = Response::new(Body::empty());
        *response.status_mut() = StatusCode::NOT_MODIFIED;
        response
    } else {
        json(value)
    };
    let tag = HeaderValue::from_str(tag).expect("tags are printable ASCII");
    response.headers_mut().insert(ETAG, tag);
    response
}

/// Whether `If-None-Match` contains this ETag.
pub(crate) fn has_tag(headers: &HeaderMap, tag: &str) -> bool {
    headers.get_all(IF_NONE_MATCH).iter().any(|list| list_has_tag(list, tag))
}

/// Whether one `If-None-Match` value contains `tag`, by the weak comparison that RFC 9110 requires.
fn list_has_tag(list: &HeaderValue, tag: &str) -> bool {
    let strong = |tag: &str| tag.strip_prefix("W/").unwrap_or(tag).to_owned();
    let list = list.to_str().unwrap_or_default();
    // Our tags contain no comma, so splitting at commas is safe.
    list.trim() == "*" || list.split(',').any(|listed| strong(listed.trim()) == strong(tag))
}

/// A 200 response with plain text. No cache may store it.
pub(crate) fn text(text: String) -> Response {
    let mut response = Response::new(Body::from(text));
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/plain; charset=utf-8"));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

/// Whether the `Accept` header names this media type, and `other` with no higher quality. Ranges such as `*/*` don't
/// count.
pub(crate) fn prefers(headers: &HeaderMap, media: &str, other: &str) -> bool {
    let quality = quality_of(headers, ACCEPT, media);
    quality > 0.0 && quality >= quality_of(headers, ACCEPT, other)
}

/// The quality of a choice in a header such as `Accept` (RFC 9110, section 12.5), or 0 if it is not named.
fn quality_of(headers: &HeaderMap, header: HeaderName, choice: &str) -> f32 {
    let accept = headers.get_all(header).iter().filter_map(|accept| accept.to_str().ok());
    let qualities = accept.flat_map(|accept| accept.split(',')).filter_map(|range| {
        let mut parts = range.split(';').map(str::trim);
        parts.next().filter(|name| name.eq_ignore_ascii_case(choice))?;
        let quality = parts.find_map(|part| {
            let (name, value) = part.split_once('=')?;
            name.trim_end().eq_ignore_ascii_case("q").then(|| value.trim().parse().unwrap_or(0.0))
        });
        Some(quality.unwrap_or(1.0))
    });
    qualities.fold(0.0, f32::max)
}

/// Like [`text`], and compressed if the client accepts that. No cache stores it, so it needs no `Vary`.
pub(crate) fn compressed_text(headers: &HeaderMap, content: String) -> Response {
    if quality_of(headers, ACCEPT_ENCODING, "gzip") <= 0.0 {
        return text(content);
    }
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    let bytes = encoder.write_all(content.as_bytes()).and_then(|()| encoder.finish());
    let mut response = text(String::new());
    *response.body_mut() = bytes.expect("writing to memory can't fail").into();
    response.headers_mut().insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    response
}

/// Tells caches that the response depends on the `Accept` header.
pub(crate) fn varying(mut response: Response) -> Response {
    response.headers_mut().insert(VARY, HeaderValue::from_static("accept"));
    response
}

/// Returns an error if the `Content-Type` is not JSON. A missing `Content-Type` is accepted.
pub(crate) fn check_json(headers: &HeaderMap) -> Result<(), ApiError> {
    let Some(value) = headers.get(CONTENT_TYPE) else { return Ok(()) };
    let text = String::from_utf8_lossy(value.as_bytes());
    let name = text.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
    if name == "application/json" || (name.starts_with("application/") && name.ends_with("+json")) {
        return Ok(());
    }
    Err(ApiError::MediaType(text.into_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn if_none_match_accepts_lists_stars_and_weak_tags() {
        let has_tag = |list: &'static str, tag| list_has_tag(&HeaderValue::from_static(list), tag);
        assert!(
            has_tag("*", "\"1\"")
                && has_tag("\"0\", W/\"1\"", "\"1\"")
                && has_tag("\"a\"", "W/\"a\"")
        );
        assert!(
            !has_tag("\"0\",\"11\"", "\"1\"") && !has_tag("", "\"1\"") && !has_tag("1", "\"1\"")
        );
    }

    #[test]
    fn a_client_gets_json_if_it_names_it_and_prefers_nothing_else() {
        let wants = |accept: &'static str| {
            let headers = HeaderMap::from_iter([(ACCEPT, HeaderValue::from_static(accept))]);
            prefers(&headers, "application/json", "text/plain")
        };
        for accept in [
            "application/json",
            "text/html, Application/JSON;q=0.9",
            "text/plain; q=0.5, application/json; charset=utf-8; q=0.5",
            "application/json, text/plain, */*",
        ] {
            assert!(wants(accept), "{accept}");
        }
        for accept in [
            "*/*",
            "application/json5",
            "application/json;q=0",
            "application/json;q=0.1, text/plain",
            "application/json;q=much",
        ] {
            assert!(!wants(accept), "{accept}");
        }
    }
}
