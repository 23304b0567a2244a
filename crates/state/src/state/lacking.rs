//! Whether the state has all that a backup has. Nothing is merged.
//!
//! Counting can't tell a loss from a large deletion. Versions can, because they only grow, also by deletions: a state that
//! has a lower version of a like than a backup has lost that like.

use crate::algebra::entry::Entry;
use crate::algebra::floor::{Floor, is_closed};
use crate::algebra::generation::LAST_GENERATION;
use crate::algebra::id::Kind;
use crate::algebra::length::CausalLength;
use crate::encoding::delta::Delta;
use crate::state::State;
use crate::storage::user_floors::Pseudonym;

impl State {
    /// How many of the entries would raise a version if they were merged. An earlier time alone does not count. O(entries).
    #[must_use]
    pub fn lacking(&self, delta: &Delta) -> u64 {
        let entries = self.prefetch(delta.entries());
        entries.filter(|&(entry, value)| self.lacks(entry, value.length())).count() as u64
    }

    /// Whether a user's floor of this length can only be a clear, given the floor that this state has of that user.
    ///
    /// A later generation began with an erasure. In the last generation, a clear looks like a reopening.
    #[must_use]
    pub fn is_only_cleared_by(&self, floor: Floor<'_>, length: CausalLength) -> bool {
        let parts = length.parts();
        let is_same_generation = !self.lacks(floor.into(), parts.start_of_user());
        !is_closed(length) && parts.user_generation < LAST_GENERATION && is_same_generation
    }

    fn lacks(&self, entry: Entry<'_>, length: CausalLength) -> bool {
        let floors = |post, kind| self.store.read(post, kind, |found, _| found.floors);
        match entry {
            Entry::Like(like) => length > self.length(like) && self.floors_of(like).keeps(length),
            Entry::Floor(Floor::Post(post)) => length > floors(post, Kind::LIKE).post,
            Entry::Floor(Floor::Kind(post, kind)) => length > floors(post, kind.or_group()).kind,
            Entry::Floor(Floor::User(user)) => length > self.user_floor(user),
            Entry::Floor(Floor::Pseudonym(text, _)) => {
                // A merge ignores an invalid pseudonym.
                let Some(pseudonym) = Pseudonym::parse(text.0.as_str()) else { return false };
                let of_users = self.user_floors.read();
                of_users.find(pseudonym).is_none_or(|number| length > of_users.get(number).1)
            }
        }
    }
}
