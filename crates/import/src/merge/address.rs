//! Turns the address of a page into the path with which the elements end the id of that page.
//!
//! The rule is that of `pathOf` in `clients/typescript/src/embedded/page.js`, and it never changes. The tests of both read
//! `clients/page-ids.json`.
//!
//! Two sorts of addresses can get another id here than in a browser. Browsers themselves disagree about a `|` or a `^` beside
//! an escape that is not UTF-8. And the crate `url` does not let `..` remove a segment such as `C:`.

use percent_encoding::percent_decode_str;
use url::{Position, Url};

use crate::doubt::excerpt;

/// Stands for the site of an address that is only a path. No real site has this host.
const OWN_SITE: &str = "https://own.invalid";

/// The parts of an address that matter to a merge.
#[derive(Debug)]
pub struct Address {
    /// `None` if the address is only a path.
    host: Option<String>,
    /// The end of the id.
    pub path: String,
    /// Whether text follows a `?`. The id ignores that text.
    has_query: bool,
    /// The text after a `#`. The path leaves that text out, but a button adds a route such as `#/bread` to its id.
    fragment: String,
}

impl Address {
    /// Parses an address as a browser does. A relative address is an error, because its id depends on the page that has it.
    ///
    /// # Errors
    /// If the text is no address.
    pub fn parse(text: &str) -> Result<Self, String> {
        if !begins_address(text.trim_ascii_start()) {
            return Err(format!("{} begins neither with / nor with https://", excerpt(text)));
        }
        let base = Url::parse(OWN_SITE).expect("the constant is a URL");
        let url = base.join(text).map_err(|why| format!("{} is no URL: {why}", excerpt(text)))?;
        let address = Self::of(&url);
        Ok(Self { host: address.host.filter(|_| url.host() != base.host()), ..address })
    }

    /// The parts of a whole URL.
    #[must_use]
    pub fn of(url: &Url) -> Self {
        let path = decoded(url.path());
        let path = path.strip_suffix("/index.html").unwrap_or(&path).trim_matches('/');
        Self {
            host: url.host_str().map(str::to_owned),
            path: path.to_owned(),
            has_query: url.query().is_some_and(|query| !query.is_empty()),
            fragment: url.fragment().unwrap_or_default().to_owned(),
        }
    }

    /// Like `pathOfLink` of the elements: in a link such as `/?p=12` or `/post.php?id=3`, the query is a part of the path.
    /// `None` if the link is no URL.
    pub(crate) fn of_link(href: &str, base: &Url) -> Option<Self> {
        let url = base.join(href).ok()?;
        let mut address = Self::of(&url);
        let has_own_query = href.split('#').next().is_some_and(|start| start.contains('?'));
        let needs_query = url.path() == "/" || url.path().ends_with(".php");
        if address.has_query && has_own_query && needs_query {
            address.path += &decoded(&url[Position::AfterPath..Position::AfterQuery]);
        }
        Some(address)
    }

    /// The id of the page, for the buttons that have this prefix as their attribute `page`.
    #[must_use]
    pub fn id(&self, prefix: &str) -> String {
        format!("{prefix}{}", self.path)
    }

    /// The host without `www.`, which most sites have in both forms.
    pub(crate) fn site(&self) -> Option<&str> {
        self.host.as_deref().map(|host| host.strip_prefix("www.").unwrap_or(host))
    }

    /// Whether nothing follows the path.
    pub(crate) const fn is_whole_page(&self) -> bool {
        !self.has_query && self.fragment.is_empty()
    }

    /// Whether two addresses with the same path may still be two pages, as `/#/bread` and `/#/soup` are.
    pub(crate) fn differs_in_route(&self, other: &Self) -> bool {
        let has_route = |it: &Self| it.fragment.contains('/') || it.fragment.starts_with('!');
        self.fragment != other.fragment && (has_route(self) || has_route(other))
    }

    /// Whether the text after the path may select one of several pages, as in `/?p=7` and `/app#/bread`. An anchor such as
    /// `/about#now` does not. But on the home page, a route can look like an anchor.
    pub(crate) fn may_select_page(&self) -> bool {
        self.has_query || self.may_have_route()
    }

    /// The same for only the text after the `#`.
    pub(crate) fn may_have_route(&self) -> bool {
        let may_be_route = self.path.is_empty() || self.fragment.contains(['/', '!', '?', '=']);
        may_be_route && !self.fragment.is_empty()
    }
}

/// Whether a text begins like a path from the root of a site, or like the URL of a web page.
fn begins_address(text: &str) -> bool {
    let begins_with = |start: &&str| {
        text.get(..start.len()).is_some_and(|found| found.eq_ignore_ascii_case(start))
    };
    ["/", "http://", "https://"].iter().any(begins_with)
}

/// Decodes each run of escapes as a whole. A run that is not UTF-8 stays, in capital letters.
fn decoded(mut path: &str) -> String {
    let is_escape = |bytes: &&[u8]| matches!(bytes, [b'%', high, low] if high.is_ascii_hexdigit() && low.is_ascii_hexdigit());
    let mut result = String::with_capacity(path.len());
    while let Some(first) = path.chars().next() {
        let escapes = path.as_bytes().chunks(3).take_while(is_escape).count();
        let part;
        (part, path) = path.split_at((3 * escapes).max(first.len_utf8()));
        match percent_decode_str(part).decode_utf8() {
            Ok(text) => result.push_str(&text),
            Err(_) => result.push_str(&part.to_ascii_uppercase()),
        }
    }
    result
}
