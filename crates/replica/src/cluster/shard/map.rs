//! The shard map: which shards are open. It is a CRDT that only operators raise, so it needs no consensus.
//!
//! Each shard has a causal length, as each like has: odd is open, even is closed. Maps merge by the greater entry of each shard.

use std::collections::BTreeMap;
use std::hash::Hasher;

use likewise_state::lattice::{Changed, Lattice};
use serde::{Deserialize, Serialize};
use siphasher::sip::SipHasher13;

use super::{Shard, Shards, VERSION};
use crate::limits::{MAP_NAME_BYTES_MAX, MAP_SHARDS_MAX};

/// The shards that were ever opened. The empty map is that of a cluster that has only ever had the shard `0`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardMap(BTreeMap<Shard, ShardEntry>);

/// Entries are compared by their length first, so setting `copies` never undoes a closing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct ShardEntry {
    length: u32,
    /// How many nodes of the shard must confirm a slot before its old owner drops it. 0 for one of the first shards, until
    /// the first change of the map.
    copies: u8,
}

impl ShardMap {
    /// The map of a cluster that begins with this list.
    #[must_use]
    pub fn first(list: Option<&Shards>) -> Self {
        let shards = list.into_iter().flat_map(Shards::iter);
        Self(
            shards.map(|(shard, _)| (shard.clone(), ShardEntry { length: 1, copies: 0 })).collect(),
        )
    }

    /// The same map, in which the first shards have their `copies` too. Call it before each change.
    #[must_use]
    pub fn completed(mut self, copies: impl Fn(&Shard) -> u8) -> Self {
        if self.0.is_empty() {
            self = Self::first(Some(&Shards::default()));
        }
        for (shard, entry) in self.0.iter_mut().filter(|(_, entry)| entry.copies == 0) {
            entry.copies = copies(shard);
        }
        self
    }

    /// The same map with a shard open. One that is open already keeps its `copies`.
    #[must_use]
    pub fn opened(mut self, shard: &Shard, copies: u8) -> Self {
        let entry = self.0.entry(shard.clone()).or_default();
        if entry.length.is_multiple_of(2) {
            *entry = ShardEntry { length: entry.length + 1, copies };
        }
        self
    }

    /// The same map with a shard closed.
    #[must_use]
    pub fn closed(mut self, shard: &Shard) -> Self {
        if let Some(entry) = self.0.get_mut(shard) {
            entry.length = entry.length.saturating_add(entry.length % 2);
        }
        self
    }

    /// How often a shard was opened or closed.
    #[must_use]
    pub fn changes_of(&self, shard: &Shard) -> u32 {
        self.0.get(shard).map_or(0, |entry| entry.length)
    }

    /// The shards that are or were open.
    pub fn all(&self) -> impl ExactSizeIterator<Item = &Shard> {
        self.0.keys()
    }

    /// Whether a shard is open.
    #[must_use]
    pub fn is_open(&self, shard: &Shard) -> bool {
        let is_first = self.0.is_empty() && *shard == Shard::default();
        is_first || self.0.get(shard).is_some_and(|entry| entry.length % 2 == 1)
    }

    /// How many nodes of a shard must have a slot before another shard drops it.
    #[must_use]
    pub fn copies(&self, shard: &Shard) -> usize {
        self.0.get(shard).map_or(0, |entry| entry.copies.into()).max(1)
    }

    /// The owners of the slots. Two operators can close the last two shards at once: then all count as open.
    #[must_use]
    pub fn owners(&self) -> Shards {
        let open = Vec::from_iter(self.all().filter(|shard| self.is_open(shard)).cloned());
        match (self.0.is_empty(), open.is_empty()) {
            (true, _) => Shards::default(),
            (false, true) => Shards::divided(&Vec::from_iter(self.all().cloned())),
            (false, false) => Shards::divided(&open),
        }
    }

    /// Whether it can be the map of a cluster that began with these shards.
    pub(crate) fn follows(&self, first: &Shards) -> bool {
        self.0.is_empty() || first.iter().all(|(shard, _)| self.0.contains_key(shard))
    }

    /// Whether it is within the bounds that messages and files keep.
    pub(crate) fn is_valid(&self) -> bool {
        let is_name = |shard: &Shard| (1..=MAP_NAME_BYTES_MAX).contains(&shard.name().len());
        self.0.len() <= MAP_SHARDS_MAX && self.all().all(is_name)
    }

    /// Stands for the map in messages.
    #[must_use]
    pub fn hash(&self) -> u64 {
        let mut hasher = SipHasher13::new_with_key(b"likewise the map");
        hasher.write_u8(VERSION);
        hasher.write(&postcard::to_vec(self).expect("a map fits the memory"));
        hasher.finish()
    }
}

impl Lattice for ShardMap {
    fn merge(&mut self, other: &Self) -> Changed {
        let mut changed = false;
        for (shard, &theirs) in &other.0 {
            if self.0.get(shard).is_none_or(|&ours| ours < theirs) {
                self.0.insert(shard.clone(), theirs);
                changed = true;
            }
        }
        Changed(changed)
    }
}
