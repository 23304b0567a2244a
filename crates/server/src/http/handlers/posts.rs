//! The counts of one post.

use std::collections::BTreeMap;

use axum::http::HeaderValue;
use axum::http::header::CACHE_CONTROL;
use axum::response::Response;
use likewise_access::visitors::Disclosure;
use likewise_api::posts::PostAnswer;
use likewise_api::problem::ProblemDocument;
use likewise_state::id::{Kinds, PostId};
use likewise_state::query::kinds::{Reactions, SummaryOfKinds};
use likewise_state::query::posts::Summary;
use serde::Serialize;
use sha2::{Digest, Sha256};
use utoipa::ToSchema;

use crate::api::Api;
use crate::budgets::visitor::in_turn;
use crate::http::handlers::deletion;
use crate::http::request::call::Call;
use crate::http::request::parameter::{
    CONSISTENCY_OF_POSTS, IF_NONE_MATCH, KIND, KINDS, POST, Parameter, TIMEOUT, parameters,
};
use crate::http::response::error::ApiError;
use crate::http::response::{json, non_default, tagged_json};

const LEVEL: Parameter = CONSISTENCY_OF_POSTS.about(
    "`local` asks this node only. With `linearizable`, the count and the ETag are those of a majority of the voters, and \
     `kind=*` is not offered. Defaults to the node's setting",
);

parameters!(ToCount: POST, KINDS, LEVEL, TIMEOUT, IF_NONE_MATCH);
parameters!(ToCountKinds: POST, KIND.about("Count only this kind or group; all kinds by default"));

/// Counts the likes of a post.
///
/// A post without likes has the count 0. Two nodes return the same ETag exactly if they have the same likes of the
/// post. For a visitor, the ETag depends only on the counts.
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
pub(crate) async fn read(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, requester, visitor, uri, headers, .. } = call;
    let parameters = ToCount::parse(uri)?;
    let post = parameters.post()?;
    let kinds = parameters.kinds(requester, Disclosure::Counts)?;
    let timeout = parameters.quorum_timeout(api.consistency)?;
    // The boxes keep the future of a plain count small.
    let (likes, shown, digest, deleted) = match (kinds.one(), timeout) {
        (_, Some(timeout)) => {
            let read = deletion::agree_on_post(api, post, kinds, None, timeout);
            let (agreed, deleted) =
                Box::pin(in_turn(visitor.filter(|_| kinds.one().is_none()), read)).await?;
            (agreed.likes, agreed.kinds, agreed.digest, deleted)
        }
        (Some(kind), None) => {
            let (likes, digest) = api.node.read(&Summary { post, kind }).await?;
            (likes, None, digest, false)
        }
        (None, None) => {
            let read = async { Ok(api.node.read(&SummaryOfKinds(post, kinds)).await?) };
            let (all, digest) = Box::pin(in_turn::<_, ApiError>(visitor, read)).await?;
            (all.likes, Some(all), digest, false)
        }
    };
    let deleted =
        deleted || timeout.is_none() && likes == 0 && deletion::is_deleted(api, post).await?;
    let shown =
        shown.map(|all| all.kinds.into_iter().map(|it| (it.kind.into(), it.likes)).collect());
    let kind = non_default(kinds);
    let answer = PostAnswer { post: post.as_str(), kind, likes, kinds: shown, deleted };
    // The digest covers the likes and unlikes of all kinds. Without a secret cluster key, a visitor could test guesses against
    // its tag.
    let tag = match requester.is_visitor() || deleted {
        true => tag_of_counts(&answer),
        false => api.node.state().tag(digest),
    };
    let mut response = tagged_json(headers, ["W/\"", &tag, "\""].concat(), &answer);
    // It names no user, so caches may store it if they ask each time whether it is current.
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-cache"));
    Ok(response)
}

/// A tag that tells no more than the answer does.
fn tag_of_counts(answer: &PostAnswer<'_>) -> String {
    let hash =
        Sha256::digest(serde_json::to_vec(answer).expect("response types serialize to JSON"));
    format!("{:032x}", u128::from_be_bytes(*hash.first_chunk().expect("it has 32 bytes")))
}

/// Counts the likes of a post by kind, as known to this node.
#[utoipa::path(
    get, path = "/v1/posts/{post}/reactions", operation_id = "getReactions", tag = "posts",
    params(ToCountKinds),
    responses((status = 200, description = "The counts", body = ReactionsAnswer<'static>)),
)]
pub(crate) async fn reactions(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, requester, visitor, uri, .. } = call;
    let parameters = ToCountKinds::parse(uri)?;
    let post = parameters.post()?;
    let named = parameters.kinds(requester, Disclosure::Counts)?;
    let kinds = if parameters.text(&KIND).is_some() { named } else { Kinds::ALL };
    let kinds = in_turn(visitor, read_reactions(api, post, kinds)).await?;
    Ok(json(&ReactionsAnswer { post: post.as_str(), kinds }))
}

/// Reads page by page, because the kinds of a post can exceed a message between nodes.
async fn read_reactions(
    api: &Api,
    post: PostId<'_>,
    kinds: Kinds<'_>,
) -> Result<BTreeMap<String, u64>, ApiError> {
    let mut counts = BTreeMap::new();
    loop {
        let after = counts.keys().next_back().map(String::as_str);
        let page = api.node.read(&Reactions { post, kinds, after }).await?;
        counts.extend(page.counts);
        if !page.has_more {
            return Ok(counts);
        }
    }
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
