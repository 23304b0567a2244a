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
//!
//! Which nodes are alive plays no part in any of this, and neither do clocks. They only decide when to retry, when to
//! give up, and for how long a restarted voter doubts its own data (see `local_voter`).
//!
//! Sources: J. Skrzypczak, F. Schintke and T. Schuett, "Linearizable State Machine Replication of State-Based
//! CRDTs without Logs", PODC 2019; H. Attiya, A. Bar-Noy and D. Dolev, "Sharing memory robustly in
//! message-passing systems", JACM 1995. `docs/internals/proofs.md` has the whole argument, and counter-examples.
//!
//! Reading order: `write` and `read` are the coordinator, and `voter` is the other side. `local_voter`, `exchange` and
//! `copy` show how a voter gets its vote. Other folders have the [list of voters](crate::cluster::voters), their
//! [identities](crate::cluster::identities), the [requests](crate::request::majority) of clients, and the
//! [messages](crate::message::voter).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::cluster::identities::{PersistedIdentities, VoterIdentities, VoterIdentity};
use crate::cluster::member::{LinkId, NodeId};
use crate::cluster::voters::Voters;
use crate::message::voter::RoundId;
use crate::output::BatchId;
use crate::replication::Replication;
use crate::replication::peers::votes::{OwnStatus, Told};
use crate::request::id::RequestId;
use crate::request::majority::{PostKey, ReplyStatus};

mod operations;
mod write;
mod read;
mod voter;
mod local_voter;
mod exchange;
mod copy;
pub mod status;

use copy::StateCopy;
use exchange::{Outgoing, RemoteVoter};
use local_voter::LocalVoter;
use operations::PendingOperation;
use read::{QuorumRead, ReadId};
use status::{QuorumMetrics, VoterStatus};

/// Everything that a node knows as a voter, as a coordinator, or as both.
pub(crate) struct Quorum {
    voters: Voters,
    /// Stands for the list of voters in messages.
    voters_hash: u64,
    /// The latest identity of each voter that this node has heard of.
    known: VoterIdentities,
    /// This node as a voter, if it is one.
    local: Option<LocalVoter>,
    /// What the voter at the other end of each link has last said of itself.
    remote: BTreeMap<LinkId, RemoteVoter>,
    /// Requests and replies that are sent at the end of the turn.
    outgoing: BTreeMap<LinkId, Outgoing>,
    /// Voters that copy the state of this node.
    copies: BTreeMap<LinkId, StateCopy>,
    operations: BTreeMap<RequestId, PendingOperation>,
    reads: BTreeMap<ReadId, QuorumRead>,
    /// The read that each open round belongs to.
    rounds: BTreeMap<RoundId, ReadId>,
    /// The read that linearizable readers of a post share.
    shared_reads: BTreeMap<PostKey, ReadId>,
    last_round: u64,
    last_read: u64,
    /// No operation has anything due before.
    next_check: Duration,
    metrics: QuorumMetrics,
}

/// How a node takes part in quorums, from its start on.
#[derive(Clone, Debug)]
pub struct QuorumConfig {
    /// The list of voters.
    pub voters: Voters,
    /// The name of this node, which may be on the list or not.
    pub name: String,
    /// How often this node has been started with its present data.
    pub restarts: u64,
    /// The voter identities that it has saved, as [`Output::Persist`](crate::output::Output::Persist) gave them;
    /// `None` if there are none.
    pub persisted: Option<PersistedIdentities>,
}

impl QuorumConfig {
    /// The settings of a node that starts without data.
    #[must_use]
    pub const fn first(voters: Voters, name: String) -> Self {
        Self { voters, name, restarts: 1, persisted: None }
    }
}

impl Quorum {
    pub(crate) fn new(me: NodeId, config: QuorumConfig, replication: &mut Replication) -> Self {
        let QuorumConfig { voters, name, restarts, persisted } = config;
        let (voters_hash, count) = (voters.hash(), voters.names().len());
        // Under another list of voters the saved identities are those of other voters.
        let persisted = persisted
            .filter(|saved| saved.voters_hash == voters_hash && saved.identities.len() == count)
            .unwrap_or_else(|| PersistedIdentities {
                voters_hash,
                is_complete: false,
                identities: VoterIdentities::empty(count),
            });
        let mut known = persisted.identities.clone();
        let number = voters.number(&name);
        let local =
            number.map(|number| LocalVoter::new(number, me, restarts, persisted, &mut known));
        let mut quorum = Self {
            voters,
            voters_hash,
            known,
            local,
            remote: BTreeMap::new(),
            outgoing: BTreeMap::new(),
            copies: BTreeMap::new(),
            operations: BTreeMap::new(),
            reads: BTreeMap::new(),
            rounds: BTreeMap::new(),
            shared_reads: BTreeMap::new(),
            last_round: 0,
            last_read: 0,
            next_check: Duration::ZERO,
            metrics: QuorumMetrics::default(),
        };
        replication.peers.set_list(quorum.voters.clone(), number, quorum.own_status());
        quorum.advance_voter(replication);
        quorum
    }

    /// Forgets what was said on a link that is gone, and what was to be sent on it.
    pub(crate) fn link_closed(&mut self, link: LinkId) {
        self.remote.remove(&link);
        self.outgoing.remove(&link);
        self.copies.remove(&link);
    }

    /// Sends the messages of this turn.
    pub(crate) fn poll(&mut self, replication: &mut Replication) {
        self.advance_copies(replication);
        self.send_outgoing(replication);
    }

    /// Whether this node is a voter whose replies count.
    fn is_active(&self) -> bool {
        self.voter_status() == Some(VoterStatus::Active)
    }

    /// What the count of [votes](crate::replication::peers::votes) needs to know about this node.
    fn own_status(&self) -> OwnStatus {
        let (voters_hash, identities) = (self.voters_hash, self.known.clone());
        OwnStatus {
            told: Told { voters_hash, is_active: self.is_active(), identities },
            has_lost_data: self.local.as_ref().is_some_and(|local| local.has_lost_data),
        }
    }

    /// Whether a reply from this identity of a voter still counts: this node knows of no later one.
    fn is_current(&self, voter: usize, identity: VoterIdentity) -> bool {
        self.known.of(voter) == identity
    }

    fn next_round_id(&mut self) -> RoundId {
        self.last_round += 1;
        RoundId(self.last_round)
    }

    /// The other voters that can be asked, by their numbers, each with the link to it.
    fn reachable(&self, replication: &Replication) -> BTreeMap<usize, LinkId> {
        let reachable = self.remote.iter().filter(|&(&link, voter)| {
            voter.is_active
                && self.is_current(voter.number, voter.identity)
                && replication.peers.is_sending_on(link)
        });
        reachable.map(|(&link, voter)| (voter.number, link)).collect()
    }

    /// The status of each voter for an error message or for operators, given the voters that have `replied`.
    fn reply_statuses(
        &self,
        replied: &BTreeSet<usize>,
        replication: &Replication,
    ) -> Vec<(String, ReplyStatus)> {
        let reachable = self.reachable(replication);
        let me = self.local.as_ref().map(|local| local.number);
        let status = |number: usize| {
            let mut links = self.remote.values().filter(|voter| voter.number == number);
            if replied.contains(&number) {
                ReplyStatus::Replied
            } else if me == Some(number) && !self.is_active() {
                ReplyStatus::Syncing
            } else if me == Some(number) || reachable.contains_key(&number) {
                ReplyStatus::NoReply
            } else if links.clone().any(|voter| !voter.has_same_list) {
                ReplyStatus::OtherVoters
            } else if links.any(|voter| !voter.is_active) {
                ReplyStatus::Syncing
            } else {
                ReplyStatus::Unreachable
            }
        };
        let names = self.voters.names().iter().enumerate();
        names.map(|(number, name)| (name.clone(), status(number))).collect()
    }

    /// Whether the next batch is to save voter identities.
    pub(crate) fn has_unsaved(&self) -> bool {
        self.local.as_ref().is_some_and(LocalVoter::has_unsaved)
    }

    /// The voter identities that are to be saved with this batch.
    pub(crate) fn save(&mut self, batch: BatchId) -> Option<Vec<u8>> {
        let (voters_hash, known) = (self.voters_hash, &self.known);
        self.local.as_mut().and_then(|local| local.save(voters_hash, known, batch))
    }

    /// The time of the next timer.
    pub(crate) fn next_deadline(&self, now: Duration) -> Option<Duration> {
        let local = self.local.as_ref().and_then(|local| local.next_deadline(&self.known, now));
        let check = (!self.operations.is_empty()).then_some(self.next_check);
        local.into_iter().chain(check).min()
    }
}
