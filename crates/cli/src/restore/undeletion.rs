//! Finds the likes that deleted posts had in a continuous backup, so that `restore --anew --post` needs no `--until`.
//!
//! A deleted post takes no likes. So a series without the post's deletion is the state just before that deletion. If the
//! post was reopened and liked again, those later likes displace the earlier ones, as they did in the cluster.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use likewise_archive::target::Target;
use likewise_state::entry::Entry;
use likewise_state::floor::{Floor, Floors, is_closed, is_deletion_or_reopening};
use likewise_state::id::Like;
use likewise_state::length::CausalLength;

use crate::bulk::floors;
use crate::client::{Client, NO_USER};
use crate::error::ClientError;
use crate::output::note;
use crate::restore::anew::Chosen;
use crate::restore::selection::Selection;

/// A deletion or a reopening of a post. A piece has only the reopening if both came within one interval.
struct Deletion {
    floor: CausalLength,
    /// The last restore point before the deletion. `None` if the deletion is older than the series.
    point: Option<Timestamp>,
}

/// Reads the latest state into `chosen`, but without the deletions of the chosen posts, and says which state each such post
/// gets. For a post that was deleted before the latest full backup, it reads earlier series too.
pub(super) fn read<'a>(
    chosen: &Chosen<'_>,
    target: &'a Target,
    latest: Selection<'a>,
    client: &Client,
) -> Result<(), ClientError> {
    let mut deletions = read_without_deletions(chosen, &latest, None)?;
    let end = latest.point();
    for post in &chosen.posts {
        let known = deletions.entry((*post).to_owned()).or_default();
        if let Some(last) = known.last()
            && is_deleted_again(client, post, last.floor)?
        {
            note(&format!(
                "warning: the backup lacks the latest deletion of {post:?}, and has only an earlier one"
            ));
        }
    }
    // A full backup that began after a deletion has none of the removed likes. So the search goes back one series at a
    // time, until each deleted post has likes or no earlier series is left.
    let mut selection = latest;
    loop {
        let versions = version_of_each_post(chosen)?;
        let mut missing = BTreeSet::new();
        for (post, deletions) in &deletions {
            match versions.get(post) {
                Some(&version) => note(&report(post, version, deletions, end)),
                None if deletions.is_empty() => {}
                None => missing.extend([post.clone()]),
            }
        }
        if missing.is_empty() {
            return Ok(());
        }
        let Some(earlier) = selection.earlier(target)? else {
            for post in &missing {
                keep_older_deletions(chosen, post, &deletions[post]);
            }
            return Ok(());
        };
        deletions = read_without_deletions(chosen, &earlier, Some(&missing))?;
        for post in missing {
            // The later series has shown that the post was deleted after the end of this one, at the latest.
            let after_all = Deletion { floor: CausalLength::MAX, point: Some(earlier.point()) };
            deletions.entry(post).or_default().push(after_all);
        }
        selection = earlier;
    }
}

/// Puts back the deletions with which the oldest series begins. No backup shows which likes these have removed, so the
/// restore must not take the post for one that had no likes.
fn keep_older_deletions(chosen: &Chosen<'_>, post: &str, deletions: &[Deletion]) {
    let Ok(like) = Like::new(post, "like", NO_USER) else { return };
    for deletion in deletions.iter().filter(|deletion| deletion.point.is_none()) {
        chosen.merge(Entry::Floor(Floor::Post(like.post)), deletion.floor.into());
    }
}

/// Whether the cluster has a later deletion of a post than this floor.
fn is_deleted_again(client: &Client, post: &str, floor: CausalLength) -> Result<bool, ClientError> {
    let present = floors::of_post(client, post)?;
    Ok(present > floor && is_closed(present))
}

/// Merges the entries of a selection into `chosen`, or those of `only` these posts. Returns the deletions that it has
/// left out, by post and in their order.
fn read_without_deletions(
    chosen: &Chosen<'_>,
    selection: &Selection<'_>,
    only: Option<&BTreeSet<String>>,
) -> Result<BTreeMap<String, Vec<Deletion>>, ClientError> {
    let mut deletions = BTreeMap::<String, Vec<Deletion>>::new();
    selection.for_each_entry_in_time(|entry, value, point| {
        let post = match entry {
            Entry::Like(like) => Some(like.post),
            Entry::Floor(floor) => floor.post(),
        };
        if only.is_some_and(|only| post.is_none_or(|post| !only.contains(post.as_str()))) {
            return Ok(());
        }
        match entry {
            Entry::Floor(Floor::Post(post))
                if chosen.posts.contains(post.as_str())
                    && is_deletion_or_reopening(value.length()) =>
            {
                let deletion = Deletion { floor: value.length(), point };
                deletions.entry(post.as_str().to_owned()).or_default().push(deletion);
            }
            _ => chosen.merge(entry, value),
        }
        Ok(())
    })?;
    Ok(deletions)
}

/// The version of one like of each post that has likes. All likes of a post are from between the same two deletions.
fn version_of_each_post(
    chosen: &Chosen<'_>,
) -> Result<BTreeMap<String, CausalLength>, ClientError> {
    let mut versions = BTreeMap::new();
    chosen.for_each_like(|like, value| {
        if !versions.contains_key(like.post.as_str()) {
            versions.insert(like.post.as_str().to_owned(), value.length());
        }
        Ok(())
    })?;
    Ok(versions)
}

/// Says which likes a post gets. `version` is that of one of the likes, and `end` is the last point of the backup.
fn report(post: &str, version: CausalLength, deletions: &[Deletion], end: Timestamp) -> String {
    let removes_likes =
        |deletion: &&Deletion| !Floors { post: deletion.floor, ..Floors::default() }.keeps(version);
    if let Some(deletion) = deletions.iter().find(removes_likes) {
        let point = deletion.point.unwrap_or(end);
        return format!(
            "{post:?} was deleted after {point:.3}; using the likes that it had then, so later clicks may be missing; \
             the backup ends at {end:.3}"
        );
    }
    let earlier_likes = match deletions.iter().find_map(|deletion| deletion.point) {
        Some(point) => format!("from before it was reopened, add --until {point:.3}"),
        None => "from before a clear or a reopening, add --until".to_owned(),
    };
    format!(
        "warning: {post:?} is not deleted when the backup ends, at {end:.3}; using the likes that it had then; for its \
         likes {earlier_likes}"
    )
}
