//! Pages of lists of likes. The lists of a post, a user and a scope share their items, their orders and their cursors.

use std::collections::BinaryHeap;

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
    /// Each after its [rank](Order::rank). The last one of the page is on top.
    likes: BinaryHeap<(u32, Listed)>,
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
    fn rank(self, at: Option<Time>) -> u32 {
        match self {
            Self::Newest => u32::MAX - at.map_or(0, Time::seconds),
            Self::Oldest => at.map_or(0, Time::seconds),
            Self::ById => 0,
        }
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
        merger.finish().into()
    }
}

impl<'a> Merger<'a> {
    pub(super) const fn new(page: &'a PageRequest) -> Self {
        Self { page, likes: BinaryHeap::new() }
    }

    /// The last like so far, if the page is full.
    fn last(&self) -> Option<&Listed> {
        self.likes.peek().filter(|_| self.likes.len() >= self.page.limit).map(|(_, like)| like)
    }

    /// The times of the likes that can still get onto the page.
    pub(super) fn times(&self) -> Times {
        let (mut first, mut last) = self.page.times.clone().into_inner();
        let ends = [self.page.after.as_ref(), self.last()].map(|end| end.map(|like| like.at));
        let [earliest, latest] = match self.page.order {
            Order::Newest => [ends[1], ends[0]],
            Order::Oldest => ends,
            Order::ById => [None, None],
        };
        first = first.max(earliest.flatten());
        last = last.min(latest.unwrap_or(last));
        first..=last
    }

    /// Whether a post whose likes are within these times can have one for the page.
    pub(super) fn wants(&self, post: &str, times: &Times) -> bool {
        let order = self.page.order;
        let best = order.rank(*times.start()).min(order.rank(*times.end()));
        overlap(times, &self.times())
            && self.last().is_none_or(|last| (best, post) <= (order.rank(last.at), &last.post))
    }

    /// Adds the likes of a list that begins after the page before. It copies only those that get onto the page.
    pub(super) fn offer(&mut self, list: &LikeList) {
        let order = self.page.order;
        for like in list.likes() {
            let rank = order.rank(like.at);
            let is_after = |last: &Listed| (rank, &like) > (order.rank(last.at), &last.borrowed());
            if self.last().is_some_and(is_after) {
                continue;
            }
            self.likes.push((rank, like.owned()));
            if self.likes.len() > self.page.limit {
                self.likes.pop();
            }
        }
    }

    pub(super) fn finish(self) -> Vec<Listed> {
        self.likes.into_sorted_vec().into_iter().map(|(_, like)| like).collect()
    }
}

pub(super) fn overlap(one: &Times, other: &Times) -> bool {
    one.start().max(other.start()) <= one.end().min(other.end())
}
