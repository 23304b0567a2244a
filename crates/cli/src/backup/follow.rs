//! `likewise backup --follow`: keeps a target current.
//!
//! One thread appends the changes to the current series. Another makes the next [`full`] backup, and takes its turn only
//! once that is complete, so there is no gap between two series. All progress is in the target, and the process may be
//! killed at any time.

use std::fmt::Display;
use std::io::{self, Write};
use std::sync::mpsc::{self, Receiver};
use std::sync::{Arc, Once};
use std::time::{Duration, Instant};

use jiff::Timestamp;
use parking_lot::Mutex;
use tokio::runtime::Builder;
use ureq::http::StatusCode;

use crate::args::NodeArgs;
use crate::args::backup::{BackupArgs, FollowArgs};
use crate::backup::catalog::{Catalog, Cluster};
use crate::backup::members::Members;
use crate::backup::s3;
use crate::backup::target::Target;
use crate::client::Client;
use crate::client::failover::Backoff;
use crate::error::ClientError;
use crate::signals;
use crate::transfer::is_dash;

mod appender;
mod full;
mod others;
mod sample;
mod metrics;

use appender::Appender;
use full::FullBackups;
use metrics::Metrics;

/// A failure that lasts is logged this often.
const LOG_INTERVAL: Duration = Duration::from_secs(60);

/// How long a running follower repeats a request to S3. Then it logs and counts the failure, and begins again.
const RETRY_TIMEOUT: Duration = Duration::from_secs(30);

/// What the threads share.
struct Follower {
    target: Target,
    settings: FollowArgs,
    node: NodeArgs,
    metrics: Arc<Metrics>,
    /// The series that gets the changes. There is none before the first full backup, or if it can't be continued.
    current: Mutex<Option<Appender>>,
    /// Logs the reminder of the secret of anonymous visitors.
    reminder: Once,
}

/// The failures in a row of one task.
#[derive(Default)]
struct Failures {
    backoff: Backoff,
    logged: Option<Instant>,
}

/// Runs until a signal stops it. It outlasts failures of the nodes and of the target.
///
/// # Errors
/// If the target can't be read at the start, or the nodes refuse the requests for good, as they do with a wrong token.
pub(super) fn run(args: &BackupArgs) -> Result<(), ClientError> {
    if is_dash(&args.file) {
        let problem =
            "--follow can't write to standard output; name a folder or s3://bucket/prefix";
        return Err(ClientError::Usage(problem.to_owned()));
    }
    let nodes = Client::of(&args.node)?;
    let target = Target::create(&args.file, RETRY_TIMEOUT)?;
    let follower = Arc::new(Follower {
        metrics: Arc::new(Metrics::new(&target.to_string())),
        target,
        settings: args.settings.clone(),
        node: args.node.clone(),
        current: Mutex::new(None),
        reminder: Once::new(),
    });
    // A failure ends the process here, so the requests are repeated as long as those of any command.
    let at_start = Target::create(&args.file, s3::RETRY_TIMEOUT)?;
    let catalog = Catalog::read(&at_start)?;
    follower.metrics.resume(catalog.latest(None));

    let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build();
    let runtime = runtime.map_err(ClientError::file("start a thread"))?;
    let _entered = runtime.enter();
    let signal = signals::shutdown().map_err(ClientError::file("handle signals"))?;
    if let Some(address) = args.settings.metrics {
        follower.metrics.serve(address)?;
    }
    let (end, ended) = mpsc::sync_channel(2);
    let stop = end.clone();
    runtime.spawn(async move {
        signal.await;
        stop.send(Ok(())).is_ok()
    });
    let Some(members) = follower.wait_for_members(&nodes, &ended)? else { return Ok(()) };
    let full = follower.resume(&catalog, &members)?;
    drop(catalog);
    std::thread::spawn(move || end.send(Err(full.run())).is_ok());
    follower.follow(&nodes, &ended)
}

impl Follower {
    /// `None` if a signal comes before a node answers.
    fn wait_for_members(
        &self,
        nodes: &Client,
        ended: &Receiver<Result<(), ClientError>>,
    ) -> Result<Option<Members>, ClientError> {
        let mut failures = Failures::default();
        loop {
            let wait = match Members::ask(nodes) {
                Ok(members) => return Ok(Some(members)),
                Err(error) => failures.judge(&self.metrics, "saving changes", Err(error))?,
            };
            if ended.recv_timeout(wait).is_ok() {
                return Ok(None);
            }
        }
    }

    /// Continues the series that earlier followers of the same cluster have left.
    fn resume(
        self: &Arc<Self>,
        catalog: &Catalog<'_>,
        members: &Members,
    ) -> Result<FullBackups, ClientError> {
        let own = catalog.own(members);
        others::report(self, catalog, members);
        let latest = own.and_then(Cluster::latest);
        self.metrics.resume(catalog.previous(members));
        if let (Some(own), Some((era, series))) = (own, latest) {
            *self.current.lock() = Appender::resume(series, own.origin(*era, members))?;
        }
        FullBackups::new(Arc::clone(self), catalog, members)
    }

    /// Appends changes until a signal or the other thread ends it.
    fn follow(
        &self,
        nodes: &Client,
        ended: &Receiver<Result<(), ClientError>>,
    ) -> Result<(), ClientError> {
        let mut failures = Failures::default();
        loop {
            let started = Instant::now();
            let appended = self.append(nodes);
            let wait = failures.judge(&self.metrics, "saving changes", appended)?;
            if let Ok(result) = ended.recv_timeout(wait.saturating_sub(started.elapsed())) {
                result?;
                // The changes since the last piece. Nodes that stop at the same time are no reason to fail.
                if let Err(error) = self.append(nodes) {
                    log(format!("the last changes are not saved: {error}"));
                }
                return Ok(());
            }
        }
    }

    /// Appends a piece to the current series, and returns when the next one is due.
    fn append(&self, nodes: &Client) -> Result<Duration, ClientError> {
        let mut current = self.current.lock();
        let Some(appender) = current.as_mut() else { return Ok(self.settings.interval) };
        let Some(draft) = appender.fetch(nodes, &self.settings)? else {
            *current = None;
            return Ok(self.settings.interval);
        };
        appender.store(draft, self)
    }
}

impl Failures {
    /// Returns how long to wait after an attempt, or an error that would not go away.
    fn judge(
        &mut self,
        metrics: &Metrics,
        task: &str,
        attempt: Result<Duration, ClientError>,
    ) -> Result<Duration, ClientError> {
        let error = match attempt {
            Ok(wait) => {
                if std::mem::take(self).logged.is_some() {
                    log(format!("{task} works again"));
                }
                return Ok(wait);
            }
            Err(error) => error,
        };
        if matches!(error, ClientError::Refused { .. }) && !error.is_transient() {
            return Err(error);
        }
        metrics.count_failure();
        if self.logged.is_none_or(|logged| logged.elapsed() >= LOG_INTERVAL) {
            log(format!("{task} failed, and is retried: {error}"));
            self.logged = Some(Instant::now());
        }
        Ok(self.backoff.next_wait())
    }
}

/// Whether a node has refused a request as invalid.
fn is_invalid(error: &ClientError) -> bool {
    matches!(error, ClientError::Refused { status: StatusCode::BAD_REQUEST, .. })
}

fn log(line: impl Display) {
    // Backups go on without a reader of the log.
    let _ = writeln!(io::stderr(), "{:.3} {line}", Timestamp::now());
}
