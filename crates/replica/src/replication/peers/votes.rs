//! Which nodes confirm the writes of which slots, and when they are a majority.
//!
//! A node with a list of voters that waits for copies *counts voters*: it answers a write only when a majority of voters has
//! confirmed the [write set](crate::replication::write_set). Two majorities share a voter, so the next click of a user meets
//! the last one, however many other nodes there are. A node has a *vote* under these conditions:
//!
//! | condition | otherwise |
//! |---|---|
//! | It has the list of the writer. | Majorities of two lists need not share a voter. |
//! | It is an active voter. | It may lack writes that its name has confirmed earlier. |
//! | No other voter has told of a later identity of it. | Its successor has already copied, and will never get this write. |
//! | It syncs each change. | A power failure could undo its confirmation. |
//! | It [confirms the slot](crate::shards::moving) of the write. | Another shard may have taken that slot over. |
//!
//! A voter tells each change of these facts on all links, ahead of its next acknowledgement. When the vote of a peer begins or
//! grows, the writer sends its waiting write sets again. So the peer had its vote when it merged each write set that counts.
//!
//! The voters of one shard that have one list are an *electorate*. While a slot moves, the nodes of both shards take its
//! writes, and wait for the electorate that confirms the slot at that moment.

use std::time::Duration;

use likewise_state::lattice::Lattice;
use likewise_state::mistake;
use likewise_state::slot::Slots;

use super::{Link, Peers};
use crate::cluster::copies::{Storage, VoterCount, count_zones};
use crate::cluster::identities::{VoterIdentities, VoterIdentity};
use crate::cluster::member::{LinkId, NodeId};
use crate::cluster::shard::Shard;
use crate::cluster::voters::Voters;
use crate::limits::{HANDOVER_TIME_MAX, VOTERS_MAX};

/// What this node knows about votes. It stays empty at a node without a list.
#[derive(Default)]
pub(crate) struct Votes {
    own: Option<OwnList>,
    /// The slots that this node does not confirm, even as an active voter.
    withheld: Slots,
    /// The electorate of this node comes first.
    electorates: Vec<Electorate>,
    /// The slots that a majority could confirm now.
    reachable: Slots,
    /// The slots that a voter has just stopped confirming, and until when their writes may wait for the next electorate.
    changing_hands: (Slots, Duration),
    /// Whether a majority of the voters may be in too few zones, so that other peers need the write sets too.
    pub(super) need_other_zones: bool,
    /// Whether the cluster has several shards, or has had them.
    pub(crate) has_shards: bool,
    /// Whether this node has had its whole vote since its start.
    has_voted: bool,
    has_own_vote_grown: bool,
    /// Grows whenever any vote may have changed.
    pub(crate) changes: u64,
}

/// The list of this node, and this node's place on it.
struct OwnList {
    voters: Voters,
    number: Option<usize>,
    status: OwnStatus,
}

/// What the quorum knows about this node.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct OwnStatus {
    pub(crate) told: Told,
    /// Whether the node has found out that its data is older than that of its voter, and has not caught up yet.
    pub(crate) has_lost_data: bool,
}

/// The content of the message `Identities`.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Told {
    pub(crate) voters_hash: u64,
    pub(crate) is_active: bool,
    pub(crate) identities: VoterIdentities,
}

/// The voters of one shard that have one list.
pub(crate) struct Electorate {
    pub(crate) shard: Shard,
    voters_hash: u64,
    /// The latest identities that any of these voters has told.
    pub(crate) known: VoterIdentities,
    /// Sorted by number. A voter has a vote on each of its links.
    pub(super) votes: Vec<Vote>,
    /// The slots that any of these voters confirms.
    pub(crate) slots: Slots,
}

/// A voter whose confirmations count.
#[derive(Clone, Copy)]
pub(crate) struct Vote {
    /// The link on which the voter has said so. `None` for this node.
    pub(crate) link: Option<LinkId>,
    pub(crate) node: NodeId,
    pub(super) number: usize,
    identity: VoterIdentity,
    /// The slots that it confirms.
    pub(crate) slots: Slots,
}

impl Vote {
    /// Whether this vote counts for everything that a later vote on the same link counts for.
    pub(super) fn covers(&self, later: &Self) -> bool {
        self.identity == later.identity && self.slots.includes(&later.slots)
    }
}

impl Electorate {
    fn new(shard: Shard, told: &Told) -> Self {
        let known = told.identities.clone();
        Self { shard, voters_hash: told.voters_hash, known, votes: Vec::new(), slots: Slots::NONE }
    }

    fn is_of(&self, shard: &Shard, told: &Told) -> bool {
        self.shard == *shard
            && self.voters_hash == told.voters_hash
            && self.known.len() == told.identities.len()
    }

    pub(crate) const fn majority(&self) -> usize {
        self.known.majority()
    }

    /// The votes of each voter.
    fn by_voter(&self) -> impl Iterator<Item = &[Vote]> {
        self.votes.chunk_by(|one, other| one.number == other.number)
    }

    /// How many voters have a vote that meets a condition.
    pub(crate) fn count(&self, counts: impl Fn(&Vote) -> bool) -> usize {
        self.by_voter().filter(|votes| votes.iter().any(&counts)).count()
    }

    /// The slots that `slots_of` returns for a majority of the voters.
    pub(crate) fn slots_of_majority(&self, slots_of: impl Fn(&Vote) -> Slots) -> Slots {
        // The item `n` has the slots of more than `n` voters so far.
        let mut of_more_than = [Slots::NONE; VOTERS_MAX / 2 + 1];
        for votes in self.by_voter() {
            let slots: Slots = votes.iter().map(&slots_of).collect();
            for count in (1..self.majority()).rev() {
                of_more_than[count] |= of_more_than[count - 1] & slots;
            }
            of_more_than[0] |= slots;
        }
        of_more_than[self.majority() - 1]
    }

    /// The vote of the peer on a link, if that peer has told that it is an active voter of this electorate.
    fn vote_on(&self, id: LinkId, link: &Link, told: &Told) -> Option<Vote> {
        let node = link.peer.node;
        let number = told.identities.voter_of(node)?;
        let identity = told.identities.of(number);
        let is_active = told.is_active || mistake!("a voter confirms before it is active");
        let is_latest = self.known.of(number) == identity || mistake!("a replaced voter confirms");
        let vote = Vote { link: Some(id), node, number, identity, slots: link.confirmed_slots() };
        (is_active && is_latest).then_some(vote)
    }
}

impl Link {
    /// The slots that the peer confirms if it has a vote.
    fn confirmed_slots(&self) -> Slots {
        self.confirms.unwrap_or(self.served_by_peer)
    }
}

impl Votes {
    /// The list of this node.
    pub(crate) fn list(&self) -> Option<&Voters> {
        self.own.as_ref().map(|own| &own.voters)
    }

    /// The number of this node on its list.
    pub(crate) fn own_number(&self) -> Option<usize> {
        self.own.as_ref()?.number
    }

    /// Whether this node is an active voter.
    pub(crate) fn is_active(&self) -> bool {
        self.own.as_ref().is_some_and(|own| own.status.told.is_active)
    }

    /// See [`OwnStatus::has_lost_data`].
    pub(crate) fn has_lost_data(&self) -> bool {
        self.own.as_ref().is_some_and(|own| own.status.has_lost_data)
    }

    /// The slots that this node confirms.
    pub(crate) fn own_slots(&self) -> Slots {
        if self.is_active() { Slots::ALL - self.withheld } else { Slots::NONE }
    }

    /// The electorates that this node knows of. Its own comes first.
    pub(crate) fn electorates(&self) -> &[Electorate] {
        &self.electorates
    }

    /// The electorates of one shard. There are several while the list of that shard changes.
    pub(crate) fn of_shard(&self, shard: &Shard) -> impl Iterator<Item = &Electorate> {
        self.electorates.iter().filter(move |electorate| electorate.shard == *shard)
    }

    /// Whether the voters that meet a condition are a majority for each of these slots.
    pub(super) fn carry(&self, mut slots: Slots, counts: impl Fn(&Vote) -> bool) -> bool {
        for electorate in &self.electorates {
            if electorate.slots.intersects(&slots) {
                slots -= electorate
                    .slots_of_majority(|vote| if counts(vote) { vote.slots } else { Slots::NONE });
            }
        }
        slots.is_empty()
    }

    /// Whether a majority could confirm these slots now.
    pub(crate) fn reach(&self, slots: &Slots) -> bool {
        self.reachable.includes(slots)
    }

    /// Whether a write to these slots is likely to get its majority in time.
    pub(crate) fn admit(&self, slots: &Slots, now: Duration) -> bool {
        let (changing_hands, until) = self.changing_hands;
        self.reach(slots) || now < until && (self.reachable | changing_hands).includes(slots)
    }

    fn note_change_of_hands(&mut self, slots: Slots, now: Duration) {
        let (earlier, until) = self.changing_hands;
        if !slots.is_empty() {
            let slots = if now < until { earlier | slots } else { slots };
            self.changing_hands = (slots, now + HANDOVER_TIME_MAX);
        }
    }

    /// Whether the vote of this node has begun or grown since the last call.
    #[inline]
    pub(crate) const fn take_own_growth(&mut self) -> bool {
        std::mem::replace(&mut self.has_own_vote_grown, false)
    }
}

impl Peers {
    /// Whether writes and health depend on a majority of the voters.
    #[inline]
    pub(crate) const fn counts_voters(&self) -> bool {
        self.copy_settings.min_copies > 1
    }

    /// Sets the list of this node, before the first link opens.
    pub(crate) fn set_list(&mut self, voters: Voters, number: Option<usize>, status: OwnStatus) {
        self.votes.own = Some(OwnList { voters, number, status });
        self.recount_votes();
    }

    /// Takes the news of the quorum about this node.
    pub(crate) fn set_own_status(&mut self, status: OwnStatus) {
        let Some(own) = self.votes.own.as_mut().filter(|own| own.status != status) else { return };
        self.votes.has_own_vote_grown |= status.told.is_active && !own.status.told.is_active;
        own.status = status;
        self.recount_votes();
    }

    /// Sets the slots that this node confirms while it is an active voter.
    pub(crate) fn set_own_slots(&mut self, slots: Slots, now: Duration) {
        let before = Slots::ALL - std::mem::replace(&mut self.votes.withheld, Slots::ALL - slots);
        if before != slots {
            self.votes.has_own_vote_grown |= !before.includes(&slots);
            self.votes.note_change_of_hands(before - slots, now);
            self.recount_votes();
        }
    }

    /// The peer on a link has told the identities that it knows.
    pub(crate) fn voter_told(&mut self, link: LinkId, told: Told) {
        if let Some(known) = self.links.get_mut(&link) {
            known.told = Some(told);
            self.recount_votes();
        }
    }

    /// The peer on a link has told the slots that it confirms while it is an active voter.
    pub(crate) fn slots_told(&mut self, link: LinkId, slots: Slots, now: Duration) {
        let Some(known) = self.links.get_mut(&link) else { return };
        let before = known.confirmed_slots();
        known.confirms = Some(slots);
        self.votes.note_change_of_hands(before - slots, now);
        self.recount_votes();
    }

    /// Finds the votes anew. O(links).
    pub(crate) fn recount_votes(&mut self) {
        let Some(own) = &self.votes.own else { return };
        let mut electorates = self.electorates_without_votes(own);
        electorates[0].votes.extend(self.own_vote(own));
        for (&id, link) in &self.links {
            let vote = vote_of_peer(own, &electorates, id, link);
            let vote = vote.filter(|_| {
                link.peer.copies.storage == Storage::SyncedDisk || !self.counts_voters()
            });
            let receiver = self.receivers.get_mut(&link.peer.node);
            if let Some(receiver) = receiver.filter(|receiver| receiver.link == id) {
                receiver.write_sets.set_vote(vote.map(|(_, vote)| vote));
            }
            if let Some((index, vote)) = vote {
                electorates[index].votes.push(vote);
            }
        }
        for electorate in &mut electorates {
            electorate.votes.sort_by_key(|vote| vote.number);
            electorate.slots = electorate.votes.iter().map(|vote| vote.slots).collect();
        }
        self.votes.electorates = electorates;
        self.votes.changes += 1;
    }

    fn electorates_without_votes(&self, own: &OwnList) -> Vec<Electorate> {
        // The quorum has merged what the voters of this shard have told.
        let mut electorates = vec![Electorate::new(self.shard.clone(), &own.status.told)];
        for link in self.links.values().filter(|link| !link.is_same_shard) {
            let (shard, Some(told)) = (&link.peer.shard, &link.told) else { continue };
            match electorates.iter_mut().find(|electorate| electorate.is_of(shard, told)) {
                Some(electorate) => _ = electorate.known.merge(&told.identities),
                None => electorates.push(Electorate::new(shard.clone(), told)),
            }
        }
        electorates
    }

    fn own_vote(&self, own: &OwnList) -> Option<Vote> {
        let Told { is_active, identities, .. } = &own.status.told;
        let is_active = *is_active || mistake!("a writer counts itself before it is active");
        let number = own.number.filter(|_| is_active)?;
        let identity = identities.of(number);
        let slots = Slots::ALL - self.votes.withheld;
        let vote = Vote { link: None, node: identity.node, number, identity, slots };
        Some(vote)
    }

    /// Counts the voters that would get a write of this node now. `None` if this node counts no voters.
    pub(crate) fn count_reachable_voters(
        &mut self,
        owned: Slots,
        takes_part: impl Fn(NodeId) -> bool,
    ) -> Option<VoterCount> {
        let own = self.votes.electorates.first().filter(|_| self.counts_voters())?;
        let is_reachable = |vote: &Vote| {
            vote.link.is_none_or(|link| self.is_sending_on(link) && takes_part(vote.node))
        };
        let slots_of = |vote: &Vote| if is_reachable(vote) { vote.slots } else { Slots::NONE };
        let electorates = self.votes.electorates.iter();
        let slots = electorates.map(|electorate| electorate.slots_of_majority(slots_of)).collect();
        let settings = own.votes.iter().filter(|vote| is_reachable(vote)).map(|vote| {
            vote.link.map_or(&self.copy_settings, |link| &self.links[&link].peer.copies)
        });
        let (reachable, majority) = (own.count(is_reachable), own.majority());
        let has_own_zones = count_zones(settings) == reachable;
        // Slots that the other voters of this shard don't confirm either are still on their way here.
        let due = own.slots_of_majority(|vote| vote.slots) & owned;

        let votes = &mut self.votes;
        votes.reachable = slots;
        votes.need_other_zones = !has_own_zones || majority < self.copy_settings.min_copies;
        votes.has_voted |= votes.is_active() && votes.own_slots().includes(&due);
        let lacks_own_vote = votes.own_number().is_some() && !votes.has_voted;
        Some(VoterCount { reachable, majority, lacks_own_vote })
    }
}

/// The vote of the peer on a link, with the index of its electorate.
fn vote_of_peer(
    #[allow(unused_variables)] own: &OwnList,
    electorates: &[Electorate],
    id: LinkId,
    link: &Link,
) -> Option<(usize, Vote)> {
    let told = link.told.as_ref()?;
    let index = electorates.iter().position(|it| it.is_of(&link.peer.shard, told));
    mistake!("a voter with another list confirms" => if index.is_none() && told.is_active && link.is_same_shard {
        let (node, number) = (link.peer.node, own.voters.number(&link.peer.name)?);
        return Some((0, Vote { link: Some(id), node, number, identity: VoterIdentity::NONE, slots: link.confirmed_slots() }));
    });
    Some((index?, electorates[index?].vote_on(id, link, told)?))
}
