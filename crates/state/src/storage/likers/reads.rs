//! Reading the users of one post.

use roaring::RoaringBitmap;

use super::{Bitmap, Liker, SlotLikers};
use crate::algebra::length::CausalLength;
use crate::algebra::value::{Time, Value};
use crate::encoding::digest::Digest;
use crate::storage::gaps;
use crate::storage::interner::UserIndex;
use crate::storage::user_set::{List, NO_USER, UserSet};

/// The users of one post with their values.
#[derive(Clone, Copy)]
pub(crate) struct Likers<'a> {
    slot: &'a SlotLikers,
    post: u32,
}

impl<'a> Likers<'a> {
    pub(crate) const fn new(slot: &'a SlotLikers, post: u32) -> Self {
        Self { slot, post }
    }

    fn set(self) -> UserSet<'a> {
        self.slot.sets[self.post as usize].unpack()
    }

    fn gaps(self, list: List) -> &'a [u8] {
        &self.slot.heap[list.start()..list.end()]
    }

    /// How many users like the post. O(1), for a bitmap O(its containers).
    pub(crate) fn count(self) -> u64 {
        match self.set() {
            UserSet::Inline(users, _) => users.len() as u64,
            UserSet::List(list) => list.users as u64,
            UserSet::Bitmap(number) => self.slot.bitmaps[number].users.len(),
        }
    }

    /// The causal length of one user's like. O(log n), for up to 256 users O(n) at a nanosecond each.
    pub(crate) fn length(self, user: UserIndex) -> CausalLength {
        let floor = self.slot.base(self.post);
        if self.has_longer()
            && let Some(&length) = self.slot.longer.get(&(self.post, user))
        {
            return length.above(floor);
        }
        if self.likes(user) { CausalLength::LIKED_ONCE.above(floor) } else { floor }
    }

    /// The higher of the floors of the post and of its kind.
    pub(crate) fn base(self) -> CausalLength {
        self.slot.base(self.post)
    }

    /// Whether the user likes the post.
    pub(super) fn likes(self, user: UserIndex) -> bool {
        match self.set() {
            UserSet::Inline(users, _) => users.contains(&user.0),
            UserSet::List(list) => gaps::get(self.gaps(list), user.0).is_some(),
            UserSet::Bitmap(number) => self.slot.bitmaps[number].users.contains(user.0),
        }
    }

    /// The value of one user's like, or the floor if it has no entry. O(log n), for up to 256 users O(n) at a
    /// nanosecond each.
    pub(crate) fn value(self, user: UserIndex) -> Value {
        self.entry(user).unwrap_or_else(|| self.slot.base(self.post).into())
    }

    /// The value of one user's like, if it has an entry.
    pub(crate) fn entry(self, user: UserIndex) -> Option<Value> {
        if user == UserIndex::FLOOR {
            let floor = self.slot.floor(self.post);
            return (floor != CausalLength::UNTOUCHED).then(|| floor.into());
        }
        let longer =
            if self.has_longer() { self.slot.longer.get(&(self.post, user)) } else { None };
        let time = match self.set() {
            UserSet::Inline(users, times) => {
                users.iter().position(|&other| other == user.0).map(|at| times[at])
            }
            UserSet::List(list) => gaps::get(self.gaps(list), user.0),
            UserSet::Bitmap(number) => {
                let Bitmap { users, times, .. } = &self.slot.bitmaps[number];
                users.contains(user.0).then(|| times.get(users, user.0))
            }
        };
        let length = match (longer, time) {
            (Some(&length), _) => length,
            (None, Some(_)) => CausalLength::LIKED_ONCE,
            (None, None) => return None,
        };
        Some(Value::new(length.above(self.slot.base(self.post)), time.flatten()))
    }

    pub(super) fn has_longer(self) -> bool {
        let word = self.slot.has_longer.get((self.post / u64::BITS) as usize);
        word.is_some_and(|word| word >> (self.post % u64::BITS) & 1 == 1)
    }

    /// The highest position of the post's entries and floors. O(lengths of 2 and more).
    pub(crate) fn highest_position(self) -> u64 {
        let first =
            if self.count() > 0 { CausalLength::LIKED_ONCE } else { CausalLength::UNTOUCHED };
        let base = self.base();
        let position = |length: CausalLength| length.above(base).parts().position;
        self.longer().map(|(_, length)| position(length)).fold(position(first), u64::max)
    }

    /// The causal lengths of 2 and more, without the floor.
    pub(super) fn longer(self) -> impl Iterator<Item = (UserIndex, CausalLength)> {
        let posts = self.has_longer().then_some(self.post);
        let of_post = posts.into_iter().flat_map(|post| {
            self.slot.longer.range((post, UserIndex(0))..=(post, UserIndex(NO_USER)))
        });
        of_post.map(|(&(_, user), &length)| (user, length))
    }

    /// The digest of all entries, or `None` if it isn't stored and must be computed from them.
    pub(crate) fn digest(self) -> Option<Digest> {
        match self.set() {
            UserSet::List(list) if list.has_digest => {
                let bytes = self.slot.heap[list.at..].first_chunk().expect("a list is whole");
                Some(Digest::from_bytes(*bytes))
            }
            UserSet::Bitmap(number) => Some(self.slot.bitmaps[number].digest),
            _ => None,
        }
    }

    /// The users who like the post. O(likes), for a bitmap O(its bytes): 128 KiB for a million users in a row.
    pub(crate) fn users(self) -> RoaringBitmap {
        match self.set() {
            UserSet::Bitmap(number) => self.slot.bitmaps[number].users.clone(),
            _ => self.likers().into_iter().map(|(user, _)| user).collect(),
        }
    }

    /// The same users with the times of their likes.
    pub(crate) fn likers(self) -> Vec<Liker> {
        let mut all = Vec::with_capacity(self.count() as usize);
        match self.set() {
            UserSet::Inline(users, times) => {
                all.extend(users.iter().copied().zip(times.iter().copied()));
            }
            UserSet::List(list) => all.extend(gaps::users(self.gaps(list))),
            UserSet::Bitmap(number) => {
                let Bitmap { users, times, .. } = &self.slot.bitmaps[number];
                all.extend(users.iter().zip(times.iter().chain(std::iter::repeat(None))));
            }
        }
        all
    }

    /// The users whose likes have a time that `is_wanted`. O(likes), at about a nanosecond each.
    pub(crate) fn likers_at(self, is_wanted: impl Fn(Option<Time>) -> bool) -> Vec<Liker> {
        match self.set() {
            UserSet::Bitmap(number) => {
                let Bitmap { users, times, .. } = &self.slot.bitmaps[number];
                times.users_at(users, is_wanted)
            }
            _ => self.likers().into_iter().filter(|&(_, time)| is_wanted(time)).collect(),
        }
    }

    /// How many likes have a time that `is_wanted`. O(likes), at about a nanosecond each.
    pub(crate) fn count_at(self, is_wanted: impl Fn(Option<Time>) -> bool) -> u64 {
        let mut count = 0;
        self.for_each_time(|time| count += u64::from(is_wanted(time)));
        count
    }

    /// The users of a set who like the post.
    pub(crate) fn among(self, some: &RoaringBitmap) -> Vec<Liker> {
        match self.set() {
            UserSet::Bitmap(number) => {
                let Bitmap { users, times, .. } = &self.slot.bitmaps[number];
                (users & some).into_iter().map(|user| (user, times.get(users, user))).collect()
            }
            _ => self.likers().into_iter().filter(|&(user, _)| some.contains(user)).collect(),
        }
    }

    /// The times of all likes, in unspecified order. O(likes), at about a nanosecond each.
    pub(crate) fn for_each_time(self, visit: impl FnMut(Option<Time>)) {
        match self.set() {
            UserSet::Bitmap(number) => {
                let Bitmap { users, times, .. } = &self.slot.bitmaps[number];
                times.for_each(users, visit);
            }
            UserSet::Inline(_, times) => times.iter().copied().for_each(visit),
            UserSet::List(list) => gaps::times(self.gaps(list)).for_each(visit),
        }
    }

    /// How many users ever liked the post. O(lengths of 2 and more), for a bitmap plus O(its containers).
    pub(crate) fn entries_len(self) -> usize {
        let unliked = self.longer().filter(|(_, length)| !length.liked());
        let floor = usize::from(self.entry(UserIndex::FLOOR).is_some());
        self.count() as usize + unliked.count() + floor
    }

    /// Every user who ever liked the post, with the value: first all who like it, then the others, each sorted by
    /// user, and then the floor if there is one.
    pub(crate) fn entries(self) -> Vec<(UserIndex, Value)> {
        let mut entries = self.entries_of_users();
        if self.slot.has_floors() {
            let floor = self.slot.base(self.post);
            for (_, value) in &mut entries {
                *value = Value::new(value.length().above(floor), value.at());
            }
            entries.extend(self.entry(UserIndex::FLOOR).map(|floor| (UserIndex::FLOOR, floor)));
        }
        entries
    }

    /// The entries without the floor, and with lengths relative to it.
    fn entries_of_users(self) -> Vec<(UserIndex, Value)> {
        let likers = self.likers().into_iter().map(|(user, time)| (UserIndex(user), time));
        if !self.has_longer() {
            let value = |time| Value::new(CausalLength::LIKED_ONCE, time);
            return likers.map(|(user, time)| (user, value(time))).collect();
        }
        let length = |user| self.slot.longer.get(&(self.post, user)).copied();
        let liked = likers.map(|(user, time)| {
            (user, Value::new(length(user).unwrap_or(CausalLength::LIKED_ONCE), time))
        });
        let unliked = self.longer().filter(|(_, length)| !length.liked());
        liked.chain(unliked.map(|(user, length)| (user, length.into()))).collect()
    }
}
