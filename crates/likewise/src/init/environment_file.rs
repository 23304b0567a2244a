//! Reads the service's file of variables. systemd reads that file for the service, and a shell reads it for the commands
//! of the manual. The two differ in quotes, comments and expansions, so this reader accepts only the lines on which they
//! agree.

use std::collections::BTreeMap;

/// Outside of quotes, a shell gives these characters a meaning in an assignment.
const SPECIAL: &str = "$`\\'\"&|;<>()~";

/// These characters keep their meaning between double quotes, unless a backslash precedes them.
const SPECIAL_IN_DOUBLE_QUOTES: &str = "$`\\\"";

const BLANKS: [char; 2] = [' ', '\t'];

/// Why a line is refused. No text repeats the line, which may have a secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Problem {
    #[error(
        "has a carriage return, which a shell takes as a part of the line; save the file with Unix line ends"
    )]
    CarriageReturn,
    #[error(
        "ends with a backslash, which can join the next line to it; remove the backslash, or put the value between single quotes"
    )]
    Continued,
    #[error("begins with `export`, and systemd ignores such lines; remove that word")]
    Export,
    #[error(
        "is not of the form NAME='VALUE'; remove any spaces around the =, or put a # before the line"
    )]
    NoAssignment,
    #[error(
        "has a comment after the value, which systemd takes as a part of the value; move the comment to a line of its own"
    )]
    Comment,
    #[error(
        "has a value that systemd and a shell may read differently; put the value between single quotes, as in NAME='VALUE'"
    )]
    Unquoted,
}

/// The assignments of a file. Of two with the same name, the later one counts. An error has the number of its line.
pub(super) fn parse(text: &str) -> Result<BTreeMap<String, String>, (usize, Problem)> {
    let mut variables = BTreeMap::new();
    for (number, line) in (1..).zip(text.split('\n')) {
        variables.extend(assignment(line).map_err(|problem| (number, problem))?);
    }
    Ok(variables)
}

/// The name and the value in a line, unless the line is empty or a comment.
fn assignment(line: &str) -> Result<Option<(String, String)>, Problem> {
    let line = line.trim_matches(BLANKS);
    if line.contains('\r') {
        return Err(Problem::CarriageReturn);
    }
    if line.ends_with('\\') {
        return Err(Problem::Continued);
    }
    if line.is_empty() || line.starts_with('#') {
        return Ok(None);
    }
    if line.starts_with("export ") {
        return Err(Problem::Export);
    }
    let (name, written) = line.split_once('=').ok_or(Problem::NoAssignment)?;
    let is_name = name.starts_with(|c: char| !c.is_ascii_digit())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    if !is_name {
        return Err(Problem::NoAssignment);
    }
    match value(written) {
        Some(value) => Ok(Some((name.to_owned(), value))),
        None if written.contains(" #") || written.contains("\t#") => Err(Problem::Comment),
        None if written.starts_with(BLANKS) => Err(Problem::NoAssignment),
        None => Err(Problem::Unquoted),
    }
}

/// The value, if it is plain, or if one pair of quotes encloses all of it.
fn value(written: &str) -> Option<String> {
    let between = |quote| written.strip_prefix(quote)?.strip_suffix(quote);
    if let Some(quoted) = between('\'') {
        return (!quoted.contains('\'')).then(|| quoted.to_owned());
    }
    if let Some(quoted) = between('"') {
        return unescaped(quoted);
    }
    let is_plain = !written.contains(|c: char| c.is_whitespace() || SPECIAL.contains(c));
    is_plain.then(|| written.to_owned())
}

fn unescaped(double_quoted: &str) -> Option<String> {
    let mut value = String::new();
    let mut characters = double_quoted.chars();
    while let Some(c) = characters.next() {
        if c == '\\' {
            value.push(characters.next().filter(|&c| SPECIAL_IN_DOUBLE_QUOTES.contains(c))?);
        } else if SPECIAL_IN_DOUBLE_QUOTES.contains(c) {
            return None;
        } else {
            value.push(c);
        }
    }
    Some(value)
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    fn value_in_a_shell(text: &str) -> String {
        let script = format!("{text}\nprintf %s \"$A\"");
        let output = Command::new("sh").args(["-euc", &script]).output().unwrap();
        assert!(output.status.success(), "{text:?}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    #[test]
    fn a_value_is_what_a_shell_gets() {
        for (text, expected) in [
            ("#A=no\n\nA=first\n A=a+b/c= \n", "a+b/c="),
            ("A=#a#{b,c}*[d]!", "#a#{b,c}*[d]!"),
            ("A='$HOME & \\ \" # no comment'", "$HOME & \\ \" # no comment"),
            ("A=\"it's \\\"\\$\\\\\"\n", "it's \"$\\"),
            ("A=\n#B=b", ""),
        ] {
            assert_eq!(parse(text), Ok([("A".to_owned(), expected.to_owned())].into()), "{text:?}");
            assert_eq!(value_in_a_shell(text), expected);
        }
    }

    #[test]
    fn single_quotes_keep_each_character_that_is_refused_without_them() {
        for c in (' '..='~').filter(|&c| c != '\'') {
            let value = format!("{c}a{c}b");
            let plain = format!("A={value}");
            let text = if parse(&plain).is_ok() { plain } else { format!("A='{value}'") };
            assert_eq!(parse(&text).unwrap()["A"], value);
            assert_eq!(value_in_a_shell(&text), value);
        }
    }

    #[test]
    fn a_line_on_which_systemd_and_a_shell_disagree_is_refused() {
        for (line, problem) in [
            ("A=dummy$one", Problem::Unquoted),
            ("A=\"dummy$one\"", Problem::Unquoted),
            ("A=a&b", Problem::Unquoted),
            ("A=~", Problem::Unquoted),
            ("A=a'b'", Problem::Unquoted),
            ("A='a' 'b'", Problem::Unquoted),
            ("A='a", Problem::Unquoted),
            ("A=a # key", Problem::Comment),
            ("A='a'\t# key", Problem::Comment),
            ("A= # key", Problem::Comment),
            ("A =a", Problem::NoAssignment),
            ("A= a", Problem::NoAssignment),
            ("; A=a", Problem::NoAssignment),
            ("A", Problem::NoAssignment),
            ("export A=a", Problem::Export),
            ("A=a\r", Problem::CarriageReturn),
            ("# comment \\", Problem::Continued),
        ] {
            assert_eq!(parse(&format!("B=b\n{line}\n")), Err((2, problem)), "{line:?}");
        }
    }
}
