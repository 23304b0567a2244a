//! Raising the floors of posts: see [`crate::floor`].

use std::sync::atomic::Ordering;

use crate::delta::Delta;
use crate::digest::{Digest, Digests, PostHasher};
use crate::entry::Entry;
use crate::entry_ref::EntryRef;
use crate::floor::{Floor, FloorChange, Floors};
use crate::id::{Like, PostId, UserId};
use crate::interner::UserIndex;
use crate::length::CausalLength;
use crate::mistake;
use crate::short_id::TextBuffer;
use crate::slot::{PostKey, Slot};
use crate::state::{OnChange, Raised, State};
use crate::user_posts::PostRef;
use crate::value::Value;

impl State {
    /// Clears, deletes or opens what a floor covers. `now` is in microseconds since 1970. O(likes that it covers).
    pub fn change_floor(&self, floor: Floor<'_>, change: FloorChange, now: u64) -> Raised {
        self.change_floor_with(floor, change, now, |_, _, _| {})
    }

    /// Like [`Self::change_floor`], and reports the change.
    pub fn change_floor_with(
        &self,
        floor: Floor<'_>,
        change: FloorChange,
        now: u64,
        on_change: impl OnChange,
    ) -> Raised {
        self.raise_floor(floor, |own, known| change.target(floor, own, known, now), on_change)
    }

    /// The floors that cover a like. O(1).
    #[must_use]
    pub fn floors_of(&self, like: Like<'_>) -> Floors {
        if !self.has_floors() {
            return Floors::default();
        }
        let (key, slot) = self.key(like.post, like.kind);
        let floors = self.slots[slot].read().floors(&key, &self.codec);
        Floors { user: self.user_floor(like.user), ..floors }
    }

    /// The floors of a slot. O(floors).
    #[must_use]
    pub fn floors(&self, slot: usize) -> Delta {
        let mut floors = Delta::default();
        for (pseudonym, length) in self.copy_user_floors(slot) {
            pseudonym.with_entry(None, |entry| floors.push(entry, length));
        }
        let slot = self.slots[slot].read();
        let mut buffer = TextBuffer::default();
        for (number, length) in slot.posts.likers.floors() {
            let (post, kind) = slot.posts.ids(number, &self.codec, &mut buffer);
            floors.push(Entry::decode(post, kind, UserId::FLOOR), length);
        }
        floors
    }

    /// The entries of a floor, for nodes that have not heard of it.
    #[must_use]
    pub fn floor_entries(&self, floor: Floor<'_>) -> Delta {
        if let Floor::User(user) = floor {
            return self.user_floor_entries(user);
        }
        let (post, kind, _) = Entry::from(floor).encode();
        let (key, slot) = self.key(post, kind);
        let holder = self.slots[slot].read().find(&key, &self.codec);
        self.delta_of(holder.map(|it| EntryRef::new(slot, it, UserIndex::FLOOR)).as_slice())
    }

    /// Whether any post or user was ever cleared or deleted. Release 0.1.0 knows no floors.
    #[must_use]
    pub fn has_floors(&self) -> bool {
        self.has_floors.load(Ordering::Relaxed)
    }

    /// Raises a floor to `target(floor, greatest length under it)`, and drops the entries under it.
    pub(crate) fn raise_floor(
        &self,
        floor: Floor<'_>,
        target: impl FnOnce(CausalLength, CausalLength) -> Option<CausalLength>,
        mut on_change: impl OnChange,
    ) -> Raised {
        if floor.post().is_none() {
            return self.raise_user_floor(floor, target, on_change);
        }
        let raised = self.raise_post_floor(floor, target);
        if let Some(entry) = raised.entry {
            on_change(floor.into(), raised.after, entry);
        }
        raised
    }

    fn raise_post_floor(
        &self,
        floor: Floor<'_>,
        target: impl FnOnce(CausalLength, CausalLength) -> Option<CausalLength>,
    ) -> Raised {
        let (post, kind, _) = Entry::from(floor).encode();
        let (key, number) = self.key_to_insert(post, kind);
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
        let hasher = PostHasher::new(&self.keys.digest, post, kind);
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
        let others = slot.floor_holders(key, &self.codec).into_iter().filter(|&it| it != own);
        let mut buffer = TextBuffer::default();
        let of_post = others.flatten().map(|holder| {
            let floor = slot.posts.likers.floor(holder);
            let (_, kind) = slot.posts.ids(holder, &self.codec, &mut buffer);
            PostHasher::new(&self.keys.digest, post, kind).digests(b"", floor.into()).lengths
        });
        of_post.sum::<Digest>() + of_users
    }
}
