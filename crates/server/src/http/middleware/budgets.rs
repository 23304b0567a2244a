//! Applies the [budgets](crate::budgets) that all routes have: a visitor's requests in flight, and unread responses.

use std::convert::Infallible;

use axum::body::{Body, HttpBody};
use axum::extract::{OptionalFromRequestParts, Request, State};
use axum::http::request::Parts;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use http_body_util::BodyExt;

use crate::api::Api;
use crate::budgets::pool::{Lease, Resource, SMALL_BYTES_MAX};
use crate::budgets::visitor::Visitor;
use crate::http::middleware::client_address::client_key;
use crate::http::response::error::ApiError;

/// Runs after the permission check. If the caller is a visitor, adds the [`Visitor`] to the request and the response.
pub(crate) async fn admit(
    State(api): State<Api>,
    mut request: Request,
    next: Next,
) -> Result<Response, ApiError> {
    let caller = request.extensions().get();
    let visitor = caller.and_then(|caller| api.budgets.visitor(caller, client_key(&request)));
    let Some(visitor) = visitor else { return Ok(next.run(request).await) };
    visitor.check_bytes()?;
    let _lease = api.budgets.lease(Resource::Requests, Some(&visitor), 1)?;
    request.extensions_mut().insert(visitor.clone());
    let mut response = next.run(request).await;
    response.extensions_mut().insert(visitor);
    Ok(response)
}

impl OptionalFromRequestParts<Api> for Visitor {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &Api) -> Result<Option<Self>, Infallible> {
        Ok(parts.extensions.get().cloned())
    }
}

/// Whether a response needs [`hold`]. Streamed responses have no known size, and limits of their own.
pub(crate) fn is_large(response: &Response) -> bool {
    response.body().size_hint().exact().is_some_and(|bytes| bytes > SMALL_BYTES_MAX as u64)
}

/// Counts a response until its client has taken it. Without room, a read gets an error instead. A write has happened,
/// so its response is always sent.
pub(crate) async fn hold(api: &Api, response: Response, is_read: bool) -> Response {
    let (mut parts, body) = response.into_parts();
    let bytes = body.collect().await.expect("a body of known size is in memory").to_bytes();
    let visitor: Option<Visitor> = parts.extensions.remove();
    if let Some(visitor) = &visitor {
        visitor.charge_bytes(bytes.len());
    }
    let mut lease = Lease::empty(&api.budgets, Resource::Bytes, visitor.as_ref());
    if !is_read {
        lease.force(bytes.len());
    } else if let Err(exceeded) = lease.resize(bytes.len()) {
        return ApiError::from(exceeded).into_response();
    }
    Response::from_parts(parts, Body::from(lease.attach(bytes)))
}
