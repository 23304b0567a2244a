//! The versions of likes in a file that does not have them. The order of the rows matters only between equal times.
//!
//! A like counts as the first one of its user: it raises the version from 0 to 1, and so changes nothing if the user has
//! removed the like since. If the file itself removes a like, gives it again or switches a vote, its rows count on from there
//! in the order of their times. So the latest row wins, and importing the file again changes nothing.
//!
//! Only likes that have several rows take memory. The first pass finds them with a [Bloom filter](super::filter), and a
//! further pass collects their rows as [steps](Step).

use std::collections::{HashMap, HashSet};
use std::hash::{BuildHasher, Hash};
use std::num::NonZeroI64;

use foldhash::quality::RandomState;
use jiff::Timestamp;

use crate::analysis::filter::Filter;
use crate::fault::Fault;
use crate::like::Line;
use crate::plan::Plan;

/// The steps of all likes. Each takes 40 bytes, and its like about 15 more.
const STEPS_MAX: usize = 28_000_000;

/// The likes whose rows are [compared](super::repeats). Each takes about 100 bytes, and 4 for each ignored column.
pub(crate) const COMPARED_MAX: usize = 500_000;

/// The rows that are looked up in the filter together, so that their cache misses overlap.
const NOTED_MAX: usize = 256;

/// The choice of a row that takes back whichever vote the user has.
pub(super) const ANY_CHOICE: u32 = u32::MAX;

/// The likes that may have several rows.
#[derive(Debug, Default)]
pub(crate) struct History {
    hasher: RandomState,
    filter: Filter,
    /// The rows that are not in the filter yet: the hash of each, and whether its version depends on other rows.
    noted: Vec<(u64, bool)>,
    /// By the hash of a like: digests of its last row, which are empty before its first one.
    pub(super) compared: HashMap<u64, Vec<u32>, RandomState>,
    /// The hashes of the likes whose rows become steps.
    pub(super) changing: HashSet<u64, RandomState>,
    /// In the order of the file.
    steps: Vec<Step>,
    /// Whether the votes yield to stored choices. The choices that later rows replace are then left out.
    pub(super) yields: bool,
}

/// One of several rows of a like.
#[derive(Clone, Copy, Debug)]
pub(super) struct Step {
    like: u64,
    pub(super) number: u64,
    /// In microseconds since 1970.
    at: Option<NonZeroI64>,
    /// A digest of the kind in a group, and otherwise 0.
    pub(super) choice: u32,
    /// The version that the row gives the like. 0 if the row is not sent.
    version: u32,
    pub(super) role: Role,
    /// Whether the like ends with another choice.
    is_replaced: bool,
}

/// What a row does to its like.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Like,
    Unlike,
    /// An unlike only because `--liked` does not list its value.
    Unlisted,
    /// The row is left out because of the column with this index, but may stand for an unlike.
    Skipped(u16),
}

impl History {
    pub(crate) fn new(filter: Filter) -> Self {
        Self { filter, ..Self::default() }
    }

    /// Notes a row in the first pass.
    pub(super) fn note(&mut self, line: &Line<'_>, plan: &Plan) {
        let has_unlikes = plan.has_unlikes || !plan.deleted.is_empty() || !plan.map.is_empty();
        let can_change = has_unlikes || line.group() != line.kind();
        self.noted.push((self.hash(line), can_change && line.seen.is_none()));
        if self.noted.len() == NOTED_MAX {
            self.look_up_noted();
        }
    }

    /// Ends the first pass, and frees the filter.
    pub(super) fn finish_noting(&mut self) {
        self.look_up_noted();
        self.filter = Filter::default();
    }

    fn look_up_noted(&mut self) {
        self.filter.prefetch(self.noted.iter().map(|&(hash, _)| hash));
        for (hash, can_change) in self.noted.drain(..) {
            // The filter never misses a repeat. If the filter takes a new like for a repeat, that costs memory and
            // time, but changes no version.
            let is_known = self.filter.add(hash);
            if is_known && self.compared.len() < COMPARED_MAX {
                self.compared.insert(hash, Vec::new());
            }
            // So many likes have too many steps anyway.
            if is_known && can_change && self.changing.len() <= STEPS_MAX {
                self.changing.insert(hash);
            }
        }
    }

    /// Adds a row of a like that is [changing](Self::changing). The rows must come in the order of the file.
    pub(super) fn add(
        &mut self,
        number: u64,
        line: &Line<'_>,
        at: Option<Timestamp>,
        role: Role,
    ) -> Result<(), Fault> {
        if self.steps.len() == STEPS_MAX {
            return Err(Fault(format!(
                "more than {STEPS_MAX} of its rows share their like with another row; divide the file by posts"
            )));
        }
        let choice = match line.group() == line.kind() {
            _ if line.is_abstention() => ANY_CHOICE,
            true => 0,
            false => self.digest(line.kind()),
        };
        let (like, at) = (self.hash(line), at.and_then(|at| NonZeroI64::new(at.as_microsecond())));
        self.steps.push(Step { like, number, at, choice, version: 0, role, is_replaced: false });
        Ok(())
    }

    /// Gives each step its version. Before that, `inspect` gets the steps of each like in the order of their times.
    ///
    /// Returns the first row that has no time, and disagrees with a row that has one. Their order is unknown.
    pub(super) fn count_versions(
        &mut self,
        plan: &Plan,
        mut inspect: impl FnMut(&[Step]),
    ) -> Option<u64> {
        let mut unordered = None;
        self.changing = HashSet::default();
        self.steps.sort_unstable_by_key(|step| (step.like, step.number));
        for steps in self.steps.chunk_by_mut(|one, other| one.like == other.like) {
            unordered = unordered.into_iter().chain(first_unordered(steps)).min();
            // A row without a time comes after the rows above it.
            let mut latest = None;
            for step in steps.iter_mut() {
                step.at = step.at.or(latest);
                latest = latest.max(step.at);
            }
            steps.sort_unstable_by_key(|step| (step.at, step.number));
            inspect(steps);
            count(steps, plan);
            // `--again` sends no versions, so a row must not follow one that comes later in time.
            steps.sort_unstable_by_key(|step| step.number);
            let mut highest = 0;
            for step in steps {
                highest = highest.max(step.version);
                step.version = if step.version == highest { highest } else { 0 };
            }
        }
        self.steps.sort_unstable_by_key(|step| step.number);
        unordered
    }

    /// Gives the line of a row its version. `None` if the line must not be sent.
    pub(super) fn place<'a>(
        &self,
        number: u64,
        mut line: Line<'a>,
        plan: &'a Plan,
    ) -> Option<Line<'a>> {
        if line.seen.is_some() {
            return Some(line);
        }
        let version = match self.steps.binary_search_by_key(&number, |step| step.number) {
            Ok(index) => {
                let step = self.steps[index];
                if step.version == 0 || (step.is_replaced && self.yields) {
                    return None;
                }
                if line.is_abstention() {
                    let mut kinds = plan.map.iter().map(|(_, kind)| kind.as_str());
                    line.kind = Some(kinds.find(|kind| self.digest(kind) == step.choice)?.into());
                }
                step.version
            }
            Err(_) if line.liked => 1,
            Err(_) if plan.removes_likes && !line.is_abstention() => 2,
            Err(_) => return None,
        };
        let line = line.raising_to(version.into());
        Some(if self.yields { line.yielding() } else { line })
    }

    pub(super) fn digest(&self, value: impl Hash) -> u32 {
        self.hasher.hash_one(value) as u32
    }

    pub(super) fn hash(&self, line: &Line<'_>) -> u64 {
        self.hasher.hash_one([&line.post, line.group(), &line.user])
    }
}

/// The first row of one like that has no time, if another row has one and the rows don't all say the same.
fn first_unordered(steps: &[Step]) -> Option<u64> {
    let counted = || steps.iter().filter(|step| !matches!(step.role, Role::Skipped(_)));
    let says = |step: &Step| (step.role == Role::Like, step.choice);
    let undated = counted().find(|step| step.at.is_none())?;
    let has_time = counted().any(|step| step.at.is_some());
    (has_time && counted().any(|step| says(step) != says(undated))).then_some(undated.number)
}

/// Counts the versions of one like, whose steps are in the order of their times. Odd versions are liked.
fn count(steps: &mut [Step], plan: &Plan) {
    let (mut version, mut choice) = (0_u32, 0);
    for step in steps.iter_mut() {
        let is_abstention = step.choice == ANY_CHOICE;
        let is_other = !is_abstention && step.choice != choice;
        version = match step.role {
            // A switch to another choice skips the version in which the earlier choice is unliked.
            Role::Like if version % 2 == 1 && is_other => version + 2,
            Role::Like => version | 1,
            Role::Skipped(_) => continue,
            // This unlike removes the first like, which the cluster may have from elsewhere.
            _ if version == 0 && plan.removes_likes && !is_abstention => 2,
            // No earlier row has given the like that this row would remove.
            _ if version == 0 || is_other => continue,
            _ => version.next_multiple_of(2),
        };
        choice = if is_abstention { choice } else { step.choice };
        (step.version, step.choice) = (version, choice);
    }
    for step in steps {
        // The cluster may have an earlier choice from an earlier import. But the unlike of that choice would keep the last
        // choice out, so it is needed only if no choice is to stay.
        let is_needed_unlike = step.role != Role::Like && version % 2 == 0;
        step.is_replaced = step.choice != choice && !is_needed_unlike;
    }
}
