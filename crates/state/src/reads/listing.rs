//! The users who like a post as a set: all of them, those of several posts, or those among some friends.

use std::cmp::Reverse;
use std::ops::Range;

use roaring::RoaringBitmap;
use serde::{Deserialize, Serialize};

use crate::algebra::id::{Kind, PostId, UserId};
use crate::encoding::digest::Digest;
use crate::state::State;
use crate::storage::listed::OpenList;
use crate::storage::slot::PostRef;

/// The users who liked a post at one moment. It takes up to four bytes per user, and a bit if they have numbers in a
/// row.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Listing {
    /// The digest of all entries of the post at that moment.
    pub digest: Digest,
    /// The post, if the users are those of one.
    pub(crate) post: Option<PostRef>,
    pub(crate) users: RoaringBitmap,
    pub(crate) open: OpenList,
}

/// How to combine the users who like some posts. Nodes send it to each other, so add variants only at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Combination {
    /// Those who like all posts.
    Intersection,
    /// Those who like any post.
    Union,
    /// Those who like the first post, and none of the others.
    Difference,
}

/// Some users, looked up once for many posts.
pub struct Friends(RoaringBitmap);

impl Listing {
    /// The number of users.
    #[must_use]
    pub fn len(&self) -> usize {
        self.users.len() as usize
    }

    /// Whether there are no users.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.users.is_empty()
    }
}

impl State {
    /// The users who like a post now. O(likes of the post), at less than a nanosecond each.
    #[must_use]
    pub fn listing(&self, post: PostId<'_>, kind: Kind<'_>) -> Listing {
        self.erase_ahead(post, kind);
        let open = self.store.ids.lists.open();
        self.store.read(post, kind, |found, posts| Listing {
            digest: self.digest_of(post, kind.into(), found, posts),
            post: found.number.map(|number| PostRef::new(self.slot(post), number)),
            users: found.likers.users(),
            open,
        })
    }

    /// Combines the users who like some posts. The posts are read one after the other, so likes that are written
    /// meanwhile may be missing. O(likes of the posts), at less than a nanosecond each.
    #[must_use]
    pub fn combined<'a>(
        &self,
        mut posts: impl Iterator<Item = PostId<'a>>,
        kind: Kind<'_>,
        combination: Combination,
    ) -> Listing {
        let open = self.store.ids.lists.open();
        let users_of = |post| self.store.read(post, kind, |found, _| found.likers.users());
        let mut users = posts.next().map_or_else(RoaringBitmap::new, users_of);
        for post in posts {
            if users.is_empty() && combination != Combination::Union {
                break;
            }
            let others = users_of(post);
            match combination {
                Combination::Intersection => users &= others,
                Combination::Union => users |= others,
                Combination::Difference => users -= others,
            }
        }
        Listing { digest: Digest::default(), post: None, users, open }
    }

    /// Calls `visit` for the users in a range of a listing, in unspecified order.
    pub fn for_each_user(
        &self,
        listing: &Listing,
        range: Range<usize>,
        mut visit: impl FnMut(&str),
    ) {
        let Some(first) = listing.users.select(range.start as u32) else { return };
        for user in listing.users.range(first..).take(range.len()) {
            self.store.ids.with_text(user, &mut visit);
        }
    }

    /// Up to `limit` users of a listing, and the cursor for the next call, or `None` at the end. A user who is in all
    /// listings of a scan is returned exactly once. Cursors are only valid in this process: see [`Self::instance_id`].
    /// O(`limit`).
    #[must_use]
    pub fn scan(&self, listing: &Listing, cursor: u32, limit: usize) -> (Vec<String>, Option<u32>) {
        let mut rest = listing.users.range(cursor..);
        let id = |user| self.store.ids.with_text(user, str::to_owned);
        (rest.by_ref().take(limit).filter_map(id).collect(), rest.next())
    }

    /// Looks up some users. O(users).
    #[must_use]
    pub fn friends<'a>(&self, users: impl Iterator<Item = UserId<'a>>) -> Friends {
        Friends(users.filter_map(|user| Some(self.store.ids.find_user(user)?.number)).collect())
    }

    /// How many of these users like a post, and the names of up to `names_max` of them, in the order of
    /// [`Self::newest`]. O(friends), or O(likes of the post) if it has fewer.
    #[must_use]
    pub fn liked_by(
        &self,
        post: PostId<'_>,
        kind: Kind<'_>,
        friends: &Friends,
        names_max: usize,
    ) -> (u64, Vec<String>) {
        let mut likers = self.store.read(post, kind, |found, _| found.likers.among(&friends.0));
        let likes = likers.len() as u64;
        likers.sort_by_key(|&(at, _)| Reverse(at));
        // Which of the users with the last time are named depends on their ids.
        let last = likers.get(names_max.saturating_sub(1)).map(|&(at, _)| at);
        likers.retain(|&(at, _)| Some(at) >= last);
        // Thousands can have the same time, so only the ids that are among the first so far are copied.
        let mut users: Vec<(_, String)> = Vec::new();
        for (at, user) in likers {
            self.store.ids.with_text(user, |name| {
                let is_before =
                    |(time, other): &(_, String)| (*time, other.as_str()) < (Reverse(at), name);
                if users.len() < names_max || !users.last().is_none_or(is_before) {
                    users.insert(users.partition_point(is_before), (Reverse(at), name.to_owned()));
                    users.truncate(names_max);
                }
            });
        }
        (likes, users.into_iter().map(|(_, user)| user).collect())
    }
}
