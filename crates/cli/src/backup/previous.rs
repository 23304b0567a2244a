//! Keeps the backup that `likewise backup --force` would replace, if the cluster lacks something of that backup.
//!
//! The cluster is asked before the new backup is taken. Otherwise a restore in between could hide the loss.

use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::Path;

use jiff::Timestamp;
use likewise_archive::error::ArchiveError;
use likewise_archive::piece::compact;
use likewise_archive::s3::S3;
use likewise_archive::s3::transfer::Download;
use likewise_args::backup::BackupArgs;

use super::comparison::Comparison;
use crate::client::Client;
use crate::error::ClientError;
use crate::output::note;

/// A previous backup that must stay.
pub(super) struct Precious {
    name: String,
    /// Why it must stay.
    reason: String,
    /// What its name gets appended.
    ending: String,
}

impl Precious {
    /// Judges the file that the command would replace, if there is one.
    pub(super) fn file(client: &Client, args: &BackupArgs) -> Option<Self> {
        // Reading a pipe or a device could block.
        if !args.force || !args.file.is_file() {
            return None;
        }
        let name = args.file.display().to_string();
        let file = File::open(&args.file).map_err(ClientError::file(format!("open {name}")));
        let compared = file.and_then(|file| compare(client, args, &name, file));
        Self::unless_contained(name, compared)
    }

    /// Judges the object that the command would replace, if there is one.
    pub(super) fn object(client: &Client, args: &BackupArgs, s3: &S3) -> Option<Self> {
        let name = s3.address.clone();
        let compared = match s3.size() {
            Ok(None) => return None,
            Ok(Some(size)) => compare(client, args, &name, Download::begin(s3, size)),
            Err(error) => Err(error.into()),
        };
        Self::unless_contained(name, compared)
    }

    fn unless_contained(name: String, lacking: Result<u64, ClientError>) -> Option<Self> {
        let reason = match lacking {
            Ok(0) => return None,
            Ok(_) => "the cluster lacks likes or deletions of the previous backup".to_owned(),
            // Credentials may allow only writes. Such a backup could not be copied either.
            Err(ClientError::Archive(error)) => {
                note(&format!("warning: replacing {name} without a comparison: {error}"));
                return None;
            }
            Err(error) => {
                format!("the previous backup could not be compared with the cluster ({error})")
            }
        };
        Some(Self { name, reason, ending: format!(".kept-{}", compact(Timestamp::now())) })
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

    /// Like [`Self::keep_file`], for an object.
    pub(super) fn keep_object(self, s3: &S3) -> Result<(), ArchiveError> {
        s3.copy_with_ending(&self.ending)?;
        self.warn();
        Ok(())
    }

    fn warn(&self) {
        let Self { name, reason, ending } = self;
        note(&format!(
            "warning: {reason}, so that backup is kept as {name}{ending}; if the cluster has lost likes, restore them with \
             `likewise restore {name}{ending}`; then delete that backup, because erasures don't reach it"
        ));
    }
}

/// How many entries of a backup the cluster is found to lack.
fn compare(
    client: &Client,
    args: &BackupArgs,
    name: &str,
    backup: impl Read,
) -> Result<u64, ClientError> {
    let mut comparison = Comparison::begin(client, &args.node, true)?;
    comparison.add(name, backup)?;
    Ok(comparison.finish()?.0)
}
