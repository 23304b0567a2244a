//! `GET /v1/top`: the most liked posts.

use axum::response::Response;
use likewise_access::visitors::Disclosure;
use likewise_api::scopes::{TopAnswer, TopPost};
use likewise_state::scope::Scope;
use likewise_state::top::Ranking;
use likewise_state::value::Time;

use crate::http::limits::TOP_DEFAULT;
use crate::http::request::call::Call;
use crate::http::request::cursor;
use crate::http::request::parameter::{CURSOR, KINDS, LIMIT, PREFIX, SINCE, parameters};
use crate::http::response::error::ApiError;
use crate::http::response::{json, non_default};
use crate::timestamp::now;

parameters!(ToRank: LIMIT.about("Number of posts, 10 by default"), SINCE, PREFIX, KINDS, CURSOR);

/// Lists the most liked posts, as known to this node.
///
/// With `since`, only likes count that were given between then and now. Several kinds are added up. A post whose count
/// changes between two pages may be on both or on neither.
#[utoipa::path(
    get, path = "/v1/top", operation_id = "listTopPosts", tag = "posts",
    params(ToRank),
    responses((status = 200, description = "The posts with exact counts", body = TopAnswer<'static>)),
)]
pub(crate) async fn list(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, requester, uri, .. } = call;
    let parameters = ToRank::parse(uri)?;
    let (kinds, limit) =
        (parameters.kinds(requester, Disclosure::Counts)?, parameters.limit(TOP_DEFAULT)?);
    let since = parameters.time(&SINCE)?.and_then(|since| Time::new(since.max(1)));
    let last = parameters.text(&CURSOR).map(|text| cursor::read(text, true, [true])).transpose()?;
    let ranking = Ranking {
        scope: Scope::new(parameters.text(&PREFIX).unwrap_or_default(), kinds),
        times: since.zip(Time::new(now().max(1))).map(|(since, now)| since..=now),
        after: last.as_ref().map(|(likes, [post])| (post.as_str(), *likes)),
        // One more shows whether there is a next page.
        limit: limit + 1,
    };
    let mut top = api.node.read_all(&ranking).await?;
    let has_more = top.len() > limit;
    top.truncate(limit);
    let last = top.last().filter(|_| has_more);
    let next = last.map(|(post, likes)| cursor::write(Some(*likes), &[post]));
    let posts = top.into_iter().map(|(post, likes)| TopPost { post, likes }).collect();
    Ok(json(&TopAnswer { kind: non_default(kinds), posts, next }))
}
