//! Finds the page at which the visitors of an id arrive, and notices if the site refuses the command.
//!
//! All addresses of the id that the site knows must lead to one page. The answer to a made-up address shows how the site
//! treats an address that it does not know: many sites answer with a redirect, or with a page and the status 200.

use std::collections::HashMap;

use likewise_api::wording::sanitized;
use likewise_import::merge::address::Address;
use likewise_import::merge::page::Page;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use url::Url;

use crate::error::ClientError;
use crate::merge::site::visitor::{End, Visitor};

/// The name of the made-up addresses.
const MISSING: &str = "no-such-page";

const TOO_MANY_REQUESTS: u16 = 429;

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

pub(super) struct Site {
    visitor: Visitor,
    /// Where the made-up address beside the home page has led at the start.
    first_missing: End,
    /// Where a missing page leads, by the address that was made up for its folder.
    missing: HashMap<Url, End>,
    /// Whether the site has shown any page but its home page, and the first answer that has refused one.
    has_shown_page: bool,
    refusal: Option<End>,
}

impl Site {
    pub(super) fn at(text: &str) -> Result<Self, ClientError> {
        let visitor = Visitor::at(text)?;
        let first_missing = visitor.follow(made_up(&visitor.home));
        let missing = HashMap::new();
        Ok(Self { visitor, first_missing, missing, has_shown_page: false, refusal: None })
    }

    /// The page at which visitors of this path arrive, or else the site's answers. Fails if the site begins to refuse.
    pub(super) fn page_of(&mut self, path: &str) -> Result<Result<Page, String>, ClientError> {
        let Some(urls) = self.addresses_of(path) else {
            return Ok(Err("no page has this id".to_owned()));
        };
        let beside = made_up(&urls[0]);
        let ends = Vec::from_iter(urls.into_iter().map(|url| self.visitor.follow(url)));
        let known = self.missing.get(&beside).cloned();
        let missing = known.unwrap_or_else(|| self.visitor.follow(beside.clone()));
        self.check_access(ends.iter().chain([&missing]))?;
        // A store such as S3 answers 403 for a missing page.
        let is_site_well = matches!(missing.status, Ok(..500));
        if is_site_well {
            self.missing.insert(beside, missing.clone());
        }

        // The home page exists, even if the site also sends it for missing pages.
        let is_home = |end: &End| end.url == self.visitor.home && end.page.is_some();
        let known =
            Vec::from_iter(ends.iter().filter(|end| is_home(end) || !is_alike(end, &missing)));
        let is_gone = |end: &End| {
            matches!(end.status, Ok(404 | 410))
                || (end.status == missing.status && end.status != Ok(200))
        };
        let is_clear = is_site_well && known.iter().all(|end| end.page.is_some() || is_gone(end));
        let mut pages = known.iter().filter_map(|end| end.page.as_ref());
        let first = pages.next();
        self.has_shown_page |= first.is_some() && !path.is_empty();
        let page = first.filter(|first| is_clear && pages.all(|other| other.path == first.path));
        Ok(page.filter(|page| page.path == path || !page.is_vague).cloned().ok_or_else(|| {
            let ends = Vec::from_iter(ends.iter().map(End::to_string));
            format!("its addresses end with {}, and a missing page with {missing}", ends.join(", "))
        }))
    }

    /// Fails if the site has shown none of the pages, and has refused one or hides its home page too, as behind a login.
    pub(super) fn finish(self) -> Result<(), ClientError> {
        if self.has_shown_page {
            return Ok(());
        }
        if let Some(refusal) = &self.refusal {
            return Err(self.refused(refusal));
        }
        let home = self.visitor.follow(self.visitor.home.clone());
        if home.page.is_none() || is_alike(&home, &self.first_missing) {
            return Err(self.refused(&home));
        }
        Ok(())
    }

    /// The addresses that give this path. `None` if no browser would make the path of an address.
    fn addresses_of(&self, path: &str) -> Option<Vec<Url>> {
        let encoded = utf8_percent_encode(path, ENCODED).to_string();
        let at = |end: &str| Url::parse(&format!("{}{encoded}{end}", self.visitor.home)).ok();
        let is_page = !path.contains("//") && !path.contains(char::is_control);
        let plain = at("").filter(|url| is_page && Address::of(url).path == path)?;
        let endings = if path.is_empty() { &["index.html"][..] } else { &["/", "/index.html"] };
        Some([plain].into_iter().chain(endings.iter().filter_map(|end| at(end))).collect())
    }

    /// One refused page may be private, or made up by a visitor. So this fails only at a limit of requests, or if the site
    /// now refuses an address that it has answered at the start.
    fn check_access<'a>(&mut self, ends: impl Iterator<Item = &'a End>) -> Result<(), ClientError> {
        let refusals = Vec::from_iter(ends.filter(|end| end.is_refusal()));
        if let Some(limit) = refusals.iter().find(|end| end.status == Ok(TOO_MANY_REQUESTS)) {
            return Err(self.refused(limit));
        }
        let Some(&refusal) = refusals.first() else { return Ok(()) };
        self.refusal.get_or_insert_with(|| refusal.clone());
        let missing = self.visitor.follow(made_up(&self.visitor.home));
        if missing.is_refusal() && missing.status != self.first_missing.status {
            return Err(self.refused(refusal));
        }
        Ok(())
    }

    fn refused(&self, end: &End) -> ClientError {
        ClientError::NotMerged(sanitized(&format!(
            "{} does not show its pages: it answers with {end}, and with {} for a missing page; \
             let this machine pass the site's firewall, login and limit of requests, or list the moves in a file for --file",
            self.visitor.home, self.first_missing
        )))
    }
}

/// An address in the same folder that no page has.
fn made_up(beside: &Url) -> Url {
    beside.join(MISSING).expect("the name is a valid path")
}

/// Whether the site answers an address as it answers the made-up one.
fn is_alike(end: &End, missing: &End) -> bool {
    let (Some(page), Some(other)) = (&end.page, &missing.page) else {
        return end.url == missing.url && end.status == missing.status;
    };
    // A page that stands for all missing pages can repeat the address in its canonical link and in its title.
    let rest_of_title = |page: &Page| page.title.as_ref().map(|text| text.replace(&page.path, ""));
    let has_same_title = page.title == other.title || rest_of_title(page) == rest_of_title(other);
    let has_same_parts = page.has_link == other.has_link && page.ids.len() == other.ids.len();
    let is_copy = other.path.ends_with(MISSING) && has_same_title && has_same_parts;
    page.path == other.path || is_copy
}
