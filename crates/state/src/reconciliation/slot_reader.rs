//! The hashes of the entries of a slot, from which a [sketch](super::sketch) is made.

use std::ops::Range;

use crate::algebra::value::Value;
use crate::encoding::codec::Format;
use crate::encoding::digest::PostHasher;
use crate::state::State;
use crate::state::entry_ref::EntryRef;
use crate::storage::interner::UserIndex;
use crate::storage::short_id::TextBuffer;

/// Hashes the entries of a slot one by one, as they were when it was created. So a large slot can be processed in
/// steps.
pub struct SlotReader {
    slot: usize,
    format: Format,
    /// The posts with entries that have not been hashed.
    posts: Vec<ReadPost>,
    /// The floors of users that have not been hashed, by number.
    user_floors: Range<u32>,
}

struct ReadPost {
    number: u32,
    hasher: PostHasher,
    entries: std::vec::IntoIter<(UserIndex, Value)>,
}

impl SlotReader {
    /// The next entry with 64 bits of its digest, which nodes compare to find differences. It takes about 150 ns.
    /// `state` must be the one that created the reader.
    pub fn next(&mut self, state: &State) -> Option<(u64, EntryRef)> {
        if let Some(number) = self.user_floors.next() {
            let digests = state.user_floors.read().digests_of(number, &state.keys.digest);
            return Some((digests.of(self.format).low(), EntryRef::of_user_floor(number)));
        }
        loop {
            let post = self.posts.last_mut()?;
            if let Some((user, value)) = post.entries.next() {
                let hash = state.entry_digests(&post.hasher, user, value).of(self.format).low();
                return Some((hash, EntryRef::new(self.slot, post.number, user)));
            }
            self.posts.pop();
        }
    }
}

impl State {
    /// A reader of all current entries of a slot, which hashes them for nodes with this format. It copies them.
    /// O(entries), at about 10 ns each.
    #[must_use]
    pub fn reader(&self, format: Format, slot: usize) -> SlotReader {
        let posts = &self.slots[slot].read().posts;
        let mut buffer = TextBuffer::default();
        let read = posts.numbers().map(|number| {
            let (post, kind) = posts.ids(number, &self.codec, &mut buffer);
            let hasher = PostHasher::new(&self.keys.digest, post, kind);
            let entries = posts.likers.of(number).entries().into_iter();
            ReadPost { number, hasher, entries }
        });
        let user_floors = 0..self.user_floors_in(slot) as u32;
        SlotReader { slot, format, posts: read.collect(), user_floors }
    }

    /// Like [`Self::reader`], for the floors of users alone.
    #[must_use]
    pub fn user_floors_reader(&self, format: Format, slot: usize) -> SlotReader {
        let user_floors = 0..self.user_floors_in(slot) as u32;
        SlotReader { slot, format, posts: Vec::new(), user_floors }
    }
}
