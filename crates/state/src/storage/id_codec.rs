//! Hashes and encodes ids with the keys of this process, for users and posts alike.

use crate::storage::short_id::{Prefixes, TextBuffer};
use crate::storage::table_key::TableKey;

pub(crate) struct IdCodec {
    table: TableKey,
    pub(crate) prefixes: Prefixes,
}

impl IdCodec {
    pub(crate) fn new(table: TableKey) -> Self {
        Self { table, prefixes: Prefixes::default() }
    }

    /// The hash of an id for the hash tables.
    pub(crate) fn hash(&self, id: &str) -> u64 {
        self.table.hash(id.as_bytes())
    }

    /// A hash for an id that is gone.
    pub(crate) fn hash_number(&self, number: u32) -> u64 {
        self.table.hash(&number.to_le_bytes())
    }

    /// The same hash from the encoded id.
    pub(crate) fn hash_encoded(&self, encoded: &[u8]) -> u64 {
        self.table.hash(self.prefixes.bytes(encoded, &mut TextBuffer::default()))
    }
}
