//! The clears, deletions and erasures at three times: at the start of the period, at its end, and now.

use std::collections::{BTreeMap, BTreeSet};

use likewise_import::like::Line;
use likewise_state::entry::Entry;
use likewise_state::floor::{Floor, FloorChange, Floors, is_closed};
use likewise_state::id::Like;
use likewise_state::length::CausalLength;
use likewise_state::state::State;
use likewise_state::value::Value;

use super::period::Moment;
use crate::bulk::floors::scratch_state;
use crate::client::NO_USER;
use crate::error::ClientError;

/// Three states that have floors, and no likes. Only `now` has the floors of users, because no undo overrules those.
pub(super) struct FloorHistory {
    start: State,
    end: State,
    now: State,
    /// The posts whose deletions were saved within the period. A full backup repeats older deletions.
    deleted: BTreeSet<String>,
    /// For each post, the lengths to which the period has raised its floors.
    raised: BTreeMap<String, Vec<CausalLength>>,
    /// The posts whose last clear or deletion of the period may have come after an undo.
    left_alone: BTreeSet<String>,
}

impl FloorHistory {
    pub(super) fn new() -> Self {
        Self {
            start: scratch_state(),
            end: scratch_state(),
            now: scratch_state(),
            deleted: BTreeSet::new(),
            raised: BTreeMap::new(),
            left_alone: BTreeSet::new(),
        }
    }

    pub(super) fn add(&mut self, moment: Moment, floor: Entry<'_>, value: Value) {
        if let (Some(post), Moment::During) = (floor.post(), moment) {
            let is_raised = self.end.merge_entry(floor, value, |_, _, _| {}).entry.is_some();
            if is_raised {
                self.raised.entry(post.as_str().to_owned()).or_default().push(value.length());
            }
        }
        let states: &[&State] = match (floor.post(), moment) {
            (None, _) | (_, Moment::During | Moment::After) => &[&self.now],
            (_, Moment::Before) => &[&self.start, &self.end, &self.now],
        };
        for state in states {
            state.merge_entry(floor, value, |_, _, _| {});
        }
        if let (Entry::Floor(Floor::Post(post)), Moment::During) = (floor, moment)
            && is_closed(value.length())
        {
            self.deleted.insert(post.as_str().to_owned());
        }
    }

    /// Whether the period has changed the floors of any post more than once.
    pub(super) fn has_post_with_several_changes(&self) -> bool {
        self.raised.values().any(|lengths| lengths.len() > 1)
    }

    /// Whether the period has raised a floor of the post to a length between these two entries.
    pub(super) fn is_raised_between(&self, earlier: &Line<'_>, later: &Line<'_>) -> bool {
        let Some(lengths) = self.raised.get(&*earlier.post) else { return false };
        lengths.iter().any(|length| (earlier.version()..later.version()).contains(&length.value()))
    }

    /// Keeps these posts as they are.
    pub(super) fn leave_alone(&mut self, posts: BTreeSet<String>) {
        self.left_alone = posts;
    }

    pub(super) fn is_left_alone(&self, line: &Line<'_>) -> bool {
        self.left_alone.contains(&*line.post)
    }

    /// Calls `reopen` for each post that is still closed by a deletion of the period.
    ///
    /// From then on, the reopening counts as a part of the period, even if an earlier run has made the reopening. So
    /// [`Self::is_post_cleared_since`] finds only further clears and deletions.
    pub(super) fn reopen_posts(
        &self,
        mut reopen: impl FnMut(&str) -> Result<(), ClientError>,
    ) -> Result<(), ClientError> {
        for post in self.deleted.difference(&self.left_alone) {
            let like = Like::new(post, "like", NO_USER).expect("a backup has only valid ids");
            let [start, end, now] =
                [&self.start, &self.end, &self.now].map(|state| state.floors_of(like).post);
            if end == start || !is_closed(end) {
                continue;
            }
            self.end.change_floor(Floor::Post(like.post), FloorChange::Open, 0);
            if now == end {
                reopen(post)?;
                self.now.change_floor(Floor::Post(like.post), FloorChange::Open, 0);
            }
        }
        Ok(())
    }

    /// Whether a clear or a deletion of the post within the period has removed this entry.
    pub(super) fn is_removed_in_period(&self, line: &Line<'_>) -> bool {
        keeps(floors(&self.start, line), line) && !keeps(floors(&self.end, line), line)
    }

    /// Whether the post was cleared or deleted after the period.
    pub(super) fn is_post_cleared_since(&self, line: &Line<'_>) -> bool {
        let now = Floors { user: CausalLength::UNTOUCHED, ..floors(&self.now, line) };
        now.length() > floors(&self.end, line).length()
    }

    /// Whether a clear or an erasure of the user covers this entry.
    pub(super) fn is_removed_with_user(&self, line: &Line<'_>) -> bool {
        !keeps(Floors { user: floors(&self.now, line).user, ..Floors::default() }, line)
    }

    /// Whether any floor covers this entry now.
    pub(super) fn is_void(&self, line: &Line<'_>) -> bool {
        is_covered(&self.now, line)
    }
}

/// Whether any floor of a state covers this entry.
pub(super) fn is_covered(state: &State, line: &Line<'_>) -> bool {
    !keeps(floors(state, line), line)
}

fn floors(state: &State, line: &Line<'_>) -> Floors {
    let like = Like::new(&line.post, line.kind(), &line.user);
    state.floors_of(like.expect("a backup has only valid ids"))
}

fn keeps(floors: Floors, line: &Line<'_>) -> bool {
    CausalLength::new(line.version()).is_some_and(|length| floors.keeps(length))
}
