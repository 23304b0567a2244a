//! `likewise backup`: downloads a backup, and checks the file before it gets its final name.

use std::fs::File;
use std::io::{self, Write};

use likewise_backup::error::BackupError;
use likewise_backup::format::{Footer, Header};
use likewise_backup::reader::{Content, Reader};
use serde_json::{Value, json};

use crate::args::backup::BackupArgs;
use crate::backup::anonymous::Anonymous;
use crate::backup::follow;
use crate::backup::keep::PendingFile;
use crate::backup::restore::check;
use crate::backup::s3::transfer::Upload;
use crate::backup::s3::{RETRY_TIMEOUT, S3};
use crate::backup::spool::Spool;
use crate::client::Client;
use crate::error::ClientError;
use crate::output::print;
use crate::transfer::{copy, is_dash, progress};

/// Runs `likewise backup`.
///
/// # Errors
/// If the node can't be reached or the download is interrupted, the backup is incomplete, or the
/// file can't be written.
pub(crate) fn run(args: &BackupArgs) -> Result<(), ClientError> {
    if args.follow {
        return follow::run(args);
    }
    let client = Client::of(&args.node)?;
    if is_dash(&args.file) {
        return to_standard_output(&client);
    }
    let (header, footer) = match S3::of(&args.file, RETRY_TIMEOUT)? {
        Some(s3) => to_s3(&client, &s3, args.force)?,
        None => to_file(&client, args)?,
    };
    let report = if args.json {
        format!("{}\n", summary(&header, &footer))
    } else {
        format!("{}: {}\n", args.file.display(), sentence(&header, &footer))
    };
    print(report)
}

fn to_file(client: &Client, args: &BackupArgs) -> Result<(Header, Footer), ClientError> {
    // Fail early, before the download.
    let mut pending = PendingFile::begin(&args.file, args.force)?;
    let mut input = client.backup()?;
    let bar = progress(None);
    copy(client, &mut input, &bar, |piece| pending.write(piece))?;
    bar.finish_and_clear();
    let file = args.file.display().to_string();
    let found = match check(&file, &mut pending.written()?) {
        Err(ClientError::Damaged { error, .. }) => return Err(incomplete(client, &error)),
        found => found?,
    };
    pending.publish()?;
    Ok(found)
}

/// The object appears only if the backup is complete.
fn to_s3(client: &Client, s3: &S3, replaces: bool) -> Result<(Header, Footer), ClientError> {
    let address = &s3.address;
    if s3.is_bucket() {
        let problem =
            format!("{address} names no object; use {address}/likes.backup, or add --follow");
        return Err(ClientError::Usage(problem));
    }
    if !replaces && s3.size()?.is_some() {
        return Err(ClientError::Exists { file: address.into() });
    }
    let mut upload = Upload::begin(s3);
    let found = download(client, |piece| upload.write(piece))?;
    upload.publish()?;
    Ok(found)
}

/// The receiver must check the exit code, or check the backup again.
fn to_standard_output(client: &Client) -> Result<(), ClientError> {
    let mut output = io::stdout().lock();
    let failed = || ClientError::file("write to standard output");
    download(client, |piece| output.write_all(piece).map_err(failed()))?;
    output.flush().map_err(failed())
}

/// Checks a backup, and passes it to `write`, which may be slow.
fn download(
    client: &Client,
    write: impl FnMut(&[u8]) -> Result<(), ClientError>,
) -> Result<(Header, Footer), ClientError> {
    let mut input = client.backup()?;
    let (bar, mut reader, mut header) = (progress(None), Reader::default(), Header::default());
    let (mut wrong, mut spool, mut anonymous) = (None, Spool::new(write), Anonymous::default());
    copy(client, &mut input, &bar, |piece| {
        wrong =
            wrong.take().or_else(|| read_on(&mut reader, piece, &mut header, &mut anonymous).err());
        spool.write(piece)
    })?;
    bar.finish_and_clear();
    let footer = wrong.map_or_else(|| reader.finish(), Err);
    let footer = footer.map_err(|error| incomplete(client, &error))?;
    spool.drain()?;
    anonymous.remind();
    Ok((header, footer))
}

fn incomplete(client: &Client, error: &BackupError) -> ClientError {
    ClientError::Incomplete { url: client.url().to_owned(), error: error.clone() }
}

/// The error for a file that can't be read.
pub(crate) fn unread(file: &str) -> impl FnOnce(io::Error) -> ClientError + use<> {
    ClientError::file(format!("read {file}"))
}

fn read_on(
    reader: &mut Reader,
    piece: &[u8],
    header: &mut Header,
    anonymous: &mut Anonymous,
) -> Result<(), BackupError> {
    reader.push(piece);
    while let Some(part) = reader.next_part()? {
        anonymous.look_into(&part.content);
        if let Content::Header(found) = part.content {
            *header = found;
        }
    }
    Ok(())
}

/// A summary of a backup as JSON.
pub(crate) fn summary(header: &Header, footer: &Footer) -> Value {
    json!({
        "cluster": header.cluster, "node": header.node,
        "begun": moment(header.begun), "ended": moment(footer.ended),
        "blocks": footer.blocks, "entries": footer.entries, "likes": footer.likes,
    })
}

/// A summary of a backup as text.
pub(crate) fn sentence(header: &Header, footer: &Footer) -> String {
    let Header { cluster, node, .. } = header;
    let (likes, others) = (footer.likes, footer.entries.saturating_sub(footer.likes));
    format!(
        "{likes} likes and {others} unlikes from node {} of cluster {}, started {}, finished {}",
        // The file is untrusted, and terminals interpret control characters.
        node.escape_debug(),
        cluster.escape_debug(),
        moment(header.begun),
        moment(footer.ended)
    )
}

/// Formats milliseconds since 1970 as a date. The maximum is the end of the year 9999.
fn moment(millis: u64) -> String {
    let time = std::time::Duration::from_millis(millis.min(253_402_300_799_000));
    humantime::format_rfc3339_millis(std::time::UNIX_EPOCH + time).to_string()
}

/// Opens a backup.
pub(crate) fn open(file: &std::path::Path) -> Result<File, ClientError> {
    File::open(file).map_err(ClientError::file(format!("open {}", file.display())))
}
