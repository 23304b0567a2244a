//! Something in a file that can mean two things, and the flags with which the user decides. Each doubt stops the import.

use std::fmt::Write;

use likewise_api::wording::sanitized;

use crate::fault::Fault;

/// A flag with its value.
pub(crate) type Flag = (&'static str, String);

/// A reason to write nothing.
#[derive(Clone, Debug)]
pub(crate) struct Doubt {
    problem: String,
    /// When each choice is right, and its flags.
    remedies: Vec<(String, Vec<Flag>)>,
}

impl Doubt {
    pub(crate) const fn new(problem: String) -> Self {
        Self { problem, remedies: Vec::new() }
    }

    pub(crate) fn remedy(mut self, when: &str, flags: impl Into<Vec<Flag>>) -> Self {
        self.remedies.push((when.to_owned(), flags.into()));
        self
    }

    /// Adds the remedy of taking the file literally.
    pub(crate) fn or_exact(self, when: &str) -> Self {
        self.remedy(when, [("--ids", "exact".to_owned())])
    }

    /// Names the row that the doubt is about.
    pub(crate) fn about(self, unit: &str, number: u64) -> Self {
        Self { problem: format!("{unit} {number}: {}", self.problem), ..self }
    }

    /// A line for the problem, and a line for each choice.
    pub(crate) fn text(&self) -> String {
        let mut text = format!("{}\n", sanitized(&self.problem));
        for (when, flags) in &self.remedies {
            let typed = Vec::from_iter(flags.iter().map(typed));
            let _ = writeln!(text, "  {}: {}", sanitized(when), typed.join(" "));
        }
        text
    }
}

/// Lists doubts with their choices. It proposes none of the choices, because a wrong one gives a wrong import with exit 0.
pub(crate) fn refusal(doubts: &[Doubt]) -> Fault {
    let mut text = String::from_iter(doubts.iter().map(Doubt::text));
    if doubts.iter().any(|doubt| !doubt.remedies.is_empty()) {
        text += "nothing was written; add the flags of the choice that fits, and check the result with --dry-run";
    }
    Fault(text.trim_end().to_owned())
}

/// A flag as a shell takes it.
pub(crate) fn typed((name, value): &Flag) -> String {
    let separator = if value.starts_with('-') { "=" } else { " " };
    let value = sanitized(value);
    let quoted = shlex::try_quote(&value).expect("a sanitized text has no zero byte");
    format!("{name}{separator}{quoted}")
}

/// What to do with likes that are a list under a key. A key that would need quotes in jq or in the shell is not shown.
pub(crate) fn jq(key: &str) -> String {
    let is_plain = key.chars().all(|c| c.is_ascii_alphanumeric() || "_.".contains(c));
    let key = if is_plain { key } else { "KEY" };
    format!("if it holds a list of likes, give each a line of its own, as with jq -c '.{key}[]'")
}

/// A value for a message: in quotes, and shortened.
pub(crate) fn excerpt(text: &str) -> String {
    format!("\"{}\"", shortened(text))
}

/// The beginning of a text, safe for a terminal.
pub(crate) fn shortened(text: &str) -> String {
    let end = text.char_indices().nth(60).map_or(text.len(), |(end, _)| end);
    sanitized(&text[..end]) + if end < text.len() { "…" } else { "" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_value_of_a_flag_stays_text_in_a_shell() {
        for (value, words) in [
            ("{t}/{a}", &["--at", "{t}/{a}"][..]),
            ("-1", &["--at=-1"]),
            ("$(x)' \0\n", &["--at", "$(x)' \u{fffd}\u{fffd}"]),
        ] {
            assert_eq!(shlex::split(&typed(&("--at", value.into()))).unwrap(), words);
        }
    }
}
