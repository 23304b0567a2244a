//! Access control: checks the token of each request before its handler runs.
//!
//! ```text
//! request ──> token ──> caller ──> required permission ──> handler: asks its `Requester`
//!               └─> 401                  └─> 403                └─> 403
//! ```
//!
//! Without access control this middleware is not installed, so it costs nothing.

use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue};
use axum::middleware::Next;
use axum::response::Response;
use likewise_access::denial::Denial;
use likewise_access::permission::{Caller, Permission, RequiredPermission};

use crate::api::Api;
use crate::http::middleware::bearer;
use crate::http::response::error::ApiError;

/// Checks the requests to one method of a route.
#[derive(Clone)]
pub(crate) struct PermissionCheck {
    api: Api,
    required: RequiredPermission,
}

impl PermissionCheck {
    /// `None` if the method is public.
    pub(crate) fn new(api: &Api, required: RequiredPermission) -> Option<Self> {
        let is_open = api.access.is_open() || required == RequiredPermission::Public;
        (!is_open).then(|| Self { api: api.clone(), required })
    }

    /// Passes a permitted request on, with its [`Caller`] as an extension.
    pub(crate) async fn run(
        State(check): State<Self>,
        mut request: Request,
        next: Next,
    ) -> Result<Response, ApiError> {
        let caller =
            check.authorize(request.headers()).await.map_err(|denial| check.api.denied(denial))?;
        request.extensions_mut().insert(caller);
        Ok(next.run(request).await)
    }

    async fn authorize(&self, headers: &HeaderMap) -> Result<Caller, Denial> {
        let access = &self.api.access;
        let caller = match bearer::token(headers) {
            // An invalid token is never treated as no token: its client must learn that it needs a new one.
            Err(Denial::Missing) if access.visitors().public.is_some() => Caller::Public,
            token => access.wait_for_caller(token?).await?,
        };
        require(&caller, self.required)?;
        Ok(caller)
    }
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
        Denial::User { .. }
        | Denial::OthersHidden
        | Denial::Private { .. }
        | Denial::Post { .. } => format!("{REALM}, error=\"insufficient_scope\""),
        _ => format!("{REALM}, error=\"invalid_token\""),
    };
    HeaderValue::try_from(text).expect("the text is printable ASCII")
}
