//! The runs about health: nodes that are half alive, beside a script that trusts their probes.

use std::time::Duration;

use likewise_journal::journal::Durability;
use likewise_replica::limits::{Bounds, JOIN_TIMEOUT};

use super::{CopyOptions, Options, RECIPE_NODES};
use crate::rng::Rng;

/// What a run about health has.
#[derive(Clone, Copy, Debug)]
pub struct HealthOptions {
    /// How many nodes a new node expects in its shard, itself included.
    pub expect_nodes: usize,
    /// How long the script rests before it empties the next node, once all nodes are ready. `None` without the script.
    pub replaces_after: Option<Duration>,
}

impl Options {
    /// Makes this a run about health. Most such runs have three voters.
    pub(super) fn with_health(mut self) -> Self {
        let mut rng = Rng::new(self.seed, "health");
        let (millis, seconds) = (Duration::from_millis, Duration::from_secs);
        let has_copies = rng.chance(0.75);
        let shape = rng.below(20);
        self.shards = if shape < 2 { 2 } else { 1 };
        self.moves = usize::from(shape == 0);
        self.first_shards = self.shards - self.moves;
        let nodes = if shape == 2 && !has_copies { *rng.choose(&[2, 4, 5]) } else { RECIPE_NODES };
        self.machines = self.shards * nodes;
        self.durability = vec![Some(Durability::Always); self.machines];
        self.copies = has_copies.then_some(CopyOptions {
            min_copies: 2,
            zones: RECIPE_NODES,
            first_doomed: 0,
            only_fails_disk: false,
        });
        let replaces_after = rng.chance(0.7).then(|| rng.duration(millis(1)..seconds(12)));
        self.health = Some(HealthOptions { expect_nodes: nodes, replaces_after });

        // The promises name times, so nothing but the faults may delay a like.
        (self.loss, self.tail, self.drift, self.is_gentle) = (0.0, 0.0, 0.0, false);
        (self.kinds, self.faults, self.link_spare) = (0, 0, 96);
        // With few small frames, a copy of a few likes takes as many steps as a real one.
        let (frame_entries, frames_in_flight) = (*rng.choose(&[2, 2_048]), *rng.choose(&[2, 32]));
        self.bounds = Bounds { frame_entries, frames_in_flight, ..Bounds::default() };
        self.fault_phase = JOIN_TIMEOUT + seconds(rng.range(25..45));
        // On slow links, a few likes a second are enough to keep the states of the nodes from ever being equal.
        self.latency = rng.duration(millis(1)..millis(80));
        (self.clients, self.writes, self.padding) = (2, 1, 0);
        self.users = self.users.min(30);
        self.rest = rng.duration(millis(20)..millis(800));
        self.requests = (self.fault_phase.as_millis() / self.rest.as_millis()) as usize;
        self
    }
}
