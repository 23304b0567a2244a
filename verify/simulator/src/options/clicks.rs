//! The runs about plain clicks: three voters, and links that are cut often.

use std::time::Duration;

use likewise_journal::journal::Durability;
use likewise_replica::limits::JOIN_TIMEOUT;

use super::{CopyOptions, Options, RECIPE_NODES};
use crate::rng::Rng;
use crate::schedule::Kind;

/// The faults that take a cluster out of the recipe: a shard loses a node for good, or a disk forgets what it has synced
/// without its node noticing.
const OUTSIDE_THE_RECIPE: u32 =
    1 << Kind::Remove as u32 | 1 << Kind::Destroy as u32 | 1 << Kind::Rollback as u32;

impl Options {
    /// Makes this a run about plain clicks. It has one shard, two shards, or two shards and moves.
    pub(super) fn with_stories(mut self) -> Self {
        let mut rng = Rng::new(self.seed, "clicks");
        let shape = rng.below(12);
        self.has_stories = true;
        self.shards = if shape < 3 { 2 } else { 1 };
        self.moves = if shape < 2 { 1 + rng.below(2) } else { 0 };
        self.first_shards = if self.moves > 0 { 1 + rng.below(self.shards) } else { self.shards };
        self.troubles_handovers = self.moves > 0 && rng.chance(0.5);
        self.machines = self.shards * RECIPE_NODES;
        self.durability = vec![Some(Durability::Always); self.machines];
        self.copies = Some(CopyOptions {
            min_copies: 2,
            zones: RECIPE_NODES,
            first_doomed: rng.below(RECIPE_NODES),
            only_fails_disk: false,
        });
        self.kinds &= !OUTSIDE_THE_RECIPE;
        self.is_gentle = false;
        // With two copies, two faults at once often stop all writes, and such a run would check no click.
        self.faults = self.faults.min(1 + rng.below(4));
        self.loss /= 5.0;
        self.fault_phase = JOIN_TIMEOUT + Duration::from_secs(rng.range(4..10));
        // The other clients only add some load, so that the runs stay short.
        self.clients = self.clients.min(2);
        self.requests = self.requests.min(20);
        self.users = self.users.min(8);
        self.rest = self.rest.max(self.fault_phase / self.requests as u32);
        self
    }
}
