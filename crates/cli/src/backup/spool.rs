//! Keeps a download in a temporary file until it is complete, because a node disconnects a client that reads slowly.

use std::fs::File;
use std::io::Write;
use std::os::unix::fs::FileExt;

use likewise_archive::reading::BLOCK_BYTES;

use crate::error::ClientError;

/// Passes bytes to a receiver that may be slow. If the disk has no room for the file, the receiver gets all bytes at
/// once, and each later chunk as it arrives.
pub(super) struct Spool<F> {
    file: Option<File>,
    /// The bytes that the file has taken without an error.
    size: u64,
    receive: F,
}

impl<F: FnMut(&[u8]) -> Result<(), ClientError>> Spool<F> {
    /// The file has no name, so nothing is left of it if the process is killed.
    pub(super) fn new(receive: F) -> Self {
        Self { file: tempfile::tempfile().ok(), size: 0, receive }
    }

    pub(super) fn write(&mut self, bytes: &[u8]) -> Result<(), ClientError> {
        if self.file.as_mut().is_some_and(|file| file.write_all(bytes).is_ok()) {
            self.size += bytes.len() as u64;
            return Ok(());
        }
        self.drain()?;
        (self.receive)(bytes)
    }

    /// Passes on what the file has, and gives the file up.
    pub(super) fn drain(&mut self) -> Result<(), ClientError> {
        let Some(file) = self.file.take() else { return Ok(()) };
        let mut block = vec![0; BLOCK_BYTES];
        for offset in (0..self.size).step_by(BLOCK_BYTES) {
            let block = &mut block[..(self.size - offset).min(BLOCK_BYTES as u64) as usize];
            let read = file.read_exact_at(block, offset);
            read.map_err(ClientError::file("read a temporary file in TMPDIR"))?;
            (self.receive)(block)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use super::*;

    #[test]
    fn the_receiver_gets_nothing_until_the_end_or_until_the_file_fails() {
        let (named, received) = (tempfile::NamedTempFile::new().unwrap(), RefCell::new(Vec::new()));
        let mut spool = Spool::new(|bytes: &[u8]| {
            received.borrow_mut().extend_from_slice(bytes);
            Ok(())
        });
        assert!(spool.file.is_some());
        spool.file = Some(named.reopen().unwrap());
        let first = vec![1; BLOCK_BYTES + 1];
        spool.write(&first).unwrap();
        assert!(received.borrow().is_empty());
        // Now it is open only for reading.
        spool.file = Some(File::open(named.path()).unwrap());
        spool.write(&[2]).unwrap();
        spool.write(&[3]).unwrap();
        spool.drain().unwrap();
        assert!(*received.borrow() == [first, vec![2, 3]].concat());
    }
}
