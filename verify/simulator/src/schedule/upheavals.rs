//! What an operator does to a cluster of any size: see [`Upheaval`].

use std::time::Duration;

use super::{Fault, Planned, fault_times, slips};
use crate::options::{ElectorateOptions, Options, Upheaval};
use crate::rng::Rng;

const SECOND: Duration = Duration::from_secs(1);

/// The steps of the operator, and the splits that go with them.
pub(super) fn faults(options: &Options) -> Vec<Planned> {
    let Some(electorates) = options.electorates else { return Vec::new() };
    let rng = &mut Rng::new(options.seed, "upheaval");
    let mut planned = match electorates.upheaval {
        Upheaval::Scaling => scaling(options, electorates, rng),
        Upheaval::Replacing => replacing(options, electorates, rng),
        Upheaval::Lists if rng.chance(0.4) => secession(options, electorates, rng),
        Upheaval::Lists => changing_lists(options, rng),
        Upheaval::Strangers => return strangers(options, electorates),
        Upheaval::Slip { .. } => slips::faults(options, rng),
    };
    let splits = if electorates.upheaval.has_strangers() { 0 } else { rng.below(3) };
    for _ in 0..splits {
        let lasts = rng.duration(SECOND / 2..SECOND * 4);
        let fault = Fault::Partition { side: rng.u64() as u32, one_way: false, lasts };
        planned.push(Planned { at: rng.duration(fault_times(options)), fault });
    }
    if options.moves > 0 {
        planned.extend(hard_moves(options, electorates, rng));
    }
    planned.retain(|planned| planned.at < options.fault_phase);
    planned
}

/// The last shard is opened and closed in turn. Or its slots move while most of its voters are cut off.
fn hard_moves(options: &Options, electorates: ElectorateOptions, rng: &mut Rng) -> Vec<Planned> {
    let at = fault_times(options).start + SECOND;
    let change = |at| Planned { at, fault: Fault::ChangeShard { machine: 0 } };
    match rng.below(4) {
        0 => (0..3).map(|number| change(at + SECOND * 2 * number)).collect(),
        1 => {
            let of_last_shard = (options.shards - 1..).step_by(options.shards);
            let side =
                of_last_shard.take(electorates.voters / 2 + 1).map(|machine| 1 << machine).sum();
            let fault = Fault::Partition { side, one_way: false, lasts: SECOND * 10 };
            vec![Planned { at, fault }, change(at)]
        }
        _ => Vec::new(),
    }
}

/// The cluster grows at once, and most of the further machines go again, with or without a farewell.
fn scaling(options: &Options, electorates: ElectorateOptions, rng: &mut Rng) -> Vec<Planned> {
    let times = fault_times(options);
    let grows_at = rng.duration(SECOND..times.start + SECOND * 2);
    let shrinks_at = rng.duration(times.start + SECOND * 3..times.end);
    let mut planned = Vec::new();
    for machine in electorates.voters * options.shards..electorates.machines_max {
        let mut plan = |at, fault| planned.push(Planned { at, fault });
        if machine >= options.machines {
            plan(grows_at + rng.duration(Duration::ZERO..SECOND), Fault::Add { paused: false });
        }
        let at = shrinks_at + rng.duration(Duration::ZERO..SECOND);
        match rng.below(4) {
            0 => {}
            1 => plan(at, Fault::Destroy { machine }),
            _ => plan(at, Fault::Remove { machine }),
        }
    }
    planned
}

/// Voters lose their disks, often just after they have confirmed a write that no other voter has.
fn replacing(options: &Options, electorates: ElectorateOptions, rng: &mut Rng) -> Vec<Planned> {
    let count = 1 + rng.below(4);
    let replace = |_| {
        let voter = rng.below(electorates.voters * options.shards);
        let down = rng.duration(SECOND / 100..SECOND / 5);
        let fault = match rng.chance(0.5) {
            true => Fault::DiskLoss { machine: voter, down },
            false => Fault::ReplacedVoter {
                // The last machine of the voter's shard, which is no voter if the shard has further nodes.
                machine: options.machines - options.shards + voter % options.shards,
                voter,
                alone: rng.duration(SECOND / 20..SECOND / 5),
                down,
                apart: rng.duration(SECOND..SECOND * 4),
            },
        };
        Planned { at: rng.duration(fault_times(options)), fault }
    };
    (0..count).map(replace).collect()
}

/// The list of the first shard changes several times. Most changes replace, add or drop one name of the last list.
fn changing_lists(options: &Options, rng: &mut Rng) -> Vec<Planned> {
    let machines = Vec::from_iter((0..options.machines).step_by(options.shards));
    let first = machines.iter().take(options.electorates.map_or(0, |it| it.voters));
    let mut list: u32 = first.map(|machine| 1 << machine).sum();
    let mut at = fault_times(options).start;
    let mut planned = Vec::new();
    // The chances that a node gets a new list, if that list names the node and if it does not.
    let (reach_of_voters, reach_of_others) = *rng.choose(&[(0.7, 0.7), (1.0, 0.0), (1.0, 1.0)]);
    for _ in 0..1 + rng.below(6) {
        let last = list;
        while list == last || !(2..=5).contains(&list.count_ones()) {
            let flips = *rng.choose(&[1, 2, 2, 2, 4]);
            list = (0..flips).fold(last, |list, _| list ^ 1 << *rng.choose(&machines));
        }
        let pace = *rng.choose(&[SECOND / 4, SECOND, SECOND * 2]);
        for &machine in &machines {
            let at = at + rng.duration(Duration::ZERO..pace);
            let planned_here = Planned { at, fault: Fault::ChangeList { machine, list } };
            let reach = if list >> machine & 1 == 1 { reach_of_voters } else { reach_of_others };
            planned.extend(rng.chance(reach).then_some(planned_here));
        }
        at += pace + rng.duration(Duration::ZERO..SECOND * 2);
    }
    planned
}

/// Some machines of the first shard go through lists that drop one voter after the other, and the dropped voters keep theirs.
fn secession(options: &Options, electorates: ElectorateOptions, rng: &mut Rng) -> Vec<Planned> {
    let machines = Vec::from_iter((0..options.machines).step_by(options.shards));
    let (voters, further) = machines.split_at(electorates.voters);
    let steps = further.len().min(voters.len());
    let mut list: u32 = voters.iter().map(|machine| 1 << machine).sum();
    let mut at = fault_times(options).start;
    let mut planned = Vec::new();
    for step in 0..steps {
        list ^= 1 << voters[step] | 1 << further[step];
        if step + 1 == steps || rng.chance(0.5) {
            at += rng.duration(SECOND / 2..SECOND * 2);
            let change = |&machine| Planned { at, fault: Fault::ChangeList { machine, list } };
            planned.extend(machines[steps..].iter().map(change));
        }
    }
    planned
}

/// Empty machines join, whose list names only themselves.
fn strangers(options: &Options, electorates: ElectorateOptions) -> Vec<Planned> {
    let added = options.machines..electorates.machines_max;
    let of_first_shard = added.clone().step_by(options.shards);
    let list = of_first_shard.clone().map(|machine| 1 << machine).sum();
    let at = fault_times(options).start;
    let adds = added.map(|_| Fault::Add { paused: false });
    let lists = of_first_shard.map(|machine| Fault::ChangeList { machine, list });
    adds.chain(lists).map(|fault| Planned { at, fault }).collect()
}
