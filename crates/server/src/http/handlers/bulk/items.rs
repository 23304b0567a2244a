//! Splits the body of a bulk write, which has one object a line, or is a JSON array of objects.

use bytes::Bytes;

use crate::http::handlers::bulk::lines::{Lines, NumberedLine};
use crate::http::limits::LINE_BYTES_MAX;

/// The byte-order mark of UTF-8, with which some programs start a file.
const MARK: &[u8] = b"\xef\xbb\xbf";

/// Splits a stream into the lines of a text, or the items of an array.
#[derive(Debug)]
pub(crate) enum Items {
    /// The beginning, if it does not show yet which of both follows.
    Start(Vec<u8>),
    Lines(Lines),
    Array(Array),
}

impl Default for Items {
    fn default() -> Self {
        Self::Start(Vec::new())
    }
}

impl Items {
    /// Returns the next data to split, without the byte-order mark. It is empty until the beginning is complete.
    pub(crate) fn begin(&mut self, data: Bytes) -> Bytes {
        let Self::Start(start) = self else { return data };
        let data = match start.is_empty() {
            true => data,
            false => [&start[..], &data[..]].concat().into(),
        };
        let Some(is_array) = is_array(&data) else {
            *start = data.to_vec();
            return Bytes::new();
        };
        *self = match is_array {
            true => Self::Array(Array::default()),
            false => Self::Lines(Lines::default()),
        };
        let mark = if data.starts_with(MARK) { MARK.len() } else { 0 };
        data.slice(mark..)
    }

    /// Takes the next item from the front of `piece`. `None` once `piece` is used up.
    pub(crate) fn next<'a, 'p: 'a>(&'a mut self, piece: &mut &'p [u8]) -> Option<NumberedLine<'a>> {
        match self {
            Self::Start(_) => None,
            Self::Lines(lines) => lines.next(piece),
            Self::Array(array) => array.next(piece),
        }
    }

    /// The last line, if the stream does not end with a line feed.
    pub(crate) fn last(&mut self) -> Option<NumberedLine<'_>> {
        if let Self::Lines(lines) = self { lines.last() } else { None }
    }

    /// What is wrong after the last item, and its number.
    pub(crate) fn problem(&self) -> Option<(u64, &'static str)> {
        let unfinished = "the array has no end, so the body is incomplete; send it again";
        match self {
            Self::Start(start) => start.contains(&b'[').then_some((1, unfinished)),
            Self::Lines(_) => None,
            Self::Array(array) if !array.is_closed => Some((array.items.number() + 1, unfinished)),
            Self::Array(array) => array.has_more.then(|| {
                let problem = "there is more after the array; send one array, or one object a line";
                (array.items.number() + 1, problem)
            }),
        }
    }
}

/// Whether a body is an array of objects. `None` if its beginning is not complete. An array of anything else counts as
/// a line, which is rejected without affecting the others.
fn is_array(start: &[u8]) -> Option<bool> {
    // The limit keeps a body of endless white space from being buffered without end.
    let is_cut = start.len() <= LINE_BYTES_MAX;
    if is_cut && MARK.starts_with(start) {
        return None;
    }
    let text = start.strip_prefix(MARK).unwrap_or(start).trim_ascii_start();
    let first = match text {
        [b'[', rest @ ..] => rest.trim_ascii_start().first(),
        [_, ..] => return Some(false),
        [] => None,
    };
    match first {
        None if is_cut => None,
        first => Some(matches!(first, Some(b'{' | b']'))),
    }
}

/// Splits an array at the commas between its items.
#[derive(Debug, Default)]
pub(crate) struct Array {
    items: Lines,
    is_open: bool,
    is_closed: bool,
    /// Whether anything but white space follows the array.
    has_more: bool,
    /// The number of open brackets and braces within the item.
    depth: u32,
    is_in_string: bool,
    is_after_backslash: bool,
}

impl Array {
    fn next<'a, 'p: 'a>(&'a mut self, piece: &mut &'p [u8]) -> Option<NumberedLine<'a>> {
        if !self.is_open {
            let bracket = piece.iter().position(|&byte| byte == b'[')?;
            *piece = &piece[bracket + 1..];
            self.is_open = true;
        }
        if self.is_closed {
            self.has_more |= !piece.trim_ascii().is_empty();
            *piece = &[];
            return None;
        }
        let end = piece.iter().position(|&byte| self.is_end(byte));
        self.items.next_until(end, piece)
    }

    /// Whether this byte ends an item.
    fn is_end(&mut self, byte: u8) -> bool {
        if self.is_in_string {
            self.is_in_string = byte != b'"' || self.is_after_backslash;
            self.is_after_backslash = byte == b'\\' && !self.is_after_backslash;
            return false;
        }
        match byte {
            b'"' => self.is_in_string = true,
            b',' if self.depth == 0 => return true,
            b']' if self.depth == 0 => self.is_closed = true,
            b'{' | b'[' => self.depth += 1,
            b'}' | b']' => self.depth = self.depth.saturating_sub(1),
            _ => {}
        }
        self.is_closed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The items of a body that arrives in pieces of this size, and the number of the item after which it is wrong.
    fn items(body: &[u8], size: usize) -> (Vec<String>, Option<u64>) {
        let (mut items, mut found) = (Items::default(), Vec::new());
        let text = |line: NumberedLine<'_>| {
            String::from_utf8_lossy(line.bytes.unwrap_or(b"too long")).trim().to_owned()
        };
        for piece in body.chunks(size) {
            let data = items.begin(Bytes::copy_from_slice(piece));
            let mut rest = &data[..];
            while let Some(item) = items.next(&mut rest) {
                found.push(text(item));
            }
        }
        found.extend(items.last().map(text));
        (found, items.problem().map(|(number, _)| number))
    }

    #[test]
    fn arrays_and_lines_do_not_depend_on_how_the_stream_is_split() {
        let long = format!("[{{\"a\":\"{}\"}},7]", "x".repeat(LINE_BYTES_MAX));
        for (body, expected, problem) in [
            (r#"[{"a":"]},\""},{"b":[1,{}]}]"#, &[r#"{"a":"]},\""}"#, r#"{"b":[1,{}]}"#][..], None),
            ("\u{feff} [\n {},\n {}\n]\n", &["{}", "{}"], None),
            ("\u{feff}{}\n{}", &["{}", "{}"], None),
            ("[\"ann\",\"p\"]\n{}", &["[\"ann\",\"p\"]", "{}"], None),
            ("[{},{", &["{}"], Some(2)),
            ("[{}]\n{}", &["{}"], Some(2)),
            ("[", &[], Some(1)),
            (" \n", &[], None),
            (&long, &["too long", "7"], None),
        ] {
            for size in [1, 2, 3, 7, body.len()] {
                let expected = expected.iter().map(|&item| item.to_owned()).collect();
                assert_eq!(items(body.as_bytes(), size), (expected, problem), "{body} by {size}");
            }
        }
    }
}
