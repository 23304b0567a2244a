//! The users of a post in a [memory image](crate::image).
//!
//! ```text
//! varint   likes << 2 | has a digest << 1 | has more
//! likes    as in `gaps.rs`
//! digest   16 bytes, if it has one
//! more     varint floor, varint floor of the post and its kinds, varint count; each: varint user, varint length
//! ```
//!
//! `more` is for causal lengths of 2 and more and for floors.

use super::{HeldFloors, LIST_USERS_MAX, Liker, SlotLikers, spare_for};
use crate::algebra::length::CausalLength;
use crate::encoding::codec::{DecodeCause, DecodeError, Reader, put_varint};
use crate::encoding::digest::Digest;
use crate::mistake;
use crate::storage::gaps;
use crate::storage::interner::UserIndex;
use crate::storage::interner::image::HighestUsers;
use crate::storage::user_set::{DIGEST_BYTES, INLINE_MAX, NO_USER, PackedUserSet, UserSet};

impl SlotLikers {
    /// Appends the users of a post to `bytes`, and returns how many bytes of the heap they take after [`Self::read`].
    pub(crate) fn write(&self, post: u32, bytes: &mut Vec<u8>) -> usize {
        let likers = self.of(post);
        let floors = self.floors.get(&post).copied();
        mistake!("a floor is forgotten by a snapshot" => let floors = None);
        let has_more = likers.has_longer() || floors.is_some();
        let digest = likers.digest();
        let flags = u64::from(digest.is_some()) << 1 | u64::from(has_more);
        put_varint(bytes, likers.count() << 2 | flags);
        let start = bytes.len();
        match self.sets[post as usize].unpack() {
            UserSet::List(list) => bytes.extend_from_slice(&self.heap[list.start()..list.end()]),
            _ => gaps::write(likers.likers().into_iter(), bytes),
        }
        let len = bytes.len() - start;
        digest.iter().for_each(|digest| bytes.extend(digest.to_bytes()));
        if has_more {
            let HeldFloors { own, base } = floors.unwrap_or_default();
            let longer: Vec<_> = likers.longer().collect();
            [own.value(), base.value(), longer.len() as u64]
                .into_iter()
                .chain(longer.iter().flat_map(|(user, length)| [user.0.into(), length.value()]))
                .for_each(|number| put_varint(bytes, number));
        }
        match likers.count() as usize {
            ..=INLINE_MAX if digest.is_none() => 0,
            ..=LIST_USERS_MAX => digest.map_or(0, |_| DIGEST_BYTES) + len + spare_for(len),
            _ => 0,
        }
    }

    /// Space for some posts whose lists will take so many bytes.
    pub(crate) fn with_capacity(posts: usize, heap_bytes: usize) -> Self {
        let (sets, heap) = (Vec::with_capacity(posts), Vec::with_capacity(heap_bytes));
        Self { sets, heap, ..Self::default() }
    }

    /// Adds the next post with its users. Returns the number of its entries.
    pub(crate) fn read(
        &mut self,
        reader: &mut Reader<'_>,
        highest: &mut HighestUsers,
    ) -> Result<u64, DecodeError> {
        let head = reader.varint()?;
        let (likes, has_digest, has_more) = (head >> 2, head & 2 > 0, head & 1 > 0);
        let invalid = |reader: &Reader<'_>| reader.error(DecodeCause::Image("list of likes"));
        let count = usize::try_from(likes).map_err(|_| invalid(reader))?;
        let visit = |user| highest.add(UserIndex(user));
        let len = gaps::checked_len(reader.clone().rest(), count, visit);
        let len = len.ok_or_else(|| invalid(reader))?;
        let bytes = reader.bytes(len as u64)?;
        let digest = if has_digest { Some(Digest::from_bytes(reader.array()?)) } else { None };
        let post = self.sets.len() as u32;
        self.sets.push(PackedUserSet::default());
        match (count, digest) {
            (..=INLINE_MAX, None) => {
                self.sets[post as usize] = PackedUserSet::inline(gaps::users(bytes));
            }
            (..=LIST_USERS_MAX, _) => self.add_list(post, count, bytes, digest),
            (_, Some(digest)) => {
                self.make_bitmap(post, &gaps::users(bytes).collect::<Vec<Liker>>(), digest);
            }
            (_, None) => return Err(invalid(reader)),
        }
        let more = if has_more { self.read_more(post, reader, highest)? } else { 0 };
        Ok(likes + more)
    }

    /// Reads floors and causal lengths. Returns the number of entries that are no likes.
    fn read_more(
        &mut self,
        post: u32,
        reader: &mut Reader<'_>,
        highest: &mut HighestUsers,
    ) -> Result<u64, DecodeError> {
        let length = |reader: &mut Reader<'_>| {
            let number = reader.varint()?;
            CausalLength::new(number).ok_or_else(|| reader.error(DecodeCause::Length(number)))
        };
        let floors = HeldFloors { own: length(reader)?, base: length(reader)? };
        let mut entries = u64::from(floors.own != CausalLength::UNTOUCHED);
        if floors.own.max(floors.base) != CausalLength::UNTOUCHED {
            self.floors.insert(post, floors);
        }
        for _ in 0..reader.varint()? {
            let user = UserIndex(reader.below(NO_USER as usize, "number of a user")? as u32);
            highest.add(user);
            let length = length(reader)?;
            let likes = self.of(post).likes(user);
            if length <= CausalLength::LIKED_ONCE || length.liked() != likes {
                return Err(reader.error(DecodeCause::Length(length.value())));
            }
            entries += u64::from(!likes);
            self.add_longer(post, user, length);
        }
        Ok(entries)
    }
}
