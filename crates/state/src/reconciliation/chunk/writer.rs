//! Writes the chunks of a stream, one at a time.
//!
//! The writer keeps a packed copy of one slot and a position in that copy. It unpacks only the entries of the next chunk, so
//! neither its time for a chunk nor its buffers grow with the likes of a post.

use std::ops::{ControlFlow, Range};

use super::{CHUNK_BYTES, CHUNK_BYTES_MAX, GROUP_ENTRIES_MAX, NO_NUMBER};
use crate::algebra::entry::Entry;
use crate::algebra::floor::Floor;
use crate::algebra::id::{Kind, PostId};
use crate::algebra::length::CausalLength;
use crate::algebra::value::{Time, Value};
use crate::encoding::codec::{Format, put_kind, put_varint};
use crate::state::State;
use crate::state::erasure::USER_FLOORS_SLOT;
use crate::storage::gaps::UserEntry;
use crate::storage::posts::Posts;
use crate::store::{POST_FLOOR, floor_entries, floor_of};

/// Writes the chunks of one stream, slot by slot.
#[derive(Default)]
pub struct ChunkWriter {
    chunk: OpenChunk,
    /// The numbers of the floors of users that are still to be written.
    user_floors: Range<u32>,
    slot: Option<SlotCursor>,
}

/// A packed copy of a slot, and the first entry in it that is not written yet.
struct SlotCursor {
    posts: Posts,
    post: u32,
    /// How many floors of that post are written. They come before its likes.
    floors: usize,
    user: u32,
}

/// The chunk that is being filled, and the users that the stream has named so far.
#[derive(Default)]
struct OpenChunk {
    /// By how many bytes the chunks of this stream are shorter than [`CHUNK_BYTES`].
    shorter_by: usize,
    /// Whether each chunk is a stream of its own. `numbers` then stays empty.
    stands_alone: bool,
    /// The number in this stream of each user, by the user's number on this node.
    numbers: Vec<u32>,
    /// The number in this stream of the user that stands for floors.
    floor_number: Option<u32>,
    users: u32,
    new_users: u64,
    new_user_bytes: Vec<u8>,
    groups: Vec<u8>,
}

impl ChunkWriter {
    /// A stream whose chunks end when they have this many bytes.
    #[must_use]
    pub fn with_chunks_of(bytes: usize) -> Self {
        let mut writer = Self::default();
        writer.chunk.shorter_by = CHUNK_BYTES.saturating_sub(bytes);
        writer
    }

    /// Makes each chunk a stream of its own, which needs a new loader. Such chunks repeat the ids of users. In return, the
    /// writer needs no table of all users, which a node with full memory has no room for.
    #[must_use]
    pub const fn with_standalone_chunks(mut self) -> Self {
        self.chunk.stands_alone = true;
        self
    }

    /// Whether each chunk is a stream of its own.
    #[must_use]
    pub const fn has_standalone_chunks(&self) -> bool {
        self.chunk.stands_alone
    }

    /// Writes a slot, and returns the chunks that have become full. The last entries of the slot stay in the open chunk, which
    /// the next slot or [`Self::finish`] completes.
    pub fn slot(&mut self, state: &State, slot: usize) -> Vec<Vec<u8>> {
        self.begin(state, slot);
        std::iter::from_fn(|| self.next_of_slot(state)).collect()
    }

    /// Copies a slot, for a caller that wants its chunks one by one. The previous slot must have none left.
    pub fn begin(&mut self, state: &State, slot: usize) {
        if slot == USER_FLOORS_SLOT {
            self.begin_user_floors(state);
        }
        self.slot = Some(SlotCursor { posts: state.store.copy(slot), post: 0, floors: 0, user: 0 });
    }

    /// Like [`Self::begin`], for the floors of users without the posts of their slot.
    pub fn begin_user_floors(&mut self, state: &State) {
        self.user_floors = 0..state.user_floors.read().len() as u32;
    }

    /// The next full chunk of that slot.
    pub fn next_of_slot(&mut self, state: &State) -> Option<Vec<u8>> {
        let mut post_id = Vec::new();
        while !self.chunk.is_full() {
            // The floors of users come first, because they cover likes in all slots.
            if let Some(number) = self.user_floors.next() {
                let (pseudonym, length) = state.user_floors.read().get(number);
                pseudonym.with_floor(None, |floor| self.chunk.add_floor(state, floor, length));
                continue;
            }
            self.slot.take_if(|slot| slot.post >= slot.posts.end());
            self.slot.as_mut()?.write_group(state, &mut post_id, &mut self.chunk);
        }
        self.chunk.take()
    }

    /// The last chunk, unless it is empty.
    pub fn finish(&mut self) -> Option<Vec<u8>> {
        self.chunk.take()
    }
}

impl SlotCursor {
    /// Writes at most one group, and moves on. `post_id` is a buffer.
    fn write_group(&mut self, state: &State, post_id: &mut Vec<u8>, chunk: &mut OpenChunk) {
        let Some((post, kind)) = self.posts.ids(&state.store.ids, self.post, post_id) else {
            return self.next_post();
        };
        let likers = self.posts.likers(self.post);
        if let Some((floor, length)) = floor_entries(likers.floors(), kind).nth(self.floors) {
            self.floors += 1;
            return chunk.add_floor(state, floor_of(post, kind, floor), length);
        }
        let mut entries = Vec::with_capacity(GROUP_ENTRIES_MAX.min(likers.entries_len() as usize));
        let next_user = likers.try_for_each(self.user, |user, value| {
            if entries.len() == GROUP_ENTRIES_MAX {
                return ControlFlow::Break(user);
            }
            entries.push((user, value));
            ControlFlow::Continue(())
        });
        if !entries.is_empty() {
            chunk.add_group(state, post, kind, &entries);
        }
        match next_user {
            ControlFlow::Break(user) => self.user = user,
            ControlFlow::Continue(()) => self.next_post(),
        }
    }

    const fn next_post(&mut self) {
        self.post += 1;
        self.floors = 0;
        self.user = 0;
    }
}

impl OpenChunk {
    const fn is_full(&self) -> bool {
        let bytes = self.groups.len() + self.new_user_bytes.len();
        bytes > 0 && bytes + self.shorter_by >= CHUNK_BYTES
    }

    /// Ends the chunk, unless it is empty.
    fn take(&mut self) -> Option<Vec<u8>> {
        if self.groups.is_empty() {
            return None;
        }
        let mut bytes = vec![Format::V3 as u8];
        put_varint(&mut bytes, std::mem::take(&mut self.new_users));
        bytes.append(&mut self.new_user_bytes);
        bytes.append(&mut self.groups);
        assert!(bytes.len() <= CHUNK_BYTES_MAX, "a chunk of {} bytes", bytes.len());
        if self.stands_alone {
            self.users = 0;
            self.floor_number = None;
        }
        Some(bytes)
    }

    fn add_floor(&mut self, state: &State, floor: Floor<'_>, length: CausalLength) {
        let (post, kind, _) = Entry::from(floor).encode();
        self.add_group(state, post, kind, &[(POST_FLOOR, length.into())]);
    }

    fn add_group(
        &mut self,
        state: &State,
        post: PostId<'_>,
        kind: Kind<'_>,
        entries: &[UserEntry],
    ) {
        let mut numbered: Vec<(u32, Value)> = Vec::with_capacity(entries.len());
        for &(user, value) in entries {
            numbered.extend(self.number(state, user).map(|number| (number, value)));
        }
        numbered.sort_unstable();
        let has_times = entries.iter().any(|(_, value)| value.at().is_some());
        let groups = &mut self.groups;
        put_varint(groups, post.as_str().len() as u64);
        groups.extend_from_slice(post.as_str().as_bytes());
        put_kind(groups, kind);
        let len = numbered.len() as u64;
        put_varint(groups, len << 1 | u64::from(has_times));
        let mut last = 0;
        for (number, value) in numbered {
            let has_length = value.length() != CausalLength::LIKED_ONCE;
            put_varint(groups, u64::from(number - last) << 1 | u64::from(has_length));
            if has_length {
                put_varint(groups, value.length().value());
            }
            if has_times && value.liked() {
                groups.extend(value.at().map_or(0, Time::seconds).to_le_bytes());
            }
            last = number;
        }
    }

    /// The number of a user in this stream, unless the user was removed since the slot was copied.
    fn number(&mut self, state: &State, user: u32) -> Option<u32> {
        if user == POST_FLOOR {
            let known = self.floor_number;
            let number = known.unwrap_or_else(|| self.add_user(b""));
            return Some(*self.floor_number.insert(number));
        }
        if self.stands_alone {
            return state.store.ids.with_user(user, |id| self.add_user(id));
        }
        let at = user as usize;
        if self.numbers.len() <= at {
            self.numbers.resize(at + 1, NO_NUMBER);
        }
        if self.numbers[at] == NO_NUMBER {
            self.numbers[at] = state.store.ids.with_user(user, |id| self.add_user(id))?;
        }
        Some(self.numbers[at])
    }

    /// The number of a user who is new in this stream.
    fn add_user(&mut self, id: &[u8]) -> u32 {
        put_varint(&mut self.new_user_bytes, id.len() as u64);
        self.new_user_bytes.extend_from_slice(id);
        self.new_users += 1;
        self.users += 1;
        self.users - 1
    }
}

#[cfg(test)]
mod tests {
    use super::super::ChunkLoader;
    use super::*;
    use crate::algebra::floor::FloorChange;
    use crate::algebra::id::{Like, UserId};
    use crate::state::Keys;
    use crate::storage::slot::SLOTS;

    #[test]
    fn standalone_chunks_have_the_whole_state_and_need_only_a_small_buffer() {
        let state = State::new(Keys::for_tests());
        state.change_floor(Floor::Post(PostId::new("viral").unwrap()), FloorChange::Clear, 1);
        for number in 0..50_000 {
            let user = format!("user-{number}");
            if number % 100 == 0 {
                state.change_floor(Floor::User(UserId::new(&user).unwrap()), FloorChange::Close, 1);
            }
            let small_post = format!("post-{number}");
            for (post, user) in [("viral", &*user), (&small_post, "busy")] {
                let like = Like::new(post, "like", user).unwrap();
                state.write(like, |held| CausalLength::new(held.length().value() + 1));
            }
        }
        let mut writer = ChunkWriter::default().with_standalone_chunks();
        let mut chunks: Vec<_> = (0..SLOTS).flat_map(|slot| writer.slot(&state, slot)).collect();
        chunks.extend(writer.finish());
        let OpenChunk { numbers, new_user_bytes, groups, .. } = &writer.chunk;
        assert!(
            4 * numbers.capacity() + new_user_bytes.capacity() + groups.capacity()
                < 4 * CHUNK_BYTES
        );

        let copy = State::new(Keys::for_tests());
        for chunk in chunks.iter().rev() {
            ChunkLoader::default().load(&copy, chunk).unwrap();
        }
        assert_eq!(copy.count(PostId::new("viral").unwrap(), Kind::LIKE), 49_500);
        assert_eq!(copy.root_digest(), state.root_digest());
    }
}
