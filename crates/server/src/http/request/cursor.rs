//! Cursors: where the next page of a list begins.
//!
//! A cursor is the last item of the page before, so every node accepts it at any time. It is hexadecimal because that
//! needs no escaping in URLs and shells. A number that sorts the list comes first, and dots separate the ids that differ
//! from item to item: `69a3f5c4-616e6e.2b31` has a time, a user and a kind.

use likewise_state::hex;

use crate::http::request::parameter::CURSOR;
use crate::http::response::error::ApiError;

/// The cursor for the page after an item. Empty ids are left out.
pub(crate) fn write(number: Option<u64>, ids: &[&str]) -> String {
    let mut text = number.map(|number| format!("{number:x}-")).unwrap_or_default();
    text.reserve(ids.iter().map(|id| 2 * id.len() + 1).sum());
    for (index, id) in ids.iter().filter(|id| !id.is_empty()).enumerate() {
        text.extend((index > 0).then_some('.'));
        hex::append(id.as_bytes(), &mut text);
    }
    text
}

/// The number in a cursor, or 0 for a list without numbers, and the ids for which `has_ids` is true. The others are empty.
pub(crate) fn read<T: TryFrom<u64> + Default, const N: usize>(
    cursor: &str,
    has_number: bool,
    has_ids: [bool; N],
) -> Result<(T, [String; N]), ApiError> {
    let read = || {
        let (number, ids) = if has_number { cursor.split_once('-')? } else { ("0", cursor) };
        let number = u64::from_str_radix(number, 16).ok().filter(|_| !number.starts_with('+'))?;
        let (mut texts, mut ids) = (ids.split('.'), [const { String::new() }; N]);
        for (id, _) in ids.iter_mut().zip(has_ids).filter(|&(_, has_id)| has_id) {
            *id = read_id(texts.next()?)?;
        }
        texts.next().is_none().then_some((T::try_from(number).ok()?, ids))
    };
    let valid =
        "`next` from an earlier response to the same request, or omit it to start at the beginning";
    read().ok_or_else(|| CURSOR.invalid(cursor, valid))
}

fn read_id(digits: &str) -> Option<String> {
    String::from_utf8(hex::decode(digits)?).ok().filter(|id| !id.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cursors_contain_the_last_item() {
        assert_eq!(write(Some(0x69a3_f5c4), &["", "ann", "+1"]), "69a3f5c4-616e6e.2b31");
        for user in ["a", "\u{1f600}/ %.", "0"] {
            assert_eq!(read(&write(None, &[user]), false, [true]).unwrap(), (0u32, [user.into()]));
            for at in [0, 1, u32::MAX] {
                let cursor = write(Some(at.into()), &["", user, "k"]);
                let expected = (at, ["", user, "k"].map(String::from));
                assert_eq!(read(&cursor, true, [false, true, true]).unwrap(), expected);
            }
        }
        for cursor in ["", "6", "6g", "ff", "+1", "0-61", "61.61"] {
            assert!(read::<u32, 1>(cursor, false, [true]).is_err(), "{cursor:?}");
        }
        for cursor in ["", "61", "-61", "+1-61", "1-", "100000000-61", "1-6g", "1-61."] {
            assert!(read::<u32, 1>(cursor, true, [true]).is_err(), "{cursor:?}");
        }
    }
}
