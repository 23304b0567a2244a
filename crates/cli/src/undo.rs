//! `likewise undo`: reverses some of the changes that a continuous backup has recorded for a period.
//!
//! ```text
//! pieces up to the end of the period ──┐    floors ───> in memory ─────────┐
//! a fresh backup of the cluster ───────┼──>                                ├──> verdict ──> writer
//! rows of the file, if there is one ───┘    likes ────> temporary files ───┘
//! ```
//!
//! Nothing is written before everything has been read. Each like is then mended by one write that names a version. So the
//! command keeps no record of its progress: after a kill, the next run finds those likes that are not mended yet.

use std::path::Path;

use likewise_access::kinds::KindList;
use likewise_archive::s3::RETRY_TIMEOUT;
use likewise_archive::target::Target;
use likewise_args::undo::UndoCommand;
use likewise_import::like::Line;
use likewise_import::reading::Reading;
use likewise_state::entry::Entry;
use likewise_state::id::PostId;
use likewise_state::value::Value;

use crate::bulk::by_like::ByLike;
use crate::bulk::file::{analyze, unusable};
use crate::bulk::{download, pages};
use crate::client::Client;
use crate::error::ClientError;
use crate::output::note;

mod post_filter;
mod points;
mod period;
mod steps;
mod foreign;
mod floors;
mod repeats;
mod verdict;
mod writer;

use floors::FloorHistory;
use period::{Moment, Period};
use post_filter::PostFilter;
use steps::Label;
use writer::Writer;

/// Runs `likewise undo`.
///
/// # Errors
/// If the backup does not cover the period or is not of this cluster, the file can't be read, or the node can't be reached or
/// rejects a change.
pub(crate) fn run(command: &UndoCommand) -> Result<(), ClientError> {
    let (UndoCommand::Import { args, .. }
    | UndoCommand::Deletions(args)
    | UndoCommand::Unlikes { args, .. }) = command;
    let client = Client::of_current_nodes(&args.node)?;
    let target = Target::at(&args.backup, RETRY_TIMEOUT, note)?;
    if target.lacks_folder() {
        return Err(ClientError::Usage(format!(
            "{} is not a folder; an undo needs the target of `likewise backup --follow`",
            args.backup.display()
        )));
    }
    let period = Period::of(&target, args, &pages::members(&client)?)?;
    note(&period.sentence());
    if period.is_foreign {
        foreign::check(&client, &period)?;
    }

    let mut evidence =
        Evidence { posts: PostFilter::new(), floors: FloorHistory::new(), likes: ByLike::new()? };
    match command {
        UndoCommand::Import { file, reading, .. } => evidence.add_rows(file, reading)?,
        UndoCommand::Deletions(_) => evidence.choose_posts_with_floors(&period)?,
        UndoCommand::Unlikes { post, .. } => {
            PostId::new(post).map_err(|error| ClientError::Usage(error.to_string()))?;
            evidence.posts.add(post);
        }
    }
    period.for_each_entry(|moment, entry, value| evidence.add(moment, entry, value))?;
    download::for_each_entry(&client, |entry, value| evidence.add(period.present(), entry, value))?;

    let mut writer = Writer::new(&client, command, args);
    evidence
        .undo(command, &period, &mut writer)
        .map_err(|cause| cause.after(writer.progress(&period)))?;
    writer.report(&period)
}

/// All that is known about the posts that the mistake may have changed.
struct Evidence {
    posts: PostFilter,
    floors: FloorHistory,
    likes: ByLike<Label>,
}

impl Evidence {
    fn add_rows(&mut self, file: &Path, reading: &Reading) -> Result<(), ClientError> {
        // The list of kinds may have changed since the import.
        let (source, analysis) = analyze(file, reading, &KindList::default())?;
        let added = analysis.for_each_line(
            &source,
            |fault| unusable(&source, fault),
            |_, line| {
                self.posts.add(&line.post);
                self.likes.add(Label::Row, &line)
            },
        );
        source.bar.finish_and_clear();
        added
    }

    fn choose_posts_with_floors(&mut self, period: &Period<'_>) -> Result<(), ClientError> {
        if period.present() != Moment::After {
            // The backup may lack the latest deletions of the period, so any post can be affected.
            self.posts.add_all();
            return Ok(());
        }
        period.for_each_change(|entry, _| {
            if let Entry::Floor(floor) = entry
                && let Some(post) = floor.post()
            {
                self.posts.add(post.as_str());
            }
            Ok(())
        })
    }

    fn add(&mut self, moment: Moment, entry: Entry<'_>, value: Value) -> Result<(), ClientError> {
        if entry.post().is_some_and(|post| !self.posts.may_have(post.as_str())) {
            return Ok(());
        }
        let Entry::Like(like) = entry else {
            self.floors.add(moment, entry, value);
            return Ok(());
        };
        self.likes.add(Label::Saved(moment), &Line::of(like, value))
    }

    fn undo(
        mut self,
        command: &UndoCommand,
        period: &Period<'_>,
        writer: &mut Writer<'_>,
    ) -> Result<(), ClientError> {
        if matches!(command, UndoCommand::Deletions(_)) {
            let posts = repeats::posts_removed_again(&self.likes, &self.floors)?;
            repeats::warn_of(&posts);
            self.floors.leave_alone(posts);
            // A deleted post takes no likes, so the posts come first.
            self.floors.reopen_posts(|post| writer.reopen(post))?;
        }
        self.likes.for_each_like(|lines| {
            match verdict::of(command, period, lines, &self.floors) {
                Some(verdict) => writer.add(verdict),
                None => Ok(()),
            }
        })?;
        writer.flush()
    }
}
