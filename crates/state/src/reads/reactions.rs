//! The kinds of reactions to a post.

use crate::algebra::id::{Kind, Like, PostId};
use crate::algebra::length::CausalLength;
use crate::state::State;

impl State {
    /// The kinds of reactions to a post, by name, with their counts. O(kinds of the post).
    #[must_use]
    pub fn reactions(&self, post: PostId<'_>) -> Vec<(String, u64)> {
        let (key, number) = self.key(post, Kind::LIKE);
        let mut kinds = self.slots[number].read().kinds(&key, &self.codec);
        kinds.retain(|&(_, count)| count > 0);
        kinds.sort_unstable();
        kinds
    }

    /// How many kinds the user has used on the post, if the kind of this like is new to the post. O(1) if it is not,
    /// else O(kinds of the post).
    ///
    /// Unliked kinds count, because they stay in memory. Clearing a user removes the trace of who used a kind, so all
    /// kinds without entries count for a user who was cleared.
    #[must_use]
    pub fn kinds_before(&self, like: Like<'_>) -> Option<usize> {
        let user = self.users.find(&self.users.key(like.user.as_str()));
        let was_cleared = self.user_floor(like.user) != CausalLength::UNTOUCHED;
        let (key, number) = self.key(like.post, like.kind);
        let (all_kinds, _) = self.key(like.post, Kind::LIKE);
        let slot = self.slots[number].read();
        if slot.find(&key, &self.codec).is_some() {
            return None;
        }
        let kinds = slot.covered_by(&all_kinds, &self.codec).into_iter();
        let used = kinds.map(|kind| slot.posts.likers.of(kind)).filter(|likers| {
            user.is_some_and(|user| likers.entry(user).is_some())
                || (was_cleared && likers.count() == 0 && likers.entries_len() == 0)
        });
        Some(used.count())
    }

    /// The kinds of reactions that a post ever had, by name. O(kinds of the post).
    #[must_use]
    pub fn kinds(&self, post: PostId<'_>) -> Vec<String> {
        let (key, number) = self.key(post, Kind::LIKE);
        let kinds = self.slots[number].read().kinds(&key, &self.codec);
        // Floors have kinds of their own.
        kinds.into_iter().map(|(kind, _)| kind).filter(|kind| Kind::new(kind).is_ok()).collect()
    }
}
