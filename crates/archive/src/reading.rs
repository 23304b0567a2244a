//! Reads the bytes of one backup, which may be a file, a download or a piece of a continuous backup.

use std::io::{self, Read};

use likewise_backup::error::BackupError;
use likewise_backup::reader::{Content, Part, Reader};
use likewise_state::entry::Entry;
use likewise_state::value::Value;

use crate::error::ArchiveError;

/// The size of the buffer for files and answers, in bytes.
pub const BLOCK_BYTES: usize = 256 << 10;

/// Passes each part of a backup to `visit`. Only the end shows whether the backup is complete, so `visit` may have got
/// some parts of a backup for which this function fails.
pub fn for_each_part<E: From<ArchiveError>>(
    mut reader: Reader,
    name: &str,
    input: impl Read,
    mut visit: impl FnMut(Part) -> Result<(), E>,
) -> Result<(), E> {
    read_to_end(name, input, |bytes| {
        reader.push(bytes);
        while let Some(part) = reader.next_part().map_err(damaged(name))? {
            visit(part)?;
        }
        Ok::<_, E>(())
    })?;
    reader.finish().map_err(damaged(name))?;
    Ok(())
}

/// Like [`for_each_part`], for the entries of all blocks.
pub fn for_each_entry<E: From<ArchiveError>>(
    name: &str,
    input: impl Read,
    mut visit: impl FnMut(Entry<'_>, Value) -> Result<(), E>,
) -> Result<(), E> {
    for_each_part(Reader::default(), name, input, |part| match part.content {
        Content::Block(block) => block.entries().try_for_each(|(entry, value)| visit(entry, value)),
        Content::Header(_) | Content::Footer(_) => Ok(()),
    })
}

/// Passes the bytes of `input` to `take` as they arrive.
pub fn read_to_end<E: From<ArchiveError>>(
    name: &str,
    mut input: impl Read,
    mut take: impl FnMut(&[u8]) -> Result<(), E>,
) -> Result<(), E> {
    let mut buffer = vec![0; BLOCK_BYTES];
    loop {
        match input.read(&mut buffer) {
            Ok(0) => return Ok(()),
            Ok(bytes) => take(&buffer[..bytes])?,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(ArchiveError::file(format!("read {name}"))(error).into()),
        }
    }
}

/// Adds the name of a backup to an error in its format.
pub fn damaged(name: &str) -> impl FnOnce(BackupError) -> ArchiveError {
    move |error| ArchiveError::Damaged { file: name.to_owned(), error }
}
