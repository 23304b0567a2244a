//! Something in a file that can mean two things, and the flags with which the user decides.

use std::borrow::Cow;
use std::fmt::Write;

use likewise_api::wording::sanitized;

use crate::Fault;
use crate::reading::Reading;

/// Flags that a command takes several times. A remedy replaces all others.
const REPEATED: [&str; 2] = ["--deleted", "--ignore"];

/// A flag with its value.
pub(crate) type Flag = (&'static str, String);

/// How strong the evidence for a doubt is.
///
/// A script must keep working after an update. So a new rule must be [`Self::Weak`], unless an import that ignores the
/// rule is almost surely wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Strength {
    /// Harmless files often look like this. The doubt is always a warning.
    Weak,
    /// Few harmless files look like this. The doubt is a warning if the user has named the post and the user with flags.
    Medium,
    /// The doubt always stops the import.
    Strong,
}

/// A reason to write nothing, or to warn.
#[derive(Clone, Debug)]
pub(crate) struct Doubt {
    problem: String,
    strength: Strength,
    /// When each choice is right, and its flags. The most likely one comes first.
    remedies: Vec<(String, Vec<Flag>)>,
    /// Whether the first remedy is very likely right, so that a refusal may propose it as a command.
    has_favorite: bool,
}

/// The doubts about a file, sorted by their effect.
pub(crate) struct Doubts {
    are_columns_named: bool,
    /// The doubts that stop the import.
    pub(crate) errors: Vec<Doubt>,
    pub(crate) warnings: Vec<Doubt>,
}

impl Doubts {
    pub(crate) const fn new(reading: &Reading) -> Self {
        let are_columns_named = reading.post.is_some() && reading.user.is_some();
        Self { are_columns_named, errors: Vec::new(), warnings: Vec::new() }
    }

    /// Adds a doubt. Many rows can raise the same warning, so only the first warning with each remedy is kept.
    pub(crate) fn add(&mut self, doubt: Doubt) {
        let stops = match doubt.strength {
            Strength::Weak => false,
            Strength::Medium => !self.are_columns_named,
            Strength::Strong => true,
        };
        let is_repeated = |earlier: &Doubt| earlier.flags() == doubt.flags();
        if stops {
            self.errors.push(doubt);
        } else if doubt.flags().is_empty() || !self.warnings.iter().any(is_repeated) {
            self.warnings.push(doubt);
        }
    }
}

impl Extend<Doubt> for Doubts {
    fn extend<T: IntoIterator<Item = Doubt>>(&mut self, doubts: T) {
        for doubt in doubts {
            self.add(doubt);
        }
    }
}

impl Doubt {
    /// A doubt that stops the import.
    pub(crate) const fn new(problem: String) -> Self {
        Self { problem, strength: Strength::Strong, remedies: Vec::new(), has_favorite: true }
    }

    /// Only the user can tell which remedy is right. A user who runs a wrong proposal gets a wrong import with exit 0.
    pub(crate) fn without_favorite(self) -> Self {
        Self { has_favorite: false, ..self }
    }

    fn can_be_proposed(&self) -> bool {
        self.has_favorite && self.strength == Strength::Strong && !self.remedies.is_empty()
    }

    pub(crate) fn with_strength(self, strength: Strength) -> Self {
        Self { strength, ..self }
    }

    pub(crate) fn remedy(mut self, when: &str, flags: impl Into<Vec<Flag>>) -> Self {
        self.remedies.push((when.to_owned(), flags.into()));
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

    /// A line for the problem, and a line for each choice.
    pub(crate) fn text(&self) -> String {
        let mut text = format!("{}\n", sanitized(&self.problem));
        for (when, flags) in &self.remedies {
            let _ = writeln!(text, "  {when}: {}", typed(&[], flags));
        }
        text
    }
}

/// Lists doubts with their choices. If each doubt has a choice that is very likely right, it extends the user's `command`
/// by these choices.
pub(crate) fn refusal(doubts: &[Doubt], command: &[String]) -> Fault {
    let mut text = String::from_iter(doubts.iter().map(Doubt::text));
    if doubts.iter().all(Doubt::can_be_proposed) {
        let flags = Vec::from_iter(doubts.iter().flat_map(Doubt::flags).cloned());
        let command = typed(command, &flags);
        let _ = write!(text, "nothing was written; if the first choice fits, run:\n  {command}");
    } else if doubts.iter().all(|doubt| !doubt.remedies.is_empty()) {
        text += "nothing was written; add the flags of the choice that fits, and check the result with --dry-run";
    }
    Fault(text.trim_end().to_owned())
}

/// A command with these flags in place of its own, as a shell takes it.
fn typed(command: &[String], flags: &[Flag]) -> String {
    let is_replaced =
        |name: &str| !REPEATED.contains(&name) && flags.iter().any(|(flag, _)| *flag == name);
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
pub(crate) fn quoted(word: &str) -> Cow<'_, str> {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./:,=@+".contains(c);
    match word.chars().all(is_plain) && !word.is_empty() && !word.starts_with('=') {
        true => word.into(),
        false => format!("'{}'", word.replace('\'', r"'\''")).into(),
    }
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
