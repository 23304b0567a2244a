//! `POST /v1/visitors`: a user id and a token for a visitor without an account.

use axum::response::Response;
use likewise_access::anonymous::NewVisitor;
use likewise_api::problem::ProblemDocument;
use serde::Serialize;
use utoipa::ToSchema;

use crate::http::request::call::Call;
use crate::http::request::parameters::Parameters;
use crate::http::response::error::ApiError;
use crate::http::response::json;

/// Creates an anonymous visitor.
///
/// The token allows what a JWT of that user allows, but shows the likes of other users only if they are public. It
/// is valid on all nodes and does not expire, so keep it, and request another one only after a 401. The request has
/// no body.
#[utoipa::path(
    post, path = "/v1/visitors", operation_id = "createVisitor", tag = "users",
    responses(
        (status = 200, description = "The visitor", body = VisitorAnswer),
        (status = 404, description = "The node runs without `--anonymous`", body = ProblemDocument, content_type = "application/problem+json"),
        (status = 429, description = "The client's address has created too many visitors (`over-budget`)", body = ProblemDocument, content_type = "application/problem+json", headers(("Retry-After" = u32, description = "Seconds"))),
    ),
)]
pub(crate) async fn create(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, client, uri, .. } = call;
    Parameters::parse(uri, &[])?;
    let secrets = api.access.anonymous_secrets().ok_or(ApiError::NoAnonymous)?;
    api.budgets.visitor_at(client).take_anonymous_id()?;
    let NewVisitor { user, token } =
        secrets.new_visitor().expect("the system had random numbers when the node started");
    Ok(json(&VisitorAnswer { user, token }))
}

/// An anonymous visitor.
#[derive(Serialize, ToSchema)]
#[schema(as = Visitor)]
pub(crate) struct VisitorAnswer {
    /// The id of the user. It begins with `anon:`.
    user: String,
    /// The token of that user. Send it as `Authorization: Bearer TOKEN`.
    token: String,
}
