//! The entries that a floor has *cut* off a post, which means taken out of the post's record.
//!
//! The post loses all these entries at once. Their users still have links to the post, and a sweep removes the links
//! one by one.

use std::ops::ControlFlow;

use crate::algebra::floor::Floors;
use crate::algebra::length::CausalLength;
use crate::algebra::value::Value;
use crate::storage::gaps::UserEntry;
use crate::storage::likers::Taken;
use crate::storage::slot::PostRef;
use crate::store::Store;

/// The entries that one kind of a post had before a floor was raised.
pub(crate) struct Cut {
    pub(super) post: PostRef,
    pub(crate) floor: CausalLength,
    pub(super) taken: Taken,
}

impl Cut {
    /// Whether an entry with this length stays in its post.
    pub(super) fn keeps(floor: CausalLength, length: CausalLength) -> bool {
        Floors { post: floor, ..Floors::default() }.keeps(length)
    }

    /// The entries that were cut although their length is above the floor: those of reopened users.
    pub(crate) fn above_floor(&self) -> Vec<UserEntry> {
        self.taken.likers().changed_above(self.floor, |length| !Self::keeps(self.floor, length))
    }

    pub(crate) fn len(&self) -> u64 {
        self.taken.likers().entries_len()
    }

    /// Unlinks up to `max` users from `first` on, and calls `on_unused` for those who have no links then. Returns the next
    /// user, or `None` at the end.
    pub(crate) fn unlink(
        &self,
        store: &Store,
        first: u32,
        mut max: usize,
        mut on_unused: impl FnMut(u32),
    ) -> Option<u32> {
        let unlinked = self.taken.likers().try_for_each(first, |user, value| {
            let Some(left) = max.checked_sub(1) else { return ControlFlow::Break(user) };
            max = left;
            if !Self::keeps(self.floor, value.length()) {
                let (named, is_unused) = store.ids.users.unlink(user, self.post.to_link());
                if named.has_many {
                    self.note(store, user, value);
                }
                if is_unused {
                    on_unused(user);
                }
            }
            ControlFlow::Continue(())
        });
        unlinked.break_value()
    }

    /// Takes the like of one user out of the user's order now, because it is about to be read.
    pub(crate) fn note_ahead(&self, store: &Store, user: u32) {
        if let Some(value) = self.taken.likers().get(user) {
            self.note(store, user, value);
        }
    }

    fn note(&self, store: &Store, user: u32, value: Value) {
        let is_same = |now: Value| now.liked() && now.at() == value.at();
        let slot = store.slots[self.post.slot()].read();
        // The user may have liked the post again within the same second.
        if value.liked() && !slot.posts.likers(self.post.number).get(user).is_some_and(is_same) {
            store.liked_posts.note_all(user.into(), (value.at(), self.post), false);
        }
    }
}
