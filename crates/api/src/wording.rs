//! How the commands show the counts and the ids of responses and files to people.

/// The maximum number of names in a list. Further ones are only counted.
pub const NAMES_MAX: usize = 3;

/// A count with its noun: "1 like", "2 likes".
#[must_use]
pub fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// A count with thousands separators.
#[must_use]
pub fn count(count: u64) -> String {
    let digits = count.to_string();
    let mut text = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// "a", "a and b", "a, b and c", or "a, b, c and 5 more".
pub fn listed(all: impl ExactSizeIterator<Item = String>) -> String {
    let more = all.len().saturating_sub(NAMES_MAX);
    let mut names: Vec<String> = all.take(NAMES_MAX).collect();
    if more > 0 {
        names.push(format!("{more} more"));
    }
    let last = names.pop().unwrap_or_default();
    if names.is_empty() { last } else { format!("{} and {last}", names.join(", ")) }
}

/// Whether a character controls a terminal, or changes the direction of text. The joiner U+200D does not count, because
/// emoji contain it.
#[must_use]
pub fn is_hidden(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{200b}' | '\u{200c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Makes untrusted text safe for a terminal, by replacing its [hidden](is_hidden) characters.
#[must_use]
pub fn sanitized(text: &str) -> String {
    text.chars().map(|c| if is_hidden(c) { '\u{fffd}' } else { c }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thousands_are_separated() {
        assert_eq!([0, 999, 1_000, 1_234_567].map(count), ["0", "999", "1,000", "1,234,567"]);
    }

    #[test]
    fn control_characters_are_replaced() {
        assert_eq!(sanitized("a\x1b[2Jb\n\u{202e}c\u{e9}"), "a\u{fffd}[2Jb\u{fffd}\u{fffd}c\u{e9}");
    }
}
