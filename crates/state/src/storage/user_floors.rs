//! The floors of users: each makes all earlier likes of a user void. See [`crate::algebra::floor`].
//!
//! A floor outlives its user, so it must not contain the id. It has a *pseudonym* instead, a keyed hash of 128 bits. The
//! key is random and part of the entry, because a backup can be restored into a cluster with other secrets. A node
//! reuses the keys that it knows. There is more than one only if several nodes erased their first users at once, if a
//! like of a reopened user reached a node before any floor did, or after such a restore.

use std::collections::{BTreeMap, VecDeque};

use siphasher::sip128::{Hasher128, SipHasher24};

use crate::algebra::entry::Entry;
use crate::algebra::floor::{Floor, PseudonymText, is_closed};
use crate::algebra::id::{PostId, UserId};
use crate::algebra::length::CausalLength;
use crate::encoding::digest::{DigestKey, Digests, PostHasher};
use crate::storage::clean_snapshots::CleanSnapshots;
use crate::storage::index::Index;

/// How many of the latest floors voters exchange when their states differ. Repair finds older ones.
const RECENT_MAX: usize = 64;

/// A key of pseudonyms.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PseudonymKey(pub(crate) u128);

/// Stands for a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Pseudonym {
    key: PseudonymKey,
    hash: u128,
}

/// The floors by number.
#[derive(Default)]
pub(crate) struct UserFloors {
    keys: Vec<PseudonymKey>,
    floors: Vec<UserFloor>,
    index: Index,
    /// The numbers of the latest ones.
    recent: VecDeque<u32>,
    /// The digests of all floors.
    pub(crate) digests: Digests,
    /// The ids of users whose floors were just raised here, by number of the floor: see `State::forget_ids`.
    pub(crate) ids: BTreeMap<u32, String>,
    pub(crate) clean: CleanSnapshots,
}

#[derive(Clone, Copy)]
struct UserFloor {
    hash: u128,
    key: u32,
    length: CausalLength,
}

impl Pseudonym {
    pub(crate) fn new(key: PseudonymKey, user: &[u8]) -> Self {
        let mut hasher = SipHasher24::new_with_key(&key.0.to_le_bytes());
        std::hash::Hasher::write(&mut hasher, user);
        Self { key, hash: hasher.finish128().as_u128() }
    }

    /// The pseudonym from the text that [`Self::to_text`] returned.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let number = |range| u128::from_str_radix(text.get(range)?, 16).ok();
        let pseudonym = Self { key: PseudonymKey(number(0..32)?), hash: number(32..text.len())? };
        (pseudonym.to_text() == text).then_some(pseudonym)
    }

    /// The key and the hash as hexadecimal digits: the post of the floor's entry.
    pub(crate) fn to_text(self) -> String {
        format!("{:032x}{:032x}", self.key.0, self.hash)
    }

    /// Whether it stands for this user.
    pub(crate) fn is_of(self, user: UserId<'_>) -> bool {
        self == Self::new(self.key, user.as_str().as_bytes())
    }

    /// Calls `read` with the name of the floor.
    pub(crate) fn with_floor<T>(
        self,
        user: Option<UserId<'_>>,
        read: impl FnOnce(Floor<'_>) -> T,
    ) -> T {
        let text = self.to_text();
        let text = PseudonymText(PostId::new(&text).expect("a pseudonym is short"));
        read(Floor::Pseudonym(text, user))
    }

    /// The same as an entry.
    pub(crate) fn with_entry<T>(
        self,
        user: Option<UserId<'_>>,
        read: impl FnOnce(Entry<'_>) -> T,
    ) -> T {
        self.with_floor(user, |floor| read(floor.into()))
    }

    fn digests(self, key: &DigestKey, floor: CausalLength) -> Digests {
        self.with_entry(None, |entry| {
            let (post, kind, _) = entry.encode();
            PostHasher::new(key, post, kind).digests(b"", floor.into())
        })
    }
}

impl UserFloors {
    /// The number of floors.
    pub(crate) const fn len(&self) -> usize {
        self.floors.len()
    }

    /// The pseudonym of a user under the first key, or under `new` if there is none yet.
    pub(crate) fn pseudonym(&self, user: &str, new: PseudonymKey) -> Pseudonym {
        let key = self.keys.iter().min().copied().unwrap_or(new);
        Pseudonym::new(key, user.as_bytes())
    }

    /// The floor of a user. O(1).
    pub(crate) fn of(&self, user: &[u8]) -> CausalLength {
        let lengths = self.numbers_of(user).map(|number| self.floors[number as usize].length);
        lengths.max().unwrap_or_default()
    }

    /// The numbers of the floors of a user: one for each key at most.
    pub(crate) fn numbers_of(&self, user: &[u8]) -> impl Iterator<Item = u32> {
        let pseudonyms = self.keys.iter().map(move |&key| Pseudonym::new(key, user));
        pseudonyms.filter_map(|pseudonym| self.find(pseudonym))
    }

    /// Raises a floor. Returns its number if it has changed.
    pub(crate) fn raise(
        &mut self,
        pseudonym: Pseudonym,
        to: CausalLength,
        digest_key: &DigestKey,
    ) -> Option<u32> {
        let found = self.find(pseudonym);
        let before = found.map_or(CausalLength::UNTOUCHED, |at| self.floors[at as usize].length);
        if to <= before {
            return None;
        }
        let change = pseudonym.digests(digest_key, to) - pseudonym.digests(digest_key, before);
        self.digests += change;
        let number = found.unwrap_or_else(|| self.insert(pseudonym));
        self.floors[number as usize].length = to;
        // With several keys, the user can have come back under another pseudonym.
        self.clean.raised(number, is_closed(before) && is_closed(to) && self.keys.len() == 1);
        self.recent.retain(|&other| other != number);
        self.recent.push_back(number);
        if self.recent.len() > RECENT_MAX {
            self.recent.pop_front();
        }
        Some(number)
    }

    pub(crate) fn find(&self, pseudonym: Pseudonym) -> Option<u32> {
        let check = |number| (self.pseudonym_of(number) == pseudonym).then_some(number);
        self.index.find(pseudonym.hash as u64, check)
    }

    fn insert(&mut self, pseudonym: Pseudonym) -> u32 {
        let Pseudonym { key, hash } = pseudonym;
        let key = self.keys.iter().position(|&other| other == key).unwrap_or_else(|| {
            self.keys.push(key);
            self.keys.len() - 1
        });
        let number = self.floors.len() as u32;
        let length = CausalLength::UNTOUCHED;
        self.floors.push(UserFloor { hash, key: key as u32, length });
        let Self { index, floors, .. } = self;
        index.insert(hash as u64, number, |number| floors[number as usize].hash as u64);
        number
    }

    fn pseudonym_of(&self, number: u32) -> Pseudonym {
        let UserFloor { hash, key, .. } = self.floors[number as usize];
        Pseudonym { key: self.keys[key as usize], hash }
    }

    /// The pseudonym and the length of a floor.
    pub(crate) fn get(&self, number: u32) -> (Pseudonym, CausalLength) {
        (self.pseudonym_of(number), self.floors[number as usize].length)
    }

    /// The digests of the entry of a floor.
    pub(crate) fn digests_of(&self, number: u32, key: &DigestKey) -> Digests {
        let (pseudonym, floor) = self.get(number);
        pseudonym.digests(key, floor)
    }

    /// The numbers of the latest floors.
    pub(crate) fn recent(&self) -> impl Iterator<Item = u32> {
        self.recent.iter().copied()
    }
}
