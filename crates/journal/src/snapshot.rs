//! Snapshots: the whole state in one file, written while the node serves requests.
//!
//! ```text
//! header      64 bytes; first = number of the first segment that is still needed, second = of the first record
//! chunk*      u32 length (never 0), u32 CRC32C of snapshot number, index, length and chunk, then the chunk
//! footer      u32 zero, u32 CRC32C of the next 16 bytes, u64 number of chunks, u64 bytes of all chunks
//! ```
//!
//! The footer comes last, so a truncated file is always detected.
//!
//! The chunks are the parts of an [image](likewise_state::image). [`older`] reads the versions without one.

use std::num::NonZeroUsize;

use likewise_state::codec::{DecodeError, Format};
use likewise_state::image::{self, ImageLoader, ImageWriter};
use likewise_state::mistake;
use likewise_state::state::State;
use likewise_state::table_key::TableKey;

use crate::blocks::{self, Rest};
use crate::disk::{Disk, DiskFile};
use crate::error::{Corruption, JournalError};
use crate::header::{Begun, FileKind, HEADER_BYTES, Header, number_in, u32_at, u64_at};
use crate::limits::{BLOCK_BYTES, CHUNK_BYTES_MAX, READ_AHEAD_BYTES};
use crate::parallel;
use crate::store::{self, StoreId};

mod older;

const SNAPSHOT: FileKind = FileKind {
    magic: *b"LIKESNAP",
    version: 5,
    remedy: "a node starts without its newest snapshot if the older files are complete; \
             if it does not, move this folder away and keep it, because it may have the only copy of some likes; \
             then start with an empty data folder and let the peers fill it; without peers, first make a backup of \
             this folder with `likewise data salvage FOLDER FILE`, and run `likewise restore FILE` afterwards",
};

/// The first version with an image.
pub(crate) const IMAGE_VERSION: u32 = 3;

/// The format of the lengths in an image. Version 4 added generations, and version 5 has other parts, which name themselves.
pub(crate) const fn image_format(version: u32) -> Format {
    if version < 4 { Format::V2 } else { Format::V3 }
}

pub(crate) const CHUNK_HEADER_BYTES: usize = 8;
pub(crate) const FOOTER_BYTES: usize = 24;

pub(crate) fn name(number: u64) -> String {
    format!("snapshot-{number:010}.snap")
}

pub(crate) fn number(name: &str) -> Option<u64> {
    number_in(name, "snapshot-", ".snap")
}

/// The name of a damaged snapshot that recovery has set aside.
pub(crate) fn damaged_name(number: u64) -> String {
    format!("snapshot-{number:010}.damaged")
}

/// The number of a snapshot, also of one that was set aside.
pub(crate) fn number_of_any(name: &str) -> Option<u64> {
    number(name).or_else(|| number_in(name, "snapshot-", ".damaged"))
}

/// A complete snapshot on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Snapshot {
    pub(crate) number: u64,
    pub(crate) first_segment: u64,
    pub(crate) first_sequence: u64,
    pub(crate) bytes: u64,
}

/// A snapshot that is complete and synced, but still has its temporary name.
#[derive(Clone, Copy, Debug)]
#[must_use = "pass it to `Journal::snapshot_written`"]
pub struct Draft {
    snapshot: Snapshot,
    pub(crate) journal_bytes: u64,
}

impl Draft {
    /// The size of the file in bytes.
    #[must_use]
    pub const fn bytes(&self) -> u64 {
        self.snapshot.bytes
    }

    pub(crate) fn publish<D: Disk>(self, disk: &D) -> Result<Snapshot, JournalError> {
        let number = self.snapshot.number;
        let name = name(number);
        let renamed = disk.rename(&temporary(number), &name).and_then(|()| disk.sync_folder());
        renamed.map(|()| self.snapshot).map_err(|error| JournalError::failed("write", &name, error))
    }

    pub(crate) fn discard<D: Disk>(self, disk: &D) {
        remove(disk, self.snapshot.number);
    }
}

fn temporary(number: u64) -> String {
    format!("{}.tmp", name(number))
}

/// Removes a snapshot that has failed. If this fails too, the next start removes the files.
fn remove<D: Disk>(disk: &D, number: u64) {
    let _ = disk.remove(&temporary(number));
    let _ = disk.remove(&name(number));
}

/// Writes a snapshot. The job doesn't use the journal, and can run on any thread.
#[derive(Debug)]
#[must_use]
pub struct SnapshotJob<D> {
    pub(crate) disk: D,
    pub(crate) store: StoreId,
    pub(crate) number: u64,
    pub(crate) first_segment: u64,
    pub(crate) first_sequence: u64,
    pub(crate) journal_bytes: u64,
}

impl<D: Disk> SnapshotJob<D> {
    /// The number of the snapshot.
    #[must_use]
    pub const fn number(&self) -> u64 {
        self.number
    }

    /// The bytes of the journal that the snapshot covers, for `Journal::snapshot_failed`.
    #[must_use]
    pub const fn journal_bytes(&self) -> u64 {
        self.journal_bytes
    }

    /// Writes the state, which can change meanwhile. O(state). It stops before the next chunk when `go_on` returns
    /// false. After an error, the file is removed. A failed sync can be retried here, because the next attempt writes
    /// a new file.
    ///
    /// # Errors
    /// [`JournalError::NoSpace`], [`JournalError::TooManyOpenFiles`], [`JournalError::Io`], or
    /// [`JournalError::Interrupted`] if `go_on` has returned false.
    pub fn run(&self, state: &State, go_on: impl Fn() -> bool) -> Result<Draft, JournalError> {
        self.run_with(state, go_on, None)
    }

    /// Like [`Self::run`], but rests after each block, so that commits get their share of the disk.
    pub(crate) fn run_with(
        &self,
        state: &State,
        go_on: impl Fn() -> bool,
        rest: Rest<'_>,
    ) -> Result<Draft, JournalError> {
        let snapshot =
            self.write(state, go_on, rest).inspect_err(|_| remove(&self.disk, self.number))?;
        Ok(Draft { snapshot, journal_bytes: self.journal_bytes })
    }

    /// Removes the draft, because the journal can't catch up with it. Returns the error for that.
    pub fn abandon(&self) -> JournalError {
        remove(&self.disk, self.number);
        JournalError::Interrupted { file: name(self.number) }
    }

    fn write(
        &self,
        state: &State,
        go_on: impl Fn() -> bool,
        rest: Rest<'_>,
    ) -> Result<Snapshot, JournalError> {
        let name = &name(self.number);
        let failed = |error| JournalError::failed("write", name, error);
        let mut out = Output {
            file: self.disk.create(&temporary(self.number)).map_err(failed)?,
            written: 0,
            block: Vec::new(),
            rest,
        };
        let header = Header {
            version: SNAPSHOT.version,
            store: self.store,
            number: self.number,
            first: self.first_segment,
            second: self.first_sequence,
            begun: Begun::default(),
        };
        out.block.extend_from_slice(&header.encode(&SNAPSHOT));
        let (mut chunks, mut bytes) = (0u64, 0u64);
        let mut image = image::write(state);
        while let Some(piece) = image.next_piece() {
            if !go_on() {
                return Err(JournalError::Interrupted { file: name.to_owned() });
            }
            let len = if piece.ends_part {
                out.put_chunk(self.number, chunks, piece.bytes)
            } else {
                let first = piece.bytes.to_vec();
                out.put_chunk_in_pieces(self.number, chunks, &first, &mut image)
            };
            bytes += len.map_err(failed)? as u64;
            chunks += 1;
        }
        drop(image);
        let totals = [chunks.to_le_bytes(), bytes.to_le_bytes()].concat();
        out.put(&[0; 4]).map_err(failed)?;
        out.put(&crc32c::crc32c(&totals).to_le_bytes()).map_err(failed)?;
        out.put(&totals).map_err(failed)?;
        out.flush().map_err(failed)?;
        if !mistake!("a snapshot is not synced") {
            out.file.sync().map_err(failed)?;
        }
        let Self { number, first_segment, first_sequence, .. } = *self;
        Ok(Snapshot { number, first_segment, first_sequence, bytes: out.written })
    }
}

pub(crate) fn checksum(number: u64, index: u64, chunk: &[u8]) -> u32 {
    crc32c::crc32c_append(checksum_before_chunk(number, index, chunk.len()), chunk)
}

fn checksum_before_chunk(number: u64, index: u64, len: usize) -> u32 {
    crc32c::crc32c([number, index, len as u64].map(u64::to_le_bytes).as_flattened())
}

fn chunk_header(len: usize, sum: u32) -> Vec<u8> {
    assert!(len <= CHUNK_BYTES_MAX, "a slot with so many likes doesn't fit into a snapshot");
    [(len as u32).to_le_bytes(), sum.to_le_bytes()].concat()
}

struct Output<'a, F> {
    file: F,
    written: u64,
    block: Vec<u8>,
    rest: Rest<'a>,
}

impl<F: DiskFile> Output<'_, F> {
    /// Writes the chunk with this index of the snapshot with this number. Returns the length of the chunk.
    fn put_chunk(&mut self, number: u64, index: u64, chunk: &[u8]) -> std::io::Result<usize> {
        self.put(&chunk_header(chunk.len(), checksum(number, index, chunk)))?;
        self.put(chunk)?;
        Ok(chunk.len())
    }

    /// Like [`Self::put_chunk`], for a chunk whose pieces after the first are still in the image. The length and the
    /// checksum are known only at the end, so the header of the chunk is filled in last.
    fn put_chunk_in_pieces(
        &mut self,
        number: u64,
        index: u64,
        first: &[u8],
        image: &mut ImageWriter<'_>,
    ) -> std::io::Result<usize> {
        let header_offset = self.written + self.block.len() as u64;
        self.put(&[0; CHUNK_HEADER_BYTES])?;
        self.put(first)?;
        let mut len = first.len();
        let mut sum = crc32c::crc32c(first);
        while let Some(piece) = image.next_piece() {
            self.put(piece.bytes)?;
            len += piece.bytes.len();
            sum = crc32c::crc32c_append(sum, piece.bytes);
            if piece.ends_part {
                break;
            }
        }
        self.flush()?;
        let sum = crc32c::crc32c_combine(checksum_before_chunk(number, index, len), sum, len);
        self.file.write_at(header_offset, &chunk_header(len, sum))?;
        Ok(len)
    }

    fn put(&mut self, bytes: &[u8]) -> std::io::Result<()> {
        // The buffer must not grow to the size of a slot with a huge post.
        for block in bytes.chunks(BLOCK_BYTES) {
            self.block.extend_from_slice(block);
            if self.block.len() >= BLOCK_BYTES {
                self.flush()?;
            }
        }
        Ok(())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        blocks::write(&mut self.file, self.written, &self.block, &mut self.rest)?;
        self.written += self.block.len() as u64;
        self.block.clear();
        Ok(())
    }
}

/// Reads only the header, which tells which segments the snapshot needs.
pub(crate) fn peek<D: Disk>(
    disk: &D,
    number: u64,
    store: StoreId,
) -> Result<Snapshot, JournalError> {
    Input::open(disk, number, store).map(|input| input.snapshot)
}

/// Checks all checksums of a snapshot, without loading it.
pub(crate) fn verify<D: Disk>(disk: &D, number: u64, store: StoreId) -> Result<(), JournalError> {
    let mut input = Input::open(disk, number, store)?;
    while input.chunk()?.is_some() {}
    Ok(())
}

/// Merges a snapshot into `state` and returns the number of its entries.
pub(crate) fn load<D: Disk>(
    disk: &D,
    number: u64,
    store: StoreId,
    threads: NonZeroUsize,
    state: &State,
) -> Result<(Snapshot, u64), JournalError> {
    let mut input = Input::open(disk, number, store)?;
    let entries = if input.version < IMAGE_VERSION {
        older::load_stream(&mut input, threads, state)?
    } else {
        load_image(&mut input, threads, state)?
    };
    Ok((input.snapshot, entries))
}

/// The table key in the newest snapshot. A state with this key is loaded fastest.
pub fn table_key<D: Disk>(disk: &D) -> Option<TableKey> {
    image::table_key(&keys(disk)?).ok()
}

/// Whether the newest snapshot was written with the key of digests that `state` has. `None` if no snapshot tells.
pub fn has_digest_key_of<D: Disk>(disk: &D, state: &State) -> Option<bool> {
    image::has_digest_key_of(&keys(disk)?, state).ok()
}

/// The part of the newest snapshot that describes its keys.
fn keys<D: Disk>(disk: &D) -> Option<Vec<u8>> {
    let store = store::read(disk).ok()?.id;
    let newest = disk.list().ok()?.iter().filter_map(|name| number(name)).max()?;
    let mut input = Input::open(disk, newest, store).ok()?;
    let (_, first) = input.chunk().ok()??;
    (input.version >= IMAGE_VERSION).then_some(first)
}

fn load_image<F: DiskFile>(
    input: &mut Input<F>,
    threads: NonZeroUsize,
    state: &State,
) -> Result<u64, JournalError> {
    let (offset, first) = input.chunk()?.unwrap_or_default();
    let loader = ImageLoader::new(state, &first, image_format(input.version));
    let loader = loader.map_err(|error| input.corrupt(invalid(offset, error)))?;
    let name = input.name.clone();
    // Each thread reads the next chunk when it is free. So all threads have work, whatever the size of the chunks.
    let mut entries = parallel::sum(threads, input.chunks(), |chunk| {
        let (offset, part) = chunk?;
        loader.load(&part).map_err(|error| corrupt(&name, invalid(offset, error)))
    })?;
    let Ok(_) = parallel::sum(threads, 0..threads.get(), |share| {
        loader.index(share, threads.get());
        Ok::<_, !>(0)
    });
    let loaded = loader.loaded().map_err(|error| input.corrupt(invalid(0, error)))?;
    let linked = parallel::sum(threads, 0..threads.get(), |share| {
        loaded.link(share, threads.get()).map_err(|error| invalid(0, error))
    });
    entries += linked.map_err(|found| input.corrupt(found))?;
    loaded.finish();
    Ok(entries)
}

const fn invalid(offset: u64, error: DecodeError) -> (u64, Corruption) {
    (offset, Corruption::Content(error))
}

fn corrupt(file: &str, (offset, found): (u64, Corruption)) -> JournalError {
    JournalError::corrupt(file, offset, found, SNAPSHOT.remedy)
}

/// Reads a snapshot sequentially.
struct Input<F> {
    file: F,
    name: String,
    version: u32,
    snapshot: Snapshot,
    /// `block[taken..]` has been read, but not returned.
    block: Vec<u8>,
    taken: usize,
    /// The offset in the file of the end of the block.
    read: u64,
    /// The number of chunks so far, and their bytes.
    chunks: u64,
    chunk_bytes: u64,
    /// Whether the footer has been read.
    is_at_end: bool,
}

impl<F: DiskFile> Input<F> {
    fn open<D: Disk<File = F>>(
        disk: &D,
        number: u64,
        store: StoreId,
    ) -> Result<Self, JournalError> {
        let name = name(number);
        let failed = |error| JournalError::failed("read", &name, error);
        let file = disk.open(&name).map_err(failed)?;
        let bytes = file.size().map_err(failed)?;
        let mut head = vec![0; HEADER_BYTES.min(bytes as usize)];
        file.read_at(0, &mut head).map_err(failed)?;
        let header = Header::decode(&head, &SNAPSHOT, &name, store, number)?;
        let (first_segment, first_sequence) = (header.first, header.second);
        let snapshot = Snapshot { number, first_segment, first_sequence, bytes };
        let read = HEADER_BYTES as u64;
        Ok(Self {
            file,
            name,
            version: header.version,
            snapshot,
            block: Vec::new(),
            taken: 0,
            read,
            chunks: 0,
            chunk_bytes: 0,
            is_at_end: false,
        })
    }

    fn offset(&self) -> u64 {
        self.read - (self.block.len() - self.taken) as u64
    }

    fn corrupt(&self, found: (u64, Corruption)) -> JournalError {
        corrupt(&self.name, found)
    }

    /// The remaining chunks with their offsets. An error is the last item.
    fn chunks(&mut self) -> impl Iterator<Item = Result<(u64, Vec<u8>), JournalError>> {
        let mut has_failed = false;
        std::iter::from_fn(move || {
            if has_failed || self.is_at_end {
                return None;
            }
            self.chunk().inspect_err(|_| has_failed = true).transpose()
        })
    }

    /// The next chunk with its offset.
    fn chunk(&mut self) -> Result<Option<(u64, Vec<u8>)>, JournalError> {
        let offset = self.offset();
        let head = self.take(CHUNK_HEADER_BYTES)?;
        let (len, sum) = (u32_at(head, 0) as usize, u32_at(head, 4));
        if len == 0 {
            self.is_at_end = true;
            return self.check_footer(sum).map(|()| None);
        }
        let number = self.snapshot.number;
        let index = self.chunks;
        let chunk = self.take_owned(len)?;
        if checksum(number, index, &chunk) != sum {
            return Err(self.corrupt((offset, Corruption::Checksum)));
        }
        self.chunks += 1;
        self.chunk_bytes += len as u64;
        Ok(Some((offset, chunk)))
    }

    fn check_footer(&mut self, sum: u32) -> Result<(), JournalError> {
        let offset = self.offset();
        let (chunks, bytes) = (self.chunks, self.chunk_bytes);
        let totals = self.take(FOOTER_BYTES - CHUNK_HEADER_BYTES)?;
        let number = |what, found, expected| Corruption::Number { what, found, expected };
        let found = if crc32c::crc32c(totals) != sum {
            Corruption::Checksum
        } else if u64_at(totals, 0) != chunks {
            number("number of chunks", u64_at(totals, 0), chunks)
        } else if u64_at(totals, 8) != bytes {
            number("number of bytes", u64_at(totals, 8), bytes)
        } else if self.offset() != self.snapshot.bytes {
            Corruption::Size { found: self.snapshot.bytes, expected: self.offset() }
        } else {
            return Ok(());
        };
        Err(self.corrupt((offset, found)))
    }

    /// The next `len` bytes. A large part of them is read straight into the result, without a copy.
    fn take_owned(&mut self, len: usize) -> Result<Vec<u8>, JournalError> {
        let buffered = self.block.len() - self.taken;
        if len < buffered + READ_AHEAD_BYTES
            || (len - buffered) as u64 > self.snapshot.bytes - self.read
        {
            return self.take(len).map(<[u8]>::to_vec);
        }
        let mut bytes = vec![0; len];
        bytes[..buffered].copy_from_slice(self.take(buffered)?);
        let read = self.file.read_at(self.read, &mut bytes[buffered..]);
        read.map_err(|error| JournalError::failed("read", &self.name, error))?;
        self.read += (len - buffered) as u64;
        Ok(bytes)
    }

    /// The next `len` bytes.
    fn take(&mut self, len: usize) -> Result<&[u8], JournalError> {
        if self.block.len() - self.taken < len {
            let left = self.snapshot.bytes - self.read;
            let offset = self.offset();
            self.block.drain(..self.taken);
            self.taken = 0;
            let missing = len - self.block.len();
            if missing as u64 > left {
                return Err(self.corrupt((offset, Corruption::Length(len as u64))));
            }
            let more = missing.max(READ_AHEAD_BYTES.min(left as usize));
            let start = self.block.len();
            self.block.resize(start + more, 0);
            let read = self.file.read_at(self.read, &mut self.block[start..]);
            read.map_err(|error| JournalError::failed("read", &self.name, error))?;
            self.read += more as u64;
        }
        self.taken += len;
        Ok(&self.block[self.taken - len..self.taken])
    }
}
