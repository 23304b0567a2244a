//! The whole state as it is in memory, for snapshots on the disk of one node: to load it, no like is hashed or looked up.
//!
//! ```text
//! part     byte that says what it is, then:
//!          0  keys: 16 bytes of the hash tables, 8 bytes of a fingerprint of the key of digests
//!          1  varint number of a slot, then as in `slot/image.rs`
//!          2  varint number of a shard of users, then their posts as in `user_posts/image.rs`
//!          3  varint number of a shard of users, then their ids as in `interner/image.rs`
//!          4  prefixes of ids, each: varint length + 1 or 0 if there is none, text
//!          5  the floors of users, as a delta
//!          6  for each of these floors: varint number of its clean snapshot, see `erased_ids.rs`
//! ```
//!
//! Other threads can write while an image is written. Each slot is consistent in itself, and the parts that slots refer
//! to are written after them. What is missing in a slot is in the journal, and merging it twice does no harm.
//!
//! An image is for this node only. Its hash tables depend on the table key, so a node keeps the key of its image. If
//! the key of digests has changed, or the state has another table key, the likes are merged one by one.

use std::collections::BTreeSet;

use parking_lot::Mutex;

use crate::encoding::codec::{DecodeCause, DecodeError, Format, Reader, put_varint};
use crate::encoding::delta::Delta;
use crate::indexes::user_posts::image::ChangedPosts;
use crate::indexes::user_posts::{PostRef, UserPosts};
use crate::reconciliation::chunk::{ChunkLoader, ChunkWriter};
use crate::state::{Keys, State, Totals};
use crate::storage::interner::image::HighestUsers;
use crate::storage::interner::{ErasedUser, UserIndex, Users};
use crate::storage::short_id::image::PrefixSet;
use crate::storage::slot::{SLOTS, Slot};
use crate::storage::table_key::TableKey;

mod salvage;

/// A part of an image.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Part {
    Keys,
    Slot(usize),
    UserPosts(usize),
    Users(usize),
    Prefixes,
    UserFloors,
    CleanSnapshots,
}

impl Part {
    /// All parts in the order in which they are written.
    fn all() -> impl Iterator<Item = Self> {
        let slots = std::iter::once(Self::Keys).chain((0..SLOTS).map(Self::Slot));
        let posts = UserPosts::shards().map(Self::UserPosts);
        let users = posts.chain(Users::shards().map(Self::Users));
        slots.chain(users).chain([Self::Prefixes, Self::UserFloors, Self::CleanSnapshots])
    }

    fn write(self, bytes: &mut Vec<u8>) {
        let (head, number) = match self {
            Self::Keys => (0, None),
            Self::Slot(number) => (1, Some(number)),
            Self::UserPosts(number) => (2, Some(number)),
            Self::Users(number) => (3, Some(number)),
            Self::Prefixes => (4, None),
            Self::UserFloors => (5, None),
            Self::CleanSnapshots => (6, None),
        };
        bytes.push(head);
        number.iter().for_each(|&number| put_varint(bytes, number as u64));
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Ok(match reader.byte()? {
            0 => Self::Keys,
            1 => Self::Slot(reader.below(SLOTS, "number of a slot")?),
            2 => Self::UserPosts(reader.below(UserPosts::shards().end, "number of a shard")?),
            3 => Self::Users(reader.below(Users::shards().end, "number of a shard")?),
            4 => Self::Prefixes,
            5 => Self::UserFloors,
            6 => Self::CleanSnapshots,
            _ => return Err(reader.error(DecodeCause::Image("kind of a part"))),
        })
    }
}

impl State {
    /// The parts of an image, without empty ones. Other threads can write meanwhile, but there can be only one image at a
    /// time.
    pub fn image(&self) -> impl Iterator<Item = Vec<u8>> {
        let (changes, mut used) = (Changes::remember(self), PrefixSet::default());
        Part::all().filter_map(move |part| {
            let _ = &changes;
            let mut bytes = Vec::new();
            part.write(&mut bytes);
            let head = bytes.len();
            self.write_part(part, &mut used, &mut bytes);
            (bytes.len() > head).then_some(bytes)
        })
    }

    /// Appends a part to `bytes`, unless it is empty.
    fn write_part(&self, part: Part, used: &mut PrefixSet, bytes: &mut Vec<u8>) {
        match part {
            Part::Keys => {
                bytes.extend(self.keys.table.0);
                bytes.extend(self.keys.digest.fingerprint().to_le_bytes());
            }
            Part::Slot(number) => {
                // Copied, because encoding takes ten times as long, and writers wait for the lock.
                let slot = self.slots[number].read().clone();
                slot.write(used, bytes);
            }
            Part::UserPosts(shard) => self.user_posts.write(shard, bytes),
            Part::Users(shard) => self.users.write(shard, used, bytes),
            Part::Prefixes => self.codec.prefixes.write(*used, bytes),
            Part::UserFloors => {
                let mut delta = Delta::default();
                for (pseudonym, floor) in self.user_floors.read().iter() {
                    pseudonym.with_entry(None, |entry| delta.push(entry, floor));
                }
                bytes.extend_from_slice(if delta.is_empty() { &[] } else { delta.as_bytes() });
            }
            Part::CleanSnapshots => {
                for &snapshot in &self.user_floors.read().clean.of_floors {
                    put_varint(bytes, snapshot);
                }
            }
        }
    }
}

/// Remembers what other threads change while an image is written, until it is dropped.
struct Changes<'a>(&'a State);

impl<'a> Changes<'a> {
    fn remember(state: &'a State) -> Self {
        state.users.keep_erased(true);
        state.user_posts.remember_changes(true);
        Self(state)
    }
}

impl Drop for Changes<'_> {
    fn drop(&mut self) {
        self.0.user_posts.remember_changes(false);
        self.0.users.keep_erased(false);
    }
}

/// Whether these bytes begin as a part of an image does.
#[must_use]
pub fn may_be_part(bytes: &[u8]) -> bool {
    Part::read(&mut Reader::new(bytes)).is_ok()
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
    match Part::read(&mut reader)? {
        Part::Keys => Ok((TableKey(reader.array()?), u64::from_le_bytes(reader.array()?))),
        _ => Err(reader.error(DecodeCause::Image("first part"))),
    }
}

/// Loads an image into a state: first the parts, then what they say of each other is checked.
pub struct ImageLoader<'a> {
    target: Target<'a>,
    found: Mutex<Found>,
}

/// An image whose parts were all loaded.
pub struct LoadedImage<'a> {
    target: Target<'a>,
    found: Found,
    /// The number of posts in each slot.
    posts: Vec<u32>,
}

struct Target<'a> {
    state: &'a State,
    /// Takes the image if `state` has other keys, or likes.
    other: Option<State>,
}

impl Target<'_> {
    fn get(&self) -> &State {
        self.other.as_ref().unwrap_or(self.state)
    }
}

/// What the parts contain besides the likes.
#[derive(Default)]
struct Found {
    parts: BTreeSet<Part>,
    highest_users: HighestUsers,
    used_prefixes: PrefixSet,
    prefixes: PrefixSet,
    changed: ChangedPosts,
    erased: Vec<ErasedUser>,
    user_floors: Delta,
    clean_snapshots: Vec<u64>,
}

impl<'a> ImageLoader<'a> {
    /// Begins with the first part.
    ///
    /// # Errors
    /// If it is another part.
    pub fn new(state: &'a State, first: &[u8]) -> Result<Self, DecodeError> {
        let (table, digest) = read_keys(first)?;
        let fits = state.keys.table == table
            && state.keys.digest.fingerprint() == digest
            && state.totals() == Totals::default();
        let other = (!fits).then(|| State::new(Keys { table, ..state.keys }));
        let found = Found { parts: BTreeSet::from([Part::Keys]), ..Found::default() };
        Ok(Self { target: Target { state, other }, found: Mutex::new(found) })
    }

    /// Loads one of the other parts, and returns its number of entries. Several threads can do this at once.
    ///
    /// # Errors
    /// If the part is invalid. The state must not be used then.
    pub fn load(&self, part: &[u8]) -> Result<u64, DecodeError> {
        let state = self.target.get();
        let (mut reader, mut entries) = (Reader::new(part), 0);
        let (mut used, mut users) = (PrefixSet::default(), HighestUsers::default());
        let part = Part::read(&mut reader)?;
        if !self.found.lock().parts.insert(part) {
            return Err(reader.error(DecodeCause::Image("number of a part")));
        }
        match part {
            Part::Keys => {}
            Part::Slot(number) => {
                let slot;
                (slot, entries) = Slot::read(&mut reader, &mut used, &mut users)?;
                *state.slots[number].write() = slot;
            }
            Part::UserPosts(shard) => {
                let changed = state.user_posts.read(shard, &mut reader)?;
                self.found.lock().changed.extend(changed);
            }
            Part::Users(shard) => {
                let erased = state.users.read(shard, &mut reader, &mut used)?;
                self.found.lock().erased.extend(erased);
            }
            Part::Prefixes => {
                let prefixes = state.codec.prefixes.read(&mut reader)?;
                self.found.lock().prefixes = prefixes;
            }
            Part::UserFloors => {
                let floors = Delta::decode(reader.rest().to_vec())?;
                entries = floors.len() as u64;
                self.found.lock().user_floors = floors;
            }
            Part::CleanSnapshots => {
                let snapshots = &mut self.found.lock().clean_snapshots;
                while !reader.is_at_end() {
                    snapshots.push(reader.varint()?);
                }
            }
        }
        let mut found = self.found.lock();
        found.used_prefixes |= used;
        found.highest_users.merge(users);
        if reader.is_at_end() { Ok(entries) } else { Err(reader.error(DecodeCause::Image("end"))) }
    }

    /// Ends the image after its last part.
    pub fn loaded(self) -> LoadedImage<'a> {
        let Self { target, found } = self;
        let slots = target.get().slots.iter();
        let posts = slots.map(|slot| slot.read().posts.numbers().end).collect();
        LoadedImage { target, found: found.into_inner(), posts }
    }
}

impl LoadedImage<'_> {
    /// Checks that all that the parts refer to exists. This is work for up to 64 threads: each checks another `share`.
    ///
    /// # Errors
    /// If they contradict each other. The state must not be used then.
    pub fn check(&self, share: usize, shares: usize) -> Result<(), DecodeError> {
        let invalid = |what| Err(Reader::new(&[]).error(DecodeCause::Image(what)));
        let (state, found) = (self.target.get(), &self.found);
        if !state.users.have(&found.highest_users) {
            return invalid("number of a user");
        }
        if found.used_prefixes & !found.prefixes != 0 {
            return invalid("prefix of an id");
        }
        let is_valid = |user: UserIndex, post: PostRef| {
            // A post can be new since the slot was written.
            let is_changed = || found.changed.get(&user).is_some_and(|posts| posts.contains(&post));
            post.number() < self.posts[post.slot()] || is_changed()
        };
        for shard in Users::shards().skip(share).step_by(shares) {
            state.user_posts.check(shard, state.users.shard_len(shard), is_valid)?;
        }
        Ok(())
    }

    /// Makes the state whole after it was checked. `format` is the latest one of the release that wrote the image.
    /// Call [`State::settle`] after this.
    pub fn finish(self, format: Format) {
        let Self { target, found, .. } = self;
        let state = target.get();
        for (user, changed) in found.changed {
            state.correct_posts(user, &changed);
        }
        for ErasedUser { user, id } in found.erased {
            state.drop_likes_of_erased(user, &id);
        }
        if format < Format::V3 {
            state.renumber();
        }
        for slot in &state.slots {
            slot.read().posts.likers.floors().for_each(|(_, floor)| state.seen_floors.add(floor));
        }
        state.merge_deltas(std::slice::from_ref(&found.user_floors));
        if let Some(other) = &target.other {
            other.move_into(target.state);
        }
        target.state.load_clean_snapshots(&found.user_floors, &found.clean_snapshots);
    }
}

impl State {
    /// Corrects the list of a user's posts: those of `changed` belong there if there is a like.
    fn correct_posts(&self, user: UserIndex, changed: &BTreeSet<PostRef>) {
        let is_entry = |post: &PostRef| {
            let posts = &self.slots[post.slot()].read().posts;
            post.number() < posts.numbers().end
                && posts.likers.of(post.number()).entry(user).is_some()
        };
        let mut posts = self.user_posts.of(user);
        posts.retain(|post| !changed.contains(post));
        posts.extend(changed.iter().copied().filter(is_entry));
        self.user_posts.replace(user, posts.into_iter());
    }

    /// Merges all entries into another state, slot by slot, and frees them.
    fn move_into(&self, to: &Self) {
        let (mut writer, mut loader) = (ChunkWriter::default(), ChunkLoader::default());
        let mut merge = |chunk: Vec<u8>| {
            let chunk = loader.resolve(to, &chunk).expect("it was just written");
            loader.merge(to, &chunk).expect("it was just written");
        };
        for slot in 0..SLOTS {
            writer.slot(self, slot).into_iter().for_each(&mut merge);
            *self.slots[slot].write() = Slot::default();
        }
        writer.finish().into_iter().for_each(merge);
    }
}
