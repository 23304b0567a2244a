//! The entries of a post that has too many for a [list](super::gaps).
//!
//! The entries are divided by user into [sections](super::section), which copies of the post share. A writer copies a section
//! only if a reader still has it. So a reader can copy millions of likes in microseconds, release the lock of the slot, and then
//! take its time. The reader sees the post as it was at the moment of the copy.

use std::sync::Arc;

use crate::algebra::value::Value;
use crate::storage::gaps::UserEntry;
use crate::storage::section::Section;

/// A section with more entries is split in half. Splitting, decoding or sorting so many entries takes about a millisecond.
const SECTION_ENTRIES_MAX: usize = 32_768;

/// Entries by user.
#[derive(Clone)]
pub(crate) struct Large {
    /// The section of the lowest users. Most posts have no other.
    first: Arc<Section>,
    /// The other sections in order, each after the lowest user that belongs into it.
    later: Vec<(u32, Arc<Section>)>,
    pub(super) likes: u64,
    pub(super) entries: u64,
}

impl Large {
    /// The entries must be sorted. O(entries).
    pub(super) fn of(entries: impl Iterator<Item = UserEntry>) -> Self {
        // Full sections would all be split by their next likes.
        let len = SECTION_ENTRIES_MAX * 3 / 4;
        let mut entries = entries.peekable();
        let first = Section::of(entries.by_ref().take(len));
        let mut large = Self {
            likes: first.likes,
            entries: first.entries,
            first: Arc::new(first),
            later: Vec::new(),
        };
        while let Some(&(lowest, _)) = entries.peek() {
            let section = Section::of(entries.by_ref().take(len));
            large.likes += section.likes;
            large.entries += section.entries;
            large.later.push((lowest, Arc::new(section)));
        }
        large
    }

    /// Whether the post has more than one section.
    pub(super) const fn is_divided(&self) -> bool {
        !self.later.is_empty()
    }

    /// The section that a user belongs into.
    #[inline]
    pub(super) fn section_of(&self, user: u32) -> &Section {
        match self.index_of(user) {
            0 => &self.first,
            index => &self.later[index - 1].1,
        }
    }

    /// All sections, in the order of their users.
    pub(super) fn sections(&self) -> impl Iterator<Item = &Section> {
        std::iter::once(&*self.first).chain(self.later.iter().map(|(_, section)| &**section))
    }

    /// The entries from the user `first` on, in order.
    pub(super) fn entries_from(&self, first: u32) -> impl Iterator<Item = UserEntry> {
        self.sections()
            .skip(self.index_of(first))
            .flat_map(move |section| section.entries_from(first))
    }

    /// Adds, replaces or removes the entry of a user. O(log n), unless the section must be copied or split.
    pub(super) fn set(&mut self, user: u32, value: Option<Value>) {
        let index = self.index_of(user);
        let shared = if index == 0 { &mut self.first } else { &mut self.later[index - 1].1 };
        let section = Arc::make_mut(shared);
        self.likes -= section.likes;
        self.entries -= section.entries;
        section.set(user, value);
        self.likes += section.likes;
        self.entries += section.entries;
        if section.entries > SECTION_ENTRIES_MAX as u64 {
            let upper = split_off_upper_half(section);
            self.later.insert(index, upper);
        }
    }

    /// The position of a user's section in [`Self::sections`].
    #[inline]
    fn index_of(&self, user: u32) -> usize {
        self.later.partition_point(|&(lowest, _)| lowest <= user)
    }
}

/// Returns the upper half of a section, after its lowest user.
#[cold]
fn split_off_upper_half(section: &mut Section) -> (u32, Arc<Section>) {
    let whole = std::mem::take(section);
    let mut entries = whole.entries_from(0).peekable();
    *section = Section::of(entries.by_ref().take(SECTION_ENTRIES_MAX / 2));
    let &(lowest, _) = entries.peek().expect("the section was more than full");
    (lowest, Arc::new(Section::of(entries)))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;
    use crate::algebra::length::CausalLength;
    use crate::algebra::value::Time;
    use crate::reconciliation::sketch::salted;

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(4))]

        #[test]
        fn each_copy_keeps_the_entries_of_its_moment(seed: u64, users in 150_000..2_000_000u64) {
            let mut large = Large::of(std::iter::empty());
            let mut model = BTreeMap::new();
            let mut copies = Vec::new();
            for step in 1..=200_000 {
                let random = salted(step, seed);
                let user = (random % users) as u32;
                // A fifth of the steps erases the user, and two fifths unlike.
                let length = CausalLength::new((random >> 32) % 5).filter(|it| it.value() > 0);
                let value = length.map(|length| Value::new(length, Time::new(step as u32)));
                let before = match value {
                    Some(value) => model.insert(user, value),
                    None => model.remove(&user),
                };
                prop_assert_eq!(large.section_of(user).get(user), before);
                large.set(user, value);
                if step % 40_000 == 0 {
                    copies.push((large.clone(), model.clone(), user));
                }
            }
            prop_assert!(large.sections().count() > 2);
            copies.push((Large::of(large.entries_from(0)), model, 0));
            for (copy, mut model, first) in copies {
                prop_assert_eq!(copy.entries, model.len() as u64);
                prop_assert_eq!(copy.likes, model.values().filter(|it| it.liked()).count() as u64);
                prop_assert!(copy.entries_from(0).eq(model.clone()));
                prop_assert!(copy.entries_from(first).eq(model.split_off(&first)));
            }
        }
    }

    #[test]
    fn a_like_copies_only_its_own_section() {
        let liked = Value::from(CausalLength::LIKED_ONCE);
        let mut large = Large::of((0..200_000).map(|user| (2 * user, liked)));
        let copy = large.clone();
        large.set(100_001, Some(liked));
        let pairs = large.sections().zip(copy.sections());
        assert_eq!(pairs.filter(|&(one, other)| !std::ptr::eq(one, other)).count(), 1);
    }
}
