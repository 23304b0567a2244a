//! Several kinds of one post at once: their counts with the likes of one user, and their likes as one list.

use std::cmp::Reverse;

use serde::{Deserialize, Serialize};

use crate::algebra::exclusive;
use crate::algebra::floor::Floors;
use crate::algebra::id::{Kind, Kinds, Like, PostId, UserId};
use crate::algebra::length::CausalLength;
use crate::algebra::value::Value;
use crate::reads::by_time::{TimedUser, Times};
use crate::reads::like_list::LikeList;
use crate::reads::page::{Listed, Merger, Order, PageRequest};
use crate::state::State;
use crate::storage::kinds::Selected;
use crate::storage::slot::PostRef;
use crate::store::SortedBy;

/// The kinds that a post shows besides those of the user: the ones with the most likes.
pub const SHOWN_KINDS_MAX: usize = 200;

/// The selected kinds of a post.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PostKinds {
    /// The likes of all of them, shown or not.
    pub likes: u64,
    /// The user's length of a kind that is not shown. In a group it is the end of the round, from which any choice wins.
    pub length: CausalLength,
    /// Those that have likes or an entry of the user, by name. With all kinds and a user, also the kinds and groups that were
    /// cleared, because `length` is too low for them.
    pub kinds: Vec<KindLikes>,
}

/// One kind of a post.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KindLikes {
    /// Its name.
    pub kind: String,
    /// How many users like the post so.
    pub likes: u64,
    /// The like of the user.
    pub value: Value,
    /// The newest likes, if the query asks for them.
    pub newest: Vec<TimedUser>,
    /// How many of some users like it, and the names of a few, if the query names any.
    pub among: Option<(u64, Vec<String>)>,
}

impl State {
    /// The selected kinds of a post, with the likes of a user. O(1) for one kind, else O(kinds of the post).
    #[must_use]
    pub fn kinds_of(
        &self,
        post: PostId<'_>,
        kinds: Kinds<'_>,
        user: Option<UserId<'_>>,
    ) -> PostKinds {
        if let Some(kind) = kinds.one() {
            let value = user.map(|user| self.value(Like { post, kind, user })).unwrap_or_default();
            let (kind, likes) = (kind.as_str().to_owned(), self.count(post, kind));
            let kinds = vec![KindLikes { kind, likes, value, ..KindLikes::default() }];
            return PostKinds { likes, length: value.length(), kinds };
        }
        let (ids, floor) =
            (&self.store.ids, user.map(|user| self.user_floor(user)).unwrap_or_default());
        let shows_cleared = user.is_some() && kinds.named().is_none() && self.has_floors();
        let user = user.and_then(|user| ids.find_user(user));
        self.store.read(post, kinds.named().unwrap_or(Kind::LIKE), |found, posts| {
            let entry = |kind: Selected<'_>| user.and_then(|user| kind.likers.get(user.number));
            found.post.into_iter().for_each(|post| posts.prefetch_kinds(post));
            let mut all = Vec::with_capacity(8);
            all.extend(posts.select(ids, found.post, kinds).map(|kind| (kind, entry(kind))));
            let likes = all.iter().map(|(kind, _)| kind.likers.count()).sum();
            all.retain(|(kind, entry)| kind.likers.count() > 0 || entry.is_some());
            if all.len() > SHOWN_KINDS_MAX {
                all.sort_unstable_by_key(|(one, _)| (Reverse(one.likers.count()), one.kind));
                let others = all.split_off(SHOWN_KINDS_MAX).into_iter();
                all.extend(others.filter(|(_, entry)| entry.is_some()));
            }
            if let Some(post) = found.post.filter(|_| shows_cleared) {
                all.extend(posts.cleared(post).map(|kind| (kind, entry(kind))));
            }
            all.sort_unstable_by_key(|(one, _)| one.kind);
            all.dedup_by_key(|(kind, _)| kind.number);
            let chosen = all.iter().filter_map(|&(one, entry)| Some((one.kind, entry?)));
            let chosen = Vec::from_iter(chosen.filter(|(kind, _)| kind.is_choice()));
            let value = |kind: Kind<'_>, entry: Option<Value>, floors| {
                let rival = chosen.iter().find(|(other, _)| other.group() == kind.group());
                let held =
                    entry.or_else(|| rival.map(|&(other, won)| exclusive::value(kind, other, won)));
                held.unwrap_or_default().max(Floors { user: floor, ..floors }.length().into())
            };
            let length = match kinds.named() {
                Some(group) => value(group, None, found.floors).length(),
                None => {
                    Floors { post: found.floors.post, user: floor, ..Floors::default() }.length()
                }
            };
            let shown = all.iter().map(|&(Selected { kind, likers, .. }, entry)| KindLikes {
                kind: kind.as_str().to_owned(),
                likes: likers.count(),
                value: value(kind, entry, likers.floors()),
                ..KindLikes::default()
            });
            PostKinds { likes, length, kinds: shown.collect() }
        })
    }

    /// The work to find the selected kinds of a post.
    #[must_use]
    pub fn work_to_select(&self, post: PostId<'_>, kinds: Kinds<'_>) -> u64 {
        if kinds.one().is_some() {
            return 1;
        }
        self.store.read(post, Kind::LIKE, |found, posts| {
            found.post.map_or(0, |post| 1 + posts.other_kinds(post).count() as u64)
        })
    }

    /// The work to find the selected kinds of a post, and to read `limit` likes of each in an order.
    #[must_use]
    pub fn work_of_kinds(
        &self,
        post: PostId<'_>,
        kinds: Kinds<'_>,
        order: Order,
        limit: usize,
    ) -> u64 {
        if limit == 0 {
            return self.work_to_select(post, kinds);
        }
        let (slot, by) = (self.slot(post), SortedBy::of(order));
        let work = |Selected { number, likers, .. }: Selected<'_>| {
            let read = likers.count().min(limit as u64) / 2;
            1 + self.work_to_sort(PostRef::new(slot, number), likers, by) + read
        };
        self.store.select(post, kinds, |all| all.map(work).sum())
    }

    /// A page of the likes of a post. O(kinds of the post), plus the page.
    ///
    /// The list of one kind by id has no times: looking them up would cost several times as much as the list.
    #[must_use]
    pub fn likes_of_post(
        &self,
        post: PostId<'_>,
        kinds: Kinds<'_>,
        page: &PageRequest,
    ) -> LikeList {
        let mut merger = Merger::new(page);
        if let Some(kind) = kinds.one() {
            // The likes of one kind are in order already.
            return self.likes_of_kind((post, ""), (kind, ""), page, &merger.times());
        }
        self.merge_likes(&mut merger, page, (post, ""), kinds);
        let mut likes = merger.finish();
        if page.order == Order::ById {
            for like in &mut likes {
                let user = UserId::new(&like.user).expect("only valid ids are stored");
                like.at = self.value(Like { post, kind: Kind::stored(&like.kind), user }).at();
            }
        }
        likes.into()
    }

    /// Offers a page of each selected kind of a post. `name` stands for the post in the list.
    pub(super) fn merge_likes(
        &self,
        merger: &mut Merger<'_>,
        page: &PageRequest,
        (post, name): (PostId<'_>, &str),
        kinds: Kinds<'_>,
    ) {
        let liked: Vec<(String, _)> = self.store.select(post, kinds, |all| {
            let liked = all.filter(|one| one.likers.count() > 0);
            liked.map(|one| (one.kind.as_str().to_owned(), one.likers.times())).collect()
        });
        for (kind, times) in &liked {
            if !merger.wants(name, times) {
                continue;
            }
            let kind_name = if kinds.one().is_some() { "" } else { kind };
            let kind = (Kind::stored(kind), kind_name);
            merger.offer(&self.likes_of_kind((post, name), kind, page, &merger.times()));
        }
    }

    /// A page of the likes that one kind of a post got at these times. The names stand for the post and the kind in the list.
    fn likes_of_kind(
        &self,
        (post, post_name): (PostId<'_>, &str),
        (kind, kind_name): (Kind<'_>, &str),
        page: &PageRequest,
        times: &Times,
    ) -> LikeList {
        if times.is_empty() {
            return LikeList::default();
        }
        let by = SortedBy::of(page.order);
        let after = page.after.as_ref().map(|last| {
            let is_passed = move |user: &[u8]| {
                (post_name, user, kind_name) <= (&last.post, last.user.as_bytes(), &last.kind)
            };
            (if by == SortedBy::Time { last.at } else { None }, is_passed)
        });
        let (found, _open) = self.sorted(post, kind, by, |sorted| {
            sorted.page(page.order == Order::Newest, times, after, page.limit)
        });
        let mut likes = LikeList::with_capacity(found.len());
        self.for_each_liker(&found, |user, at| {
            likes.push(Listed { post: post_name, user, kind: kind_name, at });
        });
        likes
    }
}

impl SortedBy {
    fn of(order: Order) -> Self {
        if order == Order::ById { Self::Id } else { Self::Time }
    }
}
