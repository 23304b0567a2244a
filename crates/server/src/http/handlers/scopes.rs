//! The posts whose ids begin with a prefix, such as those of an author: their total, and the likes that they received.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use axum::response::Response;
use likewise_access::visitors::Disclosure;
use likewise_api::scopes::{ReceivedAnswer, TotalAnswer};
use likewise_state::kinds::SHOWN_KINDS_MAX;
use likewise_state::query::all::{PageOfScope, StepsOfScope};
use likewise_state::scope::{Scope, Total};

use crate::budgets::visitor::in_turn;
use crate::http::request::call::Call;
use crate::http::request::page::{self, LIKED_SINCE, ListOf, ORDER, UNTIL, counted_times};
use crate::http::request::parameter::{CURSOR, KINDS, LIMIT, PREFIX, Parameter, parameters};
use crate::http::request::parameters::Parameters;
use crate::http::request::requester::Requester;
use crate::http::response::error::ApiError;
use crate::http::response::list;
use crate::http::response::{json, non_default};
use crate::timestamp::now;

pub(super) const SCOPE: Parameter =
    PREFIX.about("Only posts whose ids begin with this. It must end in `/`. All posts by default");

parameters!(ToCount: SCOPE, KINDS, LIKED_SINCE, UNTIL);
parameters!(ToList: SCOPE, KINDS, ORDER, LIKED_SINCE, UNTIL, LIMIT.about("Likes per page, 100 by default"), CURSOR);

/// Counts the likes of all posts with a prefix, as known to this node.
///
/// With `since` or `until`, only the likes of that period count, as in `/v1/top`. Several kinds are then added up.
/// Visitors can ask for any prefix, but not for the total of all posts.
#[utoipa::path(
    get, path = "/v1/total", operation_id = "getTotal", tag = "posts",
    params(ToCount),
    responses((status = 200, description = "The total", body = TotalAnswer<'static>)),
)]
pub(crate) async fn total(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, requester, visitor, uri, .. } = call;
    let parameters = ToCount::parse(uri)?;
    let scope = scope_to_count(&parameters, requester)?;
    let (since, until) = parameters.since_and_until()?;
    let (likes, posts, kinds) = match counted_times(since, until, now()) {
        None => {
            let read = async { api.node.read_all(&scope).await.map_err(ApiError::from) };
            let Total { posts, kinds } = in_turn(visitor, read).await?;
            let likes = kinds.values().sum();
            (likes, Some(posts), scope.kinds.one().is_none().then(|| most_liked(kinds)))
        }
        Some(times) if times.is_empty() => (0, None, None),
        Some(times) => {
            let query = StepsOfScope { scope, starts: vec![*times.start()], end: *times.end() };
            let read = async { api.node.read_all(&query).await.map_err(ApiError::from) };
            (in_turn(visitor, read).await?.into_iter().sum(), None, None)
        }
    };
    let kind = non_default(scope.kinds);
    Ok(json(&TotalAnswer { prefix: scope.prefix, kind, likes, posts, kinds }))
}

/// Keeps only the kinds with the most likes, because visitors can invent any number of kinds.
fn most_liked(kinds: BTreeMap<String, u64>) -> BTreeMap<String, u64> {
    let mut kinds = Vec::from_iter(kinds);
    kinds.sort_by_key(|&(_, likes)| Reverse(likes));
    kinds.into_iter().take(SHOWN_KINDS_MAX).collect()
}

/// Lists the likes that the posts with a prefix have received, as known to this node.
#[utoipa::path(
    get, path = "/v1/likes", operation_id = "listLikes", tag = "likes",
    params(ToList),
    responses((status = 200, description = "A page of likes", body = ReceivedAnswer)),
)]
pub(crate) async fn likes(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, requester, uri, .. } = call;
    let parameters = ToList::parse(uri)?;
    let scope = scope(&parameters, requester, Disclosure::Likers)?;
    let query =
        PageOfScope { scope, user: None, page: parameters.page(ListOf::Scope, scope.kinds)? };
    let mut likes = api.node.read_all(&query).await?;
    let next = page::cut(&mut likes, &query.page);
    Ok(list::likes(&likes, next.as_deref()).into_response())
}

/// The scope of a request for counts. Visitors can ask for any prefix, but not for all posts.
pub(super) fn scope_to_count<'a, const N: usize>(
    parameters: &'a Parameters<'_, N>,
    requester: &'a Requester,
) -> Result<Scope<'a>, ApiError> {
    let scope = scope(parameters, requester, Disclosure::Counts)?;
    if scope.prefix.is_empty() {
        requester.may_read_all()?;
    }
    Ok(scope)
}

fn scope<'a, const N: usize>(
    parameters: &'a Parameters<'_, N>,
    requester: &'a Requester,
    disclosure: Disclosure<'_>,
) -> Result<Scope<'a>, ApiError> {
    let prefix = parameters.text(&SCOPE).unwrap_or_default();
    if !prefix.is_empty() && !prefix.ends_with('/') {
        let valid = "a prefix that ends in \"/\", such as ann/ for the posts ann/1 and ann/2";
        return Err(SCOPE.invalid(prefix, valid));
    }
    Ok(Scope::new(prefix, parameters.kinds(requester, disclosure)?))
}
