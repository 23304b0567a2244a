//! Reads a list of redirects for `likewise merge post --page`, and turns its addresses into ids.
//!
//! ```text
//!           ┌─ with a header: columns ─┐
//! file ─────┤                          ├──> redirect ──> a pair of ids, or a reason to skip it
//!           └─ otherwise:     line ────┘
//! ```
//!
//! Only a redirect that moves one page for good gives a pair. Skipping the others is safe, because their likes stay where
//! they are. A line that is no redirect refuses the whole file, because the lines around it may be misread too.
//! What a line means can depend on later lines, so all lines are read before the first one is judged.

use std::collections::{BTreeMap, HashSet};

use likewise_api::wording::{counted, listed};

use crate::Fault;
use crate::doubt::excerpt;
use crate::merge::address::{Address, before_path};
use crate::merge::pairs::{self, Pair, PairsReading};
use crate::merge::redirects::effect::Effect;
use crate::merge::redirects::placeholders::Placeholders;
use crate::merge::redirects::prefixes::Prefixes;
use crate::merge::redirects::rule::{Redirect, Skip, check_end};
use crate::source::{Line, Source};

mod rule;
mod effect;
mod prefixes;
mod placeholders;
mod line;
mod columns;
mod setting;

/// The unreadable lines that a refusal describes. Further ones are only counted.
const PROBLEMS_SHOWN_MAX: usize = 20;

/// The remedy for each list that this module can't follow. Only the site's own server knows where an address leads.
pub const ASK_THE_SITE: &str =
    "ask the site: see docs/building/recipes.md#ask-the-site-for-its-redirects";

const FORMS: &str = "in a copy of the file, fix or remove such lines. A line needs the old and the new address, as in `/old /new 301`. \
    A CSV file with other columns needs a header that names two of them `old` and `new`";

/// The pairs of ids that a list of redirects gives.
#[derive(Debug, Default)]
pub struct Redirects {
    /// A pair for each redirect that moves a page.
    pub pairs: Vec<Pair>,
    /// The lines of the other redirects, by the reason.
    skipped: BTreeMap<Skip, Vec<Option<u64>>>,
    /// The lines of the pairs, by the site of the old address.
    old_sites: BTreeMap<Option<String>, Vec<u64>>,
    /// The sites of the new addresses of the pairs.
    new_sites: HashSet<String>,
    /// Whether the server also redirects the pages below the old address of some pair.
    covers_subpages: bool,
    /// The columns whose values were not read.
    unread: Vec<String>,
}

/// All redirects as they were read.
#[derive(Default)]
struct List {
    entries: Vec<Entry>,
    prefixes: Prefixes,
    placeholders: Placeholders,
    /// The sites of all old addresses. Only the owner of a site can redirect its pages.
    own_sites: HashSet<String>,
    /// The first lines that can't be read, and the number of all.
    problems: Vec<String>,
    problem_count: u64,
}

/// A redirect whose addresses are parsed.
struct Entry {
    line: Option<u64>,
    /// `None` if the redirect is skipped, and does not keep a later line for the same page from counting.
    old: Option<Address>,
    /// The new address with the text before its path, or the reason to skip the redirect.
    new: Result<(Address, String), Skip>,
    covers_subpages: bool,
}

impl Redirects {
    /// Reads a file. Each id begins with `prefix`.
    ///
    /// # Errors
    /// If the file is too large or has no redirects, a line is no redirect, or the redirects are about several sites.
    pub fn of_file(source: &Source, reading: &PairsReading, prefix: &str) -> Result<Self, Fault> {
        pairs::check_text(source, reading)?;
        let mut list = List::default();
        let mut unread = Vec::new();
        match columns::find(source, reading)? {
            Some((table, columns)) => {
                let add =
                    |number, read: Result<Redirect<'_>, _>| list.add_line(number, read.map(Some));
                unread = columns::read(source, &table, columns, add)?;
            }
            None => list.add_lines(source)?,
        }
        if list.problem_count > 0 {
            let amount = counted(list.problem_count, "line");
            return Err(Fault(format!(
                "{amount} can't be read:\n{}{FORMS}",
                list.problems.concat()
            )));
        }
        let all = Self { unread, ..Self::of_list(list, prefix) };
        if all.pairs.is_empty() && all.skipped.is_empty() {
            return Err("it has no redirects".into());
        }
        all.check_sites()?;
        Ok(all)
    }

    /// Takes two addresses from the command line. Whoever types an address means it, whatever its host is.
    ///
    /// # Errors
    /// If one of them is no address.
    pub fn of_addresses(old: &str, new: &str, prefix: &str) -> Result<Self, String> {
        let mut list = List::default();
        list.add(None, Redirect::of(old, new))?;
        list.own_sites
            .extend(Address::parse(new).ok().and_then(|new| new.site().map(str::to_owned)));
        Ok(Self::of_list(list, prefix))
    }

    /// A line of text for each reason for which redirects were skipped, and for all else that moves no likes.
    pub fn notes(&self) -> impl Iterator<Item = String> {
        let skipped = self.skipped.iter().map(|(skip, lines)| {
            let numbers = Vec::from_iter(lines.iter().flatten().copied());
            let place = if numbers.is_empty() {
                String::new()
            } else {
                format!(" in {}", lines_named(&numbers))
            };
            format!("skipped {}{place}: {}", counted(lines.len() as u64, "redirect"), skip.reason())
        });
        let subpages = self.covers_subpages.then(|| {
            "Apache also redirects the pages below each old address, but their likes stay; to move those likes, list each page"
                .to_owned()
        });
        let unread = (!self.unread.is_empty()).then(|| {
            let names = Vec::from_iter(self.unread.iter().map(|name| excerpt(name)));
            let amount = counted(names.len() as u64, "column");
            format!("did not read {amount}: {}", names.join(", "))
        });
        skipped.chain(subpages).chain(unread)
    }

    fn of_list(mut list: List, prefix: &str) -> Self {
        let mut all = Self::default();
        // The paths of the pages that have a skipped redirect. A server follows the first redirect of a page.
        let mut held = HashSet::new();
        for Entry { line, old, new, covers_subpages } in std::mem::take(&mut list.entries) {
            let skip = match (&old, new) {
                (_, Err(skip)) => skip,
                (None, Ok(_)) => unreachable!("a redirect that is not skipped has both addresses"),
                (Some(old), Ok((new, start))) => {
                    let skip = Skip::between(old, &new)
                        .or_else(|| list.other_site(&new, start))
                        .or_else(|| held.contains(&old.path).then_some(Skip::Overruled))
                        .or_else(|| list.covered(line?, old, &new));
                    let Some(skip) = skip else {
                        let id = |address: &Address| format!("{prefix}{}", address.path);
                        all.pairs.push(Pair { old: id(old), new: id(&new), line });
                        all.old_sites
                            .entry(old.site().map(str::to_owned))
                            .or_default()
                            .extend(line);
                        all.new_sites.extend(new.site().map(str::to_owned));
                        all.covers_subpages |= covers_subpages;
                        continue;
                    };
                    skip
                }
            };
            // After `/a` to `/a/`, a visitor still follows the redirect of `/a/`.
            let page = old.filter(|old| old.is_whole_page() && skip != Skip::SameId);
            held.extend(page.map(|page| page.path));
            all.skipped.entry(skip).or_default().push(line);
        }
        all
    }

    /// An id has no host. So a redirect from the home page of another site would move the likes of the home page of this one.
    fn check_sites(&self) -> Result<(), Fault> {
        // Beside paths, a host that only old addresses have may be a second domain.
        let is_one_site = match Vec::from_iter(self.old_sites.keys())[..] {
            [] | [_] => true,
            [None, Some(site)] => self.new_sites.contains(site),
            _ => false,
        };
        if is_one_site {
            return Ok(());
        }
        let described = self.old_sites.iter().map(|(host, lines)| {
            let site = host.as_deref().map_or_else(|| "no host".to_owned(), excerpt);
            format!("  {site} in {}\n", lines_named(lines))
        });
        Err(Fault(format!(
            "the old addresses may belong to different sites:\n{}\
             remove the lines about other sites, and write the addresses of your own site as paths",
            String::from_iter(described)
        )))
    }
}

impl List {
    fn add_lines(&mut self, source: &Source) -> Result<(), Fault> {
        let mut text = source.text()?;
        let mut has_map = false;
        loop {
            let number = text.number + 1;
            match text.line()? {
                Some(Line::Whole(line)) => self.add_line(number, line::read(line, &mut has_map)),
                Some(Line::TooLong) => self.add_line(number, Err("it is too long".to_owned())),
                None => return Ok(()),
            }
        }
    }

    /// `read` has no redirect for a line such as a comment.
    fn add_line(&mut self, number: u64, read: Result<Option<Redirect<'_>>, String>) {
        let added = read.and_then(|redirect| {
            redirect.map_or(Ok(()), |redirect| self.add(Some(number), redirect))
        });
        if let Err(problem) = added {
            self.problem_count += 1;
            if self.problems.len() < PROBLEMS_SHOWN_MAX {
                self.problems.push(format!("  line {number}: {problem}\n"));
            }
        }
    }

    fn add(&mut self, line: Option<u64>, redirect: Redirect<'_>) -> Result<(), String> {
        if let Some(line) = line {
            self.prefixes.add(line, &redirect);
            self.placeholders.add(line, &redirect);
        }
        let (old, new) = match redirect.skip {
            Some(skip) => (Address::parse(redirect.old).ok(), Err(skip)),
            None if redirect.new.is_empty() => return Err("it has no new address".to_owned()),
            None => {
                let parse = |text| check_end(text).and_then(|()| Address::parse(text));
                let (old, new) = (parse(redirect.old)?, parse(redirect.new)?);
                (Some(old), Ok((new, before_path(redirect.new).to_owned())))
            }
        };
        self.own_sites.extend(old.as_ref().and_then(Address::site).map(str::to_owned));
        let old = old.filter(|_| redirect.effect != Effect::Inactive);
        self.entries.push(Entry { line, old, new, covers_subpages: redirect.covers_subpages });
        Ok(())
    }

    /// An id has no host, so the likes would go to the page of the owner's site that has the same path.
    fn other_site(&self, new: &Address, start: String) -> Option<Skip> {
        let host = new.site().filter(|site| !self.own_sites.contains(*site))?.to_owned();
        Some(Skip::OtherSite { host, start })
    }

    /// The reason to skip a redirect that a prefix or a placeholder in another line gives.
    fn covered(&self, line: u64, old: &Address, new: &Address) -> Option<Skip> {
        let covers = [self.prefixes.first_cover(old, new), self.placeholders.first_cover(old, new)];
        let first = covers.into_iter().flatten().min_by_key(|cover| cover.line);
        if let Some(cover) = first.filter(|cover| cover.line < line && !cover.agrees) {
            return Some(Skip::OverruledByPrefix(cover.line));
        }
        let again = self.prefixes.leading_on(new).or_else(|| self.placeholders.leading_on(new));
        again.map(Skip::RedirectedAgain)
    }
}

fn lines_named(numbers: &[u64]) -> String {
    let noun = if numbers.len() == 1 { "line" } else { "lines" };
    format!("{noun} {}", listed(numbers.iter().map(u64::to_string)))
}
