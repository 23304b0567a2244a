//! Everything that a shard holds, page by page: for backups and exports at a node of another shard.

use std::ops::ControlFlow;

use likewise_state::delta::Delta;
use likewise_state::id::Like;
use likewise_state::length::CausalLength;
use likewise_state::query::{GlobalQuery, Query};
use likewise_state::slot::Slots;
use likewise_state::state::entries::{Position, Visit};
use likewise_state::state::{State, Totals};
use likewise_state::value::Value;
use serde::{Deserialize, Serialize};

use crate::limits::SEEN_AHEAD_MAX;

/// A page is full when it has this many bytes.
const PAGE_BYTES: usize = 1 << 20;

/// Which entries are wanted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WantedEntries {
    /// All, as they are.
    Everything,
    /// Only the floors of posts.
    Floors,
    /// Likes and unlikes for another cluster: see [`exported`].
    Exported,
}

/// The next page of the entries of a shard.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Entries {
    /// Which ones.
    pub wanted: WantedEntries,
    /// Where the page begins.
    pub position: Position,
    /// The process that returned the position.
    pub instance: u64,
}

/// Some entries.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct EntriesPage {
    /// The entries.
    pub delta: Delta,
    /// Where the next page begins, if there is one.
    pub next: Option<Position>,
    /// The process that answers.
    pub instance: u64,
}

impl Query for Entries {
    type Answer = EntriesPage;

    const IS_ABOUT_ALL: bool = true;

    fn work(&self, _: &State) -> u64 {
        u64::MAX
    }

    fn answer(&self, state: &State) -> EntriesPage {
        self.answer_in(state, &Slots::ALL)
    }

    /// A position of another process means nothing here, so the slot begins again. To merge entries twice does no harm, but a
    /// page ends with a slot if it can: then none comes twice when the slots move.
    fn answer_in(&self, state: &State, slots: &Slots) -> EntriesPage {
        let instance = state.instance_id();
        let is_valid = self.instance == instance;
        let position = if is_valid { self.position } else { self.position.of_slot() };
        let mut delta = Delta::default();
        let mut slots = slots.iter().filter(|&slot| slot >= position.slot());
        let next = slots.find_map(|slot| {
            if delta.as_bytes().len() >= PAGE_BYTES / 2 {
                return Some(Position::start_of(slot));
            }
            self.add_slot(state, slot, position, &mut delta)
        });
        EntriesPage { delta, next, instance }
    }
}

impl Entries {
    /// Adds the entries of a slot from a position on. Returns the next position if the page is full.
    fn add_slot(
        &self,
        state: &State,
        slot: usize,
        from: Position,
        delta: &mut Delta,
    ) -> Option<Position> {
        let which = if self.wanted == WantedEntries::Floors { Visit::Floors } else { Visit::All };
        state.visit_entries(&Slots::one(slot), from, which, |entry, value| {
            let value = match self.wanted {
                WantedEntries::Exported => {
                    entry.like().and_then(|like| exported(state, like, value))
                }
                _ => Some(value),
            };
            if let Some(value) = value {
                delta.push(entry, value);
            }
            match delta.as_bytes().len() < PAGE_BYTES {
                true => ControlFlow::Continue(()),
                false => ControlFlow::Break(()),
            }
        })
    }
}

/// The value of an entry in another cluster, which knows nothing of deletions here: versions begin again after them.
/// `None` for an entry that was removed since `value` was read.
#[must_use]
pub fn exported(state: &State, like: Like<'_>, value: Value) -> Option<Value> {
    let floor = state.floors_of(like).length();
    let length = (value.length() > floor).then(|| value.length().without(floor))?;
    // A like that has overtaken a clear is far above the floor that this node knows.
    let is_far = value.length() > CausalLength::FROZEN && length.value() > SEEN_AHEAD_MAX;
    Some(Value::new(if is_far { length.one_or_two() } else { length }, value.at()))
}

/// How much there is.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct CountAll;

impl Query for CountAll {
    type Answer = Totals;

    const IS_ABOUT_ALL: bool = true;

    fn answer_in(&self, state: &State, slots: &Slots) -> Totals {
        state.totals_in(slots)
    }

    fn answer(&self, state: &State) -> Totals {
        state.totals()
    }
}

impl GlobalQuery for CountAll {
    /// A user can have likes in several shards: the number of users is that of the shard with the most.
    fn combine(&self, answers: Vec<Totals>) -> Totals {
        answers.into_iter().fold(Totals::default(), |sum, shard| Totals {
            posts: sum.posts + shard.posts,
            likes: sum.likes + shard.likes,
            users: sum.users.max(shard.users),
        })
    }
}

/// How many entries of an encoded [`Delta`] a node lacks. `None` if the bytes are no delta.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Lacking<'a>(pub &'a [u8]);

impl Query for Lacking<'_> {
    type Answer = Option<u64>;

    fn work(&self, _: &State) -> u64 {
        // An entry takes a few bytes, and as long to look up as a few likes take to read.
        self.0.len() as u64
    }

    fn answer(&self, state: &State) -> Option<u64> {
        Some(state.lacking(&Delta::decode(self.0.to_vec()).ok()?))
    }
}

#[cfg(test)]
mod tests {
    use likewise_state::floor::Floor;
    use likewise_state::state::Keys;

    use super::*;

    /// An export reads a copy of the likes, and then the floors.
    #[test]
    fn a_like_that_was_removed_after_it_was_read_is_not_exported() {
        let state = State::new(Keys::for_tests());
        let like = Like::new("p", "like", "ann").unwrap();
        let liked = Value::from(CausalLength::LIKED_ONCE);
        assert_eq!(exported(&state, like, liked), Some(liked));
        let cleared = CausalLength::new(1_000).unwrap();
        state.merge_entry(Floor::Post(like.post).into(), cleared.into(), |_, _, _| {});
        assert_eq!(exported(&state, like, liked), None);
        let again = Value::from(CausalLength::new(1_001).unwrap());
        assert_eq!(exported(&state, like, again), Some(liked));
    }

    #[test]
    fn a_like_that_has_overtaken_its_clear_is_exported_as_a_first_one() {
        let state = State::new(Keys::for_tests());
        let like = Like::new("p", "like", "ann").unwrap();
        let value = |length: u64| Value::from(CausalLength::new(length).unwrap());
        for floor in [1 << 50, (1 << 50) + 500_000] {
            for (more, expected) in [(1, 1), (2, 2), (7, 1)] {
                assert_eq!(exported(&state, like, value(floor + more)), Some(value(expected)));
            }
            state.merge_entry(Floor::Post(like.post).into(), value(floor), |_, _, _| {});
        }
    }
}
