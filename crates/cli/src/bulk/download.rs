//! Reads all entries of a cluster from a fresh backup, and notices if the node that sends the backup dies.
//!
//! A machine that loses its power closes no connection, so a plain read would wait forever. The HTTP client can only limit
//! the time for a whole body, and a large backup may take hours. So another thread reads, and this one limits each wait.

use std::io::{self, Cursor, Read};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use likewise_archive::error::ArchiveError;
use likewise_archive::reading::{self, BLOCK_BYTES};
use likewise_state::entry::Entry;
use likewise_state::value::Value;

use crate::client::Client;
use crate::error::ClientError;
use crate::transfer::progress;

/// How long a node may send no byte of its backup. Then the node counts as lost.
const SILENCE_MAX: Duration = Duration::from_secs(60);

/// The blocks that were read and not yet taken. When there are so many, the reading thread waits.
const WAITING_BLOCKS_MAX: usize = 4;

/// Passes each entry of the cluster to `visit`. `likewise check` does not count this download as a backup.
pub(crate) fn for_each_entry(
    client: &Client,
    visit: impl FnMut(Entry<'_>, Value) -> Result<(), ClientError>,
) -> Result<(), ClientError> {
    let mut download = Download::new(client.temporary_backup()?, SILENCE_MAX);
    let name = format!("from {}", client.url());
    match reading::for_each_entry(&name, progress(None).wrap_read(&mut download), visit) {
        Err(ClientError::Archive(ArchiveError::File { source, .. })) if download.has_broken_off => {
            Err(client.disconnected(source))
        }
        result => result,
    }
}

/// The body of a response. Reading fails if no byte arrives for too long.
struct Download {
    blocks: Receiver<io::Result<Vec<u8>>>,
    block: Cursor<Vec<u8>>,
    silence_max: Duration,
    /// Whether a read has failed.
    has_broken_off: bool,
}

impl Download {
    /// If the node stays silent, the reading thread waits until the process ends.
    fn new(mut body: impl Read + Send + 'static, silence_max: Duration) -> Self {
        let (sender, blocks) = mpsc::sync_channel(WAITING_BLOCKS_MAX);
        thread::spawn(move || {
            let mut buffer = vec![0; BLOCK_BYTES];
            loop {
                let block = match body.read(&mut buffer) {
                    Ok(0) => return,
                    Ok(bytes) => Ok(buffer[..bytes].to_vec()),
                    Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                    Err(error) => Err(error),
                };
                let is_last = block.is_err();
                if sender.send(block).is_err() || is_last {
                    return;
                }
            }
        });
        Self { blocks, block: Cursor::default(), silence_max, has_broken_off: false }
    }

    /// The next block, which is empty at the end of the body.
    fn next_block(&self) -> io::Result<Vec<u8>> {
        match self.blocks.recv_timeout(self.silence_max) {
            Ok(block) => block,
            Err(RecvTimeoutError::Disconnected) => Ok(Vec::new()),
            Err(RecvTimeoutError::Timeout) => {
                let problem = format!("the node has sent nothing for {:?}", self.silence_max);
                Err(io::Error::new(io::ErrorKind::TimedOut, problem))
            }
        }
    }
}

impl Read for Download {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.block.position() == self.block.get_ref().len() as u64 {
            let block = self.next_block();
            self.has_broken_off |= block.is_err();
            self.block = Cursor::new(block?);
        }
        self.block.read(buffer)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    #[test]
    fn a_whole_body_arrives_unchanged() {
        let body: Vec<u8> = (0..3 * BLOCK_BYTES).map(|place| (place % 251) as u8).collect();
        let mut download = Download::new(Cursor::new(body.clone()), Duration::from_secs(60));
        let mut arrived = Vec::new();
        download.read_to_end(&mut arrived).unwrap();
        assert!(arrived == body && !download.has_broken_off);
    }

    #[test]
    fn a_body_that_falls_silent_breaks_off() {
        let (body, mut node) = io::pipe().unwrap();
        node.write_all(b"the beginning").unwrap();
        let mut download = Download::new(body, Duration::from_millis(50));
        let error = download.read_to_end(&mut Vec::new()).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
        assert!(download.has_broken_off);
    }
}
