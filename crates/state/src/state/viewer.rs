//! The user whose likes a read of many posts shows.

use crate::algebra::id::UserId;
use crate::algebra::length::CausalLength;
use crate::state::State;
use crate::storage::slot::{PostRef, Slots};
use crate::store::rounds::LockedPost;

/// Reading this many links of a user takes about as long as searching for the user in the entries of one post.
const LINKS_PER_POST: usize = 8;

/// What a round of posts needs to know of a user. The default stands for no user.
///
/// A writer links a user to a post before it adds the entry, and holds the lock of the post's slot for both. So a viewer
/// is valid only for the posts that were locked when the viewer was made.
#[derive(Default)]
pub(crate) struct Viewer {
    pub(crate) floor: CausalLength,
    number: u32,
    /// The user has no entry in other slots. Most users have few entries, so most posts need not be searched.
    slots: Slots,
}

impl Viewer {
    /// The number of the user, unless the user surely has no entry in this post.
    #[inline]
    pub(crate) fn number_in<T>(&self, post: &LockedPost<'_, T>) -> Option<u32> {
        self.slots.contains(post.slot_number).then_some(self.number)
    }
}

impl State {
    /// Looks a user up for some locked posts.
    pub(crate) fn viewer<T>(&self, user: UserId<'_>, posts: &[LockedPost<'_, T>]) -> Viewer {
        let mut viewer = Viewer { floor: self.user_floor(user), ..Viewer::default() };
        if posts.iter().all(|post| post.default.is_none()) {
            return viewer;
        }
        let ids = &self.store.ids;
        let slot_of = |link| PostRef::from_link(link).slot();
        let links_max = posts.len() * LINKS_PER_POST;
        if let Some((number, slots)) =
            ids.users.find_with_links(&ids.user_key(user), links_max, slot_of)
        {
            viewer.number = number;
            viewer.slots = slots.unwrap_or(Slots::ALL);
        }
        viewer
    }
}
