//! A slot: one of 1,024 partitions of the state, and the unit of locking, digests and bulk transfer.
//!
//! The slot of a post is a hash of its id under the cluster's key. So all nodes agree on it, and a client can't fill
//! one slot on purpose. Within a slot, each kind of each post has a number, in order of arrival.

use std::fmt;
use std::ops::{BitAnd, BitAndAssign, BitOr, BitOrAssign, Sub, SubAssign};
use std::sync::atomic::{AtomicU64, Ordering};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The number of slots. It is part of the protocol: peers refer to slots by number.
pub const SLOTS: usize = 1_024;

const WORDS: usize = SLOTS / 64;

/// A set of slots.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Slots([u64; WORDS]);

impl Slots {
    /// No slot.
    pub const NONE: Self = Self([0; WORDS]);
    /// All slots.
    pub const ALL: Self = Self([u64::MAX; WORDS]);

    /// One slot.
    #[must_use]
    pub const fn one(slot: usize) -> Self {
        let mut slots = Self::NONE;
        slots.insert(slot);
        slots
    }

    /// Adds a slot.
    pub const fn insert(&mut self, slot: usize) {
        self.0[slot / 64] |= 1 << (slot % 64);
    }

    /// Whether it has this slot.
    #[must_use]
    #[inline]
    pub const fn contains(&self, slot: usize) -> bool {
        self.0[slot / 64] >> (slot % 64) & 1 == 1
    }

    /// Whether it has all of these slots.
    #[must_use]
    #[inline]
    pub fn includes(&self, other: &Self) -> bool {
        (*other - *self).is_empty()
    }

    /// Whether the two sets have a slot in common.
    #[must_use]
    #[inline]
    pub fn intersects(&self, other: &Self) -> bool {
        !(*self & *other).is_empty()
    }

    /// Whether it has no slot.
    #[must_use]
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.0.iter().fold(0, |all, word| all | word) == 0
    }

    /// How many slots it has.
    #[must_use]
    #[inline]
    pub fn len(&self) -> usize {
        self.0.iter().map(|word| word.count_ones() as usize).sum()
    }

    /// The slots, in ascending order.
    #[inline]
    pub fn iter(&self) -> impl Iterator<Item = usize> + use<> {
        self.0.into_iter().enumerate().flat_map(|(number, mut word)| {
            std::iter::from_fn(move || {
                let bit = (word != 0).then(|| word.trailing_zeros() as usize)?;
                word &= word - 1;
                Some(number * 64 + bit)
            })
        })
    }

    #[inline]
    fn join(self, other: Self, word: impl Fn(u64, u64) -> u64) -> Self {
        Self(std::array::from_fn(|at| word(self.0[at], other.0[at])))
    }
}

/// Defines an operator of sets, and its assignment.
macro_rules! operator {
    ($trait:ident::$name:ident, $assign:ident::$assign_name:ident, $word:expr) => {
        impl $trait for Slots {
            type Output = Self;

            #[inline]
            fn $name(self, other: Self) -> Self {
                self.join(other, $word)
            }
        }

        impl $assign for Slots {
            #[inline]
            fn $assign_name(&mut self, other: Self) {
                *self = self.join(other, $word);
            }
        }
    };
}

operator!(BitOr::bitor, BitOrAssign::bitor_assign, u64::bitor);
operator!(BitAnd::bitand, BitAndAssign::bitand_assign, u64::bitand);
operator!(Sub::sub, SubAssign::sub_assign, |one, other| one & !other);

impl FromIterator<usize> for Slots {
    fn from_iter<I: IntoIterator<Item = usize>>(slots: I) -> Self {
        let mut all = Self::NONE;
        slots.into_iter().for_each(|slot| all.insert(slot));
        all
    }
}

impl FromIterator<Self> for Slots {
    fn from_iter<I: IntoIterator<Item = Self>>(sets: I) -> Self {
        sets.into_iter().fold(Self::NONE, Self::bitor)
    }
}

impl fmt::Debug for Slots {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.len() {
            ..=8 => f.debug_set().entries(self.iter()).finish(),
            len => write!(f, "{len} slots"),
        }
    }
}

/// A set is encoded as a bit for each word that is not 0, and these words. So one slot takes a few bytes.
impl Serialize for Slots {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let present =
            self.0.iter().rev().fold(0_u16, |bits, &word| bits << 1 | u16::from(word != 0));
        let words = Vec::from_iter(self.0.into_iter().filter(|&word| word != 0));
        (present, words).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Slots {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (present, words) = <(u16, Vec<u64>)>::deserialize(deserializer)?;
        if words.len() != present.count_ones() as usize {
            return Err(serde::de::Error::custom("a set of slots has another number of words"));
        }
        let mut slots = Self::NONE;
        let places = (0..WORDS).filter(|at| present >> at & 1 == 1);
        places.zip(words).for_each(|(at, word)| slots.0[at] = word);
        Ok(slots)
    }
}

/// A set of slots that threads share. Each slot changes atomically, and the set as a whole does not.
#[derive(Debug, Default)]
pub struct SharedSlots([AtomicU64; WORDS]);

impl SharedSlots {
    /// The slots.
    #[must_use]
    pub fn get(&self) -> Slots {
        Slots(std::array::from_fn(|at| self.0[at].load(Ordering::SeqCst)))
    }

    /// Replaces the slots.
    pub fn set(&self, slots: &Slots) {
        self.0.iter().zip(slots.0).for_each(|(word, new)| word.store(new, Ordering::SeqCst));
    }

    /// Whether it has this slot.
    #[must_use]
    #[inline]
    pub fn contains(&self, slot: usize) -> bool {
        self.0[slot / 64].load(Ordering::SeqCst) >> (slot % 64) & 1 == 1
    }

    pub(crate) fn insert(&self, slot: usize) {
        self.0[slot / 64].fetch_or(1 << (slot % 64), Ordering::SeqCst);
    }

    pub(crate) fn remove(&self, slot: usize) {
        self.0[slot / 64].fetch_and(!(1 << (slot % 64)), Ordering::SeqCst);
    }
}

/// One kind of one post on this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PostRef {
    slot: u16,
    pub(crate) number: u32,
}

impl PostRef {
    pub(crate) const fn new(slot: usize, number: u32) -> Self {
        Self { slot: slot as u16, number }
    }

    pub(crate) const fn slot(self) -> usize {
        self.slot as usize
    }

    /// The same as a link of a user or a folder.
    pub(crate) const fn to_link(self) -> u64 {
        self.number as u64 * SLOTS as u64 + self.slot as u64
    }

    pub(crate) const fn from_link(link: u64) -> Self {
        Self::new((link % SLOTS as u64) as usize, (link / SLOTS as u64) as u32)
    }
}
