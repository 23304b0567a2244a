//! Checks that one backup is complete and undamaged, and summarizes the backup.

use std::io::Read;

use likewise_archive::anonymous::{Anonymous, REMINDER};
use likewise_archive::error::ArchiveError;
use likewise_archive::reading::{damaged, read_to_end};
use likewise_backup::error::BackupError;
use likewise_backup::format::{Footer, Header};
use likewise_backup::reader::{Content, Reader};
use serde_json::json;

use crate::output::note;

/// Checks a backup while its bytes arrive, using little memory.
#[derive(Default)]
pub(crate) struct Checker {
    reader: Reader,
    header: Header,
    pub(crate) anonymous: Anonymous,
}

/// What a complete backup says about itself.
pub(crate) struct Summary {
    header: Header,
    pub(crate) footer: Footer,
}

impl Checker {
    /// Checks the next bytes. Don't continue after an error.
    pub(crate) fn push(&mut self, bytes: &[u8]) -> Result<(), BackupError> {
        self.reader.push(bytes);
        while let Some(part) = self.reader.next_part()? {
            match part.content {
                Content::Header(header) => self.header = header,
                Content::Block(block) => self.anonymous.look_into(&block),
                Content::Footer(_) => {}
            }
        }
        Ok(())
    }

    /// Fails unless the bytes so far are a complete backup.
    pub(crate) fn finish(&self) -> Result<Summary, BackupError> {
        Ok(Summary { header: self.header.clone(), footer: self.reader.finish()? })
    }
}

impl Summary {
    pub(crate) fn json(&self) -> serde_json::Value {
        let Self { header, footer } = self;
        json!({
            "cluster": header.cluster, "node": header.node,
            "begun": moment(header.begun), "ended": moment(footer.ended),
            "blocks": footer.blocks, "entries": footer.entries, "likes": footer.likes,
        })
    }

    pub(crate) fn sentence(&self) -> String {
        let Self { header, footer } = self;
        let likes = footer.likes;
        let others = footer.entries.saturating_sub(footer.likes);
        format!(
            "{likes} likes and {others} unlikes from node {} of cluster {}, started {}, finished {}",
            // The file is untrusted, and terminals interpret control characters.
            header.node.escape_debug(),
            header.cluster.escape_debug(),
            moment(header.begun),
            moment(footer.ended)
        )
    }
}

/// Checks a whole backup, which errors call `name`. Tells the user if a restore would also need a secret.
pub(crate) fn check(name: &str, input: impl Read) -> Result<Summary, ArchiveError> {
    let mut checker = Checker::default();
    read_to_end(name, input, |bytes| checker.push(bytes).map_err(damaged(name)))?;
    let summary = checker.finish().map_err(damaged(name))?;
    remind(checker.anonymous);
    Ok(summary)
}

/// Tells the user if a restore would also need the secret of the anonymous visitors.
pub(crate) fn remind(Anonymous(has_visitors): Anonymous) {
    if has_visitors {
        note(REMINDER);
    }
}

/// Formats milliseconds since 1970 as a date. The maximum is the end of the year 9999.
fn moment(millis: u64) -> String {
    let time = std::time::Duration::from_millis(millis.min(253_402_300_799_000));
    humantime::format_rfc3339_millis(std::time::UNIX_EPOCH + time).to_string()
}
