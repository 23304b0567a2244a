//! The whole state, for snapshots and for the [copy] that a new node begins with. Users and folders are numbers in it, so no like is looked up to
//! load it. It has no hash tables or indexes, and doesn't depend on how sets are packed in memory.
//!
//! ```text
//! part     byte that says what it is, then:
//!          0  keys: 16 bytes of the table key, 8 bytes of a fingerprint of the key of digests
//!          7  varint number of a slot, then its posts as in `image/posts.rs`
//!          8  varint number of a group, then its users as in `image/names.rs`
//!          9  the same for folders
//!          4  the 128 prefixes of encoded ids, each: varint length + 1 or 0 if there is none, text
//!          5  the floors of users, as a delta
//!          6  for each of these floors: varint number of its clean snapshot, see `state/erasure.rs`
//! ```
//!
//! Parts 1 to 3 are those of [earlier releases](older).
//!
//! Other threads can write while an image is written. Each slot is consistent in itself, and the parts that slots refer
//! to are written after them. What is missing in a slot is in the journal, and merging it twice does no harm.
//! So the users are near the end of an image. If a file has lost its end, most of its likes can't be salvaged.
//!
//! The group of a user depends on the table key, so a node keeps the key of its image. If the key of digests has changed, or
//! the state has another table key, the likes are merged one by one.

use std::ops::Range;

use parking_lot::MutexGuard;

use crate::encoding::codec::{DecodeCause, DecodeError, Reader, put_varint};
use crate::state::State;
use crate::state::entries::USER_FLOORS_PER_PAGE;
use crate::storage::holds::Hold;
use crate::storage::names::GROUPS;
use crate::storage::posts::Posts;
use crate::storage::short_id::PrefixSet;
use crate::storage::slot::SLOTS;
use crate::storage::table_key::TableKey;

mod posts;
mod names;
mod older;
mod loader;
pub mod copy;
mod audit;

pub use loader::{ImageLoader, LoadedImage, salvage};

/// A part of an image.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum ImagePart {
    Keys,
    Posts(usize),
    Users(usize),
    Folders(usize),
    Prefixes,
    UserFloors,
    CleanSnapshots,
    OlderPosts(usize),
    OlderLinks(usize),
    OlderUsers(usize),
}

impl ImagePart {
    /// All parts in the order in which they are written.
    fn all() -> impl Iterator<Item = Self> {
        let posts = std::iter::once(Self::Keys).chain((0..SLOTS).map(Self::Posts));
        let names = (0..GROUPS).map(Self::Users).chain((0..GROUPS).map(Self::Folders));
        posts.chain(names).chain([Self::Prefixes, Self::UserFloors, Self::CleanSnapshots])
    }

    fn write(self, bytes: &mut Vec<u8>) {
        let (head, number) = match self {
            Self::Keys => (0, None),
            Self::OlderPosts(number) => (1, Some(number)),
            Self::OlderLinks(number) => (2, Some(number)),
            Self::OlderUsers(number) => (3, Some(number)),
            Self::Prefixes => (4, None),
            Self::UserFloors => (5, None),
            Self::CleanSnapshots => (6, None),
            Self::Posts(number) => (7, Some(number)),
            Self::Users(number) => (8, Some(number)),
            Self::Folders(number) => (9, Some(number)),
        };
        bytes.push(head);
        number.iter().for_each(|&number| put_varint(bytes, number as u64));
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let slot = |reader: &mut Reader<'_>| reader.below(SLOTS, "number of a slot");
        let group = |reader: &mut Reader<'_>| reader.below(GROUPS, "number of a group");
        Ok(match reader.byte()? {
            0 => Self::Keys,
            1 => Self::OlderPosts(slot(reader)?),
            2 => Self::OlderLinks(group(reader)?),
            3 => Self::OlderUsers(group(reader)?),
            4 => Self::Prefixes,
            5 => Self::UserFloors,
            6 => Self::CleanSnapshots,
            7 => Self::Posts(slot(reader)?),
            8 => Self::Users(group(reader)?),
            9 => Self::Folders(group(reader)?),
            _ => return Err(reader.error(DecodeCause::Image("kind of a part"))),
        })
    }
}

/// The error that says `what` is invalid, where no offset would help.
const fn invalid(what: &'static str) -> DecodeError {
    DecodeError { offset: 0, cause: DecodeCause::Image(what) }
}

/// Begins an image. Other threads can write meanwhile. There is only one image at a time, so this waits for an open one.
#[must_use]
pub fn write(state: &State) -> ImageWriter<'_> {
    ImageWriter::new(state, state.image.lock(), ImagePart::all().collect())
}

/// Begins an image for another node, or returns `None` while another image is open.
///
/// The numbers of clean snapshots are left out, because they are about the files of this node.
#[must_use]
pub fn try_write_for_peer(state: &State) -> Option<ImageWriter<'_>> {
    let parts = ImagePart::all().filter(|&part| part != ImagePart::CleanSnapshots);
    Some(ImageWriter::new(state, state.image.try_lock()?, parts.collect()))
}

fn note_changes(state: &State, is_on: bool) {
    for names in [&state.store.ids.users, &state.store.ids.folders] {
        for group in 0..GROUPS {
            let _earlier_changes = names.note_changes(group, is_on);
        }
    }
}

/// Some bytes of a part, and never none. The parts about the floors of users come in pieces, because their text takes more
/// memory than the floors do.
#[derive(Clone, Copy, Debug)]
pub struct Piece<'a> {
    /// The bytes.
    pub bytes: &'a [u8],
    /// Whether these are the last bytes of their part.
    pub ends_part: bool,
}

/// The parts of an image, without empty ones. As an iterator, it returns copies of them.
pub struct ImageWriter<'a> {
    state: &'a State,
    /// A slot that was written can refer to ids that nothing uses any more.
    holds: Vec<Hold>,
    parts: std::vec::IntoIter<ImagePart>,
    /// A part that has further pieces, and the numbers of the floors for them.
    unfinished: Option<(ImagePart, Range<usize>)>,
    used: PrefixSet,
    /// The buffers for a slot and for a part. The allocator would get large ones from the system anew for each part, which takes
    /// longer than filling them.
    posts: Posts,
    bytes: Vec<u8>,
    /// The state notes the changed links for one image only.
    _alone: MutexGuard<'a, ()>,
}

impl Iterator for ImageWriter<'_> {
    type Item = Vec<u8>;

    fn next(&mut self) -> Option<Vec<u8>> {
        self.next_part().map(<[u8]>::to_vec)
    }
}

impl<'a> ImageWriter<'a> {
    fn new(state: &'a State, alone: MutexGuard<'a, ()>, parts: Vec<ImagePart>) -> Self {
        let ids = &state.store.ids;
        let holds =
            [&ids.erased_users, &ids.idle_users, &ids.idle_posts].map(|holds| holds.hold()).into();
        note_changes(state, true);
        Self {
            state,
            holds,
            parts: parts.into_iter(),
            unfinished: None,
            used: 0,
            posts: Posts::default(),
            bytes: Vec::new(),
            _alone: alone,
        }
    }

    /// About how much of the image has been written, in percent. Posts and users take about half of the bytes each.
    #[must_use]
    pub fn percent(&self) -> u8 {
        match self.parts.as_slice().first() {
            Some(ImagePart::Keys) => 0,
            Some(ImagePart::Posts(slot)) => (50 * slot / SLOTS) as u8,
            Some(ImagePart::Users(group)) => (50 + 50 * group / GROUPS) as u8,
            _ => 99,
        }
    }

    /// The next part as a whole, or `None` at the end.
    pub fn next_part(&mut self) -> Option<&[u8]> {
        self.next_piece()?;
        while let Some((part, floors)) = self.unfinished.take() {
            self.append_page(part, floors);
        }
        Some(&self.bytes)
    }

    /// The next piece, or `None` at the end.
    pub fn next_piece(&mut self) -> Option<Piece<'_>> {
        if let Some((part, floors)) = self.unfinished.take() {
            self.bytes.clear();
            self.append_page(part, floors);
        } else {
            let mut part = self.parts.next()?;
            while !self.write(part) {
                part = self.parts.next()?;
            }
        }
        Some(Piece { bytes: &self.bytes, ends_part: self.unfinished.is_none() })
    }

    /// Appends what a part says about the first page of these floors of users, and notes the other floors as unfinished.
    fn append_page(&mut self, part: ImagePart, floors: Range<usize>) {
        let page = floors.start..floors.end.min(floors.start + USER_FLOORS_PER_PAGE);
        self.unfinished = (page.end < floors.end).then_some((part, page.end..floors.end));
        if part == ImagePart::CleanSnapshots {
            for &snapshot in &self.state.user_floors.read().clean.of_floors[page] {
                put_varint(&mut self.bytes, snapshot);
            }
        } else if !page.is_empty() {
            let delta = self.state.some_user_floors(page.start as u32, page.len());
            // All pages together are one delta, so only the first page keeps the byte with the version.
            self.bytes.extend_from_slice(&delta.as_bytes()[usize::from(page.start > 0)..]);
        }
    }

    /// Writes the first piece of a part into the buffer, and returns whether the part has any content.
    fn write(&mut self, part: ImagePart) -> bool {
        let State { store, keys, user_floors, .. } = self.state;
        let bytes = &mut self.bytes;
        bytes.clear();
        if part == ImagePart::Users(0) {
            // Users must not be linked to posts that had lost their entries when their slots were written.
            self.state.finish_cuts();
        }
        part.write(bytes);
        let head = bytes.len();
        match part {
            ImagePart::Keys => {
                bytes.extend(keys.table.0);
                bytes.extend(keys.digest.fingerprint().to_le_bytes());
            }
            ImagePart::Posts(slot) => {
                posts::write(&store.slots[slot], &mut self.posts, &mut self.used, bytes)
            }
            ImagePart::Users(group) => names::write(&store.ids.users, group, &mut self.used, bytes),
            ImagePart::Folders(group) => names::write(&store.ids.folders, group, &mut 0, bytes),
            ImagePart::Prefixes => store.ids.prefixes.write(self.used, bytes),
            ImagePart::UserFloors | ImagePart::CleanSnapshots => {
                let floors = 0..user_floors.read().len();
                self.append_page(part, floors);
            }
            ImagePart::OlderPosts(_) | ImagePart::OlderLinks(_) | ImagePart::OlderUsers(_) => {}
        }
        self.bytes.len() > head
    }
}

impl Drop for ImageWriter<'_> {
    /// The next snapshot must not have the users who were erased during this one.
    fn drop(&mut self) {
        note_changes(self.state, false);
        self.holds.clear();
        self.state.remove_users(usize::MAX);
    }
}

/// Whether these bytes begin as a part of an image does.
#[must_use]
pub fn may_be_part(bytes: &[u8]) -> bool {
    ImagePart::read(&mut Reader::new(bytes)).is_ok()
}

/// The key of the hash tables in an image, from its first part.
///
/// # Errors
/// If it is another part.
pub fn table_key(part: &[u8]) -> Result<TableKey, DecodeError> {
    read_keys(part).map(|(table, _)| table)
}

/// Whether an image was written with the key of digests that `state` has, from its first part.
///
/// # Errors
/// If it is another part.
pub fn has_digest_key_of(part: &[u8], state: &State) -> Result<bool, DecodeError> {
    read_keys(part).map(|(_, digest)| digest == state.keys.digest.fingerprint())
}

fn read_keys(part: &[u8]) -> Result<(TableKey, u64), DecodeError> {
    let mut reader = Reader::new(part);
    match ImagePart::read(&mut reader)? {
        ImagePart::Keys => Ok((TableKey(reader.array()?), u64::from_le_bytes(reader.array()?))),
        _ => Err(reader.error(DecodeCause::Image("first part"))),
    }
}
