//! Moving: slots change their shard while clients go on, without a coordinator and without consensus.
//!
//! An operator raises the [shard map](crate::cluster::shard::map), and each node works towards it. To keep a slot is always safe.
//!
//! | owned | served | state | next |
//! |:-:|:-:|---|---|
//! | yes | yes | held | the map gives it away: outgoing |
//! | yes | no | incoming | a node that serves it has covered it: held |
//! | no | yes | outgoing | the nodes of the owner serve it, and it is handed over: orphaned |
//! | no | no | orphaned, if there are entries | enough nodes of the owner have confirmed it: dropped |
//!
//! One conversation fills the nodes that lack a slot, and relieves those that should not have it. X has entries of a slot that
//! the shard of O owns:
//!
//! ```text
//! X ── Offer {digests} ──────> O    from now on X relays each change of these slots to O
//! X <── Equal {slots} ──────── O
//! X ── CoverSlots, entries ──> O    a repair of the others, in one direction
//! X ── Covered {served} ─────> O    O has acknowledged all of it; O begins to serve what X serves
//! X <── Confirm ────────────── O    synced, and saved under the same map
//! ```
//!
//! | module | what it does |
//! |---|---|
//! | [`placement`] | the map and the served slots, in memory and on disk |
//! | `giving`, `taking` | the two sides of the conversation |
//! | `handover` | X stops serving, and no client notices |
//! | `dropping` | X forgets a slot |
//! | `starting` | a node that was away or is new finds out what it may serve |
//! | [`message`], [`status`] | what nodes say, and what operators see |

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_state::lattice::Lattice;
use likewise_state::mistake;
use likewise_state::slot::Slots;
use likewise_state::state::State;

use crate::cluster::member::{Direction, LinkId, NodeId};
use crate::cluster::shard::map::ShardMap;
use crate::cluster::shard::{OwnShard, Shard};
use crate::limits::{MOVE_RETRY_INTERVAL, MOVE_STEP_INTERVAL};
use crate::message::Message;
use crate::message::moving::{Held, MoveMessage};
use crate::output::{BatchId, Save};
use crate::replication::Replication;
use crate::replication::peers::Peers;
use crate::replication::peers::spreading::Wanted;

pub mod placement;
mod giving;
mod taking;
mod handover;
mod dropping;
mod starting;
pub mod status;

use dropping::Dropping;
use giving::Gift;
use handover::Handover;
use placement::{Placement, Saved};
use starting::Starting;
use taking::Taking;

/// Why a link is closed if the peer can't be told which slots this node serves.
pub const CANNOT_MOVE: &str = "the peer has voters, so it can't be in a cluster whose shards change; restart it without --voters";

/// Why a link is closed if the peer is of a cluster with other first shards.
const OTHER_CLUSTER: &str =
    "its shards did not begin as those of this node; start both with the same --shards";

/// One node's part in moving slots.
pub(crate) struct Moving {
    pub(crate) placement: Placement,
    /// The peer on each link.
    heard: BTreeMap<LinkId, Heard>,
    /// The hash of the map and the slots that this node has told last. `None` while nobody has to be told.
    told: Option<(u64, Held)>,
    /// The conversations in which this node is X, and how many requests they have made.
    gifts: BTreeMap<NodeId, Gift>,
    requests: u64,
    taking: Taking,
    handover: Handover,
    dropping: Dropping,
    /// `None` once the node has started.
    starting: Option<Starting>,
    /// When to look for something to do.
    next_look: Duration,
    /// Set when the map or a node's slots change, until the routes are updated.
    has_changed: bool,
}

/// What this node knows of the peer on a link.
struct Heard {
    node: NodeId,
    shard: Shard,
    /// The hash of its map, once it has told it.
    map: Option<u64>,
    /// What it has told. Until a map changes, its settings tell that.
    held: Held,
    /// Whether it is told what this node holds.
    is_told: bool,
}

impl Moving {
    pub(crate) fn new(own: &OwnShard, saved: Option<Saved>) -> Self {
        let placement = Placement::new(own, saved);
        Self {
            starting: placement.needs_telling().then(|| Starting::new(placement.serving)),
            told: placement.needs_telling().then(Default::default),
            placement,
            heard: BTreeMap::new(),
            gifts: BTreeMap::new(),
            requests: 0,
            taking: Taking::default(),
            handover: Handover::default(),
            dropping: Dropping::default(),
            next_look: Duration::ZERO,
            has_changed: true,
        }
    }

    /// What the peer on a link holds.
    pub(crate) fn held_on(&self, link: LinkId) -> Held {
        self.heard.get(&link).map(|heard| heard.held).unwrap_or_default()
    }

    /// The peers on the links that this node has opened.
    fn receivers<'a>(&'a self, peers: &'a Peers) -> impl Iterator<Item = (LinkId, &'a Heard)> {
        peers.receivers.values().filter_map(|it| Some((it.link, self.heard.get(&it.link)?)))
    }

    /// The map has changed, or what a node holds.
    const fn changed(&mut self) {
        self.has_changed = true;
        self.next_look = Duration::ZERO;
    }

    pub(crate) fn link_opened(&mut self, link: LinkId, replication: &mut Replication) {
        let Some(known) = replication.peers.links.get(&link) else { return };
        let (node, shard) = (known.peer.node, known.peer.shard.clone());
        let held = match self.placement.needs_telling() {
            true => Held::default(),
            false => Held::of_ready(self.placement.owners.slots(&shard)),
        };
        self.heard.insert(link, Heard { node, shard, map: None, held, is_told: false });
        self.changed();
    }

    pub(crate) fn link_closed(&mut self, link: LinkId) {
        mistake!("the assignment looks at who is alive" => if let Some(gone) = self.heard.get(&link) {
            self.placement.owners = self.placement.map().clone().closed(&gone.shard).owners();
            self.placement.changes += 1;
        });
        self.heard.remove(&link);
        self.taking.link_closed(link);
        self.changed();
    }

    /// Merges the map of an operator or of a peer. All that was said under the old one is void.
    pub(crate) fn merge(&mut self, map: &ShardMap, replication: &mut Replication) {
        if !self.placement.map().clone().merge(map).0 {
            return;
        }
        if !self.placement.needs_telling() && !replication.peers.readiness.has_caught_up() {
            self.start_over(&replication.peers);
        }
        self.placement.merge(map);
        self.told.get_or_insert_default();
        self.taking.covered.clear();
        if !mistake!("a confirmation counts under another map") {
            self.gifts.clear();
        }
        self.dropping.remainder = None;
        self.changed();
    }

    pub(crate) fn received(
        &mut self,
        link: LinkId,
        message: MoveMessage,
        replication: &mut Replication,
    ) {
        let Some(direction) = replication.peers.links.get(&link).map(|it| it.direction) else {
            return;
        };
        match (direction, message) {
            (_, MoveMessage::Holding { map, held }) => self.holding(link, &map, held, replication),
            (Direction::Incoming, MoveMessage::Offer { number, map, slots, digests, floors }) => {
                let reply = self.offered(
                    link,
                    (number, map),
                    (slots, &digests, floors),
                    &replication.peers,
                );
                send(&mut replication.peers, link, reply);
            }
            (Direction::Incoming, MoveMessage::Covered { number, map, served }) => {
                self.covered(link, (number, map), served, &mut replication.peers);
            }
            (Direction::Outgoing, reply) => self.replied(link, &reply, &mut replication.peers),
            (Direction::Incoming, reply) => {
                replication.peers.close(link, format!("{} in the wrong direction", reply.name()));
            }
        }
    }

    fn holding(&mut self, link: LinkId, map: &ShardMap, held: Held, replication: &mut Replication) {
        if self.placement.first.as_ref().is_some_and(|first| !map.follows(first)) {
            return replication.peers.close(link, OTHER_CLUSTER.to_owned());
        }
        self.merge(map, replication);
        let Some(heard) = self.heard.get_mut(&link) else { return };
        (heard.map, heard.held) = (Some(map.hash()), held);
        self.told.get_or_insert_default();
        self.changed();
    }

    pub(crate) const fn has_unsaved(&self) -> bool {
        self.placement.has_unsaved
    }

    /// What to write to the file with this batch.
    pub(crate) fn save(&mut self, batch: BatchId, state: &State) -> Save {
        self.taking.saving();
        self.placement.save(batch, state)
    }

    #[inline]
    pub(crate) fn persisted(&mut self, batch: BatchId, replication: &mut Replication) {
        if self.placement.persisted(batch) {
            self.changed();
            // The peer must know what this node serves by the time of the confirmation.
            self.tell(&mut replication.peers);
            self.confirm(&mut replication.peers);
        }
    }

    /// Does what is due. If it returns true, requests must follow the slots, and then it must be called again.
    #[inline]
    pub(crate) fn advance(&mut self, replication: &mut Replication) -> bool {
        (self.told.is_some() || self.has_changed) && self.step(replication)
    }

    fn step(&mut self, replication: &mut Replication) -> bool {
        if !self.has_changed {
            self.work(replication);
        }
        self.tell(&mut replication.peers);
        let has_changed = std::mem::take(&mut self.has_changed);
        if has_changed {
            self.adapt_replication(&mut replication.peers);
        }
        has_changed
    }

    fn work(&mut self, replication: &mut Replication) {
        let now = replication.now();
        let is_due = now >= self.next_look;
        if is_due || self.starting.is_some() {
            self.start(&mut replication.peers);
        }
        self.end_lapsed_gifts(&replication.peers);
        if is_due {
            self.begin_gifts(&mut replication.peers);
            self.adopt_abandoned(&replication.peers);
            let is_busy = !self.gifts.is_empty();
            self.next_look = now + if is_busy { MOVE_STEP_INTERVAL } else { MOVE_RETRY_INTERVAL };
        }
        self.advance_gifts(is_due, replication);
        self.advance_handover(is_due, replication);
        self.advance_dropping(is_due, &replication.peers);
    }

    /// Tells the peers what this node holds, if that has changed or they have not heard it.
    fn tell(&mut self, peers: &mut Peers) {
        let orphans = self.told.is_some().then(|| self.stranded(&peers.state));
        let (Some(told), Some(orphans)) = (&mut self.told, orphans) else { return };
        let (map, hash) = self.placement.told_map();
        let held = Held {
            serving: self.placement.serving,
            paused: self.placement.paused,
            orphans,
            is_ready: peers.readiness.has_caught_up() && self.starting.is_none(),
            is_stalled: peers.readiness.is_stalled(),
        };
        // Dropping changes the orphans a thousand times. That some are left says enough.
        let is_dropping =
            self.dropping.next_step.is_some() && told.1.orphans.includes(&held.orphans);
        let held = if is_dropping { Held { orphans: told.1.orphans, ..held } } else { held };
        let is_news = std::mem::replace(told, (hash, held)) != (hash, held);
        if !is_news && !self.has_changed {
            return;
        }
        let tells_all = self.placement.needs_telling();
        for (&link, heard) in self.heard.iter_mut().filter(|it| tells_all || it.1.map.is_some()) {
            if std::mem::replace(&mut heard.is_told, true) && !is_news {
                continue;
            }
            match peers.links.get(&link).is_some_and(|it| it.peer.can_move) {
                true => send(peers, link, MoveMessage::Holding { map: map.clone(), held }),
                false => peers.close(link, CANNOT_MOVE.to_owned()),
            }
        }
    }

    /// Makes links compare what both sides serve, and sends changes to those who own or serve their slots.
    fn adapt_replication(&self, peers: &mut Peers) {
        let placement = &self.placement;
        for (&link, heard) in &self.heard {
            let (ours, theirs) = (placement.serving, heard.held.serving);
            peers.set_slots(link, ours, theirs, ours.includes(&(theirs & placement.owned())));
            if peers.is_sending_on(link) {
                self.adapt_outbox(heard, peers);
            }
        }
    }

    fn adapt_outbox(&self, heard: &Heard, peers: &mut Peers) {
        let (ours, theirs) = (self.placement.serving, heard.held.serving);
        let is_saved = self.placement.saved_hash().is_some();
        let own =
            if is_saved { self.placement.owners.slots(&heard.shard) | theirs } else { theirs };
        mistake!("replication follows the map only" => let own = self.placement.owners.slots(&heard.shard));
        let relayed = self.gifts.get(&heard.node).map_or(Slots::NONE, |gift| gift.slots);
        let is_apart = heard.shard != self.placement.shard && !ours.intersects(&theirs);
        let user_floors = !is_apart || theirs.is_empty() || !relayed.is_empty();
        peers.set_wanted(heard.node, Wanted { own, relayed, user_floors, is_apart });
    }

    /// When [`Self::advance`] has something to do, if nothing else happens before.
    #[inline]
    pub(crate) fn next_deadline(&self) -> Option<Duration> {
        self.told.as_ref()?;
        Some(self.dropping.next_step.unwrap_or(Duration::MAX).min(self.next_look))
    }
}

fn send(peers: &mut Peers, link: LinkId, message: MoveMessage) {
    peers.send(link, &Message::Moving(Box::new(message)));
}
