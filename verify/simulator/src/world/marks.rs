//! The two promises about the mark on answers, which docs/operating/health.md makes.
//!
//! 1. A node without the mark has each like that is *due*. A like is due when, for [`UNMARKED_LAG_MAX`], a node without the
//!    mark has had it, or more than half of the nodes of its shard have. Any other like is only on the smaller side of a
//!    split, and the larger side can't know of it.
//! 2. Without a fault, a node that has once answered without the mark never marks an answer.

use std::collections::VecDeque;
use std::time::Duration;

use likewise_state::slot::Slots;

use super::{Event, World};
use crate::model::{Key, Lengths};
use crate::options::{SCENE_START, Scene, UNMARKED_LAG_MAX};

/// The time between two checks.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// What the nodes have had lately, and what is due.
#[derive(Default)]
pub(super) struct Marks {
    /// One sample of each check in the last [`UNMARKED_LAG_MAX`], the oldest first.
    samples: VecDeque<Sample>,
    due: Lengths,
}

/// What the nodes had at one check.
struct Sample {
    at: Duration,
    /// The likes that each machine served, as long as the machine has had no mark since.
    of_unmarked: Vec<(usize, Lengths)>,
    of_majority: Lengths,
}

impl World {
    /// Checks the first promise, and plans the next check.
    pub(super) fn check_marks(&mut self) {
        self.after(CHECK_INTERVAL, Event::CheckMarks);
        let now = self.now;
        let is_unmarked = |&machine: &usize| self.machines[machine].answers_unmarked(now);
        let unmarked = Vec::from_iter(self.running().filter(is_unmarked));
        let of_unmarked = unmarked.iter().map(|&it| (it, self.served_lengths(it))).collect();
        let sample = Sample { at: now, of_unmarked, of_majority: self.lengths_of_majority() };
        let Marks { samples, due } = &mut self.marks;
        for earlier in samples.iter_mut() {
            earlier.of_unmarked.retain(|(machine, _)| unmarked.contains(machine));
        }
        samples.push_back(sample);
        while let Some(old) = samples.pop_front_if(|old| old.at + UNMARKED_LAG_MAX <= now) {
            let all = old.of_unmarked.into_iter().flat_map(|(_, lengths)| lengths);
            for (key, length) in all.chain(old.of_majority) {
                let known = due.entry(key).or_default();
                *known = length.max(*known);
            }
        }
        for machine in Vec::from_iter(self.running()) {
            let Some(detail) = self.find_missing(machine) else { continue };
            if unmarked.contains(&machine) {
                return self.fail("a node that lacks a like marks its answers", detail);
            }
            self.stats.marked_lags += 1;
        }
    }

    /// The likes of the slots that a machine answers for.
    fn served_lengths(&self, machine: usize) -> Lengths {
        let node = self.machines[machine].node.as_ref().expect("a node without the mark runs");
        let here = node.replica.directory().here();
        let mut lengths = self.model.observed(machine).clone();
        lengths.retain(|&(post, _), _| here.contains(self.model.slot(post)));
        lengths
    }

    /// The likes that are on the disks of more than half of the nodes that have founded their shard. Nodes that came later
    /// may have joined the smaller side of a split.
    fn lengths_of_majority(&self) -> Lengths {
        let mut of_majority = Lengths::new();
        for first in 0..self.options.shards {
            let founders =
                Vec::from_iter((first..self.options.machines).step_by(self.options.shards));
            for &key in founders.iter().flat_map(|&machine| self.model.durable(machine).keys()) {
                let length_at = |&machine: &usize| self.model.durable(machine).get(&key).copied();
                let mut lengths = Vec::from_iter(founders.iter().map(length_at));
                lengths.sort_unstable();
                if let Some(length) = lengths[(lengths.len() - 1) / 2] {
                    let known = of_majority.entry(key).or_default();
                    *known = length.max(*known);
                }
            }
        }
        of_majority
    }

    /// A due like that a read at this machine would miss, there or at the node that the read is forwarded to.
    fn find_missing(&self, machine: usize) -> Option<String> {
        self.marks.due.iter().find_map(|(&key, &length)| {
            let answering = self.answering_machine(machine, key)?;
            let held = self.model.observed(answering).get(&key).copied().unwrap_or(0);
            (held < length).then(|| {
                format!(
                    "n{machine} reads {key:?} at n{answering}, where it is at {held} of {length}"
                )
            })
        })
    }

    /// The machine that answers a read of a like at another one. `None` if the read would fail, or no node is chosen yet.
    fn answering_machine(&self, machine: usize, (post, _): Key) -> Option<usize> {
        let slot = self.model.slot(post);
        let serves = |machine: usize| {
            let node = self.machines[machine].node.as_ref();
            node.is_some_and(|node| node.replica.directory().has(slot))
        };
        if serves(machine) {
            return Some(machine);
        }
        let asked = self.machines[machine].node.as_ref()?.replica.asked_node(slot)?;
        let is_asked = |&other: &usize| {
            self.machines[other].node.as_ref().is_some_and(|node| node.me.node == asked)
        };
        let other = self.running().find(is_asked)?;
        (serves(other) && self.network.connects(machine, other)).then_some(other)
    }

    /// Checks the second promise after a turn of a node.
    pub(super) fn check_no_needless_mark(&mut self, machine: usize) {
        let is_harmless = self.options.scene.is_some_and(Scene::is_harmless);
        let node = self.machines[machine].node.as_mut();
        let Some(node) = node.filter(|node| is_harmless && node.leaving.is_none()) else { return };
        let report = node.replica.health_report();
        // While the cluster forms, a node may ask a node of another shard that is still starting.
        if !node.observed.was_unmarked && !report.is_stale && self.now >= SCENE_START {
            // A node without slots has answered nothing before it has asked another node.
            let has_asked =
                || Slots::ALL.iter().any(|slot| node.replica.asked_node(slot).is_some());
            node.observed.was_unmarked = !node.replica.directory().here().is_empty() || has_asked();
        }
        if report.is_stale && node.observed.was_unmarked {
            self.fail("a cluster without faults has no mark", format!("n{machine}: {report:?}"));
        }
    }
}
