//! Which node answers for each slot, for the clients of this one.
//!
//! The first question for a slot chooses a node that serves it: this one, or else one of another shard, the owner first, by a
//! hash of both ids, which spreads the load. The choice stays as long as it can, even if this node begins to serve the slot: the
//! chosen one may have shown a like that has not arrived here yet.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use likewise_state::mistake;
use likewise_state::sketch::salted;
use likewise_state::slot::Slots;

use crate::cluster::directory::Directory;
use crate::cluster::member::{LinkId, NodeId, Peer};
use crate::cluster::shard::{Shard, Shards};
use crate::limits::{HANDOVER_TIME_MAX, NOT_READY_TIME};
use crate::message::moving::Held;
use crate::shards::moving::Moving;

/// The routes of one node.
pub(crate) struct Routes {
    me: NodeId,
    pub(super) own: Shard,
    owners: Shards,
    /// The slots that this node has chosen itself for, and those that it is handing over.
    here: Slots,
    paused: Slots,
    /// The links that this node has opened.
    pub(super) links: BTreeMap<LinkId, Route>,
    /// Slots that were just handed over, by the shards whose nodes may lack their last likes. Until then they avoid these nodes.
    released: BTreeMap<Shard, (Slots, Duration)>,
    pub(super) directory: Arc<Directory>,
}

/// A link to another node.
pub(super) struct Route {
    pub(super) peer: Peer,
    pub(super) held: Held,
    /// The slots that it was chosen for.
    chosen: Slots,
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

impl Route {
    /// When the node replied that it is not ready, if that was within [`NOT_READY_TIME`].
    pub(super) fn recent_refusal(&self, now: Duration) -> Option<Duration> {
        self.refused_at.filter(|&at| now < at + NOT_READY_TIME)
    }

    pub(super) fn can_write(&self, now: Duration) -> bool {
        self.not_writable_until <= now
    }
}

impl Routes {
    /// Those of a node that holds everything, as all its peers do.
    pub(super) fn new(me: NodeId, directory: Arc<Directory>) -> Self {
        let (own, owners, links, released) = Default::default();
        Self { me, own, owners, here: Slots::ALL, paused: Slots::NONE, links, released, directory }
    }

    /// This node has opened a link.
    pub(crate) fn opened(&mut self, link: LinkId, peer: &Peer) {
        let route = Route {
            peer: peer.clone(),
            held: Held::of_ready(Slots::ALL),
            chosen: Slots::NONE,
            refused_at: None,
            not_writable_until: Duration::ZERO,
            unsent: Vec::new(),
        };
        self.links.insert(link, route);
    }

    /// Takes over who serves what. [`Self::drain`] must follow.
    pub(super) fn follow(&mut self, moving: &Moving, now: Duration) {
        let placement = &moving.placement;
        self.own.clone_from(&placement.shard);
        self.owners.clone_from(&placement.owners);
        let mut release = |shard: &Shard, slots: Slots| {
            if !slots.is_empty() {
                let known = self.released.entry(shard.clone()).or_default();
                *known = (known.0 | slots, now + HANDOVER_TIME_MAX);
            }
        };
        release(&self.own, self.paused - placement.serving);
        for (&link, route) in &mut self.links {
            let before = std::mem::replace(&mut route.held, moving.held_on(link));
            let handed_over = (route.chosen & before.paused) - route.held.serving;
            release(&route.peer.shard, handed_over);
            // It has waited only for the nodes of their owner.
            release(&self.own, handed_over - placement.owned());
            // Nodes of one shard hand nothing over to each other.
            if route.peer.shard == self.own {
                route.chosen -= placement.serving;
            }
        }
        (self.here, self.paused) = (placement.serving, placement.paused);
    }

    /// Whether a node has stopped serving slots that it is still chosen for.
    pub(super) fn is_draining(&self, link: LinkId) -> bool {
        self.links.get(&link).is_some_and(|it| !it.held.serving.includes(&it.chosen))
    }

    /// Chooses anew for such slots, unless the node is still `asked` about them: it may serve them again when the question arrives.
    pub(super) fn drain(&mut self, asked: impl Fn(LinkId) -> Slots, now: Duration) {
        for (&link, route) in &mut self.links {
            if !route.held.serving.includes(&route.chosen) {
                route.chosen &= route.held.serving | asked(link);
            }
        }
        self.publish(now);
    }

    /// Notes a doubt about a node, and chooses anew for its slots.
    pub(super) fn give_up(&mut self, link: LinkId, now: Duration, note: impl FnOnce(&mut Route)) {
        if let Some(route) = self.links.get_mut(&link) {
            route.chosen = Slots::NONE;
            note(route);
            self.publish(now);
        }
    }

    /// Ends the time of slots that were released. Returns whether there were any.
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

    /// Tells the threads of clients.
    pub(super) fn publish(&self, now: Duration) {
        let (mut parts, mut here) = (Vec::new(), Slots::NONE);
        for (way, mut slots) in self.plan(Slots::ALL, now) {
            match way {
                Way::Here => here = slots,
                Way::Link(link) => parts.push((self.links[&link].peer.shard.clone(), slots)),
                Way::Nowhere => {
                    let released = self.released.iter().map(|(shard, it)| (shard, it.0));
                    for (shard, all) in released.chain(self.owners.iter()) {
                        parts.push((shard.clone(), slots & all));
                        slots -= all;
                    }
                }
            }
        }
        parts.push((self.own.clone(), here));
        self.directory.publish(here - self.paused, Shards::of_parts(parts));
    }

    /// Where the questions for some slots would go now. O(links).
    pub(super) fn plan(&self, mut left: Slots, now: Duration) -> Vec<(Way, Slots)> {
        let mut plan: Vec<(Way, Slots)> = Vec::new();
        let here = self.here - self.avoided_at(&self.own);
        // Returns whether any slots are left.
        let mut give = |way, offered: Slots| {
            let slots = left & offered;
            left -= slots;
            match plan.iter_mut().find(|(known, _)| *known == way) {
                Some((_, known)) => *known |= slots,
                None => plan.extend((!slots.is_empty()).then_some((way, slots))),
            }
            !left.is_empty()
        };
        let _ = self.links.iter().all(|(&link, route)| give(Way::Link(link), route.chosen))
            && give(Way::Here, here)
            && self.candidates(now).into_iter().all(|(link, slots)| give(Way::Link(link), slots))
            && give(Way::Nowhere, Slots::ALL);
        plan
    }

    fn avoided_at(&self, shard: &Shard) -> Slots {
        self.released.get(shard).map_or(Slots::NONE, |&(slots, _)| slots)
    }

    /// What each node could answer for, those first that are most likely to: without a refusal, or else with the oldest.
    fn candidates(&self, now: Duration) -> Vec<(LinkId, Slots)> {
        let salt = self.me.0;
        mistake!("a node asks another one each time" => let salt = salt ^ now.as_nanos() as u64);
        let mut ranked = Vec::new();
        for (&link, route @ Route { peer, held, .. }) in &self.links {
            let slots = held.serving - self.avoided_at(&peer.shard);
            let owned = slots & self.owners.slots(&peer.shard);
            let doubts = (route.recent_refusal(now), !held.is_ready, !route.can_write(now));
            // A node of this shard would hand nothing over when this one begins to serve, so a count could go back.
            let is_near = peer.shard == self.own;
            let rank = |is_owner: bool| (doubts, is_near, !is_owner, salted(peer.node.0, salt));
            ranked.extend([(rank(true), link, owned), (rank(false), link, slots - owned)]);
        }
        ranked.sort_by_key(|&(rank, ..)| rank);
        ranked.into_iter().map(|(_, link, slots)| (link, slots)).collect()
    }

    /// Whether questions that go this way wait at present, because some of their slots are being handed over.
    pub(super) fn must_wait(&self, way: Way, slots: &Slots) -> bool {
        match way {
            Way::Here => self.paused.intersects(slots),
            Way::Link(link) => {
                let Route { held, chosen, .. } = &self.links[&link];
                (held.paused | (*chosen - held.serving)).intersects(slots)
            }
            Way::Nowhere => self.released.values().any(|(released, _)| released.intersects(slots)),
        }
    }

    /// A question about these slots goes to a link. From now on all go there that would at present.
    pub(super) fn choose(&mut self, link: LinkId, slots: &Slots, now: Duration) {
        mistake!("a node asks another one each time" => self.links.values_mut().for_each(|it| it.chosen = Slots::NONE));
        if !self.links[&link].chosen.includes(slots) {
            let planned = self.plan(Slots::ALL, now).into_iter().find(|it| it.0 == Way::Link(link));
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
