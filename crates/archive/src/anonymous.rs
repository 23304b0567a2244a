//! Tells the operator that likes of anonymous visitors need a secret, which no backup contains.

use likewise_access::anonymous::USER_PREFIX;
use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use memchr::memmem;

/// What to tell the operator.
pub const REMINDER: &str = "the backup has likes of anonymous visitors, but not the secret behind their tokens; \
    nodes that it is restored into need that secret too, or those visitors can't remove their likes and are counted \
    again; it is in the file of --anonymous-secret-file, or else in the cluster key file, or on a single node in \
    anonymous.key in the data folder";

/// Whether any entry so far was that of an anonymous visitor.
#[derive(Clone, Copy, Default)]
pub struct Anonymous(pub bool);

impl Anonymous {
    /// Looks at one entry.
    pub fn look_at(&mut self, entry: Entry<'_>) {
        self.0 |= entry.like().is_some_and(|like| like.user.as_str().starts_with(USER_PREFIX));
    }

    /// Looks at the entries of a block.
    pub fn look_into(&mut self, block: &Delta) {
        // Searching the bytes is much faster than decoding the entries.
        if !self.0 && memmem::find(block.as_bytes(), USER_PREFIX.as_bytes()).is_some() {
            block.entries().for_each(|(entry, _)| self.look_at(entry));
        }
    }
}
