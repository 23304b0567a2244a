//! Raising the floors of posts: see [`crate::floor`].

use std::sync::atomic::Ordering;

use crate::delta::Delta;
use crate::digest::{Digest, Digests, PostHasher};
use crate::entry_ref::EntryRef;
use crate::floor::FloorChange;
use crate::id::{Kind, Like, PostId};
use crate::interner::UserIndex;
use crate::length::CausalLength;
use crate::mistake;
use crate::short_id::TextBuffer;
use crate::slot::{PostKey, Slot};
use crate::state::{Deleted, Raised, State};
use crate::user_posts::PostRef;
use crate::value::Value;

impl State {
    /// Clears, deletes or opens what this [floor](crate::floor) covers. `now` is in microseconds since 1970. O(likes of
    /// the post).
    pub fn change_floor(&self, floor: Like<'_>, change: FloorChange, now: u64) -> Raised {
        if floor.kind == Kind::USER_FLOOR {
            return self.change_user_floor(floor.user, change, now);
        }
        self.raise_floor(floor, |own, known| change.target(own, known, now))
    }

    /// Whether the post or the user of a like is deleted.
    #[must_use]
    pub fn deleted(&self, like: Like<'_>) -> Option<Deleted> {
        if !self.has_floors() {
            return None;
        }
        let (key, slot) = self.key(like.post, like.kind);
        match self.is_erased(like.user) {
            true => Some(Deleted::User),
            false if self.slots[slot].read().is_closed(&key, &self.codec) => Some(Deleted::Post),
            false => None,
        }
    }

    /// The length under which all likes of a post and a kind are void.
    #[must_use]
    pub fn floor(&self, post: PostId<'_>, kind: Kind<'_>) -> CausalLength {
        if !self.has_floors() {
            return CausalLength::UNTOUCHED;
        }
        let (key, slot) = self.key(post, kind);
        self.slots[slot].read().floor(&key, &self.codec)
    }

    /// The floors of a slot: post, kind and floor. O(floors).
    #[must_use]
    pub fn floors(&self, slot: usize) -> Vec<(String, String, Value)> {
        let owned = |post: PostId<'_>, kind: Kind<'_>, floor: CausalLength| {
            (post.as_str().to_owned(), kind.as_str().to_owned(), floor.into())
        };
        let mut floors = Vec::new();
        for (pseudonym, floor) in self.copy_user_floors(slot) {
            floors.push(pseudonym.with_entry(|like| owned(like.post, like.kind, floor)));
        }
        let slot = self.slots[slot].read();
        let mut buffer = TextBuffer::default();
        floors.extend(slot.posts.likers.floors().map(|(number, floor)| {
            let (post, kind) = slot.posts.ids(number, &self.codec, &mut buffer);
            owned(post, kind, floor)
        }));
        floors
    }

    /// The entries of a floor, for nodes that have not heard of it.
    #[must_use]
    pub fn floor_entries(&self, floor: Like<'_>) -> Delta {
        if floor.kind == Kind::USER_FLOOR {
            return self.user_floor_entries(floor.user);
        }
        let (key, slot) = self.key(floor.post, floor.kind);
        let slot = self.slots[slot].read();
        let own = slot.find(&key, &self.codec).map(|post| slot.posts.likers.floor(post));
        let mut entries = Delta::default();
        if let Some(own) = own.filter(|&own| own != CausalLength::UNTOUCHED) {
            entries.push(floor, own);
        }
        entries
    }

    /// Whether any post or user was ever cleared or deleted. Nodes of the first release don't know floors.
    #[must_use]
    pub fn has_floors(&self) -> bool {
        self.has_floors.load(Ordering::Relaxed)
    }

    /// Raises a floor to `target(floor, greatest length under it)`, and drops the entries under it.
    pub(crate) fn raise_floor(
        &self,
        floor: Like<'_>,
        target: impl FnOnce(CausalLength, CausalLength) -> Option<CausalLength>,
    ) -> Raised {
        let (key, number) = self.key_to_insert(floor.post, floor.kind);
        let mut slot = self.slots[number].write();
        let slot = &mut *slot;
        let found = slot.find(&key, &self.codec);
        let own = found.map_or(CausalLength::UNTOUCHED, |post| slot.posts.likers.floor(post));
        let covered = slot.covered_by(&key, &self.codec);
        let known = covered.iter().map(|&post| slot.posts.likers.of(post).longest()).max();
        let to = target(own, known.unwrap_or_default()).filter(|&to| to > own);
        mistake!("a deletion that has not heard of another one does nothing" =>
            let to = to.filter(|_| own == CausalLength::UNTOUCHED));
        let before = own.into();
        let Some(to) = to else {
            return Raised::unchanged(before, 0);
        };
        self.has_floors.store(true, Ordering::Relaxed);
        let holder = found.unwrap_or_else(|| slot.insert(&key, &self.codec));
        let hasher = PostHasher::new(&self.keys.digest, floor.post, floor.kind);
        let change = hasher.digests(b"", to.into()) - hasher.digests(b"", own.into());
        slot.digests += change;
        let hash = |user, value| self.entry_digests(&hasher, user, value).lengths;
        slot.posts.likers.set_floor(holder, to, change.lengths, hash);
        for post in slot.covered_by(&key, &self.codec) {
            self.drop_void(slot, number, post, to);
        }
        let entry = Some(EntryRef::new(number, holder, UserIndex::FLOOR));
        Raised { after: to.into(), entry, ..Raised::unchanged(before, 0) }
    }

    /// Drops the entries of a post under a floor.
    fn drop_void(&self, slot: &mut Slot, number: usize, post: u32, floor: CausalLength) {
        let mut buffer = TextBuffer::default();
        let (id, kind) = slot.posts.ids(post, &self.codec, &mut buffer);
        let hasher = PostHasher::new(&self.keys.digest, id, kind);
        let post_ref = PostRef::new(number, post, kind.is_like());
        let hash = |user, value| self.entry_digests(&hasher, user, value).lengths;
        for (user, value) in slot.posts.likers.raise_base(post, floor, hash) {
            let change = Digests::default() - self.entry_digests(&hasher, user, value);
            slot.update_totals(value, Value::default(), change);
            self.user_posts.remove(user, post_ref);
        }
    }

    /// The digest of the floors that cover a post and are held by another kind, and of those of all users. Voters that
    /// agree on a post agree on them too.
    pub(crate) fn digest_of_floors(
        &self,
        slot: &Slot,
        key: &PostKey<'_>,
        post: PostId<'_>,
    ) -> Digest {
        if !self.has_floors() {
            return Digest::default();
        }
        let of_users = self.user_floors.read().digests.lengths;
        let own = slot.find(key, &self.codec);
        let others = slot.floors(key, &self.codec).filter(|&(_, holder)| Some(holder) != own);
        let mut buffer = TextBuffer::default();
        let of_post = others.map(|(floor, holder)| {
            let (_, kind) = slot.posts.ids(holder, &self.codec, &mut buffer);
            PostHasher::new(&self.keys.digest, post, kind).digests(b"", floor.into()).lengths
        });
        of_post.sum::<Digest>() + of_users
    }
}
