//! The start of a node in a cluster whose map has changed. The slots that it remembers may have moved on without it.
//!
//! It keeps them unless a node of another shard serves them too. Then it stops: their entries stay, and a gift makes them
//! complete again or takes them away. A node without data serves nothing until a gift has come.

use std::time::Duration;

use likewise_state::slot::Slots;

use super::Moving;
use crate::cluster::shard::Shard;
use crate::limits::HEARING_TIME;
use crate::replication::peers::Peers;

/// A node that is not ready yet.
pub(super) struct Starting {
    /// The slots that it still serves from before.
    recovered: Slots,
    /// When it had caught up with its shard.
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

    /// A node that has not caught up hears that the map is no longer the first one.
    pub(super) fn start_over(&mut self, peers: &Peers) {
        if !peers.readiness.is_bootstrapped() {
            self.placement.stop_serving(Slots::ALL);
        }
        self.starting = Some(Starting::new(self.placement.serving));
    }

    pub(super) fn start(&mut self, peers: &mut Peers) {
        let Some(mut starting) = self.starting.take() else { return };
        let own = self.placement.shard.clone();
        let ready = || self.heard.values().filter(|it| it.map.is_some() && it.held.is_ready);
        let served = |is_own: bool| -> Slots {
            ready().filter(|it| (it.shard == own) == is_own).map(|it| it.held.serving).collect()
        };
        let (nearby, elsewhere, has_heard) =
            (served(true), served(false), ready().next().is_some());
        let moved_on = starting.recovered & elsewhere;
        if !moved_on.is_empty() {
            starting.recovered -= moved_on;
            self.placement.stop_serving(moved_on);
            self.changed();
        }
        if starting.recovered.is_empty() && has_heard {
            peers.set_caught_up();
        }
        if peers.readiness.has_caught_up() {
            starting.caught_up_at.get_or_insert(peers.now);
        }
        let is_late = starting.caught_up_at.is_some_and(|at| peers.now >= at + HEARING_TIME);
        // A new node counts as a copy of its shard once it is ready, so an update may then stop the next one.
        let is_filling = starting.recovered.is_empty()
            && (self.placement.owned() - self.placement.serving).intersects(&nearby);
        let knows_cluster =
            self.placement.first.is_some() || self.placement.map().all().len() > 0 || has_heard;
        let is_informed = is_late || self.has_heard_all(nearby | elsewhere);
        if peers.readiness.has_caught_up() && knows_cluster && is_informed && !is_filling {
            self.changed();
        } else {
            self.starting = Some(starting);
        }
    }

    /// Whether each slot is served here or there, and the owners of those that this node gives away have told what they hold.
    fn has_heard_all(&self, served: Slots) -> bool {
        let placement = &self.placement;
        let has_told =
            |shard: &Shard| self.heard.values().any(|it| it.shard == *shard && it.map.is_some());
        let mut owners = placement.owners.iter().filter(|it| it.1.intersects(&placement.serving));
        (served | placement.serving) == Slots::ALL
            && owners.all(|(shard, _)| *shard == placement.shard || has_told(shard))
    }
}
