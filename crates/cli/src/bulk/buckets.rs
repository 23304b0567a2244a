//! Divides likes into buckets in a temporary file, so that a command needs only a small part of them in memory at a time.

use std::fs::File;
use std::io::Write;
use std::os::unix::fs::FileExt;

use likewise_state::delta::Delta;

use crate::error::ClientError;

/// The number of buckets. With 100 million likes, a bucket has about 100,000.
pub(crate) const BUCKETS: usize = 1_024;

/// Some likes of a bucket, in a form that can be read without the other blocks.
pub(crate) trait Block: Clone + Default {
    /// A bucket writes its block to the file when the block has this many bytes.
    const BYTES: usize;

    fn bytes(&self) -> &[u8];
}

impl Block for Delta {
    const BYTES: usize = 4_000;

    fn bytes(&self) -> &[u8] {
        self.as_bytes()
    }
}

/// Lines of text, which are several times as long as the entries of a delta.
impl Block for Vec<u8> {
    const BYTES: usize = 8_000;

    fn bytes(&self) -> &[u8] {
        self
    }
}

pub(crate) struct Buckets<B> {
    /// The file has no name, so nothing is left of it if the process is killed.
    file: File,
    file_bytes: u64,
    all: Vec<Bucket<B>>,
}

#[derive(Clone, Default)]
struct Bucket<B> {
    /// The offset and the size of each block in the file.
    blocks: Vec<(u64, usize)>,
    unwritten: B,
}

impl<B: Block> Buckets<B> {
    pub(crate) fn new() -> Result<Self, ClientError> {
        let file = tempfile::tempfile().map_err(ClientError::temporary_file)?;
        Ok(Self { file, file_bytes: 0, all: vec![Bucket::default(); BUCKETS] })
    }

    /// Lets `add` append a like to the bucket with this number.
    pub(crate) fn push(
        &mut self,
        number: usize,
        add: impl FnOnce(&mut B),
    ) -> Result<(), ClientError> {
        let bucket = &mut self.all[number];
        add(&mut bucket.unwritten);
        let block = bucket.unwritten.bytes();
        if block.len() >= B::BYTES {
            self.file.write_all(block).map_err(ClientError::temporary_file)?;
            bucket.blocks.push((self.file_bytes, block.len()));
            self.file_bytes += block.len() as u64;
            bucket.unwritten = B::default();
        }
        Ok(())
    }

    /// Reads the blocks of one bucket, in the order in which they were filled.
    pub(crate) fn load(&self, number: usize) -> Result<Vec<Vec<u8>>, ClientError> {
        let bucket = &self.all[number];
        let mut blocks = Vec::new();
        for &(offset, size) in &bucket.blocks {
            let mut block = vec![0; size];
            self.file.read_exact_at(&mut block, offset).map_err(ClientError::temporary_file)?;
            blocks.push(block);
        }
        blocks.push(bucket.unwritten.bytes().to_vec());
        Ok(blocks)
    }
}
