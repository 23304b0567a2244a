//! The posts of users in a [memory image](crate::image).
//!
//! ```text
//! varint   number of users, then 4 bytes each, as in memory
//! varint   bytes of the heap, then the heap
//! changed  varint number of the user in the shard, varint post: until the end
//! ```
//!
//! Lists are written after the slots. A like that came or went in between is `changed`: a reader looks into the slot to
//! see whether it is there.

use std::collections::{BTreeMap, BTreeSet};

use super::{PostRef, SHARDS, Shard, UserPosts, space_for};
use crate::encoding::codec::{DecodeCause, DecodeError, Reader, put_u32s, put_varint};
use crate::storage::interner::UserIndex;

/// The posts that may be missing in the list of a user, or be there without a like.
pub(crate) type ChangedPosts = BTreeMap<UserIndex, BTreeSet<PostRef>>;

impl UserPosts {
    /// The numbers of the shards.
    pub(crate) const fn shards() -> std::ops::Range<usize> {
        0..SHARDS as usize
    }

    /// Begins or ends to remember which posts come and go.
    pub(crate) fn remember_changes(&self, remember: bool) {
        self.0.iter().for_each(|shard| shard.lock().changed = remember.then(Vec::new));
    }

    /// Appends a shard to `bytes`, unless it is empty.
    pub(crate) fn write(&self, number: usize, bytes: &mut Vec<u8>) {
        // Copied, because encoding takes longer, and writers wait for the lock.
        let Shard { users, heap, changed, .. } = self.0[number].lock().clone();
        if users.is_empty() {
            return;
        }
        put_varint(bytes, users.len() as u64);
        put_u32s(bytes, &users);
        put_varint(bytes, heap.len() as u64);
        bytes.extend_from_slice(&heap);
        for (user, post) in changed.into_iter().flatten() {
            put_varint(bytes, u64::from(user));
            put_varint(bytes, post.0);
        }
    }

    /// Reads a shard and what has changed while the image was written.
    pub(crate) fn read(
        &self,
        number: usize,
        reader: &mut Reader<'_>,
    ) -> Result<ChangedPosts, DecodeError> {
        let users = reader.varint()?;
        let users = reader.u32s(users)?.into_vec();
        let heap = reader.varint()?;
        let heap = reader.bytes(heap)?.to_vec();
        let mut changed = ChangedPosts::new();
        while !reader.is_at_end() {
            let user = reader.below(1 << 26, "number of a user")? as u32;
            let post = PostRef(reader.varint()?);
            changed.entry(UserIndex(user * SHARDS + number as u32)).or_default().insert(post);
        }
        *self.0[number].lock() = Shard { users, heap, used: 0, changed: None };
        Ok(changed)
    }

    /// Checks the lists of a shard that was read: there must be so many `users`, and `is_valid` tells whether a user can
    /// have a post.
    pub(crate) fn check(
        &self,
        number: usize,
        users: usize,
        is_valid: impl Fn(UserIndex, PostRef) -> bool,
    ) -> Result<(), DecodeError> {
        let mut shard = self.0[number].lock();
        let mut used = 0;
        let invalid = || Reader::new(&[]).error(DecodeCause::Image("list of posts"));
        if shard.users.len() > users {
            return Err(invalid());
        }
        for (user, &head) in (number as u32..).step_by(SHARDS as usize).zip(&shard.users) {
            let is_valid = |post| is_valid(UserIndex(user), PostRef(post));
            match head {
                0 => {}
                one if one % 2 == 1 => {
                    if !is_valid(u64::from(one >> 1)) {
                        return Err(invalid());
                    }
                }
                at => {
                    let at = (at >> 1) as usize - 1;
                    let mut list = Reader::new(shard.heap.get(at..).ok_or_else(invalid)?);
                    let len = list.varint()?;
                    let head = shard.heap.len() - at - list.clone().rest().len();
                    let mut posts = Reader::new(list.bytes(len)?);
                    while !posts.is_at_end() {
                        if !is_valid(posts.varint()?) {
                            return Err(invalid());
                        }
                    }
                    let space = space_for(head + len as usize);
                    used += space;
                    if at + space > shard.heap.len() {
                        return Err(invalid());
                    }
                }
            }
        }
        // Lists that overlap would take more.
        if used > shard.heap.len() {
            return Err(invalid());
        }
        shard.used = used;
        Ok(())
    }
}
