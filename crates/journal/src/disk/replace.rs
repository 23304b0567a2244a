//! Replaces a small file of the data folder that does not belong to the journal.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

/// Who may read a new file.
#[derive(Clone, Copy, Debug)]
pub enum Readers {
    /// All whom the umask allows.
    Usual,
    /// Only the account of this process, because the file has a secret.
    Owner,
}

/// Creates or replaces the file `name` in a folder, durably. After a crash, the file has its old or its new content.
///
/// # Errors
/// If the folder can't be written.
pub fn replace_file(folder: &Path, name: &str, bytes: &[u8], readers: Readers) -> io::Result<()> {
    let mode = match readers {
        Readers::Usual => 0o666,
        Readers::Owner => 0o600,
    };
    let temporary = folder.join(format!("{name}.tmp"));
    let mut file =
        OpenOptions::new().write(true).create(true).truncate(true).mode(mode).open(&temporary)?;
    file.write_all(bytes)?;
    file.sync_all()?;
    fs::rename(&temporary, folder.join(name))?;
    File::open(folder)?.sync_all()
}
