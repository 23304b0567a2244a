//! All posts that have likes of the default kind, page by page.

use crate::state::State;
use crate::storage::index::NUMBERS_MAX;
use crate::storage::short_id::TextBuffer;
use crate::storage::slot::SLOTS;

/// The bits of a cursor of [`State::scan_posts`].
pub const CURSOR_BITS: u32 = 36;

/// A cursor is the number of a slot times this, plus the number of a post in the slot.
pub const SLOT_POSTS_MAX: u64 = NUMBERS_MAX as u64 + 1;

const _: () = assert!(SLOTS as u64 * SLOT_POSTS_MAX <= 1 << CURSOR_BITS);

impl State {
    /// The next posts that have likes, and the cursor for the next call, or `None` at the end. The first cursor is 0. A
    /// post that has likes during the whole scan is returned exactly once, because posts keep their numbers. Cursors
    /// are only valid in this process: see [`Self::instance_id`]. O(`limit`): it reads as many posts, and returns those
    /// of them that have likes.
    #[must_use]
    pub fn scan_posts(&self, cursor: u64, limit: usize) -> (Vec<String>, Option<u64>) {
        let (mut found, mut read, mut buffer) = (Vec::new(), 0, TextBuffer::default());
        let mut first = (cursor % SLOT_POSTS_MAX) as u32;
        for slot in (cursor / SLOT_POSTS_MAX) as usize..SLOTS {
            let posts = &self.slots[slot].read().posts;
            for number in first..posts.numbers().end {
                if read == limit {
                    return (found, Some(slot as u64 * SLOT_POSTS_MAX + u64::from(number)));
                }
                read += 1;
                if posts.likers.of(number).count() > 0 && posts.is_default_kind(number) {
                    let (post, _) = posts.ids(number, &self.codec, &mut buffer);
                    found.push(post.as_str().to_owned());
                }
            }
            first = 0;
        }
        (found, None)
    }

    /// How many posts have likes of the default kind. O(slots).
    #[must_use]
    pub fn liked_posts_total(&self) -> u64 {
        self.slots.iter().map(|slot| slot.read().totals().liked_posts).sum()
    }
}
