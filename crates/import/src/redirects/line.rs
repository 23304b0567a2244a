//! Reads one line of a list of redirects that has no header.
//!
//! ```text
//! /old  /new  301            Netlify
//! /old  /new;  # a comment   a map of nginx
//! Redirect 301 /old /new     Apache
//! /old,/new,301              CSV
//! ```

use crate::address::begins_address;
use crate::redirects::rule::{Redirect, Skip, is_permanent, no_status};
use crate::words::is_any;

const QUOTES: [char; 2] = ['"', '\''];

/// The first words of the lines that nginx and Apache need around their redirects.
const FRAME: &[&str] =
    &["}", "default", "<IfModule", "</IfModule>", "RewriteEngine", "RewriteBase", "RewriteCond"];

/// The directives that take a regular expression.
const WITH_PATTERN: &[&str] = &["RedirectMatch", "RewriteRule", "rewrite"];

/// The redirect in a line. `None` for a blank line, a comment, or a line of the [frame](FRAME).
pub(super) fn read(line: &str) -> Result<Option<Redirect<'_>>, String> {
    // Each of several joined files can begin with a byte order mark.
    let fields = fields(without_ending(line.trim_start_matches('\u{feff}')))?;
    let is = |word: &str, directive: &str| word.eq_ignore_ascii_case(directive);
    let is_status = |word: &str| is_permanent(word).is_some();
    let redirect = match fields[..] {
        [] | ["map", .., "{"] => return Ok(None),
        [first, ..] if is_any(first, FRAME) => return Ok(None),
        [first, ..] if is_any(first, WITH_PATTERN) => Redirect::Skipped(Skip::Pattern),
        [first, ..] if is(first, "RedirectTemp") => Redirect::Skipped(Skip::NotPermanent),
        [first, status, ref rest @ ..] if is(first, "Redirect") && is_status(status) => {
            match is_permanent(status) {
                Some(true) => of_fields(rest)?,
                _ => Redirect::Skipped(Skip::NotPermanent),
            }
        }
        [first, ref rest @ ..] if is_any(first, &["Redirect", "RedirectPermanent"]) => {
            of_fields(rest)?
        }
        _ => of_fields(&fields)?,
    };
    Ok(Some(redirect))
}

/// A text without a comment and a semicolon at its end. A `#` within an address begins no comment.
pub(super) fn without_ending(text: &str) -> &str {
    let begins_comment = |&at: &usize| at == 0 || text[..at].ends_with([' ', '\t']);
    let comment = text.match_indices('#').map(|(at, _)| at).find(begins_comment);
    let text = text[..comment.unwrap_or(text.len())].trim_ascii();
    text.strip_suffix(';').unwrap_or(text).trim_ascii_end()
}

/// The redirect in two addresses, which a status and conditions such as `Country=de` may follow.
fn of_fields<'a>(fields: &[&'a str]) -> Result<Redirect<'a>, String> {
    let [old, ref rest @ ..] = *fields else { return Err("it has no address".to_owned()) };
    let new = rest.first().copied().unwrap_or_default();
    let redirect = Redirect::of(old, new);
    if !begins_address(old) || matches!(redirect, Redirect::Skipped(_)) {
        return Ok(redirect);
    }
    if rest.iter().any(|field| is_permanent(field) == Some(false)) {
        return Ok(Redirect::Skipped(Skip::NotPermanent));
    }
    if rest.iter().any(|field| field.contains('=') && !begins_address(field)) {
        return Ok(Redirect::Skipped(Skip::Condition));
    }
    match rest.iter().skip(1).find(|field| is_permanent(field).is_none()) {
        Some(field) => Err(no_status(field)),
        None => Ok(redirect),
    }
}

/// The fields of a line that are not empty, without their quotes.
fn fields(line: &str) -> Result<Vec<&str>, String> {
    let separators = separators(line);
    let mut fields = Vec::new();
    let mut rest = line;
    while !rest.is_empty() {
        let field;
        (field, rest) = match rest.chars().next().filter(|first| QUOTES.contains(first)) {
            Some(quote) => {
                rest[1..].split_once(quote).ok_or("it has a quote that is not closed")?
            }
            None => rest.split_once(separators).unwrap_or((rest, "")),
        };
        // A doubled quote would split an address in two.
        if rest.starts_with(QUOTES) && line[..line.len() - rest.len()].ends_with(QUOTES) {
            return Err("it has a quote within a field; write that quote as %22 or %27".to_owned());
        }
        fields.extend(Some(field.trim_ascii()).filter(|field| !field.is_empty()));
        rest = rest.trim_ascii_start();
    }
    Ok(fields)
}

/// The characters that separate the fields of a line. An address may contain a comma or a semicolon, so only the character
/// before the second address decides. Without a second address, the first comma or semicolon does.
fn separators(line: &str) -> &'static [char] {
    const SPACES: &[char] = &[' ', '\t'];
    let of_csv = |character: char| -> Option<&'static [char]> {
        match character {
            ',' => Some(&[',']),
            ';' => Some(&[';']),
            _ => None,
        }
    };
    let mut last_visible = ' ';
    for (at, character) in line.char_indices() {
        let is_gap = SPACES.contains(&character);
        if !is_gap {
            last_visible = character;
        }
        if (is_gap || of_csv(character).is_some())
            && begins_address(line[at + 1..].trim_start_matches(QUOTES))
        {
            return of_csv(last_visible).unwrap_or(SPACES);
        }
    }
    line.split(SPACES).next().and_then(|word| word.chars().find_map(of_csv)).unwrap_or(SPACES)
}
