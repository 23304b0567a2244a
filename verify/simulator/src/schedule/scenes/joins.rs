//! The events of the scenes about joins.

use std::time::Duration;

use likewise_replica::request::memory::Memory;

use super::{SECOND, Script, UNTIL_THE_END};
use crate::options::SCENE_START;
use crate::schedule::Fault;

/// The machines of the second shard, if there are two shards.
const SECOND_SHARD: [usize; 3] = [1, 3, 5];

impl Script {
    /// The keeper's memory is full or its disk hangs, perhaps since a restart. The third node may be full too.
    pub(super) fn full_peers(&mut self) {
        let keeper = self.leave_likes_at_one_node();
        if self.rng.chance(0.3) {
            self.add(Fault::Kill { machine: keeper, down: SECOND / 10 });
            self.at += SECOND / 5;
        }
        self.stall(keeper);
        let third = 3 - keeper;
        self.at += SECOND;
        if self.rng.chance(0.5) {
            self.stall(third);
        }
    }

    /// The keeper is cut off, stopped or killed.
    pub(super) fn spare_nodes(&mut self) {
        let machine = self.leave_likes_at_one_node();
        match self.rng.below(3) {
            0 => self.cut_off(1 << machine, UNTIL_THE_END),
            1 => self.add(Fault::Restart { machine, down: UNTIL_THE_END }),
            _ => self.add(Fault::Kill { machine, down: UNTIL_THE_END }),
        }
        for _ in 0..=self.rng.below(2) {
            self.wait_up_to(4_000);
            self.add(Fault::Add { paused: false });
        }
    }

    /// Machine 0 is the keeper, machine 2 is the only source of slots, and machine 4 is replaced.
    pub(super) fn join_after_move(&mut self) {
        // Machine 0 misses the move, and takes likes for the slots that have moved.
        self.separate(0, 2, UNTIL_THE_END);
        self.separate(0, 4, SECOND * 30);
        self.add(Fault::OneWayLinks { machine: 0, is_inbound: false, lasts: SECOND * 30 });
        self.cut_off(1, SECOND * 10);
        self.add(Fault::Burst { machine: 0, requests: 20 });
        self.add(Fault::ChangeShard { machine: 2 });

        // After a restart, it hears of the move and stops serving those slots, but can't send their likes.
        self.at += SECOND * 9;
        self.add(Fault::Kill { machine: 0, down: SECOND });
        self.at += SECOND * 10;
        for other in SECOND_SHARD {
            self.separate(0, other, UNTIL_THE_END);
        }
        self.add(Fault::ChangeShard { machine: 2 });
        self.at += SECOND * 7;
        let down = self.rng.duration(SECOND / 20..SECOND * 5);
        self.add(Fault::DiskLoss { machine: 4, down });

        // The new node may lose its last link to a node that serves the slots, and the keeper may stall and die.
        self.at += down;
        self.wait_up_to(4_000);
        match self.rng.below(4) {
            0 => self.separate(4, 2, UNTIL_THE_END),
            1 => self.add(Fault::Kill { machine: 2, down: UNTIL_THE_END }),
            2 => self.stall(2),
            _ => {}
        }
        if self.rng.chance(0.4) {
            self.stall(0);
            self.wait_up_to(20_000);
            self.add(Fault::Kill { machine: 0, down: UNTIL_THE_END });
        }
    }

    /// The second shard starts after the first one has formed.
    pub(super) fn unlinked_shard(&mut self) {
        self.at = Duration::ZERO;
        for machine in SECOND_SHARD {
            for is_inbound in [false, true] {
                self.add(Fault::OneWayLinks { machine, is_inbound, lasts: UNTIL_THE_END });
            }
            self.cut_off(1 << machine, SCENE_START + SECOND);
        }
    }

    /// Two of three nodes take likes while the third one is down, and then one of the two loses its disk. Returns the
    /// other one, the *keeper*. The third node is back after half a second, and the new node a little later.
    fn leave_likes_at_one_node(&mut self) -> usize {
        // With copies, only the zone of machine 0 may lose its disk.
        let replaced = 0;
        let keeper = 1 + self.rng.below(2);
        let third = 3 - keeper;
        self.add(Fault::Kill { machine: third, down: SECOND * 7 / 2 });
        self.add(Fault::Burst { machine: replaced, requests: 20 });
        self.at += SECOND * 3;
        let down = self.rng.duration(SECOND..SECOND * 12);
        self.add(Fault::DiskLoss { machine: replaced, down });
        keeper
    }

    fn stall(&mut self, machine: usize) {
        let lasts = UNTIL_THE_END;
        let fault = match self.rng.below(4) {
            0 => Fault::HungDisk { machine, lasts },
            1 => Fault::MemoryFull { machine, level: Memory::Exhausted, lasts },
            _ => Fault::MemoryFull { machine, level: Memory::Critical, lasts },
        };
        self.add(fault);
    }

    fn separate(&mut self, one: usize, other: usize, lasts: Duration) {
        self.add(Fault::Flap { one, other, period: lasts, lasts });
    }
}
