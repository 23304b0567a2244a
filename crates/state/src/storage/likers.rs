//! The users who like the posts of one slot, with the times of their likes and the causal lengths.
//!
//! Posts and users are numbers here. The users who like a post are stored as one of three forms of a set, depending on
//! how many there are:
//!
//! | users     | form                                                              | bytes per user, with its time |
//! |-----------|-------------------------------------------------------------------|-------------------------------|
//! | up to 3   | sorted numbers, inline in the 24 bytes that each post has         | 8 to 24                       |
//! | up to 256 | a sorted, delta-encoded list ([`crate::storage::gaps`]) in the slot's heap | 6 to 8, plus 24 per post      |
//! | more      | a roaring bitmap, and a [`TimeColumn`]                            | 4.1 to 8                      |
//!
//! Nearly all likes have a causal length of 1, so a set only says who likes the post, and since when. Lengths of 2 and
//! more are in a separate map, including those of users who have removed their like.
//!
//! The heap is one buffer for all lists of the slot, so a post needs no allocation of its own. A list that outgrows its
//! space moves to the end of the heap, and leaves a hole. When the buffer is full, all lists are copied into a new one
//! without holes, an eighth larger than needed. This bounds the wasted memory.
//!
//! Only this module and [`crate::storage::user_set`] know these forms. They don't know the ids of posts and users.

use std::collections::BTreeMap;

use roaring::RoaringBitmap;

use crate::algebra::floor::Floors;
use crate::algebra::length::CausalLength;
use crate::algebra::value::{Time, Value};
use crate::encoding::digest::Digest;
use crate::storage::gaps;
use crate::storage::id_arena::reserve_one;
use crate::storage::interner::UserIndex;
use crate::storage::prefetch::prefetch;
use crate::storage::time_column::TimeColumn;
use crate::storage::user_set::{DIGEST_BYTES, INLINE_MAX, List, PackedUserSet, UserSet};

use recent::RecentLikes;

mod image;
mod reads;
pub(crate) mod recent;

pub(crate) use reads::Likers;

/// The most users in a list. A longer one would take too long to read.
const LIST_USERS_MAX: usize = 256;

/// From this many entries on, the digest of a post is stored. For fewer, it is faster to compute it again.
const DIGEST_ENTRIES_MIN: usize = 8;

/// The users of all posts of a slot. Posts are numbered from 0.
#[derive(Clone, Default)]
pub(crate) struct SlotLikers {
    sets: Vec<PackedUserSet>,
    heap: Vec<u8>,
    /// The bytes of the heap that belong to lists; the others are holes.
    heap_used: usize,
    bitmaps: Vec<Bitmap>,
    /// The causal lengths of 2 and more, by post and user.
    longer: BTreeMap<(u32, UserIndex), CausalLength>,
    /// A bit for each post that has an entry in `longer`, to skip the map for all others.
    has_longer: Vec<u64>,
    floors: BTreeMap<u32, HeldFloors>,
    /// Bitmaps that no post uses any more.
    free_bitmaps: Vec<usize>,
    /// The recent likes of posts that clients read by time.
    recent: BTreeMap<u32, RecentLikes>,
    lists_made: u32,
}

/// The floors of a post. Most posts have none.
#[derive(Clone, Copy, Default)]
struct HeldFloors {
    /// Its own one, which is the entry of [`UserIndex::FLOOR`].
    own: CausalLength,
    /// The highest one that covers its likes. Their lengths are stored relative to it, or each like of a post that was
    /// cleared would be in `longer`.
    base: CausalLength,
}

#[derive(Clone)]
struct Bitmap {
    digest: Digest,
    users: RoaringBitmap,
    times: TimeColumn,
}

/// A user who likes a post, and since when.
pub(crate) type Liker = (u32, Option<Time>);

impl SlotLikers {
    /// Adds a post without users. It gets the next number.
    pub(crate) fn push(&mut self) {
        reserve_one(&mut self.sets);
        self.sets.push(PackedUserSet::default());
    }

    /// Prefetches the 24 bytes of a post.
    pub(crate) fn prefetch_set(&self, post: u32) {
        prefetch(&self.sets[post as usize]);
    }

    /// Prefetches the list of a post, if it has one.
    pub(crate) fn prefetch_list(&self, post: u32) {
        if let UserSet::List(list) = self.sets[post as usize].unpack() {
            prefetch(&self.heap[list.at]);
        }
    }

    pub(crate) const fn of(&self, post: u32) -> Likers<'_> {
        Likers::new(self, post)
    }

    /// Raises the value of a user from `before`, which must be the current one or a floor, to `to`, which must be greater.
    /// `change` is the resulting change of the post's digest, and `hash` returns the digest of an entry.
    pub(crate) fn raise(
        &mut self,
        post: u32,
        user: UserIndex,
        (before, to): (Value, Value),
        change: Digest,
        hash: impl Fn(UserIndex, Value) -> Digest,
    ) {
        debug_assert!(before < to && before >= self.of(post).value(user));
        if before.liked() {
            self.remove(post, user.0);
        }
        if to.liked() {
            self.insert(post, (user.0, to.at()));
        }
        self.set_longer(post, user, to.length());
        self.change_digest(post, change, hash);
    }

    fn change_digest(
        &mut self,
        post: u32,
        change: Digest,
        hash: impl Fn(UserIndex, Value) -> Digest,
    ) {
        if let Some(digest) = self.of(post).digest() {
            self.set_digest(post, digest + change);
        } else if self.of(post).entries_len() >= DIGEST_ENTRIES_MIN {
            let entries = self.of(post).entries();
            let digest = entries.iter().map(|&(user, value)| hash(user, value)).sum();
            self.add_digest(post, digest);
        }
    }

    fn insert(&mut self, post: u32, liker: Liker) {
        let (user, time) = liker;
        if !self.recent.is_empty() {
            self.inserted(post, liker);
        }
        match self.sets[post as usize].unpack() {
            UserSet::Inline(inline, times) => {
                let mut users = [liker; INLINE_MAX + 1];
                users
                    .iter_mut()
                    .zip(inline.iter().copied().zip(times.iter().copied()))
                    .for_each(|(to, it)| *to = it);
                let users = &mut users[..=inline.len()];
                users.sort_unstable_by_key(|&(user, _)| user);
                if users.len() > INLINE_MAX {
                    self.make_list(post, users, None);
                } else {
                    self.sets[post as usize] = PackedUserSet::inline(users.iter().copied());
                }
            }
            UserSet::List(list) if list.users < LIST_USERS_MAX => {
                if let Some(edit) =
                    gaps::insertion(&self.heap[list.start()..list.end()], user, time)
                {
                    self.edit(post, &edit, list.users + 1);
                }
            }
            UserSet::List(list) => {
                let mut users: Vec<Liker> =
                    gaps::users(&self.heap[list.start()..list.end()]).collect();
                users.insert(users.partition_point(|&(other, _)| other < user), liker);
                let digest = self.of(post).digest().expect("a post with so many users has one");
                self.heap_used -= list.bytes();
                self.make_bitmap(post, &users, digest);
            }
            UserSet::Bitmap(number) => {
                let Bitmap { users, times, .. } = &mut self.bitmaps[number];
                users.insert(user);
                times.insert(users, user, time);
            }
        }
    }

    fn remove(&mut self, post: u32, user: u32) {
        if !self.recent.is_empty() {
            self.removed(post, user);
        }
        match self.sets[post as usize].unpack() {
            UserSet::Inline(users, times) => {
                let likers = users.iter().copied().zip(times.iter().copied());
                let others = likers.filter(|&(other, _)| other != user);
                self.sets[post as usize] = PackedUserSet::inline(others);
            }
            UserSet::List(list) => {
                if let Some(edit) = gaps::removal(&self.heap[list.start()..list.end()], user) {
                    self.edit(post, &edit, list.users - 1);
                }
            }
            // A bitmap never becomes a list again: a post that was popular is likely to get more likes.
            UserSet::Bitmap(number) => {
                let Bitmap { users, times, .. } = &mut self.bitmaps[number];
                times.remove(users, user);
                users.remove(user);
            }
        }
    }

    /// Drops an entry with this value and this digest.
    pub(crate) fn drop_entry(&mut self, post: u32, user: UserIndex, value: Value, digest: Digest) {
        if value.liked() {
            self.remove(post, user.0);
        }
        self.longer.remove(&(post, user));
        if let Some(all) = self.of(post).digest() {
            self.set_digest(post, all - digest);
        }
    }

    /// The floor of a post, which is the entry of [`UserIndex::FLOOR`].
    pub(crate) fn floor(&self, post: u32) -> CausalLength {
        self.floors.get(&post).map_or(CausalLength::UNTOUCHED, |floors| floors.own)
    }

    /// Sets the floor of a post. What it covers is up to the caller: see [`Self::raise_base`]. `change` and `hash` are
    /// as for [`Self::raise`].
    pub(crate) fn set_floor(
        &mut self,
        post: u32,
        floor: CausalLength,
        change: Digest,
        hash: impl Fn(UserIndex, Value) -> Digest,
    ) {
        self.floors.entry(post).or_default().own = floor;
        self.change_digest(post, change, hash);
    }

    /// A floor covers the likes of a post. Drops the entries under it, and returns them.
    pub(crate) fn raise_base(
        &mut self,
        post: u32,
        base: CausalLength,
        hash: impl Fn(UserIndex, Value) -> Digest,
    ) -> Vec<(UserIndex, Value)> {
        if base <= self.base(post) {
            return Vec::new();
        }
        let mut entries = self.of(post).entries();
        let digest_of_floor = match entries.pop_if(|&mut (user, _)| user == UserIndex::FLOOR) {
            Some((user, floor)) => hash(user, floor),
            None => Digest::default(),
        };
        let floors = Floors { post: base, ..Floors::default() };
        let (mut kept, void): (Vec<_>, Vec<_>) =
            entries.into_iter().partition(|(_, value)| floors.counts(value.length()));
        self.drop_users(post);
        self.floors.entry(post).or_default().base = base;
        kept.sort_unstable();
        let digest = kept.iter().map(|&(user, value)| hash(user, value)).sum::<Digest>();
        self.fill(post, &kept, digest + digest_of_floor);
        void
    }

    /// The length under which all likes of a post are void.
    pub(crate) fn base(&self, post: u32) -> CausalLength {
        if self.floors.is_empty() {
            return CausalLength::UNTOUCHED;
        }
        self.floors.get(&post).map_or(CausalLength::UNTOUCHED, |floors| floors.base)
    }

    /// Whether any post has a floor.
    pub(crate) fn has_floors(&self) -> bool {
        !self.floors.is_empty()
    }

    /// Whether any length [needs lives](CausalLength::needs_lives). O(floors, and lengths of 2 and more).
    pub(crate) fn needs_lives(&self) -> bool {
        let longer = self.longer.iter().map(|(&(post, _), length)| length.above(self.base(post)));
        self.floors().map(|(_, floor)| floor).chain(longer).any(CausalLength::needs_lives)
    }

    /// The posts that hold a floor.
    pub(crate) fn floors(&self) -> impl Iterator<Item = (u32, CausalLength)> {
        let held = self.floors.iter().map(|(&post, floors)| (post, floors.own));
        held.filter(|&(_, floor)| floor != CausalLength::UNTOUCHED)
    }

    /// Whether a post without likes has a floor, and no unlikes either.
    pub(crate) fn is_emptied(&self, post: u32) -> bool {
        self.floors.contains_key(&post) && self.of(post).longer().next().is_none()
    }

    /// Frees what the users of a post take.
    fn drop_users(&mut self, post: u32) {
        self.forget_recent(post);
        match self.sets[post as usize].unpack() {
            UserSet::Inline(..) => {}
            UserSet::List(list) => self.heap_used -= list.bytes(),
            UserSet::Bitmap(number) => {
                let (users, times) = (RoaringBitmap::default(), TimeColumn::default());
                self.bitmaps[number] = Bitmap { digest: Digest::default(), users, times };
                self.free_bitmaps.push(number);
            }
        }
        self.sets[post as usize] = PackedUserSet::default();
        let users = (post, UserIndex(0))..=(post, UserIndex(u32::MAX));
        self.longer.extract_if(users, |_, _| true).for_each(drop);
    }

    /// Sets all users of a post that has none yet. `entries` must be sorted, and `digest` is the digest of all of them.
    pub(crate) fn fill(&mut self, post: u32, entries: &[(UserIndex, Value)], digest: Digest) {
        debug_assert!(self.of(post).count() == 0 && entries.is_sorted());
        let mut users = Vec::with_capacity(entries.len());
        let liked = entries.iter().filter(|(_, value)| value.liked());
        users.extend(liked.map(|(user, value)| (user.0, value.at())));
        if users.len() > LIST_USERS_MAX {
            self.make_bitmap(post, &users, digest);
        } else if entries.len() >= DIGEST_ENTRIES_MIN {
            self.make_list(post, &users, Some(digest));
        } else if users.len() > INLINE_MAX {
            self.make_list(post, &users, None);
        } else {
            self.sets[post as usize] = PackedUserSet::inline(users.into_iter());
        }
        for &(user, value) in entries {
            self.set_longer(post, user, value.length());
        }
    }

    fn make_bitmap(&mut self, post: u32, likers: &[Liker], digest: Digest) {
        let users = likers.iter().map(|&(user, _)| user);
        let users = RoaringBitmap::from_sorted_iter(users).expect("users are sorted");
        let times = TimeColumn::new(&users, likers.iter().map(|&(_, time)| time));
        let bitmap = Bitmap { digest, users, times };
        let number = self.free_bitmaps.pop().unwrap_or(self.bitmaps.len());
        if number == self.bitmaps.len() {
            reserve_one(&mut self.bitmaps);
            self.bitmaps.push(bitmap);
        } else {
            self.bitmaps[number] = bitmap;
        }
        self.sets[post as usize] = PackedUserSet::bitmap(number);
    }

    fn make_list(&mut self, post: u32, users: &[Liker], digest: Option<Digest>) {
        let mut bytes = Vec::with_capacity(users.len() * gaps::USER_BYTES_MAX);
        gaps::write(users.iter().copied(), &mut bytes);
        self.add_list(post, users.len(), &bytes, digest);
    }

    fn add_list(&mut self, post: u32, users: usize, bytes: &[u8], digest: Option<Digest>) {
        let (len, spare, has_digest) = (bytes.len(), spare_for(bytes.len()), digest.is_some());
        let at = self.allocate(if has_digest { DIGEST_BYTES } else { 0 } + len + spare);
        let list = List { at, has_digest, users, len, spare };
        self.heap[list.start()..list.end()].copy_from_slice(bytes);
        self.sets[post as usize] = list.into();
        digest.iter().for_each(|&digest| self.set_digest(post, digest));
    }

    fn edit(&mut self, post: u32, edit: &gaps::Edit, users: usize) {
        let list = self.list(post);
        let len = edit.len_after(list.len);
        let list = if len > list.len + list.spare { self.move_list(post, len) } else { list };
        edit.apply(&mut self.heap[list.start()..], list.len);
        let free = list.len + list.spare - len;
        let spare = free.min(List::SPARE_MAX);
        // The rest becomes a hole.
        self.heap_used -= free - spare;
        self.sets[post as usize] = List { users, len, spare, ..list }.into();
    }

    fn list(&self, post: u32) -> List {
        let UserSet::List(list) = self.sets[post as usize].unpack() else {
            unreachable!("only lists are edited")
        };
        list
    }

    /// Moves a list to the end of the heap, with space to grow to `len` bytes and a few more.
    fn move_list(&mut self, post: u32, len: usize) -> List {
        let more = len - self.list(post).len;
        let spare = more + spare_for(len);
        let bytes = self.list(post).bytes() - self.list(post).spare + spare;
        let at = self.allocate(bytes);
        // Read the list again: the allocation may have moved it.
        let list = self.list(post);
        self.heap_used -= list.bytes();
        self.heap.copy_within(list.at..list.end(), at);
        let list = List { at, spare, ..list };
        self.sets[post as usize] = list.into();
        list
    }

    /// Allocates bytes at the end of the heap. If it is full, all lists move.
    fn allocate(&mut self, bytes: usize) -> usize {
        if self.heap.capacity() - self.heap.len() < bytes {
            self.compact(bytes);
        }
        let at = self.heap.len();
        self.heap.resize(at + bytes, 0);
        self.heap_used += bytes;
        at
    }

    /// Copies all lists into a new heap without holes. It has space for `more` bytes, and an eighth of the used bytes.
    /// This has to be used up before the next compaction, which keeps the amortised cost constant. The space also grows
    /// with the number of posts, because a compaction reads the sets of all of them.
    fn compact(&mut self, more: usize) {
        let room = (self.heap_used / 8).max(self.sets.len() / 2);
        let mut heap = Vec::with_capacity(self.heap_used + more + room);
        for set in &mut self.sets {
            if let UserSet::List(list) = set.unpack() {
                let at = heap.len();
                heap.extend_from_slice(&self.heap[list.at..list.at + list.bytes()]);
                *set = List { at, ..list }.into();
            }
        }
        debug_assert_eq!(heap.len(), self.heap_used);
        self.heap = heap;
    }

    /// Starts to store the digest of a post. Inline users become a list for it: a post can have few users and many
    /// entries, if most users have removed their like.
    fn add_digest(&mut self, post: u32, digest: Digest) {
        let users = self.of(post).likers();
        if let UserSet::List(list) = self.sets[post as usize].unpack() {
            self.heap_used -= list.bytes();
            self.sets[post as usize] = PackedUserSet::default();
        }
        self.make_list(post, &users, Some(digest));
    }

    fn set_digest(&mut self, post: u32, digest: Digest) {
        match self.sets[post as usize].unpack() {
            UserSet::Inline(..) => {}
            UserSet::List(list) => {
                self.heap[list.at..list.start()].copy_from_slice(&digest.to_bytes());
            }
            UserSet::Bitmap(number) => self.bitmaps[number].digest = digest,
        }
    }

    /// Stores the length of a like, unless it follows from who likes the post.
    fn set_longer(&mut self, post: u32, user: UserIndex, length: CausalLength) {
        let length = length.without(self.base(post));
        if length > CausalLength::LIKED_ONCE {
            self.add_longer(post, user, length);
        }
    }

    /// Stores a length of 2 or more above the floor.
    fn add_longer(&mut self, post: u32, user: UserIndex, length: CausalLength) {
        let word = (post / u64::BITS) as usize;
        if word >= self.has_longer.len() {
            self.has_longer.resize(word + 1, 0);
        }
        self.has_longer[word] |= 1 << (post % u64::BITS);
        self.longer.insert((post, user), length);
    }
}

/// The free bytes that a list of `len` bytes gets to grow. With those of one user more, a list can have as many.
fn spare_for(len: usize) -> usize {
    (len / 8).clamp(2, List::SPARE_MAX - 2 * gaps::USER_BYTES_MAX)
}

#[cfg(test)]
mod tests;
