//! The checksum of a whole backup.
//!
//! This module uses `ring`, which has vector code for processors without instructions for SHA-256. `sha2` has none.

use ring::digest::{Context, SHA256};

/// The SHA-256 of the bytes so far.
pub(crate) struct Sha256(Context);

impl Default for Sha256 {
    fn default() -> Self {
        Self(Context::new(&SHA256))
    }
}

impl Sha256 {
    pub(crate) fn update(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    pub(crate) fn sum(&self) -> [u8; 32] {
        self.0.clone().finish().as_ref().try_into().expect("a SHA-256 has 32 bytes")
    }
}
