//! What a server does with a visitor of the old address, as the status of a redirect says it.

use crate::cells::words::{is_any, is_digits, simplified};

/// If the columns of a row disagree, the greatest effect counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Effect {
    /// The page has moved for good.
    Permanent,
    /// The server redirects, but perhaps only for now.
    Temporary,
    /// The server answers without a redirect, as with the status 200 or 404.
    Answer,
    /// The line is disabled or has a condition, so the server goes on to the later lines.
    Inactive,
}

/// The [simplified] words for each effect.
const WORDS: [(Effect, &[&str]); 4] = [
    (Effect::Permanent, &["permanent", "movedpermanently", "permanentredirect"]),
    (Effect::Temporary, &["temp", "temporary", "temporaryredirect", "found", "seeother"]),
    (Effect::Answer, &["gone"]),
    (Effect::Inactive, &["disabled", "inactive"]),
];

impl Effect {
    /// The effect of a status such as `301`, `Moved Permanently` or `302 Found`. `None` if the text is no status.
    pub(super) fn of_status(text: &str) -> Option<Self> {
        let Some((first, words)) = text.split_once(' ') else {
            return Self::of_code(text).or_else(|| Self::of_words(text));
        };
        match Self::of_code(first) {
            // Unknown words may limit the code, as in `301 later`.
            Some(effect) => Some(effect.max(Self::of_words(words).unwrap_or(Self::Temporary))),
            None => Self::of_words(text),
        }
    }

    /// Whether all visitors are sent to another address.
    pub(super) const fn redirects(self) -> bool {
        matches!(self, Self::Permanent | Self::Temporary)
    }

    fn of_code(code: &str) -> Option<Self> {
        // Netlify marks a forced redirect with an exclamation mark.
        let code = code.strip_suffix('!').unwrap_or(code);
        // A tool that takes the column for floats writes `301.0`.
        match code.strip_suffix(".0").unwrap_or(code) {
            "301" | "308" => Some(Self::Permanent),
            "302" | "303" | "307" => Some(Self::Temporary),
            code => (code.len() == 3 && is_digits(code)).then_some(Self::Answer),
        }
    }

    fn of_words(text: &str) -> Option<Self> {
        // An address such as `/gone` is no status.
        if text.contains('/') {
            return None;
        }
        let text = simplified(text);
        WORDS.iter().find(|(_, words)| is_any(&text, words)).map(|(effect, _)| *effect)
    }
}
