//! `likewise restore`: checks the whole backup first, then sends it to a node, a few blocks at a time.
//!
//! The `sender` passes a backup, or a `selection` from a continuous one, to the node. The `survey` lists that backup, and
//! `remains` finds what is left of a damaged one. An earlier state keeps the later `erasures`. `anew` undoes a deletion, whose time `undeletion` finds.
//!
//! Sending a block twice has no effect, so an interrupted restore can simply be started again.

use std::fs::File;
use std::io::{self, Read, Seek};
use std::time::Duration;

use indicatif::ProgressBar;
use likewise_archive::anonymous::Anonymous;
use likewise_archive::catalog::backup_below;
use likewise_archive::error::ArchiveError;
use likewise_archive::piece::Piece;
use likewise_archive::reading::for_each_entry;
use likewise_archive::s3::transfer::Download;
use likewise_archive::s3::{RETRY_TIMEOUT, S3, is_hiccup};
use likewise_archive::target::Target;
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
use crate::restore::survey::Survey;
use crate::transfer::{is_dash, progress};

mod survey;
mod erasures;
mod selection;
mod remains;
mod sender;
mod anew;
mod undeletion;

/// With `--skip-damaged`, how long each of two attempts at a piece repeats its request while the store fails.
const PIECE_RETRY_TIMEOUT: Duration = Duration::from_secs(15);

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
            None => {
                let mut target = Target::in_s3(s3, note);
                if args.skip_damaged
                    && let Some(impatient) = S3::of(&args.file, PIECE_RETRY_TIMEOUT, note)?
                {
                    target = target.giving_up_on_pieces(impatient);
                }
                from_target(args, client, &target)
            }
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
    if is_piece(args) && !args.skip_damaged {
        return Err(ClientError::NotRestored(format!(
            "{name} is only a piece of a continuous backup; for all of it, name the target, two levels above; for this piece \
             alone, add --skip-damaged"
        )));
    }
    if let Some(client) = client.filter(|_| args.anew) {
        let chosen = Chosen::new(args);
        for_each_entry::<ClientError>(&name, progress(size).wrap_read(file), |entry, value| {
            chosen.merge(entry, value);
            Ok(())
        })?;
        return anew::run(args, client, &chosen, None);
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
    let survey = Survey::of(args, target)?;
    if args.skip_damaged {
        return from_remains(args, client, target, &survey);
    }
    // An erasure may be the very mistake that `--user` undoes.
    let repeats_erasures = !args.skip_erasures && args.user.is_empty();
    survey.check_end(args.until, repeats_erasures)?;
    let selected = Selection::of(&survey.catalog, &survey.late, args.cluster_id, args.until);
    let mut selection = match selected {
        Err(ArchiveError::Empty { target })
            if survey::unfinished(&survey.catalog, args.cluster_id).is_some() =>
        {
            let error = ArchiveError::Unfinished { target };
            if !args.if_exists {
                return Err(error.into());
            }
            note(&format!("warning: {error}"));
            return report_none(args);
        }
        Err(error @ ArchiveError::Empty { .. }) => return without_backup(args, target, error),
        selection => selection?,
    };
    if args.until.is_some() && repeats_erasures {
        selection.add_later_erasures(&survey.catalog).map_err(naming_the_flag)?;
    }
    if let Some(client) = client.filter(|_| args.anew) {
        let chosen = Chosen::new(args);
        let point = args.until.map(|_| selection.point());
        if args.until.is_none() {
            undeletion::read(&chosen, target, selection, client)?;
        } else {
            selection.for_each_entry(|entry, value| {
                chosen.merge(entry, value);
                Ok(())
            })?;
        }
        return anew::run(args, client, &chosen, point);
    }
    // This first pass reads and checks every piece, so that a damaged series fails before anything is sent.
    let mut anonymous = Anonymous::default();
    let checked = selection.for_each_entry(|entry, _| {
        anonymous.look_at(entry);
        Ok(())
    });
    checked.map_err(naming_the_flag)?;
    remind(anonymous);
    let summary = selection.summary();
    let sentence = selection.sentence();
    let Some(client) = client else { return report_check(args, &summary, &sentence) };
    let sender = send(client, target, |visit| selection.for_each_entry(visit))?;
    sender.report(args, summary, &sentence)
}

/// Adds the way out to the error of a read, if `--skip-damaged` would skip that piece.
fn naming_the_flag(error: ClientError) -> ClientError {
    match error {
        ClientError::Archive(error) if error.is_denial() || is_hiccup(&error) => {
            ClientError::NotRestored(format!(
                "{error}; if only this piece fails, `likewise restore` merges all other pieces with `--skip-damaged`"
            ))
        }
        error => error,
    }
}

/// Ends the command for a target without a backup. `--if-exists` must not hide a backup that is one folder deeper.
fn without_backup(
    args: &RestoreArgs,
    target: &Target,
    error: ArchiveError,
) -> Result<(), ClientError> {
    match backup_below(target) {
        Some(folder) => Err(ClientError::NotRestored(format!(
            "{target} has no backup, but the folder {folder} has one; name that folder"
        ))),
        None if args.if_exists => report_none(args),
        None => Err(error.into()),
    }
}

/// Restores the readable pieces of a continuous backup. Without a client, the gaps are only named.
fn from_remains(
    args: &RestoreArgs,
    client: Option<&Client>,
    target: &Target,
    survey: &Survey<'_>,
) -> Result<(), ClientError> {
    let remains = match Remains::find(survey, args.cluster_id) {
        Err(error @ ArchiveError::Empty { .. }) => return without_backup(args, target, error),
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

fn is_piece(args: &RestoreArgs) -> bool {
    args.file.file_name().and_then(|name| Piece::parse(name.to_str()?)).is_some()
}

fn refuse_flags_of_targets(args: &RestoreArgs) -> Result<(), ClientError> {
    let flag = match (args.until, args.cluster_id) {
        (Some(_), _) => "--until",
        (_, Some(_)) => "--cluster-id",
        (None, None) if args.skip_damaged && !is_piece(args) => "--skip-damaged",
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
