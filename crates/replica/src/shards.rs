//! Shards: groups of nodes that hold the same posts. Without a list of shards, the whole cluster is one.
//!
//! The slots are divided between the shards of a fixed list, which is the same on all nodes. So a slot is held by the
//! same shard whichever nodes are alive. Each pair of a slot and a shard has a hash. The pairs are taken by their hash,
//! the greatest first, and a slot goes to a shard if it has none yet and the shard has less than its share plus a tenth.
//! When a shard is added to the list, it gets its share, and few other slots change their shard.
//!
//! Sources: D. Thaler and C. Ravishankar, "Using name-based mappings to increase hit rates", IEEE/ACM Transactions on
//! Networking 1998; V. Mirrokni and others, "Consistent hashing with bounded loads", SODA 2018.

use std::cmp::Reverse;
use std::hash::Hasher;
use std::sync::Arc;

use likewise_state::slot::SLOTS;
use siphasher::sip::SipHasher13;

use crate::limits::SHARDS_MAX;

/// The version of the division. It is part of the hash of a list, so nodes that divide otherwise have no links.
const VERSION: u8 = 1;

/// The name of the one shard of a cluster without a list.
pub const ONLY_SHARD: &str = "0";

/// The number of a shard in the sorted list. A cluster without a list has shard 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Shard(pub u16);

/// The shard of a node, and the list that it is from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OwnShard {
    /// The list.
    pub list: Arc<Shards>,
    /// The shard.
    pub shard: Shard,
}

/// The shards of a cluster, and which slots each of them holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shards {
    /// Sorted, so that each shard has the same number on all nodes.
    names: Vec<String>,
    holders: Box<[Shard]>,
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
            _ => Ok(Self { holders: divide(&names), names }),
        }
    }

    /// The names, sorted.
    #[must_use]
    pub fn names(&self) -> &[String] {
        &self.names
    }

    /// The name of a shard.
    ///
    /// # Panics
    /// If the shard is of another list.
    #[must_use]
    pub fn name(&self, shard: Shard) -> &str {
        &self.names[usize::from(shard.0)]
    }

    /// The shard with this name.
    #[must_use]
    pub fn find(&self, name: &str) -> Option<Shard> {
        let number = self.names.binary_search_by(|known| known.as_str().cmp(name)).ok()?;
        Some(Shard(number as u16))
    }

    /// All shards.
    pub fn all(&self) -> impl Iterator<Item = Shard> + use<> {
        (0..self.names.len() as u16).map(Shard)
    }

    /// The shard that holds the posts of a slot. Everything that needs to know asks here.
    #[must_use]
    pub fn holder(&self, slot: usize) -> Shard {
        self.holders[slot]
    }

    /// Stands for the list in the hellos of nodes.
    #[must_use]
    pub fn hash(&self) -> u64 {
        let mut hasher = SipHasher13::new_with_key(b"likewise  shards");
        hasher.write_u8(VERSION);
        for name in &self.names {
            hasher.write(&(name.len() as u64).to_le_bytes());
            hasher.write(name.as_bytes());
        }
        hasher.finish()
    }
}

/// Which shard holds each slot.
fn divide(names: &[String]) -> Box<[Shard]> {
    let mut pairs = Vec::with_capacity(names.len() * SLOTS);
    for (shard, name) in names.iter().enumerate() {
        for slot in 0..SLOTS {
            let mut hasher = SipHasher13::new_with_key(b"likewise a slot!");
            hasher.write(&(slot as u64).to_le_bytes());
            hasher.write(name.as_bytes());
            pairs.push((hasher.finish(), slot, shard));
        }
    }
    pairs.sort_unstable_by_key(|&pair| Reverse(pair));
    let slots_max = (SLOTS * 11).div_ceil(names.len() * 10);
    let mut holders = vec![None; SLOTS];
    let mut held = vec![0; names.len()];
    for (_, slot, shard) in pairs {
        if holders[slot].is_none() && held[shard] < slots_max {
            holders[slot] = Some(Shard(shard as u16));
            held[shard] += 1;
        }
    }
    holders.into_iter().map(|holder| holder.expect("together, they may hold more")).collect()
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
        let first: Vec<&str> = (0..16).map(|slot| shards.name(shards.holder(slot))).collect();
        assert_eq!(first.concat(), "bbabaaacbbacbcca");
        let mut hasher = SipHasher13::new();
        (0..SLOTS).for_each(|slot| hasher.write_u16(shards.holder(slot).0.to_le()));
        let hashes = (hasher.finish(), shards.hash());
        assert_eq!(hashes, (1_032_237_829_240_558_511, 15_111_333_897_746_442_922));
    }

    #[test]
    fn no_shard_holds_more_than_its_share_plus_a_tenth() {
        for count in [2, 3, 7, 10, 33, SHARDS_MAX] {
            let shards = numbered(count);
            for shard in shards.all() {
                let slots = (0..SLOTS).filter(|&slot| shards.holder(slot) == shard).count();
                assert!(slots > 0 && slots <= SLOTS * 11 / (count * 10) + 1, "{slots} of {count}");
            }
        }
    }

    #[test]
    fn a_new_shard_takes_little_more_than_its_share() {
        for count in [2, 3, 9, 32] {
            let (before, after) = (numbered(count), numbered(count + 1));
            let name = |shards: &Shards, slot| shards.name(shards.holder(slot)).to_owned();
            let moved = (0..SLOTS).filter(|&slot| name(&before, slot) != name(&after, slot));
            assert!(moved.count() < SLOTS * 3 / (count + 1) / 2, "{count}");
        }
    }

    #[test]
    fn invalid_lists_are_refused() {
        assert_eq!(shards(&["a"]), Err(ShardsError::TooFew));
        assert_eq!(shards(&["a", "b", "a"]), Err(ShardsError::Twice("a".to_owned())));
        let many = (0..=SHARDS_MAX).map(|number| number.to_string());
        assert_eq!(Shards::new(many), Err(ShardsError::TooMany(SHARDS_MAX + 1)));
        assert_eq!(shards(&["a", "b"]).unwrap().find("c"), None);
    }
}
