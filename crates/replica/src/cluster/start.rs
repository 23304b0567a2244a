//! The facts with which a node starts, and what follows from them.
//!
//! The node and the simulator only collect these facts. They pass the same value to
//! [`Replica::with_start`](crate::replica::Replica::with_start) and to [`JoinTimeout`](crate::membership::JoinTimeout).

/// What a node knows before its first link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Start {
    /// Whether the node is *new*: it has no data, or only a part of its first copy.
    pub is_new: bool,
    /// The setting `expect-nodes`: how many nodes its shard has at least. This is 1 or more.
    pub expected_nodes: usize,
    /// Whether the writes of the node wait for voters. Then the voters take the place of `expected_nodes`.
    pub counts_voters: bool,
    /// Whether it was a [learner](super::health::Standing) when it saved its members. `None` if it remembers no member.
    pub was_learner: Option<bool>,
    /// Whether it has an address at which to look for peers.
    pub has_seeds: bool,
    /// Whether a peer has just offered it an image. That proves that its shard has likes.
    pub has_met_donor: bool,
}

impl Start {
    /// A node with its own data that knows of no other node. Such a node is ready at once.
    pub const ALONE: Self = Self {
        is_new: false,
        expected_nodes: 1,
        counts_voters: false,
        was_learner: None,
        has_seeds: false,
        has_met_donor: false,
    };

    /// A new node that looks for a shard of so many nodes.
    #[must_use]
    pub const fn joining(expected_nodes: usize) -> Self {
        Self { is_new: true, expected_nodes, has_seeds: true, ..Self::ALONE }
    }

    /// Whether the node must copy from certain peers before it serves likes. Until then, its data folder must say that the
    /// node is new. After a restart, the node would otherwise take a part of its first copy for all of it.
    #[must_use]
    pub const fn must_copy(self) -> bool {
        self.is_new && (self.counts_voters || self.expected_nodes > 1)
    }

    /// Whether the node has no peer to look for or to wait for.
    #[must_use]
    pub const fn is_alone(self) -> bool {
        !self.has_seeds && self.was_learner.is_none() && !self.must_copy()
    }

    /// Whether the other nodes don't count this node yet.
    pub(crate) fn is_learner(self) -> bool {
        self.was_learner.unwrap_or(self.is_new)
    }
}
