//! The runs in which writes wait for voters, and for copies in other zones.

use std::time::Duration;

use likewise_journal::journal::Durability;
use likewise_replica::cluster::copies::{CopySettings, Storage};
use likewise_replica::limits::{Bounds, JOIN_TIMEOUT};

use super::{Options, RECIPE_NODES};
use crate::rng::Rng;

/// The zones of a run. The machines of each shard belong to them in turn.
#[derive(Clone, Copy, Debug)]
pub struct CopyOptions {
    /// In how many zones a write must be on disk.
    pub min_copies: usize,
    /// The number of zones.
    pub zones: usize,
    /// The first of the `min_copies - 1` zones that may lose their disks, at any moment and any number of times.
    pub first_doomed: usize,
    /// Whether the only fault is one disk that fails while slots move.
    pub only_fails_disk: bool,
}

impl Options {
    /// Gives the run the defaults of a cluster: each shard has voters, each node syncs, and no two voters share a zone.
    pub(super) fn with_two_copies(mut self) -> Self {
        let mut rng = Rng::new(self.seed, "two copies");
        let nodes = RECIPE_NODES.max(self.machines / self.shards);
        // A run takes about as long as the square of its machines.
        self.shards = self.shards.min(if rng.chance(0.2) { 3 } else { 2 });
        self.first_shards = self.first_shards.min(self.shards);
        self.machines = self.shards * nodes;
        self.durability = vec![Some(Durability::Always); self.machines];
        if let Some(quorum) = &mut self.quorum {
            quorum.durability.fill(Some(Durability::Always));
            // Plain writes wait for a majority too, so they belong into the histories.
            quorum.local = *rng.choose(&[0.0, 0.1, 0.3]);
        }
        self.fault_phase = self.fault_phase.max(JOIN_TIMEOUT + Duration::from_secs(4));
        self.copies = Some(CopyOptions {
            min_copies: 2,
            zones: nodes,
            first_doomed: rng.below(nodes),
            only_fails_disk: false,
        });
        self
    }

    /// Gives the run zones. It then has one shard, clients of the voters, several shards, or moves.
    pub(super) fn with_copies(mut self) -> Self {
        let mut rng = Rng::new(self.seed, "copies");
        let shape = rng.below(8);
        self.machines = 2 + rng.below(4);
        self.durability.resize(self.machines, None);
        // A new cluster takes no writes until its nodes have stopped waiting for others.
        self.fault_phase = self.fault_phase.min(Duration::from_secs(12)) + JOIN_TIMEOUT;
        if shape < 2 {
            self = self.with_quorum_clients();
        } else if shape >= 4 {
            if shape >= 5 {
                self = self.with_moves();
            }
            self.shards = 2 + usize::from(rng.chance(0.2));
            self.first_shards =
                if self.moves > 0 { 1 + rng.below(self.shards) } else { self.shards };
            self.machines = self.shards * if self.shards == 2 { 2 + rng.below(2) } else { 2 };
        }
        self.durability = vec![Some(Durability::Always); self.machines];
        if let Some(quorum) = &mut self.quorum {
            quorum.durability.fill(Some(Durability::Always));
            quorum.replaced_voters = 0;
            quorum.posts /= 4;
        } else if self.shards == 1 && self.machines >= 4 && rng.chance(0.5) {
            self.durability[self.machines - 1] = Some(Durability::Never);
        }
        let syncing = self.durability.iter().filter(|it| **it == Some(Durability::Always)).count();
        let zones = (2 + rng.below(3)).min(syncing / self.shards);
        let min_copies = if zones >= 3 && rng.chance(0.2) { 3 } else { 2 };
        let only_fails_disk = shape == 7;
        if only_fails_disk {
            // Nothing else may keep a like from a node, so that the check of complete answers needs no excuses.
            (self.loss, self.tail, self.faults) = (0.0, 0.0, 0);
            (self.bounds, self.link_spare) = (Bounds::default(), 96);
            self.fault_phase = self.fault_phase.max(Duration::from_secs(28));
        }
        self.rest = self.rest.max(self.fault_phase / self.requests as u32);
        self.copies = Some(CopyOptions {
            min_copies,
            zones,
            first_doomed: rng.below(zones),
            only_fails_disk,
        });
        self
    }

    /// The zone of a machine, in a run with zones.
    #[must_use]
    pub fn zone(&self, machine: usize) -> Option<usize> {
        Some(machine / self.shards % self.copies?.zones)
    }

    /// Whether the run has zones, and that of this machine may lose its disks.
    #[must_use]
    pub fn is_doomed(&self, machine: usize) -> bool {
        self.copies.zip(self.zone(machine)).is_some_and(|(copies, zone)| {
            (zone + copies.zones - copies.first_doomed) % copies.zones < copies.min_copies - 1
        })
    }

    /// The settings of a machine with this durability.
    #[must_use]
    pub fn copy_settings(&self, machine: usize, durability: Option<Durability>) -> CopySettings {
        let storage = match durability {
            Some(Durability::Always) => Storage::SyncedDisk,
            // Runs with moves mix machines with and without disks in one shard. If the latter said so, no move could end.
            _ => Storage::Disk,
        };
        let min_copies = match (self.copies, storage) {
            (Some(copies), Storage::SyncedDisk) => copies.min_copies,
            _ => 1,
        };
        CopySettings {
            zone: self.zone(machine).map(|zone| format!("zone-{zone}")),
            min_copies,
            storage,
        }
    }
}
