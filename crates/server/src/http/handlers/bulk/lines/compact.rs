//! A shortcut for the lines that `likewise import` sends, which have a fixed order of fields and no white space:
//!
//! ```text
//! {"post":"42","user":"7","kind":"heart","liked":true,"seen":0,"at":"2026-03-01T08:15:00Z"}
//! ```
//!
//! Only `post` and `user` are required. Every other line is left to `serde_json`, which also words all errors.

use likewise_api::time::At;
use likewise_state::length::CausalLength;

use super::{Seen, WriteLine, is_true_by_default, kind_by_default};
use crate::http::request::id::Id;

/// Parses a valid line of this form. `None` for any other line.
pub(super) fn parse(line: &[u8]) -> Option<WriteLine<'_>> {
    let mut rest = Rest(str::from_utf8(line).ok()?.strip_prefix("{\"post\":")?);
    let post = Id(rest.string()?.into());
    rest.skip(",\"user\":").then_some(())?;
    let user = Id(rest.string()?.into());
    let kind = if rest.skip(",\"kind\":") { rest.string()?.into() } else { kind_by_default() };
    let liked = if rest.skip(",\"liked\":") { rest.flag()? } else { is_true_by_default() };
    let seen = if rest.skip(",\"seen\":") { Some(Seen(rest.length()?)) } else { None };
    let at = if rest.skip(",\"at\":") { Some(At::parse(rest.string()?).ok()?) } else { None };
    let replace = if rest.skip(",\"replace\":") { rest.flag()? } else { is_true_by_default() };
    (rest.0 == "}").then_some(WriteLine { post, user, liked, seen, at, kind, replace })
}

/// The part of a line that is not parsed yet.
struct Rest<'a>(&'a str);

impl<'a> Rest<'a> {
    /// Skips a text if it comes next.
    #[inline]
    fn skip(&mut self, text: &str) -> bool {
        self.0.strip_prefix(text).map(|rest| self.0 = rest).is_some()
    }

    /// Takes a string without escapes.
    fn string(&mut self) -> Option<&'a str> {
        let inside = self.0.strip_prefix('"')?;
        let end = inside.bytes().position(|byte| matches!(byte, b'"' | b'\\' | ..b' '))?;
        let (text, rest) = inside.split_at(end);
        self.0 = rest.strip_prefix('"')?;
        Some(text)
    }

    fn flag(&mut self) -> Option<bool> {
        if self.skip("true") { Some(true) } else { self.skip("false").then_some(false) }
    }

    /// Takes a version. JSON allows no zeros before a number.
    fn length(&mut self) -> Option<CausalLength> {
        let digits;
        (digits, self.0) = self.0.split_at(self.0.bytes().take_while(u8::is_ascii_digit).count());
        let is_padded = digits.len() > 1 && digits.starts_with('0');
        CausalLength::new(digits.parse().ok().filter(|_| !is_padded)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_means_the_same_as_to_serde_json_whatever_byte_is_changed() {
        for line in [
            r#"{"post":"p","user":"é"}"#,
            r#"{"post":"p","user":"u","kind":"vote:up","seen":1,"replace":false}"#,
            r#"{"post":"42","user":"7","liked":true,"seen":0,"at":"2026-03-01T08:15:00Z"}"#,
            r#"{"post":"p","user":"u","kind":"vote:up","liked":false,"seen":9007199254740991}"#,
        ] {
            let line = line.as_bytes();
            assert!(parse(line).is_some());
            for at in 0..=line.len() {
                let (before, after) = line.split_at(at);
                let later = after.get(1..).unwrap_or_default();
                let with =
                    |byte| [[before, &[byte], after].concat(), [before, &[byte], later].concat()];
                for changed in (0..=u8::MAX).flat_map(with).chain([[before, later].concat()]) {
                    let Some(found) = parse(&changed) else { continue };
                    let expected = serde_json::from_slice::<WriteLine<'_>>(&changed).unwrap();
                    assert_eq!(format!("{found:?}"), format!("{expected:?}"));
                }
            }
        }
    }
}
