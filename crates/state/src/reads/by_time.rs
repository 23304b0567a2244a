//! The users who like a post as a sorted list: by the times of their likes, then by the bytes of their ids.
//!
//! An unknown time is the earliest. To read a part of a long list, its first and its last time are selected, which
//! takes O(likes) without sorting all of them. Only the users between these times are read and sorted.

use std::ops::{Range, RangeInclusive};

use roaring::RoaringBitmap;

use crate::algebra::id::{Kind, PostId, UserId};
use crate::algebra::value::Time;
use crate::state::State;
use crate::storage::interner::UserIndex;
use crate::storage::interner::listed::OpenList;
use crate::storage::likers::Liker;

/// Up to this many users with the same time are sorted for each read, which takes a few milliseconds. The order of more
/// is kept for the next read.
const SORTED_EACH_TIME_MAX: usize = 10_000;

/// Times from the first to the last one. `None` is an unknown time.
pub type Times = RangeInclusive<Option<Time>>;

/// Users who like a post, in order, with the times of their likes. It takes eight bytes per user.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UsersByTime(Vec<Liker>, OpenList);

impl UsersByTime {
    /// The number of users.
    #[must_use]
    pub const fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether there are no users.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl State {
    /// How many likes of a post were given at these times. O(likes of the post), at about a nanosecond each.
    #[must_use]
    pub fn count_between(&self, post: PostId<'_>, kind: Kind<'_>, times: &Times) -> u64 {
        let (key, slot) = self.key(post, kind);
        let slot = self.slots[slot].read();
        let likers = slot.likers(&key, &self.codec);
        likers.map_or(0, |likers| likers.count_at(|time| times.contains(&time)))
    }

    /// How many users come before and after this one in the list of those who like a post, and the time of the like.
    /// `None` if the user doesn't like it. O(likes of the post), at about a nanosecond each, and a hundred for those
    /// with the same time.
    #[must_use]
    pub fn rank(
        &self,
        post: PostId<'_>,
        kind: Kind<'_>,
        user: UserId<'_>,
    ) -> Option<([u64; 2], Option<Time>)> {
        let _open = self.users.open_list();
        let known = self.users.find(&self.users.key(user.as_str()))?;
        let (key, slot) = self.key(post, kind);
        let (at, count, mut before, same_time) = {
            let slot = self.slots[slot].read();
            let likers = slot.likers(&key, &self.codec)?;
            let value = likers.value(known);
            if !value.liked() {
                return None;
            }
            let at = value.at();
            let earlier = likers.count_at(|time| time < at);
            (at, likers.count(), earlier, likers.likers_at(|time| time == at))
        };
        let is_before = |name: &str| name < user.as_str();
        for (other, _) in same_time {
            let is_before = self.users.with_listed(UserIndex(other), is_before);
            before += u64::from(is_before == Some(true));
        }
        Some(([before, count - 1 - before], at))
    }

    /// The users who like a post since one of these times, in order, or in reverse order. `ranks` gets their number,
    /// and returns which of them to read. O(likes of the post), at a few nanoseconds each, plus the time to sort those
    /// that are read, and those with the same time as the first and the last of them.
    #[must_use]
    pub fn by_time(
        &self,
        post: PostId<'_>,
        kind: Kind<'_>,
        times: &Times,
        is_reversed: bool,
        ranks: impl FnOnce(usize) -> Range<usize>,
    ) -> UsersByTime {
        let open = self.users.open_list();
        let (key, slot) = self.key(post, kind);
        let (number, likers, ranks) = {
            let posts = self.slots[slot].read();
            let Some(number) = posts.find(&key, &self.codec) else { return UsersByTime::default() };
            let likers = posts.posts.likers.of(number);
            let mut wanted = Vec::new();
            likers.for_each_time(|time| {
                if times.contains(&time) {
                    wanted.push(time);
                }
            });
            let mut ranks = ranks(wanted.len());
            ranks.end = ranks.end.min(wanted.len());
            if ranks.is_empty() {
                return UsersByTime::default();
            }
            if is_reversed {
                ranks = wanted.len() - ranks.end..wanted.len() - ranks.start;
            }
            let [first, last] = select(&mut wanted, &ranks);
            let earlier = wanted.iter().filter(|&&time| time < first).count();
            let read = likers.likers_at(|time| first <= time && time <= last);
            (number, read, ranks.start - earlier..ranks.end - earlier)
        };
        let mut users = self.sort_by_time((slot, number), likers, &ranks);
        if is_reversed {
            users.reverse();
        }
        UsersByTime(users, open)
    }

    /// Sorts the users of a post and returns those at these ranks.
    fn sort_by_time(
        &self,
        post: (usize, u32),
        mut likers: Vec<Liker>,
        ranks: &Range<usize>,
    ) -> Vec<Liker> {
        likers.sort_by_key(|&(_, time)| time);
        // To read the kept order takes O(likes), so at most 16 groups of users do it.
        let sorted_each_time_max = SORTED_EACH_TIME_MAX.max(likers.len() / 16);
        let mut sorted = Vec::with_capacity(ranks.len());
        let mut before = 0;
        for same_time in likers.chunk_by(|(_, one), (_, other)| one == other) {
            let (len, time) = (same_time.len(), same_time[0].1);
            let ranks = ranks.start.saturating_sub(before)..len.min(ranks.end - before);
            before += len;
            if len == 1 {
                sorted.push(same_time[0]);
                continue;
            }
            let users = same_time.iter().map(|&(user, _)| user);
            let users = if len <= sorted_each_time_max {
                self.users.sort(users)[ranks].to_vec()
            } else {
                let users = RoaringBitmap::from_sorted_iter(users).expect("the sort is stable");
                self.sorted_users.at_ranks(&self.users, post, &users, ranks)
            };
            sorted.extend(users.into_iter().map(|user| (user, time)));
        }
        sorted
    }

    /// Calls `visit` for the users in a range of a list, in its order.
    pub fn for_each_timed_user(
        &self,
        list: &UsersByTime,
        range: Range<usize>,
        mut visit: impl FnMut(&str, Option<Time>),
    ) {
        for &(user, time) in &list.0[range] {
            let _ = self.users.with_listed(UserIndex(user), |name| visit(name, time));
        }
    }
}

/// The times at the first and the last of these ranks, which must not be empty. O(times).
fn select(times: &mut [Option<Time>], ranks: &Range<usize>) -> [Option<Time>; 2] {
    let (before, &mut last, _) = times.select_nth_unstable(ranks.end - 1);
    if ranks.len() == 1 {
        return [last; 2];
    }
    let (_, &mut first, _) = before.select_nth_unstable(ranks.start);
    [first, last]
}
