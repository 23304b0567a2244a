//! The users who like a post, page by page, sorted by the bytes of their ids.
//!
//! All nodes have this order, and later likes don't change it. So a client can read each page at another node.

use std::collections::BinaryHeap;
use std::ops::Range;

use roaring::RoaringBitmap;

use crate::algebra::id::{Kind, PostId};
use crate::encoding::digest::Digest;
use crate::indexes::sorted_users::LONG_LIST_MIN;
use crate::state::State;
use crate::storage::interner::UserIndex;
use crate::storage::interner::listed::OpenList;

/// The users who liked a post at one moment. It takes up to four bytes per user, and a bit if they have numbers in a
/// row.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Listing {
    /// The digest of all entries of the post at that moment.
    pub digest: Digest,
    /// The slot and the number of the post. `None` if it never had a like.
    pub(crate) post: Option<(usize, u32)>,
    pub(crate) users: RoaringBitmap,
    pub(crate) open: OpenList,
}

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
        let open = self.users.open_list();
        let (key, slot) = self.key(post, kind);
        let posts = self.slots[slot].read();
        let floors = self.digest_of_floors(&posts, &key, post);
        let Some(number) = posts.find(&key, &self.codec) else {
            return Listing { digest: floors, ..Listing::default() };
        };
        let likers = posts.posts.likers.of(number);
        let digest = self.digest_of(likers, post, kind) + floors;
        Listing { digest, post: Some((slot, number)), users: likers.users(), open }
    }

    /// The first `limit` users of a listing after `after`, sorted by the bytes of their ids. O(users) for up to 1,000
    /// of them. The first page of a longer listing sorts it, which takes a second for a million users, and the other
    /// pages take O(`limit`).
    #[must_use]
    pub fn page(&self, listing: &Listing, after: Option<&str>, limit: usize) -> Vec<String> {
        match listing.post {
            Some(post) if listing.len() >= LONG_LIST_MIN => {
                self.sorted_users.page(&self.users, post, &listing.users, after, limit)
            }
            _ => self.first_users(&listing.users, after, limit),
        }
    }

    /// The first `limit` users after `after` who like a post now, sorted by the bytes of their ids.
    #[must_use]
    pub fn likers(
        &self,
        post: PostId<'_>,
        kind: Kind<'_>,
        after: Option<&str>,
        limit: usize,
    ) -> Vec<String> {
        self.page(&self.listing(post, kind), after, limit)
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
            let _ = self.users.with_listed(UserIndex(user), &mut visit);
        }
    }

    /// Up to `limit` users of a listing, and the cursor for the next call, or `None` at the end. A user who is in all
    /// listings of a scan is returned exactly once. Cursors are only valid in this process: see [`Self::instance_id`].
    /// O(`limit`).
    #[must_use]
    pub fn scan(&self, listing: &Listing, cursor: u32, limit: usize) -> (Vec<String>, Option<u32>) {
        let mut rest = listing.users.range(cursor..);
        let mut users: Vec<UserIndex> = rest.by_ref().take(limit).map(UserIndex).collect();
        let mut ids = Vec::with_capacity(users.len());
        self.users.with_texts(&mut users, |id| ids.push(id.to_owned()));
        (ids, rest.next())
    }

    /// A number that differs from process to process.
    #[must_use]
    pub const fn instance_id(&self) -> u64 {
        self.keys.instance
    }

    fn first_users(&self, users: &RoaringBitmap, after: Option<&str>, limit: usize) -> Vec<String> {
        let mut users: Vec<UserIndex> = users.iter().map(UserIndex).collect();
        let mut first: BinaryHeap<String> = BinaryHeap::new();
        self.users.with_texts(&mut users, |user| {
            let is_full = first.len() == limit;
            let is_beyond = is_full && first.peek().is_none_or(|last| user >= last.as_str());
            if after.is_some_and(|after| user <= after) || is_beyond {
                return;
            }
            if is_full {
                first.pop();
            }
            first.push(user.to_owned());
        });
        first.into_sorted_vec()
    }
}
