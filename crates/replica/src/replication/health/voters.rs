//! The health of a node that [counts voters](crate::replication::peers::votes).
//!
//! | question | answer |
//! |---|---|
//! | When has an empty voter joined? | When it is active, which means that it has copied from the other voters. |
//! | When has another empty node joined? | When it has copied from a majority of active voters. One voter may lack acknowledged likes. |
//! | When is a node current? | While it is in touch with a majority of the voters. |
//!
//! No answer depends on a timeout, or on which other members have come, left or been forgotten.

use std::collections::BTreeSet;
use std::time::Duration;

use likewise_state::mistake;

use super::HealthMonitor;
use super::stage::Stage;
use crate::cluster::health::{Tally, Wait};
use crate::cluster::member::{LinkId, NodeId};
use crate::limits::NEW_MEMBER_TIME;
use crate::replication::peers::{Link, Peers};

impl HealthMonitor {
    /// Ends the join if the voters allow it. Returns what the join waits for otherwise.
    ///
    /// This node has copied from the `sources`, and is still copying from the `unfinished` peers.
    pub(super) fn review_join_by_voters(
        &mut self,
        sources: &[NodeId],
        unfinished: &[NodeId],
        peers: &mut Peers,
        now: Duration,
    ) -> Option<Wait> {
        let voters = &peers.votes.electorates()[0];
        let has_joined = match peers.votes.own_number() {
            Some(_) => peers.votes.is_active(),
            None => voters.count(|vote| sources.contains(&vote.node)) >= voters.majority(),
        };
        if !has_joined {
            let is_voter = |node: &&NodeId| self.contacts.by_node[node].voter.is_some();
            let is_founding = peers.votes.own_number().is_some() && voters.count(|_| true) == 0;
            let founding =
                self.founding_wait(peers).filter(|_| is_founding && self.links_all_voters(peers));
            let copy = unfinished.iter().find(is_voter).map(|&node| self.wait_for_likes(node, now));
            return Some(self.other_list(peers).or(copy).or(founding).unwrap_or(Wait::Voters));
        }
        self.end_first_catch_up(peers);
        self.stage.step_to(Stage::Copied);
        // This voter has just copied from the others. They may need a moment to end their own joins.
        if peers.votes.is_active() {
            for contact in self.contacts.by_node.values_mut().filter(|it| it.copied.is_some()) {
                contact.excused_until = now + NEW_MEMBER_TIME;
            }
        }
        None
    }

    fn links_all_voters(&self, peers: &Peers) -> bool {
        let linked = peers.receivers.of_this_shard().map(|node| self.contacts.by_node[&node].voter);
        let numbers: BTreeSet<_> = linked.chain([peers.votes.own_number()]).flatten().collect();
        peers.votes.list().is_some_and(|voters| voters.names().len() == numbers.len())
    }

    /// Why this node must not become an active voter yet, if it finds no voter that is active. Empty voters would begin a
    /// shard without likes, although another node may know better.
    pub(crate) fn founding_wait(&self, peers: &Peers) -> Option<Wait> {
        if !peers.counts_voters() || self.is_bootstrapped() {
            return None;
        }
        let may_have_likes = |link: &&Link| link.is_same_shard && !link.peer.started_empty;
        let mut with_likes = peers.links.values().filter(may_have_likes).map(|link| link.peer.node);
        let uncopied = with_likes.find(|&node| !self.has_copied_from(node));
        self.other_list(peers)
            .or_else(|| self.contacts.members.has_stranger.then_some(Wait::Stranger))
            .or(self.wait_for_shards)
            .or_else(|| uncopied.map(Wait::Likes))
    }

    /// A peer of this shard whose list has a majority that the list of this node lacks.
    fn other_list(&self, peers: &Peers) -> Option<Wait> {
        mistake!("an empty voter ignores the lists of its peers" => return None);
        let own = peers.votes.list()?;
        let is_dropped = |link: &&Link| {
            link.is_same_shard
                && link.peer.voters.as_ref().is_some_and(|it| own.drops_majority_of(it))
        };
        peers.links.values().find(is_dropped).map(|link| Wait::OtherList(link.peer.node))
    }

    /// Whether repair has brought this node nearly all likes of the peer on a link.
    pub(crate) fn has_little_to_copy(&self, link: LinkId, peers: &Peers) -> bool {
        let has_copied = || self.has_copied_from(peers.links[&link].peer.node);
        self.is_first_catch_up_over() && (self.is_bootstrapped() || has_copied())
    }

    /// Counts the voters. Of several nodes with one name, the best one counts.
    ///
    /// `None` also at a node without slots. Such a node has no likes that could be old, so the voters of a closed shard can
    /// stop in turn.
    pub(super) fn tally_voters(&self, peers: &Peers, now: Duration) -> Option<Tally> {
        let has_slots = !self.serving.slots.is_empty();
        let voters = peers.votes.list().filter(|_| peers.counts_voters() && has_slots)?;
        let mut tally = Tally::default();
        for number in 0..voters.names().len() {
            let named = self.contacts.by_node.iter().filter(|(_, it)| it.voter == Some(number));
            let nodes = named.map(|(&node, _)| node).collect();
            let of_name = self.contacts.tally(&nodes, Duration::ZERO, now);
            if of_name.in_touch > 0 || peers.votes.own_number() == Some(number) {
                tally.in_touch += 1;
            } else if of_name.excused > 0 {
                tally.excused += 1;
            } else {
                tally.out_of_touch += 1;
            }
        }
        Some(tally)
    }
}
