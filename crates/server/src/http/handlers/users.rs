//! What a user likes: the other direction of the lists in [`posts`](super::posts).

use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use likewise_replica::query::all::{LikedPosts, LikesOfUser};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::api::Api;
use crate::budgets::visitor::{Visitor, in_turn};
use crate::http::limits::PAGE_DEFAULT;
use crate::http::middleware::access::Requester;
use crate::http::request::cursor;
use crate::http::request::parameter::{CURSOR, KIND, LIMIT, USER, parameters};
use crate::http::response::error::ApiError;
use crate::http::response::{json, non_default};
use crate::timestamp::At;

parameters!(ToCount: USER, KIND);
parameters!(ToList: USER, LIMIT.about("Posts per page, 100 by default"), CURSOR, KIND);

/// Counts the posts that a user likes, as known to this node.
#[utoipa::path(
    get, path = "/v1/users/{user}", operation_id = "getUser", tag = "users",
    params(ToCount),
    responses((status = 200, description = "The count", body = UserAnswer<'static>)),
)]
pub(crate) async fn read(
    State(api): State<Api>,
    requester: Requester,
    visitor: Option<Visitor>,
    uri: Uri,
) -> Result<Response, ApiError> {
    let parameters = ToCount::parse(&uri)?;
    let user = parameters.user()?;
    let kind = parameters.kind()?;
    requester.may_read_user(user)?;
    let read =
        async { api.node.read_all(&LikesOfUser { user, kind }).await.map_err(ApiError::from) };
    let (likes, erased) = in_turn(visitor.as_ref(), read).await?;
    // With shards, this node may not have heard of the erasure yet.
    let on_disk = erased.then(|| !api.node.state().is_erased(user) || api.node.has_on_disk(user));
    Ok(json(&UserAnswer { user: user.as_str(), kind: non_default(kind), likes, erased, on_disk }))
}

/// Lists the posts that a user likes, as known to this node.
///
/// The newest like comes first, and likes whose time is unknown come last. Posts that the user likes or unlikes
/// meanwhile neither repeat nor hide others.
#[utoipa::path(
    get, path = "/v1/users/{user}/likes", operation_id = "listLikesOfUser", tag = "users",
    params(ToList),
    responses((status = 200, description = "A page of posts", body = LikedPostsAnswer)),
)]
pub(crate) async fn likes(
    State(api): State<Api>,
    requester: Requester,
    visitor: Option<Visitor>,
    uri: Uri,
) -> Result<Response, ApiError> {
    let parameters = ToList::parse(&uri)?;
    let user = parameters.user()?;
    let kind = parameters.kind()?;
    requester.may_read_user(user)?;
    let limit = parameters.limit(PAGE_DEFAULT)?;
    let after = parameters.text(&CURSOR).map(cursor::time_and_id).transpose()?;
    let after = after.as_ref().map(|(at, post)| (*at, post.as_str()));
    // Fetch one more to find out whether there is a next page.
    let query = LikedPosts { user, kind, after, limit: limit + 1 };
    let read = async { api.node.read_all(&query).await.map_err(ApiError::from) };
    let mut posts = in_turn(visitor.as_ref(), read).await?;
    let next = cursor::cut(&mut posts, limit, |(post, at)| cursor::after_time(*at, post));
    let likes = posts.into_iter().map(|(post, at)| LikedPost { post, at: at.map(At) });
    Ok(json(&LikedPostsAnswer { likes: likes.collect(), next }))
}

/// How many posts a user likes.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = User)]
pub struct UserAnswer<'a> {
    /// The user.
    pub user: &'a str,
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<&'a str>,
    /// How many posts the user likes.
    pub likes: u64,
    /// Whether the user is erased, and can't like posts. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub erased: bool,
    /// Whether files of this node may still have the id. Only for an erased user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub on_disk: Option<bool>,
}

/// A page of posts that a user likes.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = LikedPosts)]
pub struct LikedPostsAnswer {
    /// The posts, the newest like first.
    pub likes: Vec<LikedPost>,
    /// The `cursor` for the next page. Any node accepts it. Null on the last page.
    #[schema(required)]
    pub next: Option<String>,
}

/// A post that a user likes.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct LikedPost {
    /// The post.
    pub post: String,
    /// When the user liked it. Absent if that is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub at: Option<At>,
}
