//! The steps by which an operator makes a [`Slip`]. The world [undoes](crate::world) the slip after the fault phase.

use std::time::Duration;

use likewise_replica::limits::RESUME_TIMEOUT;

use super::{Fault, Planned, fault_times};
use crate::options::{ADDED_MAX, Options, Slip};
use crate::rng::Rng;

const SECOND: Duration = Duration::from_secs(1);

/// How long a voter is down that only the recovery phase starts again.
const UNTIL_RECOVERY: Duration = Duration::from_hours(1);

/// The number in a name that no machine has.
const MISSPELT: usize = 31;

/// The machines of the first shard before the slip.
struct Before {
    voters: Vec<usize>,
    /// The voters and the further machines, without the voter that is down.
    running: Vec<usize>,
    absent: Option<usize>,
    /// The number of the first machine that is added.
    next: usize,
}

/// The list of these machines.
fn bits(machines: impl IntoIterator<Item = usize>) -> u32 {
    machines.into_iter().fold(0, |list, machine| list | 1 << machine)
}

/// The steps of the operator.
pub(super) fn faults(options: &Options, rng: &mut Rng) -> Vec<Planned> {
    let (slip, absent) = options.slip().expect("the run has a slip");
    let machines = (0..options.machines).step_by(options.shards);
    let before = Before {
        voters: machines.clone().take(options.listed_voters().unwrap_or_default()).collect(),
        running: machines.filter(|&machine| Some(machine) != absent).collect(),
        absent,
        next: options.machines,
    };
    let (victim, list) = (before.voters[0], bits(before.voters.clone()));
    let steps = match slip {
        Slip::OtherList => other_list(&before, rng),
        Slip::InterruptedGrowth => interrupted_growth(&before, rng),
        Slip::DuplicateName => vec![(early(rng) * 2, Fault::AddAs { name: victim, list })],
        Slip::WrongName => vec![(early(rng), Fault::Rename { machine: victim, name: MISSPELT })],
        Slip::ForgottenShard => forgotten_shard(&before, rng),
        Slip::OldCopy => old_copy(&before, true),
        Slip::OldCopyWithBackup => old_copy(&before, false),
    };
    let stop =
        absent.map(|machine| (Duration::ZERO, Fault::Kill { machine, down: UNTIL_RECOVERY }));
    let start = fault_times(options).start;
    stop.into_iter().chain(steps).map(|(at, fault)| Planned { at: start + at, fault }).collect()
}

/// A time in the first half of the slip.
fn early(rng: &mut Rng) -> Duration {
    rng.duration(SECOND / 10..SECOND * 4)
}

/// Most machines get a list, one after the other. The operator gives up before the others have it.
fn roll_out(list: u32, machines: &[usize], rng: &mut Rng) -> Vec<(Duration, Fault)> {
    let reach = *rng.choose(&[0.5, 1.0]);
    let mut steps = Vec::new();
    for &machine in machines {
        let step = (early(rng), Fault::ChangeList { machine, list });
        steps.extend(rng.chance(reach).then_some(step));
    }
    steps
}

fn other_list(before: &Before, rng: &mut Rng) -> Vec<(Duration, Fault)> {
    let never_starts = before.absent.filter(|_| rng.chance(0.5)).unwrap_or(MISSPELT);
    let flips = 1 + rng.below(3);
    let flip = |list: u32, _| list ^ 1 << *rng.choose(&before.running);
    let old = bits(before.voters.clone());
    let list = (0..flips).fold(old, flip) | 1 << never_starts;
    // A voter that is off the new list hears nothing of its votes. So that voter can't go back to a list without most of them.
    let is_mostly_new = (list & !old).count_ones() > list.count_ones() / 2;
    let mut machines = before.running.clone();
    machines.retain(|machine| !is_mostly_new || (old & !list) >> machine & 1 == 0);
    roll_out(list, &machines, rng)
}

fn interrupted_growth(before: &Before, rng: &mut Rng) -> Vec<(Duration, Fault)> {
    let added = before.next..before.next + *rng.choose(&[1, 2, 2, 2, ADDED_MAX]);
    let list = bits(before.voters.iter().copied().chain(added.clone()));
    let mut steps = roll_out(list, &before.running, rng);
    // The last machine starts only if a voter is down, which then keeps the list from forming.
    let started = added.start..added.end - usize::from(before.absent.is_none());
    steps.extend(started.map(|name| (early(rng), Fault::AddAs { name, list })));
    steps
}

/// At least the first new machine meets the old ones. The others may start behind the break, and the first one may restart there.
fn forgotten_shard(before: &Before, rng: &mut Rng) -> Vec<(Duration, Fault)> {
    let added = before.next..before.next + 3;
    let (list, breaks_at) = (bits(added.clone()), SECOND * 3 / 2);
    let mut steps = vec![(breaks_at, Fault::CutOffAdded)];
    for name in added {
        let is_late = name > before.next && rng.chance(0.5);
        let at = if is_late { breaks_at + SECOND / 10 } else { Duration::ZERO };
        steps.push((at, Fault::AddAs { name, list }));
        let restart = Fault::Kill { machine: name, down: SECOND / 10 };
        steps.extend(rng.chance(0.5).then(|| (breaks_at + early(rng), restart)));
    }
    steps
}

/// The first voter and a bare majority confirm clicks. Then that voter gets its old disk, and meets only the voters that have
/// missed those clicks. The old disk is from an earlier run if the voter `restarts` after the copy.
fn old_copy(before: &Before, restarts: bool) -> Vec<(Duration, Fault)> {
    let (machine, others) = (before.voters[0], &before.voters[1..]);
    let (lagging, current) = others.split_at(others.len() / 2);
    let (down, after) = (SECOND / 10, SECOND * 6);
    let mut steps = vec![(Duration::ZERO, Fault::Rollback { machine, after, down })];
    steps.extend(restarts.then_some((SECOND / 2, Fault::Kill { machine, down })));
    let lags = |&machine| (after / 2, Fault::Kill { machine, down: after / 2 + down });
    let goes = |&machine| (after - down, Fault::Kill { machine, down: RESUME_TIMEOUT * 2 });
    steps.extend(lagging.iter().map(lags).chain(current.iter().map(goes)));
    steps
}
