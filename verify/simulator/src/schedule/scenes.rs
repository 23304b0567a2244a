//! The events of each [`Scene`]: faults at fixed times, or else the steps of an operator's routine.

use std::time::Duration;

use super::{Fault, Planned};
use crate::options::{Options, SCENE_START, Scene};
use crate::rng::Rng;

mod joins;

const SECOND: Duration = Duration::from_secs(1);

/// Longer than any run. Such a fault ends with the fault phase.
const UNTIL_THE_END: Duration = Duration::from_secs(3_600);

/// Writes the faults of one scene.
struct Script {
    rng: Rng,
    machines: usize,
    /// The time of the next fault.
    at: Duration,
    planned: Vec<Planned>,
}

/// The faults of a scene.
pub(super) fn faults(scene: Scene, options: &Options) -> Vec<Planned> {
    let rng = Rng::new(options.seed, "script");
    let mut script =
        Script { rng, machines: options.machines, at: SCENE_START, planned: Vec::new() };
    match scene {
        Scene::Split => script.split(),
        Scene::RestartAfterSplits => script.restart_after_splits(options.expect_nodes() > Some(1)),
        Scene::ReturnCutOff => script.return_cut_off(),
        Scene::JoinInSplit => script.join_in_split(),
        Scene::StalledBridge => script.stalled_bridge(),
        Scene::LargeMessages => script.large_messages(),
        Scene::SplitInMove => script.split_in_move(),
        Scene::Sleep => script.sleep(),
        Scene::FailedJoins => script.failed_joins(),
        Scene::FullPeers => script.full_peers(),
        Scene::SpareNodes => script.spare_nodes(),
        Scene::JoinAfterMove => script.join_after_move(),
        Scene::UnlinkedShard => script.unlinked_shard(),
        Scene::RollingRestart | Scene::Scaling | Scene::OpenAndClose => {}
    }
    script.planned
}

/// The steps of the operator's routine. The actions of one step happen at once.
pub(crate) fn routine(options: &Options) -> Vec<Vec<Fault>> {
    let mut rng = Rng::new(options.seed, "routine");
    let is_at_once = rng.chance(0.5);
    let steps = |actions: Vec<Fault>| match is_at_once {
        true => vec![actions],
        false => actions.into_iter().map(|action| vec![action]).collect(),
    };
    match options.scene {
        Some(Scene::RollingRestart) => {
            let down_max = *rng.choose(&[SECOND, SECOND * 9]);
            let restart = |machine| {
                vec![Fault::Restart { machine, down: rng.duration(SECOND / 20..down_max) }]
            };
            (0..options.machines).map(restart).collect()
        }
        Some(Scene::Scaling) => {
            // Either the new nodes go again, or the oldest ones do.
            let removed = if rng.chance(0.7) { 3..8 } else { 0..5 };
            let removals = removed.rev().map(|machine| Fault::Remove { machine });
            [steps(vec![Fault::Add { paused: false }; 5]), steps(removals.collect())].concat()
        }
        Some(Scene::OpenAndClose) => {
            let change = vec![Fault::ChangeShard { machine: rng.below(options.machines) }];
            let of_second_shard = (1..options.machines).step_by(2);
            let stops =
                of_second_shard.map(|machine| Fault::Restart { machine, down: UNTIL_THE_END });
            vec![change.clone(), change, stops.skip(1).collect()]
        }
        _ => Vec::new(),
    }
}

impl Script {
    fn add(&mut self, fault: Fault) {
        self.planned.push(Planned { at: self.at, fault });
    }

    /// Lets a random time of up to this many milliseconds pass.
    fn wait_up_to(&mut self, millis: u64) {
        self.at += self.rng.duration(Duration::ZERO..Duration::from_millis(millis));
    }

    fn any_machine(&mut self) -> usize {
        self.rng.below(self.machines)
    }

    fn cut_off(&mut self, side: u32, lasts: Duration) {
        self.add(Fault::Partition { side, one_way: false, lasts });
    }

    fn split(&mut self) {
        self.wait_up_to(3_000);
        let machine = self.any_machine();
        let lasts = UNTIL_THE_END;
        let side = self.rng.u64() as u32;
        let is_inbound = self.rng.chance(0.5);
        let other = (machine + 1) % self.machines;
        let fault = match self.rng.below(4) {
            0 => Fault::OneWayLinks { machine, is_inbound, lasts },
            1 => Fault::Flap { one: machine, other, period: lasts, lasts },
            _ => Fault::Partition { side, one_way: self.rng.chance(0.3), lasts },
        };
        self.add(fault);
    }

    /// The nodes take new incarnations in the short splits, and forget them in the restart.
    fn restart_after_splits(&mut self, expects_nodes: bool) {
        let first = self.any_machine();
        for machine in [first, (first + 1) % self.machines] {
            self.cut_off(1 << machine, SECOND * 8);
            self.at += SECOND * 12;
        }
        self.restart_all();
        // The last node has no peer to hand its likes to, and waits 5 s for one.
        let all_are_back = self.at + SECOND * 11;
        if self.rng.chance(0.3) {
            // Without gossip, a node may never hear that the others are back. Only `expect-nodes` makes it doubt then.
            if !expects_nodes {
                self.at = all_are_back;
            }
            let machine = self.any_machine();
            self.add(Fault::DatagramLoss { machine, lasts: UNTIL_THE_END });
        }
        self.at = all_are_back;
        let machine = self.any_machine();
        self.cut_off(1 << machine, UNTIL_THE_END);
    }

    /// Stops the machines in turn, and starts them again when all have stopped. Returns the last one to stop.
    fn restart_all(&mut self) -> usize {
        let first = self.any_machine();
        let back_at = self.at + SECOND * 4;
        for number in first..first + self.machines {
            let machine = number % self.machines;
            let down = back_at - self.at;
            self.add(Fault::Restart { machine, down });
            self.at += SECOND / 2;
            self.wait_up_to(500);
        }
        (first + self.machines - 1) % self.machines
    }

    fn return_cut_off(&mut self) {
        let last = self.restart_all();
        self.at += SECOND / 2;
        let machine = if self.rng.chance(0.7) { last } else { self.any_machine() };
        self.cut_off(1 << machine, UNTIL_THE_END);
    }

    /// The new machines are on the side of the first ones, which are at most half of the shard.
    fn join_in_split(&mut self) {
        let old = 1 + self.rng.below(self.machines / 2);
        let side = ((1 << old) - 1) | (u32::MAX << self.machines);
        // The split is either there before the new machines, or at first only cuts them off from the larger side.
        let is_split_first = self.rng.chance(0.7);
        if is_split_first {
            self.cut_off(side, UNTIL_THE_END);
        }
        let new = 1 + self.rng.below(3);
        for one in self.machines..self.machines + new {
            self.wait_up_to(4_000);
            self.add(Fault::Add { paused: false });
            for other in (old..self.machines).filter(|_| !is_split_first) {
                self.add(Fault::Flap { one, other, period: UNTIL_THE_END, lasts: UNTIL_THE_END });
            }
        }
        self.at += SECOND * 2;
        if !is_split_first {
            self.cut_off(side, UNTIL_THE_END);
        }
        // A restart or a lost disk on that side must not make a node forget its doubt.
        self.wait_up_to(15_000);
        let machine = if self.rng.chance(0.5) { 0 } else { self.machines + self.rng.below(new) };
        let down = self.rng.duration(SECOND / 20..SECOND * 5);
        match self.rng.below(4) {
            0 => self.add(Fault::Restart { machine, down }),
            1 => self.add(Fault::Kill { machine, down }),
            2 => self.add(Fault::DiskLoss { machine: 0, down }),
            _ => {}
        }
    }

    fn stalled_bridge(&mut self) {
        let machine = self.any_machine();
        let (one, other) = ((machine + 1) % self.machines, (machine + 2) % self.machines);
        let mut faults = [
            Fault::HungDisk { machine, lasts: UNTIL_THE_END },
            Fault::Flap { one, other, period: UNTIL_THE_END, lasts: UNTIL_THE_END },
        ];
        faults.rotate_left(self.rng.below(2));
        for fault in faults {
            self.add(fault);
            self.wait_up_to(13_000);
        }
    }

    /// Comparisons and heartbeats pass, and the frames of a burst don't.
    fn large_messages(&mut self) {
        let machine = self.any_machine();
        let bytes_max = 160 + self.rng.below(100);
        self.add(Fault::LargeMessageLoss { machine, bytes_max });
        self.wait_up_to(3_000);
        let machine = self.any_machine();
        self.add(Fault::Burst { machine, requests: 60 });
    }

    /// The machines belong to the two shards in turn. A disk that hangs in the new shard prolongs the time in which both shards
    /// serve the slots.
    fn split_in_move(&mut self) {
        const OLD_SHARD: u32 = 0b01_0101;
        let of_old_shard = 2 * self.rng.below(3);
        match self.rng.below(3) {
            0 => self.add(Fault::HungDisk { machine: 1, lasts: SECOND * 4 }),
            // One old node misses the handover.
            1 => {
                for other in (1..self.machines).step_by(2) {
                    let lasts = UNTIL_THE_END;
                    self.add(Fault::Flap { one: of_old_shard, other, period: lasts, lasts });
                }
                self.at += SECOND * 9;
            }
            // Only one old node can save the new map before the split, and so only that node hands over.
            _ if of_old_shard == 0 => {
                for machine in [2, 4] {
                    self.add(Fault::HungDisk { machine, lasts: SECOND * 5 });
                }
            }
            _ => {}
        }
        let machine = 2 * self.rng.below(3);
        self.add(Fault::ChangeShard { machine });
        self.wait_up_to(4_000);
        let side = if self.rng.chance(0.8) { OLD_SHARD } else { self.rng.u64() as u32 };
        self.cut_off(side, UNTIL_THE_END);
    }

    /// The network of the machine returns some seconds after the machine does.
    fn sleep(&mut self) {
        let machine = self.any_machine();
        let lasts = self.rng.duration(SECOND * 5..SECOND * 50);
        self.add(Fault::Sleep { machine, lasts });
        let without_network = lasts + self.rng.duration(Duration::ZERO..SECOND * 6);
        self.cut_off(1 << machine, without_network);
    }

    fn failed_joins(&mut self) {
        for _ in 0..3 {
            let lasts = self.rng.duration(SECOND * 2..SECOND * 4);
            self.add(Fault::FailedJoin { lasts });
            self.wait_up_to(4_000);
        }
    }
}
