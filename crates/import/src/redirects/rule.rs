//! Which redirects move a page, whatever the form of their file.

use std::ops::RangeInclusive;

use crate::address::{Address, begins_address};
use crate::doubt::excerpt;
use crate::words::{is_any, is_digits};

/// What a line or a row says. A line that is skipped may lack its addresses.
#[derive(Debug)]
pub(super) struct Redirect<'a> {
    pub(super) old: &'a str,
    pub(super) new: &'a str,
    pub(super) skip: Option<Skip>,
    /// Whether the server also redirects the pages below the old address.
    pub(super) covers_subpages: bool,
}

/// Why a redirect moves no likes.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Skip {
    Pattern,
    NotPermanent,
    NoStatusInApache,
    /// The value in the column of this name.
    Setting(String),
    Condition,
    OtherSite,
    FromPartOfPage,
    ToPartOfPage,
    Overruled,
    SameId,
}

impl<'a> Redirect<'a> {
    /// The redirect between two addresses, each of which may be a pattern.
    pub(super) fn of(old: &'a str, new: &'a str) -> Self {
        let has_pattern = is_pattern(old) || (begins_address(old) && is_pattern(new));
        Self { old, new, skip: has_pattern.then_some(Skip::Pattern), covers_subpages: false }
    }

    /// A redirect that is skipped whatever its new address is.
    pub(super) const fn skipped(old: &'a str, skip: Skip) -> Self {
        Self { old, new: "", skip: Some(skip), covers_subpages: false }
    }
}

impl Skip {
    /// The reason that the two addresses give by themselves.
    pub(super) fn between(old: &Address, new: &Address) -> Option<Self> {
        if old.path == new.path {
            Some(Self::SameId)
        } else if !old.is_whole_page() {
            Some(Self::FromPartOfPage)
        } else if new.host.is_some() && new.host != old.host {
            // An id has no host, so the likes would go to the page of this site that has the same path.
            Some(Self::OtherSite)
        } else {
            new.may_select_page().then_some(Self::ToPartOfPage)
        }
    }

    pub(super) fn reason(&self) -> String {
        let reason = match self {
            Self::Pattern => "a pattern names no single page; to move those likes, list each page",
            Self::NotPermanent => {
                "the status is not 301 or 308, so the page has not moved for good"
            }
            Self::NoStatusInApache => {
                "without a status, Apache redirects only for now; to move those likes, write `Redirect 301`"
            }
            Self::Setting(column) => &format!(
                "the value in column {} may mean a temporary or disabled redirect, or a pattern; \
                 to move those likes, list those pages in a file without that column",
                excerpt(column)
            ),
            Self::Condition => "a condition limits the redirect to some visitors",
            Self::OtherSite => {
                "the new address may be on another site; if it is on yours, write it as a path"
            }
            Self::FromPartOfPage => {
                "the old address has a ? or a #, so its id is also that of a page that stays"
            }
            Self::ToPartOfPage => {
                "the new address has a ? or a route after #, so other pages may have its id too; \
                 if no other page has that id, remove that part"
            }
            Self::Overruled => {
                "an earlier line for the same old address was skipped, and the first line counts"
            }
            Self::SameId => "both addresses give the same id",
        };
        reason.to_owned()
    }
}

/// Refuses an address without quotes that may have taken in a part of its line, as `/new,301` has in `/old /new,301`.
pub(super) fn check_unquoted(address: &str) -> Result<(), String> {
    if address.contains([' ', '\t', ',', ';']) {
        return Err(format!(
            "{} has a space, a comma or a semicolon; if all of it is one address, put it in quotes",
            excerpt(address)
        ));
    }
    Ok(())
}

/// Refuses an address that ends with a character that nobody sees. Such characters come from copying and pasting.
pub(super) fn check_end(address: &str) -> Result<(), String> {
    // The soft hyphen, characters without a width, and the marks for the direction of a text.
    const HIDDEN: [RangeInclusive<u32>; 5] =
        [0xad..=0xad, 0x200b..=0x200f, 0x202a..=0x202e, 0x2060..=0x2069, 0xfeff..=0xfeff];
    let is_invisible = |&last: &char| {
        last.is_whitespace() || HIDDEN.iter().any(|range| range.contains(&u32::from(last)))
    };
    address.trim_ascii_end().chars().next_back().filter(is_invisible).map_or(Ok(()), |last| {
        let (address, code) = (excerpt(address), u32::from(last));
        Err(format!("{address} ends with the invisible character U+{code:04X}; remove it"))
    })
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

/// Whether an address has a wildcard, a variable or a placeholder such as `:slug`, or is a regular expression. A page that
/// really has such a character can be named with its escape, such as `%2A`.
fn is_pattern(address: &str) -> bool {
    let path = address.split(['?', '#']).next().unwrap_or_default();
    path.starts_with(['~', '^']) || path.contains(['*', '$', '{']) || path.contains("/:")
}
