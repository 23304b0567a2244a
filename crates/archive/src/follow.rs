//! The follower keeps a target current.
//!
//! One thread appends the changes to the current series. Another thread makes the next full backup. The new series
//! becomes the current one only when its full backup is complete, so there is no gap between two series. All progress
//! is in the target, and the process may be killed at any time.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, Sender};
use std::time::{Duration, Instant};

use crate::catalog::Catalog;
use crate::error::ArchiveError;
use crate::s3::is_hiccup;
use crate::source::{Members, Source};

pub mod metrics;
pub mod follower;
mod appender;
mod losses;
mod others;
mod site;
pub mod expiry;
pub mod read_back;
mod full;

use appender::{Appender, CurrentSeries};
use follower::{Failures, Follower};
use full::FullBackups;

/// Why a follower ends. Its caller sends `Ok` to stop it.
pub type End = Result<(), ArchiveError>;

/// What the metrics and the log call the work of the first thread.
const TASK: &str = "saving changes";

/// How often a follower that [finishes](follower::Settings::finishes) looks for its first full backup.
const FINISH_INTERVAL: Duration = Duration::from_millis(10);

/// How soon such a follower repeats a failed write of its last changes.
const LAST_RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// Runs until the caller sends to `end`. The follower outlasts failures of the nodes and of the target. Each of its two
/// threads has a source of its own. With a `cursor`, the latest series continues there, and not at its own cursor.
///
/// # Errors
/// If a source refuses the requests for good.
pub fn run(
    follower: &Arc<Follower>,
    catalog: Catalog<'_>,
    cursor: Option<String>,
    [nodes, nodes_for_full]: [Box<dyn Source>; 2],
    (end, ended): (Sender<End>, &Receiver<End>),
) -> End {
    let Some(members) = wait_for_members(follower, &*nodes, ended)? else { return Ok(()) };
    let mut appender = resume(follower, &catalog, &members)?;
    if let Some((appender, cursor)) = appender.as_mut().zip(cursor) {
        appender.cursor = cursor;
    }
    let current = Arc::new(CurrentSeries::new(appender));
    let full = FullBackups::new(
        Arc::clone(follower),
        Arc::clone(&current),
        nodes_for_full,
        &catalog,
        &members,
    )?;
    drop(catalog);
    let has_ended = Arc::new(AtomicBool::new(false));
    let for_full = Arc::clone(&has_ended);
    std::thread::spawn(move || {
        if let Err(error) = full.run(&for_full) {
            // The other thread may have ended already.
            let _ = end.send(Err(error));
        }
    });
    let result = follow(follower, &current, &*nodes, ended);
    has_ended.store(true, Ordering::Relaxed);
    follower.metrics.forget_failures();
    result
}

/// `None` if the follower is stopped before a node answers.
fn wait_for_members(
    follower: &Follower,
    nodes: &dyn Source,
    ended: &Receiver<End>,
) -> Result<Option<Members>, ArchiveError> {
    let mut failures = Failures::default();
    loop {
        let wait = match nodes.members() {
            Ok(members) => return Ok(Some(members)),
            Err(error) => failures.judge(follower, TASK, Err(error))?,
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
) -> Result<Option<Appender>, ArchiveError> {
    others::report(follower, catalog, members);
    follower.metrics.resume(catalog.previous(members));
    let Some(own) = catalog.own(members) else { return Ok(None) };
    let Some((era, series)) = own.latest() else { return Ok(None) };
    Appender::resume(series, own.origin(*era, members))
}

/// Appends changes until the follower is stopped, or the thread of the full backups fails.
fn follow(
    follower: &Follower,
    current: &CurrentSeries,
    nodes: &dyn Source,
    ended: &Receiver<End>,
) -> Result<(), ArchiveError> {
    let mut failures = Failures::default();
    loop {
        let started = Instant::now();
        let appended = append(follower, current, nodes);
        let wait = failures.judge(follower, TASK, appended)?;
        if let Ok(result) = ended.recv_timeout(wait.saturating_sub(started.elapsed())) {
            result?;
            if follower.settings.finishes {
                // After an error, the caller may still have the time to begin again.
                return finish(follower, current, nodes);
            }
            // Nodes that stop at the same time are no reason to fail.
            if let Err(error) = append(follower, current, nodes) {
                follower.target.log(format!("warning: the last changes are not saved: {error}"));
            }
            return Ok(());
        }
    }
}

/// Stores all changes since the last piece, and outlasts hiccups of the target for that.
fn finish(follower: &Follower, current: &CurrentSeries, nodes: &dyn Source) -> End {
    loop {
        let had_series = current.lock().is_some();
        let appended = append(follower, current, nodes);
        let is_stored = appended.as_ref().is_ok_and(|wait| !wait.is_zero());
        if is_stored && had_series && current.lock().is_some() {
            // The disk of the node may end with its process. A lookup that fails is no reason to delay the stop.
            let lost = losses::look_up(follower, current).unwrap_or_default();
            if !lost.is_some_and(|series| losses::abandon(follower, current, series)) {
                return Ok(());
            }
        }
        match appended {
            Ok(Duration::ZERO) => {}
            Ok(_) => std::thread::sleep(FINISH_INTERVAL),
            Err(error) if error.is_lasting() => return Err(error),
            Err(error) => {
                follower.metrics.fail(TASK, error.to_string());
                // Clients wait for the next process meanwhile, and only that process can have a new key.
                let is_refusal = !is_hiccup(&error) && !matches!(error, ArchiveError::Source(..));
                let lasting = follower.metrics.failing_for(follower.settings.interval);
                if is_refusal && lasting.contains_key(TASK) {
                    return Err(error);
                }
                // The time is short, so the pauses don't grow, and the caller warns if the time runs out.
                std::thread::sleep(LAST_RETRY_INTERVAL);
            }
        }
    }
}

/// Appends a piece to the current series, and returns when the next piece is due.
fn append(
    follower: &Follower,
    current: &CurrentSeries,
    nodes: &dyn Source,
) -> Result<Duration, ArchiveError> {
    let mut current = current.lock();
    let Some(appender) = current.as_mut() else { return Ok(follower.settings.interval) };
    let Some(draft) = appender.fetch(nodes, follower)? else {
        *current = None;
        return Ok(follower.settings.interval);
    };
    appender.store(draft, follower, nodes)
}
