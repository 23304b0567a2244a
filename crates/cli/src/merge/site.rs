//! `merge post --page PREFIX --site URL`: asks a site where each liked page has moved.
//!
//! A page has moved if all of its addresses that the site knows lead to one other page, by permanent redirects within the
//! site. Any other page keeps its likes. Visitors can make up ids, so no id may lead a request to another host or page.

use std::collections::{BTreeSet, HashMap};
use std::fmt;
use std::io::{self, BufRead, BufReader, Read};
use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};
use likewise_api::wording::sanitized;
use likewise_import::like::Line;
use likewise_import::merge::address::Address;
use likewise_import::merge::pairs::Pair;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use ureq::Agent;
use url::Url;

use crate::client::Client;
use crate::client::trust::Trust;
use crate::error::ClientError;
use crate::output::note;

/// The longest chain of redirects that is followed.
const REDIRECTS_MAX: usize = 10;

const ANSWER_TIMEOUT: Duration = Duration::from_secs(30);

/// A page up to this size is read to its end, so that its connection can be used again.
const PAGE_BYTES_MAX: u64 = 1 << 20;

/// The `?` in an id is asked for as a character of the path, because a site answers any made-up query with some page.
const WITH_QUERY: &str =
    "; if its id has a query and the page has moved, merge its two ids without --page";

/// The characters that a path can't have as they are.
const ENCODED: &AsciiSet = &CONTROLS
    .add(b' ')
    .add(b'"')
    .add(b'#')
    .add(b'%')
    .add(b'<')
    .add(b'>')
    .add(b'?')
    .add(b'[')
    .add(b'\\')
    .add(b']')
    .add(b'^')
    .add(b'`')
    .add(b'{')
    .add(b'|')
    .add(b'}');

struct Site {
    home: Url,
    agent: Agent,
    /// Where a missing page leads, by the address that was made up for its folder.
    missing: HashMap<Url, End>,
}

/// Where an address leads.
#[derive(Clone, PartialEq, Eq)]
struct End {
    url: Url,
    /// The last status, or why the site has not answered.
    status: Result<u16, String>,
}

/// A pair for each liked post with this prefix whose page has moved. Each page that leaves a doubt is named.
pub(super) fn moves(site: &str, prefix: &str, node: &Client) -> Result<Vec<Pair>, ClientError> {
    let mut site = Site::at(site)?;
    let paths = liked_paths(node, prefix)?;
    let style =
        ProgressStyle::with_template("{bar:40} {human_pos} of {human_len} pages, {eta} left");
    let bar =
        ProgressBar::new(paths.len() as u64).with_style(style.expect("the template is valid"));
    let mut pairs = Vec::new();
    for path in bar.wrap_iter(paths.iter()) {
        match site.page_of(path) {
            Ok(page) if page.path == *path => {}
            Ok(page) => pairs.push(Pair {
                old: format!("{prefix}{path}"),
                new: page.id(prefix),
                line: None,
            }),
            Err(reason) => {
                let remedy = if path.contains('?') { WITH_QUERY } else { "" };
                bar.suspend(|| note(&sanitized(&format!("skipped /{path}: {reason}{remedy}"))));
            }
        }
    }
    bar.finish_and_clear();
    if paths.is_empty() {
        note(&format!(
            "no liked post begins with {prefix:?}; compare --page with the attribute `page` of your buttons"
        ));
    }
    Ok(pairs)
}

/// The ids of the posts that have a like, without the prefix.
fn liked_paths(node: &Client, prefix: &str) -> Result<BTreeSet<String>, ClientError> {
    let mut paths = BTreeSet::new();
    for text in BufReader::new(node.export()?).lines() {
        let text = text.map_err(|error| node.disconnected(error))?;
        let Ok(line) = serde_json::from_str::<Line<'_>>(&text) else {
            return Err(ClientError::Answer { url: node.url().to_owned(), answer: text });
        };
        paths.extend(line.post.strip_prefix(prefix).filter(|_| line.liked).map(str::to_owned));
    }
    Ok(paths)
}

impl Site {
    /// Fails unless the site answers at this address itself.
    fn at(text: &str) -> Result<Self, ClientError> {
        let is_home = |url: &Url| {
            matches!(url.scheme(), "http" | "https")
                && url.as_str() == format!("{}/", url.origin().ascii_serialization())
        };
        let home = Url::parse(text).ok().filter(is_home).ok_or_else(|| {
            ClientError::url(
                text,
                "give --site the address of your site without a path, as in https://example.com",
            )
        })?;
        let config = Agent::config_builder()
            .http_status_as_error(false)
            .max_redirects(0)
            .timeout_global(Some(ANSWER_TIMEOUT))
            .user_agent(concat!("likewise/", env!("CARGO_PKG_VERSION")))
            .tls_config(Trust::PublicCas.tls_config()?);
        let site = Self { home, agent: config.build().into(), missing: HashMap::new() };
        let problem = match site.ask(&site.home) {
            Err(error) => format!("can't reach {text}: {error}; check the address in --site"),
            Ok((_, Some(next))) if !site.has(&next) => format!(
                "{text} redirects to {}; if that is your site, give that address to --site",
                next.origin().ascii_serialization()
            ),
            Ok(_) => return Ok(site),
        };
        Err(ClientError::NotMerged(problem))
    }

    /// The page at which visitors of this path arrive, or else the site's answers.
    fn page_of(&mut self, path: &str) -> Result<Address, String> {
        let encoded = utf8_percent_encode(path, ENCODED).to_string();
        let at = |end: &str| Url::parse(&format!("{}{encoded}{end}", self.home)).ok();
        let is_page = !path.contains("//") && !path.contains(char::is_control);
        let old = at("").filter(|url| is_page && address(url).path == path);
        let old = old.ok_or("no page has this id")?;
        let made_up = old.join("no-such-page").expect("the name is a valid path");
        let endings = if path.is_empty() { &["index.html"][..] } else { &["/", "/index.html"] };
        let urls = [old].into_iter().chain(endings.iter().filter_map(|end| at(end)));
        let ends = Vec::from_iter(urls.map(|url| self.follow(url)));
        let missing =
            self.missing.get(&made_up).cloned().unwrap_or_else(|| self.follow(made_up.clone()));
        let is_site_well = matches!(missing.status, Ok(status) if status != 429 && status < 500);
        if is_site_well {
            self.missing.insert(made_up, missing.clone());
        }

        let known = || ends.iter().filter(|end| **end != missing);
        let mut pages = known().filter(|end| end.status == Ok(200)).map(|end| address(&end.url));
        let is_clear = known()
            .all(|end| matches!(end.status, Ok(200 | 404 | 410)) || end.status == missing.status);
        let page = pages.next().filter(|first| pages.all(|other| other.path == first.path));
        let page = page.filter(|page| {
            is_site_well && is_clear && (page.path == path || !page.may_select_page())
        });
        page.ok_or_else(|| {
            let ends = Vec::from_iter(ends.iter().map(End::to_string));
            format!("its addresses end with {}, and a missing page with {missing}", ends.join(", "))
        })
    }

    /// Follows permanent redirects within the site. It stops at the home page, to which many sites send missing pages.
    fn follow(&self, mut url: Url) -> End {
        let mut status = 0;
        for _ in 0..REDIRECTS_MAX {
            let next;
            (status, next) = match self.ask(&url) {
                Ok(answer) => answer,
                Err(error) => return End { url, status: Err(error.to_string()) },
            };
            let Some(next) = next.filter(|next| matches!(status, 301 | 308) && self.has(next))
            else {
                break;
            };
            url = next;
            if address(&url).path.is_empty() {
                break;
            }
        }
        End { url, status: Ok(status) }
    }

    /// The status of an address, and the target of its redirect.
    fn ask(&self, url: &Url) -> Result<(u16, Option<Url>), ureq::Error> {
        let mut response = self.agent.get(&url[..url::Position::AfterQuery]).call()?;
        io::copy(&mut response.body_mut().as_reader().take(PAGE_BYTES_MAX), &mut io::sink())?;
        // Servers write names such as café into this header as they are.
        let location = response
            .headers()
            .get("location")
            .and_then(|value| str::from_utf8(value.as_bytes()).ok());
        let next = location
            .filter(|_| response.status().is_redirection())
            .and_then(|text| url.join(text).ok());
        Ok((response.status().as_u16(), next))
    }

    fn has(&self, url: &Url) -> bool {
        url.as_str().starts_with(self.home.as_str())
    }
}

fn address(url: &Url) -> Address {
    Address::parse(url.as_str()).expect("each URL of the site is an address")
}

impl fmt::Display for End {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let place = &self.url[url::Position::BeforePath..];
        match &self.status {
            Ok(status) => write!(f, "{status} at {place}"),
            Err(error) => write!(f, "no answer at {place} ({error})"),
        }
    }
}
