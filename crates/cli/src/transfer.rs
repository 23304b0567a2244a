//! Export of likes as NDJSON, streamed, so that memory use does not depend on their number.
//!
//! Each exported line has the version of its like as `seen`, and importing it anywhere raises the like to exactly that
//! version. Importing an export is therefore a merge: it can be repeated, and several exports can be imported in any
//! order.

use std::fs::File;
use std::io::{self, BufRead, BufReader, IsTerminal, Read, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};
use likewise_args::ExportArgs;

use crate::client::Client;
use crate::error::ClientError;
use crate::output::print;

/// The size of the buffer for files and answers, in bytes.
pub(crate) const BLOCK_BYTES: usize = 256 << 10;

/// Runs `likewise export`. The file appears only when it is complete.
///
/// # Errors
/// If the node can't be reached, the connection is lost, or the file can't be written.
pub(crate) fn export(args: &ExportArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let input = client.export()?;
    if is_dash(&args.file) && io::stdout().is_terminal() {
        // A block may end within a character, which `print` could not check.
        for line in BufReader::new(input).lines() {
            print(line.map_err(|error| client.disconnected(error))? + "\n")?;
        }
        return Ok(());
    }
    if is_dash(&args.file) {
        return copy(&client, input, |block| print(block));
    }
    to_file(&client, input, &args.file)
}

fn to_file(client: &Client, input: impl Read, path: &Path) -> Result<(), ClientError> {
    let partial = partial_name(path);
    let failed = || ClientError::file(format!("write {}", partial.display()));
    let mut file = File::create(&partial).map_err(failed())?;
    let copied = copy(client, input, |block| file.write_all(block).map_err(failed()));
    let whole = copied.and_then(|()| {
        file.sync_all().map_err(failed())?;
        publish(&partial, path).map_err(ClientError::file(format!("write {}", path.display())))
    });
    if whole.is_err() {
        // The first error is the one to report.
        let _ = std::fs::remove_file(&partial);
    }
    whole
}

/// The name under which a file is written until it is complete.
pub(crate) fn partial_name(path: &Path) -> PathBuf {
    let mut partial = path.as_os_str().to_owned();
    partial.push(".partial");
    partial.into()
}

/// Gives a complete and synced file its name, durably.
pub(crate) fn publish(partial: &Path, path: &Path) -> io::Result<()> {
    std::fs::rename(partial, path)?;
    sync_folder(path)
}

/// Syncs the folder of a file that was renamed: its new name is durable only after that.
pub(crate) fn sync_folder(file: &Path) -> io::Result<()> {
    let folder = file.parent().filter(|folder| !folder.as_os_str().is_empty());
    File::open(folder.unwrap_or_else(|| Path::new(".")))?.sync_all()
}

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

pub(crate) fn is_dash(path: &Path) -> bool {
    path.as_os_str() == "-"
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
