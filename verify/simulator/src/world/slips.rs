//! An operator who [slips](Slip), and the rule that **the cluster works as before once the operator has undone the slip.**
//!
//! Each planned slip is one under which no other majority can form. A voter that was down before the slip stays down until the
//! check, because a cluster that needs all its voters again does not work as before.

use std::time::Duration;

use likewise_replica::cluster::health::Health;
use likewise_replica::input::Input;
use likewise_replica::voters::VoterStatus;

use super::electorates::{Ballot, DOWN, is_on, list_of_bits};
use super::shards::own_shard;
use super::{Event, World};
use crate::options::Slip;
use crate::schedule::Fault;

/// The most time from the last step of the operator until the cluster works. Other faults may last for a part of it.
const UNDO_TIME_MAX: Duration = Duration::from_secs(60);

/// The time between two checks, and the most time between two steps of the operator.
const STEP: Duration = Duration::from_millis(200);

/// Making the slip.
impl World {
    /// Adds an empty machine to the first shard, with the name of the machine `name`.
    pub(super) fn add_as(&mut self, name: usize, list: u32) -> bool {
        if !self.has_formed() {
            return false;
        }
        // The added machines have each other's addresses, so that they meet behind a break of the network too.
        let added =
            self.machines[self.options.machines..].iter().map(|host| host.address).collect();
        let machine = self.add_machine(self.options.durability[0]);
        let host = &mut self.machines[machine];
        host.known_addresses = added;
        host.own = own_shard(&self.options, 0);
        host.serving = self.owners.slots(&host.own.shard);
        (host.ballot.name, host.ballot.list) = (name, Some(list_of_bits(list)));
        self.after(Duration::ZERO, Event::Start { machine, epoch: 0 });
        true
    }

    /// Replaces a machine by an empty one with the name of the machine `name`.
    pub(super) fn rename(&mut self, machine: usize, name: usize) -> bool {
        if !self.has_formed()
            || !self.electorates_tolerate(&Fault::DiskLoss { machine, down: DOWN })
        {
            return false;
        }
        self.restart_empty_as(machine, name);
        true
    }

    fn restart_empty_as(&mut self, machine: usize, name: usize) {
        self.lose_disk(machine);
        self.machines[machine].ballot.name = name;
        self.after(DOWN, Event::Start { machine, epoch: self.machines[machine].epoch });
    }

    /// Cuts the added machines off from the others until the slip is undone, also those that are added later. Empty nodes with a
    /// list of their own are outside the promise until one of them has seen the list of the others.
    pub(super) fn cut_off_added(&mut self) -> bool {
        let first = self.options.machines;
        let added = self.machines.get(first).and_then(|host| host.node.as_ref());
        let has_seen_list = added.is_some_and(|node| {
            node.counted.lists.values().any(|list| Some(list) != node.me.voters.as_ref())
        });
        if has_seen_list {
            let added = first..self.options.electorates.map_or(first, |it| it.machines_max);
            let pairs =
                added.flat_map(|new| (0..first).flat_map(move |old| [(old, new), (new, old)]));
            self.network.cut(&Vec::from_iter(pairs), true);
        }
        has_seen_list
    }

    /// Whether the cluster can tell the image of a voter's disk from its present disk: by the backup, or because all other voters
    /// have saved a later start.
    pub(super) fn can_tell_old_copy(&self, machine: usize) -> bool {
        let ballot = &self.machines[machine].ballot;
        let (Some(list), Some(imaged)) = (&ballot.list, &ballot.imaged) else { return false };
        let number = list.number(&ballot.name()).expect("the slip is about a voter");
        let mut others = self.running().filter(|&other| other != machine && is_on(list, other));
        let has_backup = matches!(self.options.slip(), Some((Slip::OldCopyWithBackup, _)));
        self.has_formed()
            && (has_backup
                || others.all(|other| {
                    let saved = self.machines[other].ballot.saved.as_ref();
                    saved.is_some_and(|it| it.identities.of(number) > imaged.identities.of(number))
                }))
    }

    /// A node has started. Its backup proves its disk old until the node has been an active voter with that disk.
    pub(super) fn ask_backup(&mut self, machine: usize) {
        let has_backup = matches!(self.options.slip(), Some((Slip::OldCopyWithBackup, _)));
        if has_backup && self.machines[machine].ballot.has_old_disk {
            self.enqueue(machine, Input::OldData);
        }
    }
}

/// Undoing the slip.
impl World {
    /// Undoes the slip of the run, if it has one, and checks that the cluster then works as before.
    pub(super) fn undo_slip(&mut self) {
        let Some((_, absent)) = self.options.slip() else { return };
        let mut machines = Vec::from_iter(self.running());
        while !machines.is_empty() && self.failure.is_none() {
            let machine = machines.swap_remove(self.rng.below(machines.len()));
            self.undo_at(machine);
            let pause = self.rng.duration(Duration::ZERO..STEP);
            self.run_until(self.now + pause);
        }
        let deadline = self.now + UNDO_TIME_MAX;
        while self.failure.is_none() {
            self.run_until(self.now + STEP);
            let present = Vec::from_iter(self.running().filter(|&it| Some(it) != absent));
            let Err(why) = present.iter().try_for_each(|&it| self.check_as_before(it)) else {
                self.stats.undone_slips += 1;
                return;
            };
            if self.now >= deadline {
                self.fail("the cluster works as before after a slip is undone", why);
            }
        }
    }

    /// Removes an added machine, or gives one of the first machines its first name and list.
    fn undo_at(&mut self, machine: usize) {
        let first = Ballot::first(&self.options, machine);
        if machine >= self.options.machines {
            self.take_away(machine, false);
        } else if self.machines[machine].ballot.name != first.name {
            self.restart_empty_as(machine, first.name);
        } else {
            self.give_list(machine, first.list.expect("the run has lists"));
        }
    }

    /// Checks that a machine runs with its first list, is current, and confirms writes if it is a voter.
    fn check_as_before(&self, machine: usize) -> Result<(), String> {
        let list = Ballot::first(&self.options, machine).list;
        let node =
            self.machines[machine].node.as_ref().ok_or_else(|| format!("n{machine} is down"))?;
        if node.me.voters != list {
            return Err(format!("n{machine} has refused its first list"));
        }
        match (node.replica.voter_status(), node.replica.health()) {
            (None | Some(VoterStatus::Active), Health::Current) => Ok(()),
            other => Err(format!("n{machine} is {other:?}")),
        }
    }
}
