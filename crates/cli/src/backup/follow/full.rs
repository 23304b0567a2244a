//! Makes full backups, each of which begins a series, and deletes the series that have expired.

use std::sync::Arc;
use std::time::{Duration, Instant};

use jiff::Timestamp;

use super::appender::Appender;
use super::{Failures, Follower, log, sample};
use crate::backup::series::{Series, SeriesName};
use crate::client::failover::Failover;
use crate::error::ClientError;
use crate::error::target::TargetError;

/// The longest time between two looks at whether a full backup is due.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The longest time between two comparisons with a cluster that lacks likes. Each reads pieces of the target.
const LACKING_INTERVAL: Duration = Duration::from_secs(60);

/// The longest time between two searches for expired series and for missing pieces.
const EXPIRY_INTERVAL: Duration = Duration::from_secs(600);

pub(super) struct FullBackups {
    follower: Arc<Follower>,
    nodes: Failover,
    /// The latest series whose full backup is complete.
    complete: Option<SeriesName>,
    /// Whether it has lost pieces.
    is_broken: bool,
    /// The series whose full backup is being written.
    next: Option<Appender>,
}

impl FullBackups {
    /// Continues a full backup that an earlier process has begun, if there is one.
    pub(super) fn new(
        follower: Arc<Follower>,
        complete: Option<SeriesName>,
    ) -> Result<Self, ClientError> {
        let mut next = None;
        if let Some(newest) =
            SeriesName::all(&follower.target)?.pop().filter(|&it| Some(it) > complete)
        {
            let series = Series::list(&follower.target, newest)?;
            if series.points().next().is_none() {
                next = Appender::resume(&series)?;
            }
        }
        Ok(Self {
            nodes: Failover::of(&follower.node)?,
            follower,
            complete,
            is_broken: false,
            next,
        })
    }

    /// Runs until an error that would not go away.
    pub(super) fn run(mut self) -> ClientError {
        let follower = Arc::clone(&self.follower);
        let (mut of_backups, mut of_expiry) = (Failures::default(), Failures::default());
        let expiry_interval = EXPIRY_INTERVAL.min(follower.settings.keep);
        let mut expired: Option<Instant> = None;
        loop {
            if expired.is_none_or(|expired| expired.elapsed() >= expiry_interval) {
                let attempt = self.expire().map(|()| Duration::ZERO);
                if let Err(error) =
                    of_expiry.judge(&follower.metrics, "deleting old backups", attempt)
                {
                    return error;
                }
                expired = Some(Instant::now());
            }
            let attempt = self.step();
            let is_lacking =
                matches!(attempt, Err(ClientError::Target(TargetError::Lacking { .. })));
            match of_backups.judge(&follower.metrics, "the full backup", attempt) {
                Ok(_) if is_lacking => {
                    std::thread::sleep(LACKING_INTERVAL.min(follower.settings.full_every));
                }
                Ok(wait) => std::thread::sleep(wait),
                Err(error) => return error,
            }
        }
    }

    /// Writes a piece of the next full backup if one is due, and returns how long to wait.
    fn step(&mut self) -> Result<Duration, ClientError> {
        let follower = &self.follower;
        if self.next.is_none() && !self.is_due() {
            return Ok(POLL_INTERVAL.min(follower.settings.interval));
        }
        let next = match &mut self.next {
            Some(next) => next,
            None => {
                sample::compare(follower, &mut self.nodes, self.complete)?;
                let next = self.next.insert(Appender::begin());
                log(format!("beginning the full backup {}/{}", follower.target, next.series));
                next
            }
        };
        let Some(draft) = next.fetch(&mut self.nodes, &follower.settings)? else {
            self.next = None;
            return Ok(POLL_INTERVAL);
        };
        if !draft.is_point() {
            return next.store(draft, follower);
        }
        // Again, because the cluster may have been replaced during the replay.
        sample::compare(follower, &mut self.nodes, self.complete)?;
        next.store(draft, follower)?;
        let series = next.series;
        *follower.current.lock() = self.next.take();
        (self.complete, self.is_broken) = (Some(series), false);
        follower.metrics.complete_full_backup(Timestamp::now());
        log(format!("the full backup {}/{series} is complete", follower.target));
        Ok(Duration::ZERO)
    }

    fn is_due(&self) -> bool {
        let due = ago(self.follower.settings.full_every);
        self.is_broken
            || self.complete.is_none_or(|series| series.begun <= due)
            || self.follower.current.lock().is_none()
    }

    /// Deletes the series that ended more than `--keep` ago, but only if a later one is complete and has all its pieces.
    fn expire(&mut self) -> Result<(), ClientError> {
        let target = &self.follower.target;
        let Some(complete) = self.complete else { return Ok(()) };
        let complete = Series::list(target, complete)?;
        let point =
            complete.point(Timestamp::MAX).filter(|_| complete.check(Timestamp::MAX).is_ok());
        self.is_broken = point.is_none();
        let Some(point) = point else {
            log(format!("a new full backup is needed: {complete} has lost pieces"));
            return Ok(());
        };
        let limit = point.min(ago(self.follower.settings.keep));
        let next = self.next.as_ref().map(|next| next.series);
        for name in SeriesName::all(target)? {
            if name.begun >= limit || name == complete.name || Some(name) == next {
                continue;
            }
            let series = Series::list(target, name)?;
            if series.end() < limit {
                series.delete()?;
                // Some servers list a prefix for a while after its last object is gone.
                if !series.pieces.is_empty() {
                    log(format!("deleted {series}, which ended at {:.3}", series.end()));
                }
            }
        }
        Ok(())
    }
}

fn ago(time: Duration) -> Timestamp {
    Timestamp::now().checked_sub(time).unwrap_or(Timestamp::MIN)
}
