//! `GET /v1/posts/{post}/history`: how many likes a post got when.

use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use likewise_node::node::ReadError;
use likewise_replica::query::posts::History;
use likewise_replica::query::until::Until;
use likewise_state::id::PostId;
use likewise_state::value::Time;

use crate::api::Api;
use crate::budgets::visitor::{Visitor, in_turn};
use crate::http::limits::HISTORY_STEPS_MAX;
use crate::http::request::parameters::{Parameters, segment};
use crate::http::response::answers::{HistoryAnswer, HistoryStep, non_default};
use crate::http::response::error::ApiError;
use crate::http::response::json;
use crate::timestamp::{At, now};

/// Returns the likes of a post by when they were given, as known to this node.
///
/// Each step is as long as `step`, and begins at a multiple of it in UTC, so that steps of a day are whole days. Likes
/// that were removed and likes whose time is unknown or in the future don't count.
#[utoipa::path(
    get, path = "/v1/posts/{post}/history", operation_id = "getHistory", tag = "posts",
    params(
        ("post" = String, Path, description = "The post: 1 to 512 bytes of UTF-8, percent-encoded"),
        ("since" = Option<String>, Query, example = "30d", description = "How long ago the history begins, or a time such as 2026-03-01T00:00:00Z; 30d by default"),
        ("step" = Option<String>, Query, example = "1d", description = "The length of a step, 1d by default. There can be 1,000 steps"),
        ("kind" = Option<String>, Query, pattern = "^[a-z0-9_-]{1,32}$", description = "The kind of like, `like` by default"),
    ),
    responses((status = 200, description = "The likes in each step, the oldest first", body = HistoryAnswer<'static>)),
)]
pub(crate) async fn read(
    State(api): State<Api>,
    visitor: Option<Visitor>,
    uri: Uri,
) -> Result<Response, ApiError> {
    let parameters = Parameters::parse(&uri, &["since", "step", "kind"])?;
    let post = segment(&uri, 2, "post")?;
    let (post, kind) = (PostId::new(&post)?, parameters.kind()?);
    let step = parameters.step()?;
    let since = parameters.since()?.unwrap_or_else(|| now().saturating_sub(30 * 86_400));
    let first = since / step * step;
    let steps = now().saturating_sub(first) / step + 1;
    if steps > HISTORY_STEPS_MAX {
        let problem = format!(
            "makes {steps} steps since {}, and there can be {HISTORY_STEPS_MAX}; use a longer one",
            Time::new(since).map_or_else(|| "1970".to_owned(), |since| At(since).to_string())
        );
        return Err(ApiError::Parameter { name: "step", problem });
    }
    let since = Time::new(first.max(1)).expect("it is not 0");
    let query = History { post, kind, since, step, steps: steps as usize };
    let counts = in_turn(visitor.as_ref(), counts(&api, query)).await?;
    let at = |number: u32| Time::new((first + number * step).max(1)).map(At);
    let steps = (0..).zip(counts).map(|(number, likes)| HistoryStep { at: at(number), likes });
    let (post, kind) = (post.as_str(), non_default(kind));
    Ok(json(&HistoryAnswer { post, kind, steps: steps.collect() }))
}

async fn counts(api: &Api, query: History<'_>) -> Result<Vec<u64>, ApiError> {
    match api.node.read(&Until { query, now: now() }).await {
        // The shard runs an older release.
        Err(ReadError::Unanswerable { .. }) => Ok(api.node.read(&query).await?),
        counts => Ok(counts?),
    }
}
