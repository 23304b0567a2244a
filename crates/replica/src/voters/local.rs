//! This node as a voter: when its confirmations and replies count.
//!
//! A voter *is* its data: majorities rely on what it has replied to earlier. So a node that has lost its data, or
//! came back with an old copy, must not reply before it has caught up.
//!
//! | status     | replies | goes on when                                                                    |
//! |------------|---------|---------------------------------------------------------------------------------|
//! | resuming   | no      | it has copied the state of voters that know of its restart: active              |
//! | syncing    | no      | it has copied the state of enough voters that know of its new identity: persisting |
//! | persisting | no      | everything that it has copied is on its disk: active                            |
//! | active     | yes     | -                                                                               |
//! | any        |         | another voter knows a later identity of it: syncing, with a new identity        |
//!
//! **Restarted with its data**, a voter resumes. It holds everything that it ever replied to.
//!
//! **Without its data**, or with an older copy, it claims a new identity and syncs. *Enough* voters to copy from are
//! a majority of active ones, or all the others. Either way one of them holds whatever a majority ever agreed on, as
//! long as fewer than a majority of the voters lose their data at a time.
//!
//! The syncing voter copies only from voters that have said that they know of its new identity. Whatever such a voter has
//! merged before the copy is in the copy. Whatever it merges later can't be counted together with a reply of the former
//! identity, because it has told the writer of the new identity by then.
//!
//! **Without any active voter** to copy from, an empty voter would found its shard. It first
//! [makes sure](crate::replication::health) that no other node knows of earlier likes.
//!
//! **An older copy** of the data is recognized by the number of its start, if another voter has heard of a later start, and the
//! copy has not been started more often than the original since. A copy made since the last start is recognized only if the
//! node keeps a backup. That is why a resuming voter copies too:
//! from a majority of the others or from all of them, active or not. If they don't come within
//! [`RESUME_TIMEOUT`], it trusts its data, and needs only those that make a majority together with it. Otherwise two
//! restarted voters of three could confirm nothing until the third came back.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use likewise_state::mistake;

use crate::cluster::identities::{PersistedIdentities, VoterIdentities, VoterIdentity};
use crate::cluster::member::NodeId;
use crate::limits::{CLAIM_INTERVAL, COPY_RETRY_INTERVAL, RESUME_TIMEOUT, SUCCESSOR_TIMEOUT};
use crate::output::BatchId;

/// How many new identities a node claims in a row if another node outbids each of them, as happens when two nodes have the
/// same name. Then the node waits for [`CLAIM_INTERVAL`].
const CLAIMS_IN_A_ROW: u32 = 3;

/// The status of a node as a voter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoterStatus {
    /// It was restarted with its data, and waits until enough other voters know that.
    Resuming,
    /// It has lost its data, and copies the state of other voters. The API calls this `fresh`.
    Syncing,
    /// It makes durable what it has copied. The API calls this `settling`.
    Persisting,
    /// Its replies count.
    Active,
}

impl VoterStatus {
    /// The name that the API uses.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Resuming => "resuming",
            Self::Syncing => "fresh",
            Self::Persisting => "settling",
            Self::Active => "active",
        }
    }
}

/// What the next step of a voter depends on, besides the identities.
#[derive(Clone, Copy)]
pub(super) struct Circumstances {
    /// Whether no other node knows of earlier likes in this shard.
    pub(super) may_found: bool,
    /// Whether this node has a link to the node with the latest identity of this voter.
    pub(super) is_successor_linked: bool,
    /// How many of the other voters are active and linked.
    pub(super) active_others: usize,
}

/// This node as a voter.
pub(crate) struct LocalVoter {
    /// Its number on the list of voters.
    pub(crate) number: usize,
    node: NodeId,
    restarts: u64,
    pub(crate) identity: VoterIdentity,
    pub(crate) status: VoterStatus,
    /// The identities that have gone through [`Self::save`]. Only these are told to others.
    pub(super) durable: VoterIdentities,
    /// Whether the disk says that this node's data holds everything that the voter has ever confirmed.
    is_complete: bool,
    /// Whether the next batch is to save voter identities.
    pub(crate) has_unsaved: bool,
    /// Identities on their way to the disk, each with whether its batch writes them. A batch does so only if `is_bound`.
    saving: VecDeque<(BatchId, PersistedIdentities, bool)>,
    /// Whether the list [binds](super::lists) this node. Only a bound node writes identities to the disk.
    is_bound: bool,
    /// Whether `durable` was really written.
    pub(super) is_durably_bound: bool,
    /// The voters whose state has been copied since the last claim, and whether each was active then.
    copied: BTreeMap<usize, (VoterIdentity, bool)>,
    /// The voters that were asked for a copy, and when.
    requested: BTreeMap<usize, (VoterIdentity, Duration)>,
    claims: u32,
    claims_since: Duration,
    /// Until when this node leaves its name to a node that has taken over while this one was active.
    yields_until: Option<Duration>,
    /// Whether the node has learned that its data lacks what this voter has confirmed, and has not been active since.
    pub(crate) has_lost_data: bool,
}

impl LocalVoter {
    /// The voter of a node that has just started with `known` and `is_complete` on its disk. `is_complete` is `None` if the disk
    /// has no identities of this list. The identity of the voter is added to `known`.
    pub(super) fn new(
        number: usize,
        node: NodeId,
        restarts: u64,
        is_complete: Option<bool>,
        known: &mut VoterIdentities,
    ) -> Self {
        let (is_bound, is_complete) = (is_complete.is_some(), is_complete == Some(true));
        let last = known.of(number);
        // The node keeps its generation only if the saved identity is its own, its data was complete, and its count of
        // restarts has grown. In any other case the data may lack something that the voter has confirmed.
        let identity = VoterIdentity { restarts, ..last };
        let has_grown = identity != last && last.join(identity) == identity;
        let resumes = last.node == node && is_complete && has_grown;
        let mut voter = Self {
            number,
            node,
            restarts,
            identity,
            status: VoterStatus::Resuming,
            has_unsaved: true,
            // The node tells no identities before its first save, which has the new count of restarts.
            durable: VoterIdentities::empty(known.len()),
            is_complete,
            saving: VecDeque::new(),
            is_bound,
            is_durably_bound: false,
            copied: BTreeMap::new(),
            requested: BTreeMap::new(),
            claims: 0,
            claims_since: Duration::ZERO,
            yields_until: None,
            has_lost_data: false,
        };
        if resumes {
            let _ = known.raise(number, voter.identity);
        } else {
            voter.claim(known, Duration::ZERO);
        }
        voter
    }

    /// Takes a new identity, later than all that are known.
    fn claim(&mut self, known: &mut VoterIdentities, now: Duration) {
        if now >= self.claims_since + CLAIM_INTERVAL {
            (self.claims, self.claims_since) = (0, now);
        }
        self.claims += 1;
        let generation = known.of(self.number).generation.saturating_add(1);
        self.identity = VoterIdentity { generation, node: self.node, restarts: self.restarts };
        let _ = known.raise(self.number, self.identity);
        self.status = VoterStatus::Syncing;
        self.copied.clear();
        self.requested.clear();
        self.has_unsaved = true;
    }

    /// Gives up the identity of the data, which may lack what the voter has confirmed. A displaced voter has done so already.
    pub(super) fn distrust_data(&mut self, known: &mut VoterIdentities, now: Duration) {
        mistake!("a voter trusts a disk that its backup has proven old" => return);
        self.has_lost_data = true;
        if known.of(self.number) == self.identity {
            self.claim(known, now);
        }
    }

    /// The bytes that are to be saved with this batch.
    ///
    /// Until this node has heard of all voters, it gives no copy and confirms nothing, so no other node relies on it. It then
    /// saves nothing, and its disk keeps the identities of its earlier list. So the operator can [go back](super::lists).
    pub(super) fn save(
        &mut self,
        voters_hash: u64,
        known: &VoterIdentities,
        batch: BatchId,
    ) -> Option<Vec<u8>> {
        if !std::mem::take(&mut self.has_unsaved) {
            return None;
        }
        let is_complete = self.status != VoterStatus::Syncing;
        let saving = PersistedIdentities { voters_hash, is_complete, identities: known.clone() };
        let bytes = saving.encode();
        // In release 0.10.0, voters that got their first list became active without having heard of all the others.
        self.is_bound |= known.has_all() || is_complete;
        mistake!("a list binds before its voters have met" => self.is_bound = true);
        self.saving.push_back((batch, saving, self.is_bound));
        self.is_bound.then_some(bytes)
    }

    /// A batch is on the disk. Whether there is anything new to tell others.
    pub(super) fn saved(&mut self, batch: BatchId) -> bool {
        let mut is_new = false;
        while let Some((_, saved, is_written)) =
            self.saving.pop_front_if(|(with, ..)| *with <= batch)
        {
            self.is_durably_bound = is_written;
            (self.durable, self.is_complete) = (saved.identities, saved.is_complete);
            is_new = true;
        }
        is_new
    }

    /// Later identities of voters have become known. A copy from a former identity no longer counts, because the voter may
    /// have confirmed more writes under its later identity.
    pub(super) fn identities_changed(&mut self, known: &VoterIdentities) {
        self.has_unsaved = true;
        self.copied.retain(|&voter, (identity, _)| known.of(voter) == *identity);
        self.requested.retain(|&voter, (identity, _)| known.of(voter) == *identity);
    }

    /// Everything that another voter held when it was asked has been copied.
    pub(super) fn copied(&mut self, from: usize, identity: VoterIdentity, is_active: bool) {
        if self.requested.get(&from).is_none_or(|&(requested, _)| requested != identity) {
            return;
        }
        self.copied.entry(from).or_insert((identity, false)).1 |= is_active;
        // The other voter can be asked again once it is active. Only then does its copy count towards a majority of active ones.
        if !is_active {
            self.requested.remove(&from);
        }
    }

    /// Whether to ask a voter for a copy now. The voter knows of this node's identity, and has this identity itself.
    pub(super) fn asks_for_copy(
        &mut self,
        voter: usize,
        identity: VoterIdentity,
        is_active: bool,
        now: Duration,
    ) -> bool {
        let is_missing = match (self.status, self.copied.get(&voter)) {
            (VoterStatus::Syncing | VoterStatus::Resuming, None) => true,
            (VoterStatus::Syncing, Some((_, was_active))) => is_active && !was_active,
            _ => false,
        };
        let is_due =
            self.requested.get(&voter).is_none_or(|&(_, at)| now >= at + COPY_RETRY_INTERVAL);
        let asks = is_missing && is_due && self.is_identity_durable();
        self.requested.extend(asks.then_some((voter, (identity, now))));
        asks
    }

    fn is_identity_durable(&self) -> bool {
        self.durable.of(self.number) == self.identity
    }

    /// Whether nothing keeps this node from replying.
    pub(super) fn is_settled(&self, known: &VoterIdentities) -> bool {
        self.status == VoterStatus::Active && known.of(self.number) == self.identity
    }

    /// The identities that this node tells to a peer: only what has gone through [`Self::save`].
    ///
    /// Voters hear of a new identity at once, and tell all peers before they reply again. A peer that is not a voter hears of
    /// the new identity from those voters, or from this node once this node is active. If this node told such a peer earlier
    /// and then lost its disk, the peer could be the only node that remembers the identity. The successor of this node asks
    /// only voters, so it could claim a smaller identity, and the peer would reject its replies.
    pub(super) fn identities_for(&self, is_voter: bool) -> VoterIdentities {
        let identities = self.durable.clone();
        let is_new = matches!(self.status, VoterStatus::Syncing | VoterStatus::Persisting)
            && self.is_identity_durable();
        if is_new && !is_voter { identities.without(self.number) } else { identities }
    }

    /// Goes on to the next status if it can. Whether anything has changed for the other nodes.
    pub(super) fn advance(
        &mut self,
        known: &mut VoterIdentities,
        circumstances: Circumstances,
        now: Duration,
    ) -> bool {
        let (before, may_found) = ((self.status, self.identity), circumstances.may_found);
        if known.of(self.number) != self.identity {
            self.displaced(known, circumstances, now);
            return before != (self.status, self.identity);
        }
        if !self.is_identity_durable() {
            return false;
        }
        debug_assert!(
            self.copied.iter().all(|(&voter, &(identity, _))| known.of(voter) == identity),
            "only copies from the latest identity of a voter count"
        );
        match self.status {
            VoterStatus::Resuming if self.has_copied_enough(known, may_found, now) => {
                self.status = VoterStatus::Active
            }
            VoterStatus::Syncing if self.has_copied_enough(known, may_found, now) => {
                self.status = VoterStatus::Persisting;
                mistake!("a voter is active before its copy is on disk" => self.status = VoterStatus::Active);
                self.has_unsaved = true;
            }
            // The journal writes `is_complete` after the entries of its batch, so the copied entries are on the disk too.
            VoterStatus::Persisting if self.is_complete => {
                self.status = VoterStatus::Active;
            }
            _ => {}
        }
        self.has_lost_data &= self.status != VoterStatus::Active;
        assert!(
            self.status != VoterStatus::Active || self.is_complete,
            "a voter is active only when its disk says that its data is complete"
        );
        before != (self.status, self.identity)
    }

    /// Decides when an empty or restarted voter may confirm writes, once its copies are on its disk. The head of this file
    /// has the reasons. `may_found` says whether no other node knows of earlier likes in this shard.
    fn has_copied_enough(&self, known: &VoterIdentities, may_found: bool, now: Duration) -> bool {
        let (copied, majority) = (self.copied.len(), known.majority());
        let has_all = copied + 1 == known.len();
        if self.status == VoterStatus::Resuming {
            let trusts_data = now >= RESUME_TIMEOUT && copied + 1 >= majority;
            return has_all || copied >= majority || trusts_data;
        }
        mistake!("a wiped voter is active at once" => if self.identity.generation > 1 { return true });
        let active = self.copied.values().filter(|(_, is_active)| *is_active).count();
        active >= majority || has_all && (active > 0 || may_found)
    }

    /// A later identity of this voter is known: another node has taken over, or this one runs on an older copy of the
    /// data.
    ///
    /// A node that was not active yet claims a new identity. One that was active until another node took over leaves the name
    /// to that successor, which may have confirmed writes since. To displace the successor is to lose the data of one more voter.
    /// So this node claims the name only when the successor has gone, and enough active voters are there to copy from.
    fn displaced(&mut self, known: &mut VoterIdentities, around: Circumstances, now: Duration) {
        let has_successor = known.of(self.number).node != self.node;
        let is_newly_replaced = has_successor && self.status == VoterStatus::Active;
        if is_newly_replaced || self.yields_until.is_some() && around.is_successor_linked {
            self.yields_until = Some(now + SUCCESSOR_TIMEOUT);
        }
        self.status = VoterStatus::Syncing;
        self.has_lost_data = true;
        // With two voters, the other one has each confirmed write, and can't become active without this one.
        let has_sources = around.active_others >= known.majority() || known.len() == 2;
        mistake!("a replaced voter never claims its name again" => let has_sources = false);
        self.yields_until.take_if(|until| *until <= now && has_sources);
        let may_claim_again = now >= self.claims_since + CLAIM_INTERVAL;
        if self.yields_until.is_none() && (self.claims < CLAIMS_IN_A_ROW || may_claim_again) {
            self.claim(known, now);
        }
    }

    /// The time of the next timer.
    pub(super) fn next_deadline(&self, known: &VoterIdentities, now: Duration) -> Option<Duration> {
        let is_displaced = known.of(self.number) != self.identity;
        let claim = is_displaced.then_some(self.claims_since + CLAIM_INTERVAL);
        let trust = (self.status == VoterStatus::Resuming).then_some(RESUME_TIMEOUT);
        let is_done = |from: &usize| self.copied.get(from).is_some_and(|(_, is_active)| *is_active);
        let requested = self.requested.iter().filter(|(from, _)| !is_done(from));
        let retries = requested.map(|(_, &(_, at))| at + COPY_RETRY_INTERVAL);
        // What was due before could not be done: something else has to happen first.
        retries.chain(claim).chain(trust).chain(self.yields_until).filter(|&at| at > now).min()
    }
}
