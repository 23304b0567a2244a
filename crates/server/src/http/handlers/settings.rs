//! `GET /v1/settings`: the settings that decide which buttons work on this node.

use axum::response::Response;
use likewise_access::visitors::PublicReads;
use serde::Serialize;
use utoipa::ToSchema;

use crate::http::request::call::Call;
use crate::http::request::parameters::Parameters;
use crate::http::response::error::ApiError;
use crate::http::response::json;

/// Returns the settings that decide which buttons work on this node.
///
/// The dashboard fits its snippets to these settings. Each list has the order in which it was configured, and is empty if
/// the setting is unset.
#[utoipa::path(
    get, path = "/v1/settings", operation_id = "getSettings", tag = "operation",
    responses((status = 200, description = "The settings", body = SettingsAnswer)),
)]
pub(crate) async fn read(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, cors_origins, uri, .. } = call;
    Parameters::parse(uri, &[])?;
    let visitors = api.access.visitors();
    Ok(json(&SettingsAnswer {
        access_control: !api.access.is_open(),
        public: visitors.public.map(PublicReads::as_str),
        anonymous: api.access.anonymous_secrets().is_some(),
        jwts: api.access.has_jwts(),
        jwt_posts: visitors.limits_posts,
        cors_origins: cors_origins
            .iter()
            .map(|origin| String::from_utf8_lossy(origin.as_bytes()).into())
            .collect(),
        visitor_prefixes: visitors.prefixes.clone(),
        kinds: api.kinds.as_configured().to_vec(),
    }))
}

/// The settings of a node that concern buttons.
#[derive(Serialize, ToSchema)]
#[schema(as = Settings)]
pub(crate) struct SettingsAnswer {
    /// Whether the node checks tokens.
    access_control: bool,
    /// What a caller without a token may read: `counts` or `likers`. Null without `--public`.
    #[schema(required)]
    public: Option<&'static str>,
    /// Whether readers can like without an account.
    anonymous: bool,
    /// Whether the node accepts JWTs.
    jwts: bool,
    /// Whether a JWT is only for the posts that it names. Guests can then have a JWT too.
    jwt_posts: bool,
    /// The other origins whose pages may call the node. `*` stands for all origins.
    cors_origins: Vec<String>,
    /// A visitor can like only posts whose ids begin with one of these prefixes. An empty list allows all posts.
    visitor_prefixes: Vec<String>,
    /// The kinds and groups that clients may write. An empty list allows all kinds.
    kinds: Vec<String>,
}
