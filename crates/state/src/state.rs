//! All likes that a node knows: 1,024 slots of posts, and one table of users.
//!
//! The value of a like changes in four functions: [`State::raise`] raises one like, `State::merge_post` the likes of a
//! post from a chunk, and `State::raise_post_floor` and `State::drop_likes` drop those under a floor. All must do the following
//! under one lock of the slot: read the current value, decide, raise the value, and apply the difference to the slot's
//! digests and count.
//!
//! Threads can share the state. Readers take the read lock of a slot, and writers its write lock. To avoid deadlocks,
//! the lock of a user shard, or of the floors of users, may be taken while a slot is locked, but never the reverse.
//! [`State::keep_user_floors`] comes before all of them.
//!
//! | modules | subject |
//! |---|---|
//! | `deletion`, [`erasure`], `erased_ids` | posts and users that are cleared or deleted |
//! | `merge_post`, `prefetch` | many likes at once |
//! | [`entries`], [`entry_ref`] | reading entries, and references to them |
//! | `older` | the deletions of earlier releases |

use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64};

use parking_lot::RwLock;
use serde::{Deserialize, Serialize};

use crate::algebra::entry::Entry;
use crate::algebra::floor::{Deleted, Floors, Target};
use crate::algebra::id::{Kind, Like, PostId, UserId};
use crate::algebra::lattice::{Changed, Lattice};
use crate::algebra::length::CausalLength;
use crate::algebra::value::Value;
use crate::encoding::codec::Format;
use crate::encoding::delta::Delta;
use crate::encoding::digest::{Digest, DigestKey, Digests, PostHasher};
use crate::indexes::sorted_users::SortedUsers;
use crate::indexes::timed_lists::TimedLists;
use crate::indexes::user_posts::{PostRef, UserPosts};
use crate::mistake;
use crate::state::entry_ref::EntryRef;
use crate::state::erasure::USER_FLOORS_SLOT;
use crate::state::older::SeenFloors;
use crate::storage::id_codec::IdCodec;
use crate::storage::interner::{UserIndex, UserKey, Users};
use crate::storage::likers::Likers;
use crate::storage::slot::{PostKey, SLOTS, Slot};
use crate::storage::table_key::TableKey;
use crate::storage::user_floors::UserFloors;

mod deletion;
pub mod erasure;
mod erased_ids;
mod merge_post;
mod prefetch;
pub mod entries;
pub mod entry_ref;
mod older;

/// The random numbers of a state.
#[derive(Clone, Copy)]
pub struct Keys {
    /// The same on all nodes of a cluster: digests and the slots of posts depend on it.
    pub digest: DigestKey,
    /// Different on each node.
    pub table: TableKey,
    /// Different in each process: what clients remember of the order of likes is only valid as long as it runs.
    pub instance: u64,
}

impl Keys {
    /// Fixed keys, for tests and benchmarks.
    #[must_use]
    pub const fn for_tests() -> Self {
        Self { digest: DigestKey::new([1; 16]), table: TableKey::new([2; 16]), instance: 3 }
    }
}

/// All likes that a node knows.
pub struct State {
    pub(crate) keys: Keys,
    pub(crate) codec: Arc<IdCodec>,
    pub(crate) slots: Box<[RwLock<Slot>]>,
    pub(crate) users: Users,
    pub(crate) user_posts: UserPosts,
    pub(crate) sorted_users: SortedUsers,
    pub(crate) timed_lists: TimedLists,
    pub(crate) user_floors: RwLock<UserFloors>,
    pub(crate) seen_floors: SeenFloors,
    pub(crate) has_user_floors: AtomicBool,
    /// Locked while a user's floor is raised, and shared by threads that write meanwhile: see [`crate::state::erasure`].
    pub(crate) user_floors_change: RwLock<()>,
    /// The number of the snapshot that began last.
    pub(crate) snapshot: AtomicU64,
}

/// What [`State::raise`] did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Raised {
    /// The value before.
    pub before: Value,
    /// The value after.
    pub after: Value,
    /// How many users like the post now. For the floor of a user, how many likes it has removed.
    pub likes: u64,
    /// The entry, if its value has changed.
    pub entry: Option<EntryRef>,
    /// What is deleted, if that is why [`State::write`] changed nothing.
    pub deleted: Option<Deleted>,
}

/// Is told of each change: the entry as it is stored, its new value, and a reference to it. It must not use the state.
///
/// For a like, the slot of its post is still locked. So another thread that finds the change comes after the call, and
/// the calls for one like are in the order of its changes.
pub trait OnChange: FnMut(Entry<'_>, Value, EntryRef) {}

impl<F: FnMut(Entry<'_>, Value, EntryRef)> OnChange for F {}

impl Raised {
    pub(crate) const fn unchanged(value: Value, likes: u64) -> Self {
        Self { before: value, after: value, likes, entry: None, deleted: None }
    }

    /// Whether the value has changed.
    #[must_use]
    pub const fn changed(self) -> bool {
        self.entry.is_some()
    }
}

/// The count and the digest of a post.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PostSummary {
    /// How many users like it.
    pub likes: u64,
    /// The digest of its entries without their times: equal on two nodes if they have the same entries.
    pub digest: Digest,
}

/// The size of a state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Totals {
    /// Posts that ever had a like. A post with two kinds of reactions counts twice.
    pub posts: u64,
    /// Likes, without those that were removed.
    pub likes: u64,
    /// Users who ever liked a post.
    pub users: u64,
}

impl State {
    /// A state without likes.
    #[must_use]
    pub fn new(keys: Keys) -> Self {
        let slots = (0..SLOTS).map(|_| RwLock::default()).collect();
        let codec = Arc::new(IdCodec::new(keys.table));
        Self {
            keys,
            slots,
            users: Users::new(codec.clone()),
            user_posts: UserPosts::default(),
            sorted_users: SortedUsers::default(),
            timed_lists: TimedLists::default(),
            user_floors: RwLock::default(),
            seen_floors: SeenFloors::default(),
            has_user_floors: AtomicBool::new(false),
            user_floors_change: RwLock::default(),
            snapshot: AtomicU64::new(0),
            codec,
        }
    }

    /// Raises a like to `target(current value)`. If that is `None` or not greater, nothing changes. O(1), except for a
    /// post with up to 256 likes: O(likes), at a nanosecond each.
    pub fn raise<T: Into<Value>>(
        &self,
        like: Like<'_>,
        target: impl FnOnce(Value) -> Option<T>,
    ) -> Raised {
        self.raise_like(like, false, target, |_, _, _| {})
    }

    /// Merges an entry of another node or of a backup. A floor takes O(likes that it covers). Call [`Self::settle`] after
    /// the last entry.
    pub fn merge_entry(
        &self,
        entry: Entry<'_>,
        value: Value,
        mut on_change: impl OnChange,
    ) -> Raised {
        if value.length().needs_lives() && !mistake!("an entry does not prove its lives") {
            self.begin_lives(entry, value.length(), &mut on_change);
        }
        self.raise_entry(entry, value, on_change)
    }

    fn raise_entry(&self, entry: Entry<'_>, value: Value, on_change: impl OnChange) -> Raised {
        match entry {
            Entry::Like(like) => self.raise_like(like, false, |_| Some(value), on_change),
            Entry::Floor(floor) => {
                self.raise_floor(floor, Target::Length(value.length()), on_change)
            }
        }
    }

    /// Raises a like for a client, unless the post or the user is deleted.
    pub fn write<T: Into<Value>>(
        &self,
        like: Like<'_>,
        target: impl FnOnce(Value) -> Option<T>,
    ) -> Raised {
        self.write_with(like, target, |_, _, _| {})
    }

    /// Like [`Self::write`], and reports the change.
    pub fn write_with<T: Into<Value>>(
        &self,
        like: Like<'_>,
        target: impl FnOnce(Value) -> Option<T>,
        on_change: impl OnChange,
    ) -> Raised {
        self.raise_like(like, true, target, on_change)
    }

    fn raise_like<T: Into<Value>>(
        &self,
        like: Like<'_>,
        is_write: bool,
        target: impl FnOnce(Value) -> Option<T>,
        mut on_change: impl OnChange,
    ) -> Raised {
        let user_floor = self.user_floor(like.user);
        mistake!("an entry under the floor of a user is merged" => let user_floor = CausalLength::UNTOUCHED);
        let (key, number) = self.key_to_insert(like.post, like.kind);
        let user = self.users.key_to_insert(like.user.as_str());
        let known = self.users.find(&user);
        let mut slot = self.slots[number].write();
        // While this thread waited for the lock, another one may have added the user, and even this like.
        let known = known.or_else(|| self.users.find(&user));
        let post = slot.find(&key, &self.codec);
        let likers = post.map(|post| slot.posts.likers.of(post));
        let entry = likers.zip(known).and_then(|(likers, user)| likers.entry(user));
        let floors = Floors { user: user_floor, ..slot.floors(&key, &self.codec) };
        let deleted = if is_write { floors.deleted() } else { None };
        mistake!("an entry under a floor is merged" => let floors = Floors::default());
        let before = entry.unwrap_or_else(|| floors.length().into());
        let after = if deleted.is_some() { None } else { target(before) };
        let is_new = |&it: &Value| it > before || mistake!("the later write wins") && it != before;
        let Some(after) =
            after.map(Into::into).filter(|it| is_new(it) && floors.counts(it.length()))
        else {
            let likes = likers.map_or(0, Likers::count);
            return Raised { deleted, ..Raised::unchanged(before, likes) };
        };
        let user = known.unwrap_or_else(|| self.add_user(&user, user_floor));
        let hasher = PostHasher::new(&self.keys.digest, like.post, like.kind);
        let name = like.user.as_str().as_bytes();
        let digests = entry.map(|entry| hasher.digests(name, entry)).unwrap_or_default();
        let change = hasher.digests(name, after) - digests;
        let post = post.unwrap_or_else(|| slot.insert(&key, &self.codec));
        if entry.is_none() {
            self.user_posts.push(user, PostRef::new(number, post, like.kind.is_like()));
        }
        let hash = |user, value| self.entry_digests(&hasher, user, value).lengths;
        let likes = slot.change(post, |likers| {
            likers.raise(post, user, (before, after), change.lengths, hash);
            likers.of(post).count()
        });
        slot.digests += change;
        let entry = EntryRef::new(number, post, user);
        on_change(like.into(), after, entry);
        Raised { before, after, likes, entry: Some(entry), deleted }
    }

    /// Merges a delta and returns how many entries have changed.
    pub fn merge_delta(&self, delta: &Delta) -> usize {
        let mut new = 0;
        for (entry, value) in self.prefetch(delta.entries()) {
            self.merge_entry(entry, value, |_, _, _| new += 1);
        }
        self.settle();
        new
    }

    /// Merges deltas of this node's own files, which also have the floors that their entries imply.
    /// Several threads can do this at once. Call [`Self::settle`] after the last one.
    pub fn merge_deltas(&self, deltas: &[Delta]) -> usize {
        let entries = self.prefetch(deltas.iter().flat_map(Delta::entries));
        let raised = entries.map(|(entry, value)| self.raise_entry(entry, value, |_, _, _| {}));
        raised.filter(|raised| raised.changed()).count()
    }

    /// The causal length of a like. O(1).
    #[must_use]
    pub fn length(&self, like: Like<'_>) -> CausalLength {
        self.read_like(like, |likers, user| likers.length(user), |_| ()).0
    }

    /// The causal length of a like and how many users like its post, by one lookup. O(1).
    #[must_use]
    pub fn length_and_count(&self, like: Like<'_>) -> (CausalLength, u64) {
        self.read_like(like, |likers, user| likers.length(user), |likers| likers.count())
    }

    /// The value of a like. O(1).
    #[must_use]
    pub fn value(&self, like: Like<'_>) -> Value {
        self.read_like(like, |likers, user| likers.value(user), |_| ()).0
    }

    /// Reads the length or the value of a like, which is at least that of its floors, and something of its post.
    fn read_like<V: Ord + Default + From<CausalLength>, T: Default>(
        &self,
        like: Like<'_>,
        of_user: impl FnOnce(Likers<'_>, UserIndex) -> V,
        of_post: impl FnOnce(Likers<'_>) -> T,
    ) -> (V, T) {
        let known = self.users.find(&self.users.key(like.user.as_str()));
        let (key, number) = self.key(like.post, like.kind);
        let slot = self.slots[number].read();
        let likers = slot.likers(&key, &self.codec);
        let own = likers.zip(known).map(|(likers, user)| of_user(likers, user)).unwrap_or_default();
        let post = likers.map_or_else(|| slot.floors(&key, &self.codec).length(), Likers::base);
        let floors = Floors { post, user: self.user_floor(like.user), ..Floors::default() };
        (own.max(floors.length().into()), likers.map(of_post).unwrap_or_default())
    }

    /// How many users like a post. O(1).
    #[must_use]
    pub fn count(&self, post: PostId<'_>, kind: Kind<'_>) -> u64 {
        let (key, number) = self.key(post, kind);
        self.slots[number].read().likers(&key, &self.codec).map_or(0, Likers::count)
    }

    /// The count and the digest of a post. O(1).
    #[must_use]
    pub fn post(&self, post: PostId<'_>, kind: Kind<'_>) -> PostSummary {
        let (key, number) = self.key(post, kind);
        let slot = self.slots[number].read();
        let floors = self.digest_of_floors(&slot, &key, post);
        mistake!("voters compare a post without its floors" => let floors = Digest::default());
        slot.likers(&key, &self.codec).map_or(PostSummary { likes: 0, digest: floors }, |likers| {
            PostSummary {
                likes: likers.count(),
                digest: self.digest_of(likers, post, kind) + floors,
            }
        })
    }

    pub(crate) fn digest_of(&self, likers: Likers<'_>, post: PostId<'_>, kind: Kind<'_>) -> Digest {
        likers.digest().unwrap_or_else(|| {
            let hasher = PostHasher::new(&self.keys.digest, post, kind);
            let entries = likers.entries();
            let digest = |&(user, value): &_| self.entry_digests(&hasher, user, value).lengths;
            entries.iter().map(digest).sum()
        })
    }

    /// The entity tag that clients see instead of a digest: equal for equal digests, and reveals nothing else.
    #[must_use]
    pub fn tag(&self, digest: Digest) -> String {
        digest.tag(&self.keys.digest)
    }

    /// The numbers of posts, likes and users. O(slots).
    #[must_use]
    pub fn totals(&self) -> Totals {
        let mut totals = Totals { users: self.users.len(), ..Totals::default() };
        for slot in self.slots.iter().map(RwLock::read) {
            totals.posts += slot.posts_total();
            totals.likes += slot.totals().likes;
        }
        totals
    }

    /// The slot whose digest an entry is part of.
    #[must_use]
    pub fn slot_of(&self, entry: Entry<'_>) -> usize {
        entry.post().map_or(USER_FLOORS_SLOT, |post| self.slot(post))
    }

    /// The slot of a post, which is the same on all nodes of a cluster.
    #[must_use]
    pub fn slot(&self, post: PostId<'_>) -> usize {
        self.keys.digest.slot(post.as_str().as_bytes()) as usize % SLOTS
    }

    /// The digest of a slot. O(1).
    #[must_use]
    pub fn slot_digest(&self, slot: usize) -> Digest {
        self.slot_digest_in(Format::V2, slot)
    }

    /// The digest of the whole state. O(slots).
    #[must_use]
    pub fn root_digest(&self) -> Digest {
        self.root_digest_in(Format::V2)
    }

    /// The digest of a slot, as nodes with this format compute it. O(1).
    #[must_use]
    #[inline]
    pub fn slot_digest_in(&self, format: Format, slot: usize) -> Digest {
        let digest = self.slots[slot].read().digests.of(format);
        if slot == USER_FLOORS_SLOT { digest + self.user_floors_digest(format) } else { digest }
    }

    /// The digest of the whole state, as nodes with this format compute it. O(slots).
    #[must_use]
    pub fn root_digest_in(&self, format: Format) -> Digest {
        (0..SLOTS).map(|slot| self.slot_digest_in(format, slot)).sum()
    }

    #[inline]
    pub(crate) fn entry_digests(
        &self,
        hasher: &PostHasher,
        user: UserIndex,
        value: Value,
    ) -> Digests {
        if value == Value::default() {
            return Digests::default();
        }
        self.users.with_bytes(user, |name| hasher.digests(name, value))
    }

    /// The number of a user, who gets one if there is none. O(1) amortised.
    pub(crate) fn user_to_insert(&self, user: UserId<'_>) -> UserIndex {
        let key = self.users.key_to_insert(user.as_str());
        self.users.find(&key).unwrap_or_else(|| self.add_user(&key, self.user_floor(user)))
    }

    /// The number of a user that [`Users::find`] has not found.
    fn add_user(&self, user: &UserKey<'_>, floor: CausalLength) -> UserIndex {
        let index = self.users.add(user);
        if floor != CausalLength::UNTOUCHED {
            // During a recovery, another thread may be adding a like of this user that is under the floor. Without the
            // number here, `settle` looks for it.
            let mut floors = self.user_floors.write();
            if floors.unsettled.is_empty() {
                floors.set_index(index, floor);
            }
        }
        index
    }

    /// The key to look up a post, and its slot.
    pub(crate) fn key<'a>(&self, post: PostId<'a>, kind: Kind<'a>) -> (PostKey<'a>, usize) {
        let id = self.codec.prefixes.encode(post.as_str());
        (PostKey::new(&self.codec, id, kind), self.slot(post))
    }

    /// The key to look up a post and to add it if it is new, and its slot.
    pub(crate) fn key_to_insert<'a>(
        &self,
        post: PostId<'a>,
        kind: Kind<'a>,
    ) -> (PostKey<'a>, usize) {
        let id = self.codec.prefixes.encode_to_insert(post.as_str());
        (PostKey::new(&self.codec, id, kind), self.slot(post))
    }
}

impl Lattice for State {
    fn merge(&mut self, other: &Self) -> Changed {
        let mut changed = false;
        for slot in 0..SLOTS {
            let _: ControlFlow<()> = other.try_for_each_entry(slot, |entry, value| {
                self.merge_entry(entry, value, |_, _, _| changed = true);
                ControlFlow::Continue(())
            });
        }
        self.settle();
        Changed(changed)
    }
}
