//! The handover: a node stops serving slots that the nodes of their owner serve too.
//!
//! 1. This node *pauses* the slots: requests for them wait, here and at the nodes that forward them.
//! 2. This node *marks* the present end of the outbox of each destination, and waits until each destination has acknowledged
//!    all changes up to its mark.
//! 3. This node stops serving the slots. The waiting requests go on, at the destinations.
//!
//! So a request that goes to any destination finds all that was written or read on this node. Otherwise a count could
//! go back. And an unlike that names no version (`seen`) could reach a node that lacks the like, and so have no effect.
//! If step 2 takes too long, this node ends the pause and tries again later.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_state::mistake;
use likewise_state::slot::Slots;

use super::status::Obstacle;
use super::{Moving, PeerPlacement};
use crate::cluster::copies::count_zones;
use crate::cluster::member::NodeId;
use crate::cluster::shard::Shard;
use crate::limits::{HANDOVER_TIME_MAX, MOVE_RETRY_INTERVAL};
use crate::replication::Replication;
use crate::replication::outbox::Mark;
use crate::replication::peers::Peers;
use crate::voters::electorate::Voter;

/// The handover to one shard at a time.
#[derive(Default)]
pub(super) struct Handover {
    /// The owner of the paused slots, and when the pause ends at the latest.
    pause: Option<(Shard, Duration)>,
    /// The mark in the outbox of each destination.
    ///
    /// A mark is valid only for the outbox that made it. After a lost link or an overflow, the migration to that
    /// destination starts over, and has reconciled no slot. `advance_handover` then gives up the pause with all its
    /// marks, so an old mark is not used.
    marks: BTreeMap<NodeId, Mark>,
    /// No pause begins before this time.
    next: Duration,
}

impl Moving {
    /// The linked nodes of a shard that have room for its slots. A node whose memory or disk is full must not block the move.
    pub(super) fn destinations<'a>(
        &'a self,
        shard: &Shard,
        peers: &'a Peers,
    ) -> Vec<&'a PeerPlacement> {
        let linked = self.receivers(peers).map(|(_, peer)| peer);
        linked.filter(|peer| peer.shard == *shard && !peer.held.is_stalled).collect()
    }

    /// Why these linked nodes of a shard can't take over slots of this node yet. `None` if they can.
    ///
    /// They must be as many as the shard's `copies` in the map. A node without a disk does not count if this node has one. Unless
    /// this node runs with one copy, they must also be a majority of the shard's voters, and be in `min_copies` zones.
    pub(super) fn lack_of_copies(
        &self,
        owner: &Shard,
        nodes: impl Iterator<Item = NodeId>,
        peers: &Peers,
    ) -> Option<Obstacle> {
        let lack = |linked, copies| {
            (linked < copies).then(|| Obstacle::TooFewNodes {
                shard: owner.clone(),
                linked,
                copies,
            })
        };
        let own = &peers.copy_settings;
        let links = Vec::from_iter(nodes.filter_map(|node| Some(peers.receivers.get(&node)?.link)));
        let is_among = |voter: &Voter| voter.link.is_some_and(|link| links.contains(&link));
        let counts =
            peers.voters.of_shard(owner).map(|it| (it.count(is_among), it.known.majority()));
        let (voters, majority) = counts.max().unwrap_or((0, 1));
        mistake!("a move does not count voters" => let majority = 0);
        let settings = links.iter().map(|link| &peers.links[link].peer.copies);
        let zones = count_zones(settings.clone());
        mistake!("a move does not count zones" => let zones = usize::MAX);
        let copies = settings.filter(|theirs| theirs.can_replace(own)).count();
        let of_voters = lack(voters, majority).or_else(|| lack(zones, own.min_copies));
        of_voters
            .filter(|_| peers.counts_voters())
            .or_else(|| lack(copies, self.placement.map().copies(owner)))
    }

    /// The slots that can be handed over to a shard: this node serves them, each destination serves them too, and this
    /// node has sent them to each destination.
    ///
    /// The last condition is needed even for a destination that serves the slot. That destination may have got the slot
    /// from another source, which lacked the latest likes of this node.
    fn ready_for(&self, owner: &Shard, peers: &Peers) -> Slots {
        let destinations = self.destinations(owner, peers);
        if *owner == self.placement.shard
            || self
                .lack_of_copies(owner, destinations.iter().map(|peer| peer.node), peers)
                .is_some()
        {
            return Slots::NONE;
        }
        // The new voters need handovers from all shards. Without those, no majority would be left for the slots.
        if peers.counts_voters() && self.shard_without_majority(peers).is_some() {
            return Slots::NONE;
        }
        let mut ready = self.placement.serving;
        for destination in destinations {
            match self.migrations.get(&destination.node) {
                Some(migration) if destination.held.is_ready => {
                    ready &= destination.held.serving & migration.reconciled_and_queued()
                }
                _ => return Slots::NONE,
            }
        }
        ready
    }

    /// Takes the next step of a handover. A new handover begins only if the node `is_polling` for work.
    pub(super) fn advance_handover(&mut self, is_polling: bool, replication: &mut Replication) {
        let Some((owner, until)) = self.handover.pause.clone() else {
            if is_polling && replication.now() >= self.handover.next {
                self.begin_handover(&replication.peers, replication.runtime.now);
            }
            return;
        };
        // The request threads have stopped writing to the paused slots. Their last changes must precede the marks.
        replication.fill_outboxes();
        let Replication { peers, runtime, pending_copies, .. } = replication;
        let paused = self.placement.paused;
        if runtime.now >= until || !self.ready_for(&owner, peers).includes(&paused) {
            // A destination is too slow, or is gone. This node answers the waiting requests itself.
            self.handover =
                Handover { next: runtime.now + MOVE_RETRY_INTERVAL, ..Handover::default() };
            self.placement.paused = Slots::NONE;
            return self.changed();
        }
        // A click that waits for voters may still be redone, which this node can do only while it has the slot.
        if self.handover.marks.is_empty()
            && pending_copies.has_request_for(&paused)
            && peers.voters.reach(&paused)
        {
            return;
        }
        let mut is_delivered = true;
        for node in Vec::from_iter(self.destinations(&owner, peers).iter().map(|peer| peer.node)) {
            let new_mark =
                || peers.receivers.flush_and_mark(node).expect("a destination has an outbox");
            let mark = *self.handover.marks.entry(node).or_insert_with(new_mark);
            is_delivered &= peers.receivers.has_delivered(node, mark);
        }
        if is_delivered || mistake!("a node stops serving before its outbox has arrived") {
            self.handover = Handover::default();
            self.placement.stop_serving(paused);
            self.changed();
        }
    }

    /// Pauses the slots that are ready for one shard, if there are any.
    fn begin_handover(&mut self, peers: &Peers, now: Duration) {
        let Some((owner, slots)) = self.next_handover(peers, now) else { return };
        self.handover.pause = Some((owner, now + HANDOVER_TIME_MAX));
        self.placement.pause(slots);
        self.changed();
    }

    fn next_handover(&self, peers: &Peers, now: Duration) -> Option<(Shard, Slots)> {
        // Clients wait during the pause, so it begins only if every outbox is likely to be acknowledged soon.
        let is_slow = |destination: &&PeerPlacement| {
            let outbox = &peers.receivers.by_node[&destination.node].outbox;
            outbox.is_transferring() || outbox.lag(now) > HANDOVER_TIME_MAX / 2
        };
        for (owner, owned) in self.placement.owners.iter() {
            if !owned.intersects(&self.placement.serving) {
                continue;
            }
            let slots = self.ready_for(owner, peers);
            if !slots.is_empty() && !self.destinations(owner, peers).iter().any(is_slow) {
                return Some((owner.clone(), slots));
            }
        }
        None
    }
}
