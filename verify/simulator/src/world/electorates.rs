//! A cluster of any size: the lists of voters, which faults the voters must tolerate, and the invariant of the promise.
//!
//! A click is acknowledged by a majority of voters that confirm its slot. So the next click of a user meets the last one if
//! **no such majority lacks an acknowledged click.** The simulator checks that whenever a click is acknowledged, and whenever
//! a vote changes. It also checks that no two lists have a majority for one slot.

use std::collections::BTreeSet;
use std::time::Duration;

use likewise_replica::cluster::identities::PersistedIdentities;
use likewise_replica::cluster::voters::Voters;
use likewise_replica::voters::VoterStatus;
use likewise_replica::voters::lists::NotedLists;
use likewise_state::id::Like;
use likewise_state::length::CausalLength;
use likewise_state::slot::Slots;

use super::{Event, World};
use crate::machine::Machine;
use crate::options::{Options, Upheaval};
use crate::schedule::Fault;

/// How long a machine is down when it gets another list.
pub(super) const DOWN: Duration = Duration::from_millis(30);

/// What a machine has to do with votes.
#[derive(Default)]
pub(crate) struct Ballot {
    /// The number in its name. That is the machine's own number, unless an operator has slipped.
    pub(super) name: usize,
    /// The list in its settings. A run with clients of the voters has its list in the tracker instead.
    pub(super) list: Option<Voters>,
    /// The lists that its data folder has noted.
    noted: Option<NotedLists>,
    /// The last list under which its data folder was complete, unless its node has run as no voter since.
    last_complete: Option<Voters>,
    /// Whether it has been an active voter since it got its disk and its list.
    is_whole: bool,
    /// The slots that its node confirmed after its last turn.
    slots: Slots,
    /// Whether another node has become active under its name, and its own node has not noticed that yet.
    is_superseded: bool,
    /// The voter identities on its disk, and those in the image of its disk.
    pub(super) saved: Option<PersistedIdentities>,
    pub(super) imaged: Option<PersistedIdentities>,
    /// Each of its names, with the hash of each list under which it has saved identities on any of its disks.
    saved_lists: BTreeSet<(String, u64)>,
    /// Whether it has got an old image of its disk, and has not been an active voter since.
    pub(super) has_old_disk: bool,
}

impl Ballot {
    /// The ballot of a new machine.
    pub(super) fn first(options: &Options, machine: usize) -> Self {
        let of_shard = (machine % options.shards..).step_by(options.shards);
        let list = options.listed_voters().map(|voters| list_of(of_shard.take(voters)));
        Self { name: machine, list, ..Self::default() }
    }

    pub(super) fn lose_disk(&mut self) {
        (self.noted, self.saved, self.is_whole) = (None, None, false);
    }

    /// The name of its node.
    pub(super) fn name(&self) -> String {
        format!("n{}", self.name)
    }

    /// Its node has saved these identities.
    pub(super) fn save(&mut self, identities: PersistedIdentities) {
        self.saved_lists.insert((self.name(), identities.voters_hash));
        self.saved = Some(identities);
    }
}

fn list_of(machines: impl Iterator<Item = usize>) -> Voters {
    Voters::new(machines.map(|machine| format!("n{machine}"))).expect("a run has a few voters")
}

/// The list of the machines whose bit is set.
pub(super) fn list_of_bits(bits: u32) -> Voters {
    list_of((0..32).filter(|bit| bits >> bit & 1 == 1))
}

pub(super) fn is_on(list: &Voters, machine: usize) -> bool {
    list.number(&format!("n{machine}")).is_some()
}

/// The lists.
impl World {
    /// The list with which a node starts. If the node refuses its list, the operator gives it the last one again.
    pub(super) fn list_for_start(
        &mut self,
        machine: usize,
        identities: Option<&PersistedIdentities>,
    ) -> Option<Voters> {
        let Machine { ballot, has_joining_mark, .. } = &mut self.machines[machine];
        let name = ballot.name();
        let noted = ballot.noted.take().filter(|_| !*has_joining_mark);
        let last_run = noted.as_ref().map(|it| &it.last).filter(|it| it.number(&name).is_some());
        let was_complete = |list: &Voters| {
            identities.is_some_and(|saved| saved.is_complete && saved.voters_hash == list.hash())
        };
        if last_run.is_none_or(was_complete) {
            ballot.last_complete = last_run.cloned();
        }
        let note = |list| NotedLists::for_start(noted.clone(), identities, list, &name);
        let noted = match note(ballot.list.as_ref()?) {
            Ok(noted) => noted,
            Err(_) => {
                self.stats.refused_lists += 1;
                noted.expect("only a noted list binds")
            }
        };
        let list = noted.last.clone();
        ballot.is_superseded = false;
        identities.into_iter().for_each(|identities| ballot.save(identities.clone()));
        (ballot.list, ballot.noted, ballot.slots) = (Some(list.clone()), Some(noted), Slots::NONE);
        self.check_list_keeps_majority(machine, &list);
        Some(list)
    }

    /// Checks that a node starts with no list that lacks a majority of the list under which it was last an active voter. The
    /// dropped voters could go on by themselves, but few runs would come that far.
    fn check_list_keeps_majority(&mut self, machine: usize, list: &Voters) {
        let Some(earlier) = &self.machines[machine].ballot.last_complete else { return };
        let dropped = earlier.names().iter().filter(|name| list.number(name).is_none());
        // After a slip, a data folder may have another name or an older state.
        if dropped.count() >= earlier.majority() && self.options.slip().is_none() {
            let detail = format!("n{machine} starts with {list} after {earlier}");
            self.fail("a new list drops no majority", detail);
        }
    }

    /// Restarts a machine with the list of the machines whose bit is set.
    pub(super) fn change_list(&mut self, machine: usize, bits: u32) -> bool {
        // Empty nodes with a foreign list are outside the promise, if they can't reach the others.
        let has_strangers =
            self.options.electorates.is_some_and(|it| it.upheaval == Upheaval::Strangers);
        let list = list_of_bits(bits);
        let may_change = (has_strangers || self.has_formed()) && self.hand_out(&list);
        if may_change {
            self.give_list(machine, list);
        }
        may_change
    }

    /// Whether the operator may hand out a list. It is outside the promise to give the two halves of an even list two lists that
    /// each lack the other half: see docs/internals/proofs.md.
    fn hand_out(&mut self, list: &Voters) -> bool {
        let first = Ballot::first(&self.options, 0).list;
        let earlier = Vec::from_iter(first.iter().chain(&self.lists_handed_out));
        let is_split = |whole: &Voters, rival: &Voters| {
            let names = whole.names();
            let has = |list: &Voters, name: &String| list.number(name).is_some();
            names.iter().all(|name| has(list, name) != has(rival, name))
                && 2 * names.iter().filter(|name| has(list, name)).count() == names.len()
        };
        let splits = earlier.iter().any(|whole| earlier.iter().any(|rival| is_split(whole, rival)));
        if !splits && !self.lists_handed_out.contains(list) {
            self.lists_handed_out.push(list.clone());
        }
        !splits
    }

    /// Whether each of the first machines has joined.
    pub(super) fn has_formed(&self) -> bool {
        let first = &self.machines[..self.options.machines];
        first.iter().all(|host| host.epoch > 0 && !host.has_joining_mark)
    }

    pub(super) fn give_list(&mut self, machine: usize, list: Voters) {
        let ballot = &mut self.machines[machine].ballot;
        if ballot.list.as_ref() == Some(&list) {
            return;
        }
        (ballot.list, ballot.is_whole) = (Some(list), false);
        self.stats.changed_lists += 1;
        if self.machines[machine].node.is_some() {
            self.kill(machine);
            let epoch = self.machines[machine].epoch;
            self.after(DOWN, Event::Start { machine, epoch });
        }
    }

    /// A machine has just become active. If that completes a majority of a new list, the operator takes a voter that is
    /// not active yet, and gives it a rival list that keeps a majority of its earlier list.
    fn desert_new_list(&mut self, machine: usize) {
        let changes_lists =
            self.options.electorates.is_some_and(|it| it.upheaval == Upheaval::Lists);
        if !changes_lists
            || self.is_recovering
            || self.machines.iter().any(|host| host.has_joining_mark)
        {
            return;
        }
        let list = self.machines[machine].ballot.list.clone().expect("the run has lists");
        let machines = self.shard_machines(&self.shard_of(machine));
        let (voters, others): (Vec<usize>, Vec<usize>) =
            machines.iter().partition(|&&it| is_on(&list, it));
        let waiting =
            Vec::from_iter(voters.iter().filter(|&&it| !self.machines[it].ballot.is_whole));
        if let [&deserter] = waiting[..]
            && others.len() > 1
            && self.rng.chance(0.5)
        {
            let rivals = Vec::from_iter(others.into_iter().take(2).chain([deserter]));
            let list = list_of(rivals.iter().copied());
            if !self.hand_out(&list) {
                return;
            }
            rivals.into_iter().for_each(|rival| {
                self.after(Duration::ZERO, Event::GiveList { machine: rival, list: list.clone() })
            });
        }
    }

    /// A voter has just saved its identities. If it is not yet active under a new list, the operator of some runs already gives
    /// it the next list, which lacks the other voters of its earlier list. The voter must refuse that list.
    pub(super) fn give_hasty_list(&mut self, machine: usize) {
        let is_hasty = self.options.electorates.is_some_and(|it| it.upheaval == Upheaval::Lists)
            && self.options.seed % 3 == 1
            && self.stats.refused_lists == 0
            && !self.is_recovering;
        let Ballot { list: Some(list), last_complete: Some(earlier), saved: Some(saved), .. } =
            &self.machines[machine].ballot
        else {
            return;
        };
        let stays = |&it: &usize| is_on(list, it) && (it == machine || !is_on(earlier, it));
        let kept = (0..self.machines.len()).filter(stays);
        if is_hasty && !saved.is_complete && earlier.names().len() > 2 && kept.clone().count() > 1 {
            let list = list_of(kept);
            self.after(Duration::ZERO, Event::GiveList { machine, list });
        }
    }

    /// Gives all machines of the first shard one list. It has each name that a joined node has noted, so none refuses it.
    pub(super) fn unify_lists(&mut self) {
        let machines = self.shard_machines(&self.shard_of(0));
        let hosts = || machines.iter().map(|&machine| &self.machines[machine]);
        let first = &self.machines[0].ballot.list;
        let has_run_with_first = |host: &Machine| {
            let Ballot { list, noted, .. } = &host.ballot;
            list == first && noted.as_ref().is_none_or(|noted| Some(&noted.last) == first.as_ref())
        };
        if self.options.slip().is_some() || hosts().all(has_run_with_first) {
            return;
        }
        let noted =
            hosts().filter(|host| !host.has_joining_mark).flat_map(|host| &host.ballot.noted);
        let lists =
            Vec::from_iter(noted.flat_map(|noted| noted.binding.iter().chain([&noted.last])));
        let is_named = |&machine: &usize| lists.iter().any(|list| is_on(list, machine));
        let list = list_of(machines.iter().copied().filter(is_named));
        machines.iter().for_each(|&machine| self.give_list(machine, list.clone()));
    }

    /// Whether a fault leaves the promise in force: no voter goes for good or gets an old copy of its disk, and no
    /// majority lacks its data at one time.
    pub(super) fn electorates_tolerate(&self, fault: &Fault) -> bool {
        let list_at = |machine: usize| self.machines[machine].ballot.list.as_ref();
        match *fault {
            Fault::DiskLoss { machine, .. } => list_at(machine).is_none_or(|list| {
                let is_lost =
                    |other: usize| other == machine || !self.machines[other].ballot.is_whole;
                let lost = self.running().filter(|&other| is_on(list, other) && is_lost(other));
                !is_on(list, machine) || lost.count() < list.majority()
            }),
            Fault::Rollback { .. } if self.options.slip().is_some() => true,
            Fault::Remove { machine }
            | Fault::Destroy { machine }
            | Fault::Rollback { machine, .. } => {
                list_at(machine).is_none_or(|list| !is_on(list, machine))
            }
            _ => true,
        }
    }

    /// Whether a voter has been active since it got its disk.
    pub(super) fn is_whole(&self, machine: usize) -> bool {
        self.machines[machine].ballot.is_whole || self.voter_tracker.has_data(machine)
    }
}

/// The invariant.
impl World {
    /// Checks the invariant if the vote of a node has changed in its turn.
    pub(super) fn observe_vote(&mut self, machine: usize) {
        let Machine { ballot, node: Some(node), .. } = &mut self.machines[machine] else { return };
        if ballot.list.is_none() {
            return;
        }
        let is_active = node.replica.voter_status() == Some(VoterStatus::Active);
        ballot.is_whole |= is_active;
        ballot.is_superseded &= is_active;
        ballot.has_old_disk &= !is_active;
        let slots = node.replica.confirmed_slots();
        let before = std::mem::replace(&mut ballot.slots, slots);
        if before == slots {
            return;
        }
        if before.is_empty() {
            self.supersede_namesakes(machine);
            self.check_list_binds(machine);
        }
        self.meet_own_writes(machine);
        self.desert_new_list(machine);
        let count = slots.iter().count();
        self.record(machine, "vote", count as u64, || format!("confirms {count} slots"));
        for slot in (slots - before).iter() {
            let majorities = self.majorities(slot, |_| true);
            if majorities.len() > 1 {
                let detail = format!("slot {slot} has the majorities {majorities:?}");
                return self.fail("a slot has at most one majority", detail);
            }
        }
        for ([post, kind, user], version) in
            self.clicks.iter().flat_map(|it| it.all()).collect::<Vec<_>>()
        {
            let like = Like::new(&post, &kind, &user).expect("a client has sent these ids");
            self.check_majorities_have(like, version);
        }
    }

    /// A voter has become active. Enough voters know of its identity, so no writer counts another node of its name any more.
    fn supersede_namesakes(&mut self, machine: usize) {
        let name = self.machines[machine].ballot.name;
        for (other, host) in self.machines.iter_mut().enumerate() {
            host.ballot.is_superseded |= other != machine && host.ballot.name == name;
        }
    }

    /// Checks that the list of a voter that has become active binds all its voters. Otherwise some of them could go back to their
    /// earlier list, while this voter goes on to a list without them.
    fn check_list_binds(&mut self, machine: usize) {
        let list = &self.machines[machine].ballot.noted.as_ref().expect("it has started").last;
        let is_bound = |name: &&String| {
            let bound = ((*name).clone(), list.hash());
            self.machines.iter().any(|host| host.ballot.saved_lists.contains(&bound))
        };
        if let Some(name) = list.names().iter().find(|name| !is_bound(name)) {
            let detail = format!("n{machine} is active under {list}, which does not bind {name}");
            self.fail("a list with an active voter binds all its voters", detail);
        }
    }

    /// Checks that each majority that could confirm the next click on a like has this version.
    pub(super) fn check_majorities_have(&mut self, like: Like<'_>, version: CausalLength) {
        let Some(state) = &self.machines[0].synced else { return };
        let lacks = |host: &Machine| {
            host.node.as_ref().is_some_and(|node| node.state.length(like) < version)
        };
        if let Some(lacking) = self.majorities(state.slot(like.post), lacks).first() {
            let detail = format!("the voters {lacking:?} lack {like:?} at {version}");
            self.fail("each majority has each acknowledged click", detail);
        }
    }

    /// For each list, the running voters that confirm a slot and meet a condition, if they are a majority.
    fn majorities(&self, slot: usize, counts: impl Fn(&Machine) -> bool) -> Vec<Vec<usize>> {
        let votes = self.machines.iter().enumerate().filter_map(|(machine, host)| {
            let has_vote = host.node.is_some() && !host.ballot.is_superseded;
            let confirms = has_vote && host.ballot.slots.contains(slot) && counts(host);
            Some((machine, &host.ballot.noted.as_ref().filter(|_| confirms)?.last))
        });
        let votes = Vec::from_iter(votes);
        let majorities = votes.iter().filter_map(|(_, list)| {
            let same = votes.iter().filter(|(_, other)| other == list);
            let voters = Vec::from_iter(same.map(|(machine, _)| *machine));
            (voters.len() >= list.majority()).then_some(voters)
        });
        Vec::from_iter(BTreeSet::from_iter(majorities))
    }

    /// Checks that each voter confirms the slots of its shard and no others, and that each node takes writes.
    pub(super) fn check_votes_settled(&self) -> Result<(), String> {
        for machine in self.running() {
            let Machine { ballot: Ballot { list: Some(list), slots, .. }, own, .. } =
                &self.machines[machine]
            else {
                continue;
            };
            let due =
                if is_on(list, machine) { self.owners.slots(&own.shard) } else { Slots::NONE };
            if *slots != due {
                return Err(format!("n{machine} confirms {slots:?}, and not {due:?}"));
            }
        }
        Ok(())
    }
}
