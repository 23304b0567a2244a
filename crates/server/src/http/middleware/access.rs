//! Access control: checks the token of each request before its handler runs.
//!
//! ```text
//! request ──> token ──> caller ──> required permission ──> handler: asks its `Requester`
//!               └─> 401                  └─> 403                └─> 403
//! ```

use axum::http::HeaderMap;
use likewise_access::denial::Denial;
use likewise_access::permission::{Caller, RequiredPermission};

use crate::api::Api;
use crate::http::middleware::bearer;
use crate::http::request::requester::require;
use crate::http::response::error::ApiError;

/// Returns the caller of a request that has the required permission. `None` on a node without access control.
pub(crate) async fn authorize(
    api: &Api,
    required: RequiredPermission,
    headers: &HeaderMap,
) -> Result<Option<Caller>, ApiError> {
    if api.access.is_open() {
        return Ok(None);
    }
    if required == RequiredPermission::Public {
        return Ok(Some(Caller::Public));
    }
    let caller = match bearer::token(headers) {
        Ok(token) => api.access.wait_for_caller(token).await,
        // An invalid token is never treated as no token: its client must learn that it needs a new one.
        Err(Denial::Missing) if api.access.visitors().public.is_some() => Ok(Caller::Public),
        Err(denial) => Err(denial),
    };
    let caller = caller.map_err(|denial| api.denied(denial))?;
    require(&caller, required).map_err(|denial| api.denied(denial))?;
    Ok(Some(caller))
}

/// Whether a request has a valid token of the operator. Unlike [`authorize`], this counts no denial.
pub(crate) fn has_token_to_read(api: &Api, headers: &HeaderMap) -> bool {
    let caller = bearer::token(headers).and_then(|token| api.access.caller(token));
    caller.is_ok_and(|caller| caller.has(RequiredPermission::Read))
}
