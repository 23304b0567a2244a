//! Turns the old and the new addresses of pages into pairs of ids, for `likewise merge post --page`.
//!
//! A file has two addresses in each row, and nothing else. What a server's own list of redirects means depends on its
//! patterns, its statuses and the order of its lines. Only that server knows, so the command asks the site for those.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use crate::doubt::excerpt;
use crate::fault::Fault;
use crate::merge::address::Address;
use crate::merge::pairs::{self, Further, Pair, PairsReading};
use crate::source::Source;

/// The remedy for each list that is no table of two addresses.
pub const ASK_THE_SITE: &str = "the file needs only the old and the final address of a page in each line, as in /old,/new; \
    for any other list of redirects, ask the site with --site https://example.com in place of --file";

/// Reads a file. Each id begins with `prefix`.
///
/// # Errors
/// If the file is too large, a row is not two addresses of whole pages, or the addresses are of several sites.
pub fn of_file(source: &Source, reading: &PairsReading, prefix: &str) -> Result<Vec<Pair>, Fault> {
    pairs::check_text(source, reading)?;
    let with_remedy = |Fault(problem)| Fault(format!("{problem}\n{ASK_THE_SITE}"));
    let mut pairs = pairs::of_table(source, reading, Further::Never).map_err(with_remedy)?;
    let (mut old_sites, mut new_sites) = (BTreeSet::new(), BTreeSet::new());
    for pair in &mut pairs {
        let line = pair.line.unwrap_or_default();
        let parsed = parse(&pair.old, &pair.new);
        let [old, new] = parsed.map_err(|why| with_remedy(Fault(format!("line {line}: {why}"))))?;
        old_sites.insert(old.site().map(str::to_owned));
        new_sites.extend(new.site().map(str::to_owned));
        (pair.old, pair.new) = (old.id(prefix), new.id(prefix));
    }
    // An id has no host. So a redirect between two sites would move likes to or from the wrong page of this site.
    let has_paths = old_sites.remove(&None);
    let is_one_site = match Vec::from_iter(old_sites.iter().flatten())[..] {
        [] => new_sites.is_empty(),
        [site] => new_sites.iter().all(|new| new == site) && !(has_paths && new_sites.is_empty()),
        _ => false,
    };
    if !is_one_site {
        let hosts = BTreeSet::from_iter(old_sites.into_iter().flatten().chain(new_sites));
        return Err(Fault(format!(
            "an id has no host, and not all addresses may be on your site: {}; remove the lines about other sites, and \
             write the addresses of your own site as paths",
            likewise_api::wording::listed(hosts.iter().map(|host| excerpt(host)))
        )));
    }
    Ok(pairs)
}

/// Takes two addresses from the command line. Whoever types an address means it, whatever its host is.
///
/// # Errors
/// If one of them is not the address of a whole page.
pub fn of_addresses(old: &str, new: &str, prefix: &str) -> Result<Pair, String> {
    let [old, new] = parse(old, new)?;
    Ok(Pair { old: old.id(prefix), new: new.id(prefix), line: None })
}

fn parse(old_text: &str, new_text: &str) -> Result<[Address; 2], String> {
    let [old, new] =
        [old_text, new_text].map(|text| check(text).and_then(|()| Address::parse(text)));
    let (old, new) = (old?, new?);
    let part = match old.path == new.path {
        false if !old.is_whole_page() => old_text,
        false if new.may_select_page() => new_text,
        true if old.differs_in_route(&new) => {
            if old.is_whole_page() {
                new_text
            } else {
                old_text
            }
        }
        _ => return Ok([old, new]),
    };
    Err(format!(
        "{} has a ? or a #, so its id depends on the buttons of that page; look up both ids with `likewise top`, and \
         merge them without --page",
        excerpt(part)
    ))
}

/// Refuses an address that is a pattern, or that has taken in other text. A page that really has such a character can be
/// named with its escape, such as `%2A`.
fn check(address: &str) -> Result<(), String> {
    // The soft hyphen, characters without a width, and the marks for the direction of a text. They come from pasting.
    const HIDDEN: [RangeInclusive<u32>; 5] =
        [0xad..=0xad, 0x200b..=0x200f, 0x202a..=0x202e, 0x2060..=0x2069, 0xfeff..=0xfeff];
    let is_invisible = |last: char| {
        last.is_whitespace() || HIDDEN.iter().any(|range| range.contains(&last.into()))
    };
    let address = address.trim_ascii();
    let path = address.split(['?', '#']).next().unwrap_or_default();
    let problem = if path.contains(['*', '$', '{']) || path.contains("/:") {
        "is a pattern, which names no single page"
    } else if address.contains([' ', '\t']) || address.ends_with(';') {
        "has a space or ends with a semicolon; if that is part of the address, write %20 or %3B"
    } else if address.ends_with(is_invisible) {
        "ends with an invisible character; remove it"
    } else {
        return Ok(());
    };
    Err(format!("{} {problem}", excerpt(address)))
}
