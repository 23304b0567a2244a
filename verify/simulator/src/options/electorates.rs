//! The runs about a cluster of any size: each shard has voters, and each write waits for a majority of them.

use std::time::Duration;

use likewise_journal::journal::Durability;

use super::{CopyOptions, Options, Slip};
use crate::rng::Rng;
use crate::schedule::Kind;

/// The most machines of such a run.
const MACHINES_MAX: usize = 30;

/// The voters of a run. At first they are the first machines of each shard.
#[derive(Clone, Copy, Debug)]
pub struct ElectorateOptions {
    /// The number of voters of each shard at first.
    pub voters: usize,
    /// The most machines, including those that are added later.
    pub machines_max: usize,
    /// What the operator does besides moving slots.
    pub upheaval: Upheaval,
}

/// What an operator does to the nodes of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Upheaval {
    /// Adds machines, and removes some of them again.
    Scaling,
    /// Replaces the disks of voters.
    Replacing,
    /// Gives nodes other lists of voters, without waiting for the last change and without minding the rule.
    Lists,
    /// Adds empty machines that have a list of their own. The network has no faults then, which the promise requires.
    Strangers,
    /// Makes one slip, and undoes it.
    Slip {
        /// What the operator gets wrong.
        slip: Slip,
        /// The voter that is down from before the slip until the cluster works again.
        absent: Option<usize>,
    },
}

impl Upheaval {
    /// Whether empty machines get a list of their own. The promise requires that the network lets them meet the others.
    pub(crate) const fn has_strangers(self) -> bool {
        matches!(self, Self::Strangers | Self::Slip { slip: Slip::ForgottenShard, .. })
    }
}

impl Options {
    /// Makes this a run about a cluster of any size.
    pub(super) fn with_electorates(self) -> Self {
        use Upheaval::{Lists, Replacing, Scaling, Strangers};
        let mut run = self.with_stories();
        let mut rng = Rng::new(run.seed, "electorates");
        let upheaval = match rng.chance(0.03) {
            true => Strangers,
            false => *rng.choose(&[Scaling, Replacing, Lists]),
        };
        let may_move = matches!(upheaval, Scaling | Replacing);
        run.shards =
            if may_move { *rng.choose(&[1, 1, 2, 2, 3]) } else { 1 + usize::from(rng.chance(0.1)) };
        run.moves = if may_move && run.shards > 1 { rng.below(4) } else { 0 };
        run.first_shards = if run.moves > 0 { 1 + rng.below(run.shards) } else { run.shards };
        run.troubles_handovers = run.moves > 0 && rng.chance(0.5);
        let voters = if rng.chance(0.15) && run.shards < 3 { 5 } else { 3 };
        let further = match upheaval {
            Lists => 1 + rng.below(7 - voters),
            _ => *rng.choose(&[0, 0, 1, 1, 2, 3]) / run.shards,
        };
        run.machines = run.shards * (voters + further);
        // A run takes about as long as the square of its machines, so few runs are large.
        let added = if rng.chance(0.05) { MACHINES_MAX } else { 3 * run.shards };
        let machines_max = MACHINES_MAX.min(run.machines + added);
        run.electorates = Some(ElectorateOptions { voters, machines_max, upheaval });
        run.durability = vec![Some(Durability::Always); run.machines];
        let zones = *rng.choose(&[2, 3, 3, MACHINES_MAX, MACHINES_MAX, MACHINES_MAX]);
        let zones = if upheaval == Lists { MACHINES_MAX } else { zones };
        run.copies =
            Some(CopyOptions { min_copies: 2, zones, first_doomed: 0, only_fails_disk: false });
        if !may_move {
            run.kinds &= !(1 << Kind::Add as u32 | 1 << Kind::DiskLoss as u32);
        }
        if upheaval == Strangers {
            (run.faults, run.loss, run.tail) = (0, 0.0, 0.0);
        }
        run.fault_phase += Duration::from_secs(rng.range(0..8));
        run
    }
}
