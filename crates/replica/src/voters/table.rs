//! The table of voters: what each linked node has told about itself, and whose confirmations count for which slots.
//!
//! A voter tells each change of these facts on all links, ahead of its next acknowledgement or reply. When a peer begins to
//! count, or counts for more slots, the writer sends its waiting [write sets](crate::replication) again. So the peer counted
//! when it merged each write set that it has confirmed.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_state::lattice::Lattice;
use likewise_state::mistake;
use likewise_state::slot::Slots;

use super::electorate::{Electorate, Voter};
use super::local::LocalVoter;
use super::{VoterStatus, VotersConfig};
use crate::cluster::copies::{CopySettings, Storage, VoterCount, count_zones};
use crate::cluster::identities::{VoterIdentities, VoterIdentity};
use crate::cluster::member::{LinkId, NodeId, Peer};
use crate::cluster::shard::Shard;
use crate::cluster::voters::Voters;
use crate::limits::HANDOVER_TIME_MAX;

mod exchange;

/// What this node knows about voters. The table stays empty at a node without a list.
#[derive(Default)]
pub(crate) struct VoterTable {
    list: Option<Voters>,
    /// Whether each write of this node waits for voters. Otherwise only `quorum` and `linearizable` requests do.
    confirms_all_writes: bool,
    /// This node as a voter, if it is one.
    local: Option<LocalVoter>,
    /// The slots that this node does not confirm, even as an active voter.
    withheld: Slots,
    linked: BTreeMap<LinkId, LinkedNode>,
    /// The electorate of this node comes first, and has the identities that this node saves and tells. Each recount derives the
    /// other electorates from `linked`.
    electorates: Vec<Electorate>,
    /// The slots that a majority could confirm now.
    reachable: Slots,
    /// The slots that a voter has just stopped confirming, and until when their writes may wait for the next electorate.
    changing_hands: (Slots, Duration),
    /// Whether a majority of the voters may be in too few zones, so that other peers need the write sets too.
    pub(crate) needs_other_zones: bool,
    /// Whether the cluster has several shards, or has had them.
    pub(crate) has_shards: bool,
    /// Whether this node has confirmed all slots of its shard at some time since its start.
    has_confirmed: bool,
    /// Whether this node has begun to confirm further slots since the replication last looked.
    pub(crate) confirms_more: bool,
    /// Grows with each recount.
    pub(crate) changes: u64,
}

/// The node at the other end of a link.
struct LinkedNode {
    peer: Peer,
    /// Its last message `Identities`.
    told: Option<Told>,
    /// The slots that it serves.
    serves: Slots,
    /// The slots that it confirms, if it has told them. Otherwise it confirms the slots that it serves.
    confirms: Option<Slots>,
}

/// The content of the message `Identities`.
pub(crate) struct Told {
    pub(crate) voters_hash: u64,
    pub(crate) is_active: bool,
    pub(crate) identities: VoterIdentities,
}

impl Told {
    /// Whether a node of this shard that has told this has the list of an electorate.
    fn is_about(&self, shard: &Shard, electorate: &Electorate) -> bool {
        (shard, self.voters_hash, self.identities.len())
            == (&electorate.shard, electorate.voters_hash, electorate.known.len())
    }
}

impl VoterTable {
    /// The table of the node `me`, before its first link opens.
    pub(crate) fn new(me: NodeId, config: VotersConfig, copies: &CopySettings) -> Self {
        let VotersConfig { voters, name, restarts, start_tag, persisted } = config;
        let restarts = VoterIdentity::start_number(restarts, start_tag);
        let (hash, count) = (voters.hash(), voters.names().len());
        // Under another list of voters the saved identities are those of other voters.
        let saved = persisted.filter(|it| it.voters_hash == hash && it.identities.len() == count);
        let is_complete = saved.as_ref().map(|saved| saved.is_complete);
        let mut known = saved.map_or_else(|| VoterIdentities::empty(count), |it| it.identities);
        let local = |number| LocalVoter::new(number, me, restarts, is_complete, &mut known);
        Self {
            local: voters.number(&name).map(local),
            list: Some(voters),
            confirms_all_writes: copies.min_copies > 1,
            electorates: vec![Electorate::new(Shard::default(), hash, known)],
            ..Self::default()
        }
    }

    /// Decides whose confirmation counts. Returns the node on a link as a voter, with the index of its electorate, if the node
    /// meets all these conditions:
    ///
    /// | condition | otherwise |
    /// |---|---|
    /// | It has the list of the electorate. | Majorities of two lists need not share a voter. |
    /// | It is an active voter. | It may lack writes that its name has confirmed earlier. |
    /// | No node has told of a later identity of it. | Its successor has already copied, and will never get this write. |
    /// | It syncs each change, unless this node runs with one copy. | A power failure could undo its confirmation. |
    ///
    /// The voter counts only for the slots that it [confirms](crate::shards::moving), because another shard may have taken
    /// the others over. [`Self::recount`] adds this node itself while it is an active voter.
    fn counted_voter(&self, link: LinkId, linked: &LinkedNode) -> Option<(usize, Voter)> {
        let (peer, told) = (&linked.peer, linked.told.as_ref()?);
        let slots = linked.confirms.unwrap_or(linked.serves);
        let index = self.electorates.iter().position(|it| told.is_about(&peer.shard, it));
        mistake!("a voter with another list confirms" => if index.is_none() && told.is_active {
            let identity = told.identities.of(told.identities.voter_of(peer.node)?);
            return Some((0, Voter { link: Some(link), number: self.number_of(peer)?, identity, slots }));
        });
        let (index, number) = (index?, told.identities.voter_of(peer.node)?);
        let identity = told.identities.of(number);
        let is_active = told.is_active || mistake!("a voter confirms before it is active");
        let is_latest = self.electorates[index].known.of(number) == identity
            || mistake!("a replaced voter confirms");
        let is_safe = peer.copies.storage == Storage::SyncedDisk || !self.confirms_all_writes;
        let voter = Voter { link: Some(link), number, identity, slots };
        (is_active && is_latest && is_safe).then_some((index, voter))
    }

    /// Finds anew whose confirmations count. O(links).
    fn recount(&mut self) {
        let Some(own_shard) = self.own().map(|own| own.shard.clone()) else { return };
        self.electorates.truncate(1);
        for LinkedNode { peer, told, .. } in self.linked.values() {
            let Some(told) = told.as_ref().filter(|_| peer.shard != own_shard) else { continue };
            match self.electorates.iter_mut().find(|it| told.is_about(&peer.shard, it)) {
                Some(electorate) => _ = electorate.known.merge(&told.identities),
                None => {
                    let (shard, known) = (peer.shard.clone(), told.identities.clone());
                    self.electorates.push(Electorate::new(shard, told.voters_hash, known));
                }
            }
        }
        let is_active = self.is_active() || mistake!("a writer counts itself before it is active");
        let slots = Slots::ALL - self.withheld;
        let me = self.local.as_ref().filter(|_| is_active);
        let me = me.map(|me| Voter { link: None, number: me.number, identity: me.identity, slots });
        self.electorates[0].voters = Vec::from_iter(me);
        let counted = self.linked.iter().filter_map(|(&link, node)| self.counted_voter(link, node));
        for (index, voter) in Vec::from_iter(counted) {
            let voters = &mut self.electorates[index].voters;
            voters.insert(voters.partition_point(|it| it.number <= voter.number), voter);
        }
        self.changes += 1;
    }

    /// Sets the shard of this node, before the first link opens.
    pub(crate) fn set_shard(&mut self, shard: &Shard) {
        self.electorates.iter_mut().for_each(|own| own.shard = shard.clone());
    }

    /// A link has opened to a peer that is assumed to serve these slots.
    pub(crate) fn link_opened(&mut self, link: LinkId, peer: &Peer, serves: Slots) {
        if self.list.is_some() {
            let linked = LinkedNode { peer: peer.clone(), told: None, serves, confirms: None };
            self.linked.insert(link, linked);
            self.recount();
        }
    }

    pub(crate) fn link_closed(&mut self, link: LinkId) {
        self.linked.remove(&link);
        self.recount();
    }

    /// The peer on a link has told the slots that it serves.
    pub(crate) fn set_served(&mut self, link: LinkId, slots: Slots) {
        let Some(linked) = self.linked.get_mut(&link) else { return };
        if std::mem::replace(&mut linked.serves, slots) != slots {
            self.recount();
        }
    }

    /// The peer on a link has told the slots that it confirms while it is an active voter.
    pub(crate) fn set_confirmed(&mut self, link: LinkId, slots: Slots, now: Duration) {
        let Some(linked) = self.linked.get_mut(&link) else { return };
        let before = linked.confirms.replace(slots).unwrap_or(linked.serves);
        self.note_change_of_hands(before - slots, now);
    }

    /// Sets the slots that this node confirms while it is an active voter.
    pub(crate) fn set_own_slots(&mut self, slots: Slots, now: Duration) {
        let before = Slots::ALL - std::mem::replace(&mut self.withheld, Slots::ALL - slots);
        if before != slots {
            self.confirms_more |= !before.includes(&slots);
            self.note_change_of_hands(before - slots, now);
        }
    }

    /// A voter confirms other slots than before, and no longer these.
    fn note_change_of_hands(&mut self, slots: Slots, now: Duration) {
        let (earlier, until) = self.changing_hands;
        if !slots.is_empty() {
            let slots = if now < until { earlier | slots } else { slots };
            self.changing_hands = (slots, now + HANDOVER_TIME_MAX);
        }
        self.recount();
    }

    /// Notes which voters would get a write of this node now, and counts those of its shard, which owns the slots `owned`.
    pub(crate) fn review_reach(
        &mut self,
        copies: &CopySettings,
        owned: Slots,
        is_reachable: impl Fn(&Voter) -> bool,
    ) -> Option<VoterCount> {
        let own = self.electorates.first().filter(|_| self.confirms_all_writes)?;
        self.reachable =
            self.electorates.iter().map(|it| it.slots_confirmed_by(&is_reachable)).collect();
        let reachable = own.voters.iter().filter(|voter| is_reachable(voter));
        let settings =
            reachable.map(|it| it.link.map_or(copies, |it| &self.linked[&it].peer.copies));
        let (reachable, majority) = (own.count(&is_reachable), own.known.majority());
        self.needs_other_zones = count_zones(settings) != reachable || majority < copies.min_copies;
        // Slots that the other voters of this shard don't confirm either are still on their way here.
        let due = own.slots_confirmed_by(|_| true) & owned;
        self.has_confirmed |= self.is_active() && self.own_slots().includes(&due);
        let has_yet_to_confirm = self.local.is_some() && !self.has_confirmed;
        Some(VoterCount { reachable, majority, has_yet_to_confirm })
    }
}

/// The questions to the table.
impl VoterTable {
    /// The list of this node.
    pub(crate) const fn list(&self) -> Option<&Voters> {
        self.list.as_ref()
    }

    /// The electorate of this node. `None` at a node without a list.
    pub(crate) fn own(&self) -> Option<&Electorate> {
        self.electorates.first()
    }

    /// The electorates that this node knows of. Its own comes first.
    pub(crate) fn electorates(&self) -> &[Electorate] {
        &self.electorates
    }

    /// The electorates of one shard. There are several while the list of that shard changes.
    pub(crate) fn of_shard(&self, shard: &Shard) -> impl Iterator<Item = &Electorate> {
        self.electorates.iter().filter(move |electorate| electorate.shard == *shard)
    }

    /// The voter on a link, if its confirmations count.
    pub(crate) fn voter_on(&self, link: LinkId) -> Option<Voter> {
        let mut voters = self.electorates.iter().flat_map(|electorate| &electorate.voters);
        voters.find(|voter| voter.link == Some(link)).copied()
    }

    /// The number of a peer's name on the list of this node.
    pub(crate) fn number_of(&self, peer: &Peer) -> Option<usize> {
        self.list()?.number(&peer.name).filter(|_| peer.shard == self.electorates[0].shard)
    }

    /// This node as a voter, if it is one.
    pub(crate) const fn local(&self) -> Option<&LocalVoter> {
        self.local.as_ref()
    }

    /// Whether this node is an active voter.
    pub(crate) fn is_active(&self) -> bool {
        self.local().is_some_and(|local| local.status == VoterStatus::Active)
    }

    /// The slots that this node confirms.
    pub(crate) fn own_slots(&self) -> Slots {
        if self.is_active() { Slots::ALL - self.withheld } else { Slots::NONE }
    }

    /// Whether the voters that meet a condition are a majority for each of these slots.
    pub(crate) fn carry(&self, mut slots: Slots, counts: impl Fn(&Voter) -> bool) -> bool {
        self.electorates.iter().any(|electorate| {
            if electorate.voters.iter().any(|voter| voter.slots.intersects(&slots)) {
                slots -= electorate.slots_confirmed_by(&counts);
            }
            slots.is_empty()
        })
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
}
