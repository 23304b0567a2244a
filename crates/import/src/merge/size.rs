//! Refuses a file of pairs that is too large for the memory, or that never ends, before any row of it is parsed.

use std::io::Write;

use flate2::write::MultiGzDecoder;

use crate::fault::Fault;
use crate::source::ROW_BYTES_MAX;

/// The most lines of a file, unless the user allows more. A merge keeps all pairs in memory, about 400 bytes for each.
pub const LINES_MAX_DEFAULT: u64 = 5_000_000;

/// The bytes that a file may have for each line that it may have. Two long URLs fit.
const BYTES_PER_LINE: u64 = 200;

/// The longest line, in bytes. A pipe is measured before it is decoded, and UTF-16 can take twice the bytes of UTF-8.
const LINE_BYTES_MAX: usize = 2 * ROW_BYTES_MAX;

const REMEDY: &str =
    "check that this is the right file; if so, divide the file, or raise --lines-max";

/// The bytes of gzip that are unpacked at a time. They can give a thousand times as many bytes of text.
const PACKED_BYTES_MAX: usize = 1 << 10;

/// The size of a pipe so far, whose text may be compressed.
pub struct PipeSize {
    arrived: Size,
    unpacked: Size,
    /// `None` once the pipe has turned out not to be valid gzip.
    decoder: Option<MultiGzDecoder<Vec<u8>>>,
}

/// The size of the bytes so far.
pub(crate) struct Size {
    lines_max: u64,
    bytes: u64,
    line_feeds: u64,
    /// The bytes since the last line end.
    line_bytes: usize,
}

impl PipeSize {
    /// The size of a pipe that may have so many lines.
    #[must_use]
    pub fn new(lines_max: u64) -> Self {
        let decoder = Some(MultiGzDecoder::new(Vec::new()));
        Self { arrived: Size::new(lines_max), unpacked: Size::new(lines_max), decoder }
    }

    /// Adds the next block of the pipe.
    ///
    /// # Errors
    /// If the pipe or its text has become too large.
    pub fn add(&mut self, block: &[u8]) -> Result<(), Fault> {
        for packed in block.chunks(PACKED_BYTES_MAX) {
            let Some(decoder) = &mut self.decoder else { break };
            if decoder.write_all(packed).is_ok() {
                self.unpacked.add(decoder.get_ref())?;
                decoder.get_mut().clear();
            } else {
                self.decoder = None;
            }
        }
        match self.decoder {
            // In gzip, a line feed is a byte like any other.
            Some(_) => self.arrived.add_bytes(block.len()),
            None => self.arrived.add(block),
        }
    }
}

impl Size {
    pub(crate) const fn new(lines_max: u64) -> Self {
        Self { lines_max, bytes: 0, line_feeds: 0, line_bytes: 0 }
    }

    /// Adds the next block of a text, and fails if the text has become too large.
    pub(crate) fn add(&mut self, block: &[u8]) -> Result<(), Fault> {
        self.add_bytes(block.len())?;
        self.line_feeds += memchr::memchr_iter(b'\n', block).count() as u64;
        match memchr::memrchr2(b'\n', b'\r', block) {
            Some(line_end) => self.line_bytes = block.len() - line_end - 1,
            None => self.line_bytes += block.len(),
        }
        if self.line_feeds > self.lines_max {
            return Err(Fault(format!("it has more than {} lines; {REMEDY}", self.lines_max)));
        }
        if self.line_bytes > LINE_BYTES_MAX {
            return Err(Fault(format!(
                "line {} is longer than {LINE_BYTES_MAX} bytes; write each pair on a line of its own",
                self.line_feeds + 1
            )));
        }
        Ok(())
    }

    fn add_bytes(&mut self, bytes: usize) -> Result<(), Fault> {
        self.bytes += bytes as u64;
        // A user who lowers the limit of lines may still have long lines.
        let bytes_max = self.lines_max.max(LINES_MAX_DEFAULT).saturating_mul(BYTES_PER_LINE);
        if self.bytes > bytes_max {
            return Err(Fault(format!(
                "it has more than {bytes_max} bytes; {REMEDY}, which allows {BYTES_PER_LINE} bytes for each line"
            )));
        }
        Ok(())
    }
}
