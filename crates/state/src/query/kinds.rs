//! Queries that can be about several kinds, or about a scope. Nodes of releases before 0.3.0 don't know them.

use serde::{Deserialize, Serialize};

use super::all::best_of;
use super::feed::{Feed, LOOKUPS};
use super::posts::TIMES;
use super::{GlobalQuery, Query, SHORT_WORK_MAX};
use crate::algebra::id::{Kind, Kinds, PostId, UserId};
use crate::algebra::value::Time;
use crate::encoding::digest::Digest;
use crate::reads::kinds::{KindLikes, PostKinds};
use crate::reads::listing::LikedBy;
use crate::reads::page::{Listed, Order, Page};
use crate::reads::scope::{Scope, Total};
use crate::reads::top::Ranking;
use crate::state::State;
use crate::storage::slot::Slots;

/// About the most bytes in the answer to a feed of [`FeedKinds`], so that it fits a frame.
pub const FEED_BYTES_MAX: usize = 3 << 20;

/// The bytes of a kind or a user in an answer, besides the name.
pub const ITEM_BYTES: usize = 24;

/// The counts and the digest of some kinds of a post.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct SummaryOfKinds<'a>(#[serde(borrow)] pub PostId<'a>, #[serde(borrow)] pub Kinds<'a>);

impl Query for SummaryOfKinds<'_> {
    type Answer = (PostKinds, Digest);

    fn work(&self, state: &State) -> u64 {
        state.work_of_kinds(self.0, self.1, Order::Newest, 0)
    }

    fn answer(&self, state: &State) -> Self::Answer {
        // The digest first: if a like comes in between, a client asks once too often, and does not keep an old count.
        let digest = state.post(self.0, self.1).digest;
        (state.kinds_of(self.0, self.1, None), digest)
    }
}

post_query!(SummaryOfKinds<'_>, 0);

/// The kinds in a [`Feed`] that has an item for each.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct FeedKinds<'a> {
    /// The kinds.
    #[serde(borrow)]
    pub kinds: Kinds<'a>,
    /// How many of the newest likes to return for each kind.
    pub newest: usize,
}

impl Query for Feed<'_, FeedKinds<'_>> {
    /// `None` for the posts beyond [`FEED_BYTES_MAX`].
    type Answer = Vec<Option<PostKinds>>;

    fn work(&self, state: &State) -> u64 {
        let lookups = 1 + self.among.as_ref().map_or(0, Vec::len) as u64 / LOOKUPS;
        let mut posts = self.posts.iter();
        let mut work = 0;
        // The rest is estimated once the query is known to be long.
        while let Some(&post) = posts.next().filter(|_| work <= SHORT_WORK_MAX) {
            work += state.work_of_kinds(post, self.kind.kinds, Order::Newest, self.kind.newest)
                * lookups;
        }
        work * self.posts.len() as u64 / (self.posts.len() - posts.len()).max(1) as u64
    }

    fn answer(&self, state: &State) -> Self::Answer {
        let Feed { ref posts, user, ref among, names_max, .. } = *self;
        let friends = among.as_ref().map(|among| state.friends(among.iter().copied()));
        let mut bytes = 0;
        let mut read = |post| {
            let mut item =
                (bytes <= FEED_BYTES_MAX).then(|| state.kinds_of(post, self.kind.kinds, user))?;
            for it in &mut item.kinds {
                let kind = Kind::stored(&it.kind);
                if self.kind.newest > 0 {
                    it.newest = state.newest(post, kind, None, self.kind.newest);
                }
                let liked_by = friends.as_ref().map(|it| state.liked_by(post, kind, it, names_max));
                it.among = liked_by.map(|LikedBy { likes, users }| (likes, users));
                bytes += bytes_of(it);
                if bytes > FEED_BYTES_MAX {
                    return None;
                }
            }
            Some(item)
        };
        posts.iter().map(|&post| read(post)).collect()
    }
}

fn bytes_of(item: &KindLikes) -> usize {
    let among = item.among.iter().flat_map(|(_, users)| users);
    let names = item.newest.iter().map(|(user, _)| user).chain(among).chain([&item.kind]);
    names.map(|name| name.len() + ITEM_BYTES).sum()
}

/// A page of the likes of a post.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PageOfPost<'a> {
    /// The post.
    #[serde(borrow)]
    pub post: PostId<'a>,
    /// The kinds.
    #[serde(borrow)]
    pub kinds: Kinds<'a>,
    /// The page.
    pub page: Page,
}

impl Query for PageOfPost<'_> {
    type Answer = Vec<Listed>;

    fn work(&self, state: &State) -> u64 {
        state.work_of_kinds(self.post, self.kinds, self.page.order, self.page.limit)
    }

    fn answer(&self, state: &State) -> Vec<Listed> {
        state.likes_of_post(self.post, self.kinds, &self.page)
    }
}

post_query!(PageOfPost<'_>, post);

/// How many likes a post got in steps of any lengths.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Steps<'a> {
    /// The post.
    #[serde(borrow)]
    pub post: PostId<'a>,
    /// The kinds.
    #[serde(borrow)]
    pub kinds: Kinds<'a>,
    /// When each step begins, in order.
    pub starts: Vec<Time>,
    /// The last second of the last step.
    pub end: Time,
}

impl Query for Steps<'_> {
    type Answer = Vec<u64>;

    fn work(&self, state: &State) -> u64 {
        let likes = state.kinds_of(self.post, self.kinds, None).likes;
        state.work_of_kinds(self.post, self.kinds, Order::Newest, 0) + likes / TIMES
    }

    fn answer(&self, state: &State) -> Vec<u64> {
        state.history(self.post, self.kinds, &self.starts, self.end)
    }
}

post_query!(Steps<'_>, post);

/// How many likes a user has in a scope, and whether the user was erased.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct CountOfUser<'a>(#[serde(borrow)] pub UserId<'a>, #[serde(borrow)] pub Scope<'a>);

impl Query for CountOfUser<'_> {
    type Answer = (u64, bool);

    const IS_ABOUT_ALL: bool = true;

    fn work(&self, state: &State) -> u64 {
        state.work_of_user(self.0, self.1)
    }

    fn answer(&self, state: &State) -> (u64, bool) {
        (state.count_of_user(self.0, self.1), state.is_erased(self.0))
    }

    fn answer_in(&self, state: &State, slots: &Slots) -> Self::Answer {
        CountOfUser(self.0, self.1.within(slots)).answer(state)
    }
}

impl GlobalQuery for CountOfUser<'_> {
    fn combine(&self, answers: Vec<(u64, bool)>) -> (u64, bool) {
        let likes = answers.iter().map(|&(likes, _)| likes).sum();
        (likes, answers.iter().any(|&(_, is_erased)| is_erased))
    }
}

/// A page of the likes in a scope: those of one user, or of all.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PageOfScope<'a> {
    /// The scope.
    #[serde(borrow)]
    pub scope: Scope<'a>,
    /// The user.
    #[serde(borrow)]
    pub user: Option<UserId<'a>>,
    /// The page.
    pub page: Page,
}

impl Query for PageOfScope<'_> {
    type Answer = Vec<Listed>;

    const IS_ABOUT_ALL: bool = true;

    fn work(&self, state: &State) -> u64 {
        let before = match self.user {
            Some(user) => state.work_of_user(user, self.scope),
            // Any post of the scope may have to be sorted.
            None => state.work_of_scope(self.scope) + SHORT_WORK_MAX + 1,
        };
        before.saturating_add(self.page.limit as u64 / 2)
    }

    fn answer(&self, state: &State) -> Vec<Listed> {
        match self.user {
            Some(user) => state.likes_of_user(user, self.scope, &self.page),
            None => state.likes_of_scope(self.scope, &self.page),
        }
    }

    fn answer_in(&self, state: &State, slots: &Slots) -> Self::Answer {
        PageOfScope { scope: self.scope.within(slots), ..self.clone() }.answer(state)
    }
}

impl GlobalQuery for PageOfScope<'_> {
    fn combine(&self, answers: Vec<Vec<Listed>>) -> Vec<Listed> {
        self.page.combine(answers)
    }
}

impl Query for Scope<'_> {
    type Answer = Total;

    const IS_ABOUT_ALL: bool = true;

    fn work(&self, state: &State) -> u64 {
        state.work_of_scope(*self)
    }

    fn answer(&self, state: &State) -> Total {
        state.total(*self)
    }

    fn answer_in(&self, state: &State, slots: &Slots) -> Self::Answer {
        state.total(self.within(slots))
    }
}

impl GlobalQuery for Scope<'_> {
    fn combine(&self, answers: Vec<Total>) -> Total {
        let mut sum = Total::default();
        for Total { posts, kinds } in answers {
            sum.posts += posts;
            kinds
                .into_iter()
                .for_each(|(kind, likes)| *sum.kinds.entry(kind).or_default() += likes);
        }
        sum
    }
}

impl Query for Ranking<'_> {
    type Answer = Vec<(String, u64)>;

    const IS_ABOUT_ALL: bool = true;

    fn work(&self, state: &State) -> u64 {
        state.work_of_top(self)
    }

    fn answer(&self, state: &State) -> Self::Answer {
        state.top(self)
    }

    fn answer_in(&self, state: &State, slots: &Slots) -> Self::Answer {
        state.top(&Ranking { scope: self.scope.within(slots), ..self.clone() })
    }
}

impl GlobalQuery for Ranking<'_> {
    fn combine(&self, answers: Vec<Self::Answer>) -> Self::Answer {
        best_of(answers, self.limit)
    }
}
