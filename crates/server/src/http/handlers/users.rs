//! What a user likes: the other direction of the lists in [`likers`](super::likers).

use axum::response::Response;
use likewise_access::visitors::Disclosure;
use likewise_api::users::{LikedPostsAnswer, UserAnswer};
use likewise_state::id::UserId;
use likewise_state::query::all::{CountOfUser, PageOfScope};
use likewise_state::scope::Scope;

use crate::budgets::visitor::in_turn;
use crate::http::request::call::Call;
use crate::http::request::page::{self, LIKED_SINCE, ListOf, ORDER, UNTIL};
use crate::http::request::parameter::{CURSOR, KINDS, LIMIT, PREFIX, USER, parameters};
use crate::http::request::parameters::Parameters;
use crate::http::request::requester::Requester;
use crate::http::response::error::ApiError;
use crate::http::response::{json, list, non_default};

parameters!(ToCount: USER, KINDS, PREFIX);
parameters!(ToList: USER, LIMIT.about("Posts per page, 100 by default"), CURSOR, KINDS, PREFIX, ORDER, LIKED_SINCE, UNTIL);

/// Counts the posts that a user likes, as known to this node.
#[utoipa::path(
    get, path = "/v1/users/{user}", operation_id = "getUser", tag = "users",
    params(ToCount),
    responses((status = 200, description = "The count", body = UserAnswer<'static>)),
)]
pub(crate) async fn read(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, requester, visitor, uri, .. } = call;
    let parameters = ToCount::parse(uri)?;
    let user = parameters.user()?;
    let scope = scope(&parameters, requester, user)?;
    let query = CountOfUser(user, scope);
    let read = async { api.node.read_all(&query).await.map_err(ApiError::from) };
    let (likes, erased) = in_turn(visitor, read).await?;
    // With shards, another node may have reported an erasure that this node has not received. The files of this node may
    // then still have the id.
    let is_unheard = || !api.node.state().is_erased(user);
    let on_disk =
        erased.then(|| is_unheard() || api.node.has_on_disk(user) || api.cluster.has_newcomers());
    Ok(json(&UserAnswer {
        user: user.as_str(),
        kind: non_default(scope.kinds),
        likes,
        erased,
        on_disk,
    }))
}

/// Lists the posts that a user likes, as known to this node.
///
/// By default the newest like comes first, and likes whose time is unknown come last. Posts that the user likes or unlikes
/// meanwhile neither repeat nor hide others.
#[utoipa::path(
    get, path = "/v1/users/{user}/likes", operation_id = "listLikesOfUser", tag = "users",
    params(ToList),
    responses((status = 200, description = "A page of posts", body = LikedPostsAnswer)),
)]
pub(crate) async fn likes(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, requester, visitor, uri, .. } = call;
    let parameters = ToList::parse(uri)?;
    let user = parameters.user()?;
    let scope = scope(&parameters, requester, user)?;
    let page = parameters.page(ListOf::User, scope.kinds)?;
    let query = PageOfScope { scope, user: Some(user), page };
    let read = async { api.node.read_all(&query).await.map_err(ApiError::from) };
    let mut likes = in_turn(visitor, read).await?;
    let next = page::cut(&mut likes, &query.page);
    Ok(list::likes(&likes, next.as_deref()).into_response())
}

/// What to read of a user, if the requester may.
fn scope<'a, const N: usize>(
    parameters: &'a Parameters<'_, N>,
    requester: &'a Requester,
    user: UserId<'_>,
) -> Result<Scope<'a>, ApiError> {
    requester.may_read_user(user)?;
    let kinds = parameters.kinds(requester, Disclosure::User(user.as_str()))?;
    Ok(Scope::new(parameters.text(&PREFIX).unwrap_or_default(), kinds))
}
