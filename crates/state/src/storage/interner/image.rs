//! The users in a [memory image](crate::image).
//!
//! ```text
//! varint   number of users
//! ids      of the users, as in memory
//! index    as in memory
//! erased   each user who was erased while the image was written: varint number in the shard, varint length, id
//! ```
//!
//! Slots are written before users, so that every user in a slot is found here. But a slot can have likes of a user
//! who was erased after it was written. To remove them, a reader needs the id.

use std::sync::atomic::Ordering;

use super::{ErasedUser, SHARDS, Shard, UserIndex, Users, index};
use crate::encoding::codec::{DecodeError, Reader, put_varint};
use crate::storage::id_arena::IdArena;
use crate::storage::index::{Index, NUMBERS_MAX};
use crate::storage::short_id::image::{PrefixSet, read_id};
use crate::storage::short_id::is_erased;

/// One more than the highest number of a user in each shard. It tells a reader whether all users in a slot exist.
#[derive(Clone, Copy)]
pub(crate) struct HighestUsers([u32; SHARDS as usize]);

impl Default for HighestUsers {
    fn default() -> Self {
        Self([0; _])
    }
}

impl HighestUsers {
    #[inline]
    pub(crate) fn add(&mut self, user: UserIndex) {
        let highest = &mut self.0[user.shard()];
        *highest = (user.0 + 1).max(*highest);
    }

    pub(crate) fn merge(&mut self, other: Self) {
        self.0.iter_mut().zip(other.0).for_each(|(own, other)| *own = other.max(*own));
    }
}

impl Users {
    /// Begins or ends to keep the ids of users who are erased.
    pub(crate) fn keep_erased(&self, keep: bool) {
        self.keeps_erased.store(keep, Ordering::SeqCst);
        self.shards.iter().for_each(|shard| shard.write().kept = Vec::new());
    }

    /// The numbers of the shards.
    pub(crate) const fn shards() -> std::ops::Range<usize> {
        0..SHARDS as usize
    }

    /// How many numbers the users of a shard have.
    pub(crate) fn shard_len(&self, shard: usize) -> usize {
        self.shards[shard].read().ids.len() as usize
    }

    /// Whether the users with these numbers and all lower ones exist.
    pub(crate) fn have(&self, highest: &HighestUsers) -> bool {
        let mut users = highest.0.iter().filter_map(|end| end.checked_sub(1)).map(UserIndex);
        users.all(|user| (user.local() as usize) < self.shard_len(user.shard()))
    }

    /// Whether the id of a user is known. An incomplete image can lack the id or its prefix.
    pub(crate) fn has_id(&self, user: UserIndex) -> bool {
        if user == UserIndex::FLOOR {
            return true;
        }
        let ids = &self.shard(user).read().ids;
        user.local() < ids.len() && self.codec.prefixes.can_decode(ids.get(user.local()))
    }

    /// Appends a shard to `bytes`, unless it is empty.
    pub(crate) fn write(&self, shard: usize, used: &mut PrefixSet, bytes: &mut Vec<u8>) {
        let shard = self.shards[shard].read();
        if shard.ids.len() == 0 {
            return;
        }
        put_varint(bytes, u64::from(shard.ids.len()));
        shard.ids.write(used, bytes);
        shard.index.write(bytes);
        for ErasedUser { user, id } in &shard.kept {
            put_varint(bytes, u64::from(user.local()));
            put_varint(bytes, id.len() as u64);
            bytes.extend_from_slice(id);
        }
    }

    /// Reads a shard, and returns the users who were erased while it was written.
    pub(crate) fn read(
        &self,
        shard: usize,
        reader: &mut Reader<'_>,
        used: &mut PrefixSet,
    ) -> Result<Vec<ErasedUser>, DecodeError> {
        let bytes = reader.clone().rest().len();
        let len = reader.below(bytes.min(NUMBERS_MAX as usize), "number of users")?;
        let (mut ids, mut erased) = (IdArena::default(), 0);
        for _ in 0..len {
            let id = read_id(reader, used)?;
            erased += u32::from(is_erased(id));
            ids.push_encoded(id);
        }
        let table = Index::read(reader, len as u32)?;
        let mut kept = Vec::new();
        while !reader.is_at_end() {
            let user = index(shard, reader.below(len, "number of a user")? as u32);
            kept.push(ErasedUser { user, id: reader.user()?.as_str().into() });
        }
        *self.shards[shard].write() = Shard { ids, index: table, erased, kept: Vec::new() };
        Ok(kept)
    }
}
