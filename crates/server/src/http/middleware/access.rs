//! Access control: checks the token of each request before its handler runs.
//!
//! ```text
//! request ──> token ──> caller ──> required permission ──> handler: may the caller write as this user?
//!               └─> 401                  └─> 403                └─> 403
//! ```
//!
//! Without access control this middleware is not installed, so it costs nothing.

use axum::extract::{FromRequestParts, Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue};
use axum::middleware::Next;
use axum::response::Response;
use likewise_access::denial::Denial;
use likewise_access::permission::{Caller, Permission, RequiredPermission};
use likewise_state::id::UserId;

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
        let caller = self.api.access.wait_for_caller(bearer::token(headers)?).await?;
        match self.required.permission() {
            Some(permission) if !caller.has(self.required) => Err(Denial::Permission(permission)),
            _ => Ok(caller),
        }
    }
}

/// The caller of a request whose permission depends on its parameters. Every handler that writes a like, or reads the
/// likes of a user, checks the user here first. `None` without access control.
pub(crate) struct Requester(Option<(Caller, Api)>);

impl Requester {
    /// Returns an error unless the caller may write likes of this user.
    pub(crate) fn may_like_as(&self, user: UserId<'_>) -> Result<(), ApiError> {
        self.check_user(Caller::may_like_as, user)
    }

    /// Returns an error unless the caller may see what this user likes.
    pub(crate) fn may_read_user(&self, user: UserId<'_>) -> Result<(), ApiError> {
        self.check_user(Caller::may_read_user, user)
    }

    /// Returns an error unless the caller may see the likes of all posts.
    pub(crate) fn may_read_all(&self) -> Result<(), ApiError> {
        let denial = || Denial::Permission(Permission::Read);
        self.check(|caller| caller.has(RequiredPermission::Read), denial)
    }

    /// Whether the caller may write likes of all users, and delete posts.
    pub(crate) fn may_write(&self) -> bool {
        self.0.as_ref().is_none_or(|(caller, _)| caller.has(RequiredPermission::Write))
    }

    fn check_user(
        &self,
        is_permitted: fn(&Caller, &str) -> bool,
        user: UserId<'_>,
    ) -> Result<(), ApiError> {
        let user = user.as_str();
        self.check(|caller| is_permitted(caller, user), || Denial::User { user: user.to_owned() })
    }

    fn check(
        &self,
        is_permitted: impl FnOnce(&Caller) -> bool,
        denial: impl FnOnce() -> Denial,
    ) -> Result<(), ApiError> {
        match &self.0 {
            Some((caller, api)) if !is_permitted(caller) => Err(api.denied(denial())),
            _ => Ok(()),
        }
    }
}

impl FromRequestParts<Api> for Requester {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, ApiError> {
        if api.access.is_open() {
            return Ok(Self(None));
        }
        // [`PermissionCheck::run`] inserts the caller. Without it, the request must fail.
        let caller = parts.extensions.remove().ok_or_else(|| api.denied(Denial::Missing))?;
        Ok(Self(Some((caller, api.clone()))))
    }
}

impl Api {
    /// The error for a denied request, which is counted.
    fn denied(&self, denial: Denial) -> ApiError {
        self.metrics.count_denied(denial.reason());
        ApiError::Denied(denial)
    }
}

/// The `WWW-Authenticate` header of RFC 6750.
pub(crate) fn challenge(denial: &Denial) -> HeaderValue {
    const REALM: &str = "Bearer realm=\"likewise\"";
    let text = match denial {
        // A request without a token gets no error code (RFC 6750, section 3.1).
        Denial::Missing => REALM.to_owned(),
        Denial::Permission(permission) => {
            format!("{REALM}, error=\"insufficient_scope\", scope=\"{}\"", permission.as_str())
        }
        Denial::User { .. } => format!("{REALM}, error=\"insufficient_scope\""),
        _ => format!("{REALM}, error=\"invalid_token\""),
    };
    HeaderValue::try_from(text).expect("the text is printable ASCII")
}
