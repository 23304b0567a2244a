//! The runs in which an operator makes one slip in the first shard, and then undoes the slip.

use std::time::Duration;

use likewise_journal::journal::Durability;
use likewise_replica::limits::JOIN_TIMEOUT;

use super::{CopyOptions, ElectorateOptions, Options, Upheaval};
use crate::rng::Rng;
use crate::schedule::Kind;

/// The most machines before the slip.
const FIRST_MACHINES_MAX: usize = 7;

/// The most machines that a slip adds.
pub(crate) const ADDED_MAX: usize = 4;

/// The faults that happen besides a slip. Each of them ends by itself, and loses no data.
const PASSING_FAULTS: u32 = 1 << Kind::Kill as u32
    | 1 << Kind::PowerLoss as u32
    | 1 << Kind::Restart as u32
    | 1 << Kind::Pause as u32
    | 1 << Kind::Partition as u32
    | 1 << Kind::SlowDisk as u32;

/// What the operator gets wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Slip {
    /// Some nodes get another list, which has a misspelt name or a voter that is down.
    OtherList,
    /// The list grows by new machines, of which at least one never starts.
    InterruptedGrowth,
    /// A new machine gets the name of a running voter.
    DuplicateName,
    /// The new machine of a voter gets a name that is not on the list.
    WrongName,
    /// The voters of a new shard start without `--shard`, and the network then breaks.
    ForgottenShard,
    /// A voter starts on a copy of its folder from before its last start.
    OldCopy,
    /// A voter starts on a copy of its folder from its last run, and its backup proves that the copy is old.
    OldCopyWithBackup,
}

impl Slip {
    /// All slips.
    pub const ALL: [Self; 7] = [
        Self::OtherList,
        Self::InterruptedGrowth,
        Self::DuplicateName,
        Self::WrongName,
        Self::ForgottenShard,
        Self::OldCopy,
        Self::OldCopyWithBackup,
    ];

    /// The sizes of the list. A sole voter has one copy, so only its own disk keeps the promise.
    const fn voters(self) -> &'static [usize] {
        match self {
            Self::OtherList => &[1, 2, 3, 3, 3, 4, 5, 7],
            Self::InterruptedGrowth => &[1, 1, 1, 2, 3, 3, 5],
            Self::DuplicateName | Self::WrongName | Self::ForgottenShard => &[2, 3, 3, 3, 4, 5, 7],
            Self::OldCopy | Self::OldCopyWithBackup => &[3, 3, 3, 5, 7],
        }
    }

    /// The fewest voters with which the slip can be undone while one of them is down. A voter that must copy anew needs a
    /// majority of the others.
    const fn voters_with_a_spare(self) -> usize {
        match self {
            Self::OtherList | Self::InterruptedGrowth | Self::ForgottenShard => 3,
            Self::DuplicateName | Self::WrongName => 5,
            Self::OldCopy | Self::OldCopyWithBackup => usize::MAX,
        }
    }
}

impl Options {
    /// Makes this a run about a slip.
    pub(super) fn with_slip(self) -> Self {
        let mut run = self.with_stories();
        let mut rng = Rng::new(run.seed, "slips");
        let slip = *rng.choose(&Slip::ALL);
        let voters = *rng.choose(slip.voters());
        // A write that another shard forwards to a sole voter has one copy, whatever the forwarding node waits for.
        let fits_twice = (2..=FIRST_MACHINES_MAX / 2).contains(&voters);
        run.shards = 1 + usize::from(fits_twice && rng.chance(0.3));
        (run.first_shards, run.moves, run.troubles_handovers) = (run.shards, 0, false);
        let room = if voters == 1 { 0 } else { FIRST_MACHINES_MAX / run.shards - voters };
        run.machines = run.shards * (voters + room.min(*rng.choose(&[0, 0, 1, 2, 4])));
        let has_absent = voters >= slip.voters_with_a_spare() && rng.chance(0.6);
        let absent = has_absent.then_some((voters - 1) * run.shards);
        let (machines_max, upheaval) = (run.machines + ADDED_MAX, Upheaval::Slip { slip, absent });
        run.electorates = Some(ElectorateOptions { voters, machines_max, upheaval });
        run.durability = vec![Some(Durability::Always); run.machines];
        let zones = machines_max;
        run.copies =
            Some(CopyOptions { min_copies: 2, zones, first_doomed: 0, only_fails_disk: false });
        run.kinds &= PASSING_FAULTS;
        if slip == Slip::ForgottenShard {
            (run.faults, run.loss, run.tail) = (0, 0.0, 0.0);
        }
        // Empty voters that are cut off also wait until gossip has marked the others as down.
        let seconds = if slip == Slip::ForgottenShard { 20 } else { 8 };
        run.fault_phase = JOIN_TIMEOUT + Duration::from_secs(seconds);
        run
    }

    /// The slip of the run, and the voter that is down meanwhile.
    #[must_use]
    pub const fn slip(&self) -> Option<(Slip, Option<usize>)> {
        match self.electorates {
            Some(ElectorateOptions { upheaval: Upheaval::Slip { slip, absent }, .. }) => {
                Some((slip, absent))
            }
            _ => None,
        }
    }
}
