//! Quorum reads and writes: a majority of a fixed list of voters stands behind each answer. There is no leader, no
//! log and no consensus. A value that only grows needs none of them. It is enough that a majority has each value before
//! a reader gets it.
//!
//! The node that a client asks is the *coordinator*. It asks all voters and needs the replies of a majority. One such
//! request to all voters, with their replies, is a *round*.
//!
//! **A write** has a fixed target: a like, and the length that it is raised to. The target reaches a majority in a write set,
//! as a plain click does. A write without `seen` first reads the present length.
//!
//! **A linearizable read** of a post is answered when a majority reports *exactly the same state* of it:
//!
//! ```text
//! coordinator ── Read ──> all voters
//! coordinator <── State {digest 7}, State {digest 7}     agreed: answer
//! coordinator <── State {digest 7}, State {digest 9}     merge what differs, send it to the voters, ask again
//! ```
//!
//! # Why a majority must report the same state
//!
//! It is not enough to read from a majority, merge the replies and write the result back. The result may be a state
//! that the post never had: one voter may report like A without B, another one B without A, while other readers see
//! only A or only B.
//!
//! Any two majorities share a voter, whose state only grows. So the agreed states are a history of the post.
//!
//! # Other requests
//!
//! A read at [`Level::Quorum`](crate::request::majority::Level::Quorum) is about one like. The coordinator takes the
//! largest length that a majority reports. If some of these voters lack that length, the coordinator writes it to a majority
//! before it answers. Otherwise a later reader could ask another majority, and find a smaller length.
//! Any majority will do, so such a read first asks only the voters that were quickest last time.
//!
//! Which nodes are alive plays no part in any of this, and neither do clocks. They only decide when to retry, and when to give up.
//!
//! Sources: J. Skrzypczak, F. Schintke and T. Schuett, "Linearizable State Machine Replication of State-Based
//! CRDTs without Logs", PODC 2019; H. Attiya, A. Bar-Noy and D. Dolev, "Sharing memory robustly in
//! message-passing systems", JACM 1995. `docs/internals/proofs.md` has the whole argument, and counter-examples.
//!
//! Reading order: `operations`, `read` and `write` are the coordinator, and `voter` is the other side. [`crate::voters`] decides
//! whose replies count. Other folders have the [requests](crate::request::majority) of clients, and the
//! [messages](crate::message::voter).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::cluster::member::LinkId;
use crate::message::voter::RoundId;
use crate::replication::peers::Peers;
use crate::request::id::RequestId;
use crate::request::majority::PostKey;

mod operations;
mod read;
mod write;
mod voter;
mod messages;
pub mod status;

use messages::Outgoing;
use operations::PendingOperation;
use read::{QuorumRead, ReadId};
use status::QuorumMetrics;

/// The `quorum` and `linearizable` requests at this node.
#[derive(Default)]
pub(crate) struct Quorum {
    /// Requests and replies that are sent at the end of the turn.
    outgoing: BTreeMap<LinkId, Outgoing>,
    /// The boxes keep the nodes of the maps small, which makes them cheap to allocate and to shift.
    operations: BTreeMap<RequestId, Box<PendingOperation>>,
    reads: BTreeMap<ReadId, Box<QuorumRead>>,
    /// The read that each open round belongs to.
    rounds: BTreeMap<RoundId, ReadId>,
    /// The read that linearizable readers of a post share.
    shared_reads: BTreeMap<PostKey, ReadId>,
    /// The voters whose reports the last `quorum` read has not needed.
    spare_voters: BTreeSet<usize>,
    last_round: u64,
    last_read: u64,
    /// No operation has anything due before.
    next_check: Duration,
    metrics: QuorumMetrics,
}

impl Quorum {
    /// The time of the next timer.
    pub(crate) fn next_deadline(&self) -> Option<Duration> {
        (!self.operations.is_empty()).then_some(self.next_check)
    }
}

/// The voters that can be asked, by their numbers, each with the link to it. This node has no link.
fn reachable(peers: &Peers) -> impl Iterator<Item = (usize, Option<LinkId>)> {
    let voters = peers.voters.own().into_iter().flat_map(|own| &own.voters);
    let voters = voters.filter(|voter| voter.link.is_none_or(|link| peers.is_sending_on(link)));
    voters.map(|voter| (voter.number, voter.link))
}
