//! Export of likes as NDJSON, streamed, so that memory use does not depend on their number.
//!
//! Each exported line has the version of its like as `seen`, and importing it anywhere raises the like to exactly that
//! version. Importing an export is therefore a merge: it can be repeated, and several exports can be imported in any
//! order.

use std::fs::File;
use std::io::{self, BufRead, BufReader, IsTerminal, Read, Write};
use std::path::Path;

use likewise_archive::file::{partial_name, publish};
use likewise_args::ExportArgs;

use crate::client::Client;
use crate::error::ClientError;
use crate::output::print;
use crate::transfer::{copy, is_dash};

/// Runs `likewise export`. The file appears only when it is complete.
///
/// # Errors
/// If the node can't be reached, the connection is lost, or the file can't be written.
pub(crate) fn run(args: &ExportArgs) -> Result<(), ClientError> {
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
