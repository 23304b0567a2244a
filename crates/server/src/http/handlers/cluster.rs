//! Membership: the cluster as this node sees it, and requests to leave or to forget a member.

use axum::http::StatusCode;
use axum::response::Response;
use likewise_api::check::CheckAnswer;
use likewise_api::check::names::Name;
use likewise_api::cluster::{
    ClusterAnswer, CopiesAnswer, LeaveAnswer, MemberAnswer, ShardAnswer, VoterAnswer,
};
use likewise_check::report::Report;
use likewise_node::cluster::MemberView;
use likewise_node::cluster::ShardView;
use likewise_node::cluster::status::verdict::{SyncState, Verdict};
use likewise_replica::cluster::health::Health;
use likewise_replica::request::majority::ReplyStatus;
use likewise_replica::voters::VoterStatus;
use serde::Serialize;
use utoipa::ToSchema;

use crate::api::Api;
use crate::consistency::Consistency;
use crate::http::request::call::Call;
use crate::http::request::parameter::{Form, Parameter, parameters, segment};
use crate::http::request::parameters::Parameters;
use crate::http::response::error::ApiError;
use crate::http::response::json;

fn voter_answer((name, part): (String, ReplyStatus)) -> VoterAnswer<'static> {
    let state = match part {
        ReplyStatus::Replied => "active",
        ReplyStatus::Syncing => "fresh",
        ReplyStatus::Unreachable => "unreachable",
        ReplyStatus::OtherVoters => "other-list",
        ReplyStatus::NoReply => "replaced",
    };
    VoterAnswer { name, state }
}

/// A member that was removed.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Forget)]
pub(crate) struct ForgetAnswer {
    /// Its name or id, as in the request.
    forgotten: String,
}

fn shard_answer(shard: ShardView) -> ShardAnswer {
    ShardAnswer { name: shard.name, reachable: shard.is_reachable, slots: shard.slots }
}

fn copies_answer(api: &Api, report: &Report) -> CopiesAnswer {
    let status = api.node.copy_status();
    let min = status.wanted;
    // If all nodes share a zone, the advice to start or reconnect them would mislead.
    let shortage = status.shortage().filter(|_| !report.has(Name::OneZone));
    let refusal = shortage.map(|shortage| format!("This node refuses writes: {shortage}."));
    // A silent node lacks zones because it is silent, and the verdict has the remedy for that.
    let warnings = match api.node.why_silent() {
        Some(_) => Vec::new(),
        None => refusal.into_iter().chain(report.copy_warnings()).collect(),
    };
    let zones = api.cluster.usable_zones();
    CopiesAnswer {
        min,
        zones,
        spare_zones: zones.saturating_sub(min),
        settings_differ: report.copy_settings_differ(),
        warnings,
    }
}

fn member_answer(member: MemberView) -> MemberAnswer<'static> {
    let link = member.link.as_ref();
    MemberAnswer {
        id: member.node.to_string(),
        is_self: member.is_self,
        address: member.address.map(|address| address.to_string()),
        state: member.state.name(),
        since: humantime::format_rfc3339_millis(member.since).to_string(),
        incarnation: member.incarnation,
        shard: member.shard,
        min_copies: member.copies.as_ref().map(|copies| copies.min_copies),
        zone: member.copies.and_then(|copies| copies.zone),
        version: member.version,
        uptime_s: member.uptime.map(|uptime| uptime.as_secs()),
        linked: member.is_self || link.is_some_and(|link| link.outgoing && link.incoming),
        outbox: link.map_or(0, |link| link.outbox as u64),
        lag_ms: link.map_or(0.0, |link| link.lag.as_secs_f64() * 1e3),
        lag_entries: link.map_or(0, |link| link.unacknowledged as u64),
        overflows: link.map_or(0, |link| link.overflows),
        equal: if member.is_self { Some(true) } else { link.and_then(|link| link.equal) },
        owed: link.is_some_and(|link| link.repair_pending),
        sync: member.sync.map(SyncState::name),
        health: member.health.map(Health::name),
        missing: member.missing,
        progress: member.catch_up.map(|step| format!("{} {}%", step.activity(), step.percent)),
        name: member.name,
        http: member.http,
    }
}

const NAME: Parameter = segment(3, "name", Form::Text, "The member's name, or its id");

parameters!(ToForget: NAME);

/// Returns the cluster as this node sees it.
#[utoipa::path(
    get, path = "/v1/cluster", operation_id = "getCluster", tag = "operation",
    responses((status = 200, description = "The members", body = ClusterAnswer<'static>)),
)]
pub(crate) async fn read(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, requester, uri, .. } = call;
    Parameters::parse(uri, &[])?;
    let state = api.node.state();
    let members = api.cluster.members();
    let shards = api.cluster.shards();
    let quorum = api.node.quorum();
    let verdict = Verdict::with_voters(&members, &shards, quorum.as_ref());
    let report = api.cluster.check();
    let members: Vec<_> = members.into_iter().map(member_answer).collect();
    let is_of_other =
        |member: &MemberAnswer<'_>| member.shard.is_some() && member.shard != members[0].shard;
    let mut alive = members.iter().filter(|member| member.state == "alive" && !is_of_other(member));
    Ok(json(&ClusterAnswer {
        cluster: api.cluster.name().to_owned(),
        node: api.node.name().to_owned(),
        id: members[0].id.clone(),
        digest: state.tag(state.root_digest_without_times()),
        equal: check_knows_cluster(api).is_ok() && alive.all(|member| member.equal == Some(true)),
        sync: verdict.sync.name(),
        verdict: match api.node.why_silent() {
            Some(reason) => format!("{}: {reason}.", api.node.name()),
            None => [vec![verdict.sentence], api.cluster.newcomers()].concat().join(" "),
        },
        outage: api.cluster.outage(api.consistency != Consistency::Local),
        may_write: requester.may_write(),
        members,
        shards: shards.into_iter().map(shard_answer).collect(),
        copies: copies_answer(api, &report),
        warnings: report.visitor_warnings(),
        majority: quorum.as_ref().map(|quorum| quorum.majority),
        standing: quorum.as_ref().and_then(|quorum| quorum.status).map(VoterStatus::as_str),
        voters: quorum.into_iter().flat_map(|view| view.voters).map(voter_answer).collect(),
    }))
}

/// Checks whether the setup of all nodes is safe.
///
/// This is the route of `likewise check`. The status is 200 with and without findings. What the node knows about its peers
/// is usually less than two seconds old.
#[utoipa::path(
    get, path = "/v1/cluster/check", operation_id = "checkSetup", tag = "operation",
    responses((status = 200, description = "The findings", body = CheckAnswer)),
)]
pub(crate) async fn check(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, uri, .. } = call;
    Parameters::parse(uri, &[])?;
    check_knows_cluster(api)?;
    let report = api.cluster.check();
    Ok(json(&report.into_answer(api.cluster.name().to_owned(), api.node.name().to_owned())))
}

/// Makes the node leave the cluster and stop, like SIGTERM.
///
/// The response arrives once a peer has all that clients have written here so far, or after 5 seconds with a `warning`. In
/// both cases the node finishes its requests, replicates what its peers lack, and stops.
#[utoipa::path(
    post, path = "/v1/cluster/leave", operation_id = "stopNode", tag = "operation",
    responses((status = 202, description = "The node is leaving", body = LeaveAnswer)),
)]
pub(crate) async fn leave(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, uri, .. } = call;
    Parameters::parse(uri, &[])?;
    api.cluster.request_leave();
    let warning = api.cluster.wait_for_copy().await.err();
    let mut response = json(&LeaveAnswer { leaving: api.node.name().to_owned(), warning });
    *response.status_mut() = StatusCode::ACCEPTED;
    Ok(response)
}

/// Fails at a node that is copying an image, or has gone silent. Such a node knows no member and no current shard map.
pub(super) fn check_knows_cluster(api: &Api) -> Result<(), ApiError> {
    match api.node.is_stand_in() || api.node.why_silent().is_some() {
        true => Err(ApiError::NotReady(api.node.status().detail)),
        false => Ok(()),
    }
}

/// Removes a member that is down or has left for good, on all nodes.
#[utoipa::path(
    delete, path = "/v1/cluster/members/{name}", operation_id = "forgetMember", tag = "operation",
    params(ToForget),
    responses((status = 200, description = "The member is removed", body = ForgetAnswer)),
)]
pub(crate) async fn forget(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, uri, .. } = call;
    let name = ToForget::parse(uri)?.text(&NAME).unwrap_or_default().to_owned();
    check_knows_cluster(api)?;
    match api.cluster.forget(&name).await {
        Ok(()) => Ok(json(&ForgetAnswer { forgotten: name })),
        Err(error) => Err(ApiError::Forget { name, error }),
    }
}
