//! The images in snapshots of versions 3 and 4, which have the tables of release 0.2.0. Their likes are merged post by post.
//!
//! ```text
//! part 1   varint posts, id*, table, varint count and as many of (8 bytes, varint), 32 bytes, 2 varints, likes*
//! part 2   not needed
//! part 3   varint users, id*, table; until the end: varint position of a user who was erased meanwhile, varint length, text
//! id       optionally 0x79, length, kind; then one of
//!          length up to 0x5f, text | 0x60 + high bits, low byte of length - 0x60, text | 0x78, UUID | 0x80 + prefix, varint
//! table    varint pages; each: varint cells, 4 bytes for each
//! likes    varint (likes << 2 | has a digest << 1 | has more); each: varint (gap to the user before << 1 | has a time), time
//!          16 bytes of digest; more: varint floor, varint base, varint count; each: varint user, varint length from the base on
//! ```
//!
//! Each kind of a post is a post of its own there, and users are numbered as in [`names`](super::names).

use std::collections::BTreeMap;

use parking_lot::Mutex;

use super::invalid;
use crate::algebra::entry::Entry;
use crate::algebra::id::{Kind, PostId, UserId};
use crate::algebra::length::CausalLength;
use crate::algebra::value::Value;
use crate::encoding::codec::{DecodeError, Format, Reader};
use crate::state::State;
use crate::storage::holds::Hold;
use crate::storage::names::place_of;
use crate::storage::short_id::{Prefixes, TextBuffer};

/// The parts of such an image. They refer to parts that come later, so they are kept until all are there.
#[derive(Default)]
pub(super) struct Older {
    posts: Mutex<Vec<Vec<u8>>>,
    users: Vec<(usize, Vec<u8>)>,
    /// The number in the new state of each user, by group and position.
    numbers: BTreeMap<usize, Vec<Option<u32>>>,
    is_used: bool,
    hold: Option<Hold>,
}

impl Older {
    pub(super) const fn is_empty(&self) -> bool {
        !self.is_used
    }

    pub(super) fn add_posts(&mut self, part: &[u8]) {
        self.posts.lock().push(part.to_vec());
        self.is_used = true;
    }

    pub(super) fn add_users(&mut self, group: usize, part: &[u8]) {
        self.users.push((group, part.to_vec()));
    }

    /// Adds all users to a state. After an error, it goes on with the next part.
    pub(super) fn number_users(
        &mut self,
        state: &State,
        prefixes: &Prefixes,
    ) -> Result<(), DecodeError> {
        self.hold = Some(state.store.ids.idle_users.hold());
        let mut result = Ok(());
        for (group, part) in std::mem::take(&mut self.users) {
            let numbers = self.numbers.entry(group).or_default();
            let read = read_users(state, prefixes, &mut Reader::new(&part), numbers);
            result = result.and(read);
            state.sweep_tasks.check_users(numbers.iter().flatten().copied());
        }
        result
    }

    /// Merges parts with posts until none is left, and returns the number of their entries. Several threads can do this at once.
    /// Unless the image `is_whole`, what is invalid or lacks an id is left out.
    pub(super) fn merge(
        &self,
        state: &State,
        prefixes: &Prefixes,
        format: Format,
        is_whole: bool,
    ) -> Result<u64, DecodeError> {
        let (next, mut entries) = (|| self.posts.lock().pop(), 0);
        while let Some(part) = next() {
            let mut is_complete = true;
            let merged = self.merge_posts(state, prefixes, format, &part, &mut is_complete);
            if is_whole {
                entries +=
                    merged.and_then(|len| is_complete.then_some(len).ok_or(invalid("id")))?;
            }
        }
        Ok(entries)
    }

    fn merge_posts(
        &self,
        state: &State,
        prefixes: &Prefixes,
        format: Format,
        part: &[u8],
        is_complete: &mut bool,
    ) -> Result<u64, DecodeError> {
        let (mut ids, mut entries) = (Reader::new(part), 0);
        let posts = ids.varint()?;
        let mut reader = ids.clone();
        (0..posts).try_for_each(|_| read_id(&mut reader, prefixes).map(drop))?;
        skip_table(&mut reader)?;
        (0..reader.varint()?)
            .try_for_each(|_| reader.bytes(8).and_then(|_| reader.varint()).map(drop))?;
        reader.bytes(32).and_then(|_| reader.varint()).and_then(|_| reader.varint())?;
        for _ in 0..posts {
            let ((kind, id), (floor, likes)) =
                (read_id(&mut ids, prefixes)?, read_likes(&mut reader)?);
            let Some(post) = id.as_deref().and_then(|id| PostId::new(id).ok()) else {
                *is_complete = false;
                continue;
            };
            if floor != CausalLength::UNTOUCHED {
                let entry = Entry::decode(post, kind, UserId::FLOOR);
                state.merge_entry(entry, format.read_value(floor.into()), |_, _, _| {});
                entries += 1;
            }
            let numbered = likes.iter().filter_map(|(&user, &value)| {
                let (group, position) = place_of(user);
                Some((
                    (*self.numbers.get(&group)?.get(position as usize)?)?,
                    format.read_value(value),
                ))
            });
            let mut numbered: Vec<_> = numbered.collect();
            *is_complete &= numbered.len() == likes.len();
            entries += numbered.len() as u64;
            state.merge_post(post, kind, &mut numbered, |_, _| {});
        }
        if reader.is_at_end() { Ok(entries) } else { Err(invalid("end")) }
    }
}

fn read_users(
    state: &State,
    prefixes: &Prefixes,
    reader: &mut Reader<'_>,
    numbers: &mut Vec<Option<u32>>,
) -> Result<(), DecodeError> {
    let ids = &state.store.ids;
    let add = |id: &str| Some(ids.users.add(&ids.new_user_key(UserId::new(id).ok()?)));
    for _ in 0..reader.varint()? {
        numbers.push(read_id(reader, prefixes)?.1.as_deref().and_then(add));
    }
    skip_table(reader)?;
    while !reader.is_at_end() {
        let position = reader.below(numbers.len(), "number of a user")?;
        numbers[position] = add(reader.user()?.as_str());
    }
    Ok(())
}

/// A kind and an id. The id is `None` if it was erased, or if its prefix is unknown.
fn read_id<'a>(
    reader: &mut Reader<'a>,
    prefixes: &Prefixes,
) -> Result<(Kind<'a>, Option<String>), DecodeError> {
    let (mut head, mut kind) = (reader.byte()?, Kind::LIKE);
    if head == 0x79 {
        (kind, head) = (reader.kind()?, reader.byte()?);
    }
    // The same in the encoding of `short_id.rs`.
    let encoded = match head {
        0x80.. => [&[head], &reader.varint()?.to_le_bytes()[..]].concat(),
        0x78 => [&[1], reader.bytes(16)?].concat(),
        ..0x60 => [&[0], reader.bytes(head.into())?].concat(),
        _ => {
            let len = 0x60 + (u64::from(head - 0x60) << 8 | u64::from(reader.byte()?));
            [&[0], reader.bytes(len)?].concat()
        }
    };
    let text = prefixes.decode(&encoded, &mut TextBuffer::default()).map(<[u8]>::to_vec);
    Ok((kind, text.and_then(|text| String::from_utf8(text).ok())))
}

fn skip_table(reader: &mut Reader<'_>) -> Result<(), DecodeError> {
    for _ in 0..reader.varint()? {
        let cells = reader.varint()?;
        reader.bytes(cells.saturating_mul(4))?;
    }
    Ok(())
}

/// The floor and the entries of a post.
fn read_likes(
    reader: &mut Reader<'_>,
) -> Result<(CausalLength, BTreeMap<u32, Value>), DecodeError> {
    let (head, mut user, mut likes) = (reader.varint()?, 0u64, Vec::new());
    let number = |user: u64| u32::try_from(user).map_err(|_| invalid("number of a user"));
    let length = |length: u64| CausalLength::new(length).ok_or(invalid("length of a like"));
    for _ in 0..head >> 2 {
        let gap = reader.varint()?;
        user = user.saturating_add(gap >> 1);
        let at = if gap & 1 == 1 { reader.time()? } else { None };
        likes.push((number(user)?, Value::new(CausalLength::LIKED_ONCE, at)));
    }
    reader.bytes(if head & 2 > 0 { 16 } else { 0 })?;
    let mut entries = BTreeMap::from_iter(likes);
    if head & 1 == 0 {
        return Ok((CausalLength::UNTOUCHED, entries));
    }
    let (floor, base) = (length(reader.varint()?)?, length(reader.varint()?)?);
    for _ in 0..reader.varint()? {
        let value = entries.entry(number(reader.varint()?)?).or_default();
        *value = Value::new(reader.length()?, value.at());
    }
    for value in entries.values_mut() {
        *value = Value::new(length(value.length().value() + base.value())?, value.at());
    }
    Ok((floor, entries))
}
