//! The key of the hash tables of one node.

use std::hash::Hasher;

use siphasher::sip::SipHasher13;
use siphasher::sip128::{Hasher128, SipHasher24};

/// The key of the hash tables. It is random on each node, so that clients can't cause collisions on purpose.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct TableKey(pub(crate) [u8; 16]);

impl TableKey {
    /// A key from 16 random bytes.
    #[must_use]
    pub const fn new(bytes: [u8; 16]) -> Self {
        Self(bytes)
    }

    /// Another random number, from which the key can't be computed.
    pub(crate) fn derive(&self, purpose: &[u8]) -> u128 {
        let mut hasher = SipHasher24::new_with_key(&self.0);
        hasher.write(purpose);
        hasher.finish128().as_u128()
    }

    #[inline]
    pub(crate) fn hash(&self, bytes: &[u8]) -> u64 {
        SipHasher13::new_with_key(&self.0).hash(bytes)
    }

    /// The hash of the bytes of both parts.
    #[inline]
    pub(crate) fn hash_parts(&self, [first, second]: [&[u8]; 2]) -> u64 {
        if second.is_empty() {
            return self.hash(first);
        }
        let mut hasher = SipHasher13::new_with_key(&self.0);
        hasher.write(first);
        hasher.write(second);
        hasher.finish()
    }
}
