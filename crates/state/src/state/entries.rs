//! Reading all entries of a slot, or those of all slots page by page.

use std::ops::ControlFlow;

use serde::{Deserialize, Serialize};

use crate::algebra::entry::Entry;
use crate::algebra::value::Value;
use crate::state::State;
use crate::storage::interner::UserIndex;
use crate::storage::short_id::TextBuffer;
use crate::storage::slot::{Posts, SLOTS};

/// Where a page of entries begins. It is only valid in the process that returned it: see [`State::instance_id`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Position {
    slot: u16,
    post: u32,
    /// The last user before it.
    after: Option<u32>,
}

impl Position {
    /// The beginning of the same slot, which is valid in every process.
    #[must_use]
    pub const fn of_slot(self) -> Self {
        Self { slot: self.slot, post: 0, after: None }
    }
}

impl State {
    /// All entries of a slot: post, kind and user as formats [encode](crate::algebra::entry) them, and the value. O(entries).
    #[must_use]
    pub fn entries(&self, slot: usize) -> Vec<(String, String, String, Value)> {
        let mut entries = Vec::new();
        let _: ControlFlow<()> = self.try_for_each_entry(slot, |entry, value| {
            let (post, kind, user) = entry.encode();
            let [post, kind, user] = [post.as_str(), kind.as_str(), user.as_str()];
            entries.push((post.to_owned(), kind.to_owned(), user.to_owned(), value));
            ControlFlow::Continue(())
        });
        entries
    }

    /// Calls `visit` for each entry of a slot until it breaks. `visit` can take its time: it gets entries of a copy,
    /// and no lock is held meanwhile. O(entries).
    pub fn try_for_each_entry<B>(
        &self,
        slot: usize,
        mut visit: impl FnMut(Entry<'_>, Value) -> ControlFlow<B>,
    ) -> ControlFlow<B> {
        for (pseudonym, floor) in self.copy_user_floors(slot) {
            pseudonym.with_entry(None, |entry| visit(entry, floor.into()))?;
        }
        let posts = self.copy_slot(slot);
        let (mut text, mut buffer) = (String::new(), TextBuffer::default());
        for number in posts.numbers() {
            let (post, kind) = posts.ids(number, &self.codec, &mut buffer);
            for (user, value) in posts.likers.of(number).entries() {
                // Copied, because `with_text` holds the lock of the user shard.
                text.clear();
                if self.users.with_text(user, |name| text.push_str(name)).is_none() {
                    // Erased since the copy.
                    continue;
                }
                visit(Entry::stored(post, kind, &text), value)?;
            }
        }
        ControlFlow::Continue(())
    }

    /// Calls `visit` for each entry from a position on, until it breaks. Returns the position after the last one, or `None`
    /// at the end. Floors of users are left out, and with `only_floors` everything but floors. An entry that is there
    /// during the whole reading is on one page, because posts and users keep their numbers. O(entries).
    pub fn visit_entries(
        &self,
        from: Position,
        only_floors: bool,
        mut visit: impl FnMut(Entry<'_>, Value) -> ControlFlow<()>,
    ) -> Option<Position> {
        let (mut text, mut buffer) = (String::new(), TextBuffer::default());
        let mut first = from;
        for slot in from.slot..SLOTS as u16 {
            let posts = self.copy_slot(usize::from(slot));
            for number in first.post..posts.numbers().end {
                let after = first.after.take().map(UserIndex);
                let likers = posts.likers.of(number);
                let mut entries = match only_floors {
                    true => likers
                        .entry(UserIndex::FLOOR)
                        .map(|it| (UserIndex::FLOOR, it))
                        .into_iter()
                        .collect(),
                    false => likers.entries(),
                };
                entries.sort_unstable_by_key(|&(user, _)| user);
                let (post, kind) = posts.ids(number, &self.codec, &mut buffer);
                for (user, value) in entries.into_iter().filter(|(user, _)| Some(*user) > after) {
                    text.clear();
                    if self.users.with_text(user, |name| text.push_str(name)).is_none() {
                        // Erased since the copy.
                        continue;
                    }
                    if visit(Entry::stored(post, kind, &text), value).is_break() {
                        return Some(Position { slot, post: number, after: Some(user.0) });
                    }
                }
            }
            first = Position::default();
        }
        None
    }

    /// A copy to read without holding the lock. It takes about 10 us for ten thousand likes.
    pub(crate) fn copy_slot(&self, slot: usize) -> Posts {
        self.slots[slot].read().posts.clone()
    }
}
