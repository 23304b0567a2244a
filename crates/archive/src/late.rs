//! The folder `late`: the last changes of a node whose lock another process has taken.
//!
//! Such a node must not add to a series, because the new owner would never read that piece. So the node leaves a file in the
//! format of a single backup. The owner merges the file and deletes it, and each restore until then merges the file too.
//!
//! ```text
//! late/20260301T081500.123Z_9f2c41e07be05d90_c41e07be9f2c5d90.backup
//!      time                 history          id of the content
//! ```

use std::fmt;

use jiff::Timestamp;
use likewise_backup::reader::{Content, Reader};
use likewise_backup::writer::Writer;
use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::value::Value;

use crate::error::{ArchiveError, SourceFailure};
use crate::piece::{PIECE_BYTES, compact, id_of, millisecond};
use crate::reading::for_each_part;
use crate::source::{Page, START};
use crate::target::{Fetched, Target};

/// The name of the folder.
pub const FOLDER: &str = "late";

/// What the name of a late file says.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LateName {
    /// The file has no later change.
    pub time: Timestamp,
    /// The id of the [cluster](crate::catalog::Cluster) whose changes these are.
    pub history: u64,
    id: u64,
}

/// A late file that was fetched.
pub struct LateFile {
    /// Its name.
    pub name: LateName,
    address: String,
    /// The content, or why the store does not give it.
    bytes: Result<Vec<u8>, String>,
}

impl LateName {
    /// The late files of a target, the oldest first.
    pub fn all(target: &Target) -> Result<Vec<Self>, ArchiveError> {
        let listed = target.list(FOLDER)?;
        let mut names = Vec::from_iter(listed.iter().filter_map(|name| Self::parse(name)));
        names.sort_unstable();
        Ok(names)
    }

    fn parse(text: &str) -> Option<Self> {
        let mut fields = text.strip_suffix(".backup")?.split('_');
        let name = Self {
            time: fields.next()?.parse().ok()?,
            history: u64::from_str_radix(fields.next()?, 16).ok()?,
            id: u64::from_str_radix(fields.next()?, 16).ok()?,
        };
        (name.to_string() == text).then_some(name)
    }

    /// `None` if the owner has deleted the file since it was listed.
    pub fn read(self, target: &Target) -> Result<Option<LateFile>, ArchiveError> {
        let address = format!("{target}/{FOLDER}/{self}");
        let bytes = match target.read_piece(FOLDER, &self.to_string()) {
            Ok(Fetched::Bytes(bytes)) => Ok(bytes),
            Ok(Fetched::Missing) => return Ok(None),
            Ok(Fetched::Unreadable(cause)) => Err(cause),
            Err(error) if error.is_denial() => Err(error.to_string()),
            Err(error) => return Err(error),
        };
        Ok(Some(LateFile { name: self, address, bytes }))
    }

    /// Deletes the file.
    pub fn delete(self, target: &Target) -> Result<(), ArchiveError> {
        target.delete(FOLDER, &[self.to_string()])
    }
}

impl fmt::Display for LateName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}_{:016x}_{:016x}.backup", compact(self.time), self.history, self.id)
    }
}

impl LateFile {
    /// Passes each block to `visit`. Of a damaged file, `visit` gets the blocks before the damage, which the result describes.
    pub fn for_each_block<E>(
        &self,
        mut visit: impl FnMut(&Delta) -> Result<(), E>,
    ) -> Result<Option<String>, E> {
        let bytes = match &self.bytes {
            Ok(bytes) => bytes,
            Err(cause) => {
                return Ok(Some(format!("the file {} is unreadable: {cause}", self.address)));
            }
        };
        let mut visited = Ok(());
        let read = for_each_part(Reader::default(), &self.address, &bytes[..], |part| {
            if let (Content::Block(block), Ok(())) = (&part.content, &visited) {
                visited = visit(block);
            }
            Ok::<_, ArchiveError>(())
        });
        visited?;
        Ok(read.err().map(|_| format!("the file {} is damaged", self.address)))
    }

    /// Like [`Self::for_each_block`], for the entries of those blocks.
    pub fn for_each_entry<E>(
        &self,
        mut visit: impl FnMut(Entry<'_>, Value) -> Result<(), E>,
    ) -> Result<Option<String>, E> {
        self.for_each_block(|block| {
            block.entries().try_for_each(|(entry, value)| visit(entry, value))
        })
    }
}

/// Saves the changes after a cursor, in one file unless they exceed a piece. The cursor follows what is stored, so the call can
/// be repeated after a failure.
pub fn save(
    target: &Target,
    history: u64,
    cursor: &mut String,
    read_page: impl Fn(&str) -> Result<Page, ArchiveError>,
) -> Result<(), ArchiveError> {
    loop {
        let mut page = match read_page(cursor) {
            Err(ArchiveError::Source(_, SourceFailure::Invalid)) => read_page(START)?,
            page => page?,
        };
        let (mut writer, mut bytes) = Writer::begin(&page.header);
        let mut has_entries = false;
        loop {
            for block in &page.blocks {
                has_entries |= !block.is_empty();
                writer.push_all(block).for_each(|full| bytes.extend(full));
            }
            if !page.end.has_more || bytes.len() >= PIECE_BYTES {
                break;
            }
            page = read_page(&page.end.cursor)?;
        }
        if has_entries {
            let now = Timestamp::now().as_millisecond();
            bytes.extend(writer.finish(now.unsigned_abs()));
            let name = LateName { time: millisecond(now + 1), history, id: id_of(&bytes) };
            target.write(FOLDER, &name.to_string(), bytes)?;
        }
        cursor.clone_from(&page.end.cursor);
        if !page.end.has_more {
            return Ok(());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_have_the_documented_form() {
        let text = "20260301T081500.120Z_9f2c41e07be05d90_000000000000000a.backup";
        let time = "2026-03-01T08:15:00.12Z".parse().unwrap();
        let name = LateName { time, history: 0x9f2c_41e0_7be0_5d90, id: 10 };
        assert_eq!(LateName::parse(text), Some(name));
        for other in ["", "notes.backup", &format!("{text}.partial")] {
            assert_eq!(LateName::parse(other), None, "{other}");
        }
    }
}
