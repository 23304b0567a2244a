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

use std::collections::BTreeMap;

use likewise_api::wording::{counted, listed};

use crate::Fault;
use crate::address::Address;
use crate::doubt::excerpt;
use crate::pairs::{self, Pair, PairsReading};
use crate::redirects::rule::{Redirect, Skip};
use crate::source::{Line, Source};

mod rule;
mod line;
mod columns;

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
    /// For the old and for the new addresses of the pairs: the lines with each host.
    hosts: [BTreeMap<Option<String>, Vec<u64>>; 2],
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
        match pairs::find_header(source, reading, &[pairs::HEADERS, columns::HEADERS].concat())? {
            Some((table, columns)) => {
                columns::read(source, &table, columns, |number, read| all.add_line(number, read))?;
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

    /// A line of text for each reason for which redirects were skipped.
    pub fn notes(&self) -> impl Iterator<Item = String> {
        self.skipped.iter().map(|(skip, lines)| {
            let numbers = Vec::from_iter(lines.iter().flatten().copied());
            let place = if numbers.is_empty() {
                String::new()
            } else {
                format!(" in {}", lines_named(&numbers))
            };
            format!("skipped {}{place}: {}", counted(lines.len() as u64, "redirect"), skip.reason())
        })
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
        let skip = match redirect {
            Redirect::Skipped(skip) => skip,
            Redirect::Move { new: "", .. } => return Err("it has no new address".to_owned()),
            Redirect::Move { old, new } => {
                let (old, new) = (Address::parse(old)?, Address::parse(new)?);
                if old.path == new.path {
                    Skip::SameId
                } else if old.has_query_or_fragment {
                    Skip::PartOfPage
                } else {
                    self.add_pair(line, [old, new]);
                    return Ok(());
                }
            }
        };
        self.skipped.entry(skip).or_default().push(line);
        Ok(())
    }

    fn add_pair(&mut self, line: Option<u64>, addresses: [Address; 2]) {
        let [old, new] =
            addresses.each_ref().map(|address| format!("{}{}", self.prefix, address.path));
        self.pairs.push(Pair { old, new, line });
        for (hosts, address) in self.hosts.iter_mut().zip(addresses) {
            hosts.entry(address.host).or_default().extend(line);
        }
    }

    /// An id has no host. So a redirect to the home page of another site would give its likes to the home page of this one.
    fn check_sites(&self) -> Result<(), Fault> {
        let mut sides = ["old", "new"].into_iter().zip(&self.hosts);
        let Some((side, hosts)) = sides.find(|(_, hosts)| hosts.len() > 1) else { return Ok(()) };
        let described = hosts.iter().map(|(host, lines)| {
            let site = host.as_deref().map_or_else(|| "no host".to_owned(), excerpt);
            format!("  {site} in {}\n", lines_named(lines))
        });
        Err(Fault(format!(
            "the {side} addresses may belong to different sites:\n{}\
             remove the lines about other sites, and write the addresses of your own site as paths",
            String::from_iter(described)
        )))
    }
}

fn lines_named(numbers: &[u64]) -> String {
    let noun = if numbers.len() == 1 { "line" } else { "lines" };
    format!("{noun} {}", listed(numbers.iter().map(u64::to_string)))
}
