//! The posts whose ids begin with a prefix, such as those of an author: their total, and the likes that they received.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use likewise_access::visitors::Disclosure;
use likewise_replica::shards::query::kinds::PageOfScope;
use likewise_state::kinds::SHOWN_KINDS_MAX;
use likewise_state::page::Listed;
use likewise_state::scope::{Scope, Total};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::api::Api;
use crate::budgets::visitor::{Visitor, in_turn};
use crate::http::request::page::{self, LIKED_SINCE, ListOf, ORDER, UNTIL, listed_kind};
use crate::http::request::parameter::{CURSOR, KINDS, LIMIT, PREFIX, Parameter, parameters};
use crate::http::request::parameters::Parameters;
use crate::http::request::requester::Requester;
use crate::http::response::error::ApiError;
use crate::http::response::{json, non_default};
use crate::timestamp::At;

const SCOPE: Parameter =
    PREFIX.about("Only posts whose ids begin with this. It must end in `/`. All posts by default");

parameters!(ToCount: SCOPE, KINDS);
parameters!(ToList: SCOPE, KINDS, ORDER, LIKED_SINCE, UNTIL, LIMIT.about("Likes per page, 100 by default"), CURSOR);

/// Counts the likes of all posts with a prefix, as known to this node.
///
/// Visitors can ask for any prefix, but not for the total of all posts.
#[utoipa::path(
    get, path = "/v1/total", operation_id = "getTotal", tag = "posts",
    params(ToCount),
    responses((status = 200, description = "The total", body = TotalAnswer<'static>)),
)]
pub(crate) async fn total(
    State(api): State<Api>,
    requester: Requester,
    visitor: Option<Visitor>,
    uri: Uri,
) -> Result<Response, ApiError> {
    let parameters = ToCount::parse(&uri)?;
    let scope = scope(&parameters, &requester, Disclosure::Counts)?;
    if scope.prefix.is_empty() {
        requester.may_read_all()?;
    }
    let read = async { api.node.read_all(&scope).await.map_err(ApiError::from) };
    let Total { posts, kinds } = in_turn(visitor.as_ref(), read).await?;
    Ok(json(&TotalAnswer {
        prefix: scope.prefix,
        kind: non_default(scope.kinds),
        likes: kinds.values().sum(),
        posts,
        kinds: scope.kinds.one().is_none().then(|| most_liked(kinds)),
    }))
}

/// Visitors can invent any number of kinds.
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
pub(crate) async fn likes(
    State(api): State<Api>,
    requester: Requester,
    uri: Uri,
) -> Result<Response, ApiError> {
    let parameters = ToList::parse(&uri)?;
    let scope = scope(&parameters, &requester, Disclosure::Likers)?;
    let query =
        PageOfScope { scope, user: None, page: parameters.page(ListOf::Scope, scope.kinds)? };
    let mut likes = api.node.read_all(&query).await?;
    let next = page::cut(&mut likes, &query.page);
    let like = |Listed { post, user, kind, at }| ReceivedLike {
        post,
        user,
        kind: listed_kind(kind),
        at: at.map(At),
    };
    Ok(json(&ReceivedAnswer { likes: likes.into_iter().map(like).collect(), next }))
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

/// What the posts with a prefix add up to.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Total)]
pub struct TotalAnswer<'a> {
    /// The prefix.
    pub prefix: &'a str,
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<&'a str>,
    /// How many likes the posts have.
    pub likes: u64,
    /// How many of the posts have likes.
    pub posts: u64,
    /// The count of each of the 200 kinds with the most likes. Only if the request asks for several kinds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kinds: Option<BTreeMap<String, u64>>,
}

/// A page of the likes that some posts have received.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = ReceivedLikes)]
pub struct ReceivedAnswer {
    /// The likes, the newest first unless `order` says otherwise.
    pub likes: Vec<ReceivedLike>,
    /// The `cursor` for the next page. Any node accepts it. Null on the last page.
    #[schema(required)]
    pub next: Option<String>,
}

/// A like that a post has received.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ReceivedLike {
    /// The post.
    pub post: String,
    /// The user.
    pub user: String,
    /// The kind of the like. Only in lists of several kinds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<String>,
    /// When the user liked the post. Absent if that is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub at: Option<At>,
}
