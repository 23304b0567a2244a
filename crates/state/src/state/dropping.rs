//! Drops the posts of a slot that other nodes hold now. Unlike a deletion it leaves nothing behind, not even a floor.
//!
//! Each step drops whole posts, and only while the slot has the digest that the caller knows. So an entry that arrives
//! meanwhile stays. The floors of users belong to no slot, and stay too.

use crate::encoding::digest::Digest;
use crate::state::State;
use crate::storage::posts::Name;
use crate::storage::slot::{PostRef, Slots};

/// What is left of a slot that is being dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Remainder {
    /// The slot.
    pub slot: usize,
    digest: Digest,
    /// The number of the next post.
    next: u32,
}

impl Remainder {
    /// All of a slot whose posts have this [digest](State::posts_digest).
    #[must_use]
    pub const fn all(slot: usize, digest: Digest) -> Self {
        Self { slot, digest, next: 0 }
    }
}

impl State {
    /// The slots that have had entries since they were last dropped.
    #[must_use]
    pub fn occupied(&self) -> Slots {
        self.store.occupied.get()
    }

    /// The digest of a slot without the floors of users. O(1).
    #[must_use]
    pub fn posts_digest(&self, slot: usize) -> Digest {
        self.store.slots[slot].read().digests.values
    }

    /// Drops about this many entries, and returns what is left. `None` if nothing is, or if the slot has changed.
    pub fn drop_step(&self, remainder: Remainder, entries: usize) -> Option<Remainder> {
        let (Remainder { slot, digest, mut next }, ids) = (remainder, &self.store.ids);
        let mut writer = self.store.write(slot);
        if writer.digests().values != digest {
            return None;
        }
        let (mut left, mut cuts, mut buffer) = (entries, Vec::new(), Vec::new());
        while left > 0 && next < writer.posts().end() {
            let default = next;
            (next, left) = (next + 1, left - 1);
            if !matches!(writer.posts().get(default), Some((Name::Post(..), _))) {
                continue;
            }
            for number in Vec::from_iter(writer.posts().other_kinds(default).chain([default])) {
                let Some((post, kind)) = writer.posts().ids(ids, number, &mut buffer) else {
                    continue;
                };
                left = left.saturating_sub(writer.posts().likers(number).entries_len() as usize);
                let target = writer.target(post, kind, [Some(default), Some(number)]);
                cuts.extend(writer.empty(post, &target));
                self.remove_post(&mut writer, PostRef::new(slot, number));
            }
        }
        self.sweep_tasks.add_deletion(cuts, std::iter::empty());
        let is_done = next == writer.posts().end();
        if is_done {
            self.store.occupied.remove(slot);
        }
        let digest = writer.digests().values;
        drop(writer);
        self.unlink_cuts(2 * entries);
        (!is_done).then_some(Remainder { slot, digest, next })
    }
}
