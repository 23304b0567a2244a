//! `POST /v1/visitors`: a user id and a token for a visitor without an account.

use axum::response::Response;
use likewise_access::anonymous::NewVisitor;
use likewise_api::problem::ProblemDocument;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::http::request::body::{object, read};
use crate::http::request::call::Call;
use crate::http::request::parameters::Parameters;
use crate::http::response::error::ApiError;
use crate::http::response::json;

/// Creates an anonymous visitor, or gives a visitor a new token.
///
/// The token allows what a JWT of that user allows, but shows the likes of other users only if they are public. It
/// is valid on all nodes and does not expire, so keep it together with the `seed`. A new visitor sends no body. After a 401,
/// send the `seed` to get a new token for the same id.
#[utoipa::path(
    post, path = "/v1/visitors", operation_id = "createVisitor", tag = "users",
    request_body(content = Option<Renewal>, content_type = "application/json"),
    responses(
        (status = 200, description = "The visitor", body = VisitorAnswer),
        (status = 404, description = "The node runs without `--anonymous`", body = ProblemDocument, content_type = "application/problem+json"),
        (status = 429, description = "The client's address has created too many visitors (`over-budget`)", body = ProblemDocument, content_type = "application/problem+json", headers(("Retry-After" = u32, description = "Seconds"))),
    ),
)]
pub(crate) async fn create(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, client, visitor, uri, body, .. } = call;
    Parameters::parse(uri, &[])?;
    let secrets = api.access.anonymous_secrets().ok_or(ApiError::NoAnonymous)?;
    let secrets = secrets.map_err(|denial| api.denied(denial))?;
    let body = read(body, api, visitor).await?;
    let renewal = if body.is_empty() { Ok(Renewal::default()) } else { object(&body) };
    let NewVisitor { user, token, seed } = match renewal.map_err(ApiError::Body)?.seed {
        None => secrets.new_visitor().expect("the system had random numbers when the node started"),
        Some(seed) => secrets.renew_visitor(&seed).ok_or_else(|| {
            // The error must not quote a secret.
            let problem = "`seed` is invalid; send the seed of an earlier response, or no body for a new visitor";
            ApiError::Body(problem.to_owned())
        })?,
    };
    api.budgets.visitor_at(client).take_anonymous_id()?;
    Ok(json(&VisitorAnswer { user, token, seed }))
}

/// The proof of an id that a node has given out before.
#[derive(Default, Deserialize, ToSchema)]
pub(crate) struct Renewal {
    /// The `seed` of that visitor.
    seed: Option<String>,
}

/// An anonymous visitor.
#[derive(Serialize, ToSchema)]
#[schema(as = Visitor)]
pub(crate) struct VisitorAnswer {
    /// The id of the user. It begins with `anon:`.
    user: String,
    /// The token of that user. Send it as `Authorization: Bearer TOKEN`.
    token: String,
    /// Proves the id after the node's secret was lost or replaced. Keep it as private as the token.
    seed: String,
}
