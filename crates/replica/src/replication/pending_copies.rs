//! The requests that wait for [copies](crate::cluster::copies) in other zones.
//!
//! ```text
//! merge ──> next batch ──> own disk ─────────────────────────────────┐
//!   └─────> write set ──> each peer of the shard ──> its disk ──> Ack ┴─> enough zones: the client is answered
//! ```
//!
//! The *write set* of a request is the set of entries that its answer depends on. For a new like, that is the like. For
//! a repeated like, it is the entry that this node already had, with the floors that cover it.
//!
//! A peer that has acknowledged the write set has the write on disk, or a later version of it. The module `write_sets`
//! of [`peers`](super::peers) sends the write sets, and counts the zones that have acknowledged them.
//!
//! The changes also travel through the outboxes. But the acknowledgement of an outbox can't prove a copy:
//!
//! - An outbox may overflow, and then drops its entries.
//! - A retry changes nothing, and so adds nothing to the outbox. Yet the first attempt may be on one disk only.
//! - An outbox holds references. If a floor removes the entry first, the frame leaves without the entry.

use std::collections::VecDeque;
use std::time::Duration;

use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::floor::Floor;
use likewise_state::mistake;
use likewise_state::state::State;

use crate::limits::Bounds;
use crate::output::BatchId;
use crate::request::id::Origin;
use crate::request::write::{Outcome, Write, Writes};

/// Makes the write set of a request whose writes were just merged. No other thread may have written since.
pub(super) fn write_set_of(writes: &Writes, outcomes: &[Outcome], state: &State) -> Delta {
    let mut write_set = Delta::default();
    for (write, outcome) in writes.iter().zip(outcomes) {
        // A refused write promises the client nothing, so it needs no copy.
        let Ok(written) = outcome else { continue };
        mistake!("a write that changes nothing needs no copies" => if !written.changed { continue });
        match write {
            // This is the usual case, and it does not need to read the state.
            Write::Like(like, _) if written.changed && like.kind.group().is_none() => {
                write_set.push(like, written.value);
            }
            // The floor of a user from a backup has only a pseudonym. The state looks floors up by the user's id, so
            // this floor is copied from the request.
            Write::Entry(floor @ Entry::Floor(Floor::Pseudonym(_, None)), value) => {
                write_set.push(floor, value)
            }
            _ => add_deciding_entries(write.entry(), state, &mut write_set),
        }
    }
    write_set
}

/// Adds the entries that decide the present value of a like or a floor on this node: the floors that cover it, and the
/// entry of the like if there is one.
fn add_deciding_entries(entry: Entry<'_>, state: &State, write_set: &mut Delta) {
    // The floor of a user is sent with the user's id, as long as this node remembers the id. Without the id, each peer
    // would have to search all users.
    if !mistake!("a write set lacks the floors") {
        write_set.append(&mut state.floor_entries(entry));
    }
    let Entry::Like(like) = entry else { return };
    // Kinds such as `vote:up` and `vote:down` exclude each other, and a user has only one entry for all of them. If
    // that entry is of another kind than this write, it is called the *rival*, and it decides the value of this like.
    //
    // So when a user changes a vote, the write set needs only the new vote, which replaces the old one at the peer. Two
    // entries, one for each vote, could end up in different frames. Between those frames, the peer would show no vote.
    let mut rival = state.rival_entry(like);
    if !rival.is_empty() {
        return write_set.append(&mut rival);
    }
    let value = state.value(like);
    if value.length() > state.floors_of(like).length() {
        write_set.push(like, value);
    }
}

/// The queue of the requests that wait for copies, with their write sets. Peers and the disk acknowledge in order, so
/// the requests leave the queue in order.
#[derive(Default)]
pub(crate) struct PendingCopies {
    requests: VecDeque<PendingRequest>,
    /// The write sets of these requests, in pieces that each fit a frame. All pieces since the start of the node are
    /// numbered in order, so one number tells how far a peer has come.
    pieces: VecDeque<Delta>,
    /// The number of the first piece in `pieces`.
    first_piece: u64,
    bytes: usize,
}

/// A request that waits for its copies.
pub(super) struct PendingRequest {
    pub(super) origin: Origin,
    pub(super) outcomes: Vec<Outcome>,
    /// The batch that makes the writes durable on this node.
    pub(super) batch: BatchId,
    /// The end of the write set: a peer has the whole write set once it has confirmed all pieces before this number.
    pub(super) end: u64,
    pub(super) deadline: Duration,
}

impl PendingCopies {
    /// The oldest request.
    #[inline]
    pub(super) fn first(&self) -> Option<&PendingRequest> {
        self.requests.front()
    }

    /// How many requests wait.
    pub(crate) fn len(&self) -> usize {
        self.requests.len()
    }

    /// Whether the queue is full. It has the same limits of requests and bytes as a batch of the journal.
    pub(super) fn is_full(&self, bounds: &Bounds) -> bool {
        self.requests.len() >= bounds.batch_requests || self.bytes >= bounds.batch_bytes
    }

    /// The number that the next piece will get.
    pub(super) fn end(&self) -> u64 {
        self.first_piece + self.pieces.len() as u64
    }

    /// Adds the write set of the next request, and returns the [`PendingRequest::end`] for that request.
    pub(super) fn push_write_set(&mut self, write_set: Delta, frame_entries: usize) -> u64 {
        for piece in split(write_set, frame_entries) {
            self.bytes += piece.as_bytes().len();
            self.pieces.push_back(piece);
        }
        self.end()
    }

    /// Adds the request whose write set was added last.
    pub(super) fn push(&mut self, request: PendingRequest) {
        debug_assert!(request.end == self.end(), "requests and write sets have the same order");
        self.requests.push_back(request);
    }

    /// Removes the oldest request and its write set.
    ///
    /// A slow peer that has not got this write set yet never gets it, so such a peer can't fill the queue. The changes
    /// still reach that peer through its outbox.
    pub(super) fn pop(&mut self) -> Option<PendingRequest> {
        let request = self.requests.pop_front()?;
        for piece in self.pieces.drain(..(request.end - self.first_piece) as usize) {
            self.bytes -= piece.as_bytes().len();
        }
        self.first_piece = request.end;
        debug_assert!(self.len() > 0 || self.bytes == 0, "a write set leaves with its request");
        Some(request)
    }

    /// The entries of the next frame for a link that has sent the pieces before `sent`. Also returns the link's next value
    /// of `sent`.
    pub(super) fn next_frame(&self, sent: u64, frame_entries: usize) -> (Delta, u64) {
        let mut end = sent.max(self.first_piece);
        let mut frame = Delta::default();
        for piece in self.pieces.range((end - self.first_piece) as usize..) {
            if frame.len() + piece.len() > frame_entries {
                break;
            }
            frame.append(&mut piece.clone());
            end += 1;
        }
        debug_assert!(!frame.is_empty(), "each piece has entries, and fits into a frame");
        (frame, end)
    }
}

/// Divides a write set into pieces of at most this many entries.
fn split(write_set: Delta, entries_max: usize) -> Vec<Delta> {
    if write_set.len() <= entries_max {
        return vec![write_set];
    }
    let mut pieces = vec![Delta::default(); write_set.len().div_ceil(entries_max)];
    for (number, (entry, value)) in write_set.entries().enumerate() {
        pieces[number / entries_max].push(entry, value);
    }
    pieces
}
