//! Kinds that an operator lists: those that clients may write, and the private ones.
//!
//! Keyboards and emoji pickers differ in whether they add U+FE0F, the variation selector for emoji. Both lists ignore
//! that character when they compare names.

use std::collections::{BTreeMap, BTreeSet};

use likewise_state::id::{IdError, Kind, Kinds};
use sha2::{Digest, Sha256};

const VARIATION_SELECTOR: char = '\u{fe0f}';

/// Characters of a list that an error shows. The rest is cut off.
const SHOWN_CHARS_MAX: usize = 100;

/// The kinds and groups that clients may write. The default is no list, which allows all kinds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KindList {
    /// The listed spelling of each kind and group, by its name without variation selectors.
    spellings: BTreeMap<String, String>,
    /// The entries in the operator's order.
    configured: Vec<String>,
    /// The beginning of the list, for errors.
    shown: String,
}

/// The kinds whose users visitors can't see. The default is none.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PrivateKinds {
    /// Kinds, groups and `*`, without variation selectors.
    names: BTreeSet<String>,
}

/// Why an entry of a list is invalid.
#[derive(Debug, thiserror::Error)]
pub enum KindListError {
    /// The entry is neither a kind nor a group.
    #[error(transparent)]
    Name(#[from] IdError),
    /// The entry is probably several kinds.
    #[error("{0:?} contains a space; separate kinds by commas")]
    Space(String),
    /// The entry is `*`, in the list of kinds that clients may write.
    #[error("* is not a kind; unset the list to allow all kinds")]
    All,
    /// Two entries are the same emoji.
    #[error("{0:?} and {1:?} differ only by U+FE0F; list one of them")]
    Spellings(String, String),
}

/// A client has tried to add a like of a kind that is not listed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "kind {kind:?} is not listed; use one of {listed}, or ask the operator to add it to --kinds"
)]
pub struct UnlistedKind {
    kind: String,
    listed: String,
}

impl KindList {
    /// The listed kinds and groups.
    pub fn entries(&self) -> impl Iterator<Item = &String> {
        self.spellings.values()
    }

    /// The same entries, in the operator's order.
    #[must_use]
    pub fn as_configured(&self) -> &[String] {
        &self.configured
    }

    /// A list of kinds, and of groups with all their choices.
    ///
    /// # Errors
    /// If an entry is invalid.
    pub fn new(entries: &[String]) -> Result<Self, KindListError> {
        let mut spellings = BTreeMap::new();
        let mut configured = Vec::new();
        for entry in entries {
            let name = parse(entry)?.named().ok_or(KindListError::All)?.as_str();
            if let Some(other) = spellings.insert(without_selectors(name), name.to_owned())
                && other != name
            {
                return Err(KindListError::Spellings(other, name.to_owned()));
            }
            configured.push(name.to_owned());
        }
        let quoted: Vec<String> = configured.iter().map(|name| format!("\"{name}\"")).collect();
        let mut shown = quoted.join(", ");
        if let Some((end, _)) = shown.char_indices().nth(SHOWN_CHARS_MAX) {
            shown.replace_range(end.., "...");
        }
        Ok(Self { spellings, configured, shown })
    }

    /// The listed kind that differs from `kind` at most by variation selectors, and else `kind` itself.
    #[inline]
    #[must_use]
    pub fn spelling<'a>(&'a self, kind: Kind<'a>) -> Kind<'a> {
        // A group has a spelling too, but is not a valid kind.
        self.find(kind).and_then(|listed| Kind::new(listed).ok()).unwrap_or(kind)
    }

    /// Checks that clients may add likes of a kind, which has its listed [spelling](Self::spelling).
    ///
    /// # Errors
    /// If there is a list, and it has neither the kind nor its group.
    #[inline]
    pub fn check(&self, kind: Kind<'_>) -> Result<(), UnlistedKind> {
        let is_listed = |name: Kind<'_>| self.find(name) == Some(name.as_str());
        if self.spellings.is_empty() || is_listed(kind) || kind.group().is_some_and(is_listed) {
            return Ok(());
        }
        Err(UnlistedKind { kind: kind.as_str().to_owned(), listed: self.shown.clone() })
    }

    /// Whether a read of this kind or group can find likes that clients may write. A read that names no kind is one of the
    /// kind `like`, so that kind always passes.
    #[inline]
    #[must_use]
    pub fn expects_read(&self, name: Kind<'_>) -> bool {
        let is_choice = |listed: &String| name.is_group() && listed.starts_with(name.as_str());
        name.is_like() || self.check(name).is_ok() || self.entries().any(is_choice)
    }

    #[inline]
    fn find(&self, name: Kind<'_>) -> Option<&str> {
        if self.spellings.is_empty() {
            return None;
        }
        let name = name.as_str();
        let found = match name.contains(VARIATION_SELECTOR) {
            true => self.spellings.get(&without_selectors(name)),
            false => self.spellings.get(name),
        };
        found.map(String::as_str)
    }
}

impl PrivateKinds {
    /// A list of kinds, groups and `*`.
    ///
    /// A choice makes its whole group private. The versions of the other choices follow from a user's choice, so they
    /// would reveal it. A name without a colon also stands for the group of that name, so a forgotten colon reveals nothing.
    ///
    /// # Errors
    /// If an entry is invalid.
    pub fn new(entries: &[String]) -> Result<Self, KindListError> {
        let mut names = BTreeSet::new();
        for entry in entries {
            let kinds = parse(entry)?;
            let name = kinds.named().map_or(kinds.as_str(), |kind| kind.or_group().as_str());
            names.insert(without_selectors(name));
            names.extend(kinds.one().filter(|kind| kind.is_plain()).map(|_| format!("{name}:")));
        }
        Ok(Self { names })
    }

    /// A number that is the same for lists that hide the same kinds.
    #[must_use]
    pub fn digest(&self) -> u64 {
        let names = self.names.iter().map(String::as_str).collect::<Vec<_>>().join(",");
        u64::from_le_bytes(*Sha256::digest(names).first_chunk().expect("a hash has 32 bytes"))
    }

    /// Whether all selected kinds are private.
    pub(crate) fn has_all(&self, kinds: Kinds<'_>) -> bool {
        let has =
            |kind: Kind<'_>| self.names.contains(&without_selectors(kind.or_group().as_str()));
        !self.names.is_empty()
            && (self.names.contains(Kinds::ALL.as_str()) || kinds.named().is_some_and(has))
    }

    /// Whether any selected kind is private.
    pub(crate) fn has_any(&self, kinds: Kinds<'_>) -> bool {
        if kinds == Kinds::ALL { !self.names.is_empty() } else { self.has_all(kinds) }
    }
}

/// Parses an entry of a list. A space is refused: a list that is one long name would make no kind private.
fn parse(entry: &str) -> Result<Kinds<'_>, KindListError> {
    let entry = entry.trim();
    if entry.contains(char::is_whitespace) {
        return Err(KindListError::Space(entry.to_owned()));
    }
    Ok(Kinds::new(entry)?)
}

fn without_selectors(name: &str) -> String {
    name.replace(VARIATION_SELECTOR, "")
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEART: &str = "\u{2764}";
    const RED_HEART: &str = "\u{2764}\u{fe0f}";

    fn entries(list: &str) -> Vec<String> {
        list.split(',').map(str::to_owned).collect()
    }

    #[test]
    fn a_list_allows_its_kinds_in_any_spelling_and_the_choices_of_its_groups() {
        let list = KindList::new(&entries(&format!("{RED_HEART}, 👍,vote:up,mood:"))).unwrap();
        let written = |text| {
            let kind = list.spelling(Kind::new(text).unwrap());
            list.check(kind).ok().map(|()| kind.as_str())
        };
        for (text, expected) in [
            (HEART, Some(RED_HEART)),
            (RED_HEART, Some(RED_HEART)),
            ("👍\u{fe0f}", Some("👍")),
            ("vote:up", Some("vote:up")),
            ("mood:any", Some("mood:any")),
            ("vote:down", None),
            ("like", None),
            ("mood", None),
            ("mood\u{fe0f}:", None),
            ("\u{fe0f}", None),
        ] {
            assert_eq!(written(text), expected, "{text}");
        }
        assert_eq!(KindList::default().check(Kind::LIKE), Ok(()));
    }

    #[test]
    fn invalid_entries_are_explained() {
        for (list, expected) in [
            ("*", "unset the list"),
            ("👍 🎉", "separate kinds by commas"),
            ("a,,b", "is empty"),
            (&*format!("{HEART},{RED_HEART}"), "list one of them"),
        ] {
            let error = KindList::new(&entries(list)).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }

    #[test]
    fn an_error_shows_only_the_beginning_of_a_long_list() {
        let list = KindList::new(&(0..1_000).map(|n| format!("é{n}")).collect::<Vec<_>>()).unwrap();
        let error = list.check(Kind::LIKE).unwrap_err().to_string();
        assert!(error.contains("\"é0\", \"é1\"") && error.len() < 300, "{error}");
    }

    #[test]
    fn privacy_covers_other_spellings_and_whole_groups() {
        let private = PrivateKinds::new(&entries(&format!("{RED_HEART},vote:down"))).unwrap();
        let kinds = |text| Kinds::new(text).unwrap();
        for text in [HEART, RED_HEART, "vote:", "vote:down", "vote:up"] {
            assert!(private.has_all(kinds(text)) && private.has_any(kinds(text)), "{text}");
        }
        for text in ["like", "vote", "votes:up"] {
            assert!(!private.has_any(kinds(text)), "{text}");
        }
        assert!(private.has_any(Kinds::ALL) && !private.has_all(Kinds::ALL));
        assert!(PrivateKinds::new(&entries("vote")).unwrap().has_all(kinds("vote:up")));
        let all = PrivateKinds::new(&entries("*")).unwrap();
        assert!(all.has_all(Kinds::ALL) && all.has_all(kinds("like")));
        assert!(!PrivateKinds::default().has_any(Kinds::ALL));
    }
}
