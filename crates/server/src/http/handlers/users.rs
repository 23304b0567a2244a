//! What a user likes: the other direction of the lists in [`posts`](super::posts).

use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use likewise_replica::query::all::{LikedPosts, LikesOfUser};
use likewise_state::id::UserId;

use crate::api::Api;
use crate::budgets::visitor::{Visitor, in_turn};
use crate::http::limits::PAGE_DEFAULT;
use crate::http::middleware::access::Requester;
use crate::http::request::cursor;
use crate::http::request::parameters::{Parameters, segment};
use crate::http::response::answers::{LikedPost, LikedPostsAnswer, UserAnswer, non_default};
use crate::http::response::error::ApiError;
use crate::http::response::json;
use crate::timestamp::At;

/// Counts the posts that a user likes, as known to this node.
#[utoipa::path(
    get, path = "/v1/users/{user}", operation_id = "getUser", tag = "users",
    params(
        ("user" = String, Path, description = "The user: 1 to 512 bytes of UTF-8, percent-encoded"),
        ("kind" = Option<String>, Query, pattern = "^[a-z0-9_-]{1,32}$", description = "The kind of like, `like` by default"),
    ),
    responses((status = 200, description = "The count", body = UserAnswer<'static>)),
)]
pub(crate) async fn read(
    State(api): State<Api>,
    requester: Requester,
    visitor: Option<Visitor>,
    uri: Uri,
) -> Result<Response, ApiError> {
    let parameters = Parameters::parse(&uri, &["kind"])?;
    let user = segment(&uri, 2, "user")?;
    let (user, kind) = (UserId::new(&user)?, parameters.kind()?);
    requester.may_read_user(user)?;
    let read =
        async { api.node.read_all(&LikesOfUser { user, kind }).await.map_err(ApiError::Read) };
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
    params(
        ("user" = String, Path, description = "The user: 1 to 512 bytes of UTF-8, percent-encoded"),
        ("limit" = Option<u32>, Query, minimum = 1, maximum = 1000, description = "Posts per page, 100 by default"),
        ("cursor" = Option<String>, Query, description = "`next` from the previous page"),
        ("kind" = Option<String>, Query, pattern = "^[a-z0-9_-]{1,32}$", description = "The kind of like, `like` by default"),
    ),
    responses((status = 200, description = "A page of posts", body = LikedPostsAnswer)),
)]
pub(crate) async fn likes(
    State(api): State<Api>,
    requester: Requester,
    visitor: Option<Visitor>,
    uri: Uri,
) -> Result<Response, ApiError> {
    let parameters = Parameters::parse(&uri, &["kind", "limit", "cursor"])?;
    let user = segment(&uri, 2, "user")?;
    let (user, kind) = (UserId::new(&user)?, parameters.kind()?);
    requester.may_read_user(user)?;
    let limit = parameters.limit(PAGE_DEFAULT)?;
    let after = parameters.text("cursor").map(cursor::time_and_id).transpose()?;
    let after = after.as_ref().map(|(at, post)| (*at, post.as_str()));
    // Fetch one more to find out whether there is a next page.
    let query = LikedPosts { user, kind, after, limit: limit + 1 };
    let read = async { api.node.read_all(&query).await.map_err(ApiError::Read) };
    let mut posts = in_turn(visitor.as_ref(), read).await?;
    let next = cursor::cut(&mut posts, limit, |(post, at)| cursor::after_time(*at, post));
    let likes = posts.into_iter().map(|(post, at)| LikedPost { post, at: at.map(At) });
    Ok(json(&LikedPostsAnswer { likes: likes.collect(), next }))
}
