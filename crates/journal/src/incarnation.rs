//! The file `incarnation`: how often this store has been started. Peers use the number to tell a restarted node from
//! its earlier incarnations. A clock would not do: it can go back on a restored machine, and the node could then not rejoin.
//!
//! ```text
//! incarnation 00000000000000000016 crc32c 8a2f01c3
//! incarnation 00000000000000000017 crc32c 1b6e9d40
//! ```
//!
//! Two lines of fixed size are overwritten in turn. So a torn write can only damage the older number, and a node can
//! start on a full disk. A number is durable before it is used.

use std::io;

use crate::disk::{Disk, DiskFile};
use crate::error::{Corruption, JournalError};
use crate::limits::NUMBER_MAX;
use crate::small_file::SmallFile;

const LINE_BYTES: usize = 49;

const FILE: SmallFile = SmallFile {
    name: "incarnation",
    format: 1,
    bytes_max: 2 * LINE_BYTES as u64,
    remedy: "remove the file: the node counts from 1 again, and its peers tell it the last number",
};

/// Counts a start and returns its number, from 1 on.
pub(crate) fn advance<D: Disk>(disk: &D) -> Result<u64, JournalError> {
    let last = read(disk)?;
    let next = last + 1;
    if next > NUMBER_MAX {
        return Err(FILE.corrupt(Corruption::TooLarge(last)));
    }
    let write = || {
        let mut file = match disk.open(FILE.name) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => disk.create(FILE.name)?,
            opened => opened?,
        };
        file.write_at(next % 2 * LINE_BYTES as u64, line(next).as_bytes())?;
        file.sync()?;
        if last == 0 { disk.sync_folder() } else { Ok(()) }
    };
    write().map_err(|error| JournalError::failed("write", FILE.name, error))?;
    Ok(next)
}

/// The greatest number in the file, or 0 if there is none.
pub(crate) fn read<D: Disk>(disk: &D) -> Result<u64, JournalError> {
    let bytes = FILE.read(disk)?.unwrap_or_default();
    let numbers = bytes.chunks(LINE_BYTES).filter_map(parse);
    // Number 1 is in the second line. If the first one is still empty, the write of number 1 was torn, and it was not
    // used.
    let is_new = bytes.iter().take(LINE_BYTES).all(|&byte| byte == 0);
    numbers.max().or_else(|| is_new.then_some(0)).ok_or_else(|| FILE.corrupt(Corruption::Checksum))
}

fn line(number: u64) -> String {
    let body = format!("incarnation {number:020}");
    format!("{body} crc32c {:08x}\n", crc32c::crc32c(body.as_bytes()))
}

/// The number of a valid line. Comparing with the encoded number checks every byte.
fn parse(bytes: &[u8]) -> Option<u64> {
    let text = std::str::from_utf8(bytes).ok()?;
    let number = text.strip_prefix("incarnation ")?.get(..20)?.parse().ok()?;
    (text == line(number) && number <= NUMBER_MAX).then_some(number)
}
