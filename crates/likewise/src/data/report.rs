//! What `likewise data` says about a folder, as text and as JSON.

use std::fmt;
use std::time::{Duration, UNIX_EPOCH};

use likewise_journal::salvage::{Loss, Salvage};
use likewise_state::slot::SLOTS;
use likewise_state::state::erasure::USER_FLOORS_SLOT;
use likewise_state::value::Time;
use serde::Serialize;

/// Losses that the text lists. It counts further ones, and the JSON has all.
const LOSSES_SHOWN_MAX: usize = 20;

#[derive(Serialize)]
pub(super) struct Report {
    node: Option<String>,
    shard: Option<String>,
    likes: u64,
    post_deletions: usize,
    user_deletions: usize,
    damage: Vec<String>,
    lost: Vec<Lost>,
}

/// A [`Loss`] with dates.
#[derive(Serialize)]
struct Lost {
    first_record: u64,
    records: Option<u64>,
    after: Option<String>,
    before: Option<String>,
}

impl Report {
    pub(super) fn new(salvage: &Salvage, shard: Option<String>) -> Self {
        let state = &salvage.state;
        let floors: usize = (0..SLOTS).map(|slot| state.floors(slot).len()).sum();
        // Both numbers of deletions include clears. A user whom several nodes have erased at once can count more than once.
        let user_deletions = state.user_floors_in(USER_FLOORS_SLOT);
        let lost = |loss: &Loss| Lost {
            first_record: loss.first,
            records: loss.records,
            after: loss.after.map(date),
            before: loss.before.map(date),
        };
        Self {
            node: salvage.node.clone(),
            shard,
            likes: state.totals().likes,
            post_deletions: floors - user_deletions,
            user_deletions,
            damage: salvage.damage.clone(),
            lost: salvage.losses.iter().map(lost).collect(),
        }
    }

    pub(super) const fn is_intact(&self) -> bool {
        self.damage.is_empty() && self.lost.is_empty()
    }

    pub(super) fn text(&self, is_json: bool) -> String {
        if is_json {
            serde_json::to_string(self).expect("a report has only texts and numbers") + "\n"
        } else {
            self.to_string()
        }
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Terminals interpret control characters.
        writeln!(f, "node      {}", self.node.as_deref().unwrap_or("unknown").escape_debug())?;
        if let Some(shard) = &self.shard {
            writeln!(
                f,
                "shard     {}; the folder has no posts of other shards",
                shard.escape_debug()
            )?;
        }
        writeln!(
            f,
            "readable  likes: {}, deletions of posts: {}, deletions of users: {}",
            self.likes, self.post_deletions, self.user_deletions
        )?;
        if self.is_intact() {
            return writeln!(f, "damage    none");
        }
        for damage in &self.damage {
            writeln!(f, "damage    {}", damage.replace(char::is_control, " "))?;
        }
        if self.lost.is_empty() {
            return writeln!(f, "lost      nothing: the rest of the folder holds every change");
        }
        for lost in self.lost.iter().take(LOSSES_SHOWN_MAX) {
            writeln!(f, "lost      {lost}")?;
        }
        if self.lost.len() > LOSSES_SHOWN_MAX {
            writeln!(f, "lost      {} more; --json lists all", self.lost.len() - LOSSES_SHOWN_MAX)?;
        }
        writeln!(
            f,
            "Lost records may have held likes, unlikes, deletions and erasures.\n\
             Repeat the deletions and erasures of that time after a restore, or what they removed is back."
        )
    }
}

impl fmt::Display for Lost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let first = self.first_record;
        match self.records {
            _ if first == Loss::IMAGE => write!(
                f,
                "some or all of the likes that this node copied from a peer when it joined"
            )?,
            Some(1) => write!(f, "record {first}")?,
            Some(records) => write!(f, "records {first} to {}", first + records - 1)?,
            None => write!(f, "the end of the journal, if it had a record {first}")?,
        }
        if let Some(after) = &self.after {
            write!(f, ", after a like of {after}")?;
        }
        if let Some(before) = &self.before {
            write!(f, ", before a like of {before}")?;
        }
        Ok(())
    }
}

fn date(time: Time) -> String {
    let time = UNIX_EPOCH + Duration::from_secs(time.seconds().into());
    humantime::format_rfc3339_seconds(time).to_string()
}
