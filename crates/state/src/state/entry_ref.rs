//! A reference to an entry of this node in twelve bytes, without its text.
//!
//! No number of a post or a user is used twice, so a reference is valid as long as the process runs. If a deletion has removed
//! its entry, it is skipped. It means nothing to other nodes. Outboxes store references and read the value when they send.
//! So a like that changes twice in an outbox is sent once.

use crate::state::erasure::USER_FLOORS_SLOT;
use crate::storage::slot::PostRef;
use crate::store::KIND_FLOOR;

/// The post in references to floors of users, whose own number is in place of the user's.
const USER_FLOORS: PostRef = PostRef::new(USER_FLOORS_SLOT, u32::MAX);

/// No user has this number.
const DISPLACED: u32 = KIND_FLOOR - 1;

/// A reference to an entry of a [`State`](super::State).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct EntryRef {
    pub(super) post: PostRef,
    pub(super) user: u32,
}

impl EntryRef {
    pub(crate) const fn new(post: PostRef, user: u32) -> Self {
        Self { post, user }
    }

    /// A reference to the floor of a user.
    pub(crate) const fn of_user_floor(number: u32) -> Self {
        Self::new(USER_FLOORS, number)
    }

    /// What stands for the entry of a choice that another one has displaced. It refers to nothing.
    pub(super) const fn displaced(post: PostRef) -> Self {
        Self::new(post, DISPLACED)
    }

    /// Whether the change is the unlike of a [choice](crate::algebra::exclusive) that the next change displaces.
    #[must_use]
    pub const fn is_displaced(self) -> bool {
        self.user == DISPLACED
    }

    /// Whether it is the floor of a user.
    #[must_use]
    pub fn is_of_user_floor(self) -> bool {
        self.post == USER_FLOORS
    }

    /// The slot of the entry.
    #[must_use]
    pub const fn slot(self) -> usize {
        self.post.slot()
    }
}

/// A list of references that names a post only once for neighboring entries. An entry of a huge post takes four bytes.
#[derive(Default)]
pub(crate) struct EntryRefs {
    users: Vec<u32>,
    /// Each post, after the index of its first entry.
    posts: Vec<(u32, PostRef)>,
}

impl EntryRefs {
    pub(crate) fn reserve_exact(&mut self, entries: usize) {
        self.users.reserve_exact(entries);
    }

    #[inline]
    pub(crate) fn push(&mut self, entry: EntryRef) {
        if self.posts.last().is_none_or(|&(_, post)| post != entry.post) {
            self.posts.push((self.users.len() as u32, entry.post));
        }
        self.users.push(entry.user);
    }

    /// Keeps only the first `len` entries, and frees the memory of the others.
    pub(crate) fn shrink_to(&mut self, len: usize) {
        self.users.truncate(len);
        self.users.shrink_to_fit();
        self.posts.truncate(self.posts.partition_point(|&(first, _)| (first as usize) < len));
    }

    /// O(log posts).
    pub(crate) fn get(&self, index: usize) -> EntryRef {
        let posts_so_far = self.posts.partition_point(|&(first, _)| first as usize <= index);
        EntryRef::new(self.posts[posts_so_far - 1].1, self.users[index])
    }
}
