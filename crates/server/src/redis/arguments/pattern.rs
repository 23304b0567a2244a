//! Glob patterns as in Redis: `*`, `?`, `[abc]`, `[^a-z]`, and `\` to escape.

/// Whether `pattern` matches all of `text`. Takes O(pattern × text) in the worst case: backtracking never goes past the
/// last `*`, because a later `*` can match everything that an earlier one could.
pub(crate) fn matches(pattern: &[u8], text: &[u8]) -> bool {
    let (mut pattern, mut text) = (pattern, text);
    let mut star: Option<(&[u8], &[u8])> = None;
    loop {
        if let [b'*', rest @ ..] = pattern {
            pattern = rest;
            star = Some((rest, text));
            continue;
        }
        match (one(pattern, text.first().copied()), star) {
            _ if pattern.is_empty() && text.is_empty() => return true,
            (Some(rest), _) => {
                pattern = rest;
                text = &text[1..];
            }
            // Let the last `*` match one more byte.
            (None, Some((after, [_, rest @ ..]))) => {
                (pattern, text) = (after, rest);
                star = Some((after, rest));
            }
            (None, _) => return false,
        }
    }
}

/// Matches the first element of a pattern, which is not a `*`, with one byte. Returns the rest of the pattern.
fn one(pattern: &[u8], byte: Option<u8>) -> Option<&[u8]> {
    let byte = byte?;
    match *pattern {
        [b'?', ref rest @ ..] => Some(rest),
        [b'[', ref rest @ ..] => {
            let (is_match, rest) = class(rest, byte);
            is_match.then_some(rest)
        }
        [b'\\', literal, ref rest @ ..] | [literal, ref rest @ ..] => {
            (literal == byte).then_some(rest)
        }
        [] => None,
    }
}

/// Whether a character class contains the byte, and the pattern after the class. An unclosed class
/// ends with the pattern.
fn class(mut rest: &[u8], byte: u8) -> (bool, &[u8]) {
    let is_negated = rest.first() == Some(&b'^');
    rest = &rest[usize::from(is_negated)..];
    let mut is_match = false;
    loop {
        let (low, high);
        (low, high, rest) = match *rest {
            [b']', ref rest @ ..] => return (is_match != is_negated, rest),
            [b'\\', literal, ref rest @ ..] => (literal, literal, rest),
            [low, b'-', high, ref rest @ ..] => (low.min(high), low.max(high), rest),
            [literal, ref rest @ ..] => (literal, literal, rest),
            [] => return (is_match != is_negated, &[]),
        };
        is_match |= (low..=high).contains(&byte);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_match_as_in_redis() {
        for (pattern, text, expected) in [
            ("", "", true),
            ("", "a", false),
            ("*", "", true),
            ("*", "anything", true),
            ("h?llo", "hello", true),
            ("h?llo", "hllo", false),
            ("h*llo", "hllo", true),
            ("h*llo", "heeeello", true),
            ("h[ae]llo", "hallo", true),
            ("h[ae]llo", "hillo", false),
            ("h[^e]llo", "hallo", true),
            ("h[^e]llo", "hello", false),
            ("h[a-b]llo", "hbllo", true),
            ("h[b-a]llo", "hallo", true),
            ("h[\\]]llo", "h]llo", true),
            ("a\\*b", "a*b", true),
            ("a\\*b", "axb", false),
            ("a\\", "a\\", true),
            ("[a", "a", true),
            ("[^a", "a", false),
            ("*a*b*c", "xxaxxbxxc", true),
            ("*a*b*c", "xxaxxcxxb", false),
            ("user-*", "user-17", true),
            ("user-*7", "user-18", false),
            ("**", "ab", true),
            ("a*", "b", false),
        ] {
            assert_eq!(matches(pattern.as_bytes(), text.as_bytes()), expected, "{pattern} {text}");
        }
    }

    #[test]
    fn adversarial_patterns_are_fast() {
        let pattern = "a*".repeat(200) + "b";
        assert!(!matches(pattern.as_bytes(), "a".repeat(512).as_bytes()));
    }
}
