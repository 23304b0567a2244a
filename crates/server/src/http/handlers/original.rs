//! The plain-text routes `POST /like`, `GET /likes` and `GET /`. They are the API of the small service in the article "the
//! hello world of distributed systems", from which Likewise grew, so clients depend on the exact wording of their responses.
//!
//! Unlike that service, a node answers invalid JSON with 400 instead of 200, answers unknown paths with 404 instead of its
//! name, and sorts the users. Clients that accept JSON explicitly get JSON.

use std::borrow::Cow;

use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::Response;
use likewise_access::visitors::Disclosure;
use likewise_api::writes::WrittenAnswer;
use likewise_state::id::{Kind, Like, PostId, UserId};
use likewise_state::length::Action;
use likewise_state::page::{Listed, Order, PageRequest};
use likewise_state::query::kinds::PageOfPost;
use likewise_state::query::posts::Count;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::api::Api;
use crate::budgets::visitor::in_turn;
use crate::http::handlers::likes::write_one;
use crate::http::handlers::pages;
use crate::http::limits::{DETAIL_PAGE, DETAIL_USERS_MAX};
use crate::http::request::body::{object, read};
use crate::http::request::call::Call;
use crate::http::request::parameter::{Form, KIND, POST, Parameter, Place, parameters, query};
use crate::http::request::parameters::Parameters;
use crate::http::response::error::ApiError;
use crate::http::response::{json, non_default, prefers, text, varying};

/// A like.
#[derive(Debug, Deserialize, ToSchema)]
pub(crate) struct ClassicLike<'a> {
    /// The post.
    #[serde(borrow)]
    #[schema(value_type = String)]
    post: Cow<'a, str>,
    /// The user.
    #[serde(borrow)]
    #[schema(value_type = String)]
    user: Cow<'a, str>,
}

const POST_ID: Parameter =
    Parameter { place: Place::Query { is_required: true }, about: "The post", ..POST };
const DETAIL: Parameter =
    query("detail", Form::Text, "List the users, unless it is `false` or `0`");

parameters!(ToLike: KIND);
parameters!(ToRead: POST_ID, DETAIL, KIND);

/// Likes a post.
#[utoipa::path(
    post, path = "/like", operation_id = "likePostClassic", tag = "original",
    params(ToLike),
    request_body(content = ClassicLike<'static>, content_type = "application/json",
        description = "Parsed as JSON regardless of its Content-Type"),
    responses((status = 200, description = "The like is durable", content(
        (String = "text/plain", example = "Successfully wrote to node-1"),
        (WrittenAnswer<'static> = "application/json"),
    ))),
)]
pub(crate) async fn like(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, requester, visitor, uri, headers, body, .. } = call;
    let parameters = ToLike::parse(uri)?;
    let body = read(body, api, visitor).await?;
    let ids: ClassicLike<'_> = object(&body).map_err(ApiError::Body)?;
    let (post, user) = (PostId::new(&ids.post)?, UserId::new(&ids.user)?);
    let like = Like { post, kind: parameters.kind_to_write()?, user };
    let written = write_one(api, requester, visitor, like, Action::Like, None).await?;
    Ok(varying(match wants_json(headers) {
        true => json(&written),
        false => text(format!("Successfully wrote to {}", api.node.name())),
    }))
}

/// Counts the likes of a post, or lists the users who like it.
#[utoipa::path(
    get, path = "/likes", operation_id = "getLikesClassic", tag = "original",
    params(ToRead),
    responses((status = 200, description = "The count or the users", content(
        (String = "text/plain", example = "Server node-1 returned Likes: 3"),
        (ClassicAnswer<'static> = "application/json"),
    ), headers(("Likewise-Truncated" = bool, description = "`true` if more than 10000 users like the post; only the first 10000 are listed")))),
)]
pub(crate) async fn likes(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, requester, visitor, uri, headers, .. } = call;
    let parameters = ToRead::parse(uri)?;
    let post = parameters.text(&POST).ok_or_else(|| {
        POST_ID.error("is missing: bad request required post query parameter; add ?post=ID")
    })?;
    let post = PostId::new(post)?;
    let is_detailed = parameters.text(&DETAIL).is_some_and(|text| text != "false" && text != "0");
    let disclosure = if is_detailed { Disclosure::Likers } else { Disclosure::Counts };
    let kind = Kind::new(parameters.kind_or_group(requester, disclosure)?.as_str())?;
    let mut users = match is_detailed {
        true => Some(in_turn(visitor, first_users(api, post, kind)).await?),
        false => None,
    };
    let is_truncated = users.as_ref().is_some_and(|users| users.len() > DETAIL_USERS_MAX);
    if let Some(users) = &mut users {
        users.truncate(DETAIL_USERS_MAX);
    }
    let (likes, name) = (api.node.read(&Count { post, kind }).await?, api.node.name());
    let mut response = match users {
        users if wants_json(headers) => {
            json(&ClassicAnswer { post: post.as_str(), kind: non_default(kind), likes, users })
        }
        Some(users) => text(format!("Server {name} returned {}", users.join(","))),
        None => text(format!("Server {name} returned Likes: {likes}")),
    };
    if is_truncated {
        response.headers_mut().insert("likewise-truncated", HeaderValue::from_static("true"));
    }
    Ok(varying(response))
}

/// The first users who like a post: one more than are listed, if there are so many. They are read in pages, because another
/// shard may hold them.
async fn first_users(api: &Api, post: PostId<'_>, kind: Kind<'_>) -> Result<Vec<String>, ApiError> {
    let mut users: Vec<String> = Vec::new();
    while users.len() <= DETAIL_USERS_MAX {
        let limit = DETAIL_PAGE.min(DETAIL_USERS_MAX + 1 - users.len());
        let after = users.last().map(|user| Listed { user: user.clone(), ..Listed::default() });
        let page = PageRequest { after, ..PageRequest::first(Order::ById, limit) };
        let likes = api.node.read(&PageOfPost { post, kinds: kind.into(), page }).await?;
        let is_last = likes.len() < limit;
        users.extend(likes.likes().map(|like| like.user.to_owned()));
        if is_last {
            break;
        }
    }
    Ok(users)
}

/// Returns the name of the node.
///
/// Clients that accept `text/html` explicitly, such as browsers, are redirected to the dashboard.
#[utoipa::path(
    get, path = "/", operation_id = "getNode", tag = "original",
    responses(
        (status = 200, description = "The node's name", body = NodeAnswer<'static>),
        (status = 303, description = "Redirect to /ui/, for clients that accept text/html explicitly"),
    ),
)]
pub(crate) async fn node(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, uri, headers, .. } = call;
    Parameters::parse(uri, &[])?;
    Ok(varying(match prefers(headers, "text/html", "application/json") {
        true => pages::redirect(StatusCode::SEE_OTHER),
        false => json(&NodeAnswer { node_name: api.node.name() }),
    }))
}

fn wants_json(headers: &HeaderMap) -> bool {
    prefers(headers, "application/json", "text/plain")
}

/// The likes of a post, for clients of the plain-text routes that accept JSON.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ClassicLikes)]
pub(crate) struct ClassicAnswer<'a> {
    /// The post.
    post: &'a str,
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    kind: Option<&'a str>,
    /// How many users like it.
    likes: u64,
    /// The users. Absent without `detail`.
    #[serde(skip_serializing_if = "Option::is_none")]
    users: Option<Vec<String>>,
}

/// The node that answered.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Node)]
pub(crate) struct NodeAnswer<'a> {
    /// The name of the node.
    node_name: &'a str,
}
