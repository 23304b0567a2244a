//! The web pages in [`crate::http::assets`].

use axum::http::header::{ACCESS_CONTROL_ALLOW_ORIGIN, CACHE_CONTROL, LOCATION};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, Uri};
use axum::response::{IntoResponse, Response};

use crate::http::assets::{self, INDEX, elements};
use crate::http::request::call::Call;
use crate::http::request::parameter::{Form, IF_NONE_MATCH, Parameter, parameters, segment};
use crate::http::request::parameters::Parameters;
use crate::http::response::error::ApiError;

/// Lets cross-origin isolated pages load the file.
static RESOURCE_POLICY: HeaderName = HeaderName::from_static("cross-origin-resource-policy");

const FILE: Parameter = segment(1, "file", Form::Example("index.html"), "The file name");

parameters!(ToLoad: IF_NONE_MATCH);
parameters!(ToLoadFile: FILE, IF_NONE_MATCH);

/// Redirects to the dashboard.
#[utoipa::path(
    get, path = "/ui", operation_id = "redirectToDashboard", tag = "pages",
    responses((status = 308, description = "Redirect to /ui/")),
)]
pub(crate) async fn folder(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { uri, .. } = call;
    Parameters::parse(uri, &[])?;
    Ok(redirect(StatusCode::PERMANENT_REDIRECT))
}

/// Returns the dashboard: the likes of a period, with links to the state of the server and to a snippet.
#[utoipa::path(
    get, path = "/ui/", operation_id = "getDashboard", tag = "pages",
    params(ToLoad),
    responses(
        (status = 200, description = "The dashboard", body = String, content_type = "text/html"),
        (status = 304, description = "Not modified"),
    ),
)]
pub(crate) async fn index(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { uri, headers, .. } = call;
    asset(INDEX, uri, headers)
}

/// Returns a page or one of its assets. Scripts on the page may use the query string.
#[utoipa::path(
    get, path = "/ui/{file}", operation_id = "getPage", tag = "pages",
    params(ToLoadFile),
    responses(
        (status = 200, description = "The file", body = String, content_type = "text/html"),
        (status = 304, description = "Not modified"),
    ),
)]
pub(crate) async fn file(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { uri, headers, .. } = call;
    let first = FILE.segment(uri)?.unwrap_or_default();
    // If the path goes on, then its first part is a folder.
    let name = match uri.path().splitn(4, '/').nth(3) {
        Some(rest) => format!("{first}/{rest}").into(),
        None => first,
    };
    asset(&name, uri, headers)
}

/// Returns the like button, a JavaScript module that pages of any origin can load. Its requests still need permission.
#[utoipa::path(
    get, path = "/like-button.js", operation_id = "getLikeButton", tag = "pages",
    params(ToLoad),
    responses(
        (status = 200, description = "A module that defines the elements `like-button` and `like-reactions`", body = String, content_type = "text/javascript"),
        (status = 304, description = "Not modified"),
    ),
)]
pub(crate) async fn like_button(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { uri, headers, .. } = call;
    let mut response = asset(elements::FILE, uri, headers)?;
    let headers = response.headers_mut();
    // The script is a single file, so a cache may keep it. A new release reaches readers within five minutes.
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("public, max-age=300"));
    // Browsers require CORS for cross-origin modules.
    headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"));
    headers.insert(RESOURCE_POLICY.clone(), HeaderValue::from_static("cross-origin"));
    Ok(response)
}

fn asset(name: &str, uri: &Uri, headers: &HeaderMap) -> Result<Response, ApiError> {
    let missing = || ApiError::NoPage(uri.path().chars().take(200).collect());
    assets::answer(name, headers).ok_or_else(missing)
}

/// Redirects to the dashboard. The path is relative, so it works behind a prefix too.
pub(crate) fn redirect(status: StatusCode) -> Response {
    let mut response = status.into_response();
    response.headers_mut().insert(LOCATION, HeaderValue::from_static("ui/"));
    response
}
