//! `likewise backup --follow`: keeps a target current.
//!
//! One thread appends the changes to the current series. Another thread makes the next [`full`] backup. The new series
//! becomes the current one only when its full backup is complete, so there is no gap between two series. All progress
//! is in the target, and the process may be killed at any time.

use std::sync::mpsc::{self, Receiver};
use std::sync::{Arc, Once};
use std::time::{Duration, Instant};

use likewise_args::backup::BackupArgs;
use tokio::runtime::Builder;

use crate::backup::catalog::Catalog;
use crate::backup::members::Members;
use crate::backup::s3;
use crate::backup::target::Target;
use crate::client::Client;
use crate::error::ClientError;
use crate::signals;
use crate::transfer::is_dash;

mod log;
mod metrics;
mod follower;
mod appender;
mod others;
mod sample;
mod full;

use appender::{Appender, CurrentSeries};
use follower::{Failures, Follower};
use full::FullBackups;
use log::log;
use metrics::Metrics;

/// How long a running follower repeats a request to S3. Then it logs and counts the failure, and begins again.
const RETRY_TIMEOUT: Duration = Duration::from_secs(30);

/// Runs until a signal comes. The follower outlasts failures of the nodes and of the target.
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
    let Some(members) = wait_for_members(&follower, &nodes, &ended)? else { return Ok(()) };
    let current = Arc::new(CurrentSeries::new(resume(&follower, &catalog, &members)?));
    let full = FullBackups::new(Arc::clone(&follower), Arc::clone(&current), &catalog, &members)?;
    drop(catalog);
    std::thread::spawn(move || end.send(Err(full.run())).is_ok());
    follow(&follower, &current, &nodes, &ended)
}

/// `None` if a signal comes before a node answers.
fn wait_for_members(
    follower: &Follower,
    nodes: &Client,
    ended: &Receiver<Result<(), ClientError>>,
) -> Result<Option<Members>, ClientError> {
    let mut failures = Failures::default();
    loop {
        let wait = match Members::ask(nodes) {
            Ok(members) => return Ok(Some(members)),
            Err(error) => failures.judge(&follower.metrics, "saving changes", Err(error))?,
        };
        if ended.recv_timeout(wait).is_ok() {
            return Ok(None);
        }
    }
}

/// Continues the series that earlier followers of the same cluster have left, if there is one.
fn resume(
    follower: &Follower,
    catalog: &Catalog<'_>,
    members: &Members,
) -> Result<Option<Appender>, ClientError> {
    others::report(follower, catalog, members);
    follower.metrics.resume(catalog.previous(members));
    let Some(own) = catalog.own(members) else { return Ok(None) };
    let Some((era, series)) = own.latest() else { return Ok(None) };
    Appender::resume(series, own.origin(*era, members))
}

/// Appends changes until a signal comes, or the thread of the full backups fails.
fn follow(
    follower: &Follower,
    current: &CurrentSeries,
    nodes: &Client,
    ended: &Receiver<Result<(), ClientError>>,
) -> Result<(), ClientError> {
    let mut failures = Failures::default();
    loop {
        let started = Instant::now();
        let appended = append(follower, current, nodes);
        let wait = failures.judge(&follower.metrics, "saving changes", appended)?;
        if let Ok(result) = ended.recv_timeout(wait.saturating_sub(started.elapsed())) {
            result?;
            // The changes since the last piece. Nodes that stop at the same time are no reason to fail.
            if let Err(error) = append(follower, current, nodes) {
                log(format!("the last changes are not saved: {error}"));
            }
            return Ok(());
        }
    }
}

/// Appends a piece to the current series, and returns when the next piece is due.
fn append(
    follower: &Follower,
    current: &CurrentSeries,
    nodes: &Client,
) -> Result<Duration, ClientError> {
    let mut current = current.lock();
    let Some(appender) = current.as_mut() else { return Ok(follower.settings.interval) };
    let Some(draft) = appender.fetch(nodes, &follower.settings)? else {
        *current = None;
        return Ok(follower.settings.interval);
    };
    appender.store(draft, follower, nodes)
}
