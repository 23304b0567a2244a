//! The deletions of release 0.2.0, which are in old data folders and backups.
//!
//! Such an *old deletion* follows [`Rule::Clock`](crate::algebra::floor::Rule::Clock). Merging leaves an old deletion as it
//! is, because its reopening may still be on the way. The replica repeats the deletion by today's rule when all members
//! are in sync.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use crate::algebra::floor::{Floor, is_closed};
use crate::algebra::generation::{CLOCK_MAX, END, LengthParts};
use crate::algebra::length::CausalLength;
use crate::encoding::delta::Delta;
use crate::state::State;
use crate::state::erasure::USER_FLOORS_SLOT;

/// The sorts of floors that a state has had.
#[derive(Default)]
pub(crate) struct SeenFloors {
    any: AtomicBool,
    far_future: AtomicBool,
    old_deletions: AtomicU64,
}

impl SeenFloors {
    pub(crate) fn add(&self, floor: CausalLength) {
        self.any.store(true, Ordering::Relaxed);
        if !floor.is_past_first_generation() && floor.value() > CLOCK_MAX {
            self.far_future.store(true, Ordering::Relaxed);
        }
        if is_old_deletion(floor) {
            self.old_deletions.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Old deletions that could not be repeated so far may be repeated now.
    pub(crate) fn see_old_deletions_again(&self) {
        if self.old_deletions.load(Ordering::Relaxed) > 0 {
            self.old_deletions.fetch_add(1, Ordering::Relaxed);
        }
    }
}

const fn is_old_deletion(floor: CausalLength) -> bool {
    is_closed(floor) && !floor.is_past_first_generation()
}

impl State {
    /// Whether any post or user was ever cleared or deleted.
    #[must_use]
    pub fn has_floors(&self) -> bool {
        self.seen_floors.any.load(Ordering::Relaxed)
    }

    /// Whether a floor was made by a clock that showed the year 2103 or later.
    ///
    /// Only lengths from the year 2112 on are renumbered. The warning begins earlier, to leave a margin.
    #[must_use]
    pub fn has_far_future_floors(&self) -> bool {
        self.seen_floors.far_future.load(Ordering::Relaxed)
    }

    /// A number that grows whenever there may be more old deletions to repeat. It is 0 if there never was one. O(1).
    #[must_use]
    pub fn old_deletions_seen(&self) -> u64 {
        self.seen_floors.old_deletions.load(Ordering::Relaxed)
    }

    /// Adds the entries that repeat the old deletions of a slot, until `entries` has `max`. O(posts of the slot).
    pub fn repeat_old_deletions(&self, slot: usize, entries: &mut Delta, max: usize) {
        let end = LengthParts { position: END, ..LengthParts::default() }.floor();
        let mut add = |floor: Floor<'_>| {
            if entries.len() < max {
                entries.push(floor, end);
            }
        };
        for (entry, value) in self.floors(slot).entries() {
            if let Some(post) = entry.post()
                && entry == Floor::Post(post).into()
                && is_old_deletion(value.length())
            {
                add(Floor::Post(post));
            }
        }
        if slot != USER_FLOORS_SLOT {
            return;
        }
        let floors = self.user_floors.read();
        // With several keys for pseudonyms, an erased user may have been reopened under another key. Such an erasure is not
        // repeated, because the repeat would override the reopening.
        for (pseudonym, _) in floors.never_reopened().filter(|&(_, floor)| is_old_deletion(floor)) {
            pseudonym.with_floor(None, &mut add);
        }
        // A user who has likes left is known by id, whatever the pseudonyms say.
        for (user, _) in floors.closed().filter(|&(_, floor)| is_old_deletion(floor)) {
            if let Some(id) = self.store.ids.user(user, &mut Vec::new()) {
                add(Floor::User(id));
            }
        }
    }
}
