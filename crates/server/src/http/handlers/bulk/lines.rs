//! Splits a stream of bytes into lines, and parses the lines of a bulk write.

use std::borrow::Cow;
use std::fmt;
use std::io::BufRead;

use likewise_api::time::At;
use likewise_state::id::{IdError, Like};
use likewise_state::length::{Action, CausalLength};
use likewise_state::value::Time;
use serde::de::{Deserialize, Deserializer, Error, Visitor};
use utoipa::ToSchema;

use crate::http::limits::LINE_BYTES_MAX;
use crate::http::request::body::object;
use crate::http::request::id::Id;

mod compact;

/// Splits a stream into lines. A line that lies within one piece of the stream is not copied.
#[derive(Debug, Default)]
pub(crate) struct Lines {
    /// The start of a line whose end has not arrived.
    carried: Vec<u8>,
    /// Whether `carried` was returned, so that the next call can clear it.
    is_spent: bool,
    /// Whether the current line is too long and its rest must be skipped.
    is_too_long: bool,
    number: u64,
}

/// One line.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct NumberedLine<'a> {
    /// The line number, starting at 1.
    pub(crate) number: u64,
    /// The line without its line feed; `None` if it is longer than [`LINE_BYTES_MAX`].
    pub(crate) bytes: Option<&'a [u8]>,
}

impl Lines {
    /// Takes the next line from the front of `piece`. `None` once `piece` is used up.
    pub(crate) fn next<'a, 'p: 'a>(&'a mut self, piece: &mut &'p [u8]) -> Option<NumberedLine<'a>> {
        // `skip_until` compares many bytes at once.
        let mut unread = *piece;
        let bytes = unread.skip_until(b'\n').expect("a slice can be read");
        let end = bytes.checked_sub(1).filter(|&last| piece[last] == b'\n');
        self.next_until(end, piece)
    }

    /// Like [`Self::next`], for a line that ends at this index of `piece`, or in a later piece.
    pub(crate) fn next_until<'a, 'p: 'a>(
        &'a mut self,
        end: Option<usize>,
        piece: &mut &'p [u8],
    ) -> Option<NumberedLine<'a>> {
        self.drop_spent();
        let Some(end) = end else {
            self.carry(piece);
            *piece = &[];
            return None;
        };
        let (line, rest) = (&piece[..end], &piece[end + 1..]);
        *piece = rest;
        self.number += 1;
        if self.carried.is_empty() && !self.is_too_long {
            let bytes = (line.len() <= LINE_BYTES_MAX).then_some(line);
            return Some(NumberedLine { number: self.number, bytes });
        }
        self.carry(line);
        Some(self.take_carried())
    }

    /// The last line, if the stream does not end with a line feed.
    pub(crate) fn last(&mut self) -> Option<NumberedLine<'_>> {
        self.drop_spent();
        if self.carried.is_empty() && !self.is_too_long {
            return None;
        }
        self.number += 1;
        Some(self.take_carried())
    }

    /// The number of lines so far.
    pub(crate) const fn number(&self) -> u64 {
        self.number
    }

    fn carry(&mut self, bytes: &[u8]) {
        if self.carried.len() + bytes.len() > LINE_BYTES_MAX {
            self.is_too_long = true;
            self.carried.clear();
        }
        if !self.is_too_long {
            self.carried.extend_from_slice(bytes);
        }
    }

    fn take_carried(&mut self) -> NumberedLine<'_> {
        self.is_spent = true;
        let bytes = if std::mem::take(&mut self.is_too_long) { None } else { Some(&*self.carried) };
        NumberedLine { number: self.number, bytes }
    }

    fn drop_spent(&mut self) {
        if std::mem::take(&mut self.is_spent) {
            self.carried.clear();
        }
    }
}

/// One like of a bulk write: a line of NDJSON, or an item of a JSON array.
#[derive(Debug, serde::Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = BulkLine)]
pub(crate) struct WriteLine<'a> {
    /// The post. An integer counts as the string of its digits.
    #[serde(borrow)]
    #[schema(value_type = String)]
    post: Id<'a>,
    /// The user. An integer counts as the string of its digits.
    #[serde(borrow)]
    #[schema(value_type = String)]
    user: Id<'a>,
    /// Whether the user likes the post. The default is true, and false unlikes the post.
    #[serde(default = "is_true_by_default")]
    liked: bool,
    /// The last version that the client has seen.
    #[serde(default)]
    #[schema(value_type = Option<u64>, maximum = 9_007_199_254_740_991i64)]
    seen: Option<Seen>,
    /// When the user liked the post, if that is not now. It also corrects the time of an existing like.
    #[serde(default)]
    #[schema(value_type = Option<String>, format = DateTime)]
    at: Option<At>,
    /// The kind of the like, `like` by default. A group is not allowed.
    #[serde(borrow, default = "kind_by_default")]
    #[schema(value_type = String, min_length = 1, max_length = 255)]
    kind: Cow<'a, str>,
    /// Whether the line may replace the user's other choice in the group of `kind`. The default is true. With false, the
    /// line needs `seen`, and changes nothing if the user has made another choice, even one that the user has removed since.
    #[serde(default = "is_true_by_default")]
    replace: bool,
}

const fn is_true_by_default() -> bool {
    true
}

const fn kind_by_default() -> Cow<'static, str> {
    Cow::Borrowed("like")
}

/// The `seen` of a line.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Seen(CausalLength);

impl<'de> Deserialize<'de> for Seen {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_u64(SeenVisitor)
    }
}

struct SeenVisitor;

impl<'de> Visitor<'de> for SeenVisitor {
    type Value = Seen;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "an integer from 0 to {} as seen", CausalLength::MAX)
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<Seen, E> {
        let length = CausalLength::new(value);
        let out_of_range = || E::invalid_value(serde::de::Unexpected::Unsigned(value), &self);
        length.map(Seen).ok_or_else(out_of_range)
    }
}

impl<'a> WriteLine<'a> {
    /// Parses a line.
    pub(crate) fn parse(line: &'a [u8]) -> Result<Self, String> {
        // serde_json counts lines within this line, which would confuse readers.
        let reworded = |error: String| error.replace(" at line 1 column ", " at column ");
        let write = compact::parse(line).map_or_else(|| object(line).map_err(reworded), Ok)?;
        if !write.replace && write.seen.is_none() {
            return Err("the line has \"replace\":false without seen; add \"seen\":0".to_owned());
        }
        Ok(write)
    }

    /// The like that the line changes.
    pub(crate) fn like(&self) -> Result<Like<'_>, IdError> {
        Like::new(&self.post.0, &self.kind, &self.user.0)
    }

    /// Whether the line may replace the user's other choice.
    pub(crate) const fn replaces(&self) -> bool {
        self.replace
    }

    /// Like or unlike.
    pub(crate) const fn action(&self) -> Action {
        if self.liked { Action::Like } else { Action::Unlike }
    }

    /// When the user liked the post, if that is not now.
    pub(crate) fn at(&self) -> Option<Time> {
        self.at.map(|At(time)| time)
    }

    /// The last version that the client has seen.
    pub(crate) fn seen(&self) -> Option<CausalLength> {
        self.seen.map(|Seen(length)| length)
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    /// The lines of `pieces` as text; `None` for lines that are too long.
    fn lines(pieces: &[&[u8]]) -> Vec<(u64, Option<String>)> {
        let owned = |line: NumberedLine<'_>| {
            (line.number, line.bytes.map(|bytes| String::from_utf8_lossy(bytes).into_owned()))
        };
        let mut splitter = Lines::default();
        let mut found = Vec::new();
        for piece in pieces {
            let mut rest: &[u8] = piece;
            while let Some(line) = splitter.next(&mut rest) {
                found.push(owned(line));
            }
        }
        found.extend(splitter.last().map(owned));
        found
    }

    #[test]
    fn lines_do_not_depend_on_how_the_stream_is_split() {
        let stream = b"one\n\ntwo\r\nthree";
        let whole = lines(&[stream]);
        let texts: Vec<_> = whole.iter().map(|(_, text)| text.as_deref().unwrap()).collect();
        assert_eq!(texts, ["one", "", "two\r", "three"]);
        for at in 0..=stream.len() {
            assert_eq!(lines(&[&stream[..at], &stream[at..]]), whole, "cut at {at}");
        }
        let bytes: Vec<&[u8]> = stream.chunks(1).collect();
        assert_eq!(lines(&bytes), whole);
    }

    #[test]
    fn a_line_that_is_too_long_does_not_affect_the_others() {
        let fits = vec![b'a'; LINE_BYTES_MAX];
        let long = vec![b'a'; LINE_BYTES_MAX + 1];
        let stream = [&fits[..], b"\n", &long, b"\n", b"x\n", &long].concat();
        for piece in [1, 7, 1_000, 5_000, stream.len()] {
            let pieces: Vec<&[u8]> = stream.chunks(piece).collect();
            let found = lines(&pieces);
            let are_whole: Vec<bool> = found.iter().map(|(_, text)| text.is_some()).collect();
            assert_eq!(are_whole, [true, false, true, false], "pieces of {piece}");
            assert_eq!(found[3].0, 4);
        }
    }

    #[test]
    fn errors_say_what_is_wrong_with_a_line() {
        for (line, expected) in [
            (r#"{"post":"p"}"#, "missing field `user` at column 12"),
            (r#"{"post":"p","user":"u","like":true}"#, "unknown field `like`"),
            (r#"{"post":"p","user":"u","seen":-1}"#, "integer `-1`, expected an integer from 0 to"),
            (r#"{"post":"p","user":"u","seen":9007199254740992}"#, "expected an integer from 0 to"),
            (r#"{"post":"p","user":"u","at":"today"}"#, "\"today\" is not a time; write it like"),
            (r#"{"post":"","user":"u"}"#, "post is empty"),
            (r#"{"post":"p","user":"u","kind":"*"}"#, "kind \"*\" stands for all kinds"),
            (r#"["p","u"]"#, "expected a JSON object, found an array"),
            ("7", "expected a JSON object, found a number"),
            (r#"{"post":1.5,"user":"u"}"#, "expected a string or an integer of 64 bits"),
            ("nonsense", "expected ident at column 2"),
        ] {
            let parsed = WriteLine::parse(line.as_bytes());
            let error = parsed
                .and_then(|line| line.like().map(|_| ()).map_err(|it| it.to_string()))
                .unwrap_err();
            assert!(error.contains(expected), "{line}: {error}");
        }
    }

    #[test]
    fn strings_are_borrowed_unless_they_contain_escapes() {
        let line = WriteLine::parse(br#"{"post":"p","user":"u\u00e9","seen":null}"#).unwrap();
        assert_matches!(line.post.0, Cow::Borrowed("p") if line.user.0 == "u\u{e9}");
        assert_eq!((line.action(), line.seen()), (Action::Like, None));
    }

    #[test]
    fn a_number_is_the_id_with_its_digits() {
        let line = WriteLine::parse(br#"{"post":42,"user":18446744073709551615}"#).unwrap();
        assert_eq!((&*line.post.0, &*line.user.0), ("42", "18446744073709551615"));
    }
}
