//! Opens a file as UTF-8 text, as often as needed, whatever its compression, encoding and line ends.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Cursor, Read, Seek};

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};
use encoding_rs_io::DecodeReaderBytesBuilder;
use flate2::read::MultiGzDecoder;
use indicatif::ProgressBar;

use crate::fault::Fault;
use crate::source::foreign::foreign_file;

pub(crate) mod foreign;

/// The longest row, in bytes, with all columns. It bounds the memory for a file in which a quote is never closed.
pub(crate) const ROW_BYTES_MAX: usize = 4 << 20;

/// The beginning of a text from which its form is judged, in bytes.
const HEAD_BYTES: usize = 64 << 10;

/// The size of the buffer of a pass, in bytes.
const BUFFER_BYTES: usize = 256 << 10;

/// The byte that marks the end of a text file on Windows.
const CTRL_Z: u8 = 0x1a;

/// Where a text comes from.
pub struct Source {
    /// The name of the file, for messages.
    pub name: String,
    /// The size of the file when it was opened. Bytes that are appended later are never read, because their likes would
    /// be written unchecked.
    pub(crate) bytes: u64,
    /// Shows how much of the present pass is done.
    pub bar: ProgressBar,
    encoding: Option<&'static Encoding>,
    open: Box<dyn Fn() -> io::Result<Box<dyn Read>>>,
}

/// One pass over a text.
pub(crate) struct Text {
    pub(crate) head: Vec<u8>,
    pub(crate) encoding: &'static Encoding,
    pub(crate) is_compressed: bool,
    pub(crate) input: BufReader<Box<dyn Read>>,
    /// The number of the last line that was read.
    pub(crate) number: u64,
    line: Vec<u8>,
}

/// A line of a text.
pub(crate) enum Line<'a> {
    /// With its line end, which only the last line can lack.
    Whole(&'a str),
    /// It has more than [`ROW_BYTES_MAX`] bytes, and was skipped.
    TooLong,
}

impl Source {
    /// The text in a file that can be read several times, which a pipe can't. `progress` makes the bar for its size.
    ///
    /// # Errors
    /// If the size of the file can't be read.
    pub fn of_file(
        name: String,
        mut file: File,
        encoding: Option<&'static Encoding>,
        progress: fn(u64) -> ProgressBar,
    ) -> io::Result<Self> {
        file.rewind()?;
        let bytes = file.metadata()?.len();
        let open = move || -> io::Result<Box<dyn Read>> {
            let mut file = file.try_clone()?;
            file.rewind()?;
            Ok(Box::new(file.take(bytes)))
        };
        Ok(Self { name, bytes, bar: progress(bytes), encoding, open: Box::new(open) })
    }

    /// A text in memory.
    #[must_use]
    pub fn of_bytes(bytes: &[u8], encoding: Option<&'static Encoding>) -> Self {
        let kept = std::sync::Arc::<[u8]>::from(bytes);
        let open = move || -> io::Result<Box<dyn Read>> { Ok(Box::new(Cursor::new(kept.clone()))) };
        let (name, bar) = ("the text".to_owned(), ProgressBar::hidden());
        Self { name, bytes: bytes.len() as u64, bar, encoding, open: Box::new(open) }
    }

    /// Begins a pass. It ends any earlier one, because all passes share one position in the file.
    pub(crate) fn text(&self) -> Result<Text, Fault> {
        self.bar.reset();
        let (mut head, mut file) = peek(Box::new(self.bar.wrap_read((self.open)()?)))?;
        let is_compressed = head.starts_with(b"\x1f\x8b");
        if is_compressed {
            (head, file) = peek(Box::new(MultiGzDecoder::new(file)))?;
        }
        if let Some(problem) = foreign_file(&head) {
            return Err(problem.into());
        }
        let marked = Encoding::for_bom(&head).map(|(encoding, _)| encoding);
        let encoding = marked.or(self.encoding).or_else(|| utf_16_without_mark(&head));
        let encoding = encoding.unwrap_or(UTF_8);
        let mut decoder = DecodeReaderBytesBuilder::new();
        // A decoder for UTF-8 would replace invalid bytes.
        decoder.encoding(Some(encoding).filter(|&encoding| encoding != UTF_8));
        decoder.bom_override(true).strip_bom(true).utf8_passthru(true);
        let (mut head, mut text) = peek(Box::new(decoder.build(file)))?;
        // Old Macs end their lines with only a carriage return.
        if !head.contains(&b'\n') && head.contains(&b'\r') {
            (head, text) = peek(Box::new(LineFeeds(text)))?;
        }
        let input = BufReader::with_capacity(BUFFER_BYTES, text);
        Ok(Text { head, encoding, is_compressed, input, number: 0, line: Vec::new() })
    }
}

impl Drop for Source {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}

impl Text {
    /// The next line, unless the text has ended.
    pub(crate) fn line(&mut self) -> Result<Option<Line<'_>>, Fault> {
        self.read_line()?;
        if self.line.is_empty() {
            return Ok(None);
        }
        self.number += 1;
        // On Windows, `copy` ends the files that it has joined with Ctrl-Z. The joined parts can have that byte too.
        while self.line.pop_if(|byte| *byte == CTRL_Z).is_some() {}
        if self.line.first() == Some(&CTRL_Z) {
            self.line.remove(0);
        }
        if self.line.len() == ROW_BYTES_MAX && self.line.last() != Some(&b'\n') {
            self.input.skip_until(b'\n')?;
            return Ok(Some(Line::TooLong));
        }
        self.checked(&self.line, "line", self.number).map(|line| Some(Line::Whole(line)))
    }

    /// Reads up to the next line feed, but at most [`ROW_BYTES_MAX`]. `read_until` searches more slowly than `memchr`.
    fn read_line(&mut self) -> io::Result<()> {
        self.line.clear();
        loop {
            let block = self.input.fill_buf()?;
            let block = &block[..block.len().min(ROW_BYTES_MAX - self.line.len())];
            let end = memchr::memchr(b'\n', block);
            let bytes = end.map_or(block.len(), |end| end + 1);
            self.line.extend_from_slice(&block[..bytes]);
            self.input.consume(bytes);
            if end.is_some() || bytes == 0 {
                return Ok(());
            }
        }
    }

    /// A part of the text as a string. One part in another encoding casts doubt on all others.
    pub(crate) fn checked<'a>(
        &self,
        bytes: &'a [u8],
        unit: &str,
        number: u64,
    ) -> Result<&'a str, Fault> {
        let before = match str::from_utf8(bytes) {
            Ok(text) if self.encoding == UTF_8 => return Ok(text),
            // The decoder has put this character in place of invalid bytes.
            Ok(text) => match text.find(char::REPLACEMENT_CHARACTER) {
                Some(at) => at,
                None => return Ok(text),
            },
            Err(error) => error.valid_up_to(),
        };
        let near = &bytes[before.saturating_sub(20)..bytes.len().min(before + 20)];
        Err(Fault(format!(
            "{unit} {number} is not {}, near {:?}; name the encoding of the file, as in --encoding windows-1252",
            self.encoding.name(),
            String::from_utf8_lossy(near).trim_end()
        )))
    }
}

/// Reads the beginning, and returns it with a reader of everything.
fn peek(mut file: Box<dyn Read>) -> io::Result<(Vec<u8>, Box<dyn Read>)> {
    let mut head = Vec::new();
    file.by_ref().take(HEAD_BYTES as u64).read_to_end(&mut head)?;
    let whole = Cursor::new(head.clone()).chain(file);
    Ok((head, Box::new(whole)))
}

/// Recognizes UTF-16 without a byte-order mark by the zeros in its first characters, which are ASCII in all formats.
fn utf_16_without_mark(head: &[u8]) -> Option<&'static Encoding> {
    match head {
        [first, 0, second, 0, ..] if *first != 0 && *second != 0 => Some(UTF_16LE),
        [0, first, 0, second, ..] if *first != 0 && *second != 0 => Some(UTF_16BE),
        _ => None,
    }
}

/// Replaces carriage returns, the line ends of old Macs.
struct LineFeeds<R>(R);

impl<R: Read> Read for LineFeeds<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let bytes = self.0.read(buffer)?;
        buffer[..bytes].iter_mut().filter(|byte| **byte == b'\r').for_each(|byte| *byte = b'\n');
        Ok(bytes)
    }
}
