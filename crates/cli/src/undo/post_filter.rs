//! Chooses the posts whose likes an undo keeps in its temporary files.

use std::hash::{BuildHasher, RandomState};

/// The size of a [`PostFilter`]. With a million posts, it lets 6% of the other posts pass too.
const FILTER_BYTES: usize = 16 << 20;

/// A set of posts with a fixed size, which may contain further posts by chance. It only saves room in the temporary files.
pub(super) struct PostFilter {
    hasher: RandomState,
    marks: Vec<bool>,
}

impl PostFilter {
    pub(super) fn new() -> Self {
        Self { hasher: RandomState::new(), marks: vec![false; FILTER_BYTES] }
    }

    pub(super) fn add(&mut self, post: &str) {
        let index = self.index(post);
        self.marks[index] = true;
    }

    pub(super) fn add_all(&mut self) {
        self.marks.fill(true);
    }

    pub(super) fn may_have(&self, post: &str) -> bool {
        self.marks[self.index(post)]
    }

    fn index(&self, post: &str) -> usize {
        self.hasher.hash_one(post) as usize % FILTER_BYTES
    }
}
