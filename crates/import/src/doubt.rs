//! Something in a file that can mean two things, and the flags with which the user decides.

use std::borrow::Cow;
use std::fmt::Write;

use likewise_api::wording::sanitized;

use crate::Fault;

/// Flags that a command takes several times. A remedy replaces all others.
const REPEATED: [&str; 2] = ["--deleted", "--ignore"];

/// A flag with its value.
pub(crate) type Flag = (&'static str, String);

/// A reason to write nothing.
#[derive(Clone, Debug)]
pub(crate) struct Doubt {
    problem: String,
    /// When each choice is right, and its flags. The most likely one comes first.
    remedies: Vec<(&'static str, Vec<Flag>)>,
}

impl Doubt {
    pub(crate) const fn new(problem: String) -> Self {
        Self { problem, remedies: Vec::new() }
    }

    pub(crate) fn remedy(mut self, when: &'static str, flags: impl Into<Vec<Flag>>) -> Self {
        self.remedies.push((when, flags.into()));
        self
    }

    /// Names the row that the doubt is about.
    pub(crate) fn about(self, unit: &str, number: u64) -> Self {
        Self { problem: format!("{unit} {number}: {}", self.problem), ..self }
    }

    /// The flags of the most likely choice.
    pub(crate) fn flags(&self) -> &[Flag] {
        self.remedies.first().map_or(&[], |(_, flags)| flags)
    }
}

/// Lists doubts with their choices, and extends the user's `command` to one that settles all of them.
pub(crate) fn refusal(doubts: &[Doubt], command: &[String]) -> Fault {
    let mut text = String::new();
    for Doubt { problem, remedies } in doubts {
        let _ = writeln!(text, "{}", sanitized(problem));
        for (when, flags) in remedies {
            let _ = writeln!(text, "  {when}: {}", typed(&[], flags));
        }
    }
    if doubts.iter().all(|doubt| !doubt.remedies.is_empty()) {
        let flags = Vec::from_iter(doubts.iter().flat_map(Doubt::flags).cloned());
        let command = typed(command, &flags);
        let _ = write!(text, "nothing was written; if the first choice fits, run:\n  {command}");
    }
    Fault(text.trim_end().to_owned())
}

/// A command with these flags in place of its own, as a shell takes it.
fn typed(command: &[String], flags: &[Flag]) -> String {
    let is_replaced = |name: &str| !REPEATED.contains(&name) && flags.iter().any(|it| it.0 == name);
    let (mut words, mut given) = (Vec::new(), command.iter());
    while let Some(word) = given.next() {
        if is_replaced(word) {
            given.next();
        } else if !word.split_once('=').is_some_and(|(name, _)| is_replaced(name)) {
            words.push(quoted(word).into_owned());
        }
    }
    for (index, (name, value)) in flags.iter().enumerate() {
        if REPEATED.contains(name) || flags[..index].iter().all(|(other, _)| other != name) {
            let separator = if value.starts_with('-') { "=" } else { " " };
            words.push(format!("{name}{separator}{}", quoted(value)));
        }
    }
    sanitized(&words.join(" "))
}

/// A word that stays text in a shell.
fn quoted(word: &str) -> Cow<'_, str> {
    let is_plain = |it: char| it.is_ascii_alphanumeric() || "-_./:,=@+".contains(it);
    match word.chars().all(is_plain) && !word.is_empty() && !word.starts_with('=') {
        true => word.into(),
        false => format!("'{}'", word.replace('\'', r"'\''")).into(),
    }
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
    fn a_command_gets_the_flags_of_a_remedy_and_keeps_text_from_the_shell() {
        let command =
            ["likewise", "import", "my likes.csv", "--post", "a", "--at=b", "--ignore", "c"];
        let flags = [("--post", "{t}/{a}"), ("--at", "-1"), ("--ignore", "$(x)'\n"), ("--at", "2")];
        assert_eq!(
            typed(&command.map(str::to_owned), &flags.map(|(name, value)| (name, value.into()))),
            "likewise import 'my likes.csv' --ignore c --post '{t}/{a}' --at=-1 --ignore '$(x)'\\''\u{fffd}'"
        );
    }
}
