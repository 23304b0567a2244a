//! Injects faults, and ends them.

use std::net::SocketAddr;
use std::time::Duration;

use likewise_replica::input::Input;
use likewise_replica::request::memory::Memory;

use super::nodes::address;
use super::{Event, World};
use crate::machine::Machine;
use crate::schedule::Fault;

/// The most machines of a run, unless the run is about a cluster of any size.
const MACHINES_MAX: usize = 10;

/// How long syncs or writes fail. A journal that notices it stays failed.
const BROKEN: Duration = Duration::from_secs(2);

/// How often a voter restarts until the others recognize the image of its disk as old.
const IMAGE_TRIES: u32 = 4;

/// The end of a fault, or its next step.
#[derive(Clone, Debug)]
pub(super) enum FaultEnd {
    Pause(usize),
    Sleep { machine: usize, since: Duration },
    FailedJoin(usize),
    SlowProcess(usize),
    Cut(Vec<(usize, usize)>),
    Flap { pairs: Vec<(usize, usize)>, is_cut: bool, period: Duration, until: Duration },
    PacketLoss(usize),
    DatagramLoss(usize),
    DiskFull(usize),
    MemoryFull(usize),
    FileLimit(usize),
    SlowDisk(usize),
    HungDisk(usize),
    Firewall(Vec<(usize, usize)>),
    BrokenDisk(usize),
    Image { machine: usize, down: Duration, tries: u32 },
    Alone { machine: usize, voter: usize, down: Duration, apart: Duration },
    Apart { machine: usize, voter: usize, until: Duration },
}

impl World {
    pub(super) fn inject_planned(&mut self, number: usize) {
        let fault = self.planned[number].fault.clone();
        self.inject_and_record(number, &fault);
    }

    pub(super) fn inject_and_record(&mut self, number: usize, fault: &Fault) {
        let is_injected = self.inject(fault);
        if let Some(kind) = fault.kind() {
            self.disturb(matches!(fault, Fault::Add { .. } | Fault::Forget { .. }));
            self.stats.faults += u64::from(is_injected);
            self.stats.faults_by_kind[kind as usize] += u64::from(is_injected);
        }
        self.record(number, "fault", u64::from(is_injected), || {
            format!("{fault:?}{}", if is_injected { "" } else { " (no effect)" })
        });
    }

    /// Injects a fault. Returns false if it has no effect.
    fn inject(&mut self, fault: &Fault) -> bool {
        if !fault.is_about_less_than(self.machines.len())
            || !self.copies_tolerate(fault)
            || !self.voters_tolerate(fault)
        {
            return false;
        }
        match *fault {
            Fault::Kill { machine, down } => {
                self.inject_restart(machine, down, |world| world.kill(machine))
            }
            Fault::PowerLoss { machine, down } => {
                self.inject_restart(machine, down, |world| world.lose_power(machine))
            }
            Fault::DiskLoss { machine, down } => {
                self.inject_restart(machine, down, |world| _ = world.lose_disk(machine))
            }
            Fault::Rollback { machine, after, down } => {
                let host = &mut self.machines[machine];
                let has_one = host.durability.is_some() && host.node.is_some();
                if has_one {
                    (host.image, host.image_ledger) =
                        (Some(host.disk.image()), host.ledger.clone());
                    host.ballot.imaged = host.ballot.saved.clone();
                    let fault_end = FaultEnd::Image { machine, down, tries: IMAGE_TRIES };
                    self.after(after, Event::FaultEnd(fault_end));
                }
                has_one
            }
            Fault::Pause { machine, lasts } => {
                self.machines[machine].pauses += 1;
                self.end_after(lasts, FaultEnd::Pause(machine))
            }
            Fault::SlowProcess { machine, lasts, turn } => {
                self.machines[machine].slow_turn = Some(turn);
                self.end_after(lasts, FaultEnd::SlowProcess(machine))
            }
            Fault::ClockJump { machine, by } => {
                let now = self.now;
                self.machines[machine].clock.jump(now, by);
                self.machines[machine].monotonic.jump(now, by);
                self.wake(machine);
                true
            }
            Fault::Sleep { machine, lasts } => {
                self.machines[machine].pauses += 1;
                self.end_after(lasts, FaultEnd::Sleep { machine, since: self.now })
            }
            Fault::MemoryFull { machine, level, lasts } => {
                self.set_memory(machine, level)
                    && self.end_after(lasts, FaultEnd::MemoryFull(machine))
            }
            ref of_the_network => self.inject_network_fault(of_the_network),
        }
    }

    fn inject_network_fault(&mut self, fault: &Fault) -> bool {
        match *fault {
            Fault::Partition { side, one_way, lasts } => self.partition(side, one_way, lasts),
            Fault::Flap { one, other, period, lasts } => {
                let pairs = vec![(one, other), (other, one)];
                let until = self.now + lasts;
                self.end_fault(FaultEnd::Flap { pairs, is_cut: false, period, until });
                one != other
            }
            Fault::PacketLoss { machine, loss, lasts } => {
                self.network.set_packet_loss(machine, Some(loss));
                self.end_after(lasts, FaultEnd::PacketLoss(machine))
            }
            Fault::DatagramLoss { machine, lasts } => {
                self.network.set_datagram_loss(machine, true);
                self.end_after(lasts, FaultEnd::DatagramLoss(machine))
            }
            Fault::OneWayLinks { machine, is_inbound, lasts } => {
                let pair = |other| if is_inbound { (other, machine) } else { (machine, other) };
                let pairs: Vec<_> = (0..self.machines.len()).map(pair).collect();
                self.network.set_firewall(&pairs, true);
                self.end_after(lasts, FaultEnd::Firewall(pairs))
            }
            Fault::LargeMessageLoss { machine, bytes_max } => {
                self.network.limit_messages(machine, bytes_max);
                true
            }
            ref of_a_disk => self.inject_disk_fault(of_a_disk),
        }
    }

    /// Tells a node the level of its memory, which lasts until a restart at most. Returns false if the node is down.
    pub(super) fn set_memory(&mut self, machine: usize, level: Memory) -> bool {
        let Some(node) = &mut self.machines[machine].node else { return false };
        if std::mem::replace(&mut node.memory, level) != level {
            self.enqueue(machine, Input::Memory(level));
        }
        true
    }

    fn inject_disk_fault(&mut self, fault: &Fault) -> bool {
        match *fault {
            Fault::DiskFull { machine, lasts } => {
                // Existing files stay, and can't grow.
                self.machines[machine].set_disk_faults(|faults| faults.bytes_max = Some(0));
                self.end_after(lasts, FaultEnd::DiskFull(machine))
            }
            Fault::FileLimit { machine, lasts } => {
                self.machines[machine].set_disk_faults(|faults| faults.descriptors = true);
                let has_disk = self.machines[machine].durability.is_some();
                self.end_after(lasts, FaultEnd::FileLimit(machine)) && has_disk
            }
            Fault::SyncFails { machine } => self.break_disk(machine, |disk| {
                disk.sync = true;
                disk.sync_folder = true;
            }),
            Fault::WriteFails { machine } => self.break_disk(machine, |disk| disk.write = true),
            Fault::SlowDisk { machine, sync, lasts } => {
                self.machines[machine].slow_sync = Some(sync);
                self.end_after(lasts, FaultEnd::SlowDisk(machine))
            }
            Fault::HungDisk { machine, lasts } => {
                self.machines[machine].hangs += 1;
                self.end_after(lasts, FaultEnd::HungDisk(machine))
            }
            ref of_members => self.inject_member_fault(of_members),
        }
    }

    fn inject_member_fault(&mut self, fault: &Fault) -> bool {
        match *fault {
            Fault::Add { paused } => self.add(paused),
            Fault::FailedJoin { lasts } => {
                let machine = self.machines.len();
                self.add(false) && {
                    self.machines[machine].never_joins = true;
                    self.end_after(lasts, FaultEnd::FailedJoin(machine))
                }
            }
            Fault::ChangeShard { machine } => {
                self.change_shard(machine, self.options.shards - 1, self.copies() as u8);
                true
            }
            Fault::ChangeList { machine, list } => self.change_list(machine, list),
            Fault::AddAs { name, list } => self.add_as(name, list),
            Fault::Rename { machine, name } => self.rename(machine, name),
            Fault::CutOffAdded => self.cut_off_added(),
            Fault::Remove { machine } => {
                self.may_lose(machine) && {
                    self.leave(machine, None);
                    true
                }
            }
            Fault::Destroy { machine } => {
                self.may_lose(machine) && {
                    self.take_away(machine, false);
                    true
                }
            }
            Fault::Restart { machine, down } => {
                let runs = self.machines[machine].node.is_some();
                self.leave(machine, Some(down));
                runs
            }
            Fault::Move { machine, down } => {
                let to = self.another_address(machine);
                self.inject_restart(machine, down, |world| {
                    world.kill(machine);
                    world.machines[machine].address = to;
                })
            }
            Fault::Swap { one, other, down } => self.swap(one, other, down),
            Fault::Forget { machine } => self.forget_gone(machine),
            Fault::ReplacedVoter { machine, voter, alone, down, apart } => {
                self.isolate_voter(machine, voter, (alone, down, apart))
            }
            Fault::Burst { machine, requests } => {
                self.burst(machine, requests);
                true
            }
            _ => unreachable!("other faults are handled before"),
        }
    }

    fn add(&mut self, paused: bool) -> bool {
        if self.machines.len()
            >= self.options.electorates.map_or(MACHINES_MAX, |it| it.machines_max)
        {
            return false;
        }
        let durability = self.options.durability[0];
        let machine = self.add_machine(durability);
        self.after(Duration::ZERO, Event::Start { machine, epoch: 0 });
        if paused {
            self.machines[machine].pauses += 1;
            self.after(Duration::from_secs(3), Event::FaultEnd(FaultEnd::Pause(machine)));
        }
        true
    }

    fn swap(&mut self, one: usize, other: usize, down: Duration) -> bool {
        let runs = |machine: usize| self.machines[machine].node.is_some();
        if one == other || !runs(one) || !runs(other) {
            return false;
        }
        self.inject_restart(one, down, |world| world.kill(one));
        self.inject_restart(other, down, |world| world.kill(other));
        let address = self.machines[one].address;
        self.machines[one].address = self.machines[other].address;
        self.machines[other].address = address;
        true
    }

    fn burst(&mut self, machine: usize, requests: usize) {
        let client = self.rng.below(self.clients.len());
        for _ in 0..requests {
            let operation = self.clients[client].unawaited_operation(&mut self.model);
            self.after(Duration::ZERO, Event::Request { client, operation, machine });
        }
    }

    /// Affects only a running node, which restarts after `down`.
    fn inject_restart(
        &mut self,
        machine: usize,
        down: Duration,
        inject: impl FnOnce(&mut Self),
    ) -> bool {
        if self.machines[machine].node.is_none() {
            return false;
        }
        inject(self);
        let epoch = self.machines[machine].epoch;
        self.after(down, Event::Start { machine, epoch });
        true
    }

    fn end_after(&mut self, lasts: Duration, fault_end: FaultEnd) -> bool {
        self.after(lasts, Event::FaultEnd(fault_end));
        true
    }

    /// Whether the cluster can lose this machine.
    pub(super) fn may_lose(&self, machine: usize) -> bool {
        let others = self.machines.iter().enumerate();
        let is_other =
            |number| number != machine && self.shard_of(number) == self.shard_of(machine);
        let is_leaving = |host: &Machine| {
            self.moves.is_some() && host.node.as_ref().is_some_and(|node| node.leaving.is_some())
        };
        let others = others
            .filter(|&(number, host)| is_other(number) && !host.is_gone && !is_leaving(host))
            .count();
        others >= self.copies() && self.machines[machine].node.is_some()
    }

    fn break_disk(
        &mut self,
        machine: usize,
        breaks: impl FnOnce(&mut likewise_journal::disk::memory::Faults),
    ) -> bool {
        let host = &mut self.machines[machine];
        host.set_disk_faults(breaks);
        let has_disk = host.durability.is_some();
        self.end_after(BROKEN, FaultEnd::BrokenDisk(machine)) && has_disk
    }

    fn partition(&mut self, side: u32, one_way: bool, lasts: Duration) -> bool {
        // In a scene, the machines that are added later have a side too.
        let machines = 0..self.options.scene.map_or(self.machines.len(), |_| MACHINES_MAX);
        let is_in = |machine: usize| side >> machine & 1 == 1;
        let mut pairs = Vec::new();
        for from in machines.clone().filter(|&machine| is_in(machine)) {
            for to in machines.clone().filter(|&machine| !is_in(machine)) {
                pairs.push((from, to));
                pairs.extend((!one_way).then_some((to, from)));
            }
        }
        self.network.cut(&pairs, true);
        let cuts = !pairs.is_empty();
        self.end_after(lasts, FaultEnd::Cut(pairs)) && cuts
    }

    /// The address of a removed machine, or a new one.
    fn another_address(&mut self, machine: usize) -> SocketAddr {
        let is_taken = |address| {
            let mut others = self.machines.iter().filter(|host| !host.is_gone);
            others.any(|host| host.address == address)
        };
        let left = self.machines.iter().filter(|host| host.is_gone).map(|host| host.address);
        let left = left.clone().find(|&address| !is_taken(address));
        let fresh = address(100 + machine + 10 * self.machines[machine].epoch as usize);
        left.unwrap_or(fresh)
    }

    pub(super) fn forget_gone(&mut self, machine: usize) -> bool {
        let local = self.machines[machine].monotonic.shows(self.now);
        let Some(node) = &mut self.machines[machine].node else { return false };
        let members = node.membership.members().filter(|member| !member.state.is_active());
        let gone: Vec<_> = members.map(|member| member.identity.node).collect();
        self.has_forgotten |= !gone.is_empty();
        for &member in &gone {
            if let Err(error) = node.membership.forget(member, local) {
                let detail = format!("n{machine}: {member}: {error}");
                self.fail("an inactive member can be forgotten", detail);
                return true;
            }
        }
        self.drive_membership(machine);
        !gone.is_empty()
    }

    pub(super) fn end_fault(&mut self, fault_end: FaultEnd) {
        match fault_end {
            FaultEnd::Pause(machine) => {
                let host = &mut self.machines[machine];
                host.pauses = host.pauses.saturating_sub(1);
                self.wake(machine);
            }
            FaultEnd::Sleep { machine, since } => {
                self.machines[machine].monotonic.stood_still(since, self.now);
                self.end_fault(FaultEnd::Pause(machine));
            }
            FaultEnd::FailedJoin(machine) => self.take_away(machine, false),
            FaultEnd::SlowProcess(machine) => self.machines[machine].slow_turn = None,
            FaultEnd::Cut(pairs) => self.network.cut(&pairs, false),
            FaultEnd::Flap { pairs, is_cut, period, until } => {
                let goes_on = self.now < until && !self.is_recovering;
                if is_cut || goes_on {
                    self.network.cut(&pairs, !is_cut);
                }
                if goes_on {
                    let fault_end = FaultEnd::Flap { pairs, is_cut: !is_cut, period, until };
                    self.after(period, Event::FaultEnd(fault_end));
                }
            }
            FaultEnd::PacketLoss(machine) => self.network.set_packet_loss(machine, None),
            FaultEnd::DatagramLoss(machine) => self.network.set_datagram_loss(machine, false),
            FaultEnd::DiskFull(machine) => {
                self.machines[machine].set_disk_faults(|faults| faults.bytes_max = None);
            }
            FaultEnd::MemoryFull(machine) => {
                self.set_memory(machine, Memory::Available);
            }
            FaultEnd::FileLimit(machine) => {
                self.machines[machine].set_disk_faults(|faults| faults.descriptors = false);
            }
            FaultEnd::BrokenDisk(machine) => self.machines[machine].set_disk_faults(|faults| {
                faults.sync = false;
                faults.sync_folder = false;
                faults.write = false;
            }),
            FaultEnd::SlowDisk(machine) => self.machines[machine].slow_sync = None,
            FaultEnd::HungDisk(machine) => {
                let host = &mut self.machines[machine];
                host.hangs = host.hangs.saturating_sub(1);
            }
            FaultEnd::Firewall(pairs) => self.network.set_firewall(&pairs, false),
            FaultEnd::Alone { machine, voter, down, apart } => {
                self.replace_voter(machine, voter, (down, apart));
            }
            FaultEnd::Apart { machine, voter, until } => self.reconnect(machine, voter, until),
            FaultEnd::Image { machine, down, tries } => {
                let is_meant = !self.is_recovering && !self.machines[machine].is_gone;
                if is_meant && self.image_may_come(machine, down, tries) && self.roll_back(machine)
                {
                    let epoch = self.machines[machine].epoch;
                    self.after(down, Event::Start { machine, epoch });
                }
            }
        }
    }

    /// Continues after a pause or a clock jump.
    pub(super) fn wake(&mut self, machine: usize) {
        let host = &mut self.machines[machine];
        if host.is_paused() {
            return;
        }
        let epoch = host.epoch;
        let Some(node) = &mut host.node else { return };
        node.turn_at = None;
        node.gossip_at = None;
        for input in std::mem::take(&mut node.deferred) {
            self.handle_gossip(machine, epoch, input);
        }
        self.drive_membership(machine);
        self.schedule_turn(machine);
    }
}
