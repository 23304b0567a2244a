//! `merge post --page PREFIX --site URL`: asks a site where each liked page has moved.
//!
//! The likes of an id move if its addresses lead to one [page](pages), the buttons of that page use another id, and the old
//! page was not [retired] into that page. Any other id keeps its likes.

use std::collections::BTreeSet;

use indicatif::{ProgressBar, ProgressStyle};
use likewise_api::wording::{listed, sanitized};
use likewise_import::merge::page::Page;
use likewise_import::merge::pairs::Pair;

use crate::client::Client;
use crate::error::ClientError;
use crate::merge::site::pages::Site;
use crate::merge::site::retired::Moves;
use crate::output::note;

mod visitor;
mod pages;
mod liked;
mod retired;

/// The `?` in an id is asked for as a character of the path, because a site answers any made-up query with some page.
const WITH_QUERY: &str =
    "; if its id has a query and the page has moved, merge its two ids without --page";

/// A pair for each liked post with this prefix whose page has moved. Each page that leaves a doubt is named.
pub(super) fn moves(site: &str, prefix: &str, node: &Client) -> Result<Vec<Pair>, ClientError> {
    let mut site = Site::at(site)?;
    let liked = liked::posts(node, prefix)?;
    if liked.is_empty() {
        note(&format!(
            "no liked post begins with {prefix:?}; compare --page with the attribute `page` of your buttons"
        ));
    }
    let style =
        ProgressStyle::with_template("{bar:40} {human_pos} of {human_len} pages, {eta} left");
    let bar =
        ProgressBar::new(liked.len() as u64).with_style(style.expect("the template is valid"));
    let mut moves = Moves::new();
    let mut with_button = BTreeSet::new();
    for path in bar.wrap_iter(liked.keys()) {
        let page = site.page_of(path)?;
        with_button.extend(page.iter().filter(|it| !it.ids.is_empty()).map(|it| it.path.clone()));
        match page.and_then(|page| new_path(path, page, prefix)) {
            Ok(new) => moves.extend(new.map(|new| (path.clone(), new))),
            Err(reason) => {
                let remedy = if path.contains('?') { WITH_QUERY } else { "" };
                bar.suspend(|| note(&sanitized(&format!("skipped /{path}: {reason}{remedy}"))));
            }
        }
    }
    bar.finish_and_clear();
    site.finish()?;

    for (old, reason) in retired::find(&moves, &with_button, &liked, node, prefix)? {
        let new = moves.remove(&old).expect("only a page that leads elsewhere is retired");
        note(&sanitized(&format!(
            "skipped /{old}: it leads to /{new}, which {reason}; if both are one page, merge their ids without --page"
        )));
    }
    let id = |path: String| format!("{prefix}{path}");
    Ok(moves
        .into_iter()
        .map(|(old, new)| Pair { old: id(old), new: id(new), line: None })
        .collect())
}

/// The path in the id that the buttons of a page use. `None` if that is still the old path.
fn new_path(old: &str, page: Page, prefix: &str) -> Result<Option<String>, String> {
    let has_button = |path: &str| page.ids.iter().any(|id| id.strip_prefix(prefix) == Some(path));
    if page.path == old || has_button(old) {
        Ok(None)
    } else if page.ids.is_empty() || has_button(&page.path) {
        Ok(Some(page.path))
    } else {
        let ids = listed(page.ids.iter().map(|id| format!("{id:?}")));
        Err(format!("it leads to /{}, whose buttons have other ids: {ids}", page.path))
    }
}
