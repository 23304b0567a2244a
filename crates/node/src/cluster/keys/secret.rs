//! The cluster secret, and the keys that are derived from it.
//!
//! HKDF-SHA256 derives one key for each purpose, with the name of the cluster as salt. So two clusters that share a
//! key file by mistake still can't read each other's traffic.
//!
//! A cluster without a key file uses keys that are derived from its name alone. They keep no one out, because anyone
//! who knows the name can derive them. But all traffic takes the same code path, and authentication still detects
//! damaged packets.
//!
//! Source: H. Krawczyk and P. Eronen, "HMAC-based Extract-and-Expand Key Derivation Function (HKDF)",
//! RFC 5869.

use std::collections::BTreeSet;
use std::fmt;
use std::path::Path;

use hkdf::Hkdf;
use likewise_state::digest::DigestKey;
use sha2::{Digest as _, Sha256};

use crate::cluster::keys::key_file::{KeyFile, KeyFileError};

/// Bytes of a [`Tag`].
pub(crate) const TAG_BYTES: usize = 8;

/// A hash that identifies a cluster or a key on the wire and reveals nothing else about it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Tag(pub(crate) [u8; TAG_BYTES]);

/// The secret that the nodes of a cluster share. Its `Debug` output contains no keys.
#[derive(Clone)]
pub struct Secret {
    cluster: Tag,
    digests: DigestKey,
    settings: [u8; 32],
    anonymous: Option<[u8; 32]>,
    first: Keys,
    others: Vec<Keys>,
}

/// The keys that come from one `key` line.
#[derive(Clone)]
pub(crate) struct Keys {
    /// Identifies the line on the wire.
    pub(crate) tag: Tag,
    /// Encrypts gossip packets.
    pub(crate) gossip: [u8; 32],
    /// The pre-shared key of links.
    pub(crate) streams: [u8; 32],
}

impl Secret {
    /// Reads the secret of this cluster from a key file. Logs a warning if users other than the owner can read the
    /// file.
    ///
    /// # Errors
    /// If the file can't be read or is not a valid key file.
    pub fn from_file(cluster_name: &str, path: &Path) -> Result<Self, KeyFileError> {
        Ok(Self::from_keys(cluster_name, &KeyFile::read(path)?))
    }

    /// The secret of a key file with a `key` line for each of these hexadecimal digits, which is repeated to fill the line.
    #[cfg(test)]
    pub(crate) fn for_tests(cluster_name: &str, digits: &[&str]) -> Self {
        let keys: String =
            digits.iter().map(|digit| format!("key {}\n", digit.repeat(64))).collect();
        let text = format!("{keys}digests {}\n", "d".repeat(64));
        Self::from_keys(cluster_name, &KeyFile::parse(Path::new("FILE"), &text).unwrap())
    }

    pub(crate) fn from_keys(cluster_name: &str, file: &KeyFile) -> Self {
        let digests = derive(cluster_name, &file.digests, b"likewise digests");
        let settings = derive(cluster_name, &file.digests, b"likewise settings");
        let anonymous = derive(cluster_name, &file.digests, b"likewise anonymous visitors");
        Self {
            cluster: cluster_tag(cluster_name),
            digests: DigestKey::new(digests),
            settings,
            anonymous: Some(anonymous),
            first: Keys::new(cluster_name, &file.first),
            others: file.others.iter().map(|key| Keys::new(cluster_name, key)).collect(),
        }
    }

    /// The keys of a cluster without a secret. Anyone who knows its name can derive them.
    #[must_use]
    pub fn none(cluster_name: &str) -> Self {
        Self {
            cluster: cluster_tag(cluster_name),
            digests: DigestKey::of_cluster(cluster_name),
            settings: [0; 32],
            anonymous: None,
            first: Keys::new(cluster_name, b"no secret"),
            others: Vec::new(),
        }
    }

    /// Whether there is a secret, so that the keys protect the cluster.
    #[must_use]
    pub fn is_secret(&self) -> bool {
        // Only a key file gives this key.
        self.anonymous.is_some()
    }

    /// The key of state digests, which also assigns posts to slots. It does not change when the other keys are rotated.
    #[must_use]
    pub fn digest_key(&self) -> DigestKey {
        self.digests
    }

    /// The key that signs the tokens of anonymous visitors; `None` without a secret. It does not change when the other
    /// keys are rotated, because the visitors would lose their ids.
    #[must_use]
    pub const fn anonymous_key(&self) -> Option<&[u8; 32]> {
        self.anonymous.as_ref()
    }

    /// A keyed digest of a set, with which peers compare a setting. The order of the items and repeated items don't matter.
    pub fn digest_of(&self, items: impl IntoIterator<Item: AsRef<[u8]>>) -> u64 {
        let hashes: BTreeSet<_> = items.into_iter().map(Sha256::digest).collect();
        let hashes: Vec<u8> = hashes.into_iter().flatten().collect();
        let (digest, _) = Hkdf::<Sha256>::extract(Some(&self.settings), &hashes);
        u64::from_le_bytes(*digest.first_chunk().expect("it has 32 bytes"))
    }

    /// A digest of the `key` lines, and of which line is the first.
    #[must_use]
    pub fn digest_of_keys(&self) -> u64 {
        let all = std::iter::once(&self.first).chain(&self.others);
        self.digest_of(all.map(|keys| [self.first.tag.0, keys.tag.0].concat()))
    }

    /// Identifies the cluster on the wire.
    pub(crate) fn cluster(&self) -> Tag {
        self.cluster
    }

    /// The keys that this node encrypts packets and opens links with.
    pub(crate) fn first(&self) -> &Keys {
        &self.first
    }

    /// The keys with this tag, if this node has them.
    pub(crate) fn keys(&self, tag: Tag) -> Option<&Keys> {
        std::iter::once(&self.first).chain(&self.others).find(|keys| keys.tag == tag)
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Secret")
            .field("keys", &(1 + self.others.len()))
            .field("is_secret", &self.is_secret())
            .finish_non_exhaustive()
    }
}

impl Keys {
    fn new(cluster_name: &str, key: &[u8]) -> Self {
        Self {
            tag: Tag(derive(cluster_name, key, b"likewise key tag")),
            gossip: derive(cluster_name, key, b"likewise gossip"),
            streams: derive(cluster_name, key, b"likewise streams"),
        }
    }
}

fn derive<const N: usize>(cluster_name: &str, key: &[u8], purpose: &[u8]) -> [u8; N] {
    let mut derived = [0; N];
    Hkdf::<Sha256>::new(Some(cluster_name.as_bytes()), key)
        .expand(purpose, &mut derived)
        .expect("HKDF-SHA256 derives up to 8,160 bytes");
    derived
}

fn cluster_tag(cluster_name: &str) -> Tag {
    let hash = Sha256::new().chain_update(b"likewise cluster\0").chain_update(cluster_name);
    Tag(*hash.finalize().first_chunk().expect("it has 32 bytes"))
}
