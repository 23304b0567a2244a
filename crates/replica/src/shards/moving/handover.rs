//! The handover: a node stops serving slots that the nodes of their owner serve too.
//!
//! Requests for the slots wait while these nodes acknowledge the outboxes. So a request that then goes to any of them finds
//! all that was written or read here. Otherwise a count could go back, and an unlike without `seen` could miss its like.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_state::mistake;
use likewise_state::slot::Slots;

use super::giving::Gift;
use super::{Heard, Moving};
use crate::cluster::member::NodeId;
use crate::cluster::shard::Shard;
use crate::limits::{HANDOVER_TIME_MAX, MOVE_RETRY_INTERVAL};
use crate::replication::Replication;
use crate::replication::outbox::Mark;
use crate::replication::peers::Peers;

/// The handover to one shard at a time.
#[derive(Default)]
pub(super) struct Handover {
    /// The owner of the paused slots, and when the pause ends at the latest.
    pause: Option<(Shard, Duration)>,
    /// The marks in the outboxes of its nodes. A gift that ends takes the pause with it.
    marks: BTreeMap<NodeId, Mark>,
    /// No pause begins before this time.
    next: Duration,
}

impl Moving {
    /// The nodes of a shard that have room for its slots.
    pub(super) fn takers<'a>(&'a self, shard: &Shard, peers: &'a Peers) -> Vec<&'a Heard> {
        let heard = self.receivers(peers).map(|(_, heard)| heard);
        heard.filter(|it| it.shard == *shard && !it.held.is_stalled).collect()
    }

    /// The slots that this node serves, and that each taker of their owner serves too and was sent.
    fn ready_for(&self, owner: &Shard, peers: &Peers) -> Slots {
        let takers = self.takers(owner, peers);
        if *owner == self.placement.shard || takers.len() < self.placement.map().copies(owner) {
            return Slots::NONE;
        }
        takers.into_iter().fold(self.placement.serving, |slots, heard| {
            let gift = self.gifts.get(&heard.node).filter(|_| heard.held.is_ready);
            slots & heard.held.serving & gift.map_or(Slots::NONE, Gift::sent)
        })
    }

    pub(super) fn advance_handover(&mut self, is_looking: bool, replication: &mut Replication) {
        let Some((owner, until)) = self.handover.pause.clone() else {
            if is_looking && replication.now() >= self.handover.next {
                self.pause(&replication.peers);
            }
            return;
        };
        replication.send_merged();
        let (peers, paused) = (&mut replication.peers, self.placement.paused);
        if peers.now >= until || !self.ready_for(&owner, peers).includes(&paused) {
            self.handover =
                Handover { next: peers.now + MOVE_RETRY_INTERVAL, ..Handover::default() };
            self.placement.paused = Slots::NONE;
            return self.changed();
        }
        let mut is_done = true;
        for node in Vec::from_iter(self.takers(&owner, peers).iter().map(|it| it.node)) {
            let mark = self.handover.marks.get(&node).copied().or_else(|| peers.mark(node));
            self.handover.marks.extend(mark.map(|mark| (node, mark)));
            is_done &= mark.is_some_and(|mark| peers.has_delivered(node, mark));
        }
        if is_done || mistake!("a node stops serving before its outbox has arrived") {
            self.handover = Handover::default();
            self.placement.stop_serving(paused);
            self.changed();
        }
    }

    /// Lets the requests for some slots wait, if any are ready and nothing long is in the outboxes.
    fn pause(&mut self, peers: &Peers) {
        let is_slow = |heard: &&Heard| {
            let outbox = &peers.receivers[&heard.node].outbox;
            outbox.is_transferring() || outbox.lag(peers.now) > HANDOVER_TIME_MAX / 2
        };
        let owners =
            self.placement.owners.iter().filter(|it| it.1.intersects(&self.placement.serving));
        let mut ready = owners.map(|(owner, _)| (owner.clone(), self.ready_for(owner, peers)));
        let found = ready
            .find(|(owner, it)| !it.is_empty() && !self.takers(owner, peers).iter().any(is_slow));
        drop(ready);
        if let Some((owner, slots)) = found {
            self.handover.pause = Some((owner, peers.now + HANDOVER_TIME_MAX));
            self.placement.paused = slots;
            self.placement.departures += 1;
            self.changed();
        }
    }
}
