//! The columns of a table of redirects that can say that a row does not move one page for good.
//!
//! Each plugin has its own words. So a part of the name is enough to find such a column, and a row moves likes only if
//! its value there is known to be harmless.

use crate::redirects::rule::is_permanent;
use crate::words::{flag, is_any, is_null};

/// What a column says about its row.
#[derive(Clone, Copy, Debug)]
pub(super) enum Setting {
    /// A flag that must not be set, such as `regex`.
    Off,
    /// A flag that must be set, such as `enabled`.
    On,
    /// A code or a word, such as `301` or `exact`. It may be empty.
    Sort,
}

/// The parts of the names of each setting. The first match counts, because `inactive` contains `active`.
const NAMES: [(Setting, &[&str]); 3] = [
    (Setting::Off, &["regex", "wildcard", "temporary", "disabled", "inactive", "deleted"]),
    (Setting::On, &["permanent", "enabled", "active", "published"]),
    (Setting::Sort, &["status", "state", "code", "http", "response", "type", "format", "match"]),
];

/// The words for a redirect that is switched on, or that is about one page.
const HARMLESS: &[&str] = &["active", "enabled", "publish", "published", "plain", "exact", "url"];

impl Setting {
    /// The setting in a column of this [simplified](crate::words::simplified) name.
    pub(super) fn named(name: &str) -> Option<Self> {
        let found = NAMES.iter().find(|(_, parts)| parts.iter().any(|part| name.contains(part)));
        found.map(|(setting, _)| *setting)
    }

    /// Whether a row with this value may move likes.
    pub(super) fn allows(self, value: &str) -> bool {
        let says_yes =
            flag(value).or_else(|| is_permanent(value)) == Some(true) || is_any(value, HARMLESS);
        match self {
            Self::Off => is_null(value) || flag(value) == Some(false),
            Self::On => says_yes,
            Self::Sort => is_null(value) || says_yes,
        }
    }
}
