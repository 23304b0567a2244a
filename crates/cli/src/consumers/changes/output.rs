//! Standard output, for lines that must have arrived before their cursor is saved.

use std::fs::{File, FileType};
use std::io::{self, Write};
use std::os::fd::AsFd;
use std::os::unix::fs::{FileTypeExt, MetadataExt};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::{ioctl_fionread, retry_on_intr};

use crate::output::safe_for;

/// How often to look whether a pipe is empty. The system has no event for that.
const PIPE_INTERVAL: Timespec = Timespec { tv_sec: 0, tv_nsec: 2_000_000 };

/// The largest write to a pipe that the system does at once. POSIX guarantees 512 bytes, and macOS gives no more.
const PIPE_BUF: usize = if cfg!(target_os = "linux") { 4096 } else { 512 };

/// Whether `FIONREAD` tells the writer of a pipe how many bytes the reader has left. On macOS, the answer is always 0.
const PIPE_REPORTS_UNREAD_BYTES: bool = cfg!(target_os = "linux");

/// Standard output, without a buffer.
pub(super) struct Output {
    file: File,
    kind: FileType,
}

impl Output {
    pub(super) fn open() -> io::Result<Self> {
        let file = File::from(io::stdout().as_fd().try_clone_to_owned()?);
        Ok(Self { kind: file.metadata()?.file_type(), file })
    }

    /// Whether the output is `/dev/null`. That is also what Rust opens in place of an output that was closed.
    pub(super) fn is_discarded(&self) -> bool {
        let devices = self.file.metadata().ok().zip(std::fs::metadata("/dev/null").ok());
        self.kind.is_char_device() && devices.is_some_and(|(own, null)| own.rdev() == null.rdev())
    }

    /// Whether the output is a socket. Unlike a pipe, a socket does not tell `FIONREAD` what its reader has left.
    pub(super) fn is_socket(&self) -> bool {
        self.kind.is_socket()
    }

    /// Writes lines, and waits until a file has them on disk. On Linux, it also waits until the reader of a pipe has taken
    /// the lines. Returns `false` if the reader has stopped before that.
    pub(super) fn deliver(&mut self, lines: &str) -> io::Result<bool> {
        match self.write(lines) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(false),
            Err(error) => Err(error),
            Ok(()) if self.kind.is_fifo() && PIPE_REPORTS_UNREAD_BYTES => self.wait_until_read(),
            Ok(()) if self.kind.is_file() => self.file.sync_data().map(|()| true),
            Ok(()) => Ok(true),
        }
    }

    /// A pipe takes a small write whole or not at all, so a signal leaves no half line for the next run to continue.
    fn write(&mut self, mut lines: &str) -> io::Result<()> {
        while self.kind.is_fifo() && lines.len() > PIPE_BUF {
            let end = lines.as_bytes()[..PIPE_BUF].iter().rposition(|&byte| byte == b'\n');
            let (first, rest) =
                lines.split_at(end.or_else(|| lines.find('\n')).map_or(lines.len(), |end| end + 1));
            self.file.write_all(first.as_bytes())?;
            lines = rest;
        }
        self.file.write_all(&safe_for(&self.file, lines.as_bytes()))
    }

    /// A write to a pipe succeeds as long as the pipe has room, even if the reader then ends without reading.
    fn wait_until_read(&self) -> io::Result<bool> {
        let mut is_closed = false;
        while ioctl_fionread(&self.file)? > 0 {
            if is_closed {
                return Ok(false);
            }
            // Without any flag, only the end of the reader is an event.
            let mut pipe = [PollFd::new(&self.file, PollFlags::empty())];
            is_closed = retry_on_intr(|| poll(&mut pipe, Some(&PIPE_INTERVAL)))? > 0;
        }
        Ok(true)
    }
}
