//! Tries a target before a node gets it. A person waits for the result, so each request has a time limit.

use std::io::{self, ErrorKind};
use std::sync::mpsc;
use std::time::Duration;

use crate::error::ArchiveError;
use crate::series::SeriesName;
use crate::target::Target;
use crate::writer;

/// The retry timeout for a target that is probed.
pub const RETRY_TIMEOUT: Duration = Duration::from_secs(2);

/// How long the first request may take, with its retries. Silence then usually means a wrong address.
const LIST_TIMEOUT: Duration = Duration::from_secs(8);

/// The same for later requests, whose server has already answered. A SeaweedFS that has just started holds back its
/// first write for more than ten seconds.
const FILE_TIMEOUT: Duration = Duration::from_secs(60);

/// The file that is written, read and deleted.
const NAME: &str = "init-probe";

const CONTENT: &[u8] = b"`likewise init` has tried this target. You can delete this file.\n";

/// Whether the target has a backup, or the file `writer` of a node.
pub fn is_used(target: &Target) -> Result<bool, ArchiveError> {
    let names = in_time("list", target, LIST_TIMEOUT, |target| target.list(""))?;
    Ok(names.iter().any(|name| name == writer::NAME || SeriesName::parse(name).is_some()))
}

/// Writes, reads and deletes a file. The error names the first request that has failed.
pub fn try_requests(target: &Target) -> Result<(), ArchiveError> {
    in_time("write to", target, FILE_TIMEOUT, |target| {
        target.write_top(NAME, CONTENT.to_vec(), None)
    })?;
    let read = in_time("read from", target, FILE_TIMEOUT, |target| {
        if target.read_top(NAME, None)?.as_deref() == Some(CONTENT) {
            return Ok(());
        }
        let problem = io::Error::other("the target does not return the file that was just written");
        Err(ArchiveError::file(format!("read {target}/{NAME}"))(problem))
    });
    let deleted = in_time("delete from", target, FILE_TIMEOUT, |target| target.delete_top(NAME));
    read.and(deleted)
}

/// A request can't be cancelled, so it gets a thread, which is abandoned at the time limit.
fn in_time<T: Send + 'static>(
    action: &str,
    target: &Target,
    limit: Duration,
    request: fn(&Target) -> Result<T, ArchiveError>,
) -> Result<T, ArchiveError> {
    let (sender, receiver) = mpsc::channel();
    let asked = target.clone();
    let thread = std::thread::Builder::new().spawn(move || sender.send(request(&asked)).is_ok());
    thread.map_err(ArchiveError::file("start a thread"))?;
    receiver.recv_timeout(limit).unwrap_or_else(|_| {
        let problem = format!(
            "no answer within {} seconds; check the disk, or for S3 AWS_ENDPOINT_URL and the network",
            limit.as_secs()
        );
        let timeout = io::Error::new(ErrorKind::TimedOut, problem);
        Err(ArchiveError::file(format!("{action} {target}"))(timeout))
    })
}
