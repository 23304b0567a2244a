//! Recognizes the habits of lists of redirects in a file of ids: spaces between fields, comments, and final semicolons.
//!
//! An id may contain all of these, so a file of ids is never read by those habits. They only explain a refusal.

use crate::Fault;
use crate::rows::table::SEPARATORS;
use crate::source::{Line, Source};

const REMEDY: &str = "for a list of redirects, use `merge post --page PREFIX`, which reads such lines; \
    for ids, write each line as OLD,NEW and nothing else";

/// What the lines of a file look like.
#[derive(Default)]
pub(super) struct Slips {
    /// The first comment below the header.
    comment: Option<u64>,
    /// The lines that are neither blank nor comments.
    lines: u64,
    /// Those with several words and no separator.
    spaced: u64,
    /// Those whose only semicolon is at their end.
    ended: u64,
}

impl Slips {
    /// Looks at a file whose header ends with the line `header_lines`.
    pub(super) fn of(source: &Source, header_lines: u64) -> Result<Self, Fault> {
        let mut slips = Self::default();
        let mut text = source.text()?;
        loop {
            let number = text.number + 1;
            match text.line()? {
                Some(Line::Whole(line)) if number >= header_lines => {
                    slips.add(number, line.trim_ascii())
                }
                Some(_) => {}
                None => return Ok(slips),
            }
        }
    }

    fn add(&mut self, number: u64, line: &str) {
        let content = line.strip_suffix(';').unwrap_or(line);
        let has_separator = SEPARATORS.iter().any(|separator| content.contains(separator));
        if line.starts_with("# ") || (line.starts_with('#') && !has_separator) {
            self.comment.get_or_insert(number);
        } else if !line.is_empty() {
            self.lines += 1;
            self.spaced += u64::from(!has_separator && content.contains(' '));
            self.ended += u64::from(line.ends_with(';') && !content.contains(';'));
        }
    }

    /// Why the file is no table of ids, if one of the habits is the cause.
    pub(super) fn cause(&self) -> Option<Fault> {
        let is_usual = |count: u64| 2 * count > self.lines;
        let causes = [
            self.comment.map(|number| format!("line {number} is a comment")),
            is_usual(self.spaced).then(|| "spaces separate the fields".to_owned()),
            is_usual(self.ended).then(|| "the lines end with a semicolon".to_owned()),
        ];
        let causes = Vec::from_iter(causes.into_iter().flatten()).join(", and ");
        (!causes.is_empty()).then(|| Fault(format!("{causes}; {REMEDY}")))
    }
}
