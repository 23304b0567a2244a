//! Raising the floors of posts: see [`crate::algebra::floor`].

use crate::algebra::entry::Entry;
use crate::algebra::floor::{Floor, FloorChange, Floors, Known, Rule, Target};
use crate::algebra::id::{Kind, Like, PostId, UserId};
use crate::algebra::length::CausalLength;
use crate::encoding::delta::Delta;
use crate::encoding::digest::{Digest, Digests, PostHasher};
use crate::indexes::user_posts::PostRef;
use crate::mistake;
use crate::state::entry_ref::EntryRef;
use crate::state::{OnChange, Raised, State};
use crate::storage::interner::UserIndex;
use crate::storage::short_id::TextBuffer;
use crate::storage::slot::{PostKey, Slot};
use crate::storage::user_floors::PseudonymKey;

impl State {
    /// Clears, deletes or opens what a floor covers. `now` is in microseconds since 1970. O(likes that it covers).
    pub fn change_floor(&self, floor: Floor<'_>, change: FloorChange, now: u64) -> Raised {
        self.change_floor_with(floor, change, now, Rule::Lives, |_, _, _| {})
    }

    /// Like [`Self::change_floor`], by a given rule, and reports the change.
    pub fn change_floor_with(
        &self,
        floor: Floor<'_>,
        change: FloorChange,
        now: u64,
        rule: Rule,
        on_change: impl OnChange,
    ) -> Raised {
        self.raise_floor(floor, Target::Change(change, now, rule), on_change)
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

    /// The entries of the floors that cover an entry, itself included, for nodes that have not heard of them.
    #[must_use]
    pub fn floor_entries<'a>(&self, entry: impl Into<Entry<'a>>) -> Delta {
        if !self.has_floors() {
            return Delta::default();
        }
        let (post, user) = match entry.into() {
            Entry::Like(Like { post, kind, user }) => (Some((post, kind)), Some(user)),
            Entry::Floor(Floor::Post(post)) => (Some((post, Kind::LIKE)), None),
            Entry::Floor(Floor::Kind(post, kind)) => (Some((post, kind)), None),
            Entry::Floor(Floor::User(user)) => (None, Some(user)),
            Entry::Floor(Floor::Pseudonym(_, user)) => (None, user),
        };
        let mut floors = Vec::new();
        if let Some((post, kind)) = post {
            let (key, slot) = self.key(post, kind);
            let holders = self.slots[slot].read().floor_holders(&key, &self.codec);
            floors.extend(
                holders.into_iter().flatten().map(|it| EntryRef::new(slot, it, UserIndex::FLOOR)),
            );
        }
        if let Some(user) = user {
            let of_users = self.user_floors.read();
            floors
                .extend(of_users.numbers_of(user.as_str().as_bytes()).map(EntryRef::of_user_floor));
        }
        self.delta_of(&floors)
    }

    /// Raises the floors of an entry's post and user to the start of its lives. So a like can't overtake a reopening.
    #[cold]
    pub(crate) fn begin_lives(
        &self,
        entry: Entry<'_>,
        length: CausalLength,
        mut on_change: impl OnChange,
    ) {
        let (Entry::Like(Like { post, .. }) | Entry::Floor(Floor::Kind(post, _))) = entry else {
            return;
        };
        let parts = length.parts();
        let (key, slot) = self.key(post, Kind::LIKE);
        if self.slots[slot].read().floors(&key, &self.codec).post < parts.start_of_post() {
            self.raise_floor(
                Floor::Post(post),
                Target::Length(parts.start_of_post()),
                &mut on_change,
            );
        }
        if let Entry::Like(Like { user, .. }) = entry
            && self.user_floor(user) < parts.start_of_user()
        {
            // Each key slows down all likes. So new nodes that know no key yet all use the same one.
            let new_key = PseudonymKey(!u128::from(self.keys.digest.slot(b"\xffpseudonyms")));
            let pseudonym = self.user_floors.read().pseudonym(user.as_str(), new_key);
            pseudonym.with_floor(Some(user), |floor| {
                self.raise_floor(floor, Target::Length(parts.start_of_user()), on_change);
            });
        }
    }

    /// Raises a floor to its target, and drops the entries under it.
    pub(crate) fn raise_floor(
        &self,
        floor: Floor<'_>,
        target: Target,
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

    fn raise_post_floor(&self, floor: Floor<'_>, target: Target) -> Raised {
        let (post, kind, _) = Entry::from(floor).encode();
        let (key, number) = self.key_to_insert(post, kind);
        let mut slot = self.slots[number].write();
        let slot = &mut *slot;
        let found = slot.find(&key, &self.codec);
        let own = found.map_or(CausalLength::UNTOUCHED, |post| slot.posts.likers.floor(post));
        let known = || {
            let covered = slot.covered_by(&key, &self.codec);
            let owner = slot.floors(&self.key(post, Kind::LIKE).0, &self.codec).post;
            let positions =
                covered.iter().map(|&post| slot.posts.likers.of(post).highest_position());
            let position = positions.fold(own.max(owner).parts().position, u64::max);
            Known { owner, position }
        };
        let to = target.length(floor, known).filter(|&to| to > own);
        mistake!("a deletion that has not heard of another one does nothing" =>
            let to = to.filter(|_| own == CausalLength::UNTOUCHED));
        let before = own.into();
        let Some(to) = to else {
            return Raised::unchanged(before, 0);
        };
        self.seen_floors.add(to);
        let holder = found.unwrap_or_else(|| slot.insert(&key, &self.codec));
        let hasher = PostHasher::new(&self.keys.digest, post, kind);
        let change = hasher.digests(b"", to.into()) - hasher.digests(b"", own.into());
        slot.digests += change;
        let hash = |user, value| self.entry_digests(&hasher, user, value).lengths;
        slot.change(holder, |likers| likers.set_floor(holder, to, change.lengths, hash));
        let covered = slot.covered_by(&key, &self.codec).into_iter();
        let dropped = covered.flat_map(|post| self.drop_void(slot, number, post, to)).collect();
        self.user_posts.remove(dropped);
        let entry = Some(EntryRef::new(number, holder, UserIndex::FLOOR));
        Raised { after: to.into(), entry, ..Raised::unchanged(before, 0) }
    }

    /// Drops the entries of a post under a floor, and returns them.
    fn drop_void(
        &self,
        slot: &mut Slot,
        number: usize,
        post: u32,
        floor: CausalLength,
    ) -> Vec<(UserIndex, PostRef)> {
        let mut buffer = TextBuffer::default();
        let (id, kind) = slot.posts.ids(post, &self.codec, &mut buffer);
        let hasher = PostHasher::new(&self.keys.digest, id, kind);
        let post_ref = PostRef::new(number, post, kind.is_like());
        let hash = |user, value| self.entry_digests(&hasher, user, value).lengths;
        let void = slot.change(post, |likers| likers.raise_base(post, floor, hash));
        for &(user, value) in &void {
            slot.digests += Digests::default() - self.entry_digests(&hasher, user, value);
        }
        void.into_iter().map(|(user, _)| (user, post_ref)).collect()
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
