//! Which node answers for each slot, for the clients of this one.
//!
//! The first question for a slot *chooses* a node that serves the slot. This node comes first, and then the node
//! with the best [`Rank`]. Usually that is a node of the owning shard in the zone of this node, or else a node with a
//! short round trip. Among equals, a hash of both ids decides, which spreads the load.
//!
//! The choice stays as long as it can, even if this node begins to serve the slot itself. The chosen node may have shown a
//! like that has not arrived here yet, so a change could make a count go back. There are two exceptions: this node
//! leaves a node that may have old likes, and it returns to a nearer node once that node has been current for a while.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use likewise_state::mistake;
use likewise_state::sketch::salted;
use likewise_state::slot::Slots;

use super::Question;
use crate::cluster::directory::Directory;
use crate::cluster::member::{LinkId, NodeId, Peer};
use crate::cluster::shard::{Shard, Shards};
use crate::limits::{DOUBT_TIME, FAR_MARGIN, HANDOVER_TIME_MAX, NOT_READY_TIME, ZONE_RETURN_TIME};
use crate::message::moving::Held;
use crate::shards::moving::Moving;

/// The routes of one node.
pub(crate) struct Routes {
    me: NodeId,
    pub(crate) zone: Option<String>,
    pub(super) own: Shard,
    owners: Shards,
    /// The slots that this node serves.
    serving: Slots,
    /// The served slots that this node is handing over. Requests for them wait.
    paused: Slots,
    /// The links that this node has opened.
    pub(super) links: BTreeMap<LinkId, Route>,
    /// Slots that were just handed over, listed under each shard whose nodes may still serve them without their last
    /// likes. Questions for these slots avoid that shard until the given time.
    released: BTreeMap<Shard, (Slots, Duration)>,
    pub(super) directory: Arc<Directory>,
    /// Whether the questions for some slot go to a node that is not known to be current.
    pub(crate) asks_doubtful_node: bool,
}

/// A link to another node.
pub(super) struct Route {
    pub(super) peer: Peer,
    /// What the node has last told about its slots.
    pub(super) held: Held,
    /// The slots that the node was chosen for.
    chosen: Slots,
    /// Whether the node is known to be current.
    is_current: bool,
    /// When that has last changed, or when a current node has last refused a request.
    since: Duration,
    /// When the node last replied that it is not ready.
    pub(super) refused_at: Option<Duration>,
    /// Until when it gets no writes.
    pub(super) not_writable_until: Duration,
    /// Questions that leave with the next message.
    pub(super) unsent: Vec<u64>,
}

/// Where questions go.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Way {
    Here,
    Link(LinkId),
    Nowhere,
}

/// How well a node suits as a new choice. The least rank is the best, and an earlier field decides before a later one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    /// No refusal is best. Otherwise the node with the oldest refusal is the most likely to be ready by now.
    refused_at: Option<Duration>,
    is_not_ready: bool,
    cannot_write: bool,
    is_doubtful: bool,
    /// A node of this shard would hand nothing over when this node begins to serve the slot, so a count could go back.
    is_same_shard: bool,
    is_not_owner: bool,
    distance: Distance,
    /// Differs from one asking node to the next, which spreads the load.
    hash: u64,
}

/// How far away a node is. The default is the least distance, and the earlier field decides first.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Distance {
    /// Traffic to another zone often costs money.
    is_other_zone: bool,
    /// Whether a current node of the same shard has a much shorter round trip.
    is_far: bool,
}

/// A division of slots between ways. Each slot takes the first way that is offered for it.
struct Plan {
    parts: Vec<(Way, Slots)>,
    /// The slots that have no way yet.
    left: Slots,
}

impl Plan {
    fn offer(&mut self, way: Way, offered: Slots) {
        let slots = self.left & offered;
        if slots.is_empty() {
            return;
        }
        self.left -= slots;
        match self.parts.iter_mut().find(|(known, _)| *known == way) {
            Some((_, known)) => *known |= slots,
            None => self.parts.push((way, slots)),
        }
    }
}

impl Route {
    /// When the node replied that it is not ready, if that was within [`NOT_READY_TIME`].
    pub(super) fn recent_refusal(&self, now: Duration) -> Option<Duration> {
        self.refused_at.filter(|&at| now < at + NOT_READY_TIME)
    }

    /// Whether the node has been in doubt for so long that a current node should get its requests.
    fn is_given_up(&self, now: Duration) -> bool {
        !self.is_current && now >= self.since + DOUBT_TIME
    }

    pub(super) fn can_write(&self, now: Duration) -> bool {
        self.not_writable_until <= now
    }
}

impl Routes {
    /// The routes of a node that holds everything, as all its peers do.
    pub(super) fn new(me: NodeId, directory: Arc<Directory>) -> Self {
        let (own, owners, links, released) = Default::default();
        Self {
            me,
            zone: None,
            own,
            owners,
            serving: Slots::ALL,
            paused: Slots::NONE,
            links,
            released,
            directory,
            asks_doubtful_node: false,
        }
    }

    /// This node has opened a link. [`Self::follow`] learns the slots of the peer before the next input.
    pub(crate) fn opened(&mut self, link: LinkId, peer: &Peer, now: Duration) {
        let route = Route {
            peer: peer.clone(),
            held: Held::of_ready(Slots::ALL),
            chosen: Slots::NONE,
            is_current: false,
            since: now,
            refused_at: None,
            not_writable_until: Duration::ZERO,
            unsent: Vec::new(),
        };
        self.links.insert(link, route);
    }

    /// Learns from `moving` which node serves which slots now. [`Self::drain`] must follow.
    ///
    /// A handover makes sure only that the nodes of the new owner have the last likes. The other old nodes hand over
    /// by themselves, so they may still serve the slots, and may lack those likes. Therefore the slots are *released*:
    /// questions avoid such nodes for as long as one handover may take. By then, this node has heard that the new nodes
    /// serve the slots, and it prefers them because they are the owners.
    pub(super) fn follow(&mut self, moving: &Moving, now: Duration) {
        let placement = &moving.placement;
        self.own.clone_from(&placement.shard);
        self.owners.clone_from(&placement.owners);
        let mut release = |shard: &Shard, slots: Slots| {
            if !slots.is_empty() {
                let (released, until) = self.released.entry(shard.clone()).or_default();
                *released |= slots;
                *until = now + HANDOVER_TIME_MAX;
            }
        };
        // Slots that were paused and are no longer served have been handed over.
        release(&self.own, self.paused - placement.serving);
        for (&link, route) in &mut self.links {
            let before = std::mem::replace(&mut route.held, moving.held_on(link));
            let handed_over = (route.chosen & before.paused) - route.held.serving;
            release(&route.peer.shard, handed_over);
            // This node's own copy may lack the last likes too, unless this node's shard is the new owner.
            release(&self.own, handed_over - placement.owned());
            // A node of the same shard will never hand its slots over to this node, so that choice would stay forever.
            if route.peer.shard == self.own {
                route.chosen -= placement.serving;
            }
        }
        self.serving = placement.serving;
        self.paused = placement.paused;
    }

    /// Whether a node has stopped serving slots that it is still chosen for.
    pub(super) fn is_draining(&self, link: LinkId) -> bool {
        self.links.get(&link).is_some_and(|route| !route.held.serving.includes(&route.chosen))
    }

    /// Ends the choice of a node for slots that it no longer serves. The choice stays while the node is still `asked` about
    /// a slot, because the node may serve the slot again when that question arrives.
    pub(super) fn drain(&mut self, asked: impl Fn(LinkId) -> Slots, now: Duration) {
        for (&link, route) in &mut self.links {
            if !route.held.serving.includes(&route.chosen) {
                route.chosen &= route.held.serving | asked(link);
            }
        }
        self.publish(now);
    }

    /// Ends the choice of a node that has refused a question. `note` records the reason, which lowers the node's rank.
    pub(super) fn give_up(&mut self, link: LinkId, now: Duration, note: impl FnOnce(&mut Route)) {
        if let Some(route) = self.links.get_mut(&link) {
            route.chosen = Slots::NONE;
            if route.is_current {
                route.since = now;
            }
            note(route);
            self.publish(now);
        }
    }

    /// Learns which nodes are current, and ends the choices for which there is a much better node now.
    pub(crate) fn review(&mut self, is_current: impl Fn(NodeId) -> bool, now: Duration) {
        let mut has_changed = false;
        for route in self.links.values_mut() {
            if route.is_current != is_current(route.peer.node) {
                (route.is_current, route.since) = (!route.is_current, now);
                has_changed = true;
            }
        }
        let is_second_best =
            |route: &Route| !route.is_current || self.distance(route) > Distance::default();
        let chosen = self.links.iter().filter(|(_, route)| !route.chosen.is_empty());
        let doubted = chosen.filter(|(_, route)| is_second_best(route));
        let doubted: Vec<_> = doubted.map(|(&link, _)| link).collect();
        for link in doubted {
            let slots = self.better_served_elsewhere(link, now);
            self.links.get_mut(&link).expect("it was just found").chosen -= slots;
            has_changed |= !slots.is_empty();
        }
        if has_changed {
            self.publish(now);
        }
    }

    /// The slots for which a node is chosen, but for which a new choice would find a much better node.
    fn better_served_elsewhere(&self, link: LinkId, now: Duration) -> Slots {
        let route = &self.links[&link];
        // Slots that are changing hands follow the handover.
        let mut left = (route.chosen & route.held.serving) - route.held.paused;
        let mut found = Slots::NONE;
        for (best, slots) in self.candidates(now) {
            let other = &self.links[&best];
            let is_nearer = self.distance(other) < self.distance(route);
            let is_steady = now >= other.since + ZONE_RETURN_TIME;
            let is_better = other.is_current && (route.is_given_up(now) || is_nearer && is_steady);
            if is_better && other.peer.shard == route.peer.shard {
                found |= left & slots;
            }
            left -= slots;
        }
        found
    }

    /// The distance of a node. O(links).
    fn distance(&self, Route { peer, .. }: &Route) -> Distance {
        let is_much_nearer = |other: &Route| {
            other.peer.round_trip + other.peer.round_trip / 2 + FAR_MARGIN < peer.round_trip
                && other.is_current
                && other.peer.shard == peer.shard
        };
        Distance {
            is_other_zone: self.zone.is_some() && peer.copies.zone != self.zone,
            is_far: peer.round_trip > FAR_MARGIN && self.links.values().any(is_much_nearer),
        }
    }

    /// Whether a node may have old likes of some slots, while another node that serves them is current.
    fn has_current_rival(&self, route: &Route, slots: &Slots, now: Duration) -> bool {
        let is_rival = |other: &Route| other.is_current && other.held.serving.includes(slots);
        route.is_given_up(now) && !slots.is_empty() && self.links.values().any(is_rival)
    }

    /// Forgets the released slots whose time is over. Returns whether there were any.
    pub(super) fn expire(&mut self, now: Duration) -> bool {
        let has_expired = self.next_deadline().is_some_and(|until| until <= now);
        if has_expired {
            self.released.retain(|_, &mut (_, until)| now < until);
            self.publish(now);
        }
        has_expired
    }

    pub(super) fn next_deadline(&self) -> Option<Duration> {
        self.released.values().map(|&(_, until)| until).min()
    }

    /// Writes to the directory which slots request threads may use here, and which shards answer for the others.
    pub(super) fn publish(&mut self, now: Duration) {
        let mut parts = Vec::new();
        let mut here = Slots::NONE;
        self.asks_doubtful_node = false;
        for (way, mut slots) in self.plan(Slots::ALL, now) {
            match way {
                Way::Here => here = slots,
                Way::Link(link) => {
                    let route = &self.links[&link];
                    self.asks_doubtful_node |= !route.is_current;
                    parts.push((route.peer.shard.clone(), slots));
                }
                // No node answers for these slots at present. Errors and cursors still need the name of a shard, so
                // the slots count for the shard that has just released them, or else for their owner.
                Way::Nowhere => {
                    let released = self.released.iter().map(|(shard, &(slots, _))| (shard, slots));
                    for (shard, of_shard) in released.chain(self.owners.iter()) {
                        parts.push((shard.clone(), slots & of_shard));
                        slots -= of_shard;
                    }
                }
            }
        }
        parts.push((self.own.clone(), here));
        self.directory.publish(here - self.paused, Shards::of_parts(parts));
    }

    /// Where the questions for some slots would go now. Each slot is in exactly one part of the result. O(links).
    pub(super) fn plan(&self, slots: Slots, now: Duration) -> Vec<(Way, Slots)> {
        let mut plan = Plan { parts: Vec::new(), left: slots };
        // 1. Earlier choices stay.
        for (&link, route) in &self.links {
            plan.offer(Way::Link(link), route.chosen);
        }
        // 2. This node answers for what it serves.
        plan.offer(Way::Here, self.serving - self.avoided_at(&self.own));
        // 3. The best other node gets each remaining slot. Ranking the nodes costs most, and is seldom needed.
        if !plan.left.is_empty() {
            for (link, slots) in self.candidates(now) {
                plan.offer(Way::Link(link), slots);
            }
        }
        // 4. No linked node serves the rest.
        plan.offer(Way::Nowhere, Slots::ALL);
        plan.parts
    }

    /// The link that was chosen for a slot, unless the slot is changing hands.
    pub(crate) fn settled_link(&self, slot: &Slots) -> Option<LinkId> {
        let (&link, _) = self.links.iter().find(|(_, route)| route.chosen.includes(slot))?;
        Some(link).filter(|&link| !self.must_wait(Way::Link(link), slot))
    }

    /// Where a question goes now, and which of its slots are answered there. These include its first slot.
    pub(super) fn way_of(&self, question: &Question, now: Duration) -> (Way, Slots) {
        let all = *question.slots;
        let serves_all = |route: &Route| route.held.serving.includes(&all);
        let (None, Some(first)) = (question.node, all.iter().next()) else {
            // The question is for one node. If there are two links to that node, the later link is the live one.
            let mut links = self.links.iter();
            let found = links
                .rfind(|(_, route)| Some(route.peer.node) == question.node && serves_all(route));
            // A consumer of the change feed must not follow a node that gets no likes. The consumer changes to
            // another node after the timeout in its parameter `patience`.
            let found = found.filter(|(_, route)| !self.has_current_rival(route, &all, now));
            return (found.map_or(Way::Nowhere, |(&link, _)| Way::Link(link)), all);
        };
        let mut plan = self.plan(all, now).into_iter();
        match plan.find(|(_, slots)| slots.contains(first)).expect("each slot has a way") {
            // The slots of a shard may be chosen at several of its nodes, but this question can't be answered in parts.
            (Way::Link(link), _) if question.is_whole && serves_all(&self.links[&link]) => {
                (Way::Link(link), all)
            }
            part => part,
        }
    }

    fn avoided_at(&self, shard: &Shard) -> Slots {
        self.released.get(shard).map_or(Slots::NONE, |&(slots, _)| slots)
    }

    /// The slots that each node could answer for, with the best nodes first.
    fn candidates(&self, now: Duration) -> Vec<(LinkId, Slots)> {
        let salt = self.me.0;
        mistake!("a node asks another one each time" => let salt = salt ^ now.as_nanos() as u64);
        let mut ranked = Vec::new();
        for (&link, route @ Route { peer, held, .. }) in &self.links {
            let slots = held.serving - self.avoided_at(&peer.shard);
            let owned = slots & self.owners.slots(&peer.shard);
            let distance = self.distance(route);
            for (is_owner, slots) in [(true, owned), (false, slots - owned)] {
                let rank = Rank {
                    refused_at: route.recent_refusal(now),
                    is_not_ready: !held.is_ready,
                    cannot_write: !route.can_write(now),
                    is_doubtful: !route.is_current,
                    is_same_shard: peer.shard == self.own,
                    is_not_owner: !is_owner,
                    distance,
                    hash: salted(peer.node.0, salt),
                };
                ranked.push((rank, link, slots));
            }
        }
        ranked.sort_by_key(|&(rank, ..)| rank);
        ranked.into_iter().map(|(_, link, slots)| (link, slots)).collect()
    }

    /// The best link to another current node of the same shard as `link`, which can answer for all these slots at once. The
    /// links in `unable` are left out.
    pub(super) fn stand_in(
        &self,
        link: LinkId,
        slots: &Slots,
        unable: &[LinkId],
        now: Duration,
    ) -> Option<LinkId> {
        let shard = &self.links.get(&link)?.peer.shard;
        let suits = |other: &LinkId| {
            let route = &self.links[other];
            route.peer.shard == *shard
                && route.is_current
                && route.held.serving.includes(slots)
                && route.recent_refusal(now).is_none()
                && !self.must_wait(Way::Link(*other), slots)
                && !unable.contains(other)
        };
        self.candidates(now).into_iter().map(|(other, _)| other).find(suits)
    }

    /// Whether questions that go this way wait at present, because some of their slots are being handed over.
    pub(super) fn must_wait(&self, way: Way, slots: &Slots) -> bool {
        match way {
            Way::Here => self.paused.intersects(slots),
            Way::Link(link) => {
                let Route { held, chosen, .. } = &self.links[&link];
                // The node has stopped serving these slots, but has not answered all earlier questions about them.
                let draining = *chosen - held.serving;
                (held.paused | draining).intersects(slots)
            }
            Way::Nowhere => self.released.values().any(|(released, _)| released.intersects(slots)),
        }
    }

    /// A question about these slots goes to a link. That chooses the node, for all slots that the plan gives it.
    pub(super) fn choose(&mut self, link: LinkId, slots: &Slots, now: Duration) {
        mistake!("a node asks another one each time" => self.links.values_mut().for_each(|route| route.chosen = Slots::NONE));
        if !self.links[&link].chosen.includes(slots) {
            let planned =
                self.plan(Slots::ALL, now).into_iter().find(|(way, _)| *way == Way::Link(link));
            let route = self.links.get_mut(&link).expect("only open links are chosen");
            route.chosen = planned.map_or(route.chosen, |(_, slots)| slots);
            self.publish(now);
        }
    }

    /// The other node that the questions for a slot go to at present.
    pub(crate) fn chosen_node(&self, slot: usize) -> Option<NodeId> {
        self.links.values().find(|route| route.chosen.contains(slot)).map(|route| route.peer.node)
    }
}
