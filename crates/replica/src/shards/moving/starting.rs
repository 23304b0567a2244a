//! The start of a node in a cluster whose map has changed. The slots in the node's file may have moved while it was down.
//!
//! The node keeps serving such a slot unless a node of another shard serves the slot too. In that case the node stops
//! serving it. The entries stay, and a migration either completes them or takes them away. A node without data serves nothing
//! until a migration has come.

use std::time::Duration;

use likewise_state::slot::Slots;

use super::Moving;
use crate::cluster::shard::Shard;
use crate::limits::HEARING_TIME;
use crate::replication::health::HealthMonitor;
use crate::replication::peers::Peers;

/// A node that is not ready yet.
pub(super) struct Starting {
    /// The slots that the node still serves from before its start.
    recovered: Slots,
    /// When the node had caught up with its shard.
    caught_up_at: Option<Duration>,
}

impl Starting {
    pub(super) const fn new(recovered: Slots) -> Self {
        Self { recovered, caught_up_at: None }
    }
}

impl Moving {
    /// Whether this node knows what it may serve, and who serves the rest.
    pub(crate) const fn has_started(&self) -> bool {
        self.starting.is_none()
    }

    /// Begins the start again, because this node has assumed the first map and hears of a later one before it has caught up.
    pub(super) fn start_over(&mut self, health: &HealthMonitor) {
        // A node that came without data has none of the slots that its settings have promised.
        if !health.is_bootstrapped() {
            self.placement.stop_serving(Slots::ALL);
        }
        self.starting = Some(Starting::new(self.placement.serving));
    }

    /// Takes the next step of a node that is starting.
    pub(super) fn start(&mut self, health: &mut HealthMonitor, peers: &mut Peers, now: Duration) {
        let Some(mut starting) = self.starting.take() else { return };

        // 1. Collect what the peers that are ready serve, in this shard and in the others.
        let (mut nearby, mut elsewhere, mut has_heard) = (Slots::NONE, Slots::NONE, false);
        let linked = self.peer_placements.values();
        for peer in linked.filter(|peer| peer.map.is_some() && peer.held.is_ready) {
            has_heard = true;
            if peer.shard == self.placement.shard {
                nearby |= peer.held.serving;
            } else {
                elsewhere |= peer.held.serving;
            }
        }

        // 2. Give up the slots that another shard serves. That shard may have taken likes that this node lacks.
        let moved_on = starting.recovered & elsewhere;
        if !moved_on.is_empty() {
            starting.recovered -= moved_on;
            self.placement.stop_serving(moved_on);
            self.changed();
        }

        // 3. Catch up. Repair does that for the recovered slots, and a node without any has nothing to catch up on. A node that
        //    expects peers must still copy from each of them, once it serves their slots.
        if starting.recovered.is_empty() && has_heard {
            health.end_first_catch_up(peers);
        }
        let has_caught_up = health.has_caught_up();
        if has_caught_up {
            starting.caught_up_at.get_or_insert(now);
        }

        // 4. Become ready. A shard that is down must not prevent that forever, so the wait to hear from all is limited.
        let is_late = starting.caught_up_at.is_some_and(|at| now >= at + HEARING_TIME);
        let is_informed = is_late || self.has_heard_all(nearby | elsewhere);
        // A new node counts as a copy of its shard once it is ready, so a rolling update may then stop the next node.
        // Therefore the new node first gets the slots that the other nodes of its shard serve.
        let is_filling = starting.recovered.is_empty()
            && (self.placement.owned() - self.placement.serving).intersects(&nearby);
        let knows_cluster =
            self.placement.first.is_some() || self.placement.map().all().len() > 0 || has_heard;
        if has_caught_up && knows_cluster && is_informed && !is_filling {
            self.changed();
        } else {
            self.starting = Some(starting);
        }
    }

    /// Whether each slot is served by this node or is among the `served` ones of its peers. The owners of the slots that
    /// this node gives away must also have told what they hold.
    fn has_heard_all(&self, served: Slots) -> bool {
        let placement = &self.placement;
        let has_told = |shard: &Shard| {
            self.peer_placements.values().any(|peer| peer.shard == *shard && peer.map.is_some())
        };
        let mut owners =
            placement.owners.iter().filter(|(_, slots)| slots.intersects(&placement.serving));
        (served | placement.serving) == Slots::ALL
            && owners.all(|(shard, _)| *shard == placement.shard || has_told(shard))
    }
}
