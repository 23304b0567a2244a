//! Decides whether an undo may use a backup that names no node of the cluster.
//!
//! A cluster that was restored from the backup has new nodes, and so has one whose nodes were all replaced. Both have the
//! changes that the backup has recorded for the period. An unrelated cluster lacks those changes.

use likewise_api::wording::counted;
use likewise_import::like::Line;
use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::id::Like;
use likewise_state::state::State;
use likewise_state::value::Value;
use serde::{Deserialize, Serialize};

use super::floors::is_covered;
use super::period::Period;
use super::post_filter::PostFilter;
use super::steps::order;
use crate::bulk::by_like::ByLike;
use crate::bulk::download;
use crate::bulk::floors::scratch_state;
use crate::client::{Client, NO_USER};
use crate::error::ClientError;

const REMEDY: &str = "set --backup to the target of this cluster's own backup, and check --url";

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
enum Side {
    Backup,
    Cluster,
}

/// The changes of the period, and those of them that the cluster lacks.
#[derive(Default)]
struct Tally {
    changes: u64,
    lacking: u64,
}

/// Fails unless the backup has changes in the period, and the cluster has each of these changes or a later one.
pub(super) fn check(client: &Client, period: &Period<'_>) -> Result<(), ClientError> {
    let Tally { changes, lacking } = compare(client, period)?;
    if changes == 0 {
        return Err(ClientError::NotUndone(format!(
            "the backup seems to be of another cluster, and has no change in this period; {REMEDY}"
        )));
    }
    if lacking > 0 {
        return Err(ClientError::NotUndone(format!(
            "the backup seems to be of another cluster: it has {} in this period, and the cluster lacks {lacking}; \
             {REMEDY}; if you have restored this cluster from that backup, set --until to the time of the restored \
             state, or earlier",
            counted(changes, "change")
        )));
    }
    Ok(())
}

fn compare(client: &Client, period: &Period<'_>) -> Result<Tally, ClientError> {
    let mut posts = PostFilter::new();
    let mut likes = ByLike::new()?;
    let mut saved_floors = Delta::default();
    period.for_each_change(|entry, value| {
        // No undo changes the floor of a user.
        let Some(post) = entry.post() else { return Ok(()) };
        posts.add(post.as_str());
        if let Entry::Like(like) = entry {
            return likes.add(Side::Backup, &Line::of(like, value));
        }
        saved_floors.push(entry, value);
        Ok(())
    })?;

    let floors = scratch_state();
    download::for_each_entry(client, |entry, value| {
        if entry.post().is_some_and(|post| !posts.may_have(post.as_str())) {
            return Ok(());
        }
        if let Entry::Like(like) = entry {
            return likes.add(Side::Cluster, &Line::of(like, value));
        }
        floors.merge_entry(entry, value, |_, _, _| {});
        Ok(())
    })?;

    let mut tally = Tally::default();
    likes.for_each_like(|lines| {
        if let Some(saved) = latest(lines, Side::Backup) {
            let present = latest(lines, Side::Cluster);
            let has_like = present.is_some_and(|present| order(present) >= order(saved));
            tally.add(has_like || is_covered(&floors, saved));
        }
        Ok(())
    })?;
    for (floor, value) in saved_floors.entries() {
        tally.add(has_floor(&floors, floor, value));
    }
    Ok(tally)
}

fn latest<'a>(lines: &'a [(Side, Line<'a>)], wanted: Side) -> Option<&'a Line<'a>> {
    let lines = lines.iter().filter(|(side, _)| *side == wanted).map(|(_, line)| line);
    lines.max_by_key(|line| order(line))
}

/// Whether `floors` has this floor of a post or a kind, or a higher one. Merges the floor to find that out.
fn has_floor(floors: &State, floor: Entry<'_>, value: Value) -> bool {
    let post = floor.post().expect("the floors of users are left out");
    let like = Like::new(post.as_str(), "like", NO_USER).expect("a backup has only valid ids");
    if floors.floors_of(like).post >= value.length() {
        return true;
    }
    floors.merge_entry(floor, value, |_, _, _| {}).entry.is_none()
}

impl Tally {
    fn add(&mut self, is_in_cluster: bool) {
        self.changes += 1;
        self.lacking += u64::from(!is_in_cluster);
    }
}
