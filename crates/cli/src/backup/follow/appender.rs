//! Turns pages of the change feed into the next piece of a series.

use std::hash::{BuildHasher, RandomState};
use std::time::{Duration, Instant};

use jiff::Timestamp;
use likewise_api::headers::{MORE, NEXT, REPLAYING, UNAVAILABLE};
use likewise_args::backup::FollowArgs;
use likewise_backup::origin::Origin;
use likewise_backup::reader::{Content, Reader};
use likewise_backup::writer::Writer;
use parking_lot::Mutex;
use ureq::http::StatusCode;

use super::follower::Follower;
use super::log::log;
use crate::backup::anonymous::{Anonymous, REMINDER};
use crate::backup::members::Members;
use crate::backup::piece::{Piece, id_of, is_future, millisecond};
use crate::backup::series::{Ending, Series, SeriesName};
use crate::backup_reader::for_each_part;
use crate::client::downloads::{Fetched, stale_warning};
use crate::client::{Client, encoded};
use crate::error::ClientError;
use crate::error::target::TargetError;

/// The entries that a request asks for, which is the most that a node allows.
const PAGE_ENTRIES: usize = 10_000;

/// A piece ends with the page that makes the piece this large. The whole piece is held in memory.
const PIECE_BYTES: usize = 4 << 20;

/// The longest cursor in bytes. A response with a longer one is not that of a node.
const CURSOR_BYTES_MAX: usize = 64 << 10;

/// Without changes, an empty piece is written this often. It proves that the follower ran, and that the target works.
const IDLE_INTERVAL: Duration = Duration::from_secs(60);

/// The longest wait while a shard is unavailable, so that its replay begins as soon as `--patience` ends.
const UNAVAILABLE_INTERVAL: Duration = Duration::from_secs(1);

/// The cursor that begins with a replay of everything.
const START: &str = "start";

/// The series that gets the changes. There is none before the first full backup, or if the series can't be continued.
pub(super) type CurrentSeries = Mutex<Option<Appender>>;

/// The end of a series.
#[derive(Default)]
pub(super) struct Appender {
    pub(super) series: SeriesName,
    origin: Origin,
    /// Whether the node that has answered last is of another cluster.
    pub(super) is_foreign: bool,
    last: Option<Piece>,
    /// The cursor of the last piece, or one that only empty pages lead to from there.
    cursor: String,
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
    /// This field and the next three are headers of the last page.
    cursor: String,
    has_more: bool,
    is_replaying: bool,
    unavailable: String,
    /// The node of the last page, if that node has said that the page may be old.
    stale_at: Option<String>,
}

impl Appender {
    /// A new series.
    pub(super) fn begin(origin: Origin) -> Self {
        let begun = millisecond(Timestamp::now().as_millisecond());
        let series = SeriesName { begun, random: RandomState::new().hash_one(()) as u32 };
        Self { series, origin, cursor: START.into(), ..Self::default() }
    }

    /// Continues after the last piece. `None` if the series is broken.
    pub(super) fn resume(series: &Series<'_>, origin: Origin) -> Result<Option<Self>, ClientError> {
        let Some(&last) = series.pieces.last() else { return Ok(None) };
        let checked = series.check(Timestamp::MAX).map_err(ClientError::from);
        match checked.and_then(|()| series.ending(&last)) {
            Ok(Ending { cursor, .. }) => {
                log(format!("continuing {series} from {:.3}", last.time));
                Ok(Some(Self {
                    series: series.name,
                    origin,
                    last: Some(last),
                    cursor,
                    ..Self::default()
                }))
            }
            Err(error @ ClientError::Target(TargetError::Broken { .. })) => {
                log(format!("a new full backup is needed: {error}"));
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
        nodes: &Client,
        settings: &FollowArgs,
    ) -> Result<Option<Draft>, ClientError> {
        let started = Instant::now();
        let mut draft = Draft { cursor: self.cursor.clone(), ..Draft::default() };
        let mut writer = None;
        let mut checked = String::new();
        loop {
            let after = encoded(&draft.cursor);
            let patience = settings.patience.as_millis();
            let path =
                format!("/v1/backup?after={after}&limit={PAGE_ENTRIES}&patience={patience}ms");
            let page = if self.is_storing {
                nodes.fetch(&path, Duration::ZERO)
            } else {
                nodes.fetch_temporary(&path)
            };
            let page = page.and_then(|page| {
                // After a failover, another URL has answered, and that node may belong to another cluster.
                if page.url != checked {
                    self.check_cluster(Members::ask(nodes)?)?;
                    checked.clone_from(&page.url);
                }
                Ok(page)
            });
            match page {
                Ok(page) => draft.add(&mut writer, &page)?,
                // The pages so far may be the last that the cluster gives. The next fetch reports the error.
                Err(_) if writer.is_some() => break,
                Err(error @ ClientError::Refused { status: StatusCode::BAD_REQUEST, .. })
                    if self.cursor != START =>
                {
                    log(format!("the series {} ends: {error}", self.series));
                    return Ok(None);
                }
                Err(error) => return Err(error),
            }
            let is_due = draft.bytes.len() >= PIECE_BYTES || started.elapsed() >= settings.interval;
            if !draft.has_more || is_due {
                break;
            }
        }
        let writer = writer.expect("a page has a header");
        let ended = draft.time.as_millisecond().unsigned_abs();
        let is_marked = draft.stale_at.is_some();
        draft.bytes.extend(writer.finish_piece(ended, &draft.cursor, &self.origin, is_marked));
        Ok(Some(draft))
    }

    /// Fails unless one of the members was a member before. A copy of the cluster would accept the cursor too.
    fn check_cluster(&mut self, Members { url, ids, .. }: Members) -> Result<(), ClientError> {
        self.is_foreign = !ids.iter().any(|id| self.origin.nodes.contains(id));
        if self.is_foreign {
            return Err(TargetError::OtherCluster { url, series: self.series.to_string() }.into());
        }
        self.origin.nodes = ids;
        Ok(())
    }

    /// Writes the piece unless it says nothing new, and returns how long to wait from the start of its fetch.
    pub(super) fn store(
        &mut self,
        draft: Draft,
        follower: &Follower,
        nodes: &Client,
    ) -> Result<Duration, ClientError> {
        let is_point = draft.is_point();
        let is_stale = draft.stale_at.is_some();
        let has_health_changed = std::mem::replace(&mut self.was_stale, is_stale) != is_stale;
        if has_health_changed {
            log(draft
                .stale_at
                .as_deref()
                .map_or_else(|| "the node is current again".to_owned(), stale_warning));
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
            (self.last, self.written) = (Some(piece), Some(Instant::now()));
        }
        if draft.anonymous.0 {
            follower.reminder.call_once(|| log(REMINDER));
        }
        if draft.unavailable != self.unavailable {
            log(match draft.unavailable.as_str() {
                "" => "all shards are available again".to_owned(),
                shards => format!("waiting for the shards {shards}; the others go on"),
            });
        }
        // The cursor advances only after the write has succeeded. After a failure, the next fetch reads the same
        // changes again.
        (self.cursor, self.unavailable) = (draft.cursor, draft.unavailable);
        Ok(match (draft.has_more, self.unavailable.is_empty()) {
            (true, _) => Duration::ZERO,
            (false, true) => follower.settings.interval,
            (false, false) => follower.settings.interval.min(UNAVAILABLE_INTERVAL),
        })
    }

    fn write(
        &mut self,
        piece: &Piece,
        bytes: Vec<u8>,
        follower: &Follower,
        nodes: &Client,
    ) -> Result<(), ClientError> {
        let written = follower.target.write(&self.series.to_string(), &piece.to_string(), bytes);
        if written.is_err() {
            self.is_storing = false;
        } else if piece.is_point && !self.is_storing {
            self.is_storing = true;
            // The next page counts too, but `--interval` may be long. The next fetch reports a failure of the node.
            let _ = nodes.confirm_backup();
        }
        written
    }
}

impl Draft {
    /// Whether the feed has caught up.
    pub(super) const fn is_point(&self) -> bool {
        !self.has_more && !self.is_replaying && self.unavailable.is_empty()
    }

    /// Checks a page, and adds its entries. The piece gets the header of its first page.
    fn add(&mut self, writer: &mut Option<Writer>, page: &Fetched) -> Result<(), ClientError> {
        let header = |name| page.headers.get(name).and_then(|value| value.to_str().ok());
        let flag = |name| header(name).and_then(|value| value.parse().ok());
        let cursor = header(NEXT).filter(|cursor| cursor.len() <= CURSOR_BYTES_MAX);
        let (Some(cursor), Some(has_more), Some(is_replaying)) =
            (cursor, flag(MORE), flag(REPLAYING))
        else {
            let answer = "a backup without the headers of the change feed".to_owned();
            return Err(ClientError::Answer { url: page.url.clone(), answer });
        };
        (self.cursor, self.has_more, self.is_replaying) =
            (cursor.to_owned(), has_more, is_replaying);
        self.time = Timestamp::now();
        self.stale_at = page.is_stale().then(|| page.url.clone());
        self.unavailable = header(UNAVAILABLE).unwrap_or_default().to_owned();
        for_each_part(Reader::default(), &format!("from {}", page.url), &page.body[..], |part| {
            self.anonymous.look_into(&part.content);
            match (part.content, writer.as_mut()) {
                (Content::Header(header), None) => {
                    let (begun, bytes) = Writer::begin(&header);
                    (*writer, self.bytes) = (Some(begun), bytes);
                }
                (Content::Block(block), Some(writer)) => {
                    self.entries += block.len() as u64;
                    let blocks =
                        block.entries().filter_map(|(entry, value)| writer.push(entry, value));
                    self.bytes.extend(blocks.flatten());
                }
                _ => {}
            }
            Ok(())
        })
    }
}
