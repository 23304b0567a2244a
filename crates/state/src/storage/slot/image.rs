//! A slot in a [memory image](crate::image).
//!
//! ```text
//! varint   number of posts
//! ids      of the posts, as in memory
//! index    as in memory
//! varint   number of posts of other kinds than the default one; each: 8 bytes of the hash, varint number of the post
//! digests  2 * 16 bytes
//! varint   likes
//! varint   bytes of the heap
//! posts    as in `likers/image.rs`
//! ```

use std::collections::BTreeSet;

use super::{Posts, Slot, SlotTotals};
use crate::encoding::codec::{DecodeCause, DecodeError, Reader, put_varint};
use crate::encoding::digest::{Digest, Digests};
use crate::storage::id_arena::IdArena;
use crate::storage::id_codec::IdCodec;
use crate::storage::index::{Index, NUMBERS_MAX};
use crate::storage::interner::image::HighestUsers;
use crate::storage::likers::SlotLikers;
use crate::storage::short_id::image::{PrefixSet, read_id};

impl Posts {
    /// Whether the id of a post is known. An incomplete image can lack its prefix.
    pub(crate) fn has_id(&self, number: u32, codec: &IdCodec) -> bool {
        codec.prefixes.can_decode(self.ids.get(number))
    }
}

impl Slot {
    /// Appends the slot to `bytes`, unless it is empty.
    pub(crate) fn write(&self, used: &mut PrefixSet, bytes: &mut Vec<u8>) {
        let Posts { ids, likers } = &self.posts;
        if ids.len() == 0 {
            return;
        }
        put_varint(bytes, u64::from(ids.len()));
        ids.write(used, bytes);
        self.index.write(bytes);
        put_varint(bytes, self.reactions.len() as u64);
        for (hash, number) in &self.reactions {
            bytes.extend(hash.to_le_bytes());
            put_varint(bytes, u64::from(*number));
        }
        bytes.extend(self.digests.lengths.to_bytes());
        bytes.extend(self.digests.values.to_bytes());
        put_varint(bytes, self.totals.likes);
        let mut posts = Vec::with_capacity(2 * bytes.len());
        let heap = self.posts.numbers().map(|post| likers.write(post, &mut posts)).sum::<usize>();
        put_varint(bytes, heap as u64);
        bytes.extend_from_slice(&posts);
    }

    /// Reads a slot and the number of its entries.
    pub(crate) fn read(
        reader: &mut Reader<'_>,
        used: &mut PrefixSet,
        users: &mut HighestUsers,
    ) -> Result<(Self, u64), DecodeError> {
        let bytes = reader.clone().rest().len();
        let posts = reader.below(bytes.min(NUMBERS_MAX as usize), "number of posts")?;
        let mut ids = IdArena::default();
        for _ in 0..posts {
            ids.push_encoded(read_id(reader, used)?);
        }
        let index = Index::read(reader, posts as u32)?;
        let reactions = (0..reader.varint()?).map(|_| {
            let hash = u64::from_le_bytes(reader.array()?);
            Ok((hash, reader.below(posts, "number of a post")? as u32))
        });
        let reactions = reactions.collect::<Result<BTreeSet<_>, _>>()?;
        let lengths = Digest::from_bytes(reader.array()?);
        let digests = Digests { lengths, values: Digest::from_bytes(reader.array()?) };
        let likes = reader.varint()?;
        // Lists have at most twice their bytes, to grow.
        let heap = reader.below(2 * bytes + 1, "size of a heap")?;
        let mut likers = SlotLikers::with_capacity(posts, heap);
        let mut entries = 0;
        for _ in 0..posts {
            entries += likers.read(reader, users)?;
        }
        let posts = Posts { ids, likers };
        let totals = SlotTotals::of(&posts);
        if totals.likes != likes {
            return Err(reader.error(DecodeCause::Image("number of likes")));
        }
        Ok((Self { index, reactions, posts, digests, totals }, entries))
    }
}
