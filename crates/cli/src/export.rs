//! Export of likes as NDJSON, streamed, so that memory use does not depend on their number.
//!
//! Each exported line has the version of its like as `seen`, and importing it anywhere raises the like to exactly that
//! version. Importing an export is therefore a merge: it can be repeated, and several exports can be imported in any
//! order.

use std::io::{self, BufRead, BufReader, IsTerminal};

use likewise_archive::file;
use likewise_args::ExportArgs;

use crate::client::Client;
use crate::error::ClientError;
use crate::output::print;
use crate::transfer::{check_ending, copy, is_dash};

/// The remedy for the name of another format.
const OTHER_FORMAT: &str = r#"an export has one JSON object per line, so name it like likes.jsonl, or convert it:
  likewise export - | gzip > likes.jsonl.gz
  likewise export - | jq -r 'select(.liked) | [.post, .user, .kind // "like", .at] | @csv' > likes.csv"#;

/// Runs `likewise export`. The file appears only when it is complete.
///
/// # Errors
/// If the name promises another format, the node can't be reached, the connection is lost, or the file can't be written.
pub(crate) fn run(args: &ExportArgs) -> Result<(), ClientError> {
    check_ending(&args.file, &["backup"], OTHER_FORMAT)?;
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
    file::replace(&args.file, |pending| copy(&client, input, |block| Ok(pending.write(block)?)))
}
