//! What a handler gets.

use axum::body::Body;
use axum::http::{HeaderMap, HeaderValue, Method, Uri};

use crate::api::Api;
use crate::budgets::visitor::Visitor;
use crate::client_key::ClientKey;
use crate::http::request::requester::Requester;

/// A request that has passed the checks of the [router](crate::http::router).
pub(crate) struct Call<'a> {
    pub(crate) api: &'a Api,
    /// The origins that CORS allows.
    pub(crate) cors_origins: &'a [HeaderValue],
    pub(crate) requester: &'a Requester,
    /// The budgets of the sender, if the sender is a visitor.
    pub(crate) visitor: Option<&'a Visitor>,
    pub(crate) client: ClientKey,
    /// For a probe: whether the sender may learn why the node is in its state. The router decides that for errors.
    pub(crate) gets_reasons: bool,
    pub(crate) method: &'a Method,
    pub(crate) uri: &'a Uri,
    pub(crate) headers: &'a HeaderMap,
    /// The router keeps the body, because it reads the rest of it before an error response.
    pub(crate) body: &'a mut Body,
}
