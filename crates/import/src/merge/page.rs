//! Reads from the HTML of a page which ids its buttons use, and whether the page sends its visitors elsewhere.
//!
//! The rule for the ids is that of `postOf` and `pathOfPage` in `clients/typescript/src/embedded`. No script is run.

use html5gum::{DefaultEmitter, StartTag, Token, Tokenizer};
use url::Url;

use crate::merge::address::Address;

/// What a page says about itself.
#[derive(Clone, Debug)]
pub struct Page {
    /// The end of the page's own id: the path of its canonical link, or else that of its address.
    pub path: String,
    /// Whether that path comes from a canonical link.
    pub has_link: bool,
    /// Whether the path may stand for several pages, or was not readable.
    pub is_vague: bool,
    /// The ids of the elements in the HTML. A script can add further elements.
    pub ids: Vec<String>,
    /// The text of `<title>`, if the page has one.
    pub title: Option<String>,
    /// The target of `<meta http-equiv="refresh">`.
    pub refresh: Option<Refresh>,
}

/// The order to load another address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refresh {
    /// The other address.
    pub url: Url,
    /// Whether the browser does not wait. Site generators and search engines take only that for a permanent move.
    pub is_instant: bool,
}

impl Page {
    /// Reads the page that a site has sent for this address.
    #[must_use]
    pub fn read(html: &[u8], url: &Url) -> Self {
        let (tags, title) = tags_and_title(html);
        let named = |name: &'static [u8]| tags.iter().filter(move |tag| *tag.name == name);
        let base = named(b"base").find_map(|tag| attribute(tag, "href"));
        let base = base.and_then(|href| url.join(&href).ok()).unwrap_or_else(|| url.clone());
        let link = named(b"link")
            .find(|tag| has_word(tag, "rel", "canonical"))
            .and_then(|tag| attribute(tag, "href").filter(|href| !href.is_empty()))
            .and_then(|href| Address::of_link(&href, &base));
        let address = Address::of(url);
        let is_vague = match &link {
            Some(link) => {
                let is_unreadable = link.path.contains(char::REPLACEMENT_CHARACTER);
                is_unreadable || link.may_have_route() || address.may_have_route()
            }
            None => address.may_select_page(),
        };
        let has_link = link.is_some();
        let path = link.unwrap_or(address).path;
        let elements = tags.iter().filter(|tag| tag.name.starts_with(b"like-"));
        let ids = elements.filter_map(|element| id_of(element, &path, &base)).collect();
        let refresh = named(b"meta")
            .filter(|tag| has_word(tag, "http-equiv", "refresh"))
            .find_map(|tag| Refresh::parse(&attribute(tag, "content")?, &base));
        Self { path, has_link, is_vague, ids, title, refresh }
    }
}

impl Refresh {
    /// Parses a text such as `0; url=/new`. `None` if the text names no address.
    #[must_use]
    pub fn parse(text: &str, base: &Url) -> Option<Self> {
        let (seconds, target) = text.trim_ascii().split_once([';', ',', ' '])?;
        let is_instant = seconds.parse::<f64>().ok()? < 1.0;
        let target = target.trim_start_matches([';', ',', ' ']);
        let target = match target.split_once('=') {
            Some((key, value)) if key.trim_ascii().eq_ignore_ascii_case("url") => {
                value.trim_ascii()
            }
            _ => target,
        };
        let target = match target.chars().next()? {
            quote @ ('"' | '\'') => target.split(quote).nth(1)?,
            _ => target,
        };
        Some(Self { url: base.join(target).ok()?, is_instant })
    }
}

/// The start tags that a browser with scripts puts into the document, and the first title.
fn tags_and_title(html: &[u8]) -> (Vec<StartTag<()>>, Option<String>) {
    let mut emitter = DefaultEmitter::default();
    // The content of `<script>`, `<noscript>` and similar elements is then text.
    emitter.naively_switch_states(true);
    let (mut tags, mut title) = (Vec::<StartTag<()>>::new(), None);
    let mut templates = 0_usize;
    for Ok(token) in Tokenizer::new_with_emitter(html, emitter) {
        match token {
            Token::StartTag(tag) if *tag.name == b"template" => templates += 1,
            Token::EndTag(tag) if *tag.name == b"template" => {
                templates = templates.saturating_sub(1)
            }
            Token::StartTag(tag) if templates == 0 => tags.push(tag),
            Token::String(text) if tags.last().is_some_and(|tag| *tag.name == b"title") => {
                title.get_or_insert_with(|| String::from_utf8_lossy(&text).into_owned());
            }
            _ => {}
        }
    }
    (tags, title)
}

/// The id of an element on the page with this path.
fn id_of(element: &StartTag<()>, path: &str, base: &Url) -> Option<String> {
    if let Some(post) = attribute(element, "post").filter(|post| !post.is_empty()) {
        return Some(post);
    }
    let prefix = attribute(element, "page")?;
    match attribute(element, "href") {
        None => Some(prefix + path),
        Some(href) if href.is_empty() => None,
        Some(href) => Some(Address::of_link(&href, base)?.id(&prefix)),
    }
}

fn attribute(tag: &StartTag<()>, name: &str) -> Option<String> {
    tag.attributes.get(name.as_bytes()).map(|value| String::from_utf8_lossy(value).into_owned())
}

fn has_word(tag: &StartTag<()>, name: &str, word: &str) -> bool {
    let words = attribute(tag, name).unwrap_or_default();
    words.split_ascii_whitespace().any(|found| found.eq_ignore_ascii_case(word))
}
