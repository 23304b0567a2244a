//! Membership: which nodes are in the cluster. It is SWIM with suspicion, by `foca`, as a state machine of the same
//! kind as the [replica](crate::replica).
//!
//! Each member probes another one twice a second. If no reply comes, it asks others to probe. If they get none either,
//! the member is suspected. It is marked down if it does not refute that in time:
//!
//! ```text
//! A ── ping ──────────────────> B      no reply
//! A ── ping B for me ─> C ─> B         no reply either
//! A ── "B is suspect" ──> all          B hears of it, and refutes it with a greater number
//! A ── "B is down" ─────> all          B did not: it can come back in a new incarnation
//! ```
//!
//! This module adds what foca leaves to its user:
//!
//! - Members are identified by the id of their data, never by their address.
//! - A node that was marked down takes a new incarnation by itself.
//! - A node that is alone, or has lost members, announces itself again and again. So the halves of a healed partition
//!   find each other.
//! - A node that leaves tells the others, so it is not marked down.
//! - Links carry whole views of the cluster from time to time, because gossip can miss members forever.
//! - A node that starts empty is told which members belong to its shard, so that it waits for those that are down.
//! - A node that restarts still knows the members that are down, and a node that starts empty learns them from its peers.
//!
//! Drive it like the replica: pass in each event, carry out what [`poll_output`](Membership::poll_output) returns
//! until it gives `None`, and call [`tick`](Membership::tick) at [`next_deadline`](Membership::next_deadline).
//!
//! Source: A. Das, I. Gupta and A. Motivala, "SWIM: scalable weakly-consistent infection-style process group
//! membership protocol", DSN 2002.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::time::Duration;

use foca::{AccumulatingRuntime, Foca, NoCustomBroadcast, OwnedNotification, State, Timer};
use likewise_state::mistake;
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use crate::cluster::member::{NodeId, Peer};
use crate::cluster::voters::Voters;
use crate::limits::{
    DUPLICATE_NAME_TIMEOUT, LEAVE_INTERVAL, LEAVE_NOTICES, LOST_ANNOUNCED_MAX, LOST_MAX,
    NOTICE_INTERVAL, RENEWAL_REST, RENEWAL_STEP_MAX, RENEWAL_WINDOW, RENEWALS_MAX, SEEDS_INTERVAL,
    SEEK_ALONE, SEEK_INTERVAL,
};

pub mod backoff;
mod output;
mod identity;
mod roster;
mod notice;
mod timing;
mod target;
mod join_timeout;
mod remembered;
mod member_names;

pub use identity::{GossipError, Identity, SameNode};
pub use join_timeout::JoinTimeout;
pub use output::{Event, EventKind, ForgetError, Output};
pub use remembered::Remembered;
pub use roster::{Member, MemberState};
pub use target::{LinkTarget, LinkTargets};

use identity::Bytes;
use notice::Notice;
use roster::{Roster, compare_one};
use timing::{config, config_for_leaving};

/// One node's view of the cluster.
pub struct Membership {
    foca: Foca<Identity, Bytes, SmallRng, NoCustomBroadcast>,
    runtime: AccumulatingRuntime<Identity>,
    timers: BTreeMap<(Duration, u64), Timer<Identity>>,
    timers_set: u64,
    roster: Roster,
    /// The members of foca when the roster was last compared with them.
    compared: Vec<foca::Member<Identity>>,
    outputs: VecDeque<Output>,
    random: SmallRng,
    now: Duration,
    /// Whether foca knows an active member. If not, it does nothing by itself.
    connected: bool,
    next_seek: Duration,
    next_seeds: Duration,
    next_notice: Duration,
    /// The lost member that the next announcements begin with.
    next_lost: usize,
    renewals: VecDeque<Duration>,
    /// Pairs of members with the same name, and since when both seem to be alive.
    same_names: VecDeque<(Duration, [NodeId; 2])>,
    /// The name of this node, if a peer has told it with the [names of the members](member_names).
    own_name: Option<String>,
    leaving: Option<Leaving>,
    voters: Option<Voters>,
}

impl Membership {
    /// The view of node `me`, which knows no other member yet. `seed` decides which members it probes and when. Use
    /// another one for each start.
    #[must_use]
    pub fn new(me: Identity, seed: u64, now: Duration) -> Self {
        let mut random = SmallRng::seed_from_u64(seed);
        let of_foca = SmallRng::seed_from_u64(random.random());
        Self {
            foca: Foca::new(me, config(1), of_foca, Bytes),
            runtime: AccumulatingRuntime::new(),
            timers: BTreeMap::new(),
            timers_set: 0,
            roster: Roster::default(),
            compared: Vec::new(),
            outputs: VecDeque::new(),
            random,
            now,
            connected: false,
            next_seek: now,
            next_seeds: now,
            next_notice: now + NOTICE_INTERVAL,
            next_lost: 0,
            renewals: VecDeque::new(),
            same_names: VecDeque::new(),
            own_name: None,
            leaving: None,
            voters: None,
        }
    }

    /// This node.
    #[must_use]
    pub const fn me(&self) -> &Identity {
        self.foca.identity()
    }

    /// The latest other identity with the id of this node that a member has named. It belongs to an earlier incarnation of this
    /// node, or to a process that runs on a copy of the data.
    #[must_use]
    pub fn other_identity(&self) -> Option<Identity> {
        self.roster.find(self.me().node).map(|member| member.identity)
    }

    /// The other members that this node has seen, including lost ones until they are forgotten.
    pub fn members(&self) -> impl Iterator<Item = &Member> {
        self.roster.seen()
    }

    /// How many timers are set.
    #[must_use]
    pub fn timers(&self) -> usize {
        self.timers.len()
    }

    /// Whether no other member is active.
    #[must_use]
    pub fn is_alone(&self) -> bool {
        !self.connected
    }

    /// A gossip packet has come in.
    ///
    /// # Errors
    /// If it is invalid. Nothing has changed then.
    pub fn handle_packet(&mut self, packet: &[u8], now: Duration) -> Result<(), GossipError> {
        self.now = now;
        // foca finds bytes after the members only when it has applied the members.
        identity::check_packet(packet)?;
        // Members that know that this node leaves answer each of its packets with "you are down". Two nodes that leave
        // at once would answer each other forever.
        if self.leaving.is_some() {
            return Ok(());
        }
        let result = self.foca.handle_data(packet, &mut self.runtime);
        self.settle();
        // Other errors are packets for an earlier incarnation of this node, or indirect probes that came back.
        if let Err(foca::Error::DataFromOurselves) = result {
            self.heard_myself(packet);
        }
        Ok(())
    }

    /// A packet with this node's own id: its own address is among the seeds, or another node uses the id.
    fn heard_myself(&mut self, mut packet: &[u8]) {
        let Ok(header) = foca::Codec::decode_header(&mut Bytes, &mut packet) else { return };
        if header.src.address != self.me().address {
            self.outputs.push_back(Output::DuplicateId { address: Some(header.src.address) });
        }
    }

    /// Announces this node at these addresses, except its own and those of active members.
    pub fn announce(&mut self, addresses: impl IntoIterator<Item = SocketAddr>, now: Duration) {
        self.now = now;
        for address in addresses {
            let is_known = self.roster.active().any(|member| member.identity.address == address);
            if address == self.me().address || is_known && self.connected {
                continue;
            }
            // It fails only if a header does not fit a packet, and both have a constant size.
            let _ = self.foca.announce(Identity::anyone_at(address), &mut self.runtime);
        }
        self.settle();
    }

    /// Does everything that is due.
    pub fn tick(&mut self, now: Duration) {
        self.now = now;
        while let Some(timer) = self.timers.first_entry().filter(|timer| timer.key().0 <= now) {
            let timer = timer.remove();
            if self.is_refuted(&timer) {
                continue;
            }
            // It fails if the clock has jumped over a whole probe. The next probe is fine.
            let _ = self.foca.handle_timer(timer, &mut self.runtime);
            self.settle();
        }
        self.leave_stepwise();
        if self.leaving.is_some() {
            return;
        }
        if now >= self.next_seek {
            self.seek();
        }
        if now >= self.next_notice {
            self.next_notice = now + self.about(NOTICE_INTERVAL);
            self.outputs.push_back(Output::ShareView { notice: self.view() });
        }
        self.check_same_names();
        self.hide_predecessors();
        for node in self.roster.expired(now) {
            self.hide(node);
            self.drop_member(node);
        }
        for member in self.roster.note_long_gone(now) {
            self.outputs.push_back(Output::Event(Event { kind: EventKind::LongGone, member }));
        }
    }

    /// Whether a suspect has refuted the suspicion in time. Given the timer, foca (2.0) would keep the member alive, but
    /// would also tell the member that it is down. The member would then take a new incarnation for no reason.
    fn is_refuted(&self, timer: &Timer<Identity>) -> bool {
        mistake!("a refuted suspicion still marks a member down" => return false);
        let Timer::ChangeSuspectToDown { member_id, incarnation, .. } = timer else { return false };
        let mut members = self.foca.iter_membership_state();
        !members.any(|member| {
            let is_same = member.id() == member_id && member.incarnation() == *incarnation;
            is_same && member.state() == State::Suspect
        })
    }

    /// Looks for members that this node has lost, or has never met.
    fn seek(&mut self) {
        let lost: Vec<SocketAddr> =
            self.roster.lost().map(|member| member.identity.address).collect();
        let from = self.next_lost;
        self.next_lost += LOST_ANNOUNCED_MAX;
        let some = lost.iter().cycle().skip(from % lost.len().max(1)).take(LOST_ANNOUNCED_MAX);
        let some: Vec<SocketAddr> = some.take(lost.len()).copied().collect();
        self.announce(some, self.now);
        if self.is_alone() || self.now >= self.next_seeds {
            self.next_seeds = self.now + self.about(SEEDS_INTERVAL);
            self.outputs.push_back(Output::FindSeeds);
        }
        let interval = if self.is_alone() { SEEK_ALONE } else { SEEK_INTERVAL };
        self.next_seek = self.now + self.about(interval);
    }

    /// Three to five quarters of `interval`, so that nodes that started together drift apart.
    fn about(&mut self, interval: Duration) -> Duration {
        interval.mul_f64(self.random.random_range(0.75..1.25))
    }

    /// Everything that this node knows of the cluster, for the [`Self::handle_notice`] of a peer.
    #[must_use]
    pub fn view(&self) -> Vec<u8> {
        Notice::Members { members: self.all_members(), shard_peers: Vec::new() }.encode()
    }

    /// This node and all members that foca knows, each with whether it has left by itself.
    fn all_members(&self) -> Vec<(foca::Member<Identity>, bool)> {
        let me = foca::Member::alive(*self.me());
        let others = self.foca.iter_membership_state().filter_map(|member| {
            let known = self.roster.find(member.id().node)?;
            Some((member.clone(), known.state == MemberState::Left))
        });
        [(me, false)].into_iter().chain(others).collect()
    }

    /// A notice has come in over a link.
    ///
    /// # Errors
    /// If it is invalid. Nothing has changed then.
    pub fn handle_notice(&mut self, notice: &[u8], now: Duration) -> Result<(), GossipError> {
        self.now = now;
        let notice = Notice::decode(notice)?;
        // Only the roster knows which members have left by themselves.
        self.compared.clear();
        match notice {
            Notice::Members { members, shard_peers } => {
                for (member, left) in &members {
                    let known = self.roster.find_mut(member.id().node);
                    if let Some(known) = known.filter(|_| *left) {
                        known.hear_goodbye(member.id().incarnation);
                    }
                }
                self.outgrow_earlier_run(&members);
                // Members that are gone, and that this node has never met, matter only if they are its shard peers.
                let members = members.into_iter().map(|(member, _)| member).filter(|member| {
                    let node = member.id().node;
                    member.state() != State::Down
                        || self.roster.find(node).is_some()
                        || shard_peers.iter().any(|shard_peer| shard_peer.node == node)
                });
                let members: Vec<_> = members.collect();
                let _ = self.foca.apply_many(members.into_iter(), true, &mut self.runtime);
                if !shard_peers.is_empty() {
                    self.settle();
                    shard_peers.into_iter().for_each(|shard_peer| self.add_shard_peer(shard_peer));
                }
            }
            Notice::Leaving { identity, is_for_good } if identity.node != self.me().node => {
                if let Some(known) = self.roster.find_mut(identity.node) {
                    known.hear_goodbye(identity.incarnation);
                    known.leaving_for_good = is_for_good.then_some(identity.incarnation);
                }
                // This node does not pass the news on. Gossip can only say "down", and could reach another peer before the
                // goodbye does. The leaving member itself starts the gossip, a moment after its goodbye.
                let gone = foca::Member::down(identity);
                let _ = self.foca.apply_many([gone].into_iter(), false, &mut self.runtime);
            }
            Notice::Leaving { .. } => {}
            Notice::MemberNames { receiver, members } => self.inherit(receiver, members),
            Notice::Forget { node, incarnation } => {
                let known = self.roster.find(node);
                let is_gone = known.is_some_and(|known| {
                    !known.state.is_active() && known.identity.incarnation <= incarnation
                });
                if is_gone {
                    self.hide(node);
                }
            }
        }
        self.settle();
        Ok(())
    }

    /// Takes a new incarnation if a peer has this node as gone in a later one, which a restart has forgotten. Gossip would
    /// say the same, but its packets may be lost. The peer would then count this node as having left.
    fn outgrow_earlier_run(&mut self, view: &[(foca::Member<Identity>, bool)]) {
        let me = *self.me();
        let earlier = view.iter().find(|(member, _)| {
            let identity = member.id();
            let is_later = identity.node == me.node && identity.incarnation > me.incarnation;
            is_later && member.state() == State::Down
        });
        if let Some((earlier, _)) = earlier.filter(|_| self.leaving.is_none()) {
            self.renew(earlier.id().incarnation);
            self.next_notice = self.now;
        }
    }

    /// A peer has introduced itself on a link.
    ///
    /// The peer replaces any lost member of the same name, so that member is forgotten. A member of the same name that seems
    /// to be alive may be lost too, and gossip gets some time to find out.
    ///
    /// The peer is running, whatever gossip says. So a peer that was forgotten is a member again. Otherwise no link would
    /// be opened to it while its gossip packets are lost.
    pub fn handle_introduction(&mut self, peer: &Peer, now: Duration) {
        self.now = now;
        let known = self.roster.find(peer.node);
        let is_news = known.is_some_and(|known| {
            known.shard.is_none()
                || known.name.as_ref() != Some(&peer.name)
                || known.voters != peer.voters
        });
        if let Some(member) = self.roster.find_mut(peer.node)
            && member.is_forgotten
            && member.state == MemberState::Down
        {
            (member.is_forgotten, member.was_seen) = (false, true);
            let member = member.clone();
            self.outputs.push_back(Output::Event(Event { kind: EventKind::Down, member }));
        }
        let others = self.roster.introduce(peer);
        let is_active = |&node: &NodeId| self.roster.is_active(node);
        let (others, replaced): (Vec<_>, Vec<_>) = others.into_iter().partition(is_active);
        replaced.into_iter().for_each(|node| self.hide(node));
        if let Some(member) = self.roster.find(peer.node).filter(|_| is_news).cloned() {
            self.outputs.push_back(Output::Event(Event { kind: EventKind::Introduced, member }));
        }
        self.compare_names(peer.node, others);
    }

    /// A member has the same name as these others. Those of them that are gone have been replaced.
    fn compare_names(&mut self, node: NodeId, others: Vec<NodeId>) {
        for other in others {
            let pair = [node, other];
            if self.same_names.len() < LOST_MAX {
                self.same_names.push_back((self.now, pair));
            }
        }
        self.check_same_names();
    }

    /// Forgets the member of each pair that is gone. Reports a pair whose members both stay alive.
    fn check_same_names(&mut self) {
        for (since, [one, other]) in std::mem::take(&mut self.same_names) {
            match (self.roster.is_active(one), self.roster.is_active(other)) {
                (true, true) if self.now < since + DUPLICATE_NAME_TIMEOUT => {
                    self.same_names.push_back((since, [one, other]));
                }
                (true, true) => {
                    let name = self.roster.find(one).and_then(|member| member.name.clone());
                    let name = name.unwrap_or_default();
                    self.outputs.push_back(Output::DuplicateName { name, nodes: [one, other] });
                }
                (true, false) => self.hide(other),
                (false, true) => self.hide(one),
                (false, false) => {}
            }
        }
    }

    /// Forgets a member that will not come back, here and at all peers. If it does come back, it joins like a new one.
    ///
    /// # Errors
    /// If the member is unknown or active.
    pub fn forget(&mut self, node: NodeId, now: Duration) -> Result<(), ForgetError> {
        self.now = now;
        let member = self.roster.find(node).filter(|member| member.was_seen);
        let member = member.ok_or(ForgetError::Unknown)?;
        if member.state.is_active() {
            return Err(ForgetError::Active);
        }
        let incarnation = member.identity.incarnation;
        self.hide(node);
        let notice = Notice::Forget { node, incarnation }.encode();
        self.outputs.push_back(Output::Broadcast { notice });
        Ok(())
    }

    /// Takes a member off the list that operators see. The roster keeps the member as gone, because otherwise a peer's
    /// older view of the cluster would bring it back.
    fn hide(&mut self, node: NodeId) {
        let known = self.roster.find_mut(node).filter(|known| known.was_seen);
        if let Some(known) = known {
            known.was_seen = false;
            known.is_forgotten = true;
            let member = known.clone();
            self.outputs.push_back(Output::Event(Event { kind: EventKind::Forgotten, member }));
        }
    }

    fn drop_member(&mut self, node: NodeId) {
        if let Some(member) = self.roster.remove(node) {
            self.compared.clear();
            // foca keeps a member that is not down. The next comparison then adds that member to the roster again.
            let removal = Timer::RemoveDown(member.identity);
            let _ = self.foca.handle_timer(removal, &mut self.runtime);
        }
    }

    /// Carries out what foca wants done, and brings the roster up to date.
    fn settle(&mut self) {
        let mut defunct = false;
        while let Some(notification) = self.runtime.to_notify() {
            match notification {
                OwnedNotification::Active => self.connected = true,
                OwnedNotification::Idle => {
                    self.connected = false;
                    self.next_seek = self.now;
                }
                OwnedNotification::Defunct => defunct = true,
                // The comparison below finds these changes, and others that have no notification.
                _ => {}
            }
        }
        if defunct && self.leaving.is_none() {
            self.renew(self.me().incarnation);
        }
        while let Some((to, packet)) = self.runtime.to_send() {
            let packet = packet.to_vec();
            self.outputs.push_back(Output::Packet { to: to.address, packet });
        }
        while let Some((after, timer)) = self.runtime.to_schedule() {
            self.timers_set += 1;
            self.timers.insert((self.now + after, self.timers_set), timer);
        }
        self.compare();
    }

    /// This node was marked down in this incarnation, and can only come back in a later one. Which one is late enough is not known,
    /// because the node may run on an old copy of its data. So each attempt raises the incarnation by twice the last step.
    fn renew(&mut self, incarnation: u64) {
        mistake!("a member that was marked down does not rejoin" => return);
        while self.renewals.front().is_some_and(|&at| at + RENEWAL_WINDOW < self.now) {
            self.renewals.pop_front();
        }
        let step = 1u64 << (self.renewals.len() as u32).min(RENEWAL_STEP_MAX);
        self.renewals.push_back(self.now);
        let pairs = self.renewals.iter().zip(self.renewals.iter().skip(1));
        let again = pairs.filter(|(before, after)| **after > **before + RENEWAL_REST).count();
        if again >= RENEWALS_MAX {
            self.outputs.push_back(Output::DuplicateId { address: None });
        }
        let me = *self.me();
        let renewed = Identity { incarnation: incarnation.saturating_add(step), ..me };
        self.connected = false;
        // It fails only for the same identity, or if a packet does not fit.
        let _ = self.foca.change_identity(renewed, &mut self.runtime);
        // A member that has a new incarnation too can't be probed by its old one, but takes an announcement.
        for member in self.roster.active().take(LOST_ANNOUNCED_MAX) {
            let anyone = Identity::anyone_at(member.identity.address);
            let _ = self.foca.announce(anyone, &mut self.runtime);
        }
        // By itself foca probes again only when a member has sent something. If all of them have just died, it would
        // take them for alive forever.
        let _ = self.foca.apply_many(std::iter::empty(), false, &mut self.runtime);
        self.next_seek = self.now;
        let member = Member::new(*self.me(), MemberState::Alive, self.now);
        self.outputs.push_back(Output::Event(Event { kind: EventKind::Renewed, member }));
    }

    /// Updates the roster from the members of foca, and reports each change as an event.
    fn compare(&mut self) {
        // Most packets change nothing, and to look up a thousand members takes a while.
        if self.foca.iter_membership_state().eq(&self.compared) {
            return;
        }
        self.compared.clear();
        self.compared.extend(self.foca.iter_membership_state().cloned());
        let before = self.roster.active().count();
        let mut events = Vec::new();
        for member in self.foca.iter_membership_state() {
            let what = compare_one(&mut self.roster, member, self.now);
            events.extend(what.map(|what| (what, member.id().node)));
        }
        for (what, node) in events {
            let Some(member) = self.roster.find(node).cloned() else { continue };
            self.outputs.push_back(Output::Event(Event { kind: what, member }));
        }
        let active = self.roster.active().count();
        if active != before {
            // It refuses only a change of the probe interval.
            let _ = self.foca.set_config(config(active + 1));
        }
    }

    /// The next thing to do, if there is any.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// When [`Self::tick`] has something to do, if nothing else happens before.
    #[must_use]
    pub fn next_deadline(&self) -> Duration {
        let timer = self.timers.first_key_value().map(|(&(due, _), _)| due);
        let own = match &self.leaving {
            Some(leaving) => leaving.next,
            None => self.next_seek.min(self.next_notice),
        };
        timer.map_or(own, |timer| timer.min(own))
    }
}

/// The steps of a leave. Links come first: they say that the node leaves on purpose.
struct Leaving {
    steps: u32,
    next: Duration,
    is_for_good: bool,
}

/// Leaving the cluster: the node tells the others in steps, and ignores everything that comes in meanwhile.
impl Membership {
    /// Leaves the cluster, perhaps only for a restart. Call [`Self::tick`] until [`Self::has_left`].
    pub fn leave(&mut self, now: Duration) {
        self.begin_leaving(false, now);
    }

    /// Like [`Self::leave`], and tells the members that they need not wait for this node's return.
    pub fn leave_for_good(&mut self, now: Duration) {
        self.begin_leaving(true, now);
    }

    fn begin_leaving(&mut self, is_for_good: bool, now: Duration) {
        self.now = now;
        if self.leaving.is_none() {
            self.leaving = Some(Leaving { steps: 0, next: now, is_for_good });
            self.leave_stepwise();
        }
    }

    /// Whether all members have been told that this node leaves.
    #[must_use]
    pub fn has_left(&self) -> bool {
        self.leaving.as_ref().is_some_and(|leaving| leaving.steps >= LEAVE_NOTICES)
    }

    fn leave_stepwise(&mut self) {
        let me = *self.me();
        let Some(leaving) = self.leaving.as_mut().filter(|leaving| leaving.next <= self.now) else {
            return;
        };
        let (step, is_for_good) = (leaving.steps, leaving.is_for_good);
        leaving.steps += 1;
        leaving.next = self.now + LEAVE_INTERVAL;
        if step > 0 {
            // It refuses only a change of the probe interval.
            let _ = self.foca.set_config(config_for_leaving());
        }
        // Packets get lost, so gossip says it more than once. An error would change nothing any more.
        let _ = match step {
            0 => {
                let notice = Notice::Leaving { identity: me, is_for_good }.encode();
                self.outputs.push_back(Output::Broadcast { notice });
                Ok(())
            }
            1 => self.foca.leave_cluster(&mut self.runtime),
            _ => self.foca.gossip(&mut self.runtime),
        };
        self.settle();
    }
}
