//! The likes that come in after a [timed list](crate::indexes::timed_lists) of their post was made.

use super::{Liker, SlotLikers};

/// The most likes that a post remembers. If more come in, its list is made again.
const LIKES_MAX: usize = 4_096;

/// The likes that a post got since a moment.
#[derive(Clone, Default)]
pub(crate) struct RecentLikes {
    /// Different each time that a list of a post of this slot becomes invalid.
    pub(crate) number: u32,
    pub(crate) likes: Vec<Liker>,
}

impl SlotLikers {
    /// The recent likes of a post, if there is a list of it.
    pub(crate) fn recent_of(&self, post: u32) -> Option<&RecentLikes> {
        self.recent.get(&post)
    }

    /// Begins to remember the likes that a post gets from now on.
    pub(crate) fn remember_recent(&mut self, post: u32) -> &RecentLikes {
        self.lists_made = self.lists_made.wrapping_add(1);
        let recent = RecentLikes { number: self.lists_made, likes: Vec::new() };
        self.recent.entry(post).insert_entry(recent).into_mut()
    }

    /// The list of a post is not read any more, or is invalid.
    pub(crate) fn forget_recent(&mut self, post: u32) {
        self.recent.remove(&post);
    }

    pub(super) fn inserted(&mut self, post: u32, liker: Liker) {
        let Some(recent) = self.recent.get_mut(&post) else { return };
        if recent.likes.len() == LIKES_MAX {
            self.forget_recent(post);
        } else {
            recent.likes.push(liker);
        }
    }

    pub(super) fn removed(&mut self, post: u32, user: u32) {
        if let Some(recent) = self.recent.get_mut(&post) {
            recent.likes.retain(|&(other, _)| other != user);
        }
    }
}
