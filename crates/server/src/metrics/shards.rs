//! Metrics of the shards, if there are any: which of them this node can reach, and what became of the requests that it
//! forwarded to them; and of the slots that move here.

use std::fmt;

use likewise_node::cluster::ShardView;
use likewise_replica::shards::moving::status::{MoveStatus, Obstacle};
use prometheus_client::registry::Unit;

use crate::metrics::lines::Lines;

pub(super) fn encode(lines: &mut Lines<'_>, shards: &[ShardView]) -> fmt::Result {
    let Some(own) = shards.iter().find(|shard| shard.forwarded.is_none()) else { return Ok(()) };
    lines.info("shard", "The shard of this node", ("shard", &own.name))?;
    let reachable = shards.iter().map(|shard| (&shard.name, u64::from(shard.is_reachable)));
    let help = "1 if this node can reach the shard. Otherwise this node can't serve the posts of that shard";
    lines.gauges("shard_reachable", help, None, "shard", reachable)?;
    let others = || shards.iter().filter_map(|shard| Some((shard.name.as_str(), shard.forwarded?)));
    let waiting = others().map(|(name, sent)| (name, sent.waiting as u64));
    let help = "Requests that were forwarded to the shard and wait for its answer";
    lines.gauges("shard_waiting_requests", help, None, "shard", waiting)?;
    let outcomes = others().flat_map(|(name, sent)| {
        [
            ("answered", sent.answered),
            ("unreachable", sent.unreachable),
            ("overloaded", sent.overloaded),
            ("unknown", sent.outcome_unknown),
            ("read_only", sent.read_only),
            ("unanswerable", sent.unanswerable),
        ]
        .map(|(outcome, count)| ([("shard", name), ("outcome", outcome)], count))
    });
    let help = "Requests that were forwarded to the shard, by outcome";
    lines.counters_by("shard_requests", help, None, outcomes)?;
    let times = others().map(|(name, sent)| ([("shard", name)], sent.answer_time.as_secs_f64()));
    let help = "Total time until the shard answered forwarded requests";
    lines.counters_by("shard_answer", help, Some(Unit::Seconds), times)
}

pub(super) fn of_moves(lines: &mut Lines<'_>, moves: &MoveStatus) -> fmt::Result {
    let MoveStatus { held, incoming, outgoing, orphaned, dropped, obstacle, .. } = moves;
    let states =
        [("held", held), ("incoming", incoming), ("outgoing", outgoing), ("orphaned", orphaned)];
    let states = states.map(|(state, slots)| (state, slots.len() as u64));
    lines.gauges(
        "shard_slots",
        "Slots (buckets of posts) on this node. The state `held` counts the slots that stay here. The other states count slots that are moving between shards",
        None,
        "state",
        states,
    )?;
    lines.counter(
        "shard_dropped_slots",
        "Slots that this node has dropped after they moved",
        *dropped,
    )?;
    let is_stuck_by =
        |reason| u64::from(obstacle.as_ref().is_some_and(|found| found.reason() == reason));
    let reasons = Obstacle::REASONS.map(|reason| (reason, is_stuck_by(reason)));
    lines.gauges(
        "shard_move_stuck",
        "1 while this node can't move slots. The label says why",
        None,
        "reason",
        reasons,
    )
}
