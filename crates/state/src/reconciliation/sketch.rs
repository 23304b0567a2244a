//! A sketch of some entries, from which two nodes compute the entries that only one of them has.
//!
//! 1. Each node hashes each of its entries, with its value, into a number called an [element](fn@element). A like with two
//!    different values at the two nodes gives two different elements.
//! 2. Each node adds its elements to a short list of numbers, the *symbols*, by exclusive or. Each element goes into a few
//!    symbols, and both nodes choose the same ones for it.
//! 3. One node sends its symbols, and the other node combines both lists by exclusive or. An element that both nodes have
//!    is added twice, and cancels out. So the number of symbols that are needed depends only on the size of the difference.
//! 4. That node [decodes](Sketch::decode) the rest into single elements. If the symbols were too few, the nodes try again
//!    with more.
//! 5. An element is only a hash. So each node [looks up](Lookup) which of the decoded elements are its own, and sends
//!    their entries.
//!
//! Two entries with the same element hide each other. The digests then still differ, and the next round of repair finds
//! the entries, because each round hashes with a new *salt*.
//!
//! | module | subject |
//! |---|---|
//! | `element` | the number that stands for an entry |
//! | `hashes` | the hash of an entry, from the hashes of its post and its user |
//! | `table` | the symbols |
//! | `lookup` | the entries behind the decoded elements |

use std::ops::Range;

use crate::state::State;
use crate::state::entry_ref::{EntryRef, EntryRefs};
use crate::storage::posts::Posts;
use crate::storage::slot::PostRef;
use crate::store::scan::{BLOCK_ENTRIES, Numbered, Scan};

mod element;
mod hashes;
mod table;
mod lookup;

pub use element::{element, salted};
pub use hashes::UserHashes;
pub use lookup::Lookup;

/// Some entries of a copy of a slot.
#[derive(Clone, Copy)]
struct Block<'a> {
    state: &'a State,
    posts: &'a Posts,
    entries: &'a [Numbered],
}

/// Reads the entries of a slot as they were when the reader was created. So a large slot can be read in steps.
pub struct SlotReader {
    slot: usize,
    posts: Posts,
    scan: Scan,
    /// The numbers of the floors of users that have not been read.
    user_floors: Range<u32>,
}

impl SlotReader {
    /// A reader of a slot. It copies the slot.
    #[must_use]
    pub fn new(state: &State, slot: usize) -> Self {
        Self { posts: state.store.copy(slot), ..Self::of_user_floors(state, slot) }
    }

    /// A reader of only the floors of users that are counted with a slot.
    #[must_use]
    pub fn of_user_floors(state: &State, slot: usize) -> Self {
        let user_floors = 0..state.user_floors_in(slot) as u32;
        Self { slot, posts: Posts::default(), scan: Scan::default(), user_floors }
    }
}

/// The sketch of one node. All work on it can be done in steps: first [`Self::read`], then [`Self::encode`].
pub struct Sketch {
    salt: u64,
    /// The entries, and the element of each one at the same index.
    entries: EntryRefs,
    elements: Vec<u64>,
    block: Vec<Numbered>,
    /// The size of the last attempt, in symbols.
    size: usize,
    /// The symbols of the next attempt, and how many elements have been added to them so far.
    symbols: Vec<u64>,
    added: usize,
}

impl Sketch {
    /// An empty sketch. Both nodes must use the same salt.
    #[must_use]
    pub fn new(salt: u64) -> Self {
        let (entries, elements, block, symbols) = Default::default();
        Self { salt, entries, elements, block, size: 0, symbols, added: 0 }
    }

    /// Makes room for this many entries, which is cheaper than growing.
    pub fn reserve(&mut self, entries: usize) {
        self.entries.reserve_exact(entries);
        self.elements.reserve_exact(entries);
    }

    /// Adds up to `max` further entries of a slot, and returns how many that were: 0 at the end of the slot.
    /// `state` must be the one that has created the reader and filled `users`.
    pub fn read(
        &mut self,
        reader: &mut SlotReader,
        state: &State,
        users: &mut UserHashes,
        max: usize,
    ) -> usize {
        let before = self.elements.len();
        for number in reader.user_floors.by_ref().take(max) {
            let digests = state.user_floors.read().digests_of(number, &state.keys.digest);
            self.elements.push(digests.values.low());
            self.entries.push(EntryRef::of_user_floor(number));
        }
        let SlotReader { slot, posts, scan, .. } = reader;
        // The floors of users come first, and the entries of posts only when no such floor is left.
        if self.elements.len() == before
            && scan.read(posts, max.min(BLOCK_ENTRIES), &mut self.block)
        {
            let block = Block { state, posts, entries: &self.block };
            users.hash_entries(block, &mut self.elements);
            let reference =
                |entry: &Numbered| EntryRef::new(PostRef::new(*slot, entry.post), entry.user);
            self.block.iter().for_each(|entry| self.entries.push(reference(entry)));
        }
        // So far the new numbers are plain hashes. The salt and the checksum make elements of them.
        for hash in &mut self.elements[before..] {
            *hash = element(*hash, self.salt);
        }
        self.elements.len() - before
    }

    /// The entries that were read.
    pub fn entries(&self) -> impl ExactSizeIterator<Item = EntryRef> {
        (0..self.elements.len()).map(|index| self.entries.get(index))
    }

    /// The size, in symbols, that is likely to reveal this many differences.
    #[must_use]
    pub fn size_for(differences: f64) -> usize {
        table::size_for(differences)
    }

    /// The size of the last attempt, in symbols, or 0 before the first one.
    #[must_use]
    pub const fn size(&self) -> usize {
        self.size
    }

    /// Adds up to `max` elements to the symbols for a sketch of this size. Returns whether the symbols are complete.
    /// The size must stay the same until the symbols are taken.
    pub fn encode(&mut self, size: usize, max: usize) -> bool {
        self.symbols.resize(size, 0);
        let end = self.elements.len().min(self.added.saturating_add(max));
        table::add(&self.elements[self.added..end], &mut self.symbols);
        self.added = end;
        end == self.elements.len()
    }

    /// Takes the symbols that [`Self::encode`] has completed, for the other node.
    pub fn take_symbols(&mut self) -> Vec<u64> {
        self.size = self.symbols.len();
        self.added = 0;
        std::mem::take(&mut self.symbols)
    }

    /// Combines the symbols that [`Self::encode`] has completed with the same number of symbols from the other node.
    /// Returns the sorted elements that only one node has.
    ///
    /// # Errors
    /// If the symbols were too few: the size to try next.
    pub fn decode(&mut self, theirs: &[u64]) -> Result<Vec<u64>, usize> {
        let mut symbols = self.take_symbols();
        symbols.iter_mut().zip(theirs).for_each(|(ours, theirs)| *ours ^= theirs);
        table::decode(symbols)
    }
}
