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

use std::collections::{BTreeMap, HashSet};

use likewise_api::wording::{counted, listed};

use crate::Fault;
use crate::address::Address;
use crate::doubt::excerpt;
use crate::pairs::{self, Pair, PairsReading};
use crate::redirects::rule::{Redirect, Skip, check_end};
use crate::source::{Line, Source};

mod rule;
mod line;
mod columns;
mod setting;

/// The unreadable lines that a refusal describes. Further ones are only counted.
const PROBLEMS_SHOWN_MAX: usize = 20;

const FORMS: &str = "mend or remove such lines. A line needs the old and the new address, as in `/old /new 301`. \
    A CSV file with other columns needs a header that names two of them `old` and `new`";

/// The pairs of ids that a list of redirects gives.
#[derive(Debug, Default)]
pub struct Redirects {
    prefix: String,
    /// A pair for each redirect that moves a page.
    pub pairs: Vec<Pair>,
    /// The lines of the other redirects, by the reason.
    skipped: BTreeMap<Skip, Vec<Option<u64>>>,
    /// The paths of the pages that have a skipped redirect. A server follows the first redirect of a page.
    held: HashSet<String>,
    /// The lines of the pairs, by the host of the old address.
    hosts: BTreeMap<Option<String>, Vec<u64>>,
    /// Whether the server also redirects the pages below the old address of some pair.
    covers_subpages: bool,
    /// The columns whose values were not read.
    unread: Vec<String>,
    /// The first lines that can't be read, and the number of all.
    problems: Vec<String>,
    problem_count: u64,
}

impl Redirects {
    /// Reads a file. Each id begins with `prefix`.
    ///
    /// # Errors
    /// If the file is too large or has no redirects, a line is no redirect, or the redirects are about several sites.
    pub fn of_file(source: &Source, reading: &PairsReading, prefix: &str) -> Result<Self, Fault> {
        pairs::check_text(source, reading)?;
        let mut all = Self { prefix: prefix.to_owned(), ..Self::default() };
        match columns::find(source, reading)? {
            Some((table, columns)) => {
                let add =
                    |number, read: Result<Redirect<'_>, _>| all.add_line(number, read.map(Some));
                all.unread = columns::read(source, &table, columns, add)?;
            }
            None => all.add_lines(source)?,
        }
        if all.problem_count > 0 {
            let amount = counted(all.problem_count, "line");
            return Err(Fault(format!(
                "{amount} can't be read:\n{}{FORMS}",
                all.problems.concat()
            )));
        }
        if all.pairs.is_empty() && all.skipped.is_empty() {
            return Err("it has no redirects".into());
        }
        all.check_sites()?;
        Ok(all)
    }

    /// Takes two addresses from the command line.
    ///
    /// # Errors
    /// If one of them is no address.
    pub fn of_addresses(old: &str, new: &str, prefix: &str) -> Result<Self, String> {
        let mut all = Self { prefix: prefix.to_owned(), ..Self::default() };
        all.add(None, Redirect::of(old, new))?;
        Ok(all)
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

    fn add_lines(&mut self, source: &Source) -> Result<(), Fault> {
        let mut text = source.text()?;
        loop {
            let number = text.number + 1;
            match text.line()? {
                Some(Line::Whole(line)) => self.add_line(number, line::read(line)),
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
        if let Some(skip) = redirect.skip {
            self.skip(line, Address::parse(redirect.old).ok(), skip);
            return Ok(());
        }
        if redirect.new.is_empty() {
            return Err("it has no new address".to_owned());
        }
        let parse = |text| check_end(text).and_then(|()| Address::parse(text));
        let (old, new) = (parse(redirect.old)?, parse(redirect.new)?);
        let overruled = self.held.contains(&old.path).then_some(Skip::Overruled);
        if let Some(skip) = Skip::between(&old, &new).or(overruled) {
            self.skip(line, Some(old), skip);
            return Ok(());
        }
        let id = |address: &Address| format!("{}{}", self.prefix, address.path);
        self.pairs.push(Pair { old: id(&old), new: id(&new), line });
        self.hosts.entry(old.host).or_default().extend(line);
        self.covers_subpages |= redirect.covers_subpages;
        Ok(())
    }

    fn skip(&mut self, line: Option<u64>, old: Option<Address>, skip: Skip) {
        // After `/a` to `/a/`, a visitor still follows the redirect of `/a/`.
        let page = old.filter(|old| old.is_whole_page() && skip != Skip::SameId);
        self.held.extend(page.map(|page| page.path));
        self.skipped.entry(skip).or_default().push(line);
    }

    /// An id has no host. So a redirect from the home page of another site would move the likes of the home page of this one.
    fn check_sites(&self) -> Result<(), Fault> {
        if self.hosts.len() <= 1 {
            return Ok(());
        }
        let described = self.hosts.iter().map(|(host, lines)| {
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

fn lines_named(numbers: &[u64]) -> String {
    let noun = if numbers.len() == 1 { "line" } else { "lines" };
    format!("{noun} {}", listed(numbers.iter().map(u64::to_string)))
}
