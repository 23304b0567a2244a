//! The health of a node that counts [voters](crate::voters).
//!
//! | question | answer |
//! |---|---|
//! | When has an empty voter joined? | When it is active, which means that it has copied from the other voters. |
//! | When has another empty node joined? | When it has copied from a majority of active voters. One voter may lack acknowledged likes. |
//! | When is a node current? | While it is in touch with a majority of the voters. |
//!
//! No answer depends on a timeout, or on which other members have come or left. Only the wait for a member with a conflicting list
//! ends when an operator forgets that member.

use std::time::Duration;

use likewise_state::mistake;

use super::HealthMonitor;
use super::contacts::{Contact, Touch};
use super::stage::Stage;
use crate::cluster::health::{Tally, Wait};
use crate::cluster::member::NodeId;
use crate::limits::NEW_MEMBER_TIME;
use crate::replication::peers::{Link, Peers};
use crate::voters::electorate::count;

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
        let (voters, is_voter) = (peers.voters.own()?, peers.voters.local().is_some());
        let has_joined = peers.voters.is_active()
            || !is_voter && voters.has_majority(|it| sources.contains(&it.node()));
        if !has_joined {
            let linked = peers.receivers.of_this_shard().map(|node| &self.contacts.by_node[&node]);
            let has_met_all = count_with_own(linked, peers) == voters.known.len();
            let founding = self
                .founding_wait(peers)
                .filter(|_| is_voter && voters.voters.is_empty() && has_met_all);
            let is_voter = |node: &&NodeId| self.contacts.by_node[node].voter.is_some();
            let copy = unfinished.iter().find(is_voter).map(|&node| self.wait_for_likes(node, now));
            return Some(self.objection(peers).or(copy).or(founding).unwrap_or(Wait::Voters));
        }
        self.end_first_catch_up(peers);
        self.stage.step_to(Stage::Copied);
        // This voter has just copied from the others. They may need a moment to end their own joins.
        if peers.voters.is_active() {
            for contact in self.contacts.by_node.values_mut().filter(|it| it.copied.is_some()) {
                contact.excused_until = now + NEW_MEMBER_TIME;
            }
        }
        None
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

    /// A member of this shard whose last known list has a majority that the list of this node lacks. The member need not be linked,
    /// because its voters may confirm writes behind a break of the network. Only a fitting list or `forget` takes it out.
    fn other_list(&self, peers: &Peers) -> Option<Wait> {
        mistake!("an empty voter ignores the lists of its peers" => return None);
        let own = peers.voters.list()?;
        let linked = peers.links.values().filter(|link| link.is_same_shard);
        let linked = linked.filter_map(|link| Some((&link.peer.node, link.peer.voters.as_ref()?)));
        let lists = &self.contacts.members.lists;
        let members = lists.iter().filter(|_| !mistake!("a list is forgotten with its link"));
        let (&node, _) = linked.chain(members).find(|(_, list)| own.drops_majority_of(list))?;
        Some(Wait::OtherList(node))
    }

    /// Why this empty node objects to the founding of its shard, while it finds no active voter. A voter that objects gives no
    /// copy. So the other empty voters wait too, even if they have never seen the other list.
    pub(crate) fn objection(&self, peers: &Peers) -> Option<Wait> {
        let is_founding = peers.voters.own()?.voters.is_empty() && !self.is_bootstrapped();
        self.other_list(peers).filter(|_| is_founding && peers.counts_voters())
    }

    /// Whether repair has brought this node nearly all likes of a peer.
    pub(crate) fn has_most_of(&self, node: NodeId) -> bool {
        self.is_first_catch_up_over() && (self.is_bootstrapped() || self.has_copied_from(node))
    }

    /// Counts the voters that this node is in touch with. Of several nodes with one name, the best one counts.
    ///
    /// `None` also at a node without slots. Such a node has no likes that could be old, so the voters of a closed shard can
    /// stop in turn.
    pub(super) fn tally_voters(&self, peers: &Peers, now: Duration) -> Option<Tally> {
        let has_slots = !self.serving.slots.is_empty();
        let voters = peers.voters.list().filter(|_| peers.counts_voters() && has_slots)?;
        let with = |least: Touch| {
            let contacts = self.contacts.by_node.values();
            count_with_own(contacts.filter(|it| it.touch(Duration::ZERO, now) >= least), peers)
        };
        let (in_touch, not_out) = (with(Touch::In), with(Touch::Excused));
        Some(Tally {
            in_touch,
            excused: not_out - in_touch,
            out_of_touch: voters.names().len() - not_out,
        })
    }
}

/// How many names of voters these peers and this node have.
fn count_with_own<'a>(contacts: impl Iterator<Item = &'a Contact>, peers: &Peers) -> usize {
    let own = peers.voters.local().map(|local| local.number);
    count(contacts.filter_map(|contact| contact.voter).chain(own))
}
