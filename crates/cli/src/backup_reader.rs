//! Reads the bytes of one backup, which may be a file, a download or a piece of a continuous backup.

use std::io::{self, Read};

use likewise_backup::error::BackupError;
use likewise_backup::reader::{Content, Part, Reader};
use likewise_state::entry::Entry;
use likewise_state::value::Value;

use crate::error::ClientError;
use crate::transfer::BLOCK_BYTES;

/// Passes each part of a backup to `visit`. Only the end shows whether the backup is complete, so `visit` may have got
/// some parts of a backup for which this function fails.
pub(crate) fn for_each_part(
    mut reader: Reader,
    name: &str,
    input: impl Read,
    mut visit: impl FnMut(Part) -> Result<(), ClientError>,
) -> Result<(), ClientError> {
    read_to_end(name, input, |bytes| {
        reader.push(bytes);
        while let Some(part) = reader.next_part().map_err(damaged(name))? {
            visit(part)?;
        }
        Ok(())
    })?;
    reader.finish().map(drop).map_err(damaged(name))
}

/// Like [`for_each_part`], for the entries of all blocks.
pub(crate) fn for_each_entry(
    name: &str,
    input: impl Read,
    mut visit: impl FnMut(Entry<'_>, Value) -> Result<(), ClientError>,
) -> Result<(), ClientError> {
    for_each_part(Reader::default(), name, input, |part| match part.content {
        Content::Block(block) => block.entries().try_for_each(|(entry, value)| visit(entry, value)),
        Content::Header(_) | Content::Footer(_) => Ok(()),
    })
}

/// Passes the bytes of `input` to `take` as they arrive.
pub(crate) fn read_to_end(
    name: &str,
    mut input: impl Read,
    mut take: impl FnMut(&[u8]) -> Result<(), ClientError>,
) -> Result<(), ClientError> {
    let mut buffer = vec![0; BLOCK_BYTES];
    loop {
        match input.read(&mut buffer) {
            Ok(0) => return Ok(()),
            Ok(bytes) => take(&buffer[..bytes])?,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(ClientError::file(format!("read {name}"))(error)),
        }
    }
}

/// Adds the name of a backup to an error in its format.
pub(crate) fn damaged(name: &str) -> impl FnOnce(BackupError) -> ClientError {
    move |error| ClientError::Damaged { file: name.to_owned(), error }
}
