//! `likewise backup --follow`: runs a [follower](likewise_archive::follow) that reads from the HTTP API.

use std::sync::{Arc, mpsc};
use std::time::Duration;

use likewise_archive::catalog::Catalog;
use likewise_archive::follow::follower::{Follower, Settings};
use likewise_archive::target::Target;
use likewise_archive::{follow, s3};
use likewise_args::backup::{BackupArgs, FollowArgs};
use tokio::runtime::Builder;

use super::metrics_port;
use super::source::HttpSource;
use crate::error::ClientError;
use crate::output::log;
use crate::signals;
use crate::transfer::is_dash;

/// How long a running follower repeats a request to S3. Then it logs and counts the failure, and begins again.
const RETRY_TIMEOUT: Duration = Duration::from_secs(30);

/// How often a follower looks for missing pieces and for expired series.
const LIST_INTERVAL: Duration = Duration::from_mins(10);

/// Runs until a signal comes.
///
/// # Errors
/// If the target can't be read at the start, or the nodes refuse the requests for good, as they do with a wrong token.
pub(super) fn run(args: &BackupArgs) -> Result<(), ClientError> {
    if is_dash(&args.file) {
        let problem =
            "--follow can't write to standard output; name a folder or s3://bucket/prefix";
        return Err(ClientError::Usage(problem.to_owned()));
    }
    let sources = [HttpSource::boxed(args)?, HttpSource::boxed(args)?];
    let mut target = Target::at(&args.file, RETRY_TIMEOUT, log)?;
    target.create()?;
    let FollowArgs { interval, full_every, keep, metrics, .. } = args.settings;
    let settings = Settings {
        interval,
        full_every,
        keep,
        list_every: LIST_INTERVAL,
        finishes: false,
        read_back_after: None,
    };
    let follower = Arc::new(Follower::new(target, settings));
    // A failure ends the process here, so the requests are repeated as long as those of any command.
    let at_start = Target::at(&args.file, s3::RETRY_TIMEOUT, log)?;
    let catalog = Catalog::read(&at_start)?;
    follower.metrics.resume(catalog.latest(None));

    let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build();
    let runtime = runtime.map_err(ClientError::file("start a thread"))?;
    let _entered = runtime.enter();
    let signal = signals::shutdown().map_err(ClientError::file("handle signals"))?;
    if let Some(address) = metrics {
        metrics_port::serve(&follower, address)?;
    }
    let (end, ended) = mpsc::channel();
    let stop = end.clone();
    runtime.spawn(async move {
        signal.await;
        stop.send(Ok(())).is_ok()
    });
    Ok(follow::run(&follower, catalog, None, sources, (end, &ended))?)
}
