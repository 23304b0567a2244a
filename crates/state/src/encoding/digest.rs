//! A hash of a set of entries that is updated in constant time, in any order of changes.
//!
//! The digest of a set is the wrapping sum of a keyed 128-bit hash of each entry. A changed entry costs one subtraction
//! and one addition, and replicas compare digests instead of data. The key is a secret of the cluster: a client
//! that chooses ids could forge a sum of unkeyed hashes (generalised birthday attack). For the same reason a raw
//! digest never leaves the cluster. Clients see [`Digest::tag`].
//!
//! Sources: D. Clarke and others, "Incremental multiset hash functions and their application to memory
//! integrity checking", ASIACRYPT 2003; J.-P. Aumasson and D. Bernstein, "SipHash", INDOCRYPT 2012.

use std::hash::Hasher;
use std::ops::{Add, AddAssign, Sub, SubAssign};

use siphasher::sip::SipHasher13;
use siphasher::sip128::{Hasher128, SipHasher24};

use crate::algebra::id::{Kind, PostId};
use crate::algebra::length::CausalLength;
use crate::algebra::value::{Time, Value};
use crate::encoding::hex;

/// The digest of a set of entries. The digest of the empty set is 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Digest(u128);

/// The secret key of a cluster's digests. Digests under different keys can't be compared.
#[derive(Clone, Copy)]
pub struct DigestKey([u8; 16]);

impl DigestKey {
    /// A key from 16 bytes, which should be secret and must be the same on all nodes of a cluster.
    #[must_use]
    pub const fn new(bytes: [u8; 16]) -> Self {
        Self(bytes)
    }

    /// The key of a cluster without a secret, derived from its name. Anyone who knows the name can compute it.
    #[must_use]
    pub fn of_cluster(name: &str) -> Self {
        let mut hasher = SipHasher24::new_with_key(b"likewise digests");
        hasher.write(name.as_bytes());
        Self(hasher.finish128().as_u128().to_le_bytes())
    }

    /// Differs for different keys, and reveals nothing else about them.
    pub(crate) fn fingerprint(&self) -> u64 {
        let mut hasher = SipHasher24::new_with_key(&self.0);
        hasher.write(b"fingerprint\0");
        hasher.finish128().h1
    }

    /// A keyed hash of some texts, which is unrelated to digests and to the hashes for another purpose.
    pub(crate) fn hash<const N: usize>(&self, purpose: &[u8], texts: [&str; N]) -> u128 {
        // No UTF-8 has this byte. The hash of an entry begins with two lengths, which never look like a purpose.
        const END: u8 = 0xff;
        let mut hasher = SipHasher24::new_with_key(&self.0);
        hasher.write_u8(END);
        hasher.write(purpose);
        for text in texts {
            hasher.write_u8(END);
            hasher.write(text.as_bytes());
        }
        hasher.finish128().as_u128()
    }

    /// A keyed hash of an id. The slot of a post is this hash modulo the number of slots.
    #[inline]
    pub(crate) fn of_id(&self, id: &[u8]) -> u64 {
        let key = u128::from_le_bytes(self.0);
        SipHasher13::new_with_keys(key as u64, (key >> 64) as u64).hash(id)
    }
}

impl std::fmt::Debug for DigestKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("DigestKey(..)")
    }
}

/// The digests of a set of entries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Digests {
    /// Without the times. Voters compare posts by their lengths alone.
    pub(crate) lengths: Digest,
    /// With the times.
    pub(crate) values: Digest,
}

impl Digests {
    pub(crate) const BYTES: usize = 32;

    #[inline]
    pub(crate) fn to_bytes(self) -> [u8; Self::BYTES] {
        let mut bytes = [0; _];
        bytes[..16].copy_from_slice(&self.lengths.to_bytes());
        bytes[16..].copy_from_slice(&self.values.to_bytes());
        bytes
    }

    #[inline]
    pub(crate) fn from_bytes(bytes: &[u8; Self::BYTES]) -> Self {
        let (halves, _) = bytes.as_chunks();
        Self { lengths: Digest::from_bytes(halves[0]), values: Digest::from_bytes(halves[1]) }
    }
}

impl AddAssign for Digests {
    fn add_assign(&mut self, other: Self) {
        self.lengths += other.lengths;
        self.values += other.values;
    }
}

impl SubAssign for Digests {
    fn sub_assign(&mut self, other: Self) {
        *self = *self - other;
    }
}

impl Sub for Digests {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        Self { lengths: self.lengths - other.lengths, values: self.values - other.values }
    }
}

/// The hasher of the entries of one post, with the post and the kind already hashed.
#[derive(Clone)]
pub(crate) struct PostHasher(SipHasher24);

impl PostHasher {
    /// Hashes the lengths of post and kind, then their texts. The user comes last, so different entries never hash
    /// the same bytes.
    pub(crate) fn new(key: &DigestKey, post: PostId<'_>, kind: Kind<'_>) -> Self {
        let mut hasher = SipHasher24::new_with_key(&key.0);
        let (post, kind) = (post.as_str().as_bytes(), kind.as_str().as_bytes());
        let lengths = (post.len() as u32) << 8 | kind.len() as u32;
        hasher.write_u32(lengths.to_le());
        hasher.write(post);
        hasher.write(kind);
        Self(hasher)
    }

    /// The digests of one entry.
    #[inline]
    pub(crate) fn digests(&self, user: &[u8], value: Value) -> Digests {
        let lengths = self.entry(user, value.length());
        Digests { lengths, values: lengths.with_time(value.at()) }
    }

    /// The digest of one entry without its time. It is 0 for an untouched like, which is not part of any set.
    #[inline]
    pub(crate) fn entry(&self, user: &[u8], length: CausalLength) -> Digest {
        if length == CausalLength::UNTOUCHED {
            return Digest::default();
        }
        let mut hasher = self.0;
        match u32::try_from(length.value()) {
            Ok(n) => hasher.write_u32(n.to_le()),
            // `u32::MAX` marks that a length of 64 bits follows. Ordinary lengths are far from this mark: likes and
            // unlikes stop at 2^31 - 1, and a floor lifts a length to the time in microseconds or higher.
            Err(_) => {
                hasher.write_u32(u32::MAX);
                hasher.write_u64(length.value().to_le());
            }
        }
        hasher.write(user);
        Digest(hasher.finish128().as_u128())
    }
}

impl Digest {
    /// The digest as bytes, only for peers of the same cluster.
    #[must_use]
    pub const fn to_bytes(self) -> [u8; 16] {
        self.0.to_le_bytes()
    }

    /// The digest from its bytes.
    #[must_use]
    pub const fn from_bytes(bytes: [u8; 16]) -> Self {
        Self(u128::from_le_bytes(bytes))
    }

    /// The digest of an entry with its time. Clients can choose times, but don't know the digest. So they can't make
    /// the sums of different sets equal.
    const fn with_time(self, time: Option<Time>) -> Self {
        match time {
            Some(time) => Self(self.0.wrapping_mul(2 * time.seconds() as u128 + 1)),
            None => self,
        }
    }

    /// The low 64 bits: enough to identify an entry within a cluster.
    #[must_use]
    pub const fn low(self) -> u64 {
        self.0 as u64
    }

    /// An HTTP entity tag: equal for equal digests, and reveals nothing else about them.
    #[must_use]
    pub fn tag(self, key: &DigestKey) -> String {
        let mut hasher = SipHasher24::new_with_key(&key.0);
        hasher.write(b"tag\0");
        hasher.write(&self.0.to_le_bytes());
        let digits = hex::digits_of_u128(hasher.finish128().as_u128());
        String::from_utf8(digits.to_vec()).expect("digits are ASCII")
    }
}

impl Add for Digest {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self(self.0.wrapping_add(other.0))
    }
}

impl AddAssign for Digest {
    fn add_assign(&mut self, other: Self) {
        *self = *self + other;
    }
}

impl Sub for Digest {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        Self(self.0.wrapping_sub(other.0))
    }
}

impl std::iter::Sum for Digest {
    fn sum<I: Iterator<Item = Self>>(digests: I) -> Self {
        digests.fold(Self::default(), Add::add)
    }
}
