//! Makes full backups, each of which begins a series, and deletes the series that have expired.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use jiff::{SignedDuration, Timestamp};

use super::appender::{Appender, CurrentSeries};
use super::follower::{Failures, Follower};
use super::others;
use crate::catalog::{Catalog, Cluster};
use crate::error::ArchiveError;
use crate::piece::is_future;
use crate::series::{Series, SeriesName};
use crate::source::{Members, Source};

/// The longest time between two checks of whether a full backup is due.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The longest time between two comparisons with a cluster that lacks likes. Each reads pieces of the target.
const LACKING_INTERVAL: Duration = Duration::from_secs(60);

/// The longest time between two searches for expired series and for missing pieces.
const EXPIRY_INTERVAL: Duration = Duration::from_secs(600);

/// How long another cluster must have been silent before its series are deleted. An idle follower writes a piece each
/// minute, which shows that its cluster is a rival.
const SILENCE_MIN: Duration = Duration::from_secs(300);

pub(super) struct FullBackups {
    follower: Arc<Follower>,
    current: Arc<CurrentSeries>,
    nodes: Box<dyn Source>,
    /// The latest series of this cluster whose full backup is complete.
    complete: Option<SeriesName>,
    /// Whether the series `complete` has lost pieces.
    is_broken: bool,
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
        Ok(Self {
            nodes,
            follower,
            current,
            complete,
            is_broken: false,
            next,
            reference: reference(catalog, members),
            is_compared: false,
        })
    }

    /// Runs until the follower `has_ended`, or until an error that would not go away.
    pub(super) fn run(mut self, has_ended: &AtomicBool) -> Result<(), ArchiveError> {
        let follower = Arc::clone(&self.follower);
        let (mut of_backups, mut of_expiry) = (Failures::default(), Failures::default());
        let expiry_interval = EXPIRY_INTERVAL.min(follower.settings.keep);
        let mut expired: Option<Instant> = None;
        while !has_ended.load(Ordering::Relaxed) {
            if expired.is_none_or(|expired| expired.elapsed() >= expiry_interval) {
                let attempt = self.expire().map(|()| Duration::ZERO);
                of_expiry.judge(&follower, "deleting old backups", attempt)?;
                expired = Some(Instant::now());
            }
            let attempt = self.step();
            let is_lacking = matches!(attempt, Err(ArchiveError::Lacking { .. }));
            let wait = of_backups.judge(&follower, "the full backup", attempt)?;
            let lacking_interval = LACKING_INTERVAL.min(follower.settings.full_every);
            std::thread::sleep(if is_lacking { lacking_interval } else { wait });
        }
        Ok(())
    }

    /// Writes a piece of the next full backup if one is due, and returns how long to wait.
    fn step(&mut self) -> Result<Duration, ArchiveError> {
        let follower = &self.follower;
        let was_compared = std::mem::take(&mut self.is_compared);
        if self.next.is_none() && !self.is_due() {
            return Ok(POLL_INTERVAL.min(follower.settings.interval));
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
                return ended.map(|_| POLL_INTERVAL);
            }
        };
        if !draft.is_point() {
            self.is_compared = was_compared && !draft.end.is_replaying;
            return next.store(draft, follower, &*self.nodes);
        }
        if !was_compared && self.reference.is_some() {
            compare(follower, &*self.nodes, self.reference, true)?;
            // A restore may have ended during the comparison, so the next step reads the last pages again.
            self.is_compared = true;
            return Ok(Duration::ZERO);
        }
        next.store(draft, follower, &*self.nodes)?;
        let series = next.series;
        // The new series has caught up with the feed, so the old series can end here without a gap.
        *self.current.lock() = self.next.take();
        (self.complete, self.is_broken) = (Some(series), false);
        follower.metrics.complete_full_backup(Timestamp::now());
        follower.target.log(format!("the full backup {}/{series} is complete", follower.target));
        Ok(Duration::ZERO)
    }

    fn is_due(&self) -> bool {
        let due = ago(self.follower.settings.full_every);
        let must_end = |current: &Appender| current.is_foreign || current.is_ahead();
        self.is_broken
            || self.complete.is_none_or(|series| series.begun <= due)
            || self.current.lock().as_ref().is_none_or(must_end)
    }

    /// Deletes the series that were replaced more than `--keep` ago, but only if a later one is complete and has all its pieces.
    fn expire(&mut self) -> Result<(), ArchiveError> {
        let target = &self.follower.target;
        if self.follower.metrics.will_delete_other_cluster() {
            // The other cluster's series may be gone by now, or its follower may be running again.
            others::measure(&self.follower, &Catalog::read(target)?, &self.nodes.members()?);
        }
        let Some(complete) = self.complete else { return Ok(()) };
        let complete = Series::list(target, complete)?;
        let point =
            complete.point(Timestamp::MAX).filter(|_| complete.check(Timestamp::MAX).is_ok());
        self.is_broken = point.is_none();
        let Some(point) = point else {
            target.log(format!("a new full backup is needed: {complete} has lost pieces"));
            return Ok(());
        };
        let keep = self.follower.settings.keep;
        // A series that ends after the last point of `complete` may have changes that `complete` lacks, so such a
        // series is kept.
        let (limit, complete) = (point.min(ago(keep)), complete.name);
        let next = self.next.as_ref().map(|next| next.series);
        let is_spare = |name| name != complete && Some(name) != next;
        // The catalog takes many more requests than this search, which seldom finds anything.
        let mut has_candidate = false;
        for name in SeriesName::all(target)?.into_iter().filter(|&name| is_spare(name)) {
            if name.begun < limit || is_future(name.begun) {
                let end = Series::list(target, name)?.end();
                has_candidate |= end < limit || is_future(end);
            }
        }
        if !has_candidate {
            return Ok(());
        }
        // The clock of a node must agree, because a follower whose clock is ahead would delete all older series. This
        // does not help against a clock that was far behind: the series of that time look old to both clocks.
        let clock = self.nodes.members()?.clock;
        let clock = clock.and_then(|time| time.checked_add(SignedDuration::from_secs(1)).ok());
        let limit_of_node = clock.map(|time| time.checked_sub(keep).unwrap_or(Timestamp::MIN));
        let limit = limit.min(limit_of_node.unwrap_or(Timestamp::MAX));
        let catalog = Catalog::read(target)?;
        for series in expired(&catalog, complete, limit).filter(|old| is_spare(old.name)) {
            self.nodes.permit(None)?;
            series.delete()?;
            // Some servers list a prefix for a while after its last object is gone.
            if !series.pieces.is_empty() {
                target.log(format!("deleted {series}, which ended at {:.3}", series.end()));
            }
        }
        Ok(())
    }
}

/// The series that were [replaced](Catalog::replaced_at) before `limit`, apart from those of rivals of the cluster that `complete` is from. A series that
/// claims to end in the future has ended when a later era began, or a cluster that supersedes its own.
fn expired<'a>(
    catalog: &'a Catalog<'a>,
    complete: SeriesName,
    limit: Timestamp,
) -> impl Iterator<Item = &'a Series<'a>> {
    let clusters = catalog.clusters.iter();
    let has_complete = |(_, series): &(u64, Series<'_>)| series.name == complete;
    let own = clusters.clone().find(|cluster| cluster.series.iter().any(has_complete));
    let clusters = clusters.filter(move |cluster| own.is_some_and(|own| !own.is_rival(cluster)));
    clusters.flat_map(move |cluster| {
        let is_own = own.is_some_and(|own| own.id == cluster.id);
        let silent_since = ago(SILENCE_MIN);
        // Another cluster that has written lately may be a rival whose next piece is not there yet.
        let has_ended = is_own || cluster.end().1 < silent_since;
        let is_superseded =
            own.is_some_and(|own| own.supersedes(cluster) && own.since < limit.min(silent_since));
        let begun = cluster.series.iter().filter(|(_, series)| series.name.begun < limit);
        let era_at_limit = begun.map(|&(era, _)| era).max().unwrap_or_default();
        let ended = cluster.series.iter().filter(move |(era, series)| {
            let is_replaced = catalog.replaced_at(cluster, series).is_some_and(|at| at < limit);
            // The times of two eras can't be compared, so there the beginning of the later era counts.
            let is_of_past_era =
                *era < era_at_limit && (series.end() < limit || is_future(series.end()));
            let is_old = is_replaced || is_of_past_era;
            is_superseded || (has_ended && is_old)
        });
        ended.map(|(_, series)| series)
    })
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

fn ago(time: Duration) -> Timestamp {
    Timestamp::now().checked_sub(time).unwrap_or(Timestamp::MIN)
}
