//! Long streams of bytes, and their progress bars.

use std::io::Read;
use std::path::Path;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};
use likewise_archive::reading::BLOCK_BYTES;

use crate::client::Client;
use crate::error::ClientError;

/// Passes an answer to `write` in blocks, and shows the progress.
pub(crate) fn copy(
    client: &Client,
    mut input: impl Read,
    mut write: impl FnMut(&[u8]) -> Result<(), ClientError>,
) -> Result<(), ClientError> {
    let bar = progress(None);
    let mut block = vec![0; BLOCK_BYTES];
    loop {
        let bytes = input.read(&mut block).map_err(|error| client.disconnected(error))?;
        if bytes == 0 {
            return Ok(());
        }
        write(&block[..bytes])?;
        bar.inc(bytes as u64);
    }
}

/// Whether a path means standard input or standard output.
pub(crate) fn is_dash(path: &Path) -> bool {
    path.as_os_str() == "-"
}

/// The endings of files that a spreadsheet opens.
pub(crate) const TABLE_ENDINGS: [&str; 5] = ["csv", "tsv", "xls", "xlsx", "ods"];

/// Whether the name of a file has one of these endings, also before another ending, as in `likes.csv.gz`.
pub(crate) fn has_ending(path: &Path, endings: &[&str]) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
    name.split('.').skip(1).any(|ending| endings.contains(&ending))
}

/// A progress bar on standard error, which is invisible if that is not a terminal. Dropping the bar clears it.
pub(crate) fn progress(bytes: Option<u64>) -> ProgressBar {
    let (bar, template) = match bytes {
        Some(bytes) => (
            ProgressBar::new(bytes),
            "{bar:40} {binary_bytes} of {binary_total_bytes}, {binary_bytes_per_sec}, {eta} left",
        ),
        None => (
            ProgressBar::new_spinner(),
            "{spinner} {binary_bytes}, {binary_bytes_per_sec}, {elapsed}",
        ),
    };
    bar.set_style(ProgressStyle::with_template(template).expect("the templates are valid"));
    bar.enable_steady_tick(Duration::from_millis(200));
    bar
}
