//! Clearing and erasing users: see [`crate::algebra::floor`] and `storage::user_floors`.
//!
//! To raise a user's floor, a thread finds the likes under it and drops them one by one. A like that another thread adds
//! meanwhile would be overlooked. So a thread that writes at the same time as the one that raises floors must first call
//! [`State::keep_user_floors`]. A recovery doesn't: it merges on all threads, and calls [`State::settle`] afterwards.

use std::sync::atomic::Ordering;

use parking_lot::RwLockReadGuard;

use crate::algebra::floor::{Floor, Floors, Known, Target, is_closed};
use crate::algebra::id::UserId;
use crate::algebra::length::CausalLength;
use crate::algebra::value::Value;
use crate::encoding::codec::Format;
use crate::encoding::digest::{Digest, Digests, PostHasher};
use crate::indexes::user_posts::PostRef;
use crate::mistake;
use crate::state::entry_ref::EntryRef;
use crate::state::{OnChange, Raised, State};
use crate::storage::interner::UserIndex;
use crate::storage::short_id::TextBuffer;
use crate::storage::slot::Slot;
use crate::storage::user_floors::{Pseudonym, PseudonymKey};

/// The slot whose digest and entries include the floors of users.
pub const USER_FLOORS_SLOT: usize = 0;

/// As long as it exists, no floor of a user is raised.
#[must_use]
pub struct KeptUserFloors<'a> {
    _guard: RwLockReadGuard<'a, ()>,
}

impl State {
    /// Keeps the floors of users as they are, so that this thread can write likes. It must not raise a floor meanwhile.
    /// Several threads can do this at once. `None` if a floor is being raised, or if likes may be left under one. Never
    /// waits.
    pub fn keep_user_floors(&self) -> Option<KeptUserFloors<'_>> {
        let kept = KeptUserFloors { _guard: self.user_floors_change.try_read()? };
        let is_settled = !self.has_user_floors() || self.user_floors.read().unsettled.is_empty();
        is_settled.then_some(kept)
    }

    /// The length under which all likes of a user are void. O(1).
    #[must_use]
    pub fn user_floor(&self, user: UserId<'_>) -> CausalLength {
        if !self.has_user_floors() {
            return CausalLength::UNTOUCHED;
        }
        self.user_floors.read().of(user.as_str().as_bytes())
    }

    /// Whether a user was erased.
    #[must_use]
    pub fn is_erased(&self, user: UserId<'_>) -> bool {
        is_closed(self.user_floor(user))
    }

    /// Whether any user was ever cleared or erased.
    pub(crate) fn has_user_floors(&self) -> bool {
        self.has_user_floors.load(Ordering::Relaxed)
    }

    /// Raises the floor of a user. Without an id, [`Self::settle`] removes the likes under it. O(likes of the user).
    pub(crate) fn raise_user_floor(
        &self,
        floor: Floor<'_>,
        target: Target,
        mut on_change: impl OnChange,
    ) -> Raised {
        let _alone = self.user_floors_change.write();
        let Some((pseudonym, user)) = self.pseudonym(floor) else {
            return Raised::unchanged(Value::default(), 0);
        };
        let index = user.and_then(|user| self.users.find(&self.users.key(user.as_str())));
        // A request is about all floors of the user. The entry of a pseudonym is merged even if another one is higher.
        let before = match floor {
            Floor::User(user) => self.user_floor(user),
            _ => CausalLength::UNTOUCHED,
        };
        let mut raised = Raised::unchanged(before.into(), 0);
        let known =
            || Known { owner: before, position: index.map_or(0, |it| self.highest_position(it)) };
        let Some(to) = target.length(floor, known).filter(|&to| to > before) else {
            return raised;
        };
        let Some(number) = self.raise_pseudonym(pseudonym, to, user.is_some()) else {
            return raised;
        };
        if let Some(user) = user {
            raised.likes = index.map_or(0, |index| self.drop_likes(index, self.user_floor(user)));
            self.settled(&[number]);
        }
        if let Floor::User(user) = floor {
            self.user_floors.write().ids.insert(number, user.as_str().to_owned());
        }
        let entry = EntryRef::of_user_floor(number);
        pseudonym.with_entry(None, |stored| on_change(stored, to.into(), entry));
        Raised { entry: Some(entry), after: to.into(), ..raised }
    }

    /// The pseudonym of a user's floor if it is valid, and the id if it is known.
    fn pseudonym<'a>(&self, floor: Floor<'a>) -> Option<(Pseudonym, Option<UserId<'a>>)> {
        match floor {
            Floor::User(user) => {
                let new_key = PseudonymKey(self.keys.table.derive(b"pseudonyms"));
                Some((self.user_floors.read().pseudonym(user.as_str(), new_key), Some(user)))
            }
            Floor::Pseudonym(text, user) => {
                let pseudonym = Pseudonym::parse(text.0.as_str())?;
                Some((pseudonym, user.filter(|&user| pseudonym.is_of(user))))
            }
            Floor::Post(_) | Floor::Kind(..) => None,
        }
    }

    /// Forgets the ids of users whose floors were raised here. Until then, their entries have them for other nodes.
    pub fn forget_ids(&self) {
        self.user_floors.write().ids.clear();
    }

    /// Raises a floor. If it `is_settled`, the caller removes the likes under it, else [`Self::settle`] does.
    fn raise_pseudonym(
        &self,
        pseudonym: Pseudonym,
        to: CausalLength,
        is_settled: bool,
    ) -> Option<u32> {
        let mut floors = self.user_floors.write();
        let ends_suspicion = to.needs_lives() && floors.is_suspected(pseudonym);
        let number = floors.raise(pseudonym, to, &self.keys.digest)?;
        if ends_suspicion {
            self.seen_floors.see_old_deletions_again();
        }
        if !is_settled {
            floors.unsettled.push(number);
        }
        self.seen_floors.add(to);
        self.has_user_floors.store(true, Ordering::Relaxed);
        Some(number)
    }

    /// Removes the likes under the floors that were merged without an id since the last call, which compares them with all
    /// users. O(users), at about 100 ns each, or O(1) if there was no such floor.
    pub fn settle(&self) {
        if !self.has_user_floors() || self.user_floors.read().unsettled.is_empty() {
            return;
        }
        let _alone = self.user_floors_change.write();
        let merged = std::mem::take(&mut self.user_floors.write().unsettled);
        let mut covered = Vec::new();
        {
            let floors = self.user_floors.read();
            self.users.for_each(|user, id| {
                let floor = floors.of(id);
                if floor > floors.of_index(user) {
                    covered.push((user, floor));
                }
            });
        }
        mistake!("the floor of a user leaves earlier likes" => covered.clear());
        for (user, floor) in covered {
            self.drop_likes(user, floor);
        }
        self.settled(&merged);
    }

    /// The digest of the floors of all users, as nodes with this format compute it.
    #[cold]
    #[must_use]
    pub fn user_floors_digest(&self, format: Format) -> Digest {
        self.user_floors.read().digests.of(format)
    }

    /// How many floors of users the entries of a slot include.
    #[must_use]
    pub fn user_floors_in(&self, slot: usize) -> usize {
        if slot == USER_FLOORS_SLOT { self.user_floors.read().len() } else { 0 }
    }

    /// A copy of the floors of users among the entries of a slot.
    pub(crate) fn copy_user_floors(&self, slot: usize) -> Vec<(Pseudonym, CausalLength)> {
        if slot == USER_FLOORS_SLOT { self.user_floors.read().iter().collect() } else { Vec::new() }
    }

    fn highest_position(&self, user: UserIndex) -> u64 {
        let lengths =
            self.user_posts.of(user).into_iter().map(|post| {
                self.slots[post.slot()].read().posts.likers.of(post.number()).length(user)
            });
        lengths.map(|length| length.parts().position).max().unwrap_or_default()
    }

    /// Removes the likes of a user under this floor, and the id of an erased one. Returns how many likes that were.
    fn drop_likes(&self, user: UserIndex, floor: CausalLength) -> u64 {
        let (mut likes, mut left) = (0, Vec::new());
        let id = self.users.with_bytes(user, <[u8]>::to_vec);
        let floors = Floors { user: floor, ..Floors::default() };
        for post in self.user_posts.of(user) {
            let mut slot = self.slots[post.slot()].write();
            match slot.posts.likers.of(post.number()).entry(user) {
                Some(value) if floors.counts(value.length()) => left.push(post),
                Some(value) => {
                    self.drop_like(&mut slot, post, (user, &id), value);
                    likes += u64::from(value.liked());
                }
                None => {}
            }
        }
        let is_forgotten = is_closed(floor) && left.is_empty();
        self.user_posts.replace(user, left.into_iter());
        // Entries that still come in for this number are void.
        let floor = if is_forgotten { CausalLength::MAX } else { floor };
        self.user_floors.write().set_index(user, floor);
        if is_forgotten {
            self.sorted_users.remove(user);
            self.timed_lists.remove(user);
            self.users.forget(user);
            self.forgot(&id);
        }
        likes
    }

    /// Removes all likes of a user whose id is already gone from the table.
    pub(crate) fn drop_likes_of_erased(&self, user: UserIndex, id: &[u8]) {
        for post in self.user_posts.of(user) {
            let mut slot = self.slots[post.slot()].write();
            if let Some(value) = slot.posts.likers.of(post.number()).entry(user) {
                self.drop_like(&mut slot, post, (user, id), value);
            }
        }
        self.user_posts.replace(user, std::iter::empty());
    }

    fn drop_like(
        &self,
        slot: &mut Slot,
        post: PostRef,
        (user, name): (UserIndex, &[u8]),
        value: Value,
    ) {
        let mut buffer = TextBuffer::default();
        let (id, kind) = slot.posts.ids(post.number(), &self.codec, &mut buffer);
        let hasher = PostHasher::new(&self.keys.digest, id, kind);
        let digests = hasher.digests(name, value);
        let post = post.number();
        slot.change(post, |likers| likers.drop_entry(post, user, value, digests.lengths));
        slot.digests += Digests::default() - digests;
    }
}
