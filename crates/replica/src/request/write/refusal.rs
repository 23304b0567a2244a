//! Why one write of a request was refused. Refusals travel between shards by their position, so new ones go last.

use likewise_state::floor::Deleted;
use likewise_state::length::CausalLength;
use serde::{Deserialize, Serialize};

use crate::limits::SEEN_AHEAD_MAX;

/// Why a write was not done, or is not known to be.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// The client claims to have seen a length that no client can have seen.
    #[error(
        "seen is {seen}, which is more than {max} ahead of version {held} that this node holds: send the version that \
         an answer gave you",
        max = SEEN_AHEAD_MAX
    )]
    SeenTooFar {
        /// What the client claims.
        seen: CausalLength,
        /// What this node holds.
        held: CausalLength,
    },
    /// The post was deleted.
    #[error("the post was deleted and takes no likes; open it again with PUT /v1/posts/{{post}}")]
    PostDeleted,
    /// The user was erased.
    #[error(
        "the user was erased and can't like anything; open it again with PUT /v1/users/{{user}}"
    )]
    UserErased,
    /// The client has seen a version from after a clear, a deletion or a reopening of which this node has not heard yet.
    /// For the unlike of a group, the version may also be that of a choice which this node lacks.
    ///
    /// This is about one missed change, and can happen on a healthy node. It is unrelated to the health `Behind`.
    #[error(
        "this node has not heard yet that the post or the user was cleared, deleted or reopened, or that the user has \
         made the choice to remove; retry in a moment, or use another node; if no node hears of it, that change was lost: \
         repeat it, read the version again, and send that as `seen`"
    )]
    Behind,
    /// No node gives this refusal. It keeps the positions of the refusals after it, which are their codes between nodes.
    #[error("the shard that holds the post has refused the write for an unknown reason")]
    Retired,
    /// The like has changed as often as a like can.
    #[error("the like has reached version {max}, the largest one, and can't change any more", max = CausalLength::FROZEN)]
    Frozen,
    /// No node of the shard that holds the post can be reached.
    #[error(
        "no node of the shard that holds the post can be reached; retry in a moment, and see /v1/cluster"
    )]
    ShardUnreachable,
    /// Too much waits in the shard that holds the post.
    #[error("the shard that holds the post is overloaded; retry in a moment")]
    ShardOverloaded,
    /// A node that had the write was lost before it answered, or not all shards that the write concerns have done it.
    #[error(
        "a shard did not confirm this write, so its outcome is unknown; retry at once, or read the version and send it \
         as `seen`"
    )]
    OutcomeUnknown,
    /// No node of the shard that holds the post can write to its disk and reach enough zones.
    #[error(
        "the shard that holds the post can't write to its disks or lacks nodes for its min-copies, and reads go on; the \
         outcome of this write is unknown, retrying is safe"
    )]
    ShardReadOnly,
    /// The write needs memory, and the node that holds the post is near its limit.
    #[error(
        "the node that holds the post is out of memory, and reads go on; retry after the operator has added \
         memory or erased spammers (see docs/operating/alerts.md#the-memory-is-full)"
    )]
    MemoryFull,
    /// The click has lost against a newer click that the node had missed, and the node could not safely redo it.
    #[error(
        "the node had missed a newer change of this like, and learned of it too late to apply this write on top of it, so \
         the outcome is unknown; if the user has not clicked since, retry at once"
    )]
    NotRedone,
}

impl Refusal {
    /// Whether the write itself is fine, and the client should send it again later.
    #[must_use]
    pub const fn is_temporary(self) -> bool {
        matches!(
            self,
            Self::Behind
                | Self::ShardUnreachable
                | Self::ShardOverloaded
                | Self::OutcomeUnknown
                | Self::ShardReadOnly
                | Self::MemoryFull
                | Self::NotRedone
        )
    }
}

impl From<Deleted> for Refusal {
    fn from(deleted: Deleted) -> Self {
        match deleted {
            Deleted::Post => Self::PostDeleted,
            Deleted::User => Self::UserErased,
        }
    }
}
