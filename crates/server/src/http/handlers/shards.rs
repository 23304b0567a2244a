//! The shards of the cluster: what each holds and what moves, and requests to open or close one.

use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use likewise_node::cluster::moves::{Change, ChangeError, Survey, Surveyed};
use likewise_replica::cluster::shard::Shard;
use likewise_replica::shards::moving::status::MoveStatus;
use likewise_state::slot::Slots;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::api::Api;
use crate::http::request::parameter::{Form, Parameter, parameters, query, segment};
use crate::http::request::parameters::Parameters;
use crate::http::response::error::ApiError;
use crate::http::response::json;

/// The shards, and what moves between them.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Shards)]
pub struct ShardsAnswer {
    /// The shards that are open or have a node, sorted by name. A cluster without shards has one, named `0`.
    pub shards: Vec<ShardState>,
    /// The slots that are still to change their shard.
    pub moves: Vec<MoveAnswer>,
    /// Whether each node that answers holds the slots of its shard, and no others.
    pub settled: bool,
    /// The likes and unlikes that nodes have yet to get, summed over all nodes.
    pub to_copy: u64,
    /// Those that nodes have yet to drop.
    pub to_drop: u64,
    /// The members that don't answer. They may still have slots of other shards.
    pub unreachable: Vec<String>,
}

/// A shard with its nodes.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ShardState {
    /// Its name.
    pub name: String,
    /// Whether it is open. The nodes of a shard that is not hold nothing in the end, and still take every request.
    pub open: bool,
    /// How many of the 1,024 slots it owns.
    pub slots: usize,
    /// How many of its nodes must have a slot before another shard drops it.
    pub copies: usize,
    /// Its nodes that answer.
    pub nodes: Vec<ShardNode>,
}

/// What a node holds.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ShardNode {
    /// Its name.
    pub name: String,
    /// The slots that its shard owns and that it serves.
    pub held: usize,
    /// Those that it does not serve yet.
    pub incoming: usize,
    /// The slots of other shards that it still serves.
    pub outgoing: usize,
    /// Those that it has handed over, and not dropped yet.
    pub orphaned: usize,
    /// Its likes and unlikes.
    pub entries: u64,
    /// The memory that it uses. Null if it can't measure that.
    pub memory_bytes: Option<u64>,
    /// An estimate of that when the move is over.
    pub memory_after_bytes: Option<u64>,
    /// The memory at which it refuses new likes. Null without a limit.
    pub memory_full_bytes: Option<u64>,
    /// Why its part of the move can't go on, and what to do. Null if it can.
    pub stuck: Option<String>,
}

/// Slots that change their shard.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Move)]
pub struct MoveAnswer {
    /// The shard that has them.
    pub from: String,
    /// The shard that owns them.
    pub to: String,
    /// How many they are.
    pub slots: usize,
    /// Their likes and unlikes.
    pub entries: u64,
}

/// The largest integer that JSON keeps exact. A limit above it is none.
const BYTES_MAX: u64 = 1 << 53;

impl ShardsAnswer {
    fn new(survey: &Survey) -> Self {
        let shard = |shard: &Shard| {
            let nodes = survey.nodes.iter().filter(|it| it.shard.as_ref() == Some(shard));
            ShardState {
                name: shard.to_string(),
                open: survey.map.is_open(shard),
                slots: survey.owners.slots(shard).len(),
                copies: survey.map.copies(shard),
                nodes: nodes
                    .filter_map(|it| ShardNode::new(it, survey.owners.slots(shard), survey))
                    .collect(),
            }
        };
        let moves = survey.moves().into_iter().map(|it| MoveAnswer {
            from: it.from.into(),
            to: it.to.into(),
            slots: it.slots,
            entries: it.entries,
        });
        let unreachable = survey.nodes.iter().filter(|it| it.report.is_none());
        let (to_copy, to_drop) = survey.work();
        Self {
            shards: survey.shards().into_iter().map(shard).collect(),
            moves: moves.collect(),
            settled: survey.is_settled(),
            to_copy,
            to_drop,
            unreachable: unreachable.map(|it| it.name.clone()).collect(),
        }
    }
}

impl ShardNode {
    /// The slots count by the map of the survey, which the node may not know.
    fn new(node: &Surveyed, owned: Slots, survey: &Survey) -> Option<Self> {
        let report = node.report.as_ref()?;
        let MoveStatus { held, outgoing, orphaned, ref obstacle, .. } = report.status;
        let served = held | outgoing;
        Some(Self {
            name: node.name.clone(),
            held: (served & owned).len(),
            incoming: (owned - served).len(),
            outgoing: (served - owned).len(),
            orphaned: (orphaned - owned).len(),
            entries: report.entries.iter().sum(),
            memory_bytes: report.memory.map(|(used, _)| used),
            memory_after_bytes: survey.memory_after(node),
            memory_full_bytes: report.memory.map(|(_, full)| full).filter(|&it| it < BYTES_MAX),
            stuck: obstacle.as_ref().map(ToString::to_string),
        })
    }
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

parameters!(ToOpen: NAME, COPIES, DRY_RUN);
parameters!(ToClose: NAME, DRY_RUN);

/// Lists the shards, what their nodes hold, and what moves.
///
/// The node asks all members, and waits up to 3 seconds for them.
#[utoipa::path(
    get, path = "/v1/cluster/shards", operation_id = "listShards", tag = "operation",
    responses((status = 200, description = "The shards", body = ShardsAnswer)),
)]
pub(crate) async fn list(State(api): State<Api>, uri: Uri) -> Result<Response, ApiError> {
    Parameters::parse(&uri, &[])?;
    answer(api.cluster.survey().await)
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
pub(crate) async fn open(State(api): State<Api>, uri: Uri) -> Result<Response, ApiError> {
    let parameters = ToOpen::parse(&uri)?;
    let copies = parameters.text(&COPIES).map(|text| {
        let copies = text.parse().ok().filter(|&copies| copies > 0);
        copies.ok_or_else(|| COPIES.invalid(text, "an integer from 1 to 255"))
    });
    let change =
        Change::Open(parameters.text(&NAME).unwrap_or_default().into(), copies.transpose()?);
    answer(api.cluster.change_shards(&change, is_dry_run(&parameters)?).await)
}

/// Closes a shard: its posts move to the other shards, while clients go on.
///
/// Stop its nodes only when `GET /v1/cluster/shards` is `settled`. Closing a shard that is closed changes nothing.
#[utoipa::path(
    delete, path = "/v1/cluster/shards/{name}", operation_id = "closeShard", tag = "operation",
    params(ToClose),
    responses((status = 200, description = "The shards after the change", body = ShardsAnswer)),
)]
pub(crate) async fn close(State(api): State<Api>, uri: Uri) -> Result<Response, ApiError> {
    let parameters = ToClose::parse(&uri)?;
    let change = Change::Close(parameters.text(&NAME).unwrap_or_default().into());
    answer(api.cluster.change_shards(&change, is_dry_run(&parameters)?).await)
}

fn is_dry_run<const N: usize>(parameters: &Parameters<'_, N>) -> Result<bool, ApiError> {
    match parameters.text(&DRY_RUN) {
        None | Some("false") => Ok(false),
        Some("true") => Ok(true),
        Some(other) => Err(DRY_RUN.invalid(other, "true or false")),
    }
}

fn answer(survey: Result<Survey, ChangeError>) -> Result<Response, ApiError> {
    match survey {
        Ok(survey) => Ok(json(&ShardsAnswer::new(&survey))),
        Err(ChangeError::Request(error)) => Err(error.into()),
        Err(refusal) => Err(ApiError::Shards(refusal)),
    }
}
