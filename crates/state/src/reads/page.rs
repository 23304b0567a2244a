//! Pages of lists of likes. The lists of a post, a user and a scope share their items, their orders and their cursors.

use std::cmp::Ordering;

use serde::{Deserialize, Serialize};

use crate::algebra::value::Time;
use crate::reads::by_time::Times;
use crate::reads::like_list::LikeList;

/// The order of a list. Likes with the same time are sorted by the bytes of their posts, then users, then kinds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Order {
    /// The newest like first, and those last whose time is unknown.
    Newest,
    /// Those first whose time is unknown, then the oldest like.
    Oldest,
    /// As if all times were the same. Only the list of a post has this order. It is the default there, because new likes
    /// don't shift its pages.
    ById,
}

/// A like in a list. What all likes of the list have in common is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Listed<Id = String> {
    /// The post.
    pub post: Id,
    /// The user.
    pub user: Id,
    /// The kind.
    pub kind: Id,
    /// When the user liked the post, if that is known.
    pub at: Option<Time>,
}

/// Which likes of a list to read.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PageRequest {
    /// The order of the list.
    pub order: Order,
    /// The times of its likes.
    pub times: Times,
    /// The last like of the page before.
    pub after: Option<Listed>,
    /// How many likes.
    pub limit: usize,
}

/// Selects a page from the likes of several lists.
pub(super) struct Merger<'a> {
    page: &'a PageRequest,
    /// The page as it was at the last sort, and then the likes that have come since.
    likes: LikeList,
    /// Whether the page was full at the last sort.
    is_full: bool,
}

impl Listed {
    pub(super) fn borrowed(&self) -> Listed<&str> {
        Listed { post: &self.post, user: &self.user, kind: &self.kind, at: self.at }
    }
}

impl Listed<&str> {
    pub(super) fn owned(self) -> Listed {
        Listed {
            post: self.post.into(),
            user: self.user.into(),
            kind: self.kind.into(),
            at: self.at,
        }
    }
}

impl Order {
    /// Likes with a lower rank come first.
    pub(super) fn rank(self, at: Option<Time>) -> u32 {
        match self {
            Self::Newest => u32::MAX - at.map_or(0, Time::seconds),
            Self::Oldest => at.map_or(0, Time::seconds),
            Self::ById => 0,
        }
    }

    #[inline]
    fn compare(self, one: &Listed<&str>, other: &Listed<&str>) -> Ordering {
        self.rank(one.at).cmp(&self.rank(other.at)).then_with(|| one.cmp(other))
    }
}

impl PageRequest {
    /// All times, also the unknown one.
    pub const ALL_TIMES: Times = None..=Time::new(u32::MAX);

    /// The first page of all likes.
    #[must_use]
    pub const fn first(order: Order, limit: usize) -> Self {
        Self { order, times: Self::ALL_TIMES, after: None, limit }
    }

    /// This page of a list, from the same page of each part of it.
    #[must_use]
    pub fn combine(&self, parts: &[LikeList]) -> LikeList {
        let mut merger = Merger::new(self);
        parts.iter().for_each(|part| merger.offer(part));
        merger.finish()
    }

    /// The times of the page from its cursor on, and up to the time of its last like if that like is known.
    pub(super) fn times_until(&self, end: Option<Option<Time>>) -> Times {
        let (first, last) = self.times.clone().into_inner();
        let cursor = self.after.as_ref().map(|like| like.at);
        let [earliest, latest] = match self.order {
            Order::Newest => [end, cursor],
            Order::Oldest => [cursor, end],
            Order::ById => [None, None],
        };
        first.max(earliest.flatten())..=last.min(latest.unwrap_or(last))
    }
}

impl<'a> Merger<'a> {
    pub(super) fn new(page: &'a PageRequest) -> Self {
        Self { page, likes: LikeList::default(), is_full: false }
    }

    /// A like that no like of the page comes after, if one is known.
    fn last(&self) -> Option<Listed<&str>> {
        self.likes.get(self.page.limit.checked_sub(1).filter(|_| self.is_full)?)
    }

    /// The times of the likes that can still get onto the page.
    pub(super) fn times(&self) -> Times {
        self.page.times_until(self.last().map(|last| last.at))
    }

    /// Whether a post whose likes are within these times can have one for the page.
    pub(super) fn wants(&self, post: &str, times: &Times) -> bool {
        let order = self.page.order;
        let best = order.rank(*times.start()).min(order.rank(*times.end()));
        overlap(times, &self.times())
            && self.last().is_none_or(|last| (best, post) <= (order.rank(last.at), last.post))
    }

    /// Adds the likes of a sorted list that begins after the page before. It copies only those that can get onto the page.
    pub(super) fn offer(&mut self, list: &LikeList) {
        let PageRequest { order, limit, .. } = *self.page;
        for like in list.likes() {
            if self.last().is_some_and(|last| order.compare(&like, &last).is_gt()) {
                break;
            }
            self.likes.push(like);
        }
        // A sort reads the whole page, so a full page first collects a quarter of further likes.
        let surplus = if self.is_full { 1 + limit / 4 } else { 0 };
        if self.likes.len() >= limit.saturating_add(surplus) {
            self.likes = self.sorted();
            self.is_full = true;
        }
    }

    pub(super) fn finish(self) -> LikeList {
        let is_sorted = self.is_full && self.likes.len() == self.page.limit;
        if is_sorted { self.likes } else { self.sorted() }
    }

    /// The page so far.
    fn sorted(&self) -> LikeList {
        let mut likes = Vec::from_iter(self.likes.likes());
        // This sort merges the parts that are in order already.
        likes.sort_by(|one, other| self.page.order.compare(one, other));
        likes.into_iter().take(self.page.limit).collect()
    }
}

pub(super) fn overlap(one: &Times, other: &Times) -> bool {
    one.start().max(other.start()) <= one.end().min(other.end())
}
