//! Notices when another program removes, renames or replaces the files that the next start needs.
//!
//! The journal writes to an open file, and gets no error if that file loses its name. So a thread other than the writer
//! looks at the folder from time to time, and no commit waits for that look.
//!
//! Only a certain loss of new records stops the journal. A renamed file still has its records, and the next snapshot
//! replaces a missing older file. An error other than "not found" proves nothing, and is ignored.

use std::fs::{self, File};
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use std::sync::Arc;

use super::Message;
use crate::disk::Disk;
use crate::error::JournalError;
use crate::journal::Journal;
use crate::store::STORE_NAME;
use crate::sync::mpsc::Sender;
use crate::tail::SharedExtent;
use crate::{segment, snapshot};

/// Looks at the data folder of a running journal. It can be used from any thread.
#[derive(Clone)]
pub struct FolderWatch {
    folder: PathBuf,
    extent: SharedExtent,
    writer: Sender<Message>,
}

/// A file that the next start needs.
struct Needed {
    name: String,
    bytes_min: u64,
    /// The open file, if this is the segment that takes new records.
    open: Option<Arc<File>>,
}

impl FolderWatch {
    pub(super) fn new<D: Disk>(journal: &Journal<D>, writer: Sender<Message>) -> Option<Self> {
        let folder = journal.disk.folder_path()?.to_owned();
        Some(Self { folder, extent: journal.extent.clone(), writer })
    }

    /// Returns the name of a file that the next start would miss. If that file takes the new records and is destroyed,
    /// the writer [fails](super::Event::Failed). This call blocks while the disk hangs.
    #[must_use]
    pub fn inspect(&self) -> Option<String> {
        let missing = self.needed().into_iter().find(|file| self.is_missing(file))?;
        // The journal itself may have removed the file meanwhile, after a new snapshot.
        let missing = self.needed().into_iter().find(|file| file.name == missing.name)?;
        if is_destroyed(&missing) {
            let error = JournalError::Destroyed { file: missing.name.clone() };
            // This fails only if the writer has ended.
            let _ = self.writer.send(Message::Fail(error));
        }
        Some(missing.name)
    }

    /// The segment that takes new records comes first, so that no other missing file hides its loss.
    fn needed(&self) -> Vec<Needed> {
        let extent = self.extent.lock();
        let first_segment = extent.newest_snapshot.map_or(0, |newest| newest.first_segment);
        let mut active_file = extent.active_file.clone();
        let mut needed = Vec::new();
        for segment in extent.segments.iter().rev() {
            if segment.number < first_segment {
                break;
            }
            let name = segment::name(segment.number);
            needed.push(Needed { name, bytes_min: segment.bytes, open: active_file.take() });
        }
        if let Some(newest) = extent.newest_snapshot {
            let name = snapshot::name(newest.number);
            needed.push(Needed { name, bytes_min: newest.bytes, open: None });
        }
        needed.push(Needed { name: STORE_NAME.to_owned(), bytes_min: 1, open: None });
        needed
    }

    /// Whether the path of a file leads to nothing, to a shortened file, or to another file than the open one.
    fn is_missing(&self, file: &Needed) -> bool {
        let found = match fs::metadata(self.folder.join(&file.name)) {
            Ok(found) => found,
            Err(error) => {
                return matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory);
            }
        };
        if found.len() < file.bytes_min {
            return true;
        }
        let Some(Ok(open)) = file.open.as_deref().map(File::metadata) else { return false };
        (open.dev(), open.ino()) != (found.dev(), found.ino())
    }
}

/// Whether a missing file is the open one, and has no name anywhere or has lost its content.
fn is_destroyed(missing: &Needed) -> bool {
    let Some(Ok(open)) = missing.open.as_deref().map(File::metadata) else { return false };
    open.nlink() == 0 || open.len() < missing.bytes_min
}
