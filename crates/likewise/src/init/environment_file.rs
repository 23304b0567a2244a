//! Reads a file of variables as systemd reads an `EnvironmentFile`. Unlike a shell, systemd expands nothing, and has no
//! comments after a value.

use std::collections::BTreeMap;
use std::iter::Peekable;
use std::str::Chars;

type Text<'a> = Peekable<Chars<'a>>;

const LINE_ENDS: [char; 2] = ['\n', '\r'];

/// The assignments of a file. Of two with the same name, the later one counts. The names are not validated.
pub(super) fn parse(text: &str) -> BTreeMap<String, String> {
    let mut text = text.chars().peekable();
    let mut variables = BTreeMap::new();
    loop {
        while text.next_if(char::is_ascii_whitespace).is_some() {}
        let Some(&first) = text.peek() else { return variables };
        let is_comment = matches!(first, '#' | ';');
        let mut name = String::new();
        while let Some(c) = text.next_if(|&c| !LINE_ENDS.contains(&c) && (is_comment || c != '=')) {
            name.push(c);
        }
        if text.next() == Some('=') {
            variables.insert(name.trim_ascii_end().to_owned(), value(&mut text));
        }
    }
}

/// Quotes count only at the start of a value, or after other quoted text.
fn value(text: &mut Text<'_>) -> String {
    let mut value = String::new();
    loop {
        while text.next_if(|&c| c == ' ' || c == '\t').is_some() {}
        match text.next_if(|&c| c == '\'' || c == '"') {
            Some('\'') => value.extend(text.by_ref().take_while(|&c| c != '\'')),
            Some(_) => value += &double_quoted(text),
            None => return value + unquoted(text).trim_ascii_end(),
        }
    }
}

fn double_quoted(text: &mut Text<'_>) -> String {
    let mut value = String::new();
    while let Some(c) = text.next().filter(|&c| c != '"') {
        if c != '\\' {
            value.push(c);
            continue;
        }
        match text.next() {
            None | Some('\n') => {}
            Some(escaped @ ('"' | '\\' | '`' | '$')) => value.push(escaped),
            Some(other) => value.extend(['\\', other]),
        }
    }
    value
}

fn unquoted(text: &mut Text<'_>) -> String {
    let mut value = String::new();
    while let Some(c) = text.next().filter(|c| !LINE_ENDS.contains(c)) {
        if c == '\\' {
            value.extend(text.next().filter(|escaped| !LINE_ENDS.contains(escaped)));
        } else {
            value.push(c);
        }
    }
    value
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_what_the_service_gets() {
        for (text, expected) in [
            ("#A=no\n ;A=no\nA\n\nA=first\r\n A = a+b/c= \r\n", "a+b/c="),
            ("A=$HOME # no comment", "$HOME # no comment"),
            ("A=it's\"plain\"\n", "it's\"plain\""),
            ("A=a\\\nb\\\\c\\d\n", "ab\\cd"),
            ("A='a\\b\n\"' \"c\"\n", "a\\b\n\"c"),
            ("A=\"a\\\"\\$\\n\\\nb\"\n", "a\"$\\nb"),
            ("A=\n#B=b", ""),
        ] {
            assert_eq!(parse(text), [("A".to_owned(), expected.to_owned())].into(), "{text:?}");
        }
    }
}
