//! Where the memory of a state goes, so that a node can estimate what it will need after slots have moved.
//!
//! A post is stored in its slot. A user is stored once for all slots, so a node that receives slots needs memory only for
//! the users that are new to it. To tell how many those are, each node takes the users with the lowest hashes as a sample.
//! All nodes use the same hash, so a user that two nodes know is in both samples or in neither.
//!
//! Source: K. Beyer and others, "On synopses for distinct-value estimation under multiset operations", SIGMOD 2007.

use std::collections::BinaryHeap;

use serde::{Deserialize, Serialize};

use crate::state::State;
use crate::storage::names::{GROUPS, number_of};
use crate::storage::short_id::TextBuffer;
use crate::storage::slot::{PostRef, Slots};
use crate::store::Slot;

/// The most users in a sample. A share that is estimated from it has a standard error of at most 1.6 percentage points.
const SAMPLE_USERS_MAX: usize = 1_024;

/// This many users are hashed under one lock, while writes of users of the same group wait.
const USERS_PER_LOCK: u32 = 256;

/// The bytes that an entry, a post and a user take beside the records of posts and the ids of users. They only have to be
/// about right, because a node scales them to the memory that it measures.
const ENTRY_BYTES: u64 = 10;
const POST_BYTES: u64 = 16;
const USER_BYTES: u64 = 24;

/// About how much memory the parts of a state take.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Footprint {
    /// Each slot, in order.
    pub slots: Vec<SlotFootprint>,
    /// All users whose hash is at most `hash_max`.
    pub users: Vec<SampledUser>,
    /// The highest hash that the sample covers. It is `u64::MAX` if the sample has all users.
    pub hash_max: u64,
}

/// The size of one slot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SlotFootprint {
    /// Its likes, without those that were removed.
    pub likes: u64,
    /// The bytes of its posts and entries, without the users.
    pub bytes: u64,
}

/// A user in the sample of a [`Footprint`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SampledUser {
    /// A hash of the id under the key of the cluster.
    pub hash: u64,
    /// The bytes of the user, without the entries.
    pub bytes: u64,
    /// The slots in which the user has entries.
    pub slots: Slots,
}

impl State {
    /// About how much memory each slot takes, and a sample of the users. O(slots + users).
    #[must_use]
    pub fn footprint(&self) -> Footprint {
        let slots = self.store.slots.iter().map(|slot| footprint_of(&slot.read())).collect();
        let lowest = self.users_with_lowest_hashes();
        let hash_max = match lowest.last() {
            Some(&(hash, ..)) if lowest.len() == SAMPLE_USERS_MAX => hash,
            _ => u64::MAX,
        };
        let users = lowest.into_iter().map(|(hash, number, id_bytes)| {
            let links = self.store.ids.users.links(number);
            let slots = links.into_iter().map(|link| PostRef::from_link(link).slot()).collect();
            SampledUser { hash, bytes: USER_BYTES + id_bytes, slots }
        });
        Footprint { slots, users: users.collect(), hash_max }
    }

    /// The hash, the number and the bytes of the stored id of each user in the sample, sorted by hash.
    fn users_with_lowest_hashes(&self) -> Vec<(u64, u32, u64)> {
        let (ids, mut buffer) = (&self.store.ids, TextBuffer::default());
        let mut lowest: BinaryHeap<(u64, u32, u64)> = BinaryHeap::new();
        for group in 0..GROUPS {
            let end = ids.users.end(group);
            for start in (0..end).step_by(USERS_PER_LOCK as usize) {
                let mut position = start;
                ids.users.visit(group, start..end.min(start + USERS_PER_LOCK), |name, _| {
                    let number = number_of(group, position);
                    position += 1;
                    // The stored form of an id differs between nodes. A removed user has none.
                    let Some(id) = ids.prefixes.decode(name, &mut buffer) else { return };
                    let user = (self.store.digest_key.of_id(id), number, name.len() as u64);
                    if lowest.len() < SAMPLE_USERS_MAX {
                        lowest.push(user);
                    } else if let Some(mut highest) = lowest.peek_mut().filter(|top| user < **top) {
                        *highest = user;
                    }
                });
            }
        }
        lowest.into_sorted_vec()
    }
}

fn footprint_of(slot: &Slot) -> SlotFootprint {
    let (totals, records) = (slot.totals, slot.posts.table.records.used_bytes() as u64);
    let bytes = records + totals.posts * POST_BYTES + totals.entries * ENTRY_BYTES;
    SlotFootprint { likes: totals.likes, bytes }
}
