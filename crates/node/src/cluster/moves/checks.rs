//! Whether a move could end: each slot with a new owner needs a node to send it, and enough nodes that can keep it.

use likewise_replica::cluster::copies::{Storage, count_zones};
use likewise_replica::cluster::shard::{Shard, Shards};
use likewise_state::slot::Slots;

use super::estimate::{Estimate, Forecast};
use super::{ChangeError, Survey, Surveyed, served};

impl Survey {
    /// Checks the sources and the destinations of the slots that had other owners `before`.
    pub(super) fn check_nodes(&self, before: &Shards) -> Result<(), ChangeError> {
        let mut moved = Slots::NONE;
        for (shard, slots) in self.owners.iter() {
            let gained = slots - before.slots(shard);
            // A shard that still serves the slots gets nothing, so a change can be undone with few nodes.
            let has_them = self.reports_of(shard).any(|report| served(report).includes(&gained));
            if !gained.is_empty() && !has_them {
                self.check_destinations(shard, &gained)?;
            }
            moved |= gained;
        }
        let served: Slots = self.reports().map(|(_, report)| served(report)).collect();
        match (moved - served).iter().next() {
            Some(slot) => Err(ChangeError::NoSource(before.owner(slot).clone())),
            None => Ok(()),
        }
    }

    /// Checks that a shard has the nodes that the sources of the `gained` slots will wait for.
    fn check_destinations(&self, shard: &Shard, gained: &Slots) -> Result<(), ChangeError> {
        let (members, others): (Vec<&Surveyed>, Vec<&Surveyed>) =
            self.nodes.iter().partition(|node| node.shard.as_ref() == Some(shard));
        let destinations = Vec::from_iter(members.into_iter().filter(|node| node.is_ready()));
        let sources = Vec::from_iter(others.into_iter().filter(|node| node.serves_any(gained)));
        let (ready, copies, shard) = (destinations.len(), self.map.copies(shard), shard.clone());
        if ready < copies {
            return Err(ChangeError::TooFewNodes { shard, ready, copies });
        }
        let has_disk = |node: &Surveyed| node.copies.storage != Storage::Memory;
        let disks = destinations.iter().filter(|node| has_disk(node)).count();
        if disks < copies && sources.iter().any(|node| has_disk(node)) {
            return Err(ChangeError::TooFewDisks { shard, disks, copies });
        }
        // The first node of a survey is this one.
        let deciding = self.nodes.first().into_iter().chain(sources);
        let min_copies = deciding.map(|node| node.copies.min_copies).max().unwrap_or(1);
        let zones = count_zones(destinations.iter().map(|node| &node.copies));
        if min_copies > 1 && zones < min_copies {
            return Err(ChangeError::TooFewZones { shard, zones, min_copies });
        }
        Ok(())
    }

    /// Checks that no node would grow to where it refuses new likes.
    pub(super) fn check_memory(&self) -> Result<(), ChangeError> {
        let estimate = Estimate::of(self);
        for node in &self.nodes {
            let memory = node.report.as_ref().and_then(|report| report.memory);
            if let (Some(shard), Some((used, _)), Some(after)) =
                (&node.shard, memory, estimate.after(node))
                // A full node may stay full: moving slots away from it is how it gets room.
                && after.used > after.capacity.max(used)
            {
                let Forecast { used: needed, capacity: room, has_popular_post } = after;
                let (node, shard) = (node.name.clone(), shard.clone());
                return Err(ChangeError::NoRoom { node, shard, needed, room, has_popular_post });
            }
        }
        Ok(())
    }
}

impl Surveyed {
    /// Whether the surveyed node can take slots. A node that has sent its report counts as ready if its inventory is late.
    fn is_ready(&self) -> bool {
        self.report.is_some() && self.inventory.as_ref().is_none_or(|inventory| inventory.is_ready)
    }

    fn serves_any(&self, slots: &Slots) -> bool {
        self.report.as_ref().is_some_and(|report| served(report).intersects(slots))
    }
}
