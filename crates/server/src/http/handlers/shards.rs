//! The shards of the cluster: what each holds and what moves, and requests to open or close one.

use axum::response::Response;
use likewise_api::shards::{MoveAnswer, ShardNode, ShardState, ShardsAnswer};
use likewise_node::cluster::moves::estimate::Estimate;
use likewise_node::cluster::moves::{ChangeError, MapChange, Options, Survey, Surveyed};
use likewise_replica::cluster::shard::Shard;
use likewise_replica::shards::moving::status::MoveStatus;
use likewise_state::slot::Slots;

use crate::consistency::Consistency;
use crate::http::handlers::cluster::check_knows_cluster;
use crate::http::request::call::Call;
use crate::http::request::parameter::{Form, Parameter, parameters, query, segment};
use crate::http::request::parameters::Parameters;
use crate::http::response::error::ApiError;
use crate::http::response::json;

/// The largest integer that JSON keeps exact. A higher memory limit is shown as no limit.
const BYTES_MAX: u64 = 1 << 53;

fn shards_answer(survey: &Survey) -> ShardsAnswer {
    let estimate = Estimate::of(survey);
    let shard = |shard: &Shard| {
        let nodes = survey.nodes.iter().filter(|node| node.shard.as_ref() == Some(shard));
        ShardState {
            name: shard.to_string(),
            open: survey.map.is_open(shard),
            slots: survey.owners.slots(shard).len(),
            copies: survey.map.copies(shard),
            nodes: nodes
                .filter_map(|node| shard_node(node, survey.owners.slots(shard), &estimate))
                .collect(),
        }
    };
    let moves = survey.moves().into_iter().map(|moving| MoveAnswer {
        from: moving.from.into(),
        to: moving.to.into(),
        slots: moving.slots,
        entries: moving.entries,
    });
    let unreachable = survey.nodes.iter().filter(|node| node.report.is_none());
    let (to_copy, to_drop) = survey.work();
    ShardsAnswer {
        shards: survey.shards().into_iter().map(shard).collect(),
        moves: moves.collect(),
        settled: survey.is_settled(),
        to_copy,
        to_drop,
        unreachable: unreachable.map(|node| node.name.clone()).collect(),
    }
}

/// `owned` comes from the shard map of the survey. The node may still have an older map, so its own division of the slots
/// into held and outgoing ones is not used.
fn shard_node(node: &Surveyed, owned: Slots, estimate: &Estimate<'_>) -> Option<ShardNode> {
    let report = node.report.as_ref()?;
    let MoveStatus { held, outgoing, orphaned, ref obstacle, .. } = report.status;
    let served = held | outgoing;
    Some(ShardNode {
        name: node.name.clone(),
        held: (served & owned).len(),
        incoming: (owned - served).len(),
        outgoing: (served - owned).len(),
        orphaned: (orphaned - owned).len(),
        entries: report.entries.iter().sum(),
        memory_bytes: report.memory.map(|(used, _)| used),
        memory_after_bytes: estimate.after(node).map(|memory| memory.used),
        memory_full_bytes: report.memory.map(|(_, full)| full).filter(|&full| full < BYTES_MAX),
        stuck: obstacle.as_ref().map(ToString::to_string),
    })
}

const NAME: Parameter =
    segment(3, "name", Form::Example("b"), "The shard: 1 to 32 of `a-z`, `0-9`, `_` and `-`");
const COPIES: Parameter = query(
    "copies",
    Form::Count(u8::MAX as u32),
    "How many of its nodes must have a slot before another shard drops it: 2 by default, or 1 if it has one node",
);
const DRY_RUN: Parameter =
    query("dry_run", Form::Boolean, "`true` to change nothing, and see what would move");
const IGNORE_MEMORY: Parameter = query(
    "ignore_memory",
    Form::Boolean,
    "`true` to make the change even if the estimate says that a node would then refuse new likes",
);

const EMPTY: Parameter = query(
    "empty",
    Form::Boolean,
    "`true` to let a shard whose voters have all lost their data begin without its likes",
);

parameters!(ToOpen: NAME, COPIES, EMPTY, DRY_RUN, IGNORE_MEMORY);
parameters!(ToClose: NAME, DRY_RUN, IGNORE_MEMORY);

/// Lists the shards, what their nodes hold, and what moves.
///
/// The node asks all members, and waits up to 3 seconds for them.
#[utoipa::path(
    get, path = "/v1/cluster/shards", operation_id = "listShards", tag = "operation",
    responses((status = 200, description = "The shards", body = ShardsAnswer)),
)]
pub(crate) async fn list(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, uri, .. } = call;
    Parameters::parse(uri, &[])?;
    check_knows_cluster(api)?;
    answer(Ok(api.cluster.survey().await))
}

/// Opens a shard: its share of the posts moves to its nodes, while clients go on.
///
/// Start its nodes first. The response arrives when the move has begun, and `GET /v1/cluster/shards` tells when it is
/// `settled`. Opening a shard that is open changes nothing.
#[utoipa::path(
    put, path = "/v1/cluster/shards/{name}", operation_id = "openShard", tag = "operation",
    params(ToOpen),
    responses((status = 200, description = "The shards after the change", body = ShardsAnswer)),
)]
pub(crate) async fn open(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, uri, .. } = call;
    let parameters = ToOpen::parse(uri)?;
    let copies = parameters.text(&COPIES).map(|text| {
        let copies = text.parse().ok().filter(|&copies| copies > 0);
        copies.ok_or_else(|| COPIES.invalid(text, "an integer from 1 to 255"))
    });
    let shard = parameters.text(&NAME).unwrap_or_default().into();
    let change = match parameters.is_set(&EMPTY)? {
        true => MapChange::OpenEmpty(shard),
        false => MapChange::Open(shard, copies.transpose()?),
    };
    check_knows_cluster(api)?;
    if api.consistency != Consistency::Local {
        return Err(ApiError::Shards(ChangeError::Consistency));
    }
    answer(api.cluster.change_shards(&change, options(&parameters)?).await)
}

/// Closes a shard: its posts move to the other shards, while clients go on.
///
/// Stop its nodes only when `GET /v1/cluster/shards` is `settled`, and lists none of them as `unreachable`. Closing a shard
/// that is closed changes nothing.
#[utoipa::path(
    delete, path = "/v1/cluster/shards/{name}", operation_id = "closeShard", tag = "operation",
    params(ToClose),
    responses((status = 200, description = "The shards after the change", body = ShardsAnswer)),
)]
pub(crate) async fn close(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, uri, .. } = call;
    let parameters = ToClose::parse(uri)?;
    let change = MapChange::Close(parameters.text(&NAME).unwrap_or_default().into());
    check_knows_cluster(api)?;
    answer(api.cluster.change_shards(&change, options(&parameters)?).await)
}

fn options<const N: usize>(parameters: &Parameters<'_, N>) -> Result<Options, ApiError> {
    Ok(Options {
        is_dry_run: parameters.is_set(&DRY_RUN)?,
        ignores_memory: parameters.is_set(&IGNORE_MEMORY)?,
    })
}

fn answer(survey: Result<Survey, ChangeError>) -> Result<Response, ApiError> {
    match survey {
        Ok(survey) => Ok(json(&shards_answer(&survey))),
        Err(ChangeError::Request(error)) => Err(error.into()),
        Err(refusal) => Err(ApiError::Shards(refusal)),
    }
}
