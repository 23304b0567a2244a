//! Estimates how much memory each node will use after a move, and how much its likes may use then.
//!
//! The [footprints](Footprint) of the nodes tell which posts and users a node gains and loses. Their bytes are scaled to
//! the memory that the nodes measure, which also has indexes, buffers and gaps.

use std::collections::{BTreeMap, BTreeSet};

use likewise_replica::shards::query::census::CensusReport;
use likewise_state::footprint::{Footprint, SampledUser, SlotFootprint};
use likewise_state::slot::{SLOTS, Slots};

use super::{Survey, Surveyed, entries, served};
use crate::memory::Load;

/// The memory of a node without likes. The rest is taken to grow with its footprint.
const EMPTY_NODE_BYTES: u64 = 2 << 20;

/// What all nodes of a survey hold together.
#[derive(Debug)]
pub struct Estimate<'a> {
    survey: &'a Survey,
    /// Whether all nodes that answer have told their footprints. Otherwise all entries count as equally large.
    has_footprints: bool,
    /// Each slot, as the node with the most of it has it.
    slots: Vec<SlotFootprint>,
    /// The highest hash that the samples of all nodes cover.
    hash_max: u64,
    /// The users up to that hash, with their slots in all shards.
    users: BTreeMap<u64, SampledUser>,
    /// The measured bytes for each byte of a footprint.
    scale: f64,
}

/// The memory of a node when the move is over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Forecast {
    /// The bytes that it will use.
    pub used: u64,
    /// The bytes at which it will refuse new likes.
    pub capacity: u64,
    /// Whether the reserve for a very popular post lowers that capacity.
    pub has_popular_post: bool,
}

impl<'a> Estimate<'a> {
    /// Adds up the nodes of a survey. O(nodes * slots).
    #[must_use]
    pub fn of(survey: &'a Survey) -> Self {
        let answering = || survey.nodes.iter().filter(|node| node.report.is_some());
        let mut estimate = Self {
            survey,
            has_footprints: answering().all(|node| node.inventory.is_some()),
            slots: Vec::new(),
            hash_max: u64::MAX,
            users: BTreeMap::new(),
            scale: 0.0,
        };
        let fullest = |slot| {
            let sizes = answering().map(|node| estimate.slot_at(node, slot));
            sizes.max_by_key(|size| size.bytes).unwrap_or_default()
        };
        estimate.slots = (0..SLOTS).map(fullest).collect();
        let footprints = Vec::from_iter(answering().filter_map(|node| estimate.footprint(node)));
        let hash_max = footprints.iter().map(|one| one.hash_max).min().unwrap_or(u64::MAX);
        estimate.hash_max = hash_max;
        let sampled = footprints.iter().flat_map(|footprint| &footprint.users);
        for user in sampled.filter(|user| user.hash <= hash_max) {
            estimate.users.entry(user.hash).or_insert(*user).slots |= user.slots;
        }
        // In the node that holds the most, buffers distort the scale the least.
        let sizes = answering().map(|node| (estimate.bytes_at(node), node));
        let largest = sizes.max_by(|one, other| one.0.total_cmp(&other.0));
        estimate.scale = largest.map_or(0.0, |(_, node)| estimate.scale_at(node));
        estimate
    }

    /// The memory of a node when the move is over. `None` if the node does not answer, or can't measure its memory.
    #[must_use]
    pub fn after(&self, node: &Surveyed) -> Option<Forecast> {
        let (shard, report) = node.shard.as_ref().zip(node.report.as_ref())?;
        let ((used, capacity), owned) = (report.memory?, self.survey.owners.slots(shard));
        let (gained, lost) = self.gained_and_lost(node, report, owned);
        let after = (used as f64 + gained * self.scale - lost * self.scale_at(node)) as u64;
        let max = node.inventory.as_ref().and_then(|told| told.memory_max).unwrap_or_else(|| {
            Load::of(used, (0..SLOTS).map(|slot| self.slot_at(node, slot).likes)).limit(capacity)
        });
        let load = Load::of(after, owned.iter().map(|slot| self.slots[slot].likes));
        let capacity = load.capacity(max);
        let has_popular_post = capacity < Load::default().capacity(max);
        Some(Forecast { used: after, capacity, has_popular_post })
    }

    /// The bytes that the footprint of a node gains and loses if the node ends up with the `owned` slots.
    fn gained_and_lost(&self, node: &Surveyed, report: &CensusReport, owned: Slots) -> (f64, f64) {
        let incoming = owned - served(report);
        let held = |slot: usize| self.slot_at(node, slot).bytes;
        let lacking = |slot: usize| self.slots[slot].bytes.saturating_sub(held(slot));
        let gained: u64 = incoming.iter().map(lacking).sum();
        let lost: u64 = (Slots::ALL - owned).iter().map(held).sum();
        let known = self.users_at(node);
        let new = self
            .bytes_of_users(|user| !known.contains(&user.hash) && user.slots.intersects(&incoming));
        let gone = self.bytes_of_users(|user| {
            known.contains(&user.hash) && !user.slots.is_empty() && !user.slots.intersects(&owned)
        });
        (gained as f64 + new, lost as f64 + gone)
    }

    fn footprint<'n>(&self, node: &'n Surveyed) -> Option<&'n Footprint> {
        node.inventory.as_ref().filter(|_| self.has_footprints).map(|told| &told.footprint)
    }

    /// What a node has of a slot.
    fn slot_at(&self, node: &Surveyed, slot: usize) -> SlotFootprint {
        if let Some(footprint) = self.footprint(node) {
            return footprint.slots.get(slot).copied().unwrap_or_default();
        }
        let entries = node.report.as_ref().map_or(0, |report| entries(report, slot));
        SlotFootprint { likes: entries, bytes: entries }
    }

    /// The hashes of the users in the sample of a node.
    fn users_at(&self, node: &Surveyed) -> BTreeSet<u64> {
        let users = self.footprint(node).into_iter().flat_map(|footprint| &footprint.users);
        users.map(|user| user.hash).collect()
    }

    /// The bytes of all users of a sort, as estimated from those in the sample.
    fn bytes_of_users(&self, is_counted: impl Fn(&SampledUser) -> bool) -> f64 {
        let sampled =
            self.users.values().filter(|user| is_counted(user)).map(|user| user.bytes as f64);
        sampled.sum::<f64>() * (u64::MAX as f64 / self.hash_max.max(1) as f64)
    }

    /// The bytes of the whole footprint of a node.
    fn bytes_at(&self, node: &Surveyed) -> f64 {
        let known = self.users_at(node);
        let slots: f64 = (0..SLOTS).map(|slot| self.slot_at(node, slot).bytes as f64).sum();
        slots + self.bytes_of_users(|user| known.contains(&user.hash))
    }

    /// The bytes that a node measures for each byte of its footprint.
    fn scale_at(&self, node: &Surveyed) -> f64 {
        let used =
            node.report.as_ref().and_then(|report| report.memory).map_or(0, |(used, _)| used);
        used.saturating_sub(EMPTY_NODE_BYTES) as f64 / self.bytes_at(node).max(1.0)
    }
}
