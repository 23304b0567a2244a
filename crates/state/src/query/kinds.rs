//! Queries about the posts that a client names. Each query selects one kind, a group, or all kinds.

use serde::{Deserialize, Serialize};

use super::post_batch::{LOOKUPS, PostBatch};
use super::{Query, SHORT_WORK_MAX};
use crate::algebra::id::{Kind, Kinds, PostId};
use crate::algebra::value::Time;
use crate::encoding::digest::Digest;
use crate::reads::history::TIMES;
use crate::reads::kinds::{KindLikes, PostKinds};
use crate::reads::like_list::LikeList;
use crate::reads::page::{Order, PageRequest};
use crate::state::State;
use crate::storage::prefetch::GROUP_LEN;
use crate::storage::round::ROUND_LEN;

/// About the most bytes in the answer to a batch of [`PostBatchKinds`], or in a page of [`Reactions`], so that the answer
/// fits a frame.
pub const ANSWER_BYTES_MAX: usize = 3 << 20;

/// The bytes of a kind or a user in an answer, besides the name.
pub const ITEM_BYTES: usize = 24;

/// The counts and the digest of some kinds of a post.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct SummaryOfKinds<'a>(#[serde(borrow)] pub PostId<'a>, #[serde(borrow)] pub Kinds<'a>);

impl Query for SummaryOfKinds<'_> {
    type Answer = (PostKinds, Digest);

    fn work(&self, state: &State) -> u64 {
        state.work_to_select(&[self.0], self.1)
    }

    fn answer(&self, state: &State) -> Self::Answer {
        // The digest first: if a like comes in between, a client asks once too often, and does not keep an old count.
        let digest = state.post(self.0, self.1).digest;
        (state.kinds_of(self.0, self.1, None), digest)
    }
}

post_query!(SummaryOfKinds<'_>, 0);

/// A page of the kinds of a post that have likes, sorted by name, with their counts.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Reactions<'a> {
    /// The post.
    #[serde(borrow)]
    pub post: PostId<'a>,
    /// The kinds.
    #[serde(borrow)]
    pub kinds: Kinds<'a>,
    /// The last kind of the page before.
    pub after: Option<&'a str>,
}

/// The answer to [`Reactions`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReactionsPage {
    /// Each kind with its count.
    pub counts: Vec<(String, u64)>,
    /// Whether the post has kinds that did not fit this page.
    pub has_more: bool,
}

impl Query for Reactions<'_> {
    type Answer = ReactionsPage;

    fn work(&self, state: &State) -> u64 {
        state.work_to_select(&[self.post], self.kinds)
    }

    fn answer(&self, state: &State) -> ReactionsPage {
        let mut page = ReactionsPage { counts: Vec::new(), has_more: false };
        let mut bytes = 0;
        for (kind, likes) in state.reactions(self.post, self.kinds) {
            if self.after.is_some_and(|after| kind.as_str() <= after) {
                continue;
            }
            bytes += kind.len() + ITEM_BYTES;
            if bytes > ANSWER_BYTES_MAX {
                page.has_more = true;
                break;
            }
            page.counts.push((kind, likes));
        }
        page
    }
}

post_query!(Reactions<'_>, post);

/// The kinds in a [`PostBatch`] that has an item for each.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct PostBatchKinds<'a> {
    /// The kinds.
    #[serde(borrow)]
    pub kinds: Kinds<'a>,
    /// How many of the newest likes to return for each kind.
    pub newest: usize,
}

impl Query for PostBatch<'_, PostBatchKinds<'_>> {
    /// `None` for the posts beyond [`ANSWER_BYTES_MAX`].
    type Answer = Vec<Option<PostKinds>>;

    fn work(&self, state: &State) -> u64 {
        let lookups = 1 + self.among.as_ref().map_or(0, Vec::len) as u64 / LOOKUPS;
        let PostBatchKinds { kinds, newest } = self.kind;
        // While all posts have few kinds, most queries are known to be short without a lookup.
        let kinds_max = state.store.kinds_max().filter(|_| newest == 0);
        let work_max = kinds_max.map(|kinds| (kinds * self.posts.len()) as u64 * lookups);
        if let Some(work @ ..=SHORT_WORK_MAX) = work_max {
            return work;
        }
        let work_of_newest = |&post: &_| state.work_of_kinds(post, kinds, Order::Newest, newest);
        let mut work = 0;
        let mut posts = 0;
        for group in self.posts.chunks(GROUP_LEN) {
            // The rest is estimated once the query is known to be long.
            if work * lookups > SHORT_WORK_MAX {
                break;
            }
            work += match newest {
                0 => state.work_to_select(group, kinds),
                _ => group.iter().map(work_of_newest).sum(),
            };
            posts += group.len() as u64;
        }
        work * lookups * self.posts.len() as u64 / posts.max(1)
    }

    fn answer(&self, state: &State) -> Self::Answer {
        let PostBatch { ref posts, user, ref among, names_max, .. } = *self;
        let friends = among.as_ref().map(|among| state.friends(among.iter().copied()));
        let mut items = Vec::with_capacity(posts.len());
        let mut bytes = 0;
        let groups = posts.chunks(ROUND_LEN);
        let counted = groups.flat_map(|group| state.kinds_of_each(group, self.kind.kinds, user));
        'posts: for (&post, mut item) in posts.iter().zip(counted) {
            for likes in &mut item.kinds {
                let kind = Kind::stored(&likes.kind);
                if self.kind.newest > 0 {
                    likes.newest = state.newest(post, kind, None, self.kind.newest);
                }
                likes.among =
                    friends.as_ref().map(|all| state.liked_by(post, kind, all, names_max));
                bytes += bytes_of(likes);
                if bytes > ANSWER_BYTES_MAX {
                    break 'posts;
                }
            }
            items.push(Some(item));
        }
        items.resize(posts.len(), None);
        items
    }
}

fn bytes_of(item: &KindLikes) -> usize {
    let among = item.among.iter().flat_map(|(_, users)| users);
    let names = item.newest.iter().map(|(user, _)| user).chain(among);
    item.kind.len() + ITEM_BYTES + names.map(|name| name.len() + ITEM_BYTES).sum::<usize>()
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
    pub page: PageRequest,
}

impl Query for PageOfPost<'_> {
    type Answer = LikeList;

    fn work(&self, state: &State) -> u64 {
        state.work_of_kinds(self.post, self.kinds, self.page.order, self.page.limit)
    }

    fn answer(&self, state: &State) -> LikeList {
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
        state.work_to_select(&[self.post], self.kinds) + likes / TIMES
    }

    fn answer(&self, state: &State) -> Vec<u64> {
        state.history(self.post, self.kinds, &self.starts, self.end)
    }
}

post_query!(Steps<'_>, post);
