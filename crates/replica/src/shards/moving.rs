//! Moving: slots change their shard while clients go on, without a coordinator and without consensus.
//!
//! An operator opens or closes a shard at any node, which changes the [shard map](crate::cluster::shard::map). A map
//! only grows: each change makes a *greater* map, and two maps merge into one that has the changes of both. The nodes
//! tell each other the new map, and each node works towards it. Every node computes the owners of the slots from the
//! map alone, so nodes with the same map agree on which slots must move. Keeping a slot is always safe, so a node that
//! is in doubt keeps its slots and waits.
//!
//! A node *owns* a slot if the map gives the slot to the node's shard. A node *serves* a slot if the node has all likes of
//! the slot and answers requests for it. A move is over when every node serves exactly the slots that it owns, and has
//! dropped the others. At one node, a slot is in one of four states:
//!
//! | owned | served | state | next |
//! |:-:|:-:|---|---|
//! | yes | yes | held | outgoing, when the map gives the slot away |
//! | yes | no | incoming | held, when a node that serves the slot has sent all of it |
//! | no | yes | outgoing | orphaned, when the nodes of the owner serve the slot and this node has handed it over |
//! | no | no | orphaned, if there are entries | dropped, when enough nodes of the owner have confirmed their copy |
//!
//! Operators see these four names. A node reports its slots of all states to its peers, in the message `Holding`.
//!
//! Slots move in conversations between two nodes, the *migrations*. The *source* of a migration has entries of a slot,
//! and the shard of the *destination* owns that slot. Entries travel as in normal replication: they wait in the
//! source's *outbox* for the destination, and the destination acknowledges them. Normally a node sends only the changes
//! of its own clients. A source also *relays*: it sends the changes that it gets from other nodes too.
//!
//! ```text
//! source <── Holding ─────────────> destination   on every link, after each change: the sender's map and served slots
//! source ── Offer {digests} ──────> destination   from now on the source relays each change of these slots
//! source <── Equal {slots} ──────── destination   the destination has these slots already
//! source ── PushSlots, entries ───> destination   a repair of the other slots, in one direction: a *push repair*
//! source ── Delivered {served} ───> destination   the destination has all entries so far, and may serve the slots
//! source <── Confirm ────────────── destination   the destination has them on disk, and serves the slots
//!              the handover: the source stops serving the slots
//! source ── Delivered ────────────> destination   the destination has all entries so far, including the last changes
//! source <── Confirm ────────────── destination   those are on disk too; this reply counts towards dropping the slots
//! ```
//!
//! **Every old node has a migration for every new node**, and hands over and drops by itself. A destination accepts the
//! entries from one source at a time, so later sources usually find the slots equal. For a while, nodes of both shards
//! serve a slot, take writes for it, and replicate those writes to each other. At one source, a slot goes through these
//! steps:
//!
//! 1. **Send** (`source`, `destination`). The source sends the slot to each destination, and then `Delivered`. A
//!    destination that does not serve the slot yet syncs its journal, saves its map and its served slots (its
//!    *placement*), and begins to serve the slot.
//! 2. **Hand over** (`handover`). When the `Holding` of every destination names the slot, the source stops serving it.
//!    Requests for the slot wait meanwhile, and then go to the destinations. The source does not wait for a node that
//!    is down or has no room, if enough other destinations are left.
//! 3. **Confirm** (`source`, `destination`). The slot is now an *orphan*: the source takes no more requests for it. The
//!    source notes the slot's digest, and sends `Delivered` a second time. Only the `Confirm` for an orphan counts
//!    towards dropping, because the slot still took writes after the first `Confirm`. If a late entry of another old
//!    node changes the digest, the source needs new confirmations.
//! 4. **Drop** (`dropping`). When as many destinations have confirmed as the map demands for their shard, the source
//!    removes the slot's entries.
//!
//! No node directs these steps. The replica calls `Moving::advance` after each input, and that function takes whichever
//! step is possible. So a move goes on after any crash or lost link: the migration starts over, and finds most slots equal.
//!
//! | module | what it does |
//! |---|---|
//! | [`placement`] | the map and the served slots, in memory and on disk |
//! | `source`, `destination` | the two sides of a migration |
//! | `handover` | the source stops serving; requests wait for a moment |
//! | `confirming` | the voters of the new shard take the place of the old ones |
//! | `lost_shards` | a shard whose voters have all returned empty waits for the operator |
//! | `dropping` | the source forgets a slot |
//! | `starting` | a node that was away or is new finds out what it may serve |
//! | [`status`] | what operators see |
//!
//! [`crate::message::moving`] has the messages, and `forwarding::routes` shows how requests follow the slots.

use std::collections::{BTreeMap, BTreeSet};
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
use crate::message::moving::{Held, MoveMessage, SeenVoters};
use crate::output::{BatchId, Save};
use crate::replication::Replication;
use crate::replication::health::HealthMonitor;
use crate::replication::health::doubts::Serving;
use crate::replication::peers::Peers;
use crate::replication::peers::receivers::spreading::WantedSlots;
use crate::replication::runtime::Runtime;

pub mod placement;
mod source;
mod destination;
mod handover;
mod confirming;
mod lost_shards;
mod dropping;
mod starting;
pub mod status;

use destination::{Destination, Offer};
use dropping::Dropping;
use handover::Handover;
use placement::{Placement, Saved};
use source::Migration;
use starting::Starting;

/// Why a link is closed if the peer is of a cluster with other first shards.
const OTHER_CLUSTER: &str =
    "its shards did not begin as those of this node; start both with the same --shards";

/// One node's part in moving slots.
pub(crate) struct Moving {
    pub(crate) placement: Placement,
    /// What the peer on each link holds.
    peer_placements: BTreeMap<LinkId, PeerPlacement>,
    /// The slots that the nodes of each other shard may still serve.
    served_by_shards: BTreeMap<Shard, Slots>,
    /// `Some` once this node takes part in moving. The value is the last `Holding` that the node has sent: the hash of
    /// its map, and its slots. Before the first `Holding`, the value is empty.
    ///
    /// `None` in a cluster that has never had a move. There, the slots of each node follow from its `--shard` and
    /// `--shards`, and [`Self::advance`] is idle.
    last_holding: Option<(u64, Held)>,
    /// The `Confirming` that has preceded that `Holding`.
    last_confirming: Option<MoveMessage>,
    /// The conversations in which this node is the source, by their destinations.
    migrations: BTreeMap<NodeId, Migration>,
    /// How many requests the migrations have made. Each request has its own number.
    requests: u64,
    as_destination: Destination,
    handover: Handover,
    dropping: Dropping,
    /// `None` once the node has started.
    starting: Option<Starting>,
    /// When to look for new work: migrations to begin, slots to hand over, and orphans to drop.
    next_poll: Duration,
    /// Set when the map or a node's slots change, until replication and the routes of requests have been adapted.
    has_changed: bool,
    /// How often the table of voters had changed when this node last looked.
    seen_voters: u64,
}

/// What this node knows of the peer on a link.
struct PeerPlacement {
    node: NodeId,
    shard: Shard,
    /// The hash of the peer's map, once the peer has told it.
    map: Option<u64>,
    /// What the peer holds. Until the first move, this follows from the peer's shard.
    held: Held,
    /// Whether this node has sent a `Holding` on this link.
    is_told: bool,
    /// The slots that the peer has handed over to this node as a voter, under the present map.
    handed_over: Slots,
    /// The content of the peer's `Predecessors`, once that message has come.
    predecessors: Option<Option<SeenVoters>>,
}

/// A request of a source: its number, and the hash of the map under which the source has made it.
#[derive(Clone, Copy)]
struct MigrationRequest {
    number: u64,
    map: u64,
}

impl Moving {
    pub(crate) fn new(own: &OwnShard, saved: Option<Saved>, has_voters: bool) -> Self {
        let placement = Placement::new(own, saved, has_voters);
        // If the settings no longer determine the slots, this node must tell its slots to the peers. It must also
        // hear theirs before it is ready, because its own slots may have moved while it was down.
        Self {
            starting: placement.needs_telling().then(|| Starting::new(placement.serving)),
            last_holding: placement.needs_telling().then(Default::default),
            last_confirming: None,
            placement,
            peer_placements: BTreeMap::new(),
            served_by_shards: BTreeMap::new(),
            migrations: BTreeMap::new(),
            requests: 0,
            as_destination: Destination::default(),
            handover: Handover::default(),
            dropping: Dropping::default(),
            next_poll: Duration::ZERO,
            has_changed: true,
            seen_voters: 0,
        }
    }

    /// What the peer on a link holds.
    pub(crate) fn held_on(&self, link: LinkId) -> Held {
        self.peer_placements.get(&link).map(|peer| peer.held).unwrap_or_default()
    }

    /// The peers that this node can send entries to. Entries travel only on the links that the sender has opened.
    fn receivers<'a>(
        &'a self,
        peers: &'a Peers,
    ) -> impl Iterator<Item = (LinkId, &'a PeerPlacement)> {
        let links = peers.receivers.by_node.values().map(|receiver| receiver.link);
        links.filter_map(|link| Some((link, self.peer_placements.get(&link)?)))
    }

    /// Notes that the map has changed, or the slots of this node or of a peer. That may make a new step possible.
    const fn changed(&mut self) {
        self.has_changed = true;
        self.next_poll = Duration::ZERO;
    }

    pub(crate) fn link_opened(&mut self, link: LinkId, replication: &mut Replication) {
        let Some(known) = replication.peers.links.get(&link) else { return };
        let node = known.peer.node;
        let shard = known.peer.shard.clone();
        // Once the map has changed, a peer counts as serving nothing until its `Holding` arrives.
        let held = match self.placement.needs_telling() {
            true => Held::default(),
            false => Held::of_ready(self.placement.owners.slots(&shard)),
        };
        let peer = PeerPlacement {
            node,
            shard,
            map: None,
            held,
            is_told: false,
            handed_over: Slots::NONE,
            predecessors: None,
        };
        self.peer_placements.insert(link, peer);
        self.tell_predecessors(link, replication);
        self.changed();
    }

    pub(crate) fn link_closed(&mut self, link: LinkId) {
        mistake!("the assignment looks at who is alive" => if let Some(gone) = self.peer_placements.get(&link) {
            self.placement.owners = self.placement.map().clone().closed(&gone.shard).owners();
            self.placement.changes += 1;
        });
        self.peer_placements.remove(&link);
        self.as_destination.link_closed(link);
        self.changed();
    }

    /// Merges the map of an operator or of a peer.
    pub(crate) fn merge(&mut self, map: &ShardMap, replication: &mut Replication) {
        // Try the merge on a copy, to see whether the map has anything new. The real merge follows below.
        let is_news = self.placement.map().clone().merge(map).0;
        if !is_news {
            return;
        }
        // A node without a saved placement starts with the *first map*, which follows from `--shards`, and serves the
        // slots that this map gives it. While the node relies on that map, `needs_telling` is false. If such a node
        // hears of a later map before it has caught up, its slots may have moved long ago.
        if !self.placement.needs_telling() && !replication.health.has_caught_up() {
            self.start_over(&replication.health);
        }
        self.placement.merge(map);
        // This switches the state machine on, if it was idle.
        self.last_holding.get_or_insert_default();
        // Offers and confirmations count only under the map that they name (see `dropping`), so all migrations start over.
        // Dropping stops too, because the new map may give the half-dropped slot back to this shard.
        self.as_destination.delivered.clear();
        if !mistake!("a confirmation counts under another map") {
            self.migrations.clear();
        }
        if !mistake!("a handover counts under another map") {
            self.peer_placements.values_mut().for_each(|peer| peer.handed_over = Slots::NONE);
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
        let Some(known) = replication.peers.links.get(&link) else { return };
        match (known.direction, message) {
            (_, MoveMessage::Holding { map, held }) => self.holding(link, &map, held, replication),
            (_, MoveMessage::Confirming { slots, emptied }) => {
                let now = replication.now();
                replication.peers.change_voters(|voters| voters.set_confirmed(link, slots, now));
                self.confirming_told(emptied);
            }
            (_, MoveMessage::Predecessors(seen)) => {
                if let Some(peer) = self.peer_placements.get_mut(&link) {
                    peer.predecessors = Some(seen);
                }
                self.changed();
            }
            (Direction::Incoming, MoveMessage::HandedOver { map, slots, floors }) => {
                if floors.is_none_or(|floors| floors == replication.state.user_floors_digest()) {
                    self.handover_told(link, map, slots);
                }
            }
            (Direction::Incoming, MoveMessage::Offer { number, map, slots, digests, floors }) => {
                let offer = Offer { slots, digests, floors };
                let request = MigrationRequest { number, map };
                let reply =
                    self.offered(link, request, &offer, &replication.peers, &replication.runtime);
                send(&mut replication.runtime, link, reply);
            }
            (Direction::Incoming, MoveMessage::Delivered { number, map, served }) => {
                let request = MigrationRequest { number, map };
                self.delivered(
                    link,
                    request,
                    served,
                    &mut replication.peers,
                    &mut replication.runtime,
                );
            }
            (Direction::Outgoing, reply) => self.replied(link, &reply, &mut replication.runtime),
            (Direction::Incoming, reply) => {
                replication.runtime.close(link, format!("{} in the wrong direction", reply.name()));
            }
        }
    }

    /// A peer has sent `Holding`. This is how a new map spreads: the node merges it, saves it, and sends its own `Holding`.
    fn holding(&mut self, link: LinkId, map: &ShardMap, held: Held, replication: &mut Replication) {
        if self.placement.first.as_ref().is_some_and(|first| !map.follows(first)) {
            return replication.runtime.close(link, OTHER_CLUSTER.to_owned());
        }
        self.merge(map, replication);
        let Some(peer) = self.peer_placements.get_mut(&link) else { return };
        peer.map = Some(map.hash());
        if !peer.held.serving.includes(&held.serving)
            && let Some(migration) = self.migrations.get_mut(&peer.node)
        {
            migration.reset_backoff();
        }
        peer.held = held;
        // A peer that sends `Holding` expects one in return, so this too switches the state machine on.
        self.last_holding.get_or_insert_default();
        self.changed();
    }

    pub(crate) const fn has_unsaved(&self) -> bool {
        self.placement.has_unsaved
    }

    /// The content of the file `placement`, which the journal writes after the entries of this batch.
    pub(crate) fn save(&mut self, batch: BatchId, state: &State) -> Save {
        self.as_destination.saving();
        self.placement.save(batch, state)
    }

    #[inline]
    pub(crate) fn persisted(&mut self, batch: BatchId, replication: &mut Replication) {
        if self.placement.persisted(batch) {
            self.changed();
            // `Holding` goes before `Confirm`. Otherwise the source would find that this node does not serve the delivered
            // slots, and would send `Delivered` again.
            self.tell(replication);
            self.confirm(&mut replication.runtime);
        }
    }

    /// Does what is due. Returns true if the slots of this node or of a peer have changed. The caller must then let the
    /// requests follow, and call this function again.
    #[inline]
    pub(crate) fn advance(&mut self, replication: &mut Replication) -> bool {
        let changes = replication.peers.voters.changes;
        if std::mem::replace(&mut self.seen_voters, changes) != changes {
            self.changed();
        }
        let is_idle = self.last_holding.is_none() && !self.has_changed;
        if is_idle {
            return false;
        }
        // After a change of slots, the caller first adapts the routes of requests. No further step may run before that.
        // For example, a handover must not end before the request threads have stopped writing to the paused slots.
        if !self.has_changed {
            self.work(replication);
        }
        self.tell(replication);
        if !self.has_changed {
            return false;
        }
        self.has_changed = false;
        self.placement.assert_consistent();
        self.adapt_replication(replication);
        true
    }

    /// Takes the next step of everything that is under way. A search for new work costs more, so it has a timer.
    fn work(&mut self, replication: &mut Replication) {
        let now = replication.now();
        let is_polling = now >= self.next_poll;
        self.start(&mut replication.health, &mut replication.peers, replication.runtime.now);
        self.end_broken_migrations(&replication.peers);
        if is_polling {
            self.begin_migrations(&mut replication.peers, &replication.runtime);
            self.adopt_abandoned(&replication.peers, &replication.runtime);
            let is_busy = !self.migrations.is_empty();
            self.next_poll = now + if is_busy { MOVE_STEP_INTERVAL } else { MOVE_RETRY_INTERVAL };
        }
        self.advance_migrations(is_polling, replication);
        self.advance_handover(is_polling, replication);
        self.advance_confirming(is_polling, &replication.peers, &mut replication.runtime);
        self.advance_dropping(is_polling, &replication.peers, &replication.runtime);
    }

    /// Sends `Holding` to all peers if its content has changed, and otherwise to the peers that have not got one yet.
    fn tell(&mut self, Replication { health, peers, runtime, .. }: &mut Replication) {
        let Some(last_holding) = self.last_holding else { return };
        let (map, hash) = self.placement.told_map();
        let mut held = Held {
            serving: self.placement.serving,
            paused: self.placement.paused,
            orphans: self.stranded(&runtime.state),
            is_ready: health.has_caught_up() && self.starting.is_none(),
            is_stalled: runtime.is_stalled(),
        };
        // Each dropped slot changes the set of orphans, up to a thousand times in a row. The peers get one `Holding` at the end.
        let (_, told_held) = last_holding;
        if self.dropping.next_step.is_some() && told_held.orphans.includes(&held.orphans) {
            held.orphans = told_held.orphans;
        }
        // Only a change can alter what this node confirms, and building the message at each input would be slow.
        let confirming = self.has_changed.then(|| self.confirming_message());
        let is_news = last_holding != (hash, held)
            || confirming.as_ref().is_some_and(|message| *message != self.last_confirming);
        self.last_holding = Some((hash, held));
        if let Some(confirming) = confirming {
            self.last_confirming = confirming;
        }
        if !is_news && !self.has_changed {
            return;
        }
        let tells_all = self.placement.needs_telling();
        for (&link, peer) in &mut self.peer_placements {
            // Under the first map, peers can compute the slots of this node. Then only a peer that has sent `Holding` gets one.
            let wants_it = tells_all || peer.map.is_some();
            let knows_it = peer.is_told && !is_news;
            if !wants_it || knows_it {
                continue;
            }
            peer.is_told = true;
            let known = peers.links.get(&link).map(|known| &known.peer);
            if let (Some(confirming), Some(_)) =
                (&self.last_confirming, known.and_then(|peer| peer.voters.as_ref()))
            {
                send(runtime, link, confirming.clone());
            }
            send(runtime, link, MoveMessage::Holding { map: map.clone(), held });
        }
    }

    /// Adapts replication to the present slots. Repair on a link compares only the slots that both ends serve, and a change
    /// goes to the peers that own or serve its slot.
    fn adapt_replication(&mut self, Replication { health, peers, runtime, .. }: &mut Replication) {
        self.note_what_shards_serve(health);
        health.set_serving(self.serving(), self.has_started());
        for (&link, peer) in &self.peer_placements {
            health.set_slots(link, peer.held.serving, peers, runtime.now);
            if peers.is_sending_on(link) {
                self.adapt_outbox(peer, peers);
            }
        }
        let placement = &self.placement;
        peers.voters.has_shards =
            placement.map().all().len() > 1 || placement.owned() != Slots::ALL;
        peers.change_voters(|voters| voters.set_own_slots(placement.confirming(), runtime.now));
        health.wait_for_shards = self.wait_for_shards(peers);
        self.note_voters_of_shards(peers);
    }

    /// Only a majority of a shard can say that the shard has stopped serving a slot. In a split, the links close one by one,
    /// and the last one may lead to the only node that has handed the slot over.
    fn note_what_shards_serve(&mut self, health: &HealthMonitor) {
        let mut reports = BTreeMap::<&Shard, (Slots, BTreeSet<NodeId>)>::new();
        for peer in self.peer_placements.values() {
            if peer.map.is_some() && peer.shard != self.placement.shard {
                let (served, reporters) = reports.entry(&peer.shard).or_default();
                *served |= peer.held.serving;
                reporters.insert(peer.node);
            }
        }
        for (shard, (served, reporters)) in reports {
            let known = self.served_by_shards.entry(shard.clone()).or_default();
            let is_final = health.contacts.are_majority_of(shard, &reporters)
                || mistake!("the last linked node speaks for its shard");
            *known = if is_final { served } else { *known | served };
        }
    }

    /// What the health of this node needs to know about moves.
    fn serving(&self) -> Serving {
        let slots = self.placement.serving;
        let owners = &self.placement.owners;
        let outgoing = slots - self.placement.owned();
        let owners = owners.iter().filter(|(_, owned)| owned.intersects(&outgoing));
        let sharing = self.served_by_shards.iter().filter(|(_, served)| served.intersects(&slots));
        Serving {
            slots,
            owned: self.placement.owned(),
            owners: owners.map(|(shard, _)| shard.clone()).collect(),
            sharing: sharing.map(|(shard, _)| shard.clone()).collect(),
        }
    }

    /// Sets which changes go to one peer.
    fn adapt_outbox(&self, peer: &PeerPlacement, peers: &mut Peers) {
        let (ours, theirs) = (self.placement.serving, peer.held.serving);
        // The peer gets the changes of the slots that it serves, whatever the map says: an old node still answers reads
        // until its handover. The peer also gets the changes of the slots that it owns, once this node has saved the map.
        let mut of_clients = theirs;
        if self.placement.map_hash_if_saved().is_some() {
            of_clients |= self.placement.owners.slots(&peer.shard);
        }
        mistake!("replication follows the map only" => of_clients = self.placement.owners.slots(&peer.shard));
        let relayed =
            self.migrations.get(&peer.node).map_or(Slots::NONE, |migration| migration.slots);
        let is_apart = peer.shard != self.placement.shard && !ours.intersects(&theirs);
        // The floor of an erased user covers likes in all slots, so every shard needs it. The node that takes the
        // erasure forwards that request to each shard. So a peer that shares no slots with this node needs no
        // replication of such floors, with two exceptions. A peer that serves nothing gets no forwarded requests. And a
        // destination must get the floors together with the likes that they cover.
        let user_floors = !is_apart || theirs.is_empty() || !relayed.is_empty();
        peers
            .receivers
            .set_wanted(peer.node, WantedSlots { of_clients, relayed, user_floors, is_apart });
    }

    /// When [`Self::advance`] has something to do, if nothing else happens before.
    #[inline]
    pub(crate) fn next_deadline(&self) -> Option<Duration> {
        self.last_holding.as_ref()?;
        Some(self.dropping.next_step.unwrap_or(Duration::MAX).min(self.next_poll))
    }
}

fn send(runtime: &mut Runtime, link: LinkId, message: MoveMessage) {
    runtime.send(link, &Message::Moving(Box::new(message)));
}
