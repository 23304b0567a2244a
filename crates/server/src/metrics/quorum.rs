//! Metrics of requests to the voters, if there are any.

use std::fmt;

use likewise_replica::quorum::status::QuorumStatus;
use likewise_replica::request::majority::ReplyStatus;
use likewise_replica::voters::VoterStatus;

use crate::metrics::lines::Lines;

/// The values of the label `rounds`: how many rounds an agreement took.
const ROUNDS: [&str; 4] = ["1", "2", "3", "more"];

pub(super) fn encode(lines: &mut Lines<'_>, view: &QuorumStatus) -> fmt::Result {
    let online = view.voters.iter().filter(|(_, status)| *status == ReplyStatus::Replied);
    let help = "Voters that are reachable, including this node";
    lines.gauge("votes_voters_askable", help, online.count() as u64)?;
    let help = "Voters that form a majority";
    lines.gauge("votes_majority", help, view.majority as u64)?;
    let help = "1 if this node is one of the voters";
    lines.gauge("votes_voter", help, view.status.is_some().into())?;
    let is_active = view.status == Some(VoterStatus::Active);
    lines.gauge(
        "votes_active",
        "1 while this node acts as a voter, and is not catching up with the other voters",
        is_active.into(),
    )?;
    let help = "Requests that are waiting for voters";
    lines.gauge("votes_waiting_requests", help, view.operations as u64)?;
    let metrics = &view.metrics;
    let outcomes = [
        ("written", metrics.writes),
        ("read", metrics.reads),
        ("unanswered", metrics.timed_out),
        ("contended", metrics.contended),
    ];
    let help = "Quorum and linearizable requests that clients sent to this node, by outcome";
    lines.counters("votes_requests", help, None, "outcome", outcomes)?;
    let rounds = ROUNDS.into_iter().zip(metrics.rounds);
    let help = "How often a majority of voters agreed on the likes of a post. The label says how many rounds of messages they needed";
    lines.counters("votes_agreements", help, None, "rounds", rounds)?;
    let help = "Requests to voters that were retried";
    lines.counter("votes_asked_again", help, metrics.retries)?;
    let help = "Bytes of the requests and replies with which nodes read from the voters";
    lines.bytes("votes_sent", help, metrics.bytes_sent)?;
    let help = "Entries sent to resolve differences between voters";
    lines.counter("votes_entries_sent", help, metrics.entries_sent)?;
    let help = "How often writes were paused so that a linearizable read could finish";
    lines.counter("votes_holds", help, metrics.write_pauses)?;
    lines.counter(
        "votes_held_writes",
        "Writes that were delayed so that a linearizable read could finish",
        metrics.paused_writes,
    )
}
