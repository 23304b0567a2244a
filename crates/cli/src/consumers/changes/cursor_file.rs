//! The file in which `likewise changes` keeps its cursor: one line, replaced atomically.

use std::fs::{File, TryLockError};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use likewise_archive::file;

use crate::error::ClientError;
use crate::error::consumer::{ConsumerError, of_saved_cursor};

/// The longest cursor file, in bytes. A longer cursor would not fit into a request.
const FILE_BYTES_MAX: u64 = 64 << 10;

/// A cursor file that no other process uses.
pub(super) struct CursorFile {
    path: PathBuf,
    /// The lock is on a file of its own, because each save replaces the cursor file.
    _lock: File,
}

impl CursorFile {
    /// Takes the file, which need not exist.
    pub(super) fn lock(path: &Path) -> Result<Self, ClientError> {
        // A save must not replace a folder, a device or a link.
        if path.metadata().is_ok_and(|metadata| !metadata.is_file()) {
            return Err(ConsumerError::NoCursorFile(path.to_owned()).into());
        }
        let path = path.canonicalize().unwrap_or_else(|_| path.to_owned());
        let failed = || ClientError::file(format!("lock --cursor-file {}", path.display()));
        let lock =
            File::options().append(true).create(true).open(path.with_added_extension("lock"));
        let lock = lock.map_err(failed())?;
        match lock.try_lock() {
            Ok(()) => Ok(Self { path, _lock: lock }),
            Err(TryLockError::WouldBlock) => Err(ConsumerError::CursorFileInUse(path).into()),
            Err(TryLockError::Error(error)) => Err(failed()(error)),
        }
    }

    /// The saved cursor; `None` if the file is missing or empty.
    pub(super) fn load(&self) -> Result<Option<String>, ClientError> {
        let mut bytes = Vec::new();
        let file = File::open(&self.path);
        match file.and_then(|file| file.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            read => read.map_err(ClientError::file(format!("read {}", self.path.display())))?,
        };
        let cursor = parse(&bytes).ok_or_else(|| ConsumerError::NoCursorFile(self.path.clone()))?;
        Ok(Some(cursor.to_owned()).filter(|cursor| !cursor.is_empty()))
    }

    /// Replaces the cursor. After a crash, the file has the old one or the new one.
    pub(super) fn save(&self, cursor: &str) -> Result<(), ClientError> {
        Ok(file::replace(&self.path, |pending| pending.write(format!("{cursor}\n").as_bytes()))?)
    }

    /// Names this file in the error, if a node has refused the cursor.
    pub(super) fn explain(&self, error: ClientError) -> ClientError {
        let remedy = "delete the file to begin again with all likes";
        of_saved_cursor(error, &self.path.display().to_string(), remedy)
    }
}

/// The text of a file, if it can be a cursor.
fn parse(bytes: &[u8]) -> Option<&str> {
    // Some editors write a byte order mark.
    let text = str::from_utf8(bytes).ok()?.trim_start_matches('\u{feff}').trim();
    let is_base64 = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    (is_base64 && bytes.len() as u64 <= FILE_BYTES_MAX).then_some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cursor_is_one_word_between_white_space() {
        for text in ["AQ-x_7", "AQ-x_7\n", "\u{feff}AQ-x_7\r\n", " AQ-x_7\n\n"] {
            assert_eq!(parse(text.as_bytes()), Some("AQ-x_7"), "{text:?}");
        }
        let long = vec![b'A'; FILE_BYTES_MAX as usize + 1];
        for bytes in [&b"AQ\nAQ"[..], b"{\"next\":\"AQ\"}", b"\xff\xfeA\0Q\0", &long] {
            assert_eq!(parse(bytes), None);
        }
    }
}
