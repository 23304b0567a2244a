//! What operators see of voters and quorum requests.

use crate::quorum::Quorum;
use crate::replication::Replication;
use crate::request::majority::ReplyStatus;

/// The status of a node as a voter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoterStatus {
    /// It was restarted with its data, and waits until enough other voters know that.
    Resuming,
    /// It has lost its data, and copies the state of other voters.
    Syncing,
    /// It makes durable what it has copied.
    Persisting,
    /// Its replies count.
    Active,
}

impl VoterStatus {
    /// The name that the API uses.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Resuming => "resuming",
            Self::Syncing => "fresh",
            Self::Persisting => "settling",
            Self::Active => "active",
        }
    }
}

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
    pub(crate) fn status(&self, replication: &Replication) -> QuorumStatus {
        let me = self.local.as_ref().filter(|_| self.is_active()).map(|local| local.number);
        let able = self.reachable(replication).into_keys().chain(me).collect();
        let (write_pauses, paused_writes) = replication.pauses.counts();
        QuorumStatus {
            majority: self.voters.majority(),
            voters: self.reply_statuses(&able, replication),
            status: self.voter_status(),
            operations: self.operations(),
            metrics: QuorumMetrics { write_pauses, paused_writes, ..self.metrics },
        }
    }

    pub(crate) fn voter_status(&self) -> Option<VoterStatus> {
        self.local.as_ref().map(|local| local.status)
    }

    /// How many requests of clients wait for voters.
    pub(crate) fn operations(&self) -> usize {
        self.operations.len()
    }
}
