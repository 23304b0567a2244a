//! Follows an address within a site, as a browser does. Visitors can make up ids, so no id may lead a request to another host.

use std::fmt;
use std::io::Read;
use std::time::Duration;

use likewise_import::merge::address::Address;
use likewise_import::merge::page::{Page, Refresh};
use ureq::Agent;
use url::{Position, Url};

use crate::client::trust::Trust;
use crate::error::ClientError;

/// The longest chain of redirects that is followed.
const REDIRECTS_MAX: usize = 10;

const ANSWER_TIMEOUT: Duration = Duration::from_secs(30);

/// The part of a page that is read.
const PAGE_BYTES_MAX: u64 = 8 << 20;

pub(super) struct Visitor {
    pub(super) home: Url,
    agent: Agent,
}

/// Where an address leads.
#[derive(Clone)]
pub(super) struct End {
    pub(super) url: Url,
    /// The last status, or why the site has not answered.
    pub(super) status: Result<u16, String>,
    /// The page, unless the answer is an error or a redirect.
    pub(super) page: Option<Page>,
}

/// Where an answer sends its visitor, by a status, a header or HTML.
struct Redirect {
    url: Url,
    is_permanent: bool,
}

impl Visitor {
    /// Fails unless the site answers at this address itself.
    pub(super) fn at(text: &str) -> Result<Self, ClientError> {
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
        let visitor = Self { home, agent: config.build().into() };
        let problem = match visitor.ask(&visitor.home) {
            Err(error) => format!("can't reach {text}: {error}; check the address in --site"),
            Ok((_, Some(next))) if !visitor.is_on_site(&next.url) => format!(
                "{text} redirects to {}; if that is your site, give that address to --site",
                next.url.origin().ascii_serialization()
            ),
            Ok(_) => return Ok(visitor),
        };
        Err(ClientError::NotMerged(problem))
    }

    /// Follows permanent redirects within the site. It stops before the home page, to which many sites send missing pages.
    pub(super) fn follow(&self, mut url: Url) -> End {
        let mut redirects = 0;
        loop {
            let (end, redirect) = match self.ask(&url) {
                Ok(answer) => answer,
                Err(error) => return End { url, status: Err(error.to_string()), page: None },
            };
            match redirect.filter(|next| next.is_permanent && self.is_on_site(&next.url)) {
                Some(next) if Address::of(&next.url).path.is_empty() => {
                    return End { url: next.url, ..end };
                }
                Some(next) if redirects < REDIRECTS_MAX => url = next.url,
                _ => return end,
            }
            redirects += 1;
        }
    }

    fn ask(&self, url: &Url) -> Result<(End, Option<Redirect>), ureq::Error> {
        let request = self.agent.get(&url[..Position::AfterQuery]);
        let mut response = request.header("accept", "text/html, */*").call()?;
        let mut body = Vec::new();
        response.body_mut().as_reader().take(PAGE_BYTES_MAX).read_to_end(&mut body)?;
        // Servers write names such as café into their headers as they are.
        let header = |name: &str| str::from_utf8(response.headers().get(name)?.as_bytes()).ok();
        let status = response.status().as_u16();
        let page = (status == 200).then(|| Page::read(&body, url));
        let redirect = match &page {
            Some(page) => header("refresh")
                .and_then(|text| Refresh::parse(text, url))
                .or_else(|| page.refresh.clone())
                .filter(|next| next.url[..Position::AfterQuery] != url[..Position::AfterQuery])
                .map(|next| Redirect { url: next.url, is_permanent: next.is_instant }),
            None => header("location")
                .filter(|_| response.status().is_redirection())
                .and_then(|text| url.join(text).ok())
                .map(|url| Redirect { url, is_permanent: matches!(status, 301 | 308) }),
        };
        let page = page.filter(|_| redirect.is_none());
        Ok((End { url: url.clone(), status: Ok(status), page }, redirect))
    }

    fn is_on_site(&self, url: &Url) -> bool {
        url.as_str().starts_with(self.home.as_str())
    }
}

impl End {
    /// Whether the site does not say what it has at the address.
    pub(super) fn is_refusal(&self) -> bool {
        !matches!(self.status, Ok(200 | 300..400 | 404 | 410))
    }
}

impl fmt::Display for End {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let place = &self.url[Position::BeforePath..];
        match (&self.status, &self.page) {
            (_, Some(page)) if page.path != Address::of(&self.url).path => {
                write!(f, "200 at {place} with a canonical link to /{}", page.path)
            }
            (Ok(200), None) => write!(f, "a refresh at {place}"),
            (Ok(status), _) => write!(f, "{status} at {place}"),
            (Err(error), _) => write!(f, "no answer at {place} ({error})"),
        }
    }
}
