//! Probes, metrics and problem pages, for operators.

use crate::consistency::Consistency;
use axum::http::HeaderValue;
use axum::http::header::CONTENT_TYPE;
use axum::response::Response;
use likewise_node::node::Status;
use serde::Serialize;
use utoipa::ToSchema;

use crate::http::request::call::Call;
use crate::http::request::parameter::{Form, Parameter, parameters, segment};
use crate::http::request::parameters::Parameters;
use crate::http::response::error::{ApiError, NO_REASON};
use crate::http::response::{compressed_text, json, prefers, problem, text, varying};
use crate::metrics::text::{OPENMETRICS, PROMETHEUS, prometheus};

const SLUG: Parameter = segment(1, "slug", Form::Text, "The last segment of the problem's `type`");

parameters!(ToExplain: SLUG);

/// Checks that the process is alive.
#[utoipa::path(
    get, path = "/livez", operation_id = "checkLiveness", tag = "operation",
    responses((status = 200, description = "The process is alive", body = String, content_type = "text/plain", example = "live")),
)]
pub(crate) async fn livez(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { uri, .. } = call;
    Parameters::parse(uri, &[])?;
    Ok(text("live\n".to_owned()))
}

/// Checks whether the node is ready for reads and writes.
///
/// It is not ready for writes while its disk is full, has failed or hangs. In a cluster, it is also not ready while it
/// reaches too few voters or zones, has not caught up with a peer, is a voter that does not vote yet, or has a disk that is too
/// slow for its writes. `--min-copies 1` turns these conditions off.
#[utoipa::path(
    get, path = "/readyz", operation_id = "checkReadiness", tag = "operation",
    responses((status = 200, description = "The node is ready", body = StatusAnswer)),
)]
pub(crate) async fn readyz(call: Call<'_>) -> Result<Response, ApiError> {
    readiness(&call, |status| status.ready_for_writes)
}

/// Checks whether the node is ready for reads.
///
/// This is the probe for load balancers. A node whose memory or disk takes no more likes stays ready, unless it has fallen
/// behind a peer. A node that has lost touch with its peers stays ready too, and marks its answers with
/// `Likewise-Stale: true`.
#[utoipa::path(
    get, path = "/readyz/reads", operation_id = "checkReadinessForReads", tag = "operation",
    responses((status = 200, description = "The node is ready for reads", body = StatusAnswer)),
)]
pub(crate) async fn ready_for_reads(call: Call<'_>) -> Result<Response, ApiError> {
    readiness(&call, |status| status.readable)
}

/// Checks whether the node can save a new like.
///
/// This is the probe for uptime monitors. Unlike `/readyz`, it also fails while the memory is full, while another shard takes
/// no likes, and while too few voters are online for the node's default consistency.
#[utoipa::path(
    get, path = "/readyz/likes", operation_id = "checkReadinessForLikes", tag = "operation",
    responses((status = 200, description = "The node takes new likes", body = StatusAnswer)),
)]
pub(crate) async fn ready_for_likes(call: Call<'_>) -> Result<Response, ApiError> {
    Parameters::parse(call.uri, &[])?;
    match call.api.cluster.outage(call.api.consistency != Consistency::Local) {
        Some(outage) => Err(ApiError::NotReady(outage.detail.unwrap_or(outage.summary))),
        None => readiness(&call, |status| status.ready_for_writes),
    }
}

fn readiness(call: &Call<'_>, is_ready: fn(&Status) -> bool) -> Result<Response, ApiError> {
    Parameters::parse(call.uri, &[])?;
    let status = call.api.node.status();
    if !is_ready(&status) {
        return Err(ApiError::NotReady(status.detail));
    }
    // The node is ready for reads here, so only writes can keep it from being ready for everything.
    let Status { health, ready_for_writes: writable, detail, .. } = status;
    let detail = if call.gets_reasons { detail } else { NO_REASON.to_owned() };
    Ok(json(&StatusAnswer { ready: true, writable, health: health.name(), detail }))
}

/// Returns the metrics for Prometheus.
///
/// The format is Prometheus text 0.0.4, or OpenMetrics for clients that accept it explicitly.
/// A client on the node's machine needs no token, and neither does a client of the port in `--monitoring`.
#[utoipa::path(
    get, path = "/metrics", operation_id = "getMetrics", tag = "operation",
    responses((status = 200, description = "The metrics", content(
        (String = "text/plain"),
        (String = "application/openmetrics-text"),
    ))),
)]
pub(crate) async fn metrics(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, uri, headers, .. } = call;
    Parameters::parse(uri, &[])?;
    let openmetrics = api.metrics.text();
    let (metrics, media_type) = match prefers(headers, "application/openmetrics-text", "text/plain")
    {
        true => (openmetrics, OPENMETRICS),
        false => (prometheus(&openmetrics), PROMETHEUS),
    };
    let mut response = compressed_text(headers, metrics);
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    Ok(varying(response))
}

/// Explains a problem type.
#[utoipa::path(
    get, path = "/problems/{slug}", operation_id = "explainProblem", tag = "operation",
    params(ToExplain),
    responses((status = 200, description = "An explanation", body = String, content_type = "text/plain")),
)]
pub(crate) async fn problem(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { uri, .. } = call;
    let problem = ToExplain::parse(uri)?.text(&SLUG).and_then(problem::find);
    let page = problem.map(problem::Problem::page);
    page.map(text).ok_or_else(|| ApiError::NotFound(uri.path().to_owned()))
}

/// The status of the node.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Status)]
pub(crate) struct StatusAnswer {
    /// Whether the node is ready for requests.
    ready: bool,
    /// Whether the node accepts writes.
    writable: bool,
    /// `current`, or `unsure` if the node is in touch with too few nodes, so that its answers may be old.
    #[schema(example = "current", required = false)]
    health: &'static str,
    /// The reason. On a node with access control, a client of another machine needs a `read` token to get it.
    detail: String,
}
