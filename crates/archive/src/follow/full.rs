//! Makes full backups, each of which begins a series, and decides when to read a series back, and when to look for missing
//! pieces and for expired series.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use jiff::Timestamp;

use super::appender::{Appender, CurrentSeries};
use super::expiry::{self, Expiry};
use super::follower::{Failures, Follower};
use super::losses;
use super::others;
use super::read_back::ReadBack;
use super::site;
use crate::catalog::{Catalog, Cluster};
use crate::error::ArchiveError;
use crate::piece::ago;
use crate::s3::{is_denied, is_hiccup};
use crate::series::{Series, SeriesName};
use crate::source::{Members, Source};

/// The longest time between two checks of whether a full backup is due.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The longest time between two comparisons with a cluster that lacks likes. Each reads pieces of the target.
const LACKING_INTERVAL: Duration = Duration::from_secs(60);

/// What the metrics and the log call this work.
const TASK: &str = "the full backup";

/// What a step has achieved, and how long to wait before the next step.
enum Step {
    /// A piece is stored, or no full backup is due.
    Done(Duration),
    /// The step has written nothing, although a full backup is due.
    Prepared(Duration),
}

pub(super) struct FullBackups {
    follower: Arc<Follower>,
    current: Arc<CurrentSeries>,
    nodes: Box<dyn Source>,
    /// The latest series of this cluster whose full backup is complete, unless that series has lost pieces.
    complete: Option<SeriesName>,
    /// The reading of the series `complete`, unless that series needs none.
    read_back: Option<ReadBack>,
    /// The series whose full backup is being written.
    next: Option<Appender>,
    /// The series whose likes the cluster must have, or else `next` is not completed. A cluster that has lost all its
    /// disks gives an empty replay without any error.
    reference: Option<SeriesName>,
    /// Whether the cluster has had all of `reference`, and has neither failed nor begun a replay since.
    is_compared: bool,
}

impl FullBackups {
    /// Continues a full backup that an earlier process has begun, if there is one.
    pub(super) fn new(
        follower: Arc<Follower>,
        current: Arc<CurrentSeries>,
        nodes: Box<dyn Source>,
        catalog: &Catalog<'_>,
        members: &Members,
    ) -> Result<Self, ArchiveError> {
        let own = catalog.own(members);
        let complete = own.and_then(Cluster::latest).map(|(_, series)| series.name);
        let mut next = None;
        if let Some(own) = own
            && let Some((era, newest)) =
                own.series.iter().max_by_key(|(era, series)| (*era, series.name))
            && newest.points().next().is_none()
        {
            next = Appender::resume(newest, own.origin(*era, members))?;
        }
        let unread = complete.filter(|&series| !follower.metrics.has_read_back(series));
        let read_back = follower.settings.read_back_after.zip(unread);
        Ok(Self {
            read_back: read_back.map(|(delay, series)| ReadBack::after(delay, series)),
            nodes,
            follower,
            current,
            complete,
            next,
            reference: reference(catalog, members),
            is_compared: false,
        })
    }

    /// Runs until the follower `has_ended`, or until an error that would not go away.
    pub(super) fn run(mut self, has_ended: &AtomicBool) -> Result<(), ArchiveError> {
        let follower = Arc::clone(&self.follower);
        let (mut of_backups, mut of_expiry) = (Failures::default(), Failures::default());
        let expiry_interval = follower.settings.list_every.min(follower.settings.keep);
        let lookup_interval = losses::lookup_interval(&follower);
        let mut next_expiry = Instant::now();
        let mut next_lookup = Instant::now() + lookup_interval;
        while !has_ended.load(Ordering::Relaxed) {
            if Instant::now() >= next_lookup {
                if self.may_lack_first_piece() {
                    next_expiry = Instant::now();
                }
                next_lookup = Instant::now() + lookup_interval;
            }
            if let Some(read_back) = &mut self.read_back
                && read_back.advance(&follower)?
            {
                next_expiry = Instant::now();
            }
            if Instant::now() >= next_expiry {
                site::record_token(&follower.target, &*self.nodes);
                let attempt = self.expire().map(|()| Duration::ZERO);
                // A hiccup must not count as a failure until the next search.
                let is_repeated = attempt.as_ref().is_err_and(is_hiccup);
                let wait = of_expiry.judge(&follower, expiry::TASK, attempt)?;
                next_expiry = Instant::now() + if is_repeated { wait } else { expiry_interval };
            }
            let wait = match self.step() {
                // A step that writes nothing must not end a failure, or a target that takes no pieces would seem to work.
                Ok(Step::Prepared(wait)) => wait,
                Ok(Step::Done(wait)) => of_backups.judge(&follower, TASK, Ok(wait))?,
                Err(error @ ArchiveError::Lacking { .. }) => {
                    of_backups.judge(&follower, TASK, Err(error))?;
                    LACKING_INTERVAL.min(follower.settings.full_every)
                }
                Err(error) => of_backups.judge(&follower, TASK, Err(error))?,
            };
            std::thread::sleep(wait);
        }
        Ok(())
    }

    /// Writes a piece of the next full backup if one is due.
    fn step(&mut self) -> Result<Step, ArchiveError> {
        let follower = &self.follower;
        let was_compared = std::mem::take(&mut self.is_compared);
        if self.next.is_none() && !self.is_due() {
            return Ok(Step::Done(POLL_INTERVAL.min(follower.settings.interval)));
        }
        let next = match &mut self.next {
            Some(next) => next,
            None => {
                let members = self.nodes.members()?;
                let catalog = Catalog::read(&follower.target)?;
                self.reference = reference(&catalog, &members);
                compare(follower, &*self.nodes, self.reference, false)?;
                let next = self.next.insert(Appender::begin(catalog.next_origin(&members)));
                follower
                    .target
                    .log(format!("beginning the full backup {}/{}", follower.target, next.series));
                next
            }
        };
        let draft = match next.fetch(&*self.nodes, follower) {
            Ok(Some(draft)) => draft,
            Err(error) if !next.is_foreign => return Err(error),
            ended => {
                self.next = None;
                return ended.map(|_| Step::Prepared(POLL_INTERVAL));
            }
        };
        if !draft.is_point() {
            self.is_compared = was_compared && !draft.end.is_replaying;
            let is_written = draft.has_entries();
            let wait = next.store(draft, follower, &*self.nodes)?;
            return Ok(if is_written { Step::Done(wait) } else { Step::Prepared(wait) });
        }
        if !was_compared && self.reference.is_some() {
            compare(follower, &*self.nodes, self.reference, true)?;
            // A restore may have ended during the comparison, so the next step reads the last pages again.
            self.is_compared = true;
            return Ok(Step::Prepared(Duration::ZERO));
        }
        next.store(draft, follower, &*self.nodes)?;
        let series = next.series;
        // The new series has caught up with the feed, so the old series can end here without a gap.
        *self.current.lock() = self.next.take();
        self.complete = Some(series);
        let reads_back = follower.settings.read_back_after.is_some();
        self.read_back = reads_back.then(|| ReadBack::after(Duration::ZERO, series));
        follower.metrics.complete_full_backup(Timestamp::now());
        follower.target.log(format!("the full backup {}/{series} is complete", follower.target));
        Ok(Step::Done(Duration::ZERO))
    }

    fn is_due(&self) -> bool {
        let due = ago(self.follower.settings.full_every);
        let must_end = |current: &Appender| current.is_foreign || current.is_ahead();
        self.read_back.as_ref().is_some_and(ReadBack::needs_full_backup)
            || self.complete.is_none_or(|series| series.begun <= due)
            || self.current.lock().as_ref().is_none_or(must_end)
    }

    /// Whether the current series needs a listing now.
    fn may_lack_first_piece(&self) -> bool {
        match losses::look_up(&self.follower, &self.current) {
            Ok(lost) => lost.is_some(),
            // Some servers deny the lookup of a missing object. The other thread reports an outage.
            Err(error) => is_denied(&error),
        }
    }

    /// Deletes the series that have expired, and notices if the latest series has lost pieces.
    fn expire(&mut self) -> Result<(), ArchiveError> {
        let target = &self.follower.target;
        if self.follower.metrics.will_delete_other_cluster() {
            // The other cluster's series may be gone by now, or its follower may be running again.
            others::measure(&self.follower, &Catalog::read(target)?, &self.nodes.members()?);
        }
        let Some(complete) = self.complete else { return Ok(()) };
        // This comes before the listing, which may lack a piece that is stored meanwhile.
        let written = self.current.lock().as_ref().and_then(|current| current.last);
        let complete = Series::list(target, complete)?;
        if !complete.is_whole(written)
            && losses::abandon(&self.follower, &self.current, complete.name)
        {
            self.complete = None;
            return Ok(());
        }
        let expiry = Expiry {
            follower: &self.follower,
            complete: &complete,
            next: self.next.as_ref().map(|next| next.series),
        };
        expiry.delete(|| Ok(self.nodes.members()?.clock), || self.nodes.permit(None))
    }
}

/// Fails if the cluster lacks something of the series `reference`.
fn compare(
    follower: &Follower,
    nodes: &dyn Source,
    reference: Option<SeriesName>,
    is_thorough: bool,
) -> Result<(), ArchiveError> {
    let Some(reference) = reference else { return Ok(()) };
    let result = nodes.compare(&Series::list(&follower.target, reference)?, is_thorough);
    match result {
        Err(ArchiveError::Lacking { .. }) => follower.metrics.set_lacking(true),
        Ok(()) if is_thorough => follower.metrics.set_lacking(false),
        _ => {}
    }
    result
}

/// The latest series of the cluster, or else that of the cluster that it replaces.
fn reference(catalog: &Catalog<'_>, members: &Members) -> Option<SeriesName> {
    catalog.previous(members).or_else(|| catalog.latest(None)).map(|series| series.name)
}
