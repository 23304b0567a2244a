//! Reads the entries of a backup from untrusted bytes, which may arrive in chunks of any size.

use likewise_state::codec;
use likewise_state::delta::Delta;

use crate::deflate::decompress;
use crate::error::{BackupError, Cause};
use crate::format::{
    BLOCK_ENTRIES_MAX, BLOCK_PLAIN_BYTES_MAX, FRAME_HEAD_BYTES, Footer, FrameKind, Header, MAGIC,
    PREAMBLE_BYTES, STORED_BYTES_MAX, VERSION, checksum,
};
use crate::origin::Origin;
use crate::sha256::Sha256;

/// An incremental reader: [`Self::push`] each chunk, then call [`Self::next_part`] until that returns `None`. Call
/// [`Self::finish`] at the end. The reader holds one frame and the last chunk in memory.
#[derive(Default)]
pub struct Reader {
    bytes: Vec<u8>,
    /// How many of `bytes` were returned in parts.
    consumed: usize,
    /// The position of `bytes[0]` in the backup.
    offset: u64,
    stage: Stage,
    hash: Sha256,
    totals: Footer,
    skips_entries: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Stage {
    /// Before the header.
    #[default]
    Start,
    Blocks,
    End,
}

/// A part of a backup.
#[derive(Debug, PartialEq, Eq)]
pub struct Part {
    /// Its bytes in the file. For the first part, these include the preamble.
    pub bytes: Vec<u8>,
    /// The decoded content.
    pub content: Content,
}

/// The content of a part.
#[derive(Debug, PartialEq, Eq)]
pub enum Content {
    /// Where and when the backup was started.
    Header(Header),
    /// Some entries.
    Block(Delta),
    /// The totals, which match the blocks.
    Footer(Footer),
}

impl Part {
    /// The cursor of the change feed, if this is the footer of a piece of a continuous backup.
    #[must_use]
    pub fn cursor(&self) -> Option<&str> {
        self.after_cursor().map(|(cursor, _)| cursor)
    }

    /// The origin, if this is the footer of a piece that has one.
    #[must_use]
    pub fn origin(&self) -> Option<Origin> {
        Origin::decode(&mut self.after_cursor()?.1).ok()
    }

    /// Whether this is the footer of a piece whose last page the node has marked as possibly old.
    #[must_use]
    pub fn is_marked(&self) -> bool {
        let Some((_, mut reader)) = self.after_cursor() else { return false };
        Origin::decode(&mut reader).is_ok() && reader.varint() == Ok(1)
    }

    fn after_cursor(&self) -> Option<(&str, codec::Reader<'_>)> {
        let Content::Footer(footer) = &self.content else { return None };
        let appended = self.bytes.get(FRAME_HEAD_BYTES + footer.encode().len()..)?;
        let mut reader = codec::Reader::new(appended);
        let len = reader.varint().ok()?;
        Some((std::str::from_utf8(reader.bytes(len).ok()?).ok()?, reader))
    }
}

impl Reader {
    /// A reader for a backup that was checked before, and whose bytes are only passed on.
    ///
    /// This reader returns empty blocks, which saves decompressing and decoding. The reader still compares all checksums,
    /// and so notices if the backup has changed.
    #[must_use]
    pub fn without_entries() -> Self {
        Self { skips_entries: true, ..Self::default() }
    }

    /// Adds the next chunk.
    pub fn push(&mut self, bytes: &[u8]) {
        self.bytes.drain(..self.consumed);
        self.offset += self.consumed as u64;
        self.consumed = 0;
        self.bytes.extend_from_slice(bytes);
    }

    /// Returns the next complete part. Don't continue after an error.
    ///
    /// # Errors
    /// The first error and its position.
    pub fn next_part(&mut self) -> Result<Option<Part>, BackupError> {
        if self.stage == Stage::End {
            return if self.rest().is_empty() {
                Ok(None)
            } else {
                Err(self.error(Cause::Trailing))
            };
        }
        let before = if self.stage == Stage::Start { PREAMBLE_BYTES } else { 0 };
        if before > 0 && !self.check_preamble()? {
            return Ok(None);
        }
        let Some((kind, plain, stored)) = self.frame_head(before)? else { return Ok(None) };
        let end = before + FRAME_HEAD_BYTES + stored as usize;
        if self.rest().len() < end {
            return Ok(None);
        }
        let bytes = self.rest()[..end].to_vec();
        let (head, payload) = bytes[before..].split_at(FRAME_HEAD_BYTES);
        if head[9..] != checksum(&head[..9], payload).to_le_bytes() {
            return Err(self.error(Cause::Checksum(kind)));
        }
        let content = self.content(kind, plain, payload)?;
        // The checksum of a frame finds damage within the frame. Only the hash of the whole backup shows that intact
        // frames were reordered or replaced.
        if kind != FrameKind::Footer {
            self.hash.update(&bytes);
        }
        self.consumed += end;
        Ok(Some(Part { bytes, content }))
    }

    /// Ends the backup, and returns its totals.
    ///
    /// # Errors
    /// If the backup is incomplete.
    pub fn finish(&self) -> Result<Footer, BackupError> {
        self.pause()?;
        match self.stage {
            Stage::End => Ok(self.totals.clone()),
            Stage::Start => Err(self.error(Cause::Truncated("header"))),
            Stage::Blocks => Err(self.error(Cause::NoFooter)),
        }
    }

    /// Ends a sequence of blocks, with or without a footer. The requests of a restore have none.
    ///
    /// # Errors
    /// If the last block is incomplete.
    pub fn pause(&self) -> Result<(), BackupError> {
        let what = match self.stage {
            Stage::Start => "header",
            Stage::Blocks if self.rest().is_empty() => return Ok(()),
            Stage::Blocks => FrameKind::of(self.rest()[0]).map_or("block", FrameKind::name),
            Stage::End => return Ok(()),
        };
        Err(self.error(Cause::Truncated(what)))
    }

    fn rest(&self) -> &[u8] {
        &self.bytes[self.consumed..]
    }

    fn error(&self, cause: Cause) -> BackupError {
        BackupError { offset: self.offset + self.consumed as u64, cause }
    }

    /// Checks the preamble; `false` if it is incomplete. Any wrong byte is an error at once.
    fn check_preamble(&self) -> Result<bool, BackupError> {
        let rest = self.rest();
        let shown = rest.len().min(MAGIC.len());
        if rest[..shown] != MAGIC[..shown] {
            return Err(self.error(Cause::BadMagic));
        }
        let Some(version) = rest.get(MAGIC.len()..PREAMBLE_BYTES) else { return Ok(false) };
        match number(version) {
            1..=VERSION => Ok(true),
            other => Err(self.error(Cause::Version(other))),
        }
    }

    /// Parses the kind and lengths of the frame at offset `before`; `None` if its head is incomplete.
    fn frame_head(&self, before: usize) -> Result<Option<(FrameKind, u32, u32)>, BackupError> {
        let Some(head) = self.rest().get(before..before + FRAME_HEAD_BYTES) else {
            return Ok(None);
        };
        let kind = FrameKind::of(head[0]).ok_or_else(|| self.error(Cause::UnknownKind(head[0])))?;
        let is_expected = match self.stage {
            Stage::Start => kind == FrameKind::Header,
            Stage::Blocks => kind != FrameKind::Header,
            Stage::End => false,
        };
        if !is_expected {
            return Err(self.error(Cause::Unexpected(kind)));
        }
        let (plain, stored) = (number(&head[1..5]), number(&head[5..9]));
        // The limits are checked before the payload is awaited. Otherwise a damaged length could make the reader
        // collect gigabytes.
        for (bytes, bytes_max) in [(plain, BLOCK_PLAIN_BYTES_MAX), (stored, STORED_BYTES_MAX)] {
            if bytes as usize > bytes_max {
                return Err(self.error(Cause::TooLong { kind, bytes, bytes_max }));
            }
        }
        Ok(Some((kind, plain, stored)))
    }

    fn content(
        &mut self,
        kind: FrameKind,
        plain: u32,
        payload: &[u8],
    ) -> Result<Content, BackupError> {
        let invalid = |error| self.error(Cause::Content(kind, error));
        match kind {
            FrameKind::Header => {
                let header = Header::decode(payload).map_err(invalid)?;
                self.stage = Stage::Blocks;
                Ok(Content::Header(header))
            }
            FrameKind::Block if self.skips_entries => Ok(Content::Block(Delta::default())),
            FrameKind::Block => {
                let unpacked = decompress(payload, plain as usize)
                    .ok_or_else(|| self.error(Cause::Unpacked { plain }))?;
                let mut likes = 0;
                let delta = Delta::decode_stored_with(unpacked, |length| {
                    likes += u64::from(length.liked())
                })
                .map_err(invalid)?;
                if delta.len() > BLOCK_ENTRIES_MAX {
                    return Err(self.error(Cause::TooManyEntries(delta.len())));
                }
                self.totals.blocks += 1;
                self.totals.entries += delta.len() as u64;
                self.totals.likes += likes;
                Ok(Content::Block(delta))
            }
            FrameKind::Footer => {
                let footer = Footer::decode(payload).map_err(invalid)?;
                self.compare(&footer)?;
                self.totals.clone_from(&footer);
                self.stage = Stage::End;
                Ok(Content::Footer(footer))
            }
        }
    }

    /// Compares the footer with the blocks.
    fn compare(&self, footer: &Footer) -> Result<(), BackupError> {
        let totals = &self.totals;
        for (what, found, declared) in [
            ("blocks", totals.blocks, footer.blocks),
            ("entries", totals.entries, footer.entries),
            ("likes", totals.likes, footer.likes),
        ] {
            if found != declared && !self.skips_entries {
                return Err(self.error(Cause::Count { what, found, declared }));
            }
        }
        if self.hash.sum() == footer.sum { Ok(()) } else { Err(self.error(Cause::Sum)) }
    }
}

/// Decodes a little-endian number of four bytes.
fn number(bytes: &[u8]) -> u32 {
    bytes.iter().rev().fold(0, |number, &byte| number << 8 | u32::from(byte))
}
