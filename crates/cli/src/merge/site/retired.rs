//! Tells a page that has moved from a page that was retired into another page. A site redirects both in the same way, and
//! no merge can separate the likes of two pages again.
//!
//! A page that keeps its name, the last part of its path, has moved. A page with a new name has moved only if nothing shows
//! that the new page has a life of its own.

use std::collections::{BTreeMap, BTreeSet};

use crate::client::Client;
use crate::error::ClientError;
use crate::merge::site::liked::{self, Liked};

/// The new path for each old path.
pub(super) type Moves = BTreeMap<String, String>;

/// The old paths whose pages may have been retired, each with the reason. `with_button` has the paths of the pages whose HTML
/// has a button. It is empty for a site whose script adds the buttons.
pub(super) fn find(
    moves: &Moves,
    with_button: &BTreeSet<String>,
    liked: &Liked,
    node: &Client,
    prefix: &str,
) -> Result<BTreeMap<String, &'static str>, ClientError> {
    let mut arrivals = BTreeMap::<&str, BTreeSet<&str>>::new();
    for (old, new) in moves {
        arrivals.entry(new).or_default().insert(name_of(old));
    }
    let paths = liked.keys().chain(moves.values());
    let folders: BTreeSet<&str> =
        paths.flat_map(|path| path.match_indices('/').map(|(end, _)| &path[..end])).collect();

    let (mut retired, mut first_users) = (BTreeMap::new(), BTreeMap::new());
    for (old, new) in moves {
        let earlier = liked.get(new).filter(|span| span.first <= liked[old].last);
        let reason = if moves.contains_key(new) {
            "has moved too"
        } else if name_of(old) == name_of(new) {
            continue;
        } else if !with_button.is_empty() && !with_button.contains(new) {
            "has no like button"
        } else if new.is_empty() || folders.contains(new.as_str()) {
            "may be a list of pages"
        } else if arrivals[new.as_str()].len() > 1 {
            "stands for other pages too"
        } else if let Some(span) = earlier {
            first_users.insert(old.as_str(), span.first_user.as_str());
            "has had likes of its own at the same time"
        } else {
            continue;
        };
        retired.insert(old.clone(), reason);
    }
    // A merge leaves an unlike for each like that it moves. So these new pages have their first like from an earlier run.
    for old in liked::with_unlike(node, prefix, &first_users)? {
        retired.remove(&old);
    }
    Ok(retired)
}

/// The last part of a path, without an ending such as `.html`.
fn name_of(path: &str) -> &str {
    let last = path.rsplit_once('/').map_or(path, |(_, last)| last);
    let endings = [".html", ".htm", ".php"];
    endings.iter().find_map(|ending| last.strip_suffix(ending)).unwrap_or(last)
}
