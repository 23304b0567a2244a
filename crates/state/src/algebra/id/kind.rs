//! The names of kinds, of their [groups](crate::algebra::exclusive), and of several kinds at once.

use super::{IdError, check_length};

/// The longest name of a kind, in bytes. A longer one is an error.
pub const KIND_BYTES_MAX: usize = 255;

/// The longest [plain](Kind::is_plain) name, in bytes.
const PLAIN_BYTES_MAX: usize = 32;

/// The kind of reaction: 1 to [`KIND_BYTES_MAX`] bytes of UTF-8 without control characters, compared as bytes.
///
/// A kind such as `vote:up` is a *choice* of the *group* `vote:`. A group has a floor, but no likes of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Kind<'a>(&'a str);

/// What a read asks for: one kind, the choices of a group (`vote:`), or all kinds (`*`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Kinds<'a>(Kind<'a>);

impl<'a> Kind<'a> {
    /// The default kind.
    pub const LIKE: Kind<'static> = Kind("like");

    /// The kind of the [floor](crate::algebra::floor) of the default kind alone. No client can name it.
    pub(crate) const LIKE_FLOOR: Kind<'static> = Kind("*");

    /// The kind of the [floor](crate::algebra::floor) of a user. No client can name it.
    pub(crate) const USER_FLOOR: Kind<'static> = Kind("@");

    /// Checks the kind of a like.
    pub fn new(text: &'a str) -> Result<Self, IdError> {
        let kind = Self::new_or_group(text)?;
        if kind.is_group() {
            return Err(kind.reserved("names a group; add a choice after the colon"));
        }
        Ok(kind)
    }

    /// Checks the name of a kind or a group.
    pub fn new_or_group(text: &'a str) -> Result<Self, IdError> {
        match Self::of_entry(text)? {
            kind @ Self::LIKE_FLOOR => {
                Err(kind.reserved("stands for all kinds, and this request takes one; name it"))
            }
            kind @ Self::USER_FLOOR => Err(kind.reserved("marks erased users; use another name")),
            kind => Ok(kind),
        }
    }

    /// Checks a text from an entry, which may be a floor.
    pub(crate) fn of_entry(text: &'a str) -> Result<Self, IdError> {
        check_length("kind", text, KIND_BYTES_MAX)?;
        match text.chars().find(|character| character.is_control()) {
            None if text != "like" && text.eq_ignore_ascii_case("like") => {
                Err(Self(text)
                    .reserved("would be counted apart from the default kind; write \"like\""))
            }
            None => Ok(Self(text)),
            Some(character) => Err(IdError::KindCharacter { kind: text.to_owned(), character }),
        }
    }

    /// Checks that a new like may have this kind. Likes that are stored already may have any valid kind.
    #[inline]
    pub fn check_for_new_like(self) -> Result<(), IdError> {
        match self.group() {
            Some(group) if self.0[group.0.len()..].starts_with("//") => {
                Err(IdError::KindAddress { kind: self.0.to_owned() })
            }
            _ => Ok(()),
        }
    }

    /// A kind that was checked before it was stored.
    pub(crate) const fn stored(text: &'a str) -> Self {
        Self(text)
    }

    fn reserved(self, why: &'static str) -> IdError {
        IdError::KindReserved { kind: self.0.to_owned(), why }
    }

    /// The kind as text.
    #[must_use]
    pub const fn as_str(self) -> &'a str {
        self.0
    }

    /// Whether this is [`Kind::LIKE`], which is stored and sent as an empty text.
    #[must_use]
    #[inline]
    pub fn is_like(self) -> bool {
        self == Kind::LIKE
    }

    /// Whether it has up to 32 characters of `[a-z0-9_-]`.
    #[must_use]
    #[inline]
    pub fn is_plain(self) -> bool {
        self.is_like() || is_plain(self.0)
    }

    /// The group of a choice, or the group itself: a plain name with the colon after it.
    #[must_use]
    #[inline]
    pub fn group(self) -> Option<Self> {
        if self.is_like() {
            return None;
        }
        let colon = self.0.bytes().position(|byte| byte == b':')?;
        is_plain(&self.0[..colon]).then(|| Self(&self.0[..=colon]))
    }

    /// The group of a choice, and else the kind itself: what has one floor, and what voters compare.
    #[must_use]
    #[inline]
    pub fn or_group(self) -> Self {
        self.group().unwrap_or(self)
    }

    /// Whether it names a group.
    #[must_use]
    #[inline]
    pub fn is_group(self) -> bool {
        self.0.ends_with(':') && self.group() == Some(self)
    }

    /// Whether it is a choice of a group.
    #[must_use]
    #[inline]
    pub fn is_choice(self) -> bool {
        self.group().is_some_and(|group| group.0.len() < self.0.len())
    }
}

impl<'a> Kinds<'a> {
    /// All kinds.
    pub const ALL: Kinds<'static> = Kinds(Kind("*"));

    /// Checks `text`.
    pub fn new(text: &'a str) -> Result<Self, IdError> {
        if text == Self::ALL.as_str() { Ok(Self::ALL) } else { Kind::new_or_group(text).map(Self) }
    }

    /// The selection as text.
    #[must_use]
    pub const fn as_str(self) -> &'a str {
        self.0.0
    }

    /// The kind, unless several are selected.
    #[must_use]
    #[inline]
    pub fn one(self) -> Option<Kind<'a>> {
        self.named().filter(|kind| !kind.is_group())
    }

    /// The kind or the group, unless all kinds are selected.
    #[must_use]
    #[inline]
    pub fn named(self) -> Option<Kind<'a>> {
        (self != Self::ALL).then_some(self.0)
    }

    /// Whether likes of this kind are selected.
    #[must_use]
    #[inline]
    pub fn contains(self, kind: Kind<'_>) -> bool {
        match self.one() {
            Some(one) => one == kind,
            None => !kind.is_group() && (self == Self::ALL || kind.0.starts_with(self.as_str())),
        }
    }

    /// Whether every kind of another selection is also selected here.
    #[must_use]
    pub fn covers(self, other: Kinds<'_>) -> bool {
        self == Self::ALL || self == other || other.one().is_some_and(|kind| self.contains(kind))
    }
}

impl<'a> From<Kind<'a>> for Kinds<'a> {
    fn from(kind: Kind<'a>) -> Self {
        Self(kind)
    }
}

fn is_plain(text: &str) -> bool {
    (1..=PLAIN_BYTES_MAX).contains(&text.len())
        && text.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'-'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_kind_is_any_text_without_control_characters() {
        let longest = "k".repeat(KIND_BYTES_MAX);
        for text in ["👍", "+1", "PartyParrot", ":blob@host:", "👨‍👩‍👧‍👦", "Vote:", "likes", &longest]
        {
            assert_eq!(Kind::new(text).unwrap().as_str(), text);
        }
        for (text, why) in [
            ("", "is empty"),
            (&*format!("{longest}k"), "has 256 bytes"),
            ("a\n", "control character '\\n'"),
            ("a\u{9b}", "control character"),
            ("*", "all kinds"),
            ("@", "erased users"),
            ("Like", "write \"like\""),
            ("vote:", "names a group"),
        ] {
            let error = Kind::new(text).unwrap_err().to_string();
            assert!(error.contains(why), "{error}");
        }
    }

    #[test]
    fn a_group_is_a_plain_name_before_the_first_colon() {
        let group = |text| Kind::new(text).unwrap().group().map(Kind::as_str);
        assert_eq!(group("vote:up"), Some("vote:"));
        assert_eq!(group("reaction::blob@host:"), Some("reaction:"));
        let too_long = format!("{}:up", "v".repeat(33));
        for text in ["like", "vote", ":blob@host:", "Vote:up", "é:up", &too_long] {
            assert_eq!(group(text), None, "{text}");
        }
    }

    #[test]
    fn an_address_that_would_form_a_group_takes_no_new_like() {
        let checked = |text| Kind::new(text).unwrap().check_for_new_like();
        for text in ["like", "vote:up", ":https://e.example/cat", "emoji:mxc://a/b", "Https://a"] {
            assert_eq!(checked(text), Ok(()), "{text}");
        }
        for text in ["https://e.example/cat", "mxc://server/id"] {
            let error = checked(text).unwrap_err().to_string();
            assert!(error.ends_with(&format!("as in \":{text}\"")), "{error}");
        }
    }

    #[test]
    fn a_selection_has_one_kind_a_group_or_all() {
        let all = ["like", "vote", "vote:up", "vote:a:", "votes:up"];
        let selected = |text| {
            let kinds = Kinds::new(text).unwrap();
            Vec::from_iter(all.into_iter().filter(|kind| kinds.contains(Kind::new(kind).unwrap())))
        };
        assert_eq!(selected("*"), all);
        assert_eq!(selected("vote:"), ["vote:up", "vote:a:"]);
        assert_eq!(selected("vote"), ["vote"]);
    }
}
