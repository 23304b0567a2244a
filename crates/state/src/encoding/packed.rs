//! The encoding of a list of entries with a number and a time each, for deltas and client writes.
//!
//! ```text
//! version 2 or 3
//! entry*:  varint  0 = same post and kind as the entry before; else the post's length in bytes
//!          [post, kind length (0 = the default kind), kind]   unless the same
//!          varint user length, user
//!          varint (number << 1 | has a time), 4 bytes of time if it has one
//! ```
//!
//! Version 1 is only read. It has no times, and the number is not shifted.
//!
//! Consecutive entries of one post contain its id once. The same bytes go to disk and to peers, so a batch is encoded
//! only once.

use crate::algebra::entry::Entry;
use crate::algebra::floor::Floor;
use crate::algebra::id::{Kind, Like, PostId, UserId};
use crate::algebra::value::Time;
use crate::encoding::codec::{
    DecodeCause, DecodeError, Format, Reader, put_kind, put_varint, take_varint,
};

/// The most bytes that an entry takes besides its ids: three lengths, the number and the time.
const ENTRY_BYTES_MORE: usize = 2 + 1 + 2 + 10 + 4;

/// A small list grows fourfold, but by at most this many bytes. A larger list doubles.
const SMALL_LIST_BYTES: usize = 4 << 10;

/// An append-only list of (entry, number, time).
#[derive(Clone, Debug)]
pub struct Packed {
    format: Format,
    /// The version and the entries. A new list has no bytes at all, and so needs no allocation.
    bytes: Vec<u8>,
    len: usize,
    /// The offset of the last entry's post, the post's length, and the length of the kind after it.
    last: Option<(usize, usize, usize)>,
}

impl PartialEq for Packed {
    /// `last` is only a cache.
    fn eq(&self, other: &Self) -> bool {
        self.as_bytes() == other.as_bytes()
    }
}

impl Eq for Packed {}

impl Default for Packed {
    /// A list whose numbers are no lengths. Its version names only the layout, which versions 2 and 3 share.
    fn default() -> Self {
        Self::new(Format::V2)
    }
}

impl Packed {
    /// An empty list.
    pub(crate) fn new(format: Format) -> Self {
        debug_assert!(format != Format::V1, "version 1 is only read");
        Self { format, bytes: Vec::new(), len: 0, last: None }
    }

    /// The format of the encoded list.
    #[must_use]
    pub const fn format(&self) -> Format {
        self.format
    }

    /// Appends an entry, in time proportional to its bytes. The number has at most 63 bits.
    #[inline]
    pub fn push(&mut self, entry: Entry<'_>, number: u64, time: Option<Time>) {
        let (post, kind, user) = entry.encode();
        let ids = [post.as_str(), kind.as_str(), user.as_str()];
        self.make_room(ids.map(str::len).iter().sum::<usize>() + ENTRY_BYTES_MORE);
        if self.is_same_post_as_last(post, kind) {
            self.bytes.push(0);
        } else {
            let post = post.as_str();
            put_varint(&mut self.bytes, post.len() as u64);
            let start = self.bytes.len();
            self.bytes.extend_from_slice(post.as_bytes());
            put_kind(&mut self.bytes, kind);
            let kind_len = self.bytes.len() - start - post.len() - 1;
            self.last = Some((start, post.len(), kind_len));
        }
        let user = user.as_str();
        put_varint(&mut self.bytes, user.len() as u64);
        self.bytes.extend_from_slice(user.as_bytes());
        put_varint(&mut self.bytes, number << 1 | u64::from(time.is_some()));
        if let Some(time) = time {
            self.bytes.extend(time.seconds().to_le_bytes());
        }
        self.len += 1;
    }

    /// Appends all entries of another list. O(bytes).
    pub fn append(&mut self, other: &Self) {
        assert!(self.format == other.format, "two lists of different versions");
        if other.is_empty() {
            return;
        }
        self.make_room(other.bytes.len());
        self.bytes.extend_from_slice(&other.bytes[1..]);
        self.len += other.len;
        // The next entry contains its post again.
        self.last = None;
    }

    /// Moves entries from `unread` to this list, until none is left or this list `is_full` at so many entries and bytes.
    /// `on_number` gets the number of each entry. The ids are copied without being decoded, which is much faster.
    pub(crate) fn take_from(
        &mut self,
        unread: &mut Unread<'_>,
        is_full: impl Fn(usize, usize) -> bool,
        mut on_number: impl FnMut(u64),
    ) {
        assert!(self.format == unread.format, "two lists of different versions");
        if unread.bytes.is_empty() {
            return;
        }
        // This list may end with another post, so the first entry must name its post.
        unread.skip_post();
        self.make_room(unread.post.len());
        self.bytes.extend_from_slice(unread.post);
        let start = unread.bytes;
        let taken = loop {
            on_number(unread.skip_user_and_number());
            self.len += 1;
            let taken = start.len() - unread.bytes.len();
            if unread.bytes.is_empty() || is_full(self.len, self.bytes.len() + taken) {
                break taken;
            }
            unread.skip_post();
        };
        self.bytes.extend_from_slice(&start[..taken]);
        self.last = None;
    }

    /// All entries, for [`Self::take_from`].
    pub(crate) fn unread(&self) -> Unread<'_> {
        Unread { format: self.format, bytes: &self.as_bytes()[1..], post: &[] }
    }

    /// Changes the version to another one with the same layout.
    pub(crate) fn relabel(&mut self, format: Format) {
        self.format = format;
        if let Some(version) = self.bytes.first_mut() {
            *version = format as u8;
        }
    }

    /// Prepares the list for this many more bytes of entries. Most lists have one entry, and get just the room for that one.
    #[inline]
    fn make_room(&mut self, bytes: usize) {
        let len = self.bytes.len();
        if len == 0 {
            self.bytes.reserve_exact(1 + bytes);
            self.bytes.push(self.format as u8);
        } else if self.bytes.capacity() - len < bytes {
            self.bytes.reserve(bytes.max((3 * len).min(SMALL_LIST_BYTES)));
        }
    }

    #[inline]
    fn is_same_post_as_last(&self, post: PostId<'_>, kind: Kind<'_>) -> bool {
        let Some((start, post_len, kind_len)) = self.last else { return false };
        let kind_start = start + post_len + 1;
        &self.bytes[start..start + post_len] == post.as_str().as_bytes()
            && match kind_len {
                0 => kind.is_like(),
                _ => &self.bytes[kind_start..kind_start + kind_len] == kind.as_str().as_bytes(),
            }
    }

    /// The number of entries.
    #[must_use]
    pub const fn len(&self) -> usize {
        self.len
    }

    /// Whether there are no entries.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// The encoded list.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        match self.format {
            _ if !self.bytes.is_empty() => &self.bytes,
            Format::V1 => &[Format::V1 as u8],
            Format::V2 => &[Format::V2 as u8],
            Format::V3 => &[Format::V3 as u8],
        }
    }

    /// Validates an encoded list. `check` tells whether a number is valid.
    ///
    /// # Errors
    /// The first invalid entry and its offset.
    pub fn decode(bytes: Vec<u8>, check: impl FnMut(u64) -> bool) -> Result<Self, DecodeError> {
        Format::V2.require_in(&bytes)?;
        Self::decode_stored(bytes, check)
    }

    /// Like [`Self::decode`], and also takes the layout of version 1.
    pub(super) fn decode_stored(
        bytes: Vec<u8>,
        mut check: impl FnMut(u64) -> bool,
    ) -> Result<Self, DecodeError> {
        let mut entries = Entries::new(&bytes)?;
        let mut len = 0;
        while let Some(entry) = entries.read() {
            let (_, number, _) = entry?;
            if !check(number) {
                return Err(entries.reader.error(DecodeCause::Length(number)));
            }
            len += 1;
        }
        let format = entries.format;
        // The next entry repeats its post: a few bytes more, and simpler than looking for the last one.
        Ok(Self { format, bytes, len, last: None })
    }

    /// The entries, in the order in which they were pushed.
    pub fn iter(&self) -> impl Iterator<Item = Item<'_>> {
        self.items::<false>()
    }

    /// The same for the writes of clients. There, a group such as `vote:` with a user is a like, and not a floor.
    pub fn iter_with_groups(&self) -> impl Iterator<Item = Item<'_>> {
        self.items::<true>()
    }

    fn items<const WITH_GROUPS: bool>(&self) -> impl Iterator<Item = Item<'_>> {
        let mut entries =
            Entries::new(self.as_bytes()).expect("packed bytes start with the version");
        std::iter::from_fn(move || {
            let item = entries.read()?.expect("packed bytes were checked when they came in");
            Some(match item {
                (Entry::Floor(Floor::Kind(post, kind)), number, time)
                    if WITH_GROUPS && kind.is_group() && entries.user != UserId::FLOOR =>
                {
                    (Like { post, kind, user: entries.user }.into(), number, time)
                }
                item => item,
            })
        })
    }
}

/// The entries of a list that have not been moved to another list yet. The list has checked their bytes.
pub struct Unread<'a> {
    format: Format,
    bytes: &'a [u8],
    /// The encoded post and kind of the last entry that was read.
    post: &'a [u8],
}

impl Unread<'_> {
    #[inline]
    fn skip_post(&mut self) {
        let start = self.bytes;
        let post_len = take_varint(&mut self.bytes) as usize;
        if post_len > 0 {
            let kind_len = usize::from(self.bytes[post_len]);
            self.bytes = &self.bytes[post_len + 1 + kind_len..];
            self.post = &start[..start.len() - self.bytes.len()];
        }
    }

    /// Skips the rest of an entry, and returns its number.
    #[inline]
    fn skip_user_and_number(&mut self) -> u64 {
        let user_len = take_varint(&mut self.bytes) as usize;
        self.bytes = &self.bytes[user_len..];
        let number = take_varint(&mut self.bytes);
        let time_len = if number & 1 == 1 { 4 } else { 0 };
        self.bytes = &self.bytes[time_len..];
        number >> 1
    }
}

/// An entry with its number and its time.
pub type Item<'a> = (Entry<'a>, u64, Option<Time>);

struct Entries<'a> {
    format: Format,
    reader: Reader<'a>,
    /// The ids of the last entry.
    post: Option<(PostId<'a>, Kind<'a>)>,
    user: UserId<'a>,
}

impl<'a> Entries<'a> {
    fn new(bytes: &'a [u8]) -> Result<Self, DecodeError> {
        let (format, reader) = Format::read(bytes)?;
        Ok(Self { format, reader, post: None, user: UserId::FLOOR })
    }

    #[inline]
    fn read(&mut self) -> Option<Result<Item<'a>, DecodeError>> {
        if self.reader.is_at_end() { None } else { Some(self.read_entry()) }
    }

    fn read_entry(&mut self) -> Result<Item<'a>, DecodeError> {
        match self.reader.varint()? {
            0 => {}
            len => self.post = Some((self.reader.post(len)?, self.reader.kind()?)),
        }
        let (post, kind) =
            self.post.ok_or_else(|| self.reader.error(DecodeCause::NothingBefore))?;
        self.user = self.reader.user()?;
        let entry = Entry::decode(post, kind, self.user);
        let number = self.reader.varint()?;
        match self.format {
            Format::V1 => Ok((entry, number, None)),
            _ if number & 1 == 0 => Ok((entry, number >> 1, None)),
            _ => Ok((entry, number >> 1, self.reader.time()?)),
        }
    }
}
