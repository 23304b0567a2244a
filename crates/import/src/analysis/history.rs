//! The versions of likes in a file that does not have them.
//!
//! A like counts as the first one of its user: it raises the version from 0 to 1, and so changes nothing if the user has
//! removed the like since. If the file itself removes a like, gives it again or switches a vote, its rows count on from there.
//! So the last row wins, and importing the file again changes nothing.
//!
//! Only likes that have several rows take memory. The first pass finds them with a [Bloom filter](crate::analysis::filter).

use std::collections::HashMap;
use std::hash::{BuildHasher, Hash, RandomState};

use likewise_state::value::Time;

use crate::Fault;
use crate::analysis::filter::Filter;
use crate::like::Line;
use crate::plan::Plan;

/// The likes that can have several rows. Each takes about 50 bytes.
const REPEATED_MAX: usize = 14_000_000;

/// The likes whose rows are [compared](crate::analysis::repeats). Each takes about 100 bytes, and 4 for each ignored column.
pub(crate) const COMPARED_MAX: usize = 500_000;

/// The rows that are looked up in the filter together, so that their cache misses overlap.
const NOTED_MAX: usize = 256;

/// The likes that may have several rows.
#[derive(Debug, Default)]
pub(crate) struct History {
    hasher: RandomState,
    filter: Filter,
    /// The rows that are not in the filter yet: the hash of each, and whether its version depends on earlier rows.
    noted: Vec<(u64, bool)>,
    /// By the hash of a like: digests of its last row, which are empty before its first one.
    pub(crate) compared: HashMap<u64, Vec<u32>>,
    /// By a hash of post, group and user: what the rows so far have made of the like.
    repeated: HashMap<u64, Entry>,
    /// Whether the choices that later rows replace are left out.
    keeps_last_choices: bool,
}

#[derive(Clone, Copy, Debug, Default)]
struct Entry {
    version: u32,
    /// A hash of the kind.
    choice: u32,
    /// The `choice` after all rows, if an earlier pass has found it.
    last_choice: u32,
    /// Whether that pass has found that the rows leave no like.
    ends_unliked: bool,
    at: Option<Time>,
}

impl History {
    pub(crate) fn new(filter: Filter) -> Self {
        Self { filter, ..Self::default() }
    }

    /// Notes a row in the first pass.
    pub(crate) fn note(&mut self, line: &Line<'_>, plan: &Plan) -> Result<(), Fault> {
        let can_change = plan.has_unlikes || !line.liked || line.group() != line.kind();
        self.noted.push((self.hash(line), can_change && line.seen.is_none()));
        if self.noted.len() < NOTED_MAX { Ok(()) } else { self.look_up_noted() }
    }

    /// Ends the first pass, and frees the filter.
    pub(crate) fn finish(&mut self) -> Result<(), Fault> {
        self.look_up_noted()?;
        self.filter = Filter::default();
        Ok(())
    }

    fn look_up_noted(&mut self) -> Result<(), Fault> {
        self.filter.prefetch(self.noted.iter().map(|&(hash, _)| hash));
        for (hash, needs_entry) in self.noted.drain(..) {
            // The filter never misses a repeat. If the filter takes a new like for a repeat, that costs memory and
            // time, but changes no version.
            let is_known = self.filter.add(hash);
            if is_known && self.compared.len() < COMPARED_MAX {
                self.compared.insert(hash, Vec::new());
            }
            if is_known && needs_entry {
                self.repeated.insert(hash, Entry::default());
            }
        }
        if self.repeated.len() > REPEATED_MAX {
            return Err(Fault(format!(
                "more than {REPEATED_MAX} of its likes may have several rows; divide the file by posts"
            )));
        }
        Ok(())
    }

    /// Gives a line its version in the second pass. `None` if the line must not be sent.
    pub(crate) fn place<'a>(&mut self, mut line: Line<'a>, plan: &'a Plan) -> Option<Line<'a>> {
        if line.seen.is_some() {
            return Some(line);
        }
        let hash = (!self.repeated.is_empty()).then(|| self.hash(&line));
        let known = hash.and_then(|hash| self.repeated.get_mut(&hash));
        let knows_last_choice = self.keeps_last_choices && known.is_some();
        let mut only = Entry::default();
        let entry = known.unwrap_or(&mut only);
        let at = line.at.map(|at| at.0);
        // In a file that has its newest rows first, this row is obsolete.
        if at.is_some() && at < entry.at {
            return None;
        }
        entry.at = at.or(entry.at);
        let hash_of = |kind: &str| self.hasher.hash_one(kind) as u32;
        if line.is_abstention() {
            let mut kinds = plan.map.iter().map(|(_, kind)| kind.as_str());
            line.kind = Some(kinds.find(|kind| hash_of(kind) == entry.choice)?.into());
        }
        let choice = if line.group() == line.kind() { 0 } else { hash_of(line.kind()) };
        let is_liked = entry.version % 2 == 1;
        let is_other = entry.choice != choice;
        // `seen` is the version that the line builds on. A node raises the like to the first version from `seen` on
        // that says what the line says: an odd version for a like, and an even version for an unlike.
        let seen = match line.liked {
            // A switch to another choice skips the version in which the earlier choice is unliked.
            true if is_liked && is_other => entry.version + 1,
            // A repeated row is sent like the first one.
            true => entry.version - u32::from(is_liked),
            // This unlike removes the first like, which the cluster may have from elsewhere.
            false if entry.version == 0 && plan.removes_likes => 1,
            // No earlier row has given the like that this row would remove.
            false if entry.version == 0 || is_other => return None,
            false => entry.version,
        };
        entry.version = seen + u32::from((seen % 2 == 1) != line.liked);
        entry.choice = choice;
        // The cluster may have an earlier choice from an earlier import. But the unlike of that choice would keep the last
        // choice out, so it is sent only if no choice is to stay.
        let is_needed_unlike = !line.liked && entry.ends_unliked;
        if knows_last_choice && choice != entry.last_choice && !is_needed_unlike {
            return None;
        }
        Some(Line { seen: Some(seen.into()), ..line })
    }

    /// Begins again after all rows were placed. The next pass leaves out the choices that later rows replace.
    pub(crate) fn keep_last_choices(&mut self) {
        for entry in self.repeated.values_mut() {
            let ends_unliked = entry.version % 2 != 1;
            *entry = Entry { last_choice: entry.choice, ends_unliked, ..Entry::default() };
        }
        self.keeps_last_choices = true;
    }

    /// The hash of a line's like, if that like may have several rows.
    pub(crate) fn hash_if_repeated(&self, line: &Line<'_>) -> Option<u64> {
        Some(self.hash(line)).filter(|hash| self.repeated.contains_key(hash))
    }

    pub(crate) fn digest(&self, value: impl Hash) -> u32 {
        self.hasher.hash_one(value) as u32
    }

    pub(crate) fn hash(&self, line: &Line<'_>) -> u64 {
        self.hasher.hash_one([&line.post, line.group(), &line.user])
    }
}
