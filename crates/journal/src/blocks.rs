//! Writes long files: snapshots and spare segments.
//!
//! A commit's sync waits for all that the disk has taken before. So a writer in the background syncs block by block, and rests
//! in between. Otherwise each snapshot would stop all likes for as long as the disk needs to write it.

use std::io;

use crate::disk::DiskFile;
use crate::limits::BLOCK_BYTES;

/// What to do after each synced block. `None` writes at full speed, for when no commit can be waiting.
pub(crate) type Rest<'a> = Option<&'a mut dyn FnMut()>;

/// Writes bytes at an offset. The caller syncs the file at its end.
pub(crate) fn write(
    file: &mut impl DiskFile,
    offset: u64,
    bytes: &[u8],
    rest: &mut Rest<'_>,
) -> io::Result<()> {
    let Some(rest) = rest else { return file.write_at(offset, bytes) };
    for (at, block) in (offset..).step_by(BLOCK_BYTES).zip(bytes.chunks(BLOCK_BYTES)) {
        file.write_at(at, block)?;
        if block.len() == BLOCK_BYTES {
            file.sync()?;
            rest();
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::Disk;
    use crate::disk::memory::MemoryDisk;

    #[test]
    fn a_long_write_rests_after_each_full_block_and_has_all_bytes() {
        let mut file = MemoryDisk::default().create("long").unwrap();
        let bytes = Vec::from_iter((0..2 * BLOCK_BYTES + 7).map(|at| (at % 251) as u8));
        let (mut rests, mut found) = (0, vec![0; bytes.len()]);
        write(&mut file, 3, &bytes, &mut Some(&mut || rests += 1)).unwrap();
        file.read_at(3, &mut found).unwrap();
        assert_eq!((rests, found), (2, bytes));
    }
}
