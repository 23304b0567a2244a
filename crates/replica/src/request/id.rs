//! How the replica and its node refer to a request.

/// The caller's number for a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RequestId(pub u64);

/// Who waits for the answer to a write or a question. The state machines keep the origin with the work, and the replica
/// uses it to decide where the answer goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// A client of this node.
    Client(RequestId),
    /// Another node, which has forwarded the request of one of its clients.
    Forwarded(ForwardedId),
    /// The replica itself, which has divided the writes of a client between shards.
    Part(PartId),
    /// The replica itself, which has decided what to write for the `quorum` or `linearizable` request of this client.
    /// A reader writes a length back, which needs a majority but no zones.
    Coordinator { request: RequestId, is_reader: bool },
    /// The replica itself, which counts the likes of a user before it erases them for this client.
    Count(RequestId),
}

/// The number that this node has given to a question of another node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ForwardedId(pub(crate) u64);

/// The number of one part of a divided request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PartId(pub(crate) u64);
