//! The limits that apply to the requests of all clients.

use axum::http::header::{IF_MATCH, IF_UNMODIFIED_SINCE};
use axum::http::request::Parts;
use likewise_replica::cluster::health::Health;

use crate::api::Api;
use crate::http::limits::URI_BYTES_MAX;
use crate::http::response::error::ApiError;
use crate::http::route::Shedding;
use crate::metrics::Shed;
use crate::metrics::open::OpenGuard;

/// Checks the limits. The request counts as in flight until the guard is dropped.
pub(crate) fn admit(api: &Api, shedding: Shedding, head: &Parts) -> Result<OpenGuard, ApiError> {
    let in_flight = OpenGuard::new(&api.metrics.requests_in_flight);
    let max = api.limits.requests_max;
    if shedding == Shedding::Sheds && api.node.health() == Health::Joining {
        return Err(ApiError::NotReady(api.node.status().detail));
    }
    if shedding != Shedding::AlwaysServed && in_flight.others as usize >= max {
        api.metrics.count_shed(Shed::Requests);
        return Err(ApiError::TooMany { what: "requests", max });
    }
    match head.uri.path_and_query().map_or(0, |uri| uri.as_str().len()) {
        bytes if bytes > URI_BYTES_MAX => Err(ApiError::UriTooLong(bytes)),
        _ if is_conditional_write(head) => Err(ApiError::Precondition),
        _ => Ok(in_flight),
    }
}

fn is_conditional_write(head: &Parts) -> bool {
    let conditions = [IF_MATCH, IF_UNMODIFIED_SINCE];
    !head.method.is_safe() && conditions.iter().any(|name| head.headers.contains_key(name))
}
