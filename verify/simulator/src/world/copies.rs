//! Runs with zones, and what the manual promises of `--min-copies`.
//!
//! Some zones of a run are *doomed*: their machines may lose their disks at any moment. One fewer zone than `min_copies`
//! is doomed, so no such loss excuses a missing click.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use likewise_journal::journal::Durability;
use likewise_replica::cluster::copies::CopySettings;
use likewise_replica::cluster::health::Health;
use likewise_state::id::Like;
use likewise_state::length::CausalLength;
use likewise_state::state::State;

use super::{Event, World};
use crate::machine::Machine;
use crate::model::Lengths;
use crate::options::Options;
use crate::schedule::Fault;

/// How long an acknowledged click may take to reach every ready node, while the network has no faults.
const SPREAD_TIME: Duration = Duration::from_secs(6);

/// How long a node may lack an acknowledged click without marking its answers, while one machine is sick.
const UNMARKED_TIME: Duration = Duration::from_secs(20);

/// The time between two checks that the answers of ready nodes would be complete.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The post, the kind and the user of a like.
type Names = [String; 3];

/// The clicks that were acknowledged with copies.
#[derive(Default)]
pub(super) struct Clicks {
    /// The clicks of the last moments, each with its time.
    recent: VecDeque<(Duration, Names, CausalLength)>,
    /// The highest version of each like among the earlier clicks.
    earlier: BTreeMap<Names, CausalLength>,
}

impl Clicks {
    pub(super) fn of(options: &Options) -> Option<Self> {
        options.copies.map(|_| Self::default())
    }

    /// Each acknowledged version of each like.
    pub(super) fn all(&self) -> impl Iterator<Item = (Names, CausalLength)> {
        let recent = self.recent.iter().map(|(_, names, version)| (names, version));
        recent.chain(&self.earlier).map(|(names, version)| (names.clone(), *version))
    }

    /// The first click from before this time that a state lacks, among those of the slots that the state `holds`.
    fn missing(
        &mut self,
        before: Duration,
        state: &State,
        holds: impl Fn(usize) -> bool,
    ) -> Option<String> {
        while let Some((_, names, version)) = self.recent.pop_front_if(|(at, ..)| *at <= before) {
            let known = self.earlier.entry(names).or_default();
            *known = version.max(*known);
        }
        self.earlier.iter().find_map(|([post, kind, user], &version)| {
            let like = Like::new(post, kind, user).expect("a client has sent these ids");
            let held = state.length(like);
            let is_missing = holds(state.slot(like.post)) && held < version;
            is_missing.then(|| format!("{like:?} was acknowledged at {version}, and is at {held}"))
        })
    }
}

impl World {
    /// The settings of a machine. A node that is its own sole voter has one copy.
    pub(super) fn copy_settings(&self, machine: usize) -> CopySettings {
        let Machine { durability, ballot, .. } = &self.machines[machine];
        let settings = self.options.copy_settings(machine, *durability);
        let is_sole_voter = self.options.has_sole_voters()
            && ballot.list.as_ref().is_some_and(|list| list.names() == [ballot.name()]);
        CopySettings { min_copies: if is_sole_voter { 1 } else { settings.min_copies }, ..settings }
    }

    /// Whether a fault leaves the promise in force, and leaves each shard enough zones to take writes again.
    pub(super) fn copies_tolerate(&self, fault: &Fault) -> bool {
        let with_doomed_zones = self.options.copies.filter(|_| self.options.electorates.is_none());
        let Some(copies) = with_doomed_zones else { return true };
        match *fault {
            Fault::DiskLoss { machine, .. } | Fault::Rollback { machine, .. } => {
                self.options.is_doomed(machine)
            }
            Fault::Remove { machine } | Fault::Destroy { machine } => {
                let stays = |&other: &usize| {
                    let host = &self.machines[other];
                    other != machine
                        && host.durability == Some(Durability::Always)
                        && host.node.as_ref().is_none_or(|node| node.leaving.is_none())
                };
                let others = self.shard_machines(&self.shard_of(machine)).into_iter().filter(stays);
                self.options.is_doomed(machine) && self.zones_of(others) >= copies.min_copies
            }
            _ => true,
        }
    }

    fn zones_of(&self, machines: impl Iterator<Item = usize>) -> usize {
        BTreeSet::from_iter(machines.map(|machine| self.options.zone(machine))).len()
    }

    /// A machine has told a client that a like has this version. Checks that enough zones have synced it.
    pub(super) fn click_acknowledged(
        &mut self,
        machine: usize,
        names: Names,
        version: CausalLength,
    ) {
        let wanted = self.copy_settings(machine).min_copies;
        if wanted == 1 {
            return;
        }
        let like = Like::new(&names[0], &names[1], &names[2]).expect("a client has sent these ids");
        let has_synced = |&holder: &usize| {
            self.machines[holder].synced.as_ref().is_some_and(|disk| disk.length(like) >= version)
        };
        let zones = self.zones_of((0..self.machines.len()).filter(has_synced));
        if zones < wanted {
            let detail =
                format!("n{machine}: {like:?} at {version} is in {zones} of {wanted} zones");
            return self.fail("an acknowledged click has its copies", detail);
        }
        self.check_majorities_have(like, version);
        let clicks = self.clicks.as_mut().expect("the run has zones");
        clicks.recent.push_back((self.now, names, version));
    }

    /// Checks that enough zones of these owners have synced what a machine has dropped.
    pub(super) fn check_zones_of_dropped(
        &mut self,
        machine: usize,
        entries: &Lengths,
        owners: &[usize],
    ) {
        let Some(copies) = self.options.copies else { return };
        for (&key, &length) in entries {
            let like = self.model.like(key);
            let has_synced = |&holder: &usize| {
                self.machines[holder]
                    .synced
                    .as_ref()
                    .is_some_and(|disk| disk.length(like).value() >= length)
            };
            let zones = self.zones_of(owners.iter().copied().filter(has_synced));
            if zones < copies.min_copies {
                return self.fail(
                    "what is dropped is in enough zones",
                    format!("n{machine}: {key:?} is in {zones}"),
                );
            }
        }
    }

    /// Checks, when all nodes agree, that a machine has every acknowledged click of its shard.
    pub(super) fn check_clicks_stand(&mut self, machine: usize, state: &State) {
        let Some(clicks) = &mut self.clicks else { return };
        let shard = &self.machines[machine].own.shard;
        if let Some(detail) =
            clicks.missing(self.now, state, |slot| self.owners.owner(slot) == shard)
        {
            self.fail("an acknowledged click stands", format!("n{machine}: {detail}"));
        }
    }

    /// Checks that no node would answer a read without a click that the other nodes have had for a while.
    pub(super) fn check_complete(&mut self) {
        let (Some(clicks), false) = (&mut self.clicks, self.is_recovering) else { return };
        let (now, may_mark) = (self.now, self.options.health.is_some());
        let before = now.saturating_sub(if may_mark { UNMARKED_TIME } else { SPREAD_TIME });
        let claims_all =
            |host: &Machine| host.is_ready() && (!may_mark || host.answers_unmarked(now));
        let ready = self.machines.iter().enumerate().filter(|(_, host)| claims_all(host));
        let mut nodes = ready.filter_map(|(machine, host)| Some((machine, host.node.as_ref()?)));
        let incomplete = nodes.find_map(|(machine, node)| {
            let here = node.replica.directory().here();
            let answers_for = |slot| here.contains(slot) && node.replica.health() != Health::Behind;
            Some(format!("n{machine}: {}", clicks.missing(before, &node.state, answers_for)?))
        });
        if let Some(detail) = incomplete {
            self.fail("a 200 from a ready node is complete", detail);
        }
        self.after(CHECK_INTERVAL, Event::CheckComplete);
    }
}

/// The names of a like.
pub(super) fn names(like: Like<'_>) -> Names {
    [like.post.as_str(), like.kind.as_str(), like.user.as_str()].map(str::to_owned)
}
