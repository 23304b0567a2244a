//! Which voter identities this node tells and believes, and which voters it copies from.
//!
//! Each voter tells the identities that it knows when a link opens, and again whenever they have changed and the change is on
//! its disk. A voter tells unsaved identities only until its list [binds](crate::voters::lists).
//!
//! Suppose that voter A confirms a write, loses its disk, and copies the state of B before B has the write. If B then confirms
//! too, the writer would count two confirmations for a write that only B has. But B tells A's new identity before it confirms,
//! so the confirmation of A no longer counts.

use std::time::Duration;

use likewise_state::lattice::{Changed, Lattice};
use likewise_state::mistake;

use super::{LinkedNode, Told, VoterTable};
use crate::cluster::identities::VoterIdentity;
use crate::cluster::member::LinkId;
use crate::message::Message;
use crate::output::BatchId;
use crate::request::majority::ReplyStatus;
use crate::voters::local::Circumstances;

impl VoterTable {
    /// The peer on a link has told the identities that it knows. Returns the reply, if the peer needs one.
    pub(crate) fn identities_told(&mut self, link: LinkId, told: Told) -> Option<Message> {
        let peer = &self.linked.get(&link)?.peer;
        let is_voter = self.number_of(peer).is_some();
        let (own, mut reply) = (&mut self.electorates[0], None);
        if told.is_about(&peer.shard, own) {
            let is_news = own.known.merge(&told.identities) == Changed(true);
            match &mut self.local {
                Some(local) if is_news => local.identities_changed(&own.known),
                // This node is no voter, and may be the only node that has heard of some identity. It would then reject the
                // voter's confirmations until the voter claims a later identity.
                None if is_voter && own.known != told.identities => {
                    let (voters_hash, identities) = (own.voters_hash, own.known.clone());
                    reply = Some(Message::Identities { voters_hash, is_active: false, identities });
                }
                _ => {}
            }
        }
        self.linked.get_mut(&link)?.told = Some(told);
        self.recount();
        reply
    }

    /// The message `Identities` for the peer on a link. Only a voter has one.
    pub(crate) fn identities_for(&self, link: LinkId) -> Option<Message> {
        let is_voter = self.number_of(&self.linked.get(&link)?.peer).is_some();
        let identities = self.local()?.identities_for(is_voter);
        let (voters_hash, is_active) = (self.electorates[0].voters_hash, self.is_active());
        Some(Message::Identities { voters_hash, is_active, identities })
    }

    /// Whether this node has a list, and a message on a link is from a node of this shard with that list. Majorities of
    /// different lists need not share a voter, so a node ignores all other requests and replies.
    pub(crate) fn accepts(&self, link: LinkId, message: &Message) -> bool {
        self.own().zip(self.linked.get(&link)).is_some_and(|(own, linked)| {
            linked.peer.shard == own.shard && message.voters_hash() == Some(own.voters_hash)
        })
    }

    /// Whether this node is a voter that has steps to take before it is active.
    #[inline]
    pub(crate) fn is_unsettled(&self) -> bool {
        self.local().is_some_and(|local| !local.is_settled(&self.electorates[0].known))
    }

    /// Lets this voter take its next step. Returns whether the other nodes must be told. `may_found` says whether no other node
    /// knows of earlier likes in this shard.
    pub(crate) fn advance(&mut self, may_found: bool, now: Duration) -> bool {
        let Some(local) = &mut self.local else { return false };
        let own = &mut self.electorates[0];
        let successor = own.known.of(local.number).node;
        let circumstances = Circumstances {
            may_found,
            is_successor_linked: self.linked.values().any(|it| it.peer.node == successor),
            active_others: own.count(|voter| voter.number != local.number),
        };
        let has_changed = local.advance(&mut own.known, circumstances, now);
        if has_changed {
            self.confirms_more |= self.is_active();
            self.recount();
        }
        has_changed
    }

    /// The data of this node is an old copy.
    pub(crate) fn distrust_data(&mut self, now: Duration) {
        if let Some(local) = &mut self.local {
            local.distrust_data(&mut self.electorates[0].known, now);
            self.recount();
        }
    }

    /// The voter identities that are to be saved with this batch.
    pub(crate) fn save(&mut self, batch: BatchId) -> Option<Vec<u8>> {
        let own = self.electorates.first()?;
        self.local.as_mut()?.save(own.voters_hash, &own.known, batch)
    }

    /// A batch is on the disk. Returns whether there is anything new to tell the other nodes.
    pub(crate) fn saved(&mut self, batch: BatchId) -> bool {
        self.local.as_mut().is_some_and(|local| local.saved(batch))
    }

    /// The time of the next timer.
    pub(crate) fn next_deadline(&self, now: Duration) -> Option<Duration> {
        self.local()?.next_deadline(&self.electorates[0].known, now)
    }

    /// The voter on a link, active or not, with what it has told. `None` unless it has this list and its latest identity.
    fn latest_on(&self, link: LinkId) -> Option<(usize, VoterIdentity, &Told)> {
        let LinkedNode { peer, told, .. } = self.linked.get(&link)?;
        let (number, own) = (self.number_of(peer)?, self.own()?);
        let told = told.as_ref().filter(|told| told.is_about(&peer.shard, own))?;
        let identity = told.identities.of(number);
        (identity.node == peer.node && identity == own.known.of(number))
            .then_some((number, identity, told))
    }

    /// Whether this node asks the voter on a link for a copy now. That voter must have told that it knows of this node's identity,
    /// and must be likely to [give](Self::may_give_copy) the copy. An active voter is asked only if repair `has_brought` most of its likes, so that few slots differ.
    pub(crate) fn asks_for_copy(&mut self, link: LinkId, has_brought: bool, now: Duration) -> bool {
        let Some((number, identity, told)) = self.latest_on(link) else { return false };
        let knows_me = self.local().is_some_and(|me| told.identities.of(me.number) == me.identity);
        let is_known_bound = self.local().is_some_and(|me| me.is_durably_bound) || told.is_active;
        let may_give = told.identities.has_all() || is_known_bound;
        mistake!("a voter gives a copy before all have met" => let may_give = true);
        let is_active = told.is_active;
        let me =
            self.local.as_mut().filter(|_| knows_me && may_give && (has_brought || !is_active));
        me.is_some_and(|me| me.asks_for_copy(number, identity, is_active, now))
    }

    /// Whether this node may give a copy to the voter on a link. That is safe only if this node has already told all nodes of
    /// the asker's identity in this generation: see [`local`](crate::voters::local). And the list must
    /// [bind](crate::voters::lists) this node.
    pub(crate) fn may_give_copy(&self, link: LinkId, generation: u64) -> bool {
        let peer = &self.linked[&link].peer;
        self.local().zip(self.number_of(peer)).is_some_and(|(local, number)| {
            let identity = local.durable.of(number);
            let is_bound =
                local.is_durably_bound || mistake!("a voter gives a copy before all have met");
            (identity.node, identity.generation) == (peer.node, generation) && is_bound
        })
    }

    /// This node has copied everything that the voter on a link held when it was asked.
    pub(crate) fn copied(&mut self, link: LinkId, generation: u64, was_active: bool) {
        let Some((number, identity, _)) = self.latest_on(link) else { return };
        // A copy for an earlier identity says nothing about this one.
        if let Some(local) = self.local.as_mut().filter(|it| it.identity.generation == generation) {
            local.copied(number, identity, was_active);
        }
    }

    /// Why the voter with this number can't be asked.
    pub(crate) fn absence_of(&self, number: usize) -> ReplyStatus {
        let named = self.linked.values().filter(|it| self.number_of(&it.peer) == Some(number));
        let told = Vec::from_iter(named.filter_map(|linked| linked.told.as_ref()));
        let is_me = self.local().is_some_and(|local| local.number == number);
        if !is_me && told.iter().any(|told| told.voters_hash != self.electorates[0].voters_hash) {
            ReplyStatus::OtherVoters
        } else if is_me || told.iter().any(|told| !told.is_active) {
            ReplyStatus::Syncing
        } else {
            ReplyStatus::Unreachable
        }
    }
}
