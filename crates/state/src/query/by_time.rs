//! Queries about one post as a list sorted by time. Users with the same time are sorted by the bytes of their ids.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::Query;
use crate::algebra::id::{Kind, Like, PostId};
use crate::algebra::value::Time;
use crate::reads::by_time::{TimedUser, Times, UsersByTime};
use crate::state::State;

/// Bytes of one page.
const PAGE_BYTES_MAX: usize = 1 << 20;

/// Bytes of a time in a page, and of the length of an id.
const TIME_BYTES: usize = 8;

/// More users don't fit a page, so no more are sorted for it.
const PAGE_USERS_MAX: usize = PAGE_BYTES_MAX / TIME_BYTES;

/// How many likes a post got at some times.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct CountBetween<'a> {
    /// The post.
    #[serde(borrow)]
    pub post: PostId<'a>,
    /// The kind of like.
    #[serde(borrow)]
    pub kind: Kind<'a>,
    /// The times.
    pub times: Times,
}

impl Query for CountBetween<'_> {
    type Answer = u64;

    fn work(&self, state: &State) -> u64 {
        state.work_by_time(self.post, self.kind)
    }

    fn answer(&self, state: &State) -> u64 {
        state.count_between(self.post, self.kind, &self.times)
    }
}

post_query!(CountBetween<'_>, post);

/// How many users come before and after the one of a like, and its time. `None` if the user doesn't like the post.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct RankOf<'a>(#[serde(borrow)] pub Like<'a>);

impl Query for RankOf<'_> {
    type Answer = Option<([u64; 2], Option<Time>)>;

    fn work(&self, state: &State) -> u64 {
        state.work_by_time(self.0.post, self.0.kind)
    }

    fn answer(&self, state: &State) -> Self::Answer {
        state.rank(self.0.post, self.0.kind, self.0.user)
    }
}

post_query!(RankOf<'_>, 0.post);

/// Which members of a list to read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Ranks {
    /// From the first to the last rank. Negative ones count from the end.
    Between(i64, i64),
    /// Skip `offset` members, and read `count` of the others. All if `count` is negative, and none if `offset` is.
    Limit {
        /// How many to skip.
        offset: i64,
        /// How many to read.
        count: i64,
    },
}

impl Ranks {
    /// The most members that are read from a part of a list with `len` members.
    #[must_use]
    pub fn len_max(self, len: u64) -> u64 {
        match self {
            // Ranks from both ends can have more between them in a shorter list.
            Self::Between(first, last) if first < 0 && last >= 0 => first.unsigned_abs().min(len),
            _ => self.within(len as usize).len() as u64,
        }
    }

    /// The ranks among `len` members.
    #[must_use]
    pub fn within(self, len: usize) -> Range<usize> {
        let len = len as i64;
        let (start, end) = match self {
            Self::Between(first, last) => {
                let from_start = |rank: i64| if rank < 0 { rank.saturating_add(len) } else { rank };
                (from_start(first).max(0), from_start(last).saturating_add(1))
            }
            Self::Limit { offset, .. } if offset < 0 => (0, 0),
            Self::Limit { offset, count } if count < 0 => (offset, len),
            Self::Limit { offset, count } => (offset, offset.saturating_add(count)),
        };
        let start = start.min(len);
        start as usize..end.clamp(start, len) as usize
    }
}

/// A page of the users who like a post, sorted by time.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LikersByTime<'a> {
    /// The post.
    #[serde(borrow)]
    pub post: PostId<'a>,
    /// The kind of like.
    #[serde(borrow)]
    pub kind: Kind<'a>,
    /// Whether the newest like comes first.
    pub is_reversed: bool,
    /// Which page.
    #[serde(borrow)]
    pub page: PageByTime<'a>,
}

/// Which page of a list by time.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum PageByTime<'a> {
    /// The first one of the users at these ranks among those with these times.
    First(Times, Ranks),
    /// The one after a user, in a list that ends with another one.
    After {
        /// The last user of the page before.
        #[serde(borrow)]
        user: TimedId<'a>,
        /// The last user of the list.
        #[serde(borrow)]
        last: TimedId<'a>,
    },
}

/// The id of a user, with the time of the like.
pub type TimedId<'a> = (&'a str, Option<Time>);

impl Query for LikersByTime<'_> {
    /// The users of the page, and the last one of the list if there are more pages.
    type Answer = (Vec<TimedUser>, Option<TimedUser>);

    fn work(&self, state: &State) -> u64 {
        let likes = state.count(self.post, self.kind);
        let read = match self.page {
            PageByTime::First(_, ranks) => ranks.len_max(likes),
            PageByTime::After { .. } => likes,
        };
        state.work_by_time(self.post, self.kind) + read
    }

    fn answer(&self, state: &State) -> Self::Answer {
        let (mut page, mut bytes) = (Vec::new(), 0);
        let mut add = |name: &str, at| {
            if bytes < PAGE_BYTES_MAX {
                bytes += name.len() + TIME_BYTES;
                page.push((name.to_owned(), at));
            }
        };
        match &self.page {
            PageByTime::First(times, ranks) => {
                let users = self.read(state, times, |len| ranks.within(len));
                let len = users.len();
                state.for_each_timed_user(&users, 0..len.min(PAGE_USERS_MAX), add);
                let mut last = None;
                if page.len() < len {
                    let read = |name: &str, at| last = Some((name.to_owned(), at));
                    state.for_each_timed_user(&users, len - 1..len, read);
                }
                (page, last)
            }
            &PageByTime::After { user, last } => {
                let mut add = |name: &str, at| {
                    if at != last.1 || !self.is_after(name, last.0) {
                        add(name, at);
                    }
                };
                // Users come and go between two pages, so the place of the last one is looked for anew.
                let same_time = self.read(state, &(user.1..=user.1), |len| 0..len);
                let first = self.first_after(state, &same_time, user.0);
                let end = same_time.len().min(first + PAGE_USERS_MAX);
                state.for_each_timed_user(&same_time, first..end, &mut add);
                let times = self.times_between(user.1, last.1);
                let later = self.read(state, &times, |len| 0..len.min(PAGE_USERS_MAX));
                state.for_each_timed_user(&later, 0..later.len(), add);
                let is_full = bytes >= PAGE_BYTES_MAX;
                (page, is_full.then(|| (last.0.to_owned(), last.1)))
            }
        }
    }
}

impl LikersByTime<'_> {
    fn read(
        &self,
        state: &State,
        times: &Times,
        ranks: impl FnOnce(usize) -> Range<usize>,
    ) -> UsersByTime {
        state.by_time(self.post, self.kind, times, self.is_reversed, ranks)
    }

    /// Whether a user comes after another one with the same time.
    fn is_after(&self, user: &str, other: &str) -> bool {
        if self.is_reversed { user < other } else { user > other }
    }

    /// The index of the first one after `user` in a list of users with the same time.
    fn first_after(&self, state: &State, users: &UsersByTime, user: &str) -> usize {
        let (mut first, mut end) = (0, users.len());
        while first < end {
            let middle = first.midpoint(end);
            let mut is_after = false;
            let compare = |name: &str, _| is_after = self.is_after(name, user);
            state.for_each_timed_user(users, middle..middle + 1, compare);
            if is_after {
                end = middle;
            } else {
                first = middle + 1;
            }
        }
        first
    }

    /// The times after one, up to another one.
    fn times_between(&self, at: Option<Time>, last: Option<Time>) -> Times {
        let seconds = at.map_or(0, Time::seconds);
        let times = if self.is_reversed {
            seconds.checked_sub(1).map(|next| last..=Time::new(next))
        } else {
            seconds.checked_add(1).map(|next| Time::new(next)..=last)
        };
        times.unwrap_or(Time::new(1)..=None)
    }
}

post_query!(LikersByTime<'_>, post);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranks_are_those_of_redis() {
        let (min, max) = (i64::MIN, i64::MAX);
        for (ranks, expected) in [
            (Ranks::Between(0, -1), 0..5),
            (Ranks::Between(1, 1), 1..2),
            (Ranks::Between(-2, -1), 3..5),
            (Ranks::Between(-100, 100), 0..5),
            (Ranks::Between(min, max), 0..5),
            (Ranks::Limit { offset: 1, count: 2 }, 1..3),
            (Ranks::Limit { offset: 1, count: -1 }, 1..5),
            (Ranks::Limit { offset: 1, count: max }, 1..5),
        ] {
            assert_eq!(ranks.within(5), expected, "{ranks:?}");
        }
        for ranks in [
            Ranks::Between(3, 2),
            Ranks::Between(5, 9),
            Ranks::Between(max, max),
            Ranks::Between(0, min),
            Ranks::Limit { offset: -1, count: 5 },
            Ranks::Limit { offset: 5, count: 5 },
            Ranks::Limit { offset: max, count: -1 },
            Ranks::Limit { offset: 0, count: 0 },
        ] {
            assert!(ranks.within(5).is_empty(), "{ranks:?}");
            assert!(ranks.within(0).is_empty(), "{ranks:?}");
        }
    }
}
