//! Cursors: where the next page of a list begins.
//!
//! A cursor is the last item of the page before, so every node accepts it at any time. It is hexadecimal because that
//! needs no escaping in URLs and shells. In lists that are sorted by time, the time comes first: `69a3f5c4-616e6e`.

use std::fmt::Write as _;

use likewise_state::value::Time;

use crate::http::request::parameter::CURSOR;
use crate::http::response::error::ApiError;

/// The cursor for the page after the item with this id.
pub(crate) fn after_id(id: &str) -> String {
    id.bytes().fold(String::with_capacity(2 * id.len()), |mut text, byte| {
        write!(text, "{byte:02x}").expect("writing to a string can't fail");
        text
    })
}

/// The cursor for the page after the item with this time and id.
pub(crate) fn after_time(at: Option<Time>, id: &str) -> String {
    format!("{:x}-{}", at.map_or(0, Time::seconds), after_id(id))
}

/// Cuts a page that was read with one item more than `limit`. Returns the cursor for the next page, if there is one.
pub(crate) fn cut<T>(
    page: &mut Vec<T>,
    limit: usize,
    cursor_after: impl FnOnce(&T) -> String,
) -> Option<String> {
    let is_last = page.len() <= limit;
    page.truncate(limit);
    page.last().filter(|_| !is_last).map(cursor_after)
}

/// The id in a cursor.
pub(crate) fn id(cursor: &str) -> Result<String, ApiError> {
    read_id(cursor).ok_or_else(|| invalid(cursor))
}

/// The time and the id in a cursor of a list that is sorted by time.
pub(crate) fn time_and_id(cursor: &str) -> Result<(Option<Time>, String), ApiError> {
    let read = || {
        let (seconds, id) = cursor.split_once('-')?;
        let is_hex = !seconds.starts_with('+');
        let seconds = u32::from_str_radix(seconds, 16).ok().filter(|_| is_hex)?;
        Some((Time::new(seconds), read_id(id)?))
    };
    read().ok_or_else(|| invalid(cursor))
}

fn read_id(hex: &str) -> Option<String> {
    let digit = |byte: u8| char::from(byte).to_digit(16).map(|digit| digit as u8);
    let pairs = hex.as_bytes().chunks(2);
    let bytes = pairs.map(|pair| Some(digit(pair[0])? << 4 | digit(*pair.get(1)?)?));
    let bytes: Option<Vec<u8>> = bytes.collect();
    String::from_utf8(bytes?).ok().filter(|id| !id.is_empty())
}

fn invalid(cursor: &str) -> ApiError {
    let valid =
        "`next` from an earlier response to the same request, or omit it to start at the beginning";
    CURSOR.invalid(cursor, valid)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cursors_contain_the_last_item() {
        for user in ["a", "\u{1f600}/ %", "0"] {
            assert_eq!(id(&after_id(user)).unwrap(), user);
            for at in [None, Time::new(1), Time::new(u32::MAX)] {
                assert_eq!(time_and_id(&after_time(at, user)).unwrap(), (at, user.to_owned()));
            }
        }
        for cursor in ["", "6", "6g", "ff", "+1", "0-61"] {
            assert!(id(cursor).is_err(), "{cursor:?}");
        }
        for cursor in ["", "61", "-61", "+1-61", "1-", "100000000-61", "1-6g"] {
            assert!(time_and_id(cursor).is_err(), "{cursor:?}");
        }
    }
}
