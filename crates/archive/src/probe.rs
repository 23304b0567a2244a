//! Tries a target before a node gets it. A person waits for the result, so each request has a time limit.

use std::io::{self, ErrorKind};
use std::sync::mpsc;
use std::time::Duration;

use likewise_access::tokens::TokenHash;

use crate::error::ArchiveError;
use crate::series::SeriesName;
use crate::target::Target;
use crate::writer::{self, Record};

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

/// What earlier writers have left in a target.
pub struct Traces {
    /// Whether the target has a backup.
    pub has_series: bool,
    /// The file `writer`.
    pub record: Option<Record>,
}

/// Looks for a backup, and reads the file `writer`.
pub fn traces(target: &Target) -> Result<Traces, ArchiveError> {
    let names = in_time("list", target, LIST_TIMEOUT, |target| target.list(""))?;
    let has_series = names.iter().any(|name| SeriesName::parse(name).is_some());
    let mut record = None;
    if names.iter().any(|name| name == writer::NAME) {
        let read = |target: &Target| Record::read(target, FILE_TIMEOUT);
        record = in_time("read from", target, FILE_TIMEOUT, read)?;
    }
    Ok(Traces { has_series, record })
}

/// Writes the first file `writer`, which gives an unused target to the site with these tokens.
pub fn give_to_site(target: &Target, tokens: &[TokenHash]) -> Result<(), ArchiveError> {
    let mut record = Record::released();
    record.site.add(tokens);
    in_time("write to", target, FILE_TIMEOUT, move |target| {
        target.write_top(writer::NAME, record.to_bytes(), None)
    })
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
    request: impl FnOnce(&Target) -> Result<T, ArchiveError> + Send + 'static,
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
