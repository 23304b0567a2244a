//! Everything that can happen to a replica.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::cluster::member::{CountedMembers, Direction, LinkId, NodeId, Peer};
use crate::cluster::shard::map::ShardMap;
use crate::output::BatchId;
use crate::replication::shared_batch::Merged;
use crate::request::id::RequestId;
use crate::request::majority::Operation;
use crate::request::memory::Memory;
use crate::request::write::Writes;
use crate::shards::forwarding::Question;

/// Something that has happened.
#[derive(Debug)]
pub enum Input {
    /// A client wants to write, to any shards and with any consistency.
    Write {
        /// Comes back in the answer. Each request needs its own.
        request: RequestId,
        /// What to write.
        writes: Writes,
    },
    /// A request thread has merged the writes of a client, with [`SharedBatch::merge`](crate::replication::shared_batch::SharedBatch::merge).
    Merged {
        /// Comes back in the answer. Each request needs its own.
        request: RequestId,
        /// The result.
        merged: Merged,
    },
    /// A client reads from a majority of the voters.
    Coordinate {
        /// Comes back in the answer. Each request needs its own.
        request: RequestId,
        /// What the client wants.
        operation: Operation,
        /// How long it may take.
        timeout: Duration,
    },
    /// A client reads slots that this node does not answer for.
    Ask {
        /// Comes back in the answer. Each request needs its own.
        request: RequestId,
        /// What the client wants.
        question: Question,
    },
    /// A long read for another shard is done: see [`Output::Read`](crate::output::Output::Read).
    Read {
        /// The request of the output.
        request: RequestId,
        /// The encoded answer.
        answer: Vec<u8>,
    },
    /// An operator has opened or closed a shard.
    Map(ShardMap),
    /// This node is about to leave: it takes no more questions of other shards.
    Leaving,
    /// The journal has made all batches up to this one durable.
    Persisted {
        /// The last of these batches.
        batch: BatchId,
    },
    /// A link to or from a peer is open.
    LinkOpened {
        /// The number of the link. Each link needs its own.
        link: LinkId,
        /// The node at the other end.
        peer: Peer,
        /// Which side has opened it.
        direction: Direction,
    },
    /// A peer has sent a message.
    Received {
        /// The link that it came on.
        link: LinkId,
        /// An encoded [`Message`](crate::message::Message). It may be invalid.
        message: Vec<u8>,
    },
    /// A link is closed.
    LinkClosed {
        /// The link.
        link: LinkId,
    },
    /// Nothing but time has passed.
    Tick,
    /// The [search for a peer](crate::membership::JoinTimeout) to catch up with has timed out.
    Alone,
    /// The other members in all states, after each change.
    Members(BTreeSet<NodeId>),
    /// The members that count for the health of this node, after each change.
    CountedMembers(CountedMembers),
    /// The backup of the node has proven that the data folder is an old copy.
    OldData,
    /// The memory of the node has reached another level.
    Memory(Memory),
    /// The journal can't write at present. It keeps what it was given, and tries again.
    JournalStalled,
    /// The journal has failed. It writes nothing more until the node is restarted.
    JournalFailed,
}
