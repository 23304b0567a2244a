//! Reads one line of a list of redirects that has no header.
//!
//! ```text
//! /old  /new  301            Netlify
//! /old  /new;  # a comment   a map of nginx
//! Redirect 301 /old /new     Apache
//! /old,/new,301              CSV
//! ```

use crate::cells::row::{Cell, Form};
use crate::cells::words::is_any;
use crate::doubt::excerpt;
use crate::merge::address::begins_address;
use crate::merge::redirects::effect::Effect;
use crate::merge::redirects::rule::{Redirect, Skip, check_unquoted};

const QUOTES: [char; 2] = ['"', '\''];

/// The first words of the lines that nginx and Apache need around their redirects.
const FRAME: &[&str] = &[
    "default",
    "map_hash_bucket_size",
    "map_hash_max_size",
    "<IfModule",
    "</IfModule>",
    "RewriteEngine",
    "RewriteBase",
    "RewriteCond",
];

/// The variables of nginx that have the path of the requested page.
const PATH_VARIABLES: &[&str] = &["$uri", "$request_uri", "$document_uri"];

/// The directives that take a regular expression.
const WITH_PATTERN: &[&str] = &["RedirectMatch", "RewriteRule", "rewrite"];

/// The redirect in a line. `None` for a blank line, a comment, or a line of the [frame](FRAME).
///
/// `has_map` says whether an earlier line has begun a map of nginx. A line that begins one sets it.
pub(super) fn read<'a>(line: &'a str, has_map: &mut bool) -> Result<Option<Redirect<'a>>, String> {
    // Each of several joined files can begin with a byte order mark.
    let cells = fields(without_ending(line.trim_start_matches('\u{feff}')))?;
    let fields = Vec::from_iter(cells.iter().map(|cell| cell.text));
    let is = |word: &str, directive: &str| word.eq_ignore_ascii_case(directive);
    let redirect = match fields[..] {
        [] | ["}"] => return Ok(None),
        ["map", key, .., "{"] => {
            check_map(key, !*has_map)?;
            *has_map = true;
            return Ok(None);
        }
        [first, ..] if is_any(first, FRAME) => return Ok(None),
        [first, ..] if is_any(first, WITH_PATTERN) => {
            Redirect::skipped(Skip::Directive(first.to_owned()))
        }
        [first @ ("location" | "return"), ..] => {
            return Err(format!("this command does not read nginx's `{first}`"));
        }
        [first, ref rest @ ..] if is(first, "Redirect") => {
            match rest.first().copied().and_then(Effect::of_status) {
                Some(effect) => of_apache(&rest[1..], effect, Skip::NotPermanent)?,
                None => of_apache(rest, Effect::Temporary, Skip::NoStatusInApache)?,
            }
        }
        [first, ref rest @ ..] if is(first, "RedirectTemp") => {
            of_apache(rest, Effect::Temporary, Skip::NotPermanent)?
        }
        [first, ref rest @ ..] if is(first, "RedirectPermanent") => {
            of_apache(rest, Effect::Permanent, Skip::NotPermanent)?
        }
        _ => of_fields(&fields)?,
    };
    if redirect.skip.is_none() {
        let addresses = cells.iter().filter(|cell| begins_address(cell.text));
        addresses
            .filter(|cell| cell.form == Form::Bare)
            .try_for_each(|cell| check_unquoted(cell.text))?;
    }
    Ok(Some(redirect))
}

/// Refuses a map that may not have the permanent redirects. Its use and its status are in another part of nginx's settings.
fn check_map(key: &str, is_first: bool) -> Result<(), String> {
    if !is_any(&key.replace(['{', '}'], ""), PATH_VARIABLES) {
        return Err(format!(
            "this map looks at {}, which may not be the path of a page; \
             if its lines are about your pages, write them as paths, and $uri in place of that variable; otherwise remove the map",
            excerpt(key)
        ));
    }
    if !is_first {
        return Err("it begins a further map, and the file does not say which maps are permanent redirects; \
            remove the other maps, and join those that are"
            .to_owned());
    }
    Ok(())
}

/// A text without a comment and semicolons at its end. A `#` within an address begins no comment.
pub(super) fn without_ending(text: &str) -> &str {
    const BETWEEN: [char; 3] = [' ', '\t', ';'];
    let begins_comment = |&at: &usize| at == 0 || text[..at].ends_with(BETWEEN);
    let comment = text.match_indices('#').map(|(at, _)| at).find(begins_comment);
    text[..comment.unwrap_or(text.len())].trim_ascii().trim_end_matches(BETWEEN)
}

/// The redirect in the fields after a directive of Apache and its status. `skip` is the reason if it is not permanent.
fn of_apache<'a>(fields: &[&'a str], effect: Effect, skip: Skip) -> Result<Redirect<'a>, String> {
    let redirect = if effect == Effect::Permanent {
        of_fields(fields)?
    } else {
        let [old, new] = [0, 1].map(|at| fields.get(at).copied().unwrap_or_default());
        Redirect::of(old, new).with_effect(effect, skip)
    };
    Ok(Redirect { covers_subpages: true, ..redirect })
}

/// The redirect in two addresses, which a status and conditions such as `Country=de` may follow.
fn of_fields<'a>(fields: &[&'a str]) -> Result<Redirect<'a>, String> {
    let [old, ref rest @ ..] = *fields else { return Err("it has no address".to_owned()) };
    let new = rest.first().copied().unwrap_or_default();
    let redirect = Redirect::of(old, new);
    if !begins_address(old) {
        return Ok(redirect);
    }
    if rest.iter().any(|field| field.contains('=') && !begins_address(field)) {
        return Ok(redirect.with_effect(Effect::Inactive, Skip::Condition));
    }
    let effect = rest.iter().copied().filter_map(Effect::of_status).max();
    let redirect = redirect.with_effect(effect.unwrap_or(Effect::Permanent), Skip::NotPermanent);
    if redirect.skip.is_some() {
        return Ok(redirect);
    }
    let unknown = rest.iter().skip(1).find(|field| Effect::of_status(field).is_none());
    let (field, expected) = match unknown {
        None => return Ok(redirect),
        Some(field) if begins_address(new) => (*field, "status such as 301"),
        Some(_) => (new, "address"),
    };
    Err(format!(
        "its field {} is no {expected}; if it belongs to the address before it, put that address in quotes",
        excerpt(field)
    ))
}

/// The fields of a line that are not empty, without their quotes.
fn fields(line: &str) -> Result<Vec<Cell<'_>>, String> {
    let separators = separators(line);
    let mut fields = Vec::new();
    let mut rest = line;
    while !rest.is_empty() {
        let form = if rest.starts_with(QUOTES) { Form::Quoted } else { Form::Bare };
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
        let text = field.trim_ascii();
        fields.extend((!text.is_empty()).then_some(Cell { form, text }));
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
