//! `GET /v1/top`: the most liked posts, or those with the highest scores.

use axum::response::Response;
use likewise_access::visitors::Disclosure;
use likewise_api::scopes::{TopAnswer, TopPost};
use likewise_state::id::Kinds;
use likewise_state::scope::Scope;
use likewise_state::top::{PastRanking, ScoreRanking, Scored};

use crate::http::limits::TOP_DEFAULT;
use crate::http::request::call::Call;
use crate::http::request::cursor;
use crate::http::request::page::{UNTIL, counted_times};
use crate::http::request::parameter::{
    CURSOR, Form, KINDS, LIMIT, PREFIX, Parameter, SINCE, parameters, query,
};
use crate::http::request::requester::Requester;
use crate::http::response::error::ApiError;
use crate::http::response::{json, non_default};
use crate::timestamp::now;

const MINUS: Parameter = query(
    "minus",
    Form::Kind,
    "A kind or a group whose likes count against a post, such as `vote:down`. The posts are then ranked by their `score`",
);

parameters!(ToRank: LIMIT.about("Number of posts, 10 by default"), SINCE, PREFIX, KINDS, CURSOR, MINUS, UNTIL);

/// Lists the most liked posts, as known to this node.
///
/// With `since` or `until`, only likes count that were given in that period, and were not removed later. The period ends now
/// at the latest. Several kinds are added up. A post whose count changes between two pages may be on both or on neither.
///
/// With `minus`, the posts that have a like of `kind` are ranked by their score: the likes of `kind` minus those of `minus`.
/// The likes of `minus` never count for `kind`, so `kind=*&minus=vote:down` adds up all other kinds.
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
    let minus = parameters.text(&MINUS).map(|text| against(text, kinds, requester)).transpose()?;
    let (since, until) = parameters.since_and_until()?;
    let now = now();
    let last = parameters.text(&CURSOR).map(|text| cursor::read(text, true, [true])).transpose()?;
    let ranking = ScoreRanking {
        scope: Scope::new(parameters.text(&PREFIX).unwrap_or_default(), kinds),
        minus,
        times: counted_times(since, until, now),
        // The number in a cursor has no sign, so a negative score is its two's complement there.
        after: last.as_ref().map(|(number, [post])| (post.as_str(), u64::cast_signed(*number))),
        // One more shows whether there is a next page.
        limit: limit + 1,
    };
    // A period without a start is also searched like a past one, because its index would have to cover every like.
    let is_past = until.is_some_and(|until| until <= now || since.is_none());
    let scored = match is_past {
        true => api.node.read_all(&PastRanking(ranking)).await?,
        false => api.node.read_all(&ranking).await?,
    };
    let listed =
        |Scored { post, likes, score }| TopPost { post, likes, score: minus.map(|_| score) };
    let mut posts = Vec::from_iter(scored.into_iter().map(listed));
    let has_more = posts.len() > limit;
    posts.truncate(limit);
    let next = posts.last().filter(|_| has_more).map(|last| {
        let number = last.score.map_or(last.likes, i64::cast_unsigned);
        cursor::write(Some(number), &[&last.post])
    });
    Ok(json(&TopAnswer { kind: non_default(kinds), posts, next }))
}

/// The kinds that the value of `minus` names, if the requester may count them, and if some of `kinds` are left.
fn against<'a>(
    text: &'a str,
    kinds: Kinds<'_>,
    requester: &'a Requester,
) -> Result<Kinds<'a>, ApiError> {
    let minus = Kinds::new(text).map_err(|error| MINUS.error(format!("is no kind: {error}")))?;
    let minus = requester.read(None, minus, Disclosure::Counts)?;
    if minus.covers(kinds) {
        return Err(MINUS.error(format!(
            "is {text:?}, which leaves no likes of the kind {:?} to count for a post; \
             name different kinds, as in kind=vote:up&minus=vote:down",
            kinds.as_str()
        )));
    }
    Ok(minus)
}
