//! Which redirects move a page, whatever the form of their file.

use crate::address::begins_address;
use crate::doubt::excerpt;
use crate::words::{is_any, is_digits};

/// What a line or a row says.
#[derive(Clone, Copy, Debug)]
pub(super) enum Redirect<'a> {
    Move { old: &'a str, new: &'a str },
    Skipped(Skip),
}

/// Why a redirect moves no likes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Skip {
    Pattern,
    NotPermanent,
    Condition,
    PartOfPage,
    SameId,
}

impl<'a> Redirect<'a> {
    /// The redirect between two addresses, each of which may be a pattern.
    pub(super) fn of(old: &'a str, new: &'a str) -> Self {
        if is_pattern(old) || (begins_address(old) && is_pattern(new)) {
            Self::Skipped(Skip::Pattern)
        } else {
            Self::Move { old, new }
        }
    }
}

impl Skip {
    pub(super) const fn reason(self) -> &'static str {
        match self {
            Self::Pattern => "a pattern names no single page; to move those likes, list each page",
            Self::NotPermanent => {
                "the status is not 301 or 308, so the page has not moved for good"
            }
            Self::Condition => "a condition limits the redirect to some visitors",
            Self::PartOfPage => {
                "the old address has a ? or a #, so its id is also that of a page that stays"
            }
            Self::SameId => "both addresses give the same id",
        }
    }
}

/// Whether a status says that the page has moved for good. `None` if the word is no status.
pub(super) fn is_permanent(word: &str) -> Option<bool> {
    // Netlify marks a forced redirect with an exclamation mark.
    let word = word.strip_suffix('!').unwrap_or(word);
    // A tool that takes the column for floats writes `301.0`.
    let word = word.strip_suffix(".0").unwrap_or(word);
    if is_any(word, &["301", "308", "permanent"]) {
        return Some(true);
    }
    let is_code = word.len() == 3 && is_digits(word);
    (is_code || is_any(word, &["temp", "temporary", "seeother", "gone", "disabled", "inactive"]))
        .then_some(false)
}

pub(super) fn no_status(field: &str) -> String {
    format!("its field {} is no status such as 301", excerpt(field))
}

/// Whether an address has a wildcard, a variable or a placeholder such as `:slug`, or is a regular expression. A page that
/// really has such a character can be named with its escape, such as `%2A`.
fn is_pattern(address: &str) -> bool {
    let path = address.split(['?', '#']).next().unwrap_or_default();
    path.starts_with(['~', '^']) || path.contains(['*', '$', '{']) || path.contains("/:")
}
