//! The whole state as a stream of chunks of bounded size, for snapshots and for bulk transfer to peers.
//!
//! ```text
//! version 2 or 3
//! varint   number of users that are new in this stream; each: varint length, id
//! group*:  varint post length, post, kind length (0 = the default kind), kind
//!          varint (entries << 1 | has times); each:
//!                varint (gap to the user number before << 1 | has a length)
//!                varint length, where it is not 1
//!                4 bytes of time, if the group has times and the user likes the post; 0 = unknown
//! ```
//!
//! Only version 3 is written. The others are in old snapshots. Version 1 has no times, and
//! the number of entries is not shifted.
//!
//! The first chunk that refers to a user contains the id. Users are numbered from 0 in the order of their ids in the
//! stream, and later chunks refer to these numbers. So chunks must be read in order. Within a group the numbers
//! ascend, so that most gaps take one or two bytes. A large post is split into several groups.

use std::collections::BTreeMap;

use crate::algebra::entry::Entry;
use crate::algebra::id::{ID_BYTES_MAX, Kind, PostId, UserId};
use crate::algebra::length::CausalLength;
use crate::algebra::value::Value;
use crate::encoding::codec::{DecodeCause, DecodeError, Format, Reader};
use crate::mistake;
use crate::state::State;
use crate::storage::holds::Hold;
use crate::storage::slot::SLOTS;

mod writer;

pub use writer::ChunkWriter;

/// A chunk ends when it has at least this many bytes.
const CHUNK_BYTES: usize = 64 << 10;

/// The most entries in a group. This bounds how far a chunk can grow beyond [`CHUNK_BYTES`].
const GROUP_ENTRIES_MAX: usize = 1_024;

/// The largest chunk: a full one plus a group of users with the longest ids. Readers reject a larger one.
pub const CHUNK_BYTES_MAX: usize = CHUNK_BYTES + (GROUP_ENTRIES_MAX + 2) * (ID_BYTES_MAX + 24);

const NO_NUMBER: u32 = u32::MAX;

impl State {
    /// The whole state in chunks of at most [`CHUNK_BYTES_MAX`] bytes. Other threads can write meanwhile: each slot is
    /// consistent in itself, and merging needs no more.
    pub fn chunks(&self) -> impl Iterator<Item = Vec<u8>> {
        let mut stream = ChunkWriter::default();
        let mut ready = Vec::new().into_iter();
        let mut slots = 0..SLOTS;
        std::iter::from_fn(move || {
            loop {
                if let Some(chunk) = ready.next() {
                    return Some(chunk);
                }
                ready = match slots.next() {
                    Some(slot) => stream.slot(self, slot).into_iter(),
                    None => return stream.finish(),
                };
            }
        })
    }
}

/// Merges the chunks of one stream into a state.
///
/// A later chunk can refer to any earlier user by number. So users without entries stay in memory while a loader exists.
#[derive(Default)]
pub struct ChunkLoader {
    /// The number on this node of each user in the stream, or [`NO_NUMBER`].
    users: Vec<u32>,
    /// The ids that get no number on this node, by their number in the stream: the empty id of floors, and erased users.
    /// A number would bring the id of an erased user back into the state.
    unnumbered: BTreeMap<usize, Box<str>>,
    hold: Option<Hold>,
}

/// A chunk whose new users have been added to the state.
pub struct ResolvedChunk<'a>(Format, Reader<'a>);

impl ChunkLoader {
    /// Merges the next chunk into `state`, which must be the same for all chunks, and returns its number of entries.
    ///
    /// # Errors
    /// The first invalid part and its offset. The entries before it have been merged, and are valid.
    pub fn load(&mut self, state: &State, chunk: &[u8]) -> Result<usize, DecodeError> {
        Format::V3.require_in(chunk)?;
        let chunk = self.resolve(state, chunk)?;
        let merged = self.merge(state, &chunk);
        state.settle();
        merged
    }

    /// Like [`Self::load`], and calls `on_new` for each entry that has changed the state. It may leave work for
    /// [`State::sweep`].
    ///
    /// # Errors
    /// Those of [`Self::load`].
    pub fn load_with(
        &mut self,
        state: &State,
        chunk: &[u8],
        mut on_new: impl FnMut(Entry<'_>, Value),
    ) -> Result<usize, DecodeError> {
        Format::V3.require_in(chunk)?;
        let chunk = self.resolve(state, chunk)?;
        self.merge_with(state, &chunk, &mut on_new)
    }

    /// The first half of [`Self::load`]: adds the new users of the next chunk. This must be done in order.
    /// Unlike `load`, it takes the older versions of stored chunks too.
    ///
    /// # Errors
    /// Those of [`Self::load`].
    pub fn resolve<'a>(
        &mut self,
        state: &State,
        chunk: &'a [u8],
    ) -> Result<ResolvedChunk<'a>, DecodeError> {
        let (format, mut reader) = Format::read(chunk)?;
        mistake!("each chunk starts with an empty user table" => self.users.clear());
        let ids = &state.store.ids;
        let first = self.users.len();
        self.hold.get_or_insert_with(|| ids.idle_users.hold());
        let read = (0..reader.varint()?).try_for_each(|_| {
            let id = reader.user()?;
            if id == UserId::FLOOR || state.is_erased(id) {
                self.unnumbered.insert(self.users.len(), id.as_str().into());
                self.users.push(NO_NUMBER);
            } else {
                self.users.push(ids.users.add(&ids.new_user_key(id)));
            }
            Ok(())
        });
        // All likes of a user may turn out to be void.
        let added = self.users[first..].iter().copied().filter(|&user| user != NO_NUMBER);
        state.sweep_tasks.check_users(added);
        read?;
        Ok(ResolvedChunk(format, reader))
    }

    /// The second half of [`Self::load`], which takes most of the time. Several threads can merge chunks in any order.
    /// Call [`State::settle`] after the last one.
    ///
    /// # Errors
    /// Those of [`Self::load`].
    pub fn merge(&self, state: &State, chunk: &ResolvedChunk<'_>) -> Result<usize, DecodeError> {
        self.merge_with(state, chunk, &mut |_, _| {})
    }

    fn merge_with(
        &self,
        state: &State,
        ResolvedChunk(format, reader): &ResolvedChunk<'_>,
        on_new: &mut dyn FnMut(Entry<'_>, Value),
    ) -> Result<usize, DecodeError> {
        let mut reader = reader.clone();
        let mut entries = 0;
        let mut likes = Vec::new();
        while !reader.is_at_end() {
            let len = reader.varint()?;
            let post = reader.post(len)?;
            let kind = reader.kind()?;
            likes.clear();
            entries += read_group(*format, &mut reader, |number, value| {
                let known = usize::try_from(number).ok().and_then(|at| self.users.get(at));
                let user = *known.ok_or(DecodeCause::UnknownUser(number))?;
                match self.unnumbered.get(&(number as usize)).filter(|_| user == NO_NUMBER) {
                    Some(id) => {
                        let entry = Entry::stored(post, kind, id);
                        state.merge_entry(entry, value, |entry, value, _| on_new(entry, value));
                    }
                    None => likes.push((user, value)),
                }
                Ok(())
            })?;
            state.merge_post(post, kind, &mut likes, &mut *on_new);
        }
        Ok(entries)
    }
}

/// Reads the entries of a group, each as the number of its user and its value. Returns how many there are.
fn read_group(
    format: Format,
    reader: &mut Reader<'_>,
    mut visit: impl FnMut(u64, Value) -> Result<(), DecodeCause>,
) -> Result<usize, DecodeError> {
    let (len, has_times) = match (format, reader.varint()?) {
        (Format::V1, len) => (len, false),
        (_, len) => (len >> 1, len & 1 == 1),
    };
    let mut number = 0u64;
    for _ in 0..len {
        let head = reader.varint()?;
        number = number.saturating_add(head >> 1);
        let length = if head & 1 == 1 { reader.length()? } else { CausalLength::LIKED_ONCE };
        let at = if has_times && length.liked() { reader.time()? } else { None };
        visit(number, format.read_value(Value::new(length, at)))
            .map_err(|cause| reader.error(cause))?;
    }
    Ok(len as usize)
}

/// A chunk whose entries have the numbers of their users in place of ids.
#[derive(Default)]
struct Unresolved<'a> {
    new_users: Vec<UserId<'a>>,
    entries: Vec<(PostId<'a>, Kind<'a>, u64, Value)>,
}

/// Reads a stream of which some chunks are lost.
///
/// A lost chunk takes the ids of its new users with it, and their count. Later users get their numbers all the same: a
/// chunk refers to each of its new users, so the highest number in a chunk is that of its last new user.
impl State {
    /// Merges every entry that these chunks of one stream hold completely. Call [`Self::settle`] afterwards.
    pub fn salvage_chunks(&self, chunks: &[&[u8]]) {
        let mut users = BTreeMap::new();
        for chunk in chunks.iter().filter_map(|chunk| decode(chunk).ok()) {
            let highest = chunk.entries.iter().map(|&(_, _, number, _)| number).max();
            let Some(highest) = highest else { continue };
            users.extend((0..=highest).rev().zip(chunk.new_users.into_iter().rev()));
            for (post, kind, number, value) in chunk.entries {
                if let Some(&user) = users.get(&number) {
                    self.merge_entry(Entry::decode(post, kind, user), value, |_, _, _| {});
                }
            }
        }
    }
}

fn decode(bytes: &[u8]) -> Result<Unresolved<'_>, DecodeError> {
    let (format, mut reader) = Format::read(bytes)?;
    let mut chunk = Unresolved::default();
    for _ in 0..reader.varint()? {
        chunk.new_users.push(reader.user()?);
    }
    while !reader.is_at_end() {
        let len = reader.varint()?;
        let post = reader.post(len)?;
        let kind = reader.kind()?;
        read_group(format, &mut reader, |number, value| {
            chunk.entries.push((post, kind, number, value));
            Ok(())
        })?;
    }
    Ok(chunk)
}
