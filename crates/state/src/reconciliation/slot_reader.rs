//! The hashes of the entries of a slot, from which a [sketch](super::sketch) is made.

use std::ops::Range;

use crate::encoding::digest::{Digests, PostHasher};
use crate::state::State;
use crate::state::entry_ref::EntryRef;
use crate::storage::gaps::UserEntry;
use crate::storage::posts::Posts;
use crate::storage::slot::PostRef;
use crate::store::{floor_entries, floor_of};

/// Hashes the entries of a slot one by one, as they were when it was created. So a large slot can be processed in
/// steps.
pub struct SlotReader {
    slot: usize,
    posts: Posts,
    /// The numbers of the posts, and of the floors of users, that have not been hashed.
    numbers: Range<u32>,
    user_floors: Range<u32>,
    post: Option<ReadPost>,
    buffer: Vec<u8>,
}

/// What is left of one post.
struct ReadPost {
    at: PostRef,
    hasher: PostHasher,
    entries: Vec<UserEntry>,
    floors: Vec<(u32, Digests)>,
}

impl SlotReader {
    /// A reader of a slot. It copies the slot.
    #[must_use]
    pub fn new(state: &State, slot: usize) -> Self {
        let posts = state.store.copy(slot);
        Self { numbers: 0..posts.end(), posts, ..Self::of_user_floors(state, slot) }
    }

    /// The same for the floors of users alone.
    #[must_use]
    pub fn of_user_floors(state: &State, slot: usize) -> Self {
        let (posts, user_floors) = (Posts::default(), 0..state.user_floors_in(slot) as u32);
        Self { slot, posts, numbers: 0..0, user_floors, post: None, buffer: Vec::new() }
    }

    /// The next entry with 64 bits of its digest, which nodes compare to find differences. It takes about 150 ns.
    /// `state` must be the one that created the reader.
    pub fn next(&mut self, state: &State) -> Option<(u64, EntryRef)> {
        let hashed = |digests: Digests, entry| Some((digests.values.low(), entry));
        if let Some(number) = self.user_floors.next() {
            let digests = state.user_floors.read().digests_of(number, &state.keys.digest);
            return hashed(digests, EntryRef::of_user_floor(number));
        }
        loop {
            if let Some(post) = &mut self.post {
                // A user who was removed since has no entry any more.
                while let Some((user, value)) = post.entries.pop() {
                    if let Some(digests) = state.store.entry_digests(&post.hasher, user, value) {
                        return hashed(digests, EntryRef::new(post.at, user));
                    }
                }
                if let Some((floor, digests)) = post.floors.pop() {
                    return hashed(digests, EntryRef::new(post.at, floor));
                }
            }
            let number = self.numbers.next()?;
            self.post = self.read_post(state, number);
        }
    }

    fn read_post(&mut self, State { store, .. }: &State, number: u32) -> Option<ReadPost> {
        let (post, kind) = self.posts.ids(&store.ids, number, &mut self.buffer)?;
        let likers = self.posts.likers(number);
        let hash =
            |(floor, length)| (floor, store.floor_digests(floor_of(post, kind, floor), length));
        Some(ReadPost {
            at: PostRef::new(self.slot, number),
            hasher: store.hasher(post, kind),
            entries: likers.entries(),
            floors: floor_entries(likers.floors(), kind).map(hash).collect(),
        })
    }
}
