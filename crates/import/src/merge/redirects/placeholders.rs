//! The lines whose old address has a placeholder, as `/2019/:slug` has, or a star that is not a whole last segment.
//!
//! Like a [prefix](super::prefixes), such a line moves no likes, but can overrule a later line, or lead on from a new address.

use std::cmp::Reverse;
use std::collections::HashMap;

use crate::merge::address::Address;
use crate::merge::redirects::effect::Effect;
use crate::merge::redirects::prefixes::{Cover, paths_down_to};
use crate::merge::redirects::rule::Redirect;

/// The patterns, by their last plain segment, or by `""` if they have none. So a page is compared with few of them.
#[derive(Debug, Default)]
pub(super) struct Placeholders(HashMap<String, Vec<Pattern>>);

#[derive(Debug)]
struct Pattern {
    line: u64,
    effect: Effect,
    /// The pattern has no host if it is for all hosts.
    old: Address,
    /// The new address with its placeholders, if it is known.
    new: Option<Address>,
}

/// The name of each placeholder, with the text that a page has in its place.
type Values<'a> = Vec<(&'a str, &'a str)>;

impl Placeholders {
    /// Remembers a redirect if it is such a pattern.
    pub(super) fn add(&mut self, line: u64, redirect: &Redirect<'_>) {
        let text = redirect.old.strip_suffix("/*").unwrap_or(redirect.old);
        if redirect.effect == Effect::Inactive || !(text.contains("/:") || text.contains('*')) {
            return;
        }
        let Some(mut old) = Address::parse(redirect.old).ok().filter(Address::is_whole_page) else {
            return;
        };
        let new = Address::parse(redirect.new).ok();
        // A second domain has a pattern without a folder, or leads to another site. Any other host may be the site's own.
        let leaves_site =
            new.as_ref().is_some_and(|new| new.host.is_some() && new.site() != old.site());
        if !leaves_site && !folder_of(&old.path).is_empty() {
            old.host = None;
        }
        let segment = old.path.split('/').rfind(is_plain).unwrap_or_default().to_owned();
        let pattern = Pattern { line, effect: redirect.effect, old, new };
        self.0.entry(segment).or_default().push(pattern);
    }

    /// The first pattern that takes the visitors of `old`.
    pub(super) fn first_cover(&self, old: &Address, new: &Address) -> Option<Cover> {
        let (pattern, values) = self.matching(old).min_by_key(|(pattern, _)| pattern.line)?;
        let is_same_site =
            pattern.new.as_ref().is_some_and(|end| end.host.is_none() || end.site() == new.site());
        let leads_to_new = is_same_site && pattern.end(&values).is_some_and(|end| end == new.path);
        Some(Cover {
            line: pattern.line,
            agrees: pattern.effect == Effect::Permanent && leads_to_new,
        })
    }

    /// The line of the pattern that redirects the visitors of a new address again.
    pub(super) fn leading_on(&self, new: &Address) -> Option<u64> {
        let leading = self.matching(new).filter(|(pattern, values)| pattern.leads_away(values));
        leading.map(|(pattern, _)| pattern.line).min()
    }

    fn matching<'a>(
        &'a self,
        page: &'a Address,
    ) -> impl Iterator<Item = (&'a Pattern, Values<'a>)> {
        let segments = page.path.split('/').chain([""]);
        segments
            .filter_map(|segment| self.0.get(segment))
            .flatten()
            .filter(|pattern| pattern.old.host.is_none() || pattern.old.host == page.host)
            .filter_map(|pattern| Some((pattern, pattern.values(&page.path)?)))
            .filter(|(pattern, values)| !pattern.only_respells(page, values))
    }
}

impl Pattern {
    /// Whether the pattern sends a page to that same page, as one that removes a final slash does.
    fn only_respells(&self, page: &Address, values: &Values<'_>) -> bool {
        let stays_on_site = self.new.as_ref().is_some_and(|new| new.host.is_none());
        stays_on_site && self.end(values).is_some_and(|end| end == page.path)
    }

    /// Whether the pattern also redirects a page that exists. A server may apply a pattern only to missing pages.
    fn leads_away(&self, values: &Values<'_>) -> bool {
        let folder = folder_of(&self.old.path);
        // A pattern such as `/:slug` covers all pages of its depth, so it can only be meant for missing ones.
        if !self.effect.redirects() || folder.is_empty() {
            return false;
        }
        let Some(end) = self.end(values) else { return true };
        // So is a pattern that covers its own new address, or that leads up to its folder.
        self.values(&end).is_none() && paths_down_to(&folder).all(|above| above != end)
    }

    /// `None` if the pattern does not cover this path.
    fn values<'a>(&'a self, mut path: &'a str) -> Option<Values<'a>> {
        let mut values = Values::new();
        let mut pattern = self.old.path.as_str();
        while !pattern.is_empty() {
            let (wanted, later) = pattern.split_once('/').unwrap_or((pattern, ""));
            let (name, after_name) = wanted.split_at(bytes_of_name(wanted));
            // A star takes all further segments, also after a name, as in `:path*`.
            if let Some(star) = after_name.find('*') {
                let after_star = &pattern[name.len() + star + 1..];
                let rest = path.strip_prefix(&after_name[..star])?.strip_suffix(after_star)?;
                values.extend(if name.is_empty() {
                    [(":splat", rest), ("*", rest)]
                } else {
                    [(wanted, rest), (name, rest)]
                });
                return Some(values);
            }
            let segment;
            (segment, path) = path.split_once('/').unwrap_or((path, ""));
            let value = segment.strip_suffix(after_name)?;
            if name.is_empty() != value.is_empty() {
                return None;
            }
            if !name.is_empty() {
                values.push((name, value));
            }
            pattern = later;
        }
        path.is_empty().then_some(values)
    }

    /// The path to which the pattern sends the page that has these values.
    fn end(&self, values: &Values<'_>) -> Option<String> {
        let mut values = values.clone();
        let mut path = self.new.as_ref()?.path.clone();
        // One name can be the beginning of another.
        values.sort_by_key(|(name, _)| Reverse(name.len()));
        for (name, value) in values {
            path = path.replace(name, value);
        }
        Some(path.trim_matches('/').to_owned())
    }
}

/// Whether a segment of a pattern has neither a placeholder nor a star.
fn is_plain(segment: &&str) -> bool {
    !segment.starts_with(':') && !segment.contains('*')
}

/// The folder above the first placeholder or star of a pattern.
fn folder_of(pattern: &str) -> String {
    Vec::from_iter(pattern.split('/').take_while(is_plain)).join("/")
}

/// The length of the placeholder with which a segment begins, such as `:slug` in `:slug.html`. 0 if there is none.
fn bytes_of_name(segment: &str) -> usize {
    let Some(rest) = segment.strip_prefix(':') else { return 0 };
    let after_name = rest.trim_start_matches(|c: char| c.is_ascii_alphanumeric() || c == '_');
    segment.len() - after_name.len()
}
