//! Why a request has failed as a whole. A [`Refusal`] is about one of its writes.

use crate::cluster::copies::Shortage;
use crate::request::majority::NoMajority;
use crate::request::write::Refusal;

/// Why a request has failed. The error keeps this type from the replica to the response.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RequestError {
    /// Too much is waiting already. Nothing was done.
    #[error("the node is overloaded; retry in a moment")]
    Overloaded,
    /// The journal can't write, so the write may be lost. The node adds the error of the disk.
    #[error(
        "the node is read-only, and reads go on: {}; the outcome of this write is unknown, retrying is safe",
        .0.as_deref().unwrap_or("the disk has just recovered")
    )]
    ReadOnly(Option<String>),
    /// Too few zones or voters can store the write. Nothing was done.
    #[error(
        "this node takes no writes at present, and reads go on: {0}; nothing was written, so retry at another node"
    )]
    TooFewCopies(Shortage),
    /// The write is done on this node, but too few other zones have confirmed it in time. It usually spreads later.
    #[error(
        "too few other nodes have confirmed this write in time, so its outcome is unknown; retry at another node, which \
         is safe"
    )]
    CopiesUnconfirmed,
    /// The write is in the memory of this node, but the disk of this node has not confirmed it in time.
    #[error(
        "the disk of this node is slow or hangs, and has not confirmed this write in time, so its outcome is unknown; retry \
         at another node, which is safe"
    )]
    DiskLate,
    /// No node of this shard can be reached, or none is ready. Nothing was done.
    #[error("no node of shard {0:?} can be reached; retry in a moment, and see /v1/cluster")]
    ShardUnreachable(String),
    /// The link to this shard broke after the writes were sent, or the disk there hangs.
    #[error(
        "shard {0:?} did not confirm this write, so its outcome is unknown; retry at once, or read the version and \
         send it as `seen`"
    )]
    OutcomeUnknown(String),
    /// Each node of this shard has failed to write to its disk, reaches too few zones, or has left a write unanswered.
    #[error(
        "shard {0:?} can't write to its disks, lacks nodes for its min-copies, or its links have fallen silent; the \
         outcome of this write is unknown, retrying is safe"
    )]
    ShardReadOnly(String),
    /// Too much is waiting for this shard. Nothing was done.
    #[error("shard {0:?} is overloaded; retry in a moment")]
    ShardOverloaded(String),
    /// The nodes of this shard are of an older release, or the answer is too long.
    #[error(
        "shard {0:?} can't answer this request, because its nodes run an older release or the answer is too long; \
         update all nodes, or ask for less"
    )]
    Unanswerable(String),
    /// The cluster has no voters.
    #[error(
        "no voters are configured; use consistency local, or start all nodes with the same --voters"
    )]
    NoVoters,
    /// The cluster has shards, or has had some.
    #[error(
        "a cluster with shards offers neither quorum nor linearizable requests; use consistency local"
    )]
    HasShards,
    /// No majority of the voters has agreed in time.
    #[error("no majority of the voters has agreed in time; retry")]
    NoMajority(NoMajority),
    /// The only write of a request to the voters was refused.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The client of a click without `seen` has closed its connection while the node stood still. Nothing was done.
    #[error(
        "the node stood still for a while, and the client has closed its side of the connection meanwhile, so the user may \
         have clicked again; nothing was written; if the write is still wanted, retry it"
    )]
    Abandoned,
    /// The node merges changes of its own backup. Nothing was done.
    #[error(
        "this node is merging lost changes from its backup, and takes no writes until then; nothing was written, so retry in \
         a moment"
    )]
    Refilling,
    /// The node is shutting down. The outcome of this write is unknown; retrying is safe.
    #[error("the node is shutting down; retry on another node, which is safe")]
    ShuttingDown,
}

impl RequestError {
    /// The outcome of each write for one shard, if only that part of a request has failed.
    pub(crate) const fn of_each_write(&self) -> Refusal {
        match self {
            Self::Overloaded | Self::ShardOverloaded(_) | Self::Abandoned | Self::Refilling => {
                Refusal::ShardOverloaded
            }
            Self::ReadOnly(_) | Self::TooFewCopies(_) | Self::ShardReadOnly(_) => {
                Refusal::ShardReadOnly
            }
            Self::ShardUnreachable(_) | Self::NoVoters | Self::HasShards => {
                Refusal::ShardUnreachable
            }
            Self::OutcomeUnknown(_)
            | Self::CopiesUnconfirmed
            | Self::DiskLate
            | Self::Unanswerable(_)
            | Self::NoMajority(_)
            | Self::ShuttingDown => Refusal::OutcomeUnknown,
            Self::Refused(refusal) => *refusal,
        }
    }
}
