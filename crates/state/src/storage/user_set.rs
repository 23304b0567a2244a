//! The users who like one post, in 24 bytes: up to three users with the times of their likes, or where to find more.
//!
//! ```text
//! user, user, user, 3 times     up to three users, sorted; NO_USER where there are fewer
//! NO_USER, offset, sizes        a list in a buffer of the slot; sizes: how many users, bytes and free bytes
//! NO_USER, number, BITMAP       a bitmap of the slot
//! ```

use crate::algebra::value::Time;

/// A number that no user has.
pub(crate) const NO_USER: u32 = u32::MAX;

/// Marks a bitmap. The sizes of a list never have this value, because their highest bit is 0.
const BITMAP: u32 = u32::MAX - 1;

/// The most users that fit into the 24 bytes.
pub(crate) const INLINE_MAX: usize = 3;

/// A [`UserSet`] in 24 bytes.
#[derive(Clone, Copy)]
pub(crate) struct PackedUserSet {
    words: [u32; INLINE_MAX],
    times: [Option<Time>; INLINE_MAX],
}

/// Where the users of a post are stored.
pub(crate) enum UserSet<'a> {
    /// The users, and the time of each.
    Inline(&'a [u32], &'a [Option<Time>]),
    List(List),
    Bitmap(usize),
}

/// A list of users in the heap: the digest of the post if it is stored, then the encoded users, then free space.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct List {
    /// The offset in the heap.
    pub(crate) at: usize,
    pub(crate) has_digest: bool,
    /// The number of users, at most [`List::USERS_MAX`].
    pub(crate) users: usize,
    /// The bytes of the encoded users.
    pub(crate) len: usize,
    /// The free bytes after them, at most [`List::SPARE_MAX`].
    pub(crate) spare: usize,
}

const SPARE_BITS: u32 = 8;
const LEN_BITS: u32 = 12;
const USERS_BITS: u32 = 9;

/// The bytes of a digest.
pub(crate) const DIGEST_BYTES: usize = 16;

impl List {
    pub(crate) const USERS_MAX: usize = (1 << USERS_BITS) - 1;
    pub(crate) const SPARE_MAX: usize = (1 << SPARE_BITS) - 1;

    /// The offset of the encoded users.
    pub(crate) const fn start(self) -> usize {
        self.at + if self.has_digest { DIGEST_BYTES } else { 0 }
    }

    /// The offset after the encoded users.
    pub(crate) const fn end(self) -> usize {
        self.start() + self.len
    }

    /// All bytes that the list takes in the heap.
    pub(crate) const fn bytes(self) -> usize {
        self.end() - self.at + self.spare
    }
}

impl Default for PackedUserSet {
    fn default() -> Self {
        Self::reference([NO_USER; INLINE_MAX])
    }
}

impl From<List> for PackedUserSet {
    fn from(list: List) -> Self {
        let List { at, has_digest, users, len, spare } = list;
        assert!(users <= List::USERS_MAX && len >> LEN_BITS == 0 && spare <= List::SPARE_MAX);
        let at = u32::try_from(at).expect("the lists of a slot take less than 4 GiB");
        let lengths =
            ((u32::from(has_digest) << USERS_BITS | users as u32) << LEN_BITS) | len as u32;
        Self::reference([NO_USER, at, lengths << SPARE_BITS | spare as u32])
    }
}

impl PackedUserSet {
    /// A set of up to three sorted users.
    pub(crate) fn inline(users: impl Iterator<Item = (u32, Option<Time>)>) -> Self {
        let mut set = Self::default();
        for (at, (user, time)) in users.enumerate() {
            (set.words[at], set.times[at]) = (user, time);
        }
        set
    }

    /// A reference to the bitmap with this number.
    pub(crate) fn bitmap(number: usize) -> Self {
        let number = u32::try_from(number).expect("a slot has fewer bitmaps than posts");
        Self::reference([NO_USER, number, BITMAP])
    }

    const fn reference(words: [u32; INLINE_MAX]) -> Self {
        Self { words, times: [None; INLINE_MAX] }
    }

    #[inline]
    pub(crate) fn unpack(&self) -> UserSet<'_> {
        let inline = |len| UserSet::Inline(&self.words[..len], &self.times[..len]);
        match self.words {
            [NO_USER, _, NO_USER] => inline(0),
            [NO_USER, number, BITMAP] => UserSet::Bitmap(number as usize),
            [NO_USER, at, lengths] => UserSet::List(List {
                at: at as usize,
                has_digest: lengths >> (SPARE_BITS + LEN_BITS + USERS_BITS) == 1,
                users: (lengths >> (SPARE_BITS + LEN_BITS)) as usize & List::USERS_MAX,
                len: (lengths >> SPARE_BITS) as usize & ((1 << LEN_BITS) - 1),
                spare: lengths as usize & List::SPARE_MAX,
            }),
            [_, NO_USER, _] => inline(1),
            [_, _, NO_USER] => inline(2),
            _ => inline(INLINE_MAX),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_form_of_a_set_round_trips_through_24_bytes() {
        assert_eq!(size_of::<PackedUserSet>(), 24);
        for users in 0..=3 {
            let set = PackedUserSet::inline((0..users).map(|user| (user, Time::new(user))));
            let UserSet::Inline(inline, times) = set.unpack() else {
                panic!("{users} users are inline")
            };
            assert!(inline.iter().copied().eq(0..users));
            assert!(times.iter().copied().eq((0..users).map(Time::new)));
        }
        let largest = List {
            at: u32::MAX as usize,
            has_digest: true,
            users: List::USERS_MAX,
            len: (1 << LEN_BITS) - 1,
            spare: List::SPARE_MAX,
        };
        let smallest = List { at: 0, has_digest: false, users: 0, len: 0, spare: 0 };
        for list in [largest, smallest, List { has_digest: false, ..largest }] {
            let set = PackedUserSet::from(list);
            assert!(matches!(set.unpack(), UserSet::List(unpacked) if unpacked == list));
        }
        assert!(matches!(PackedUserSet::bitmap(5).unpack(), UserSet::Bitmap(5)));
    }
}
