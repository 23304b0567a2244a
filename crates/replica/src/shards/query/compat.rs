//! What only nodes of release 0.3.0 send. Delete this module when 0.3.0 can no longer be a peer, and retire its tags.
//!
//! Each query here is a narrow form of a general query, and has the same answer in another shape. The asking node combines
//! the answers of the shards, so none of these is a `PostQuery` or a `GlobalQuery`: no handler can ask one by mistake.

use likewise_state::by_time::TimedUser;
use likewise_state::id::{Kind, Kinds, PostId, UserId};
use likewise_state::like_list::LikeList;
use likewise_state::page::{Listed, Order, Page};
use likewise_state::query::Query;
use likewise_state::query::all::{CountOfUser, PageOfScope};
use likewise_state::query::kinds::Steps;
use likewise_state::scope::Scope;
use likewise_state::slot::Slots;
use likewise_state::state::State;
use likewise_state::value::Time;
use serde::{Deserialize, Serialize};

use super::streams::Position;

/// Release 0.3.0 sets this bit in the tag of some queries, for the sake of older nodes. It does not change the query.
pub(super) const NEW_KIND: u8 = 0x80;

/// The tag of the request for a [`TextRound`].
pub(super) const TEXT_ROUND: u8 = 15;

/// The most steps of a [`History`]. Clients may ask for fewer, but another node for any number.
const HISTORY_STEPS_MAX: usize = 10_000;

/// A [`Round`](super::streams::Round) as text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TextRound {
    /// The events as Server-Sent Events, with the cursors of the answering node as their ids.
    pub text: String,
    /// Where the next round begins.
    pub position: Position,
    /// Whether the node is shutting down.
    pub is_leaving: bool,
}

/// All kinds of a post with their counts, in one answer of any length.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct AllReactions<'a>(#[serde(borrow)] pub PostId<'a>);

impl Query for AllReactions<'_> {
    type Answer = Vec<(String, u64)>;

    fn work(&self, state: &State) -> u64 {
        state.work_to_select(self.0, Kinds::ALL)
    }

    fn answer(&self, state: &State) -> Self::Answer {
        state.reactions(self.0, Kinds::ALL)
    }
}

/// A page of the users of a post by id: the post, the kind, the last user of the page before, and the number of users.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Likers<'a>(
    pub PostId<'a>,
    pub Kind<'a>,
    #[serde(borrow)] pub Option<&'a str>,
    pub usize,
);

impl Query for Likers<'_> {
    type Answer = Vec<String>;

    fn work(&self, state: &State) -> u64 {
        let Self(post, kind, _, limit) = *self;
        state.work_of_kinds(post, kind.into(), Order::ById, limit)
    }

    fn answer(&self, state: &State) -> Self::Answer {
        let Self(post, kind, after, limit) = *self;
        state.likers(post, kind, after, limit)
    }
}

/// The time of the last like of the page before, and its user or its post.
type After<'a> = Option<(Option<Time>, &'a str)>;

/// Like [`Likers`], but the newest like comes first.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct NewestLikers<'a>(
    pub PostId<'a>,
    pub Kind<'a>,
    #[serde(borrow)] pub After<'a>,
    pub usize,
);

impl Query for NewestLikers<'_> {
    type Answer = Vec<TimedUser>;

    fn work(&self, state: &State) -> u64 {
        let Self(post, kind, _, limit) = *self;
        state.work_of_kinds(post, kind.into(), Order::Newest, limit)
    }

    fn answer(&self, state: &State) -> Self::Answer {
        let Self(post, kind, after, limit) = *self;
        state.newest(post, kind, after, limit)
    }
}

/// A [`CountOfUser`] for one kind of all posts.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct LikesOfUser<'a>(#[serde(borrow)] pub UserId<'a>, pub Kind<'a>);

impl LikesOfUser<'_> {
    fn general(&self) -> CountOfUser<'_> {
        CountOfUser(self.0, Scope::everywhere(self.1))
    }
}

impl Query for LikesOfUser<'_> {
    type Answer = (u64, bool);

    const IS_ABOUT_ALL: bool = true;

    fn work(&self, state: &State) -> u64 {
        self.general().work(state)
    }

    fn answer(&self, state: &State) -> Self::Answer {
        self.general().answer(state)
    }

    fn answer_in(&self, state: &State, slots: &Slots) -> Self::Answer {
        self.general().answer_in(state, slots)
    }
}

/// A page of the posts that a user likes, the newest like first. The last field is the number of posts.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct LikedPosts<'a>(pub UserId<'a>, pub Kind<'a>, #[serde(borrow)] pub After<'a>, pub usize);

impl LikedPosts<'_> {
    fn general(&self) -> PageOfScope<'_> {
        let Self(user, kind, after, limit) = *self;
        let after =
            after.map(|(at, post)| Listed { post: post.to_owned(), at, ..Listed::default() });
        let page = Page { after, ..Page::first(Order::Newest, limit) };
        PageOfScope { scope: Scope::everywhere(kind), user: Some(user), page }
    }
}

impl Query for LikedPosts<'_> {
    type Answer = Vec<(String, Option<Time>)>;

    const IS_ABOUT_ALL: bool = true;

    fn work(&self, state: &State) -> u64 {
        self.general().work(state)
    }

    fn answer(&self, state: &State) -> Self::Answer {
        timed_posts(&self.general().answer(state))
    }

    fn answer_in(&self, state: &State, slots: &Slots) -> Self::Answer {
        timed_posts(&self.general().answer_in(state, slots))
    }
}

fn timed_posts(list: &LikeList) -> Vec<(String, Option<Time>)> {
    list.likes().map(|like| (like.post.to_owned(), like.at)).collect()
}

/// [`Steps`] of equal length for one kind.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct History<'a> {
    /// The post.
    #[serde(borrow)]
    pub post: PostId<'a>,
    /// The kind of like.
    pub kind: Kind<'a>,
    /// When the first step begins.
    pub since: Time,
    /// The seconds of a step.
    pub step: u32,
    /// How many steps.
    pub steps: usize,
    /// The last second that counts, since 1970.
    pub now: u32,
}

impl History<'_> {
    /// The general query has one more step, which takes the likes after the last wanted step.
    fn general(&self) -> Steps<'_> {
        let next = |start: &Time| Time::new(start.seconds().checked_add(self.step.max(1))?);
        let starts = std::iter::successors(Some(self.since), next);
        let starts = starts.take(self.steps.min(HISTORY_STEPS_MAX) + 1).collect();
        let end = Time::new(self.now.max(1)).expect("it is not 0");
        Steps { post: self.post, kinds: self.kind.into(), starts, end }
    }
}

impl Query for History<'_> {
    type Answer = Vec<u64>;

    fn work(&self, state: &State) -> u64 {
        self.general().work(state)
    }

    fn answer(&self, state: &State) -> Self::Answer {
        let mut counts = self.general().answer(state);
        counts.resize(self.steps.min(HISTORY_STEPS_MAX), 0);
        counts
    }
}
