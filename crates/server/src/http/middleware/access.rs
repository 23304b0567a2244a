//! Access control: checks the token of each request before its handler runs.
//!
//! ```text
//! request ──> token ──> caller ──> required permission ──> handler: asks its `Requester`
//!               └─> 401                  └─> 403                └─> 403
//! ```

use axum::http::{HeaderMap, HeaderValue};
use likewise_access::denial::Denial;
use likewise_access::permission::{Caller, Permission, RequiredPermission};

use crate::api::Api;
use crate::http::middleware::bearer;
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

/// Returns an error unless the caller has a permission. Without a token, the remedy is to send one.
pub(crate) fn require(caller: &Caller, required: RequiredPermission) -> Result<(), Denial> {
    match required.permission().filter(|_| !caller.has(required)) {
        None => Ok(()),
        Some(_) if *caller == Caller::Public => Err(Denial::Missing),
        // Every token of the file can read, so only an export can be what it lacks.
        Some(Permission::Read) if matches!(caller, Caller::Token { .. }) => Err(Denial::Export),
        Some(permission) => Err(Denial::Permission(permission)),
    }
}

impl Api {
    /// The error for a denied request, which is counted.
    pub(crate) fn denied(&self, denial: Denial) -> ApiError {
        self.metrics.count_denied(denial.reason());
        ApiError::Denied(denial)
    }
}

/// The `WWW-Authenticate` header of RFC 6750.
pub(crate) fn challenge(denial: &Denial) -> HeaderValue {
    const REALM: &str = "Bearer realm=\"likewise\"";
    let text = match denial {
        // A request without a token gets no error code (RFC 6750, section 3.1).
        Denial::Missing | Denial::NotPublic => REALM.to_owned(),
        Denial::Permission(permission) => {
            format!("{REALM}, error=\"insufficient_scope\", scope=\"{}\"", permission.as_str())
        }
        Denial::Export => return challenge(&Denial::Permission(Permission::Read)),
        _ if denial.is_for_valid_token() => format!("{REALM}, error=\"insufficient_scope\""),
        _ => format!("{REALM}, error=\"invalid_token\""),
    };
    HeaderValue::try_from(text).expect("the text is printable ASCII")
}
