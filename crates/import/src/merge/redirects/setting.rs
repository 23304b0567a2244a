//! The columns of a table of redirects that can say that a row does not move one page for good.
//!
//! Each plugin has its own words. So a part of the name is enough to find such a column, and a row moves likes only if
//! its value there is known to be harmless. But the rest of a name can reverse a flag, as in `not_active`. No row moves
//! likes if that may be so.

use crate::cells::words::{flag, is_any, is_null, simplified, words_of};
use crate::merge::redirects::effect::Effect;

/// What a column says about its row.
#[derive(Clone, Copy, Debug)]
pub(super) enum Setting {
    /// A flag that must not be set, such as `regex`.
    Off,
    /// A flag that must be set, such as `permanent`.
    On,
    /// A flag that switches the row off.
    Disabled,
    /// A flag that switches the row on.
    Enabled,
    /// A value that limits the row to some visitors, such as a host or a language. It may be empty.
    Condition,
    /// A code or a word, such as `301` or `exact`. It may be empty.
    Sort,
    /// A flag whose name may mean the opposite of its known part.
    Unclear,
}

/// The parts of the names of each setting. The first match counts, because `inactive` contains `active`.
const NAMES: [(Setting, &[&str]); 6] = [
    (Setting::Off, &["regex", "wildcard", "temporary"]),
    (Setting::Disabled, &["disabled", "inactive", "deactivated", "unpublished", "deleted"]),
    (Setting::On, &["permanent"]),
    (Setting::Enabled, &["enabled", "active", "published"]),
    (Setting::Condition, &["host", "domain", "site", "lang", "locale", "country", "condition"]),
    (Setting::Sort, &["status", "state", "code", "http", "response", "type", "format", "match"]),
];

/// The words that reverse a later word of a name.
const NEGATIONS: &[&str] = &["not", "no", "non", "never", "un", "de", "isnt", "isnot", "without"];

/// The words for a redirect that is switched on, or that is about one page.
const HARMLESS: &[&str] = &["active", "enabled", "publish", "published", "plain", "exact", "url"];

/// The conditions that hold for all visitors. `und` is the code for an undetermined language.
const UNLIMITED: &[&str] = &["*", "all", "any", "und"];

impl Setting {
    /// The setting in a column of this name.
    pub(super) fn named(name: &str) -> Option<Self> {
        let plain = simplified(name);
        let (setting, part) = NAMES.iter().find_map(|(setting, parts)| {
            Some((*setting, parts.iter().find(|part| plain.contains(**part))?))
        })?;
        let is_flag = !matches!(setting, Self::Condition | Self::Sort);
        Some(if is_flag && may_reverse(name, part) { Self::Unclear } else { setting })
    }

    /// The effect of a row with this value. An unknown value counts as a temporary redirect, which moves no likes.
    pub(super) fn effect(self, value: &str) -> Effect {
        let says_yes = flag(value) == Some(true) || is_any(value, HARMLESS);
        // MySQL writes a date of zeros for a time that is not set.
        let says_no = flag(value) == Some(false) || value.starts_with("0000-00-00");
        match self {
            Self::Off | Self::Disabled if says_no || is_null(value) => Effect::Permanent,
            Self::Disabled if flag(value) == Some(true) => Effect::Inactive,
            Self::Off | Self::Disabled | Self::Unclear => Effect::Temporary,
            Self::Enabled if says_no => Effect::Inactive,
            Self::Condition if is_null(value) || is_any(value, UNLIMITED) => Effect::Permanent,
            Self::Condition => Effect::Inactive,
            Self::Sort if is_null(value) => Effect::Permanent,
            _ if says_yes => Effect::Permanent,
            _ => Effect::of_status(value).unwrap_or(Effect::Temporary),
        }
    }
}

/// Whether the text before a part of a name may reverse that part. `plugin_active` has the part `inactive` only by chance.
fn may_reverse(name: &str, part: &str) -> bool {
    let words = words_of(name);
    let mut bytes_before = words.concat().find(part).unwrap_or_default();
    for word in &words {
        if bytes_before < word.len() {
            let before = &word[..bytes_before];
            let is_by_chance = part == "inactive" && !matches!(before, "" | "is");
            return is_by_chance || NEGATIONS.iter().any(|negation| before.ends_with(negation));
        }
        if is_any(word, NEGATIONS) {
            return true;
        }
        bytes_before -= word.len();
    }
    false
}
