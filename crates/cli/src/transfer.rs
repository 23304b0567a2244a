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

/// The endings of tables, databases and packed files. No command writes such a file.
const FOREIGN_ENDINGS: [&str; 17] = [
    "csv", "tsv", "xls", "xlsx", "ods", "xml", "sql", "db", "sqlite", "parquet", "gz", "tgz",
    "tar", "zip", "zst", "bz2", "xz",
];

/// Refuses a name whose ending promises another format than the file would have. `others` has further such endings.
pub(crate) fn check_ending(path: &Path, others: &[&str], remedy: &str) -> Result<(), ClientError> {
    let ending = path.extension().unwrap_or_default().to_string_lossy().to_lowercase();
    if FOREIGN_ENDINGS.iter().chain(others).all(|foreign| *foreign != ending) {
        return Ok(());
    }
    let file = path.display();
    Err(ClientError::Refusal(format!(
        "{file} would be no .{ending} file, so nothing was written; {remedy}"
    )))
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
