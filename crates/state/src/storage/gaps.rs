//! A list of entries, sorted by user and delta-encoded: each user is stored as the gap to the one before.
//!
//! ```text
//! entry    varint   gap to the user before << 1 | is plain, which means length 1 and a time
//!          varint   length << 1 | has a time, unless it is plain
//!          4 bytes  of time, if it has one
//! ```
//!
//! Lengths are counted from the floor of the post, so nearly all entries are plain. If 100 of 300,000 users like a post,
//! each takes six bytes. To find a user, all gaps before it must be read. So lists are kept short.

use std::ops::Range;

use crate::algebra::length::CausalLength;
use crate::algebra::value::{Time, Value};
use crate::encoding::codec::{DecodeCause, DecodeError, Reader, for_varint, take_varint};
use crate::storage::names::NAMES_END;

/// A user's number, and the value of the user's entry.
pub(crate) type UserEntry = (u32, Value);

/// A change of a list: a range of its bytes, and what replaces them.
pub(super) struct Edit {
    pub(super) range: Range<usize>,
    /// The entry that was there.
    pub(super) before: Option<Value>,
    /// At most an entry and the gap of the next one.
    new: [u8; 24],
    len: usize,
}

/// The entries of a list.
#[inline]
pub(crate) fn entries(mut list: &[u8]) -> impl Iterator<Item = UserEntry> + Clone {
    let mut user = 0;
    std::iter::from_fn(move || {
        let head = (!list.is_empty()).then(|| take_head(&mut list))?;
        user += (head >> 1) as u32;
        Some((user, take_value(head, &mut list)))
    })
}

/// The value of a user. O(users before it), at a nanosecond or two each.
#[inline]
pub(super) fn get(list: &[u8], user: u32) -> Option<Value> {
    let (mut rest, before) = seek(list, user);
    let head = (!rest.is_empty()).then(|| take_head(&mut rest))?;
    (before + (head >> 1) as u32 == user).then(|| take_value(head, &mut rest))
}

/// Appends the list of some entries, which must be sorted, to `bytes`.
pub(crate) fn write(entries: impl Iterator<Item = UserEntry>, bytes: &mut Vec<u8>) {
    let mut last = 0;
    for (user, value) in entries {
        put_entry(user - last, value, |byte| bytes.push(byte));
        last = user;
    }
}

/// The edit that adds, replaces or removes the entry of a user.
#[inline]
pub(super) fn edit(list: &[u8], user: u32, value: Option<Value>) -> Edit {
    let (mut rest, mut last) = seek(list, user);
    let start = list.len() - rest.len();
    let mut edit = Edit { range: start..start, before: None, new: [0; _], len: 0 };
    let mut read = last;
    if let Some(value) = value {
        put_entry(user - last, value, |byte| edit.put(byte));
        last = user;
    }
    while !rest.is_empty() {
        let head = take_head(&mut rest);
        read += (head >> 1) as u32;
        if read > user {
            for_varint(u64::from(read - last) << 1 | head & 1, |byte| edit.put(byte));
            break;
        }
        edit.before = Some(take_value(head, &mut rest));
    }
    edit.range.end = list.len() - rest.len();
    edit
}

impl Edit {
    const fn put(&mut self, byte: u8) {
        self.new[self.len] = byte;
        self.len += 1;
    }

    pub(super) fn new_bytes(&self) -> &[u8] {
        &self.new[..self.len]
    }
}

/// What a list has in all.
#[derive(Clone, Copy, Default)]
pub(crate) struct Summary {
    pub(crate) likes: u64,
    pub(crate) newest: Option<Time>,
    pub(crate) position_max: u64,
}

/// Reads and checks a list of `len` entries above `base` from a file.
#[inline]
pub(crate) fn read<'a>(
    reader: &mut Reader<'a>,
    len: u64,
    base: CausalLength,
) -> Result<(&'a [u8], Summary), DecodeError> {
    let invalid = || reader.error(DecodeCause::Image("list of likes"));
    let position = |length: CausalLength| {
        let above = CausalLength::new(base.value() + length.value()).filter(|&sum| sum > base);
        above.map(|length| length.parts().position).ok_or_else(invalid)
    };
    let position_max = if len > 0 { position(CausalLength::LIKED_ONCE)? } else { 0 };
    let (all, mut summary) =
        (reader.clone().rest(), Summary { likes: len, newest: None, position_max });
    let (mut rest, mut user, mut gap_min) = (all, 0, 0);
    for _ in 0..len {
        let (gap, at, bytes) = match read_plain(rest) {
            Some(plain) => plain,
            None => {
                let (gap, value, bytes) = read_any(rest).ok_or_else(invalid)?;
                summary.likes -= u64::from(!value.liked());
                summary.position_max = position(value.length())?.max(summary.position_max);
                (gap, value.at(), bytes)
            }
        };
        user += gap;
        if gap < gap_min || user >= u64::from(NAMES_END) {
            return Err(invalid());
        }
        (rest, gap_min, summary.newest) = (&rest[bytes..], 1, summary.newest.max(at));
    }
    Ok((reader.bytes((all.len() - rest.len()) as u64)?, summary))
}

/// The gap, the time and the bytes of a plain entry whose gap takes up to four bytes. It has no branch for each length, which
/// would often be mispredicted.
#[inline]
fn read_plain(list: &[u8]) -> Option<(u64, Option<Time>, usize)> {
    let word = u64::from_le_bytes(*list.first_chunk()?);
    // The first byte without its highest bit ends a varint.
    let bits = (!word & 0x8080_8080).trailing_zeros() + 1;
    if bits > 32 || word & 1 == 0 {
        return None;
    }
    let head = word & ((1 << bits) - 1);
    let head =
        head & 0x7f | head >> 1 & 0x7f << 7 | head >> 2 & 0x7f << 14 | head >> 3 & 0x7f << 21;
    Some((head >> 1, Time::new((word >> bits) as u32), bits as usize / 8 + 4))
}

/// The same with the value, for any entry that is valid.
fn read_any(list: &[u8]) -> Option<(u64, Value, usize)> {
    let mut reader = Reader::new(list);
    let head = reader.varint().ok()?;
    let more = if head & 1 == 1 { 3 } else { reader.varint().ok()? };
    let at = if more & 1 == 1 { reader.time().ok()? } else { None };
    Some((
        head >> 1,
        Value::new(CausalLength::new(more >> 1)?, at),
        list.len() - reader.rest().len(),
    ))
}

/// The list from the first user on who is not before this one, and the user before that or 0.
#[inline]
fn seek(mut list: &[u8], user: u32) -> (&[u8], u32) {
    // Both are doubled, like the gaps in their bytes.
    let (mut before, wanted) = (0, u64::from(user) << 1);
    loop {
        // Nearly all entries of a long list are plain, and their gaps take up to two bytes.
        let (head, rest) = match *list {
            [a @ ..0x80, _, _, _, _, ref rest @ ..] if a & 1 == 1 => (u64::from(a), rest),
            [a, b @ ..0x80, _, _, _, _, ref rest @ ..] if a & 0x81 == 0x81 => {
                (u64::from(a & 0x7f) | u64::from(b) << 7, rest)
            }
            [] => break,
            _ => {
                let mut rest = list;
                let head = take_head(&mut rest);
                let has_time = head & 1 == 1 || take_varint(&mut rest) & 1 == 1;
                (head | 1, &rest[if has_time { 4 } else { 0 }..])
            }
        };
        if before + head > wanted {
            break;
        }
        (list, before) = (rest, before + head - 1);
    }
    (list, (before >> 1) as u32)
}

#[inline]
fn take_head(list: &mut &[u8]) -> u64 {
    // Nearly all take up to three bytes.
    let (head, rest) = match **list {
        [a @ ..0x80, ref rest @ ..] => (u64::from(a), rest),
        [a, b @ ..0x80, ref rest @ ..] => (u64::from(a & 0x7f) | u64::from(b) << 7, rest),
        [a, b, c @ ..0x80, ref rest @ ..] => {
            (u64::from(a & 0x7f) | u64::from(b & 0x7f) << 7 | u64::from(c) << 14, rest)
        }
        _ => return take_varint(list),
    };
    *list = rest;
    head
}

#[inline]
fn take_value(head: u64, list: &mut &[u8]) -> Value {
    let more = if head & 1 == 1 { 3 } else { take_varint(list) };
    let mut at = None;
    if let Some((time, rest)) = list.split_first_chunk().filter(|_| more & 1 == 1) {
        (at, *list) = (Time::new(u32::from_le_bytes(*time)), rest);
    }
    Value::new(CausalLength::new(more >> 1).unwrap_or(CausalLength::MAX), at)
}

#[inline]
fn put_entry(gap: u32, value: Value, mut put: impl FnMut(u8)) {
    let more = value.length().value() << 1 | u64::from(value.at().is_some());
    for_varint(u64::from(gap) << 1 | u64::from(more == 3), &mut put);
    if more != 3 {
        for_varint(more, &mut put);
    }
    if let Some(time) = value.at() {
        time.seconds().to_le_bytes().into_iter().for_each(put);
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    fn any_user() -> impl Strategy<Value = u32> {
        prop_oneof![0..20u32, 0..40_000u32, 0..NAMES_END, NAMES_END - 3..NAMES_END]
    }

    fn any_value() -> impl Strategy<Value = Value> {
        let length = prop_oneof![1..4u64, 1..=CausalLength::MAX.value()];
        (length, 0..3u32).prop_map(|(length, time)| {
            Value::new(CausalLength::new(length).unwrap(), Time::new(time * 1_000_000_000))
        })
    }

    proptest! {
        #[test]
        fn a_list_is_a_sorted_map(
            steps in prop::collection::vec((any_user(), prop::option::of(any_value())), 0..80)
        ) {
            let (mut model, mut list) = (BTreeMap::new(), Vec::new());
            for (user, value) in steps {
                prop_assert_eq!(get(&list, user), model.get(&user).copied());
                let edit = edit(&list, user, value);
                let before = match value {
                    Some(value) => model.insert(user, value),
                    None => model.remove(&user),
                };
                prop_assert_eq!(edit.before, before);
                list.splice(edit.range.clone(), edit.new_bytes().iter().copied());
                let mut written = Vec::new();
                write(model.clone().into_iter(), &mut written);
                prop_assert_eq!(&written, &list, "equal lists have equal bytes");
                prop_assert!(entries(&list).eq(model.clone()));
                let checked = read(&mut Reader::new(&list), model.len() as u64, CausalLength::UNTOUCHED);
                let likes = model.values().filter(|value| value.liked()).count() as u64;
                prop_assert_eq!(checked.map(|(list, summary)| (list, summary.likes)), Ok((&list[..], likes)));
            }
        }
    }
}
