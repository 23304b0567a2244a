//! Reads an image of which some parts are lost.
//!
//! Reading entries takes no lookup by id, so it needs neither the keys nor the posts of users. An entry needs its slot,
//! the part with its user, and the prefixes if one of its ids has one.

use parking_lot::Mutex;

use super::{ImageLoader, Target};
use crate::algebra::entry::Entry;
use crate::encoding::codec::Format;
use crate::state::State;
use crate::storage::short_id::TextBuffer;

impl State {
    /// Merges every entry that these parts of an image hold completely. Call [`Self::settle`] afterwards.
    pub fn salvage_image(&self, parts: &[&[u8]], format: Format) {
        let image = Self::new(self.keys);
        let target = Target { state: &image, other: None };
        let loader = ImageLoader { target, found: Mutex::default() };
        for part in parts {
            // An invalid part is like a lost part: the loader stores a slot or users only after it has read all of them.
            let _ = loader.load(part);
        }
        self.merge_deltas(&[loader.found.into_inner().user_floors]);
        let mut buffer = TextBuffer::default();
        for slot in &image.slots {
            let posts = std::mem::take(&mut slot.write().posts);
            for number in posts.numbers().filter(|&number| posts.has_id(number, &image.codec)) {
                let (post, kind) = posts.ids(number, &image.codec, &mut buffer);
                let entries = posts.likers.of(number).entries().into_iter();
                for (user, value) in entries.filter(|&(user, _)| image.users.has_id(user)) {
                    image.users.with_text(user, |user| {
                        self.merge_entry(
                            Entry::stored(post, kind, user),
                            format.read_value(value),
                            |_, _, _| {},
                        );
                    });
                }
            }
        }
    }
}
