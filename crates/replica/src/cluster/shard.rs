//! Shards: groups of nodes that hold the same posts. At first the whole cluster is one, unless it has a list of them.
//!
//! The slots are divided between the shards that the [`map`] has open. So a slot is owned by the same shard whichever
//! nodes are alive. Each pair of a slot and a shard has a hash. The pairs are taken by their hash, the greatest first,
//! and the slot goes to the shard if the slot has no owner yet and the shard has less than its share plus a tenth. A newly
//! opened shard gets its share, and few other slots change their owner.
//!
//! Sources: D. Thaler and C. Ravishankar, "Using name-based mappings to increase hit rates", IEEE/ACM Transactions on
//! Networking 1998; V. Mirrokni and others, "Consistent hashing with bounded loads", SODA 2018.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fmt;
use std::hash::Hasher;
use std::sync::Arc;

use likewise_state::slot::{SLOTS, Slots};
use serde::{Deserialize, Serialize};
use siphasher::sip::SipHasher13;

use crate::limits::SHARDS_MAX;

pub mod map;

/// The version of the division. It is part of the hashes of lists and maps.
const VERSION: u8 = 1;

/// The name of the one shard of a cluster without a list.
pub const ONLY_SHARD: &str = "0";

/// A shard, by its name. The default is [`ONLY_SHARD`].
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub struct Shard(Arc<str>);

impl Shard {
    /// Its name.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.0
    }
}

impl Default for Shard {
    fn default() -> Self {
        ONLY_SHARD.into()
    }
}

impl From<&str> for Shard {
    fn from(name: &str) -> Self {
        Self(name.into())
    }
}

impl From<String> for Shard {
    fn from(name: String) -> Self {
        Self(name.into())
    }
}

impl From<Shard> for String {
    fn from(shard: Shard) -> Self {
        shard.name().to_owned()
    }
}

impl fmt::Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// What the settings of a node say about shards.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OwnShard {
    /// The shards with which the cluster began, if the node names them.
    pub list: Option<Shards>,
    /// The shard of the node.
    pub shard: Shard,
}

impl OwnShard {
    /// The shards with which the cluster began. `None` for a node of a later shard that has no list: it joins any cluster.
    #[must_use]
    pub fn first_shards(&self) -> Option<Shards> {
        self.list.clone().or_else(|| (self.shard.name() == ONLY_SHARD).then(Shards::default))
    }
}

/// Some shards, each with its slots. Each slot is in one of them. The default is [`ONLY_SHARD`] with all slots.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shards(BTreeMap<Shard, Slots>);

impl Default for Shards {
    fn default() -> Self {
        Self([(Shard::default(), Slots::ALL)].into())
    }
}

/// Why a list of names can't be the list of shards.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ShardsError {
    /// It is too short.
    #[error("name at least two shards, or unset it: without it, every node holds everything")]
    TooFew,
    /// It is too long.
    #[error("{0} shards are too many: name at most {max}", max = SHARDS_MAX)]
    TooMany(usize),
    /// It has a name twice.
    #[error("{0:?} is there twice: name each shard once")]
    Twice(String),
}

impl Shards {
    /// The list of these names.
    ///
    /// # Errors
    /// If there are too few names, too many, or one twice.
    pub fn new(names: impl IntoIterator<Item = String>) -> Result<Self, ShardsError> {
        let mut names: Vec<String> = names.into_iter().collect();
        names.sort_unstable();
        if let Some(pair) = names.windows(2).find(|pair| pair[0] == pair[1]) {
            return Err(ShardsError::Twice(pair[0].clone()));
        }
        match names.len() {
            0 | 1 => Err(ShardsError::TooFew),
            count if count > SHARDS_MAX => Err(ShardsError::TooMany(count)),
            _ => Ok(Self::divided(&Vec::from_iter(names.into_iter().map(Shard::from)))),
        }
    }

    /// Divides the slots between at least one shard. They must be sorted.
    pub(crate) fn divided(shards: &[Shard]) -> Self {
        let mut pairs = Vec::with_capacity(shards.len() * SLOTS);
        for (number, shard) in shards.iter().enumerate() {
            for slot in 0..SLOTS {
                let mut hasher = SipHasher13::new_with_key(b"likewise a slot!");
                hasher.write(&(slot as u64).to_le_bytes());
                hasher.write(shard.name().as_bytes());
                pairs.push((hasher.finish(), slot, number));
            }
        }
        pairs.sort_unstable_by_key(|&pair| Reverse(pair));
        let slots_max = (SLOTS * 11).div_ceil(shards.len() * 10);
        let (mut taken, mut parts) = (Slots::NONE, vec![Slots::NONE; shards.len()]);
        for (_, slot, number) in pairs {
            if !taken.contains(slot) && parts[number].len() < slots_max {
                taken.insert(slot);
                parts[number].insert(slot);
            }
        }
        Self(shards.iter().cloned().zip(parts).collect())
    }

    /// The shards of these parts, which together have each slot once.
    pub(crate) fn of_parts(parts: impl IntoIterator<Item = (Shard, Slots)>) -> Self {
        let mut shards = BTreeMap::new();
        for (shard, slots) in parts.into_iter().filter(|(_, slots)| !slots.is_empty()) {
            *shards.entry(shard).or_default() |= slots;
        }
        Self(shards)
    }

    /// The shards with their slots, sorted by name.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (&Shard, Slots)> + Clone {
        self.0.iter().map(|(shard, &slots)| (shard, slots))
    }

    /// The names, sorted.
    #[must_use]
    pub fn names(&self) -> Vec<&str> {
        self.0.keys().map(Shard::name).collect()
    }

    /// The slots of a shard: none if it is not one of these.
    #[must_use]
    pub fn slots(&self, shard: &Shard) -> Slots {
        self.0.get(shard).copied().unwrap_or_default()
    }

    /// The shard that has a slot. O(shards).
    #[must_use]
    pub fn owner(&self, slot: usize) -> &Shard {
        self.0.iter().find(|(_, slots)| slots.contains(slot)).expect("each slot has a shard").0
    }

    /// Stands for the list in the hellos of nodes.
    #[must_use]
    pub fn hash(&self) -> u64 {
        let mut hasher = SipHasher13::new_with_key(b"likewise  shards");
        hasher.write_u8(VERSION);
        for name in self.names() {
            hasher.write(&(name.len() as u64).to_le_bytes());
            hasher.write(name.as_bytes());
        }
        hasher.finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shards(names: &[&str]) -> Result<Shards, ShardsError> {
        Shards::new(names.iter().map(|&name| name.to_owned()))
    }

    fn numbered(count: usize) -> Shards {
        Shards::new((0..count).map(|number| format!("shard-{number}"))).unwrap()
    }

    /// Nodes of all releases must divide alike, or a like would be looked for where it is not.
    #[test]
    fn the_division_never_changes() {
        let shards = shards(&["c", "a", "b"]).unwrap();
        assert_eq!(shards.names(), ["a", "b", "c"]);
        let first: Vec<&str> = (0..16).map(|slot| shards.owner(slot).name()).collect();
        assert_eq!(first.concat(), "bbabaaacbbacbcca");
        let mut hasher = SipHasher13::new();
        let number = |slot| u16::from(shards.owner(slot).name().as_bytes()[0] - b'a');
        (0..SLOTS).for_each(|slot| hasher.write_u16(number(slot).to_le()));
        let hashes = (hasher.finish(), shards.hash());
        assert_eq!(hashes, (1_032_237_829_240_558_511, 15_111_333_897_746_442_922));
    }

    #[test]
    fn no_shard_holds_more_than_its_share_plus_a_tenth() {
        for count in [2, 3, 7, 10, 33, SHARDS_MAX] {
            let shards = numbered(count);
            assert_eq!(shards.iter().map(|(_, slots)| slots.len()).sum::<usize>(), SLOTS);
            for slots in shards.iter().map(|(_, slots)| slots.len()) {
                assert!(slots > 0 && slots <= SLOTS * 11 / (count * 10) + 1, "{slots} of {count}");
            }
        }
    }

    #[test]
    fn a_new_shard_takes_little_more_than_its_share() {
        for count in [2, 3, 9, 32] {
            let (before, after) = (numbered(count), numbered(count + 1));
            let moved = (0..SLOTS).filter(|&slot| before.owner(slot) != after.owner(slot));
            assert!(moved.count() < SLOTS * 3 / (count + 1) / 2, "{count}");
        }
    }

    #[test]
    fn invalid_lists_are_refused() {
        assert_eq!(shards(&["a"]), Err(ShardsError::TooFew));
        assert_eq!(shards(&["a", "b", "a"]), Err(ShardsError::Twice("a".to_owned())));
        let many = (0..=SHARDS_MAX).map(|number| number.to_string());
        assert_eq!(Shards::new(many), Err(ShardsError::TooMany(SHARDS_MAX + 1)));
    }
}
