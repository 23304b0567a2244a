//! Everything that a replica can ask its node to do.

use std::time::Duration;

use likewise_state::delta::Delta;
use likewise_state::removals::Removals;
use likewise_state::slot::Slots;

use crate::error::RequestError;
use crate::member::LinkId;
use crate::moving::placement::Save;
use crate::quorum::request::Agreed;
use crate::trace::TraceContext;
use crate::write::{Outcome, RequestId};

/// The number of a batch: 1, 2, 3 and so on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct BatchId(pub u64);

/// Something to do.
#[derive(Debug, PartialEq, Eq)]
pub enum Output {
    /// Make this durable, then pass in [`Persisted`](crate::input::Input::Persisted). If there is nothing to write, pass it in
    /// when all earlier batches are durable.
    Persist {
        /// The number of the batch, one more than that of the last batch.
        batch: BatchId,
        /// The entries.
        delta: Delta,
        /// The likes that floors of this batch, or of earlier ones, have removed.
        removals: Removals,
        /// The voter identities that replace the saved ones once the delta is durable. The next start needs them: see
        /// [`QuorumConfig::persisted`](crate::quorum::QuorumConfig::persisted). Only set for a voter, and when they
        /// have changed.
        identities: Option<Vec<u8>>,
        /// The same for the placement, which also needs all batches so far synced.
        placement: Option<Box<Save>>,
    },
    /// Send this to the other end of a link.
    Send {
        /// The link.
        link: LinkId,
        /// An encoded [`Message`](crate::message::Message).
        message: Vec<u8>,
    },
    /// Close a link and log the reason. Then pass in [`LinkClosed`](crate::input::Input::LinkClosed).
    Close {
        /// The link.
        link: LinkId,
        /// What the peer did wrong.
        reason: String,
    },
    /// Add a span to each of these traces: writes that a peer has sent are durable here too.
    Applied {
        /// The name of the peer.
        peer: String,
        /// When the writes came in, on the clock of the inputs.
        since: Duration,
        /// The trace context of each write.
        contexts: Vec<TraceContext>,
    },
    /// Answer this query of another shard with [`query::answer`](crate::query::answer), on another thread because it
    /// takes long. Then pass in [`Input::Read`](crate::input::Input::Read).
    Read {
        /// Identifies it.
        request: RequestId,
        /// The encoded query.
        query: Vec<u8>,
        /// The slots that it is about.
        slots: Box<Slots>,
    },
    /// Answer a client.
    Answer {
        /// The request.
        request: RequestId,
        /// The answer.
        answer: Answer,
    },
}

/// The answer to a request. Each kind of request has its own.
#[derive(Debug, PartialEq, Eq)]
pub enum Answer {
    /// To `Input::Write` and `Input::Merged`.
    Write(Result<Durable, RequestError>),
    /// To `Input::Coordinate`.
    Quorum(Result<Agreed, RequestError>),
    /// To `Input::Ask`. `None` if this node answers for the first slot by now.
    Query(Result<Option<Box<Read>>, RequestError>),
}

/// What another node has read.
#[derive(Debug, PartialEq, Eq)]
pub struct Read {
    /// Those slots of the question that the node answers for, which include the first. Ask again for the others.
    pub slots: Slots,
    /// The encoded answer.
    pub answer: Vec<u8>,
}

/// Writes that are as durable as their consistency promises.
#[derive(Debug, PartialEq, Eq)]
pub struct Durable {
    /// The outcome of each write, in order.
    pub outcomes: Vec<Outcome>,
    /// How often the voters were asked.
    pub rounds: u32,
}

impl Answer {
    /// The answer to writes that no voter was asked for.
    pub(crate) const fn written(outcomes: Vec<Outcome>) -> Self {
        Self::Write(Ok(Durable { outcomes, rounds: 0 }))
    }
}
