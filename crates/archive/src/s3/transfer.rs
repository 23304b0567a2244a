//! Uploads and downloads of one large object, a part at a time.

use std::io::{self, BufReader, Read, Seek, SeekFrom};

use object_store::{MultipartUpload, ObjectStoreExt};

use super::S3;
use crate::error::ArchiveError;

/// The bytes of a part, which is held in memory. S3 accepts 10,000 parts, and so a backup of 156 GiB.
const PART_BYTES: usize = 16 << 20;

/// An object that is being written. Dropping it before [`Self::publish`] leaves nothing in the bucket.
pub struct Upload<'a> {
    s3: &'a S3,
    /// Begins with the first full part.
    multipart: Option<Box<dyn MultipartUpload>>,
    part: Vec<u8>,
}

/// An object that is being read.
pub struct Download<'a> {
    s3: &'a S3,
    size: u64,
    position: u64,
}

impl<'a> Upload<'a> {
    /// Begins an object at the address of `s3`. This sends no request yet.
    pub const fn begin(s3: &'a S3) -> Self {
        Self { s3, multipart: None, part: Vec::new() }
    }

    /// Appends bytes.
    pub fn write(&mut self, bytes: &[u8]) -> Result<(), ArchiveError> {
        self.part.extend_from_slice(bytes);
        // Some servers need parts of equal size.
        while self.part.len() > PART_BYTES {
            let rest = self.part.split_off(PART_BYTES);
            let part = std::mem::replace(&mut self.part, rest);
            self.send(part)?;
        }
        Ok(())
    }

    /// Makes the object appear.
    pub fn publish(mut self) -> Result<(), ArchiveError> {
        let (s3, last) = (self.s3, std::mem::take(&mut self.part));
        if self.multipart.is_none() {
            return s3.write("", last, None);
        }
        let multipart = self.send(last)?;
        s3.runtime.block_on(multipart.complete()).map_err(s3.failed("write", ""))?;
        self.multipart = None;
        Ok(())
    }

    fn send(&mut self, part: Vec<u8>) -> Result<&mut Box<dyn MultipartUpload>, ArchiveError> {
        let S3 { runtime, store, key, .. } = self.s3;
        let failed = || self.s3.failed("write", "");
        let multipart = match self.multipart.take() {
            Some(multipart) => multipart,
            None => runtime.block_on(store.put_multipart(key)).map_err(failed())?,
        };
        let multipart = self.multipart.insert(multipart);
        runtime.block_on(multipart.put_part(part.into())).map_err(failed())?;
        Ok(multipart)
    }
}

impl Drop for Upload<'_> {
    fn drop(&mut self) {
        if let Some(multipart) = &mut self.multipart {
            // The caller reports the original error.
            let _ = self.s3.runtime.block_on(multipart.abort());
        }
    }
}

impl<'a> Download<'a> {
    /// A reader of the object, which has `size` bytes.
    pub fn begin(s3: &'a S3, size: u64) -> BufReader<Self> {
        BufReader::with_capacity(PART_BYTES, Self { s3, size, position: 0 })
    }
}

impl Read for Download<'_> {
    fn read(&mut self, mut buffer: &mut [u8]) -> io::Result<usize> {
        let range = self.position..self.size.min(self.position + buffer.len() as u64);
        if range.is_empty() {
            return Ok(0);
        }
        let S3 { runtime, store, key, .. } = self.s3;
        let bytes = runtime.block_on(store.get_range(key, range)).map_err(io::Error::other)?;
        let read = io::Write::write(&mut buffer, &bytes)?;
        self.position += read as u64;
        Ok(read)
    }
}

impl Seek for Download<'_> {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let position = match to {
            SeekFrom::Start(position) => Some(position),
            SeekFrom::Current(offset) => self.position.checked_add_signed(offset),
            SeekFrom::End(offset) => self.size.checked_add_signed(offset),
        };
        self.position = position.ok_or(io::ErrorKind::InvalidInput)?;
        Ok(self.position)
    }
}
