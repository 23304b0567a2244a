//! The roster: what this node knows of each member, and for how long it remembers lost ones.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use foca::State;
use likewise_state::mistake;

use super::Membership;
use super::identity::Identity;
use super::output::EventKind;
use crate::cluster::copies::Storage;
use crate::cluster::member::{CountedMembers, NodeId, Peer};
use crate::cluster::shard::Shard;
use crate::cluster::voters::Voters;
use crate::limits::{LOST_AFTER, LOST_MAX};

/// The state of a member, as this node sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MemberState {
    /// It replies to probes.
    Alive,
    /// It did not reply, and has a moment to refute the suspicion. It still gets changes.
    Suspect,
    /// It was marked down.
    Down,
    /// It has left by itself.
    Left,
}

impl MemberState {
    /// All states.
    pub const ALL: [Self; 4] = [Self::Alive, Self::Suspect, Self::Down, Self::Left];

    /// Whether the member takes part in the cluster.
    #[must_use]
    pub const fn is_active(self) -> bool {
        matches!(self, Self::Alive | Self::Suspect)
    }

    /// The state in a word.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Alive => "alive",
            Self::Suspect => "suspect",
            Self::Down => "down",
            Self::Left => "left",
        }
    }
}

/// A member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// Its id, incarnation and address.
    pub identity: Identity,
    /// Its state.
    pub state: MemberState,
    /// Since when it is in that state.
    pub since: Duration,
    /// How long it had been gone when this node started, if this node only [remembers](super::remembered) it. `None` once it
    /// has been active since then.
    pub gone_before_start: Option<Duration>,
    /// Its name, once there has been a link or a peer has [told it](super::member_names).
    pub name: Option<String>,
    /// The address of its HTTP server, which comes with its name.
    pub http: Option<String>,
    /// Its shard, once there has been a link.
    pub shard: Option<Shard>,
    /// Its list of voters at the last link, if it had one.
    pub voters: Option<Voters>,
    /// Whether it is a [learner](crate::cluster::health::Standing), as far as this node has heard.
    pub is_learner: bool,
    /// Whether it keeps its likes on a disk. That is assumed until there has been a link.
    pub has_disk: bool,
    /// Whether it has been gone for so long that it counts for no node's health. It is listed only for the sake of its disk.
    pub(super) is_long_gone: bool,
    /// Whether a peer of this node's shard has [told](super::member_names) that the member is of that shard, and no learner.
    /// This node also [assumes](Membership::with_remembered) that of a peer whose join it has not seen to the end.
    pub(super) is_inherited_peer: bool,
    /// The name that another member has reported, if this member is a [shard peer](super::Membership::absent_shard_peers) of this node.
    pub(super) name_as_shard_peer: Option<String>,
    /// The incarnation in which it has said that it leaves.
    pub(super) leaving: Option<u64>,
    /// The incarnation in which it has told this node that an operator has asked it to leave.
    pub(super) leaving_for_good: Option<u64>,
    /// Whether this node has ever seen it active. If not, it has only heard that the member is gone.
    pub(super) was_seen: bool,
    /// Whether it was forgotten or replaced since it was last active.
    pub(super) is_forgotten: bool,
}

impl Member {
    /// A member that has not introduced itself on a link.
    pub(super) const fn new(identity: Identity, state: MemberState, since: Duration) -> Self {
        let was_seen = state.is_active();
        Self {
            identity,
            state,
            since,
            gone_before_start: None,
            name: None,
            http: None,
            shard: None,
            voters: None,
            is_learner: false,
            has_disk: true,
            is_long_gone: false,
            is_inherited_peer: false,
            name_as_shard_peer: None,
            leaving: None,
            leaving_for_good: None,
            was_seen,
            is_forgotten: false,
        }
    }

    /// Whether the member runs, or may return after a restart or a fault.
    #[must_use]
    pub fn is_expected(&self) -> bool {
        self.state != MemberState::Left || self.leaving_for_good != Some(self.identity.incarnation)
    }

    /// Whether the member has said that it is of `own`, the shard of this node, or a peer has said so. Gossip tells no shards.
    pub(super) fn is_of(&self, own: &Shard) -> bool {
        match &self.shard {
            Some(shard) => shard == own,
            None => self.is_inherited_peer || self.name_as_shard_peer.is_some(),
        }
    }

    /// Notes that the member has left in this incarnation, unless this node has heard of a later one since its own start.
    pub(super) fn hear_goodbye(&mut self, incarnation: u64) {
        if incarnation >= self.identity.incarnation || self.gone_before_start.is_some() {
            self.leaving = Some(incarnation);
        }
    }

    /// Whether the member stays listed however long it is gone. Its disk may have likes, or the id of an erased user.
    pub(super) const fn is_kept(&self) -> bool {
        self.has_disk && self.was_seen && self.name.is_some()
    }

    /// How long it has been in its state, including the time before the start of this node.
    pub(super) fn time_in_state(&self, now: Duration) -> Duration {
        now.saturating_sub(self.since) + self.gone_before_start.unwrap_or_default()
    }
}

/// The members by id.
#[derive(Default)]
pub(super) struct Roster(BTreeMap<NodeId, Member>);

impl Roster {
    pub(super) fn find(&self, node: NodeId) -> Option<&Member> {
        self.0.get(&node)
    }

    pub(super) fn find_mut(&mut self, node: NodeId) -> Option<&mut Member> {
        self.0.get_mut(&node)
    }

    pub(super) fn remove(&mut self, node: NodeId) -> Option<Member> {
        self.0.remove(&node)
    }

    pub(super) fn insert(&mut self, member: Member) {
        self.0.insert(member.identity.node, member);
    }

    /// The members that this node has ever seen active.
    pub(super) fn seen(&self) -> impl Iterator<Item = &Member> {
        self.0.values().filter(|member| member.was_seen)
    }

    /// The members that take part in the cluster at present.
    pub(super) fn active(&self) -> impl Iterator<Item = &Member> {
        self.seen().filter(|member| member.state.is_active())
    }

    pub(super) fn has_forgotten(&self) -> bool {
        self.0.values().any(|member| member.is_forgotten)
    }

    pub(super) fn is_active(&self, node: NodeId) -> bool {
        self.find(node).is_some_and(|member| member.state.is_active())
    }

    /// The members that are down, and may come back at their addresses.
    pub(super) fn lost(&self) -> impl Iterator<Item = &Member> {
        self.seen().filter(|member| member.state == MemberState::Down)
    }

    /// Saves the name of a member. Returns the other members with that name.
    pub(super) fn introduce(&mut self, peer: &Peer) -> Vec<NodeId> {
        if let Some(member) = self.0.get_mut(&peer.node) {
            member.name = Some(peer.name.clone());
            member.http = Some(peer.http.clone());
            member.shard = Some(peer.shard.clone());
            member.voters.clone_from(&peer.voters);
            member.is_learner = peer.is_learner;
            member.has_disk = peer.copies.storage != Storage::Memory;
        }
        self.others_named(&peer.name, peer.node)
    }

    /// The members with this name, apart from `node`.
    pub(super) fn others_named(&self, name: &str, node: NodeId) -> Vec<NodeId> {
        let has_name = |member: &&Member| {
            member.name.as_deref().or(member.name_as_shard_peer.as_deref()) == Some(name)
        };
        let named = self.0.values().filter(has_name).map(|member| member.identity.node);
        named.filter(|&other| other != node).collect()
    }

    /// The members that have been gone for too long, or are too many: first those that this node has never met, then
    /// those that have been gone the longest.
    pub(super) fn expired(&self, now: Duration) -> Vec<NodeId> {
        let gone = self.0.values().filter(|member| !member.state.is_active());
        let rank = |member: &Member| {
            (member.was_seen, Reverse(member.time_in_state(now)), member.identity.node)
        };
        let mut gone: Vec<_> = gone.map(rank).collect();
        gone.sort_unstable();
        let kept = gone.split_off(gone.len().saturating_sub(LOST_MAX));
        let expired = kept.into_iter().filter(|&(_, Reverse(gone_for), node)| {
            gone_for > LOST_AFTER && !self.0[&node].is_kept()
        });
        gone.into_iter().chain(expired).map(|(_, _, node)| node).collect()
    }

    /// Notes which members have been gone for [`LOST_AFTER`], and returns those of which that is news.
    pub(super) fn note_long_gone(&mut self, now: Duration) -> Vec<Member> {
        let mut news = Vec::new();
        for member in self.0.values_mut().filter(|member| !member.state.is_active()) {
            if !member.is_long_gone && member.time_in_state(now) > LOST_AFTER {
                member.is_long_gone = true;
                news.push(member.clone());
            }
        }
        news
    }
}

/// Updates the roster with what foca knows of a member. Returns what has happened to the member.
pub(super) fn compare_one(
    roster: &mut Roster,
    member: &foca::Member<Identity>,
    now: Duration,
) -> Option<EventKind> {
    let identity = *member.id();
    let Some(known) = roster.find_mut(identity.node) else {
        let state = state_of(member.state(), false);
        roster.insert(Member::new(identity, state, now));
        return state.is_active().then_some(EventKind::Joined);
    };
    // A goodbye holds for one incarnation. A restart can lower that number, so a later run may be below or equal to it.
    let has_left = known.leaving == Some(identity.incarnation);
    mistake!("a member that is back has still left" => let has_left = known.leaving >= Some(identity.incarnation));
    let state = state_of(member.state(), has_left);
    let was = known.state;
    let is_same = known.identity == identity;
    known.identity = identity;
    if state == was && is_same {
        return None;
    }
    let was_seen = known.was_seen;
    known.was_seen |= state.is_active();
    known.is_forgotten &= !state.is_active();
    known.is_long_gone &= !state.is_active();
    known.gone_before_start.take_if(|_| state.is_active());
    if state.is_active() && !was.is_active() && !mistake!("a member that is back has still left") {
        known.leaving = None;
    }
    if state != was {
        known.since = now;
        known.state = state;
    }
    match (was, state) {
        (MemberState::Alive, MemberState::Suspect) => Some(EventKind::Suspected),
        (was, now) if was.is_active() && now.is_active() => {
            Some(if is_same { EventKind::Recovered } else { EventKind::Restarted })
        }
        (_, MemberState::Alive | MemberState::Suspect) => Some(EventKind::Joined),
        (was, MemberState::Down) => (was.is_active() && was_seen).then_some(EventKind::Down),
        (_, MemberState::Left) => was_seen.then_some(EventKind::Left),
    }
}

const fn state_of(state: State, has_left: bool) -> MemberState {
    match (state, has_left) {
        (State::Alive, _) => MemberState::Alive,
        (State::Suspect, _) => MemberState::Suspect,
        (State::Down, true) => MemberState::Left,
        (State::Down, false) => MemberState::Down,
    }
}

/// Which members count for the [health](crate::cluster::health) of this node.
///
/// A member counts from the moment at which it stops being a [learner](crate::cluster::health::Standing), until it
/// leaves, is replaced or is forgotten. A member that is down counts on for [`LOST_AFTER`].
impl Membership {
    /// The members that count for a node of the shard `own`.
    #[must_use]
    pub fn counted_members(&self, own: &Shard) -> CountedMembers {
        let absent_shard_peer = self.absent_shard_peers().next().map(|peer| peer.identity.node);
        let of_shard = self.members().filter(|member| member.shard.as_ref() == Some(own));
        let lists =
            of_shard.filter_map(|it| Some((it.identity.node, it.voters.clone()?))).collect();
        let mut counted = CountedMembers { absent_shard_peer, lists, ..CountedMembers::default() };
        for member in self.members().filter(|member| !member.is_long_gone) {
            let node = member.identity.node;
            counted.has_stranger |= member.state.is_active() && member.shard.is_none();
            if member.state == MemberState::Left {
                counted.left.insert(node);
            }
            if member.is_inherited_peer {
                counted.older.insert(node);
            }
            let is_of_no_known_shard = member.shard.is_none()
                && !member.is_of(own)
                && !mistake!("a node that can't be linked counts for this shard");
            if member.is_only_gossiped() || is_of_no_known_shard {
                continue;
            }
            let other_shard = member.shard.as_ref().filter(|&shard| shard != own);
            counted.has_peer |= other_shard.is_none() && member.state != MemberState::Left;
            if other_shard.is_none() && !member.is_learner {
                counted.older.insert(node);
            }
            if member.is_learner && !mistake!("a node counts before it was ready") {
                continue;
            }
            match (other_shard, member.state) {
                (_, MemberState::Left) => {}
                (None, _) => _ = counted.of_own_shard.insert(node),
                (Some(shard), _) => {
                    counted.of_other_shards.entry(shard.clone()).or_default().insert(node);
                }
            }
        }
        counted
    }

    /// Whether any member is a learner, so that [`Self::promote_learners`] may have something to do.
    #[must_use]
    pub fn has_learners(&self) -> bool {
        self.members().any(|member| member.is_learner)
    }

    /// Takes note of the peers whose heartbeats say that they are learners no more. Returns whether that is news.
    pub fn promote_learners(&mut self, peers: impl IntoIterator<Item = NodeId>) -> bool {
        let mut is_news = false;
        for node in peers {
            if let Some(member) = self.roster.find_mut(node) {
                is_news |= std::mem::take(&mut member.is_learner);
            }
        }
        is_news
    }
}
