//! Export of likes as NDJSON, streamed, so that memory use does not depend on their number.
//!
//! Each exported line has the version of its like as `seen`, and importing it anywhere raises the like to exactly that
//! version. Importing an export is therefore a merge: it can be repeated, and several exports can be imported in any
//! order.

use std::io::{self, BufRead, BufReader, IsTerminal, Read};

use likewise_archive::file;
use likewise_archive::reading::BLOCK_BYTES;
use likewise_args::ExportArgs;
use likewise_import::like::Line;

use crate::client::Client;
use crate::error::ClientError;
use crate::output::print;
use crate::transfer::{check_ending, copy, is_dash, progress};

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
        return copy_lines(args, &client, input, |lines| print(lines));
    }
    let copy_to = |write: &mut dyn FnMut(&[u8]) -> Result<(), ClientError>| {
        if args.user.is_none() && args.prefix.is_none() {
            return copy(&client, input, write);
        }
        copy_lines(args, &client, progress(None).wrap_read(input), write)
    };
    if is_dash(&args.file) {
        return copy_to(&mut |block| print(block));
    }
    file::replace(&args.file, |pending| copy_to(&mut |block| Ok(pending.write(block)?)))
}

/// Passes the lines that match `--user` and `--prefix` to `write`, unchanged and in blocks of whole lines.
///
/// The node does not filter, because its response could then stay silent for longer than a proxy waits.
fn copy_lines(
    args: &ExportArgs,
    client: &Client,
    input: impl Read,
    mut write: impl FnMut(&[u8]) -> Result<(), ClientError>,
) -> Result<(), ClientError> {
    let mut block = Vec::new();
    for text in BufReader::with_capacity(BLOCK_BYTES, input).lines() {
        let text = text.map_err(|error| client.disconnected(error))?;
        let Ok(line) = serde_json::from_str::<Line<'_>>(&text) else {
            return Err(ClientError::Answer { url: client.url().to_owned(), answer: text });
        };
        let is_of_user = args.user.as_deref().is_none_or(|user| line.user == user);
        if is_of_user && line.post.starts_with(args.prefix.as_deref().unwrap_or_default()) {
            block.extend(text.as_bytes());
            block.push(b'\n');
        }
        if block.len() >= BLOCK_BYTES {
            write(&block)?;
            block.clear();
        }
    }
    write(&block)
}
