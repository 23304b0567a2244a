//! `likewise backup`: downloads a backup, and checks the file before it gets its final name.

use std::io::{self, Write};

use likewise_archive::error::ArchiveError;
use likewise_archive::file::PendingFile;
use likewise_archive::s3::transfer::Upload;
use likewise_archive::s3::{RETRY_TIMEOUT, S3};
use likewise_args::backup::BackupArgs;
use likewise_backup::error::BackupError;

use crate::backup::previous::Precious;
use crate::backup::spool::Spool;
use crate::bulk::checker::{Checker, Summary, check, remind};
use crate::client::Client;
use crate::error::ClientError;
use crate::output::{note, print};
use crate::transfer::{check_ending, copy, is_dash};

mod spool;
mod comparison;
mod previous;
mod source;
mod metrics_port;
mod follow;

/// Runs `likewise backup`.
///
/// # Errors
/// If the node can't be reached or the download is interrupted, the backup is incomplete, or the
/// file can't be written.
pub(crate) fn run(args: &BackupArgs) -> Result<(), ClientError> {
    if args.follow {
        return follow::run(args);
    }
    let remedy = "a backup has a binary format of its own, so name it like likes.backup; for JSON, use `likewise export`";
    check_ending(&args.file, &["json", "jsonl", "ndjson"], remedy)?;
    let client = Client::of(&args.node)?;
    if is_dash(&args.file) {
        to_standard_output(&client)?;
        confirm(&client);
        return Ok(());
    }
    let summary = match S3::of(&args.file, RETRY_TIMEOUT, note)? {
        Some(s3) => to_s3(&client, &s3, args)?,
        None => to_file(&client, args)?,
    };
    confirm(&client);
    let report = if args.json {
        format!("{}\n", summary.json())
    } else {
        format!("{}: {}\n", args.file.display(), summary.sentence())
    };
    print(report)
}

/// The backup is stored, so the command succeeds even if no node learns of that.
fn confirm(client: &Client) {
    if let Err(error) = client.confirm_backup() {
        note(&format!(
            "warning: the backup is complete, but `likewise check` won't count it: {error}"
        ));
    }
}

fn to_file(client: &Client, args: &BackupArgs) -> Result<Summary, ClientError> {
    // Fail early, before the download.
    let mut pending = PendingFile::begin(&args.file, args.force)?;
    let precious = Precious::file(client, args);
    copy(client, client.temporary_backup()?, |bytes| Ok(pending.write(bytes)?))?;
    // The check reads the file again, so it covers the bytes that were really written.
    let summary = match check(&args.file.display().to_string(), pending.written()?) {
        Err(ArchiveError::Damaged { error, .. }) => return Err(incomplete(client, error)),
        checked => checked?,
    };
    if let Some(precious) = precious {
        precious.keep_file(&args.file)?;
    }
    pending.publish()?;
    Ok(summary)
}

/// The object appears only if the backup is complete.
fn to_s3(client: &Client, s3: &S3, args: &BackupArgs) -> Result<Summary, ClientError> {
    let address = &s3.address;
    if s3.is_bucket() {
        let problem =
            format!("{address} names no object; use {address}/likes.backup, or add --follow");
        return Err(ClientError::Usage(problem));
    }
    if !args.force && s3.size()?.is_some() {
        return Err(ArchiveError::Exists { file: address.into() }.into());
    }
    let precious = if args.force { Precious::object(client, s3)? } else { None };
    let mut upload = Upload::begin(s3);
    let summary = download(client, |bytes| Ok(upload.write(bytes)?))?;
    if let Some(precious) = precious {
        precious.keep_object(s3)?;
    }
    upload.publish()?;
    Ok(summary)
}

/// The receiver must check the exit code, or check the backup again.
fn to_standard_output(client: &Client) -> Result<(), ClientError> {
    let mut output = io::stdout().lock();
    let failed = || ClientError::file("write to standard output");
    download(client, |bytes| output.write_all(bytes).map_err(failed()))?;
    output.flush().map_err(failed())
}

/// Checks a backup, and passes its bytes to `write`, which may be slow. If the [`Spool`] has no room, `write` gets
/// bytes before the check has ended.
fn download(
    client: &Client,
    write: impl FnMut(&[u8]) -> Result<(), ClientError>,
) -> Result<Summary, ClientError> {
    let mut checker = Checker::default();
    let mut checked = Ok(());
    let mut spool = Spool::new(write);
    copy(client, client.temporary_backup()?, |bytes| {
        if checked.is_ok() {
            checked = checker.push(bytes);
        }
        spool.write(bytes)
    })?;
    let summary = checked.and_then(|()| checker.finish());
    let summary = summary.map_err(|error| incomplete(client, error))?;
    // The receiver gets the spooled bytes only now, when the backup is known to be complete.
    spool.drain()?;
    remind(checker.anonymous);
    Ok(summary)
}

fn incomplete(client: &Client, error: BackupError) -> ClientError {
    ClientError::Incomplete { url: client.url().to_owned(), error }
}
