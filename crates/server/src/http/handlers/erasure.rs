//! Clears, erases and opens users: what [`deletion`](super::deletion) does for posts.

use axum::response::Response;
use likewise_api::writes::{ClearedUserAnswer, ErasedAnswer};
use likewise_replica::request::write::Written;
use likewise_state::floor::{Floor, FloorChange};

use crate::budgets::visitor::in_turn;
use crate::http::handlers::deletion::change;
use crate::http::request::call::Call;
use crate::http::request::parameter::{CONSISTENCY, TIMEOUT, USER, parameters};
use crate::http::response::error::ApiError;
use crate::http::response::json;

parameters!(ToChange: USER, CONSISTENCY, TIMEOUT);

/// Removes all likes of a user, of all kinds.
///
/// The user can like posts again at once. The likes from before stay gone on all nodes, whatever lagging node, late
/// request or old backup brings them again. Retrying is safe, but also removes the likes that were given in between.
#[utoipa::path(
    delete, path = "/v1/users/{user}/likes", operation_id = "clearUser", tag = "users",
    params(ToChange),
    responses((status = 200, description = "The removal is durable on a majority of the voters, or as `--min-copies` requires", body = ClearedUserAnswer<'static>)),
)]
pub(crate) async fn clear(mut call: Call<'_>) -> Result<Response, ApiError> {
    call.check_no_body().await?;
    let Call { api, requester, visitor, uri, .. } = call;
    let parameters = ToChange::parse(uri)?;
    let voters = parameters.quorum_options(api.consistency)?;
    let user = parameters.user()?;
    requester.may_like_as(user)?;
    if let Some(visitor) = visitor {
        visitor.take_changes(1)?;
    }
    let clear = change(api, Floor::User(user), FloorChange::Clear, voters);
    let written = in_turn(visitor, clear).await?;
    Ok(json(&ClearedUserAnswer { user: user.as_str(), removed: written.likes }))
}

/// Erases a user: removes all likes, and the id.
///
/// Later likes of the user are refused with `user-erased` (410) until the user is opened again. Retry a failed
/// request at once, because a late retry can undo a reopening.
#[utoipa::path(
    delete, path = "/v1/users/{user}", operation_id = "eraseUser", tag = "users",
    params(ToChange),
    responses((status = 200, description = "The erasure is durable on a majority of the voters, or as `--min-copies` requires", body = ErasedAnswer<'static>)),
)]
pub(crate) async fn erase(call: Call<'_>) -> Result<Response, ApiError> {
    open_or_close(call, FloorChange::Close).await
}

/// Lets an erased user like posts again.
///
/// The user begins without likes. One who is not erased stays as is.
#[utoipa::path(
    put, path = "/v1/users/{user}", operation_id = "reopenUser", tag = "users",
    params(ToChange),
    responses((status = 200, description = "The user can like posts", body = ErasedAnswer<'static>)),
)]
pub(crate) async fn open(call: Call<'_>) -> Result<Response, ApiError> {
    open_or_close(call, FloorChange::Open).await
}

async fn open_or_close(mut call: Call<'_>, to: FloorChange) -> Result<Response, ApiError> {
    call.check_no_body().await?;
    let Call { api, uri, .. } = call;
    let parameters = ToChange::parse(uri)?;
    let voters = parameters.quorum_options(api.consistency)?;
    let user = parameters.user()?;
    let Written { changed, likes, .. } = change(api, Floor::User(user), to, voters).await?;
    let erased = to == FloorChange::Close;
    Ok(json(&ErasedAnswer { user: user.as_str(), erased, changed, removed: likes }))
}
