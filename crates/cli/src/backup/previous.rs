//! Keeps the backup that `likewise backup --force` would replace, if the cluster lacks something of that backup.
//!
//! The cluster is asked before the new backup is taken. Otherwise a restore in between could hide the loss.

use std::fs::File;
use std::io::{self, BufRead, ErrorKind, Read};
use std::path::Path;

use jiff::Timestamp;
use likewise_archive::error::ArchiveError;
use likewise_archive::piece::compact;
use likewise_archive::s3::transfer::{Download, Upload};
use likewise_archive::s3::{RETRY_TIMEOUT, S3};
use likewise_args::backup::BackupArgs;

use super::comparison::Comparison;
use crate::client::Client;
use crate::error::ClientError;
use crate::output::note;

/// A previous backup that must stay.
pub(super) struct Precious {
    name: String,
    /// Whether the cluster is known to lack something of it. Otherwise the comparison has failed this time.
    is_lacked: bool,
    /// Why it must stay.
    reason: String,
    /// What its name gets appended.
    ending: String,
}

/// Which half of a copy has failed.
enum CopyError {
    Read(ArchiveError),
    Write(ArchiveError),
}

impl Precious {
    /// Judges the file that the command would replace, if there is one.
    pub(super) fn file(client: &Client, args: &BackupArgs) -> Option<Self> {
        // Reading a pipe or a device could block.
        if !args.force || !args.file.is_file() {
            return None;
        }
        let name = args.file.display().to_string();
        let open = || File::open(&args.file).map_err(ClientError::file(format!("open {name}")));
        let compared = compare(client, &name, open);
        Self::unless_contained(name, compared)
    }

    /// Judges the object that the command would replace, if there is one. Fails if S3 can't be read at the moment.
    pub(super) fn object(client: &Client, s3: &S3) -> Result<Option<Self>, ClientError> {
        let name = s3.address.clone();
        let compared = match s3.size() {
            Ok(None) => return Ok(None),
            Ok(Some(size)) => compare(client, &name, || Ok(Download::begin(s3, size))),
            Err(error) => Err(error.into()),
        };
        match compared {
            Err(ClientError::Archive(error)) if !error.is_denial() => Err(unread(&name, error)),
            compared => Ok(Self::unless_contained(name, compared)),
        }
    }

    fn unless_contained(name: String, lacking: Result<u64, ClientError>) -> Option<Self> {
        let is_lacked = lacking.is_ok();
        let reason = match lacking {
            Ok(0) => return None,
            Ok(_) => "the cluster lacks likes or deletions of the previous backup".to_owned(),
            // Credentials may allow only writes, and a proxy only the download. Each run would then keep another backup.
            Err(error) if is_forbidden(&error) => {
                note(&format!("warning: replacing {name} without a comparison: {error}"));
                return None;
            }
            Err(error) => {
                format!("the previous backup could not be compared with the cluster ({error})")
            }
        };
        let ending = format!(".kept-{}", compact(Timestamp::now()));
        Some(Self { name, is_lacked, reason, ending })
    }

    /// Gives the file a second name. Call this just before the new backup gets the first name.
    pub(super) fn keep_file(self, file: &Path) -> Result<(), ArchiveError> {
        let mut kept = file.as_os_str().to_owned();
        kept.push(&self.ending);
        // Some file systems have no hard links.
        let linked = std::fs::hard_link(file, &kept).or_else(|error: io::Error| {
            if error.kind() == ErrorKind::AlreadyExists {
                Err(error)
            } else {
                std::fs::rename(file, &kept)
            }
        });
        linked.map_err(ArchiveError::file(format!("keep {} as {}", self.name, kept.display())))?;
        self.warn();
        Ok(())
    }

    /// Like [`Self::keep_file`], for an object. The credentials may allow no other name.
    pub(super) fn keep_object(self, s3: &S3) -> Result<(), ClientError> {
        let Self { name, reason, ending, .. } = &self;
        match copy(s3, &format!("{name}{ending}")) {
            Ok(()) => self.warn(),
            Err(CopyError::Read(error)) if !error.is_denial() => return Err(unread(name, error)),
            Err(CopyError::Read(error) | CopyError::Write(error)) if self.is_lacked => {
                note(&format!(
                    "{name} is not replaced, because {reason}, and that backup can't be kept under another name; restore \
                     it with `likewise restore {name}`, or delete it if you don't need its likes"
                ));
                return Err(error.into());
            }
            Err(CopyError::Read(error) | CopyError::Write(error)) => {
                note(&format!("warning: replacing {name}, although {reason}: {error}"));
            }
        }
        Ok(())
    }

    fn warn(&self) {
        let Self { name, reason, ending, .. } = self;
        note(&format!(
            "warning: {reason}, so that backup is kept as {name}{ending}; if the cluster has lost likes, restore them with \
             `likewise restore {name}{ending}`; then delete that backup, because erasures don't reach it"
        ));
    }
}

/// Explains why an object stays that S3 has failed to send. That object may be the only good backup.
fn unread(name: &str, error: ArchiveError) -> ClientError {
    note(&format!(
        "{name} is not replaced, because that backup can't be read, and may have likes that the cluster lacks; try again \
         later, or choose another name"
    ));
    error.into()
}

/// Whether every later comparison would fail in the same way. A proxy's 503 can come from a node that restarts.
fn is_forbidden(error: &ClientError) -> bool {
    match error {
        ClientError::Archive(error) => error.is_denial(),
        ClientError::Refused { .. } => !error.is_transient(),
        _ => false,
    }
}

/// How many entries of a backup the cluster is found to lack.
fn compare<R: Read>(
    client: &Client,
    name: &str,
    open: impl Fn() -> Result<R, ClientError>,
) -> Result<u64, ClientError> {
    Ok(Comparison::run(client, true, |comparison| comparison.add(name, open()?))?.0)
}

/// Downloads and uploads the object, because S3 itself copies at most 5 GB with one request.
fn copy(object: &S3, address: &str) -> Result<(), CopyError> {
    let Some(size) = object.size().map_err(CopyError::Read)? else { return Ok(()) };
    let kept = S3::of(Path::new(address), RETRY_TIMEOUT, note).map_err(CopyError::Write)?;
    let kept = kept.expect("the address is one of S3");
    let mut download = Download::begin(object, size);
    let mut upload = Upload::begin(&kept);
    loop {
        let read =
            download.fill_buf().map_err(ArchiveError::file(format!("read {}", object.address)));
        let bytes = read.map_err(CopyError::Read)?;
        if bytes.is_empty() {
            return upload.publish().map_err(CopyError::Write);
        }
        upload.write(bytes).map_err(CopyError::Write)?;
        let length = bytes.len();
        download.consume(length);
    }
}
