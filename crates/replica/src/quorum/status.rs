//! What operators see of voters and quorum requests.

use std::collections::BTreeSet;

use crate::quorum::{Quorum, reachable};
use crate::replication::Replication;
use crate::replication::peers::Peers;
use crate::request::majority::ReplyStatus;
use crate::voters::VoterStatus;

/// Counters of quorum requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct QuorumMetrics {
    /// Writes that a majority has made durable.
    pub writes: u64,
    /// Reads that a majority has agreed on.
    pub reads: u64,
    /// Requests that timed out because too few voters replied.
    pub timed_out: u64,
    /// Reads that were given up because the voters never reported the same state.
    pub contended: u64,
    /// Reads that a majority agreed on after one round, two, three, or more.
    pub rounds: [u64; 4],
    /// Requests that were sent to voters again because no reply came.
    pub retries: u64,
    /// Bytes of requests and replies that were sent.
    pub bytes_sent: u64,
    /// Entries that were sent because voters differed.
    pub entries_sent: u64,
    /// Write pauses that have begun.
    pub write_pauses: u64,
    /// Writes that had to wait for one.
    pub paused_writes: u64,
}

/// Voters and their requests as a node sees them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumStatus {
    /// How many voters make a majority.
    pub majority: usize,
    /// The voters by name. One that could reply now counts as [`ReplyStatus::Replied`].
    pub voters: Vec<(String, ReplyStatus)>,
    /// The status of this node, if it is a voter.
    pub status: Option<VoterStatus>,
    /// Requests of clients that wait for voters.
    pub operations: usize,
    /// The counters.
    pub metrics: QuorumMetrics,
}

impl Quorum {
    /// `None` at a node without a list of voters.
    pub(crate) fn status(
        &self,
        Replication { peers, pauses, .. }: &Replication,
    ) -> Option<QuorumStatus> {
        let able = reachable(peers).map(|(number, _)| number).collect();
        let (write_pauses, paused_writes) = pauses.counts();
        Some(QuorumStatus {
            majority: peers.voters.list()?.majority(),
            voters: reply_statuses(&able, peers),
            status: peers.voters.local().map(|local| local.status),
            operations: self.operations(),
            metrics: QuorumMetrics { write_pauses, paused_writes, ..self.metrics },
        })
    }

    /// How many requests of clients wait for voters.
    pub(crate) fn operations(&self) -> usize {
        self.operations.len()
    }
}

/// The status of each voter for an error message or for operators, given the voters that have `replied`.
pub(super) fn reply_statuses(
    replied: &BTreeSet<usize>,
    peers: &Peers,
) -> Vec<(String, ReplyStatus)> {
    let status = |number: usize| match replied.contains(&number) {
        true => ReplyStatus::Replied,
        false if reachable(peers).any(|(voter, _)| voter == number) => ReplyStatus::NoReply,
        false => peers.voters.absence_of(number),
    };
    let names = peers.voters.list().into_iter().flat_map(|list| list.names()).enumerate();
    names.map(|(number, name)| (name.clone(), status(number))).collect()
}
