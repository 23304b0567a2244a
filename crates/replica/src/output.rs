//! Everything that a replica can ask its node to do.

use std::time::Duration;

use likewise_state::delta::Delta;
use likewise_state::removals::Removals;
use likewise_state::slot::Slots;

use crate::cluster::member::LinkId;
use crate::request::answer::Answer;
use crate::request::id::RequestId;
use crate::request::trace::TraceContext;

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
        /// [`VotersConfig::persisted`](crate::voters::VotersConfig::persisted). Only set for a voter, and when they
        /// have changed.
        identities: Option<Vec<u8>>,
        /// The placement that replaces the saved one, once this batch and all earlier batches are synced.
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
    /// Answer this query of another shard with [`query::answer`](crate::shards::query::answer), on another thread because it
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

/// What to write to the file `placement`.
#[derive(Debug, PartialEq, Eq)]
pub struct Save {
    /// The bytes, for [`Saved::decode`](crate::shards::moving::placement::Saved::decode).
    pub bytes: Vec<u8>,
    /// Whether much of the state was dropped, so that a snapshot is due.
    pub has_shrunk: bool,
    /// Whether slots are still to come, so that a snapshot would soon be outdated.
    pub is_filling: bool,
}
