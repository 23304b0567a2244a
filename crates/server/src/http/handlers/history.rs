//! `GET /v1/posts/{post}/history`: how many likes a post got when.

use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use likewise_node::node::RequestError;
use likewise_replica::query::posts::History;
use likewise_replica::query::until::Until;
use likewise_state::value::Time;
use serde::Serialize;
use utoipa::ToSchema;

use crate::api::Api;
use crate::budgets::visitor::{Visitor, in_turn};
use crate::http::limits::HISTORY_STEPS_MAX;
use crate::http::request::parameter::{Form, KIND, POST, Parameter, SINCE, parameters, query};
use crate::http::response::error::ApiError;
use crate::http::response::{json, non_default};
use crate::timestamp::{At, now};

const START: Parameter = query(
    SINCE.name,
    Form::Example("30d"),
    "How long ago the history begins, or a time such as 2026-03-01T00:00:00Z; 30d by default",
);
const STEP: Parameter = query(
    "step",
    Form::Example("1d"),
    "The length of a step, 1d by default. There can be 1,000 steps",
);

parameters!(ToRead: POST, START, STEP, KIND);

/// Returns the likes of a post by when they were given, as known to this node.
///
/// Each step is as long as `step`, and begins at a multiple of it in UTC, so that steps of a day are whole days. Likes
/// that were removed and likes whose time is unknown or in the future don't count.
#[utoipa::path(
    get, path = "/v1/posts/{post}/history", operation_id = "getHistory", tag = "posts",
    params(ToRead),
    responses((status = 200, description = "The likes in each step, the oldest first", body = HistoryAnswer<'static>)),
)]
pub(crate) async fn read(
    State(api): State<Api>,
    visitor: Option<Visitor>,
    uri: Uri,
) -> Result<Response, ApiError> {
    let parameters = ToRead::parse(&uri)?;
    let post = parameters.post()?;
    let kind = parameters.kind()?;
    let step = seconds_of_step(parameters.text(&STEP).unwrap_or("1d"))?;
    let since = parameters.since()?.unwrap_or_else(|| now().saturating_sub(30 * 86_400));
    let first = since / step * step;
    let steps = now().saturating_sub(first) / step + 1;
    if steps > HISTORY_STEPS_MAX {
        let problem = format!(
            "makes {steps} steps since {}, and there can be {HISTORY_STEPS_MAX}; use a longer one",
            Time::new(since).map_or_else(|| "1970".to_owned(), |since| At(since).to_string())
        );
        return Err(STEP.error(problem));
    }
    let since = Time::new(first.max(1)).expect("it is not 0");
    let query = History { post, kind, since, step, steps: steps as usize };
    let counts = in_turn(visitor.as_ref(), counts(&api, query)).await?;
    let at = |number: u32| Time::new((first + number * step).max(1)).map(At);
    let steps = (0..).zip(counts).map(|(number, likes)| HistoryStep { at: at(number), likes });
    let (post, kind) = (post.as_str(), non_default(kind));
    Ok(json(&HistoryAnswer { post, kind, steps: steps.collect() }))
}

fn seconds_of_step(text: &str) -> Result<u32, ApiError> {
    let step = humantime::parse_duration(text).ok().filter(|step| step.subsec_nanos() == 0);
    let step = step.and_then(|step| u32::try_from(step.as_secs()).ok()).filter(|&step| step > 0);
    step.ok_or_else(|| STEP.invalid(text, "a whole number of seconds or more, such as 1h or 1d"))
}

async fn counts(api: &Api, query: History<'_>) -> Result<Vec<u64>, ApiError> {
    match api.node.read(&Until { query, now: now() }).await {
        // The shard runs an older release.
        Err(RequestError::Unanswerable(_)) => Ok(api.node.read(&query).await?),
        counts => Ok(counts?),
    }
}

/// The likes of a post by when they were given.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = History)]
pub(crate) struct HistoryAnswer<'a> {
    /// The post.
    post: &'a str,
    /// The kind of the likes. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    kind: Option<&'a str>,
    /// The steps, the oldest first. The last one is not over yet.
    steps: Vec<HistoryStep>,
}

/// A step of a history.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct HistoryStep {
    /// When the step begins.
    #[schema(value_type = String, format = DateTime)]
    at: Option<At>,
    /// How many likes were given in it.
    likes: u64,
}
