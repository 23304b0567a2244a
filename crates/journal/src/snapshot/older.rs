//! Snapshots of versions 1 and 2. Their chunks are a [stream of likes](likewise_state::chunk), which takes much longer to
//! load than an image.

use std::num::NonZeroUsize;

use likewise_state::chunk::ChunkLoader;
use likewise_state::state::State;

use super::{Input, invalid};
use crate::disk::DiskFile;
use crate::error::JournalError;
use crate::limits::MERGED_BYTES;
use crate::parallel;

pub(super) fn load_stream<F: DiskFile>(
    input: &mut Input<F>,
    threads: NonZeroUsize,
    state: &State,
) -> Result<u64, JournalError> {
    let mut loader = ChunkLoader::default();
    let mut entries = 0;
    while !input.is_at_end {
        let chunks = input.some_chunks(threads)?;
        // Users must be added in the order of the chunks. After that, the chunks can be merged in any order.
        let resolved = chunks.iter().map(|(offset, chunk)| {
            let chunk = loader.resolve(state, chunk).map_err(|error| invalid(*offset, error))?;
            Ok((*offset, chunk))
        });
        let merged = resolved.collect::<Result<Vec<_>, _>>().and_then(|resolved| {
            parallel::sum(threads, resolved.iter(), |(offset, chunk)| {
                let merged = loader.merge(state, chunk);
                merged.map(|entries| entries as u64).map_err(|error| invalid(*offset, error))
            })
        });
        entries += merged.map_err(|found| input.corrupt(found))?;
    }
    Ok(entries)
}

impl<F: DiskFile> Input<F> {
    /// The next chunks with their offsets. A single thread gets one, which is then still in the cache.
    fn some_chunks(&mut self, threads: NonZeroUsize) -> Result<Vec<(u64, Vec<u8>)>, JournalError> {
        let mut some = Vec::new();
        let mut bytes = 0;
        while bytes < MERGED_BYTES && (some.is_empty() || threads.get() > 1) {
            let Some((offset, chunk)) = self.chunk()? else { break };
            bytes += chunk.len();
            some.push((offset, chunk));
        }
        Ok(some)
    }
}
