//! The lines that also cover the pages below their old address, as `/docs/* /manual/:splat` and Apache's `Redirect` do.
//!
//! Such a line moves no likes of those pages. But it can overrule a later line, or lead on from the new address of a line.

use std::collections::HashMap;

use crate::merge::address::Address;
use crate::merge::redirects::effect::Effect;
use crate::merge::redirects::rule::{Redirect, is_pattern};

/// The first prefix of each host and path. The key has no host if the prefix is for all hosts.
#[derive(Debug, Default)]
pub(super) struct Prefixes(HashMap<(Option<String>, String), Prefix>);

#[derive(Debug)]
struct Prefix {
    line: u64,
    effect: Effect,
    /// `/docs/*` covers `/docs` too. For Apache, that page has a redirect of its own.
    is_wildcard: bool,
    /// The new address, if it is known.
    new: Option<Address>,
    /// Whether the rest of the old path is added to the new address.
    keeps_rest: bool,
}

/// A line that takes the visitors of the old address of another line.
pub(super) struct Cover {
    pub(super) line: u64,
    /// Whether both lines move the page to the same address for good.
    pub(super) agrees: bool,
}

impl Prefixes {
    /// Remembers a redirect if it is a prefix.
    pub(super) fn add(&mut self, line: u64, redirect: &Redirect<'_>) {
        let before_wildcard = redirect.old.strip_suffix('*').filter(|old| old.ends_with('/'));
        let old = before_wildcard.or_else(|| redirect.covers_subpages.then_some(redirect.old));
        let parse = |text: &str| Address::parse(text).ok().filter(|_| !is_pattern(text));
        let Some(old) = old.and_then(parse).filter(|_| redirect.effect != Effect::Inactive) else {
            return;
        };
        let before_rest =
            [":splat", "*", "$1"].iter().find_map(|end| redirect.new.strip_suffix(end));
        // A host without a path is the usual way to lead from a second domain to the site. Any other host may be the site's.
        let host = old.host.filter(|_| old.path.is_empty());
        self.0.entry((host, old.path)).or_insert_with(|| Prefix {
            line,
            effect: redirect.effect,
            is_wildcard: before_wildcard.is_some(),
            new: parse(before_rest.unwrap_or(redirect.new)),
            keeps_rest: before_rest.is_some() || redirect.covers_subpages,
        });
    }

    /// The first prefix that takes the visitors of `old`.
    pub(super) fn first_cover(&self, old: &Address, new: &Address) -> Option<Cover> {
        let (path, prefix) = self.first_above(old)?;
        let rest =
            if prefix.keeps_rest { old.path[path.len()..].trim_start_matches('/') } else { "" };
        let leads_to_new = prefix.new.as_ref().is_some_and(|start| {
            let is_same_site = start.host.is_none() || start.site() == new.site();
            is_same_site && format!("{}/{rest}", start.path).trim_matches('/') == new.path
        });
        Some(Cover {
            line: prefix.line,
            agrees: prefix.effect == Effect::Permanent && leads_to_new,
        })
    }

    /// The line of the prefix that redirects the visitors of a new address again.
    pub(super) fn leading_on(&self, new: &Address) -> Option<u64> {
        // A line such as `/* / 301` can only be meant for missing pages, because it would otherwise run in a circle.
        let leads_away = |path: &str, prefix: &Prefix| {
            prefix
                .new
                .as_ref()
                .is_none_or(|end| paths_down_to(&end.path).all(|above| above != path))
        };
        let redirecting = self
            .above(new)
            .filter(|(path, prefix)| prefix.effect.redirects() && leads_away(path, prefix));
        redirecting.map(|(_, prefix)| prefix.line).min()
    }

    fn first_above<'a>(&'a self, page: &'a Address) -> Option<(&'a str, &'a Prefix)> {
        self.above(page).min_by_key(|(_, prefix)| prefix.line)
    }

    /// The prefixes that cover a page, each with its path.
    fn above<'a>(&'a self, page: &'a Address) -> impl Iterator<Item = (&'a str, &'a Prefix)> {
        let of_all_hosts = paths_down_to(&page.path).map(|path| (None, path));
        let of_own_host = page.host.clone().map(|host| (Some(host), ""));
        of_all_hosts.chain(of_own_host).filter_map(|(host, path)| {
            let prefix = self.0.get(&(host, path.to_owned()))?;
            (prefix.is_wildcard || path != page.path).then_some((path, prefix))
        })
    }
}

/// The paths of the home page, of each folder above a page, and of the page itself.
pub(super) fn paths_down_to(path: &str) -> impl Iterator<Item = &str> {
    let folders = path.match_indices('/').map(|(at, _)| &path[..at]);
    std::iter::once("").chain(folders).chain([path])
}
