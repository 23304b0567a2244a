//! A sorted list of users, each with the time of the like, delta-encoded: each user is stored as the gap to the one
//! before.
//!
//! ```text
//! user*:  varint (gap to the number before << 1 | has a time), then 4 bytes of time if it has one
//! ```
//!
//! If 100 of 300,000 users like a post, each number takes two bytes instead of four. To find a user, all gaps before it
//! must be read, at about a nanosecond each. So lists are kept short.

use crate::algebra::value::Time;
use crate::storage::user_set::NO_USER;

/// The most bytes that a user takes.
pub(crate) const USER_BYTES_MAX: usize = HEAD_BYTES_MAX + TIME_BYTES;

const HEAD_BYTES_MAX: usize = 5;
const TIME_BYTES: usize = 4;

/// A change of a list that inserts or removes one user.
pub(crate) struct Edit {
    /// The offset of the bytes to replace, and their length.
    at: usize,
    old_len: usize,
    /// The new bytes: at most a user and the head of the next one.
    new: [u8; USER_BYTES_MAX + HEAD_BYTES_MAX],
    new_len: usize,
}

/// The first bytes of a user.
#[derive(Clone, Copy)]
struct Head {
    gap: u32,
    has_time: bool,
    /// Their length.
    len: usize,
}

/// Where a user is in a list, or would be inserted.
struct Found {
    at: usize,
    /// The number before it, or 0.
    before: u32,
    /// The head at this offset, which belongs to the wanted user or to the next one.
    here: Option<Head>,
}

impl Head {
    /// The length of the whole user.
    const fn user_len(self) -> usize {
        self.len + if self.has_time { TIME_BYTES } else { 0 }
    }

    /// The time of the user whose head is at the start of `bytes`.
    fn time(self, bytes: &[u8]) -> Option<Time> {
        let time = bytes[self.len..].first_chunk().filter(|_| self.has_time)?;
        Time::new(u32::from_le_bytes(*time))
    }
}

/// The users of a list with their times.
pub(crate) fn users(bytes: &[u8]) -> impl Iterator<Item = (u32, Option<Time>)> {
    let (mut at, mut last) = (0, 0);
    std::iter::from_fn(move || {
        let rest = bytes.get(at..)?;
        let head = read(rest)?;
        at += head.user_len();
        last += head.gap;
        Some((last, head.time(rest)))
    })
}

/// The times of the users in a list, which are faster to read alone.
pub(crate) fn times(mut bytes: &[u8]) -> impl Iterator<Item = Option<Time>> {
    std::iter::from_fn(move || {
        let head = match bytes.first_chunk() {
            // The first byte without its highest bit ends the head. A branch for each length would be mispredicted in
            // lists whose heads take two or three bytes.
            Some(word) => {
                let word = u64::from_le_bytes(*word);
                let end = (!word & 0x80_8080_8080).trailing_zeros() + 1;
                Head { gap: 0, has_time: word & 1 == 1, len: end as usize / 8 }
            }
            None => read(bytes)?,
        };
        let time = head.time(bytes);
        bytes = &bytes[head.user_len()..];
        Some(time)
    })
}

/// The length of the list of `count` users at the start of `bytes`. `None` if it is invalid. Calls `visit` for each user.
pub(crate) fn checked_len(bytes: &[u8], count: usize, mut visit: impl FnMut(u32)) -> Option<usize> {
    let (mut at, mut user) = (0, 0u32);
    for _ in 0..count {
        let rest = bytes.get(at..)?;
        let head = read(rest)?;
        if head.user_len() > rest.len() || (head.gap == 0 && at > 0) {
            return None;
        }
        user = user.checked_add(head.gap).filter(|&user| user < NO_USER)?;
        visit(user);
        at += head.user_len();
    }
    Some(at)
}

/// Appends the list of some users, who must be sorted, to `bytes`.
pub(crate) fn write(users: impl Iterator<Item = (u32, Option<Time>)>, bytes: &mut Vec<u8>) {
    let mut last = 0;
    for (user, time) in users {
        put_user(user - last, time, |byte| bytes.push(byte));
        last = user;
    }
}

/// The time of a user, or `None` if the user is not in the list. O(users before it).
pub(crate) fn get(bytes: &[u8], user: u32) -> Option<Option<Time>> {
    let Found { at, before, here } = find(bytes, user);
    let head = here.filter(|here| before + here.gap == user)?;
    Some(head.time(&bytes[at..]))
}

/// The edit that inserts a user, or `None` if the list already contains it.
pub(crate) fn insertion(bytes: &[u8], user: u32, time: Option<Time>) -> Option<Edit> {
    let Found { at, before, here } = find(bytes, user);
    let mut edit = Edit { at, old_len: 0, new: [0; _], new_len: 0 };
    put_user(user - before, time, |byte| edit.put(byte));
    if let Some(next) = here {
        let number = before + next.gap;
        if number == user {
            return None;
        }
        put_head(number - user, next.has_time, |byte| edit.put(byte));
        edit.old_len = next.len;
    }
    Some(edit)
}

/// The edit that removes a user, or `None` if the list doesn't contain it.
pub(crate) fn removal(bytes: &[u8], user: u32) -> Option<Edit> {
    let Found { at, before, here } = find(bytes, user);
    let head = here.filter(|here| before + here.gap == user)?;
    let mut edit = Edit { at, old_len: head.user_len(), new: [0; _], new_len: 0 };
    if let Some(next) = read(&bytes[at + head.user_len()..]) {
        put_head(head.gap + next.gap, next.has_time, |byte| edit.put(byte));
        edit.old_len += next.len;
    }
    Some(edit)
}

impl Edit {
    const fn put(&mut self, byte: u8) {
        self.new[self.new_len] = byte;
        self.new_len += 1;
    }

    /// The length of a list of `len` bytes after the edit.
    pub(crate) const fn len_after(&self, len: usize) -> usize {
        len - self.old_len + self.new_len
    }

    /// Edits the list in the first `len` bytes of `bytes`, which must have space for the longer list.
    pub(crate) fn apply(&self, bytes: &mut [u8], len: usize) {
        bytes.copy_within(self.at + self.old_len..len, self.at + self.new_len);
        bytes[self.at..self.at + self.new_len].copy_from_slice(&self.new[..self.new_len]);
    }
}

fn find(bytes: &[u8], user: u32) -> Found {
    let (mut at, mut before) = (0, 0);
    while let Some(head) = read(&bytes[at..]) {
        if before + head.gap >= user {
            return Found { at, before, here: Some(head) };
        }
        before += head.gap;
        at += head.user_len();
    }
    Found { at, before, here: None }
}

fn put_user(gap: u32, time: Option<Time>, mut put: impl FnMut(u8)) {
    put_head(gap, time.is_some(), &mut put);
    if let Some(time) = time {
        time.seconds().to_le_bytes().into_iter().for_each(put);
    }
}

fn put_head(gap: u32, has_time: bool, mut put: impl FnMut(u8)) {
    let mut head = u64::from(gap) << 1 | u64::from(has_time);
    while head >= 0x80 {
        put(head as u8 | 0x80);
        head >>= 7;
    }
    put(head as u8);
}

/// The head at the start of `bytes`. `None` at the end, or if it is invalid.
#[inline]
fn read(bytes: &[u8]) -> Option<Head> {
    let head = |head: u32, len| Head { gap: head >> 1, has_time: head & 1 == 1, len };
    // Nearly all heads take one or two bytes.
    match *bytes {
        [] => return None,
        [only, ..] if only < 0x80 => return Some(head(u32::from(only), 1)),
        [low, high, ..] if high < 0x80 => {
            return Some(head(u32::from(low & 0x7f) | u32::from(high) << 7, 2));
        }
        _ => {}
    }
    let mut whole = 0u64;
    for (n, &byte) in bytes.iter().take(HEAD_BYTES_MAX).enumerate() {
        whole |= u64::from(byte & 0x7f) << (7 * n);
        if byte < 0x80 {
            return Some(Head { gap: (whole >> 1) as u32, has_time: whole & 1 == 1, len: n + 1 });
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    fn any_user() -> impl Strategy<Value = u32> {
        prop_oneof![0..20u32, 0..40_000u32, 0..u32::MAX, (u32::MAX - 3)..u32::MAX]
    }

    proptest! {
        #[test]
        fn a_list_is_a_sorted_map(
            steps in prop::collection::vec((any_user(), 0..3u32, any::<bool>()), 0..80)
        ) {
            let (mut model, mut bytes, mut len) = (BTreeMap::new(), vec![0; 1_500], 0);
            for (user, time, is_insertion) in steps {
                let time = Time::new(time * 1_000_000_000);
                prop_assert_eq!(get(&bytes[..len], user), model.get(&user).copied());
                let edit = if is_insertion {
                    insertion(&bytes[..len], user, time)
                } else {
                    removal(&bytes[..len], user)
                };
                prop_assert_eq!(edit.is_some(), is_insertion != model.contains_key(&user));
                if let Some(edit) = edit {
                    edit.apply(&mut bytes, len);
                    len = edit.len_after(len);
                    if is_insertion {
                        model.insert(user, time);
                    } else {
                        model.remove(&user);
                    }
                }
                let mut written = Vec::new();
                write(model.iter().map(|(&user, &time)| (user, time)), &mut written);
                prop_assert_eq!(&written, &bytes[..len], "equal lists have equal bytes");
                prop_assert!(users(&written).eq(model.iter().map(|(&user, &time)| (user, time))));
                prop_assert!(times(&written).eq(model.values().copied()));
            }
        }
    }
}
