//! The entries that a [large post](super::large) has of one range of users.
//!
//! Nearly all have a length of 1 above the floor. So a bitmap says who likes the post, a column since when, and only
//! other lengths are in a map.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use parking_lot::MappedMutexGuard;
use roaring::RoaringBitmap;

use crate::algebra::length::CausalLength;
use crate::algebra::value::{Time, Value};
use crate::storage::gaps::UserEntry;
use crate::storage::recent_times::{RecentTimes, SortedTimes};
use crate::storage::time_column::TimeColumn;

/// Up to this many times are read in about a microsecond, so they are not worth sorting.
const UNSORTED_LIKES_MAX: u64 = 4_096;

/// Entries by user.
#[derive(Clone, Default)]
pub(super) struct Section {
    pub(super) users: RoaringBitmap,
    pub(super) times: TimeColumn,
    pub(super) recent: RecentTimes,
    /// The lengths of 2 and more, including those of users who have removed their like.
    pub(super) longer: BTreeMap<u32, CausalLength>,
    /// No length in `longer` is greater.
    pub(super) longest: CausalLength,
    pub(super) likes: u64,
    pub(super) entries: u64,
}

impl Section {
    /// The entries must be sorted. O(entries).
    pub(super) fn of(entries: impl Iterator<Item = UserEntry>) -> Self {
        let mut users = Vec::new();
        let mut times = Vec::<Option<Time>>::new();
        let mut longer = Vec::new();
        let mut len = 0;
        for (user, value) in entries {
            if value.liked() {
                users.push(user);
                times.push(value.at());
            }
            if value.length() > CausalLength::LIKED_ONCE {
                longer.push((user, value.length()));
            }
            len += 1;
        }
        let users = RoaringBitmap::from_sorted_iter(users).expect("the entries are sorted");
        let likes = users.len();
        let times = TimeColumn::new(&users, times.into_iter());
        let mut section = Self { users, times, likes, entries: len, ..Self::default() };
        section.longest = longer.iter().map(|&(_, length)| length).max().unwrap_or_default();
        section.longer.extend(longer);
        section
    }

    /// The length of a user's entry. It reads less than [`Self::get`]. O(log n).
    pub(super) fn length(&self, user: u32) -> Option<CausalLength> {
        let once = || self.users.contains(user).then_some(CausalLength::LIKED_ONCE);
        self.longer.get(&user).copied().or_else(once)
    }

    /// O(log n).
    pub(super) fn get(&self, user: u32) -> Option<Value> {
        let length = self.length(user)?;
        Some(Value::new(
            length,
            length.liked().then(|| self.times.get(&self.users, user)).flatten(),
        ))
    }

    /// Adds, replaces or removes the entry of a user. O(log n).
    pub(super) fn set(&mut self, user: u32, value: Option<Value>) {
        if let Some(before) = self.length(user) {
            if before.liked() {
                let at = self.times.remove(&self.users, user);
                self.recent.note(at, false);
                self.users.remove(user);
                self.likes -= 1;
            }
            self.longer.remove(&user);
            self.entries -= 1;
        }
        if let Some(value) = value {
            if value.liked() {
                self.users.insert(user);
                self.times.insert(&self.users, user, value.at());
                self.recent.note(value.at(), true);
                self.likes += 1;
            }
            if value.length() > CausalLength::LIKED_ONCE {
                self.longer.insert(user, value.length());
                self.longest = self.longest.max(value.length());
            }
            self.entries += 1;
        }
        // This is cheap, because the bitmap keeps a count for each range of 65,536 users.
        debug_assert_eq!(self.likes, self.users.len(), "a section counts each user who likes");
    }

    /// Sorted times that include those from `since` on, if the section has many likes. O(1), unless `since` is earlier than ever.
    pub(super) fn sorted_since(&self, since: Time) -> Option<MappedMutexGuard<'_, SortedTimes>> {
        let load = || {
            let mut times = Vec::new();
            self.times.visit_since(since, |block| {
                times.extend(block.iter().flatten().filter(|&&time| time >= since));
            });
            times
        };
        (self.likes > UNSORTED_LIKES_MAX).then(|| self.recent.since(since, load))
    }

    /// How many likes were given within these times. O(log n) once the times are sorted.
    #[inline]
    pub(super) fn count_within(&self, times: &RangeInclusive<Time>) -> u64 {
        if let Some(sorted) = self.sorted_since(*times.start()) {
            return sorted.count_within(times);
        }
        self.count_by_reading(times)
    }

    /// How many likes were given within these times. O(n), and nothing is sorted.
    #[inline]
    pub(super) fn count_by_reading(&self, times: &RangeInclusive<Time>) -> u64 {
        let mut likes: u32 = 0;
        self.times.visit_since(*times.start(), |block| {
            likes += block.iter().map(|&time| one_if_within(time, times)).sum::<u32>();
        });
        likes.into()
    }

    /// Calls `visit` with the time of each like within these times. It reads little more than the likes since the first.
    #[inline]
    pub(super) fn for_each_time(&self, times: &RangeInclusive<Time>, mut visit: impl FnMut(Time)) {
        self.times.visit_since(*times.start(), |block| {
            // The first test takes few instructions for many times.
            let is_recent = |any, time: &Option<Time>| any | (*time >= Some(*times.start()));
            let recent = block.chunks(16).filter(|some| some.iter().fold(false, is_recent));
            let within = recent.flatten().flatten().filter(|time| times.contains(time));
            within.for_each(|&time| visit(time));
        });
    }

    /// The entries from the user `first` on, in order.
    pub(super) fn entries_from(&self, first: u32) -> impl Iterator<Item = UserEntry> {
        let times = self.times.iter_from(&self.users, first);
        let mut likes = self.users.range(first..).zip(times).peekable();
        let mut longer = self.longer.range(first..).peekable();
        std::iter::from_fn(move || {
            let next_like = likes.peek().map_or(u32::MAX, |&(user, _)| user);
            let Some((&user, &length)) = longer.next_if(|&(&user, _)| user <= next_like) else {
                return likes
                    .next()
                    .map(|(user, at)| (user, Value::new(CausalLength::LIKED_ONCE, at)));
            };
            let at = likes.next_if(|&(other, _)| other == user).and_then(|(_, at)| at);
            Some((user, Value::new(length, at)))
        })
    }
}

/// 1 or 0, without a branch, so that the processor compares several times at once.
#[inline]
pub(super) fn one_if_within(time: Option<Time>, times: &RangeInclusive<Time>) -> u32 {
    let seconds = time.map_or(0, Time::seconds);
    u32::from((times.start().seconds() <= seconds) & (seconds <= times.end().seconds()))
}
