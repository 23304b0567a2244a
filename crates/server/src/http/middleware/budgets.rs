//! Applies the [budgets](crate::budgets) that all routes have: a visitor's requests in flight, and unread responses.

use axum::body::{Body, HttpBody};
use axum::response::{IntoResponse, Response};
use http_body_util::BodyExt;
use likewise_access::permission::{Caller, RequiredPermission};

use crate::api::Api;
use crate::budgets::pool::{Lease, Resource, SMALL_BYTES_MAX};
use crate::budgets::visitor::Visitor;
use crate::client_key::ClientKey;
use crate::http::response::error::ApiError;

/// The budgets of the caller, if the caller is a visitor. Public routes don't check who calls them, and have no budgets.
pub(crate) fn visitor(
    api: &Api,
    required: RequiredPermission,
    caller: Option<&Caller>,
    client: ClientKey,
) -> Option<Visitor> {
    let caller = caller.filter(|_| required != RequiredPermission::Public)?;
    api.budgets.visitor(caller, client)
}

/// Checks the budgets of a visitor. The request counts as in flight until the lease is dropped.
pub(crate) fn admit(api: &Api, visitor: &Visitor) -> Result<Lease, ApiError> {
    visitor.check_bytes()?;
    Ok(api.budgets.lease(Resource::Requests, Some(visitor), 1)?)
}

/// Whether a response needs [`hold`]. Streamed responses have no known size, and limits of their own.
pub(crate) fn is_large(response: &Response) -> bool {
    response.body().size_hint().exact().is_some_and(|bytes| bytes > SMALL_BYTES_MAX as u64)
}

/// Counts a response until its client has taken it. Without room, a read gets an error instead. A write has happened,
/// so its response is always sent.
pub(crate) async fn hold(
    api: &Api,
    visitor: Option<&Visitor>,
    response: Response,
    is_read: bool,
) -> Response {
    let (parts, body) = response.into_parts();
    let bytes = body.collect().await.expect("a body of known size is in memory").to_bytes();
    if let Some(visitor) = visitor {
        visitor.charge_bytes(bytes.len());
    }
    let mut lease = Lease::empty(&api.budgets, Resource::Bytes, visitor);
    if !is_read {
        lease.force(bytes.len());
    } else if let Err(exceeded) = lease.resize(bytes.len()) {
        return ApiError::from(exceeded).into_response();
    }
    Response::from_parts(parts, Body::from(lease.attach(bytes)))
}
