//! `POST /v1/query`: the likes of many posts in one request, as a feed needs them.

use std::borrow::Cow;
use std::time::Duration;

use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
use likewise_replica::query::feed::{Feed, FeedItem};
use likewise_replica::quorum::request::Operation;
use likewise_state::id::{Kind, PostId, UserId};
use likewise_state::length::CausalLength;
use serde::{Deserialize, Serialize};
use tokio::task::JoinSet;
use utoipa::ToSchema;

use crate::api::Api;
use crate::budgets::visitor::{REQUEST_WORK, Visitor, in_turn};
use crate::http::limits::{AMONG_MAX, AMONG_NAMES_MAX, CHEAP_QUERY_POSTS_MAX, QUERY_POSTS_MAX};
use crate::http::request::body::{check_json, object, read};
use crate::http::request::parameter::{CONSISTENCY_OF_POSTS, KIND, TIMEOUT, parameters};
use crate::http::response::error::{ApiError, ProblemDocument};
use crate::http::response::{json, non_default};

/// A string in the body, borrowed unless it contains escapes.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(transparent)]
#[schema(value_type = String)]
pub(crate) struct Text<'a>(#[serde(borrow)] Cow<'a, str>);

/// A query for the likes of many posts.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Query)]
pub(crate) struct Query<'a> {
    /// The posts, up to 1000.
    #[serde(borrow)]
    #[schema(value_type = Vec<String>, max_items = 1000)]
    posts: Vec<Text<'a>>,
    /// The user for whom to return whether they like each post.
    #[serde(borrow, default)]
    #[schema(value_type = Option<String>)]
    user: Option<Text<'a>>,
    /// The kind of the likes, `like` by default.
    #[serde(borrow, default)]
    #[schema(value_type = Option<String>, pattern = "^[a-z0-9_-]{1,32}$")]
    kind: Option<Text<'a>>,
    /// Users, up to 5000, such as the friends of `user`: for each post the answer says who of them likes it. Only with
    /// consistency `local`.
    #[serde(borrow, default)]
    #[schema(value_type = Option<Vec<String>>, max_items = 5000)]
    among: Option<Vec<Text<'a>>>,
}

parameters!(ToQuery: KIND.about("The kind of like if the body has none, `like` by default"), CONSISTENCY_OF_POSTS, TIMEOUT);

/// Counts the likes of many posts, and returns which of them a user likes.
///
/// With consistency `linearizable`, the posts are read concurrently and each is consistent by itself; together they are
/// not a snapshot. If the voters don't agree on one post, the whole query fails.
#[utoipa::path(
    post, path = "/v1/query", operation_id = "queryPosts", tag = "posts",
    params(ToQuery),
    request_body(content = Query<'static>, content_type = "application/json"),
    responses(
        (status = 200, description = "The posts in the order of the request", body = FeedAnswer<'static>),
        (status = 503, description = "The voters did not agree in time (`no-majority`, `contended`), or the node is unavailable", body = ProblemDocument, content_type = "application/problem+json", headers(("Retry-After" = u32, description = "Seconds"))),
    ),
)]
pub(crate) async fn query(
    State(api): State<Api>,
    visitor: Option<Visitor>,
    uri: Uri,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, ApiError> {
    let parameters = ToQuery::parse(&uri)?;
    check_json(&headers)?;
    let visitor = visitor.as_ref();
    let body = read(body, &api, visitor).await?;
    let query: Query<'_> = object(&body).map_err(ApiError::Body)?;
    if query.posts.len() > QUERY_POSTS_MAX {
        return Err(ApiError::TooManyPosts(query.posts.len()));
    }
    let kind = match &query.kind {
        Some(text) => Kind::new(&text.0)?,
        None => parameters.kind()?,
    };
    let user = query.user.as_ref().map(|user| UserId::new(&user.0)).transpose()?;
    let among = query.among.as_deref().map(among).transpose()?;
    let posts = match parameters.quorum_timeout(api.consistency)? {
        None => {
            let posts = query.posts.iter().map(|post| Ok(PostId::new(&post.0)?));
            let posts = posts.collect::<Result<Vec<_>, ApiError>>()?;
            let is_costly = among.is_some() || posts.len() > CHEAP_QUERY_POSTS_MAX;
            let feed = Feed { posts, kind, user, among, names_max: AMONG_NAMES_MAX };
            in_turn(visitor.filter(|_| is_costly), look_up(&api, feed)).await?
        }
        Some(_) if among.is_some() => {
            let detail =
                "`among` is not offered with consistency linearizable; add consistency=local";
            return Err(ApiError::Body(detail.to_owned()));
        }
        Some(timeout) => {
            if let Some(visitor) = visitor {
                // Each post is a request to the voters.
                visitor.take_work(REQUEST_WORK * query.posts.len() as u32).await?;
            }
            agree_on_all(&api, &query.posts, kind, user, timeout).await?
        }
    };
    Ok(json(&FeedAnswer { kind: non_default(kind), posts }))
}

/// Asks the voters for all posts concurrently.
async fn agree_on_all<'a>(
    api: &Api,
    posts: &'a [Text<'a>],
    kind: Kind<'_>,
    user: Option<UserId<'_>>,
    timeout: Duration,
) -> Result<Vec<FeedPost<'a>>, ApiError> {
    let operation = |post: &Text<'_>| Ok(Operation::count(PostId::new(&post.0)?, kind, user));
    let operations: Vec<Operation> =
        posts.iter().map(operation).collect::<Result<_, ApiError>>()?;
    let mut requests = JoinSet::new();
    for (index, operation) in operations.into_iter().enumerate() {
        let api = api.clone();
        requests.spawn(async move { (index, api.agree(operation, timeout).await) });
    }
    let empty = |post: &'a Text<'a>| FeedPost {
        post: &post.0,
        likes: 0,
        liked: None,
        version: None,
        among: None,
    };
    let mut answers: Vec<FeedPost<'a>> = posts.iter().map(empty).collect();
    // Returning early drops the set, which cancels the other requests.
    while let Some(joined) = requests.join_next().await {
        let (index, agreed) =
            joined.expect("these tasks are never cancelled, and a panic aborts the process");
        let agreed = agreed?;
        answers[index].likes = agreed.likes;
        answers[index].liked = user.map(|_| agreed.length.liked());
        answers[index].version = user.map(|_| agreed.length.value());
    }
    Ok(answers)
}

/// The users in `among`.
fn among<'a>(among: &'a [Text<'_>]) -> Result<Vec<UserId<'a>>, ApiError> {
    if among.len() > AMONG_MAX {
        let count = among.len();
        let detail = format!("`among` names {count} users; name at most {AMONG_MAX}");
        return Err(ApiError::Body(detail));
    }
    among.iter().map(|user| Ok(UserId::new(&user.0)?)).collect()
}

async fn look_up<'a>(api: &Api, feed: Feed<'a>) -> Result<Vec<FeedPost<'a>>, ApiError> {
    let items = api.node.read_feed(&feed).await?;
    let posts = feed.posts.iter().zip(items).map(|(post, FeedItem { likes, length, among })| {
        let (liked, version) = (length.map(CausalLength::liked), length.map(CausalLength::value));
        let among = among.map(|(likes, users)| AmongAnswer { likes, users });
        FeedPost { post: post.as_str(), likes, liked, version, among }
    });
    Ok(posts.collect())
}

/// The likes of several posts.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Feed)]
pub struct FeedAnswer<'a> {
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<&'a str>,
    /// The posts in the order of the request.
    pub posts: Vec<FeedPost<'a>>,
}

/// The likes of one post.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct FeedPost<'a> {
    /// The post.
    pub post: &'a str,
    /// How many users like it.
    pub likes: u64,
    /// Whether the `user` of the request likes it. Absent if the request names no user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub liked: Option<bool>,
    /// The version of that user's like. Send it as `seen` with the next write.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 9_007_199_254_740_991i64)]
    pub version: Option<u64>,
    /// Who of the users in `among` likes it. Absent if the request has no `among`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub among: Option<AmongAnswer>,
}

/// Who of some users likes a post.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Among)]
pub struct AmongAnswer {
    /// How many of them.
    pub likes: u64,
    /// Up to 10 of them, the newest like first.
    pub users: Vec<String>,
}
