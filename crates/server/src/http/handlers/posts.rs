//! Counts and lists of likes, and the most liked posts.

use std::collections::BTreeMap;

use axum::extract::State;
use axum::http::header::CACHE_CONTROL;
use axum::http::{HeaderMap, HeaderValue, Uri};
use axum::response::Response;
use likewise_node::node::RequestError;
use likewise_replica::query::all::Top;
use likewise_replica::query::posts::{Likers, NewestLikers, Reactions, Summary};
use likewise_replica::query::until::Until;
use likewise_replica::query::work_of_sets;
use likewise_replica::quorum::request::Operation;
use likewise_state::id::{Kind, PostId};
use likewise_state::listing::Listing;
use likewise_state::value::Time;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::api::Api;
use crate::budgets::visitor::{Visitor, in_turn};
use crate::http::limits::{PAGE_DEFAULT, TOP_DEFAULT};
use crate::http::request::cursor;
use crate::http::request::parameter::{
    CONSISTENCY_OF_POSTS, CURSOR, Form, IF_NONE_MATCH, KIND, LIMIT, POST, Parameter, SINCE,
    TIMEOUT, parameters, query,
};
use crate::http::response::error::{ApiError, ProblemDocument};
use crate::http::response::{json, non_default, tagged_json};
use crate::timestamp::{At, now};

const ORDER: Parameter = query(
    "order",
    Form::Pattern("^newest$"),
    "`newest` begins with the newest like. Only with consistency `local`",
);
const PREFIX: Parameter =
    query("prefix", Form::Example("photo/"), "Only posts whose ids begin with this");

parameters!(ToCount: POST, KIND, CONSISTENCY_OF_POSTS, TIMEOUT, IF_NONE_MATCH);
parameters!(ToCountKinds: POST, KIND.about("Count only this kind; all kinds by default"));
parameters!(ToList: POST, ORDER, LIMIT, CURSOR, KIND, CONSISTENCY_OF_POSTS, TIMEOUT);
parameters!(ToRank: LIMIT.about("Number of posts, 10 by default"), SINCE, PREFIX, KIND);

/// Counts the likes of a post.
///
/// A post without likes has the count 0. Two nodes return the same ETag exactly if they have the same likes of the
/// post. With consistency `linearizable`, count and ETag are those of a majority of the voters.
#[utoipa::path(
    get, path = "/v1/posts/{post}", operation_id = "getPost", tag = "posts",
    params(ToCount),
    responses(
        (status = 200, description = "The count", body = PostAnswer<'static>,
            headers(("ETag" = String, description = "A weak tag of all likes of the post"))),
        (status = 304, description = "Not modified"),
        (status = 503, description = "The voters did not agree in time (`no-majority`, `contended`), or the node is unavailable", body = ProblemDocument, content_type = "application/problem+json", headers(("Retry-After" = u32, description = "Seconds"))),
    ),
)]
pub(crate) async fn read(
    State(api): State<Api>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let parameters = ToCount::parse(&uri)?;
    let post = parameters.post()?;
    let kind = parameters.kind()?;
    let (likes, digest) = match parameters.quorum_timeout(api.consistency)? {
        None => api.node.read(&Summary { post, kind }).await?,
        Some(timeout) => {
            let operation = Operation::count(post, kind, None);
            let agreed = api.agree(operation, timeout).await?;
            (agreed.likes, agreed.digest)
        }
    };
    let tag = format!("W/\"{}\"", api.node.state().tag(digest));
    let answer = PostAnswer { post: post.as_str(), kind: non_default(kind), likes };
    let mut response = tagged_json(&headers, &tag, &answer);
    // It names no user, so caches may store it if they ask each time whether it is current.
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-cache"));
    Ok(response)
}

/// Counts the likes of a post by kind, as known to this node.
#[utoipa::path(
    get, path = "/v1/posts/{post}/reactions", operation_id = "getReactions", tag = "posts",
    params(ToCountKinds),
    responses((status = 200, description = "The counts", body = ReactionsAnswer<'static>)),
)]
pub(crate) async fn reactions(State(api): State<Api>, uri: Uri) -> Result<Response, ApiError> {
    let parameters = ToCountKinds::parse(&uri)?;
    let post = parameters.post()?;
    let mut kinds = api.node.read(&Reactions(post)).await?;
    if parameters.text(&KIND).is_some() {
        let only = parameters.kind()?;
        kinds.retain(|(kind, _)| kind == only.as_str());
    }
    Ok(json(&ReactionsAnswer { post: post.as_str(), kinds: kinds.into_iter().collect() }))
}

/// Lists the users who like a post.
///
/// Users are sorted by the bytes of their ids, in the same order on all nodes, so concurrent likes
/// neither repeat nor hide a user on another page. With consistency `linearizable`, each page is
/// consistent by itself; several pages together are not a snapshot.
///
/// With `order=newest`, the newest like comes first, and likes whose time is unknown come last.
#[utoipa::path(
    get, path = "/v1/posts/{post}/likes", operation_id = "listLikesOfPost", tag = "posts",
    params(ToList),
    responses(
        (status = 200, description = "A page of users", body = LikersAnswer),
        (status = 503, description = "The voters did not agree in time (`no-majority`, `contended`), or the node is unavailable", body = ProblemDocument, content_type = "application/problem+json", headers(("Retry-After" = u32, description = "Seconds"))),
    ),
)]
pub(crate) async fn likers(
    State(api): State<Api>,
    visitor: Option<Visitor>,
    uri: Uri,
) -> Result<Response, ApiError> {
    Ok(json(&in_turn(visitor.as_ref(), read_likers(&api, &uri)).await?))
}

async fn read_likers(api: &Api, uri: &Uri) -> Result<LikersAnswer, ApiError> {
    let parameters = ToList::parse(uri)?;
    let post = parameters.post()?;
    let kind = parameters.kind()?;
    let limit = parameters.limit(PAGE_DEFAULT)?;
    let voters_timeout = parameters.quorum_timeout(api.consistency)?;
    if let Some(order) = parameters.text(&ORDER) {
        if order != "newest" {
            return Err(ORDER.invalid(order, "newest, or omit it to sort by id"));
        }
        // Voters agree on who likes a post, and not on the times.
        if voters_timeout.is_some() {
            let problem = "is not offered with consistency linearizable; add consistency=local";
            return Err(ORDER.error(problem));
        }
        let after = parameters.text(&CURSOR).map(cursor::time_and_id).transpose()?;
        return newest(api, post, kind, after, limit).await;
    }
    let after = parameters.text(&CURSOR).map(cursor::id).transpose()?;
    // Fetch one more to find out whether there is a next page.
    let mut users = match voters_timeout {
        None => {
            let after = after.as_deref();
            api.node.read(&Likers { post, kind, after, limit: limit + 1 }).await?
        }
        Some(timeout) => {
            let operation = Operation::list(post, kind);
            let agreed = api.agree(operation, timeout).await?;
            let listing = agreed.listing.expect("a list operation returns a listing");
            page(api, listing, after, limit + 1).await
        }
    };
    let next = cursor::cut(&mut users, limit, |user| cursor::after_id(user));
    Ok(LikersAnswer { users, likes: None, next })
}

/// A page of the users who like a post, the newest like first.
async fn newest(
    api: &Api,
    post: PostId<'_>,
    kind: Kind<'_>,
    after: Option<(Option<Time>, String)>,
    limit: usize,
) -> Result<LikersAnswer, ApiError> {
    let after = after.as_ref().map(|(at, user)| (*at, user.as_str()));
    let mut page = api.node.read(&NewestLikers { post, kind, after, limit: limit + 1 }).await?;
    let next = cursor::cut(&mut page, limit, |(user, at)| cursor::after_time(*at, user));
    let users = page.iter().map(|(user, _)| user.clone()).collect();
    let likes = page.into_iter().map(|(user, at)| LikeOfPost { user, at: at.map(At) });
    Ok(LikersAnswer { users, likes: Some(likes.collect()), next })
}

/// Returns the first `limit` users after `after` from a list that the voters agreed on.
async fn page(api: &Api, listing: Listing, after: Option<String>, limit: usize) -> Vec<String> {
    let work = api.node.state().work_of_page(&listing) + work_of_sets(listing.len() as u64);
    api.node.scan(work, move |state| state.page(&listing, after.as_deref(), limit)).await
}

/// Lists the most liked posts, as known to this node.
///
/// With `since`, only likes count that were given between then and now.
#[utoipa::path(
    get, path = "/v1/top", operation_id = "listTopPosts", tag = "posts",
    params(ToRank),
    responses((status = 200, description = "The posts with exact counts", body = TopAnswer<'static>)),
)]
pub(crate) async fn top(State(api): State<Api>, uri: Uri) -> Result<Response, ApiError> {
    let parameters = ToRank::parse(&uri)?;
    let since = parameters.since()?.and_then(|since| Time::new(since.max(1)));
    let (kind, limit) = (parameters.kind()?, parameters.limit(TOP_DEFAULT)?);
    let prefix = parameters.text(&PREFIX).unwrap_or_default();
    let query = Top { kind, since, prefix, limit };
    let top = match api.node.read_all(&Until { query, now: now() }).await {
        // A shard runs an older release.
        Err(RequestError::Unanswerable(_)) => api.node.read_all(&query).await?,
        top => top?,
    };
    let posts = top.into_iter().map(|(post, likes)| TopPost { post, likes }).collect();
    Ok(json(&TopAnswer { kind: non_default(kind), posts }))
}

/// How many users like a post.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Post)]
pub struct PostAnswer<'a> {
    /// The post.
    pub post: &'a str,
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<&'a str>,
    /// How many users like it.
    pub likes: u64,
}

/// How many users like a post, by kind.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Reactions)]
pub(crate) struct ReactionsAnswer<'a> {
    /// The post.
    post: &'a str,
    /// The count of each kind that has likes.
    kinds: BTreeMap<String, u64>,
}

/// A page of users who like a post.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Likers)]
pub struct LikersAnswer {
    /// The users, sorted by the bytes of their ids, or as `order` says.
    pub users: Vec<String>,
    /// The same users with the times of their likes. Only with `order=newest`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub likes: Option<Vec<LikeOfPost>>,
    /// The `cursor` for the next page. Any node accepts it. Null on the last page.
    #[schema(required)]
    pub next: Option<String>,
}

/// A user who likes a post.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct LikeOfPost {
    /// The user.
    pub user: String,
    /// When the user liked the post. Absent if that is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub at: Option<At>,
}

/// The most liked posts.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Top)]
pub struct TopAnswer<'a> {
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<&'a str>,
    /// The posts, most liked first. Posts with the same count are sorted by id.
    pub posts: Vec<TopPost>,
}

/// One of the most liked posts.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct TopPost {
    /// The post.
    pub post: String,
    /// How many users like it.
    pub likes: u64,
}
