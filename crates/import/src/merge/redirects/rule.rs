//! Which redirects move a page, whatever the form of their file.

use std::ops::RangeInclusive;

use crate::doubt::excerpt;
use crate::merge::address::{Address, begins_address};
use crate::merge::redirects::ASK_THE_SITE;
use crate::merge::redirects::effect::Effect;

/// What a line or a row says. A line that is skipped may lack its addresses.
#[derive(Debug)]
pub(super) struct Redirect<'a> {
    pub(super) old: &'a str,
    pub(super) new: &'a str,
    pub(super) effect: Effect,
    pub(super) skip: Option<Skip>,
    /// Whether the server also redirects the pages below the old address.
    pub(super) covers_subpages: bool,
}

/// Why a redirect moves no likes.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Skip {
    Pattern,
    /// The name of a directive that takes a regular expression.
    Directive(String),
    NotPermanent,
    NoStatusInApache,
    Setting {
        column: String,
        value: String,
    },
    Condition,
    MayBeComment,
    /// The host of the new address, and all that stands before its path.
    OtherSite {
        host: String,
        start: String,
    },
    FromPartOfPage,
    ToPartOfPage,
    Overruled,
    /// The line of a prefix or a placeholder that covers the old address.
    OverruledByPrefix(u64),
    /// The line of a prefix or a placeholder that covers the new address.
    RedirectedAgain(u64),
    SameId,
}

impl<'a> Redirect<'a> {
    /// The redirect between two addresses, each of which may be a pattern.
    pub(super) fn of(old: &'a str, new: &'a str) -> Self {
        let has_pattern = is_pattern(old) || (begins_address(old) && is_pattern(new));
        let skip = has_pattern.then_some(Skip::Pattern);
        Self { old, new, effect: Effect::Permanent, skip, covers_subpages: false }
    }

    /// This redirect with another effect. `skip` is the reason to skip it, unless it is permanent or has a reason already.
    pub(super) fn with_effect(self, effect: Effect, skip: Skip) -> Self {
        let skip = self.skip.or_else(|| (effect != Effect::Permanent).then_some(skip));
        Self { effect, skip, ..self }
    }

    /// A line that is skipped, and that says nothing about any page.
    pub(super) const fn skipped(skip: Skip) -> Self {
        Self {
            old: "",
            new: "",
            effect: Effect::Inactive,
            skip: Some(skip),
            covers_subpages: false,
        }
    }
}

impl Skip {
    /// The reason that the two addresses give by themselves.
    pub(super) fn between(old: &Address, new: &Address) -> Option<Self> {
        if old.path == new.path {
            Some(Self::SameId)
        } else if !old.is_whole_page() {
            Some(Self::FromPartOfPage)
        } else {
            new.may_select_page().then_some(Self::ToPartOfPage)
        }
    }

    pub(super) fn reason(&self) -> String {
        let reason = match self {
            Self::Pattern => &format!(
                "a pattern names no single page, and may overrule later lines; to move those likes, list each page, or {ASK_THE_SITE}"
            ),
            Self::Directive(name) => &format!(
                "a pattern follows `{name}`, so this command does not read such lines, although they may overrule later lines; \
                 to move those likes, {ASK_THE_SITE}"
            ),
            Self::NotPermanent => {
                "the status is not 301 or 308, so the page has not moved for good"
            }
            Self::NoStatusInApache => {
                "without a status, Apache redirects only for now; to move those likes, write `Redirect 301`"
            }
            Self::Setting { column, value } => &format!(
                "the value {} in column {} may mean a temporary, disabled or conditional redirect, or a pattern that overrules later lines; \
                 to move those likes, list those pages in a file without that column",
                excerpt(value),
                excerpt(column)
            ),
            Self::Condition => "a condition limits the redirect to some visitors",
            Self::MayBeComment => {
                "the row begins with #, so it may be a comment; to move those likes, remove the #"
            }
            Self::OtherSite { host, start } => &format!(
                "the new address may be on another site; if {} is your site, remove {} from the new addresses",
                excerpt(host),
                excerpt(start)
            ),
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
            Self::OverruledByPrefix(line) => &format!(
                "line {line} also covers the old address, and the first line counts; \
                 if the later line is right, move it above line {line}"
            ),
            Self::RedirectedAgain(line) => &format!(
                "line {line} redirects the new address again; write the address at which visitors arrive, \
                 or remove line {line} if it does not apply to that page"
            ),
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

/// Whether an address has a wildcard, a variable or a placeholder such as `:slug`, or is a regular expression. A page that
/// really has such a character can be named with its escape, such as `%2A`.
pub(super) fn is_pattern(address: &str) -> bool {
    let path = address.split(['?', '#']).next().unwrap_or_default();
    path.starts_with(['~', '^']) || path.contains(['*', '$', '{']) || path.contains("/:")
}
