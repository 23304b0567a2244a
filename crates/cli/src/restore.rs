//! `likewise restore`: checks the whole backup first, then sends it to a node, a few blocks at a time.
//!
//! The `sender` passes a backup, or a `selection` from a continuous one, to the node. `remains` finds what is left of a
//! damaged continuous backup. `anew` undoes a deletion, whose time `undeletion` finds.
//!
//! Sending a block twice has no effect, so an interrupted restore can simply be started again.

use std::fs::File;
use std::io::{self, Read, Seek};
use std::time::Duration;

use indicatif::ProgressBar;
use likewise_archive::anonymous::Anonymous;
use likewise_archive::catalog::Catalog;
use likewise_archive::error::ArchiveError;
use likewise_archive::piece::Piece;
use likewise_archive::reading::for_each_entry;
use likewise_archive::s3::transfer::Download;
use likewise_archive::s3::{RETRY_TIMEOUT, S3, is_hiccup};
use likewise_archive::target::Target;
use likewise_archive::writer::Record;
use likewise_args::backup::RestoreArgs;
use serde_json::{Value, json};

use crate::bulk::checker::{check, remind};
use crate::client::Client;
use crate::error::ClientError;
use crate::output::{note, print};
use crate::restore::anew::Chosen;
use crate::restore::remains::Remains;
use crate::restore::selection::Selection;
use crate::restore::sender::{Sender, Visit};
use crate::transfer::{is_dash, progress};

mod selection;
mod remains;
mod sender;
mod anew;
mod undeletion;

/// How long the command tries to read the file `writer`, which it needs only for a warning.
const WRITER_TIMEOUT: Duration = Duration::from_secs(5);

/// Runs `likewise restore`.
///
/// # Errors
/// If the file can't be read or is damaged, or the node can't be reached or rejects the request.
pub(crate) fn run(args: &RestoreArgs) -> Result<(), ClientError> {
    if is_dash(&args.file) {
        refuse_flags_of_targets(args)?;
        if !args.check {
            // Standard input can be read only once.
            let problem = "can't restore from standard input, because a backup is verified before it is restored; use a file";
            return Err(ClientError::Usage(problem.to_owned()));
        }
        let summary = check("standard input", progress(None).wrap_read(io::stdin().lock()))?;
        return report_check(args, &summary.json(), &summary.sentence());
    }
    let client = if args.check { None } else { Some(Client::of(&args.node)?) };
    let client = client.as_ref();
    match S3::of(&args.file, RETRY_TIMEOUT, note)? {
        Some(s3) => match s3.size_unless_prefix()? {
            Some(size) => from_file(args, client, Download::begin(&s3, size), Some(size)),
            None => from_target(args, client, &Target::in_s3(s3, note)),
        },
        None if args.file.is_dir() => {
            from_target(args, client, &Target::at(&args.file, RETRY_TIMEOUT, note)?)
        }
        None if args.if_exists && matches!(args.file.try_exists(), Ok(false)) => report_none(args),
        None => {
            let failed = ClientError::file(format!("open {}", args.file.display()));
            let file = File::open(&args.file).map_err(failed)?;
            let size = file.metadata().ok().map(|metadata| metadata.len());
            from_file(args, client, file, size)
        }
    }
}

/// Restores a single backup. Without a client, the backup is only checked.
fn from_file(
    args: &RestoreArgs,
    client: Option<&Client>,
    mut file: impl Read + Seek,
    size: Option<u64>,
) -> Result<(), ClientError> {
    refuse_flags_of_targets(args)?;
    let name = args.file.display().to_string();
    let piece = args.file.file_name().and_then(|name| Piece::parse(name.to_str()?));
    if piece.is_some() && !args.check {
        note(&format!(
            "warning: {name} is only a piece of a continuous backup; for all of it, name the target, two levels above"
        ));
    }
    if let Some(client) = client.filter(|_| args.anew) {
        let chosen = Chosen::new(args);
        for_each_entry::<ClientError>(&name, progress(size).wrap_read(file), |entry, value| {
            chosen.merge(entry, value);
            Ok(())
        })?;
        return anew::run(args, client, &chosen);
    }
    let summary = check(&name, progress(size).wrap_read(&mut file))?;
    let json = summary.json();
    let sentence = summary.sentence();
    let Some(client) = client else { return report_check(args, &json, &sentence) };
    file.rewind().map_err(ClientError::file(format!("read {name}")))?;
    let sender = Sender::new(client, progress(size));
    let blocks = summary.footer.blocks;
    sender.send_file(&name, file, size).map_err(|cause| {
        cause.after(format!(
            "{} of {blocks} blocks of {name} were restored",
            sender.progress().blocks
        ))
    })?;
    sender.report(args, json, &sentence)
}

/// Restores a continuous backup. Without a client, the backup is only checked.
fn from_target(
    args: &RestoreArgs,
    client: Option<&Client>,
    target: &Target,
) -> Result<(), ClientError> {
    let catalog = read_catalog(args, target)?;
    if args.skip_damaged {
        return from_remains(args, client, target, &catalog);
    }
    // An erasure may be the very mistake that `--user` undoes.
    let repeats_erasures = !args.skip_erasures && args.user.is_empty();
    let selection = match Selection::of(&catalog, args.cluster_id, args.until, repeats_erasures) {
        Err(ArchiveError::Empty { target })
            if remains::unfinished(&catalog, args.cluster_id).is_some() =>
        {
            let error = ArchiveError::Unfinished { target };
            if !args.if_exists {
                return Err(error.into());
            }
            note(&format!("warning: {error}"));
            return report_none(args);
        }
        Err(ArchiveError::Empty { .. }) if args.if_exists => {
            return report_none(args);
        }
        selection => selection?,
    };
    if let Some(client) = client.filter(|_| args.anew) {
        let chosen = Chosen::new(args);
        if args.until.is_none() {
            undeletion::read(&chosen, target, selection, client)?;
        } else {
            selection.for_each_entry(|entry, value| {
                chosen.merge(entry, value);
                Ok(())
            })?;
        }
        return anew::run(args, client, &chosen);
    }
    // This first pass reads and checks every piece, so that a damaged series fails before anything is sent.
    let mut anonymous = Anonymous::default();
    selection.for_each_entry(|entry, _| {
        anonymous.look_at(entry);
        Ok(())
    })?;
    remind(anonymous);
    let summary = selection.summary();
    let sentence = selection.sentence();
    let Some(client) = client else { return report_check(args, &summary, &sentence) };
    let sender = send(client, target, |visit| selection.for_each_entry(visit))?;
    sender.report(args, summary, &sentence)
}

/// Lists the series of a target, and warns if the newest files of a node's own backup are gone.
fn read_catalog<'a>(args: &RestoreArgs, target: &'a Target) -> Result<Catalog<'a>, ArchiveError> {
    let record = Record::read(&Target::at(&args.file, WRITER_TIMEOUT, |_| {})?, WRITER_TIMEOUT);
    let catalog = Catalog::read(target)?;
    match record.map(|record| record?.missing_point(&catalog)) {
        Ok(Some(point)) => note(&format!(
            "warning: {target} lacks its newest files: its node has stored a restore point at {point:.3}, but the target \
             has only older changes; if you have a more complete copy of the target, restore that copy too"
        )),
        Err(error) if is_hiccup(&error) => {
            note(&format!("warning: can't tell whether {target} has its newest files: {error}"));
        }
        // A restore needs only the pieces, and a key may allow nothing else.
        Ok(None) | Err(_) => {}
    }
    Ok(catalog)
}

/// Restores the readable pieces of a continuous backup. Without a client, the gaps are only named.
fn from_remains(
    args: &RestoreArgs,
    client: Option<&Client>,
    target: &Target,
    catalog: &Catalog<'_>,
) -> Result<(), ClientError> {
    let remains = match Remains::find(catalog, args.cluster_id) {
        Err(ArchiveError::Empty { .. }) if args.if_exists => return report_none(args),
        remains => remains?,
    };
    for gap in &remains.gaps {
        note(&format!("warning: {gap}"));
    }
    if remains.is_empty() {
        let problem = format!("no piece of {target} is readable; use another backup");
        return Err(ClientError::NotRestored(problem));
    }
    if !remains.gaps.is_empty() {
        note(
            "warning: the changes in a gap may be lost, so erased users and deleted posts may be back after this \
             restore; repeat your erasures and deletions",
        );
    }
    remind(remains.anonymous);
    let summary = remains.summary();
    let sentence = remains.sentence();
    if let Some(client) = client {
        let sender = send(client, target, |visit| remains.for_each_entry(visit))?;
        return sender.report(args, summary, &sentence);
    }
    if remains.gaps.is_empty() || args.json {
        return report_check(args, &summary, &sentence);
    }
    print(format!("{} is incomplete: {sentence}\n", args.file.display()))
}

/// Sends entries of a target, and returns the sender for its report.
fn send<'a>(
    client: &'a Client,
    target: &Target,
    for_each_entry: impl FnOnce(&mut Visit<'_>) -> Result<(), ClientError>,
) -> Result<Sender<'a>, ClientError> {
    let sender = Sender::new(client, ProgressBar::hidden());
    sender.send_entries(for_each_entry).map_err(|cause| {
        cause.after(format!("{} entries of {target} were restored", sender.progress().entries))
    })?;
    Ok(sender)
}

fn refuse_flags_of_targets(args: &RestoreArgs) -> Result<(), ClientError> {
    let flag = match (args.until, args.cluster_id) {
        (Some(_), _) => "--until",
        (_, Some(_)) => "--cluster-id",
        (None, None) if args.skip_damaged => "--skip-damaged",
        (None, None) => return Ok(()),
    };
    Err(ClientError::Usage(format!(
        "{} is a single backup; remove {flag}, or name the target of `likewise backup --follow`",
        args.file.display()
    )))
}

fn report_none(args: &RestoreArgs) -> Result<(), ClientError> {
    if args.json {
        return print(format!("{}\n", json!({ "exists": false })));
    }
    print(format!("there is no backup at {} yet, so nothing was restored\n", args.file.display()))
}

fn report_check(args: &RestoreArgs, summary: &Value, sentence: &str) -> Result<(), ClientError> {
    print(match args.json {
        true => format!("{summary}\n"),
        false => format!("{} is complete: {sentence}\n", args.file.display()),
    })
}
