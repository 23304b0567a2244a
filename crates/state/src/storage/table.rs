//! [Records](super::records) that are also found by name.

use crate::storage::index::Index;
pub(crate) use crate::storage::index::NUMBERS_MAX;
use crate::storage::records::{Record, Records};
use crate::storage::short_id::ShortId;
use crate::storage::table_key::TableKey;

/// A name with its hash.
#[derive(Clone, Copy)]
pub(crate) struct Key<'a> {
    pub(crate) name: ShortId<'a>,
    pub(crate) hash: u64,
}

impl<'a> Key<'a> {
    #[inline]
    pub(crate) fn new(key: &TableKey, name: ShortId<'a>) -> Self {
        Self { name, hash: key.hash_parts(name.parts()) }
    }
}

/// Records with different names.
#[derive(Clone, Default)]
pub(crate) struct Table {
    pub(crate) records: Records,
    index: Index,
}

impl Table {
    /// The table of these records. O(records).
    pub(crate) fn of(records: Records, key: &TableKey) -> Self {
        let hashed = (0..records.end())
            .filter_map(|number| Some((key.hash(records.get(number)?.name), number)));
        let mut all = Vec::with_capacity(records.end() as usize);
        all.extend(hashed);
        Self { index: Index::of(&all), records }
    }

    /// Becomes a copy of another table, mostly in the memory that it has.
    pub(crate) fn copy_from(&mut self, Self { records, index }: &Self) {
        self.records.copy_from(records);
        self.index.clone_from(index);
    }

    /// How many records there are.
    pub(crate) const fn len(&self) -> usize {
        self.index.len()
    }

    /// Whether half of all numbers are used up. Records should stay then: a client who adds and removes one again and again would
    /// use up the rest without filling the memory.
    pub(crate) const fn is_short_of_numbers(&self) -> bool {
        self.records.end() > NUMBERS_MAX / 2
    }

    /// The record with a name, and its number. O(1).
    #[inline]
    pub(crate) fn find(&self, key: &Key<'_>) -> Option<(u32, Record<'_>)> {
        self.index.find(key.hash, |number| {
            let record = self.records.get(number)?;
            key.name.matches(record.name).then_some((number, record))
        })
    }

    /// Adds a record that [`Self::find`] has not found, and returns its number. O(1) amortised.
    pub(crate) fn insert(&mut self, table: &TableKey, key: &Key<'_>, body: &[u8]) -> u32 {
        let number = self.records.push(key.name.parts(), [body, &[]]);
        self.index.insert(key.hash, number, hasher(&self.records, table));
        number
    }

    /// Removes a record that exists. O(1) amortised.
    pub(crate) fn remove(&mut self, table: &TableKey, number: u32) {
        let hash = hasher(&self.records, table)(number);
        self.index.remove(hash, number, hasher(&self.records, table));
        self.records.remove(number);
    }

    /// Prefetches the beginning of both lists of pages, which a lookup reads whatever its hash is.
    #[inline]
    pub(crate) fn prefetch_pages(&self) {
        self.index.prefetch_pages();
        self.records.prefetch_pages();
    }

    /// Prefetches what [`Self::guess`] reads.
    pub(crate) fn prefetch_cell(&self, hash: u64) {
        self.index.prefetch_cell(hash);
    }

    /// The record that probably has this hash, without reading it. Prefetches its offset.
    pub(crate) fn guess(&self, hash: u64) -> Option<u32> {
        self.index.find(hash, Some).inspect(|&number| self.records.prefetch_offset(number))
    }
}

fn hasher(records: &Records, key: &TableKey) -> impl Fn(u32) -> u64 {
    |number| key.hash(records.get(number).expect("the index has only records that exist").name)
}
