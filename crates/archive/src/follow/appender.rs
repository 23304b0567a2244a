//! Turns pages of the change feed into the next piece of a series.

use std::hash::{BuildHasher, RandomState};
use std::time::{Duration, Instant};

use jiff::Timestamp;
use likewise_backup::origin::Origin;
use likewise_backup::writer::Writer;
use parking_lot::Mutex;

use super::follower::Follower;
use crate::anonymous::{Anonymous, REMINDER};
use crate::error::{ArchiveError, SourceFailure};
use crate::piece::{PIECE_BYTES, Piece, id_of, is_future, millisecond};
use crate::series::{Ending, Series, SeriesName};
use crate::source::{Members, Page, PageEnd, START, Source};

/// Without changes, an empty piece is written this often. It proves that the follower ran, and that the target works.
const IDLE_INTERVAL: Duration = Duration::from_secs(60);

/// The longest wait while a shard is unavailable, so that its replay begins as soon as `--patience` ends.
const UNAVAILABLE_INTERVAL: Duration = Duration::from_secs(1);

/// The series that gets the changes. There is none before the first full backup, or if the series can't be continued.
pub(super) type CurrentSeries = Mutex<Option<Appender>>;

/// The end of a series.
#[derive(Default)]
pub(super) struct Appender {
    pub(super) series: SeriesName,
    origin: Origin,
    /// Whether the node that has answered last is of another cluster.
    pub(super) is_foreign: bool,
    /// The oldest piece.
    pub(super) first: Option<Piece>,
    /// The newest piece that is stored.
    pub(super) last: Option<Piece>,
    /// The cursor of the last piece, or one that only empty pages lead to from there.
    pub(super) cursor: String,
    /// When this process wrote the last piece.
    written: Option<Instant>,
    /// The shards that the last page waited for.
    unavailable: String,
    /// Whether the last page may have been old.
    was_stale: bool,
    /// Whether this process has stored a restore point, and no write has failed since. Only then may `likewise check`
    /// count the pages as a backup.
    is_storing: bool,
}

/// A piece that is not written yet.
#[derive(Default)]
pub(super) struct Draft {
    bytes: Vec<u8>,
    entries: u64,
    anonymous: Anonymous,
    /// When the last page of the piece had arrived.
    time: Timestamp,
    /// Where the feed stands after the last page.
    pub(super) end: PageEnd,
}

impl Appender {
    /// A new series.
    pub(super) fn begin(origin: Origin) -> Self {
        let begun = millisecond(Timestamp::now().as_millisecond());
        let series = SeriesName { begun, random: RandomState::new().hash_one(()) as u32 };
        Self { series, origin, cursor: START.into(), ..Self::default() }
    }

    /// Continues after the last piece. `None` if the series is broken.
    pub(super) fn resume(
        series: &Series<'_>,
        origin: Origin,
    ) -> Result<Option<Self>, ArchiveError> {
        let Some(&last) = series.pieces.last() else { return Ok(None) };
        match series.check(Timestamp::MAX).and_then(|()| series.ending(&last)) {
            Ok(Ending { cursor, .. }) => {
                series.target.log(format!("continuing {series} from {:.3}", last.time));
                Ok(Some(Self {
                    series: series.name,
                    origin,
                    first: series.pieces.first().copied(),
                    last: Some(last),
                    cursor,
                    ..Self::default()
                }))
            }
            Err(error @ ArchiveError::Broken { .. }) => {
                series.target.log(format!("a new full backup is needed: {error}"));
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    /// Whether the series has times of the future. Further pieces must come after those times, so their times would be
    /// wrong too.
    pub(super) fn is_ahead(&self) -> bool {
        self.last.is_some_and(|last| is_future(last.time))
    }

    /// Reads pages until the feed has no more, the piece is full or `--interval` has passed. `None` if the cluster does
    /// not accept the cursor, which ends the series.
    pub(super) fn fetch(
        &mut self,
        nodes: &dyn Source,
        follower: &Follower,
    ) -> Result<Option<Draft>, ArchiveError> {
        let started = Instant::now();
        let mut draft = Draft::default();
        draft.end.cursor.clone_from(&self.cursor);
        let mut writer = None;
        let mut checked = String::new();
        loop {
            let page = nodes.page(&draft.end.cursor, self.is_storing);
            let page = page.and_then(|page| {
                // After a failover, another URL has answered, and that node may belong to another cluster.
                if page.url != checked {
                    self.check_cluster(nodes.members()?)?;
                    checked.clone_from(&page.url);
                }
                Ok(page)
            });
            match page {
                Ok(page) => draft.add(&mut writer, page),
                // The pages so far may be the last that the cluster gives. The next fetch reports the error.
                Err(_) if writer.is_some() => break,
                Err(error @ ArchiveError::Source(_, SourceFailure::Invalid))
                    if self.cursor != START =>
                {
                    follower.target.log(format!("the series {} ends: {error}", self.series));
                    return Ok(None);
                }
                Err(error) => return Err(error),
            }
            let is_due =
                draft.bytes.len() >= PIECE_BYTES || started.elapsed() >= follower.settings.interval;
            if !draft.end.has_more || is_due {
                break;
            }
        }
        let writer = writer.expect("a page has a header");
        let ended = draft.time.as_millisecond().unsigned_abs();
        let is_marked = draft.end.stale.is_some();
        draft.bytes.extend(writer.finish_piece(ended, &draft.end.cursor, &self.origin, is_marked));
        Ok(Some(draft))
    }

    /// Fails unless one of the members was a member before. A copy of the cluster would accept the cursor too.
    fn check_cluster(&mut self, Members { url, ids, .. }: Members) -> Result<(), ArchiveError> {
        self.is_foreign = !ids.iter().any(|id| self.origin.nodes.contains(id));
        if self.is_foreign {
            return Err(ArchiveError::OtherCluster { url, series: self.series.to_string() });
        }
        self.origin.nodes = ids;
        Ok(())
    }

    /// Writes the piece unless it says nothing new, and returns how long to wait from the start of its fetch.
    pub(super) fn store(
        &mut self,
        draft: Draft,
        follower: &Follower,
        nodes: &dyn Source,
    ) -> Result<Duration, ArchiveError> {
        let is_point = draft.is_point();
        let is_stale = draft.end.stale.is_some();
        let has_health_changed = std::mem::replace(&mut self.was_stale, is_stale) != is_stale;
        if has_health_changed {
            follower.target.log(draft.end.stale.as_deref().unwrap_or("the node is current again"));
            // The next piece is written even without changes, so that the metric of success follows at once.
            self.written = None;
        }
        let is_idle = self.last.is_some_and(|last| last.is_point)
            && self.written.is_some_and(|written| written.elapsed() < IDLE_INTERVAL);
        if draft.entries > 0 || (is_point && !is_idle) {
            // Rounded up, and after the previous piece even if the clock has stepped back.
            let previous = self.last.map_or(self.series.begun, |last| last.time);
            let piece = Piece {
                time: millisecond(draft.time.max(previous).as_millisecond() + 1),
                number: self.last.map_or(0, |last| last.number + 1),
                entries: draft.entries,
                id: id_of(&draft.bytes),
                previous: self.last.map_or(0, |last| last.id),
                is_point,
            };
            let bytes = draft.bytes.len();
            self.write(&piece, draft.bytes, follower, nodes)?;
            follower.metrics.count_piece(&piece, bytes, is_stale);
            let follows_part = self.last.is_some_and(|last| !last.is_point);
            if is_point && (piece.entries > 0 || follows_part) {
                nodes.note_stored_changes(piece.time);
            }
            self.first.get_or_insert(piece);
            (self.last, self.written) = (Some(piece), Some(Instant::now()));
        }
        if is_point {
            nodes.note_caught_up(&|| self.has_all_pieces(follower));
        }
        if draft.anonymous.0 {
            follower.reminder.call_once(|| follower.target.log(REMINDER));
        }
        if draft.end.unavailable != self.unavailable {
            follower.target.log(match draft.end.unavailable.as_str() {
                "" => "all shards are available again".to_owned(),
                shards => format!("waiting for the shards {shards}; the others go on"),
            });
        }
        // The cursor advances only after the write has succeeded. After a failure, the next fetch reads the same
        // changes again.
        (self.cursor, self.unavailable) = (draft.end.cursor, draft.end.unavailable);
        Ok(match (draft.end.has_more, self.unavailable.is_empty()) {
            (true, _) => Duration::ZERO,
            (false, true) => follower.settings.interval,
            (false, false) => follower.settings.interval.min(UNAVAILABLE_INTERVAL),
        })
    }

    /// Whether the target lists the last piece, and all pieces before it.
    fn has_all_pieces(&self, follower: &Follower) -> bool {
        Series::list(&follower.target, self.series).is_ok_and(|series| series.is_whole(self.last))
    }

    fn write(
        &mut self,
        piece: &Piece,
        bytes: Vec<u8>,
        follower: &Follower,
        nodes: &dyn Source,
    ) -> Result<(), ArchiveError> {
        nodes.permit(Some(piece))?;
        if self.last.is_some_and(|last| last.is_point) {
            nodes.note_safe_cursor(&self.cursor);
        }
        let written = follower.target.write(&self.series.to_string(), &piece.to_string(), bytes);
        if written.is_err() {
            self.is_storing = false;
        } else if piece.is_point && !self.is_storing {
            self.is_storing = true;
            // The next page counts too, but `--interval` may be long.
            nodes.confirm();
        }
        written
    }
}

impl Draft {
    /// Whether the feed has caught up.
    pub(super) const fn is_point(&self) -> bool {
        self.end.has_caught_up()
    }

    pub(super) const fn has_entries(&self) -> bool {
        self.entries > 0
    }

    /// Adds the entries of a page. The piece gets the header of its first page.
    fn add(&mut self, writer: &mut Option<Writer>, page: Page) {
        self.end = page.end;
        self.time = Timestamp::now();
        let writer = writer.get_or_insert_with(|| {
            let (begun, bytes) = Writer::begin(&page.header);
            self.bytes = bytes;
            begun
        });
        for block in &page.blocks {
            self.anonymous.look_into(block);
            self.entries += block.len() as u64;
            writer.push_all(block).for_each(|bytes| self.bytes.extend(bytes));
        }
    }
}
