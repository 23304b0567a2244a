//! The hash of an entry in a sketch.
//!
//! The digest of an entry hashes the ids of its post and its user together, which takes a cache miss and a keyed hash for
//! each entry. A sketch hashes each post and each user only once, and mixes the two numbers with the value of the entry.
//! Both hashes use the key of digests, so a client can't choose ids whose elements collide.

use super::Block;
use super::element::salted;
use crate::algebra::value::Time;
use crate::state::State;
use crate::storage::names::GROUPS;
use crate::store::scan::{Numbered, with_prefetched_users};

/// The table of hashes is made once sketches have hashed one in this many of all users. Until then, the page faults
/// of a new table would cost more than the table saves.
const TABLE_AFTER_PART: usize = 4;

/// The hashes of users that sketches have needed so far, 8 bytes for each user.
///
/// A hash may be that of an erased user, so drop the table when the repair is over. A number is never given to another
/// user, so no hash becomes wrong.
#[derive(Default)]
pub struct UserHashes {
    /// How many users were hashed without the table.
    hashed: usize,
    /// The hashes by the number of the user. A missing hash is 0.
    table: Vec<u64>,
    /// The entries of a block whose user has no hash yet, and the index of each in that block.
    missing: Vec<Numbered>,
    missing_indexes: Vec<usize>,
}

impl UserHashes {
    /// Appends the hash of each entry of a block.
    pub(super) fn hash_entries(&mut self, block: Block<'_>, hashes: &mut Vec<u64>) {
        let Block { state, posts, entries } = block;
        let first = hashes.len();
        self.hash_users(state, entries, hashes);
        let (key, mut post_id) = (&state.keys.digest, Vec::new());
        let mut hashes = hashes[first..].iter_mut();
        for of_post in entries.chunk_by(|one, next| one.post == next.post) {
            let post_hash = match posts.ids(&state.store.ids, of_post[0].post, &mut post_id) {
                Some((post, kind)) if kind.is_like() => key.of_id(post.as_str().as_bytes()),
                Some((post, kind)) => {
                    let [post, kind] =
                        [post.as_str(), kind.as_str()].map(|id| key.of_id(id.as_bytes()));
                    salted(post, salted(kind, 0))
                }
                None => 0,
            };
            for (Numbered { value, .. }, hash) in of_post.iter().zip(&mut hashes) {
                let seconds = value.at().map_or(0, Time::seconds);
                // The hash has the user so far. It must also cover the length and the time, or repair would miss an unlike.
                *hash ^= salted(salted(post_hash, value.length().value()), seconds.into());
            }
        }
    }

    /// Appends the hash of the user of each entry. For a floor, that is the number which stands for the floor.
    fn hash_users(&mut self, state: &State, entries: &[Numbered], hashes: &mut Vec<u64>) {
        let (ids, first) = (&state.store.ids, hashes.len());
        // This loop has no branch that depends on the table, so its cache misses overlap.
        let known = |entry: &Numbered| self.table.get(entry.user as usize).copied().unwrap_or(0);
        hashes.extend(entries.iter().map(known));
        let hashes = &mut hashes[first..];
        self.missing.clear();
        self.missing_indexes.clear();
        for (index, entry) in entries.iter().enumerate() {
            if entry.is_floor() {
                hashes[index] = entry.user.into();
            } else if hashes[index] == 0 {
                self.missing.push(*entry);
                self.missing_indexes.push(index);
            }
        }
        for (entry, &index) in
            with_prefetched_users(&ids.users, &self.missing).zip(&self.missing_indexes)
        {
            hashes[index] =
                ids.with_user(entry.user, |id| state.keys.digest.of_id(id)).unwrap_or(0);
            if let Some(known) = self.table.get_mut(entry.user as usize) {
                *known = hashes[index];
            }
        }
        if self.table.is_empty() {
            self.hashed += self.missing.len();
            self.make_table_if_due(state);
        }
    }

    fn make_table_if_due(&mut self, state: &State) {
        // Users are spread evenly over the groups, so one group tells their number well enough.
        let users = &state.store.ids.users;
        if self.hashed * TABLE_AFTER_PART > users.end(0) as usize * GROUPS {
            let positions = (0..GROUPS).map(|group| users.end(group)).max().unwrap_or(0);
            self.table = vec![0; positions as usize * GROUPS];
        }
    }
}
