//! `likewise restore`: checks the whole backup first, then sends it to a node, a few blocks at a time.
//!
//! Sending a block twice has no effect, so an interrupted restore can simply be started again.

use std::io::{self, Read, Seek};

use indicatif::ProgressBar;
use likewise_api::wording::counted;
use likewise_api::writes::RestoredAnswer;
use likewise_backup::error::BackupError;
use likewise_backup::format::{Footer, Header, MEDIA_TYPE};
use likewise_backup::reader::{Content, Part, Reader};
use likewise_backup::writer::Writer;
use likewise_import::batch::REQUEST_BYTES_MAX;
use serde_json::{Value, json};

use crate::args::backup::RestoreArgs;
use crate::backup::anew::{self, Chosen};
use crate::backup::anonymous::Anonymous;
use crate::backup::piece::Piece;
use crate::backup::s3::transfer::Download;
use crate::backup::s3::{RETRY_TIMEOUT, S3};
use crate::backup::selection::Selection;
use crate::backup::take::{open, sentence, summary, unread};
use crate::backup::target::Target;
use crate::backup::undeletion;
use crate::client::Client;
use crate::error::ClientError;
use crate::error::target::TargetError;
use crate::output::{note, print};
use crate::transfer::{BLOCK_BYTES, is_dash, progress};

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
        let (header, footer) = checked("standard input", io::stdin().lock(), &progress(None))?;
        return report_check(args, &summary(&header, &footer), &sentence(&header, &footer));
    }
    let client = if args.check { None } else { Some(Client::of(&args.node)?) };
    let client = client.as_ref();
    match S3::of(&args.file, RETRY_TIMEOUT)? {
        Some(s3) => match s3.size_unless_prefix()? {
            Some(size) => from_file(args, client, Download::begin(s3, size), Some(size)),
            None => from_target(args, client, &Target::S3(Box::new(s3))),
        },
        None if args.file.is_dir() => from_target(args, client, &Target::Folder(args.file.clone())),
        None if args.if_exists && matches!(args.file.try_exists(), Ok(false)) => report_none(args),
        None => {
            let file = open(&args.file)?;
            let size = file.metadata().ok().map(|metadata| metadata.len());
            from_file(args, client, file, size)
        }
    }
}

/// Restores a single backup. Without a client, it only checks.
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
        for_each_part(&name, &mut progress(size).wrap_read(file), |part| {
            if let Content::Block(block) = part.content {
                block.entries().for_each(|(entry, value)| chosen.merge(entry, value));
            }
            Ok(())
        })?;
        return anew::run(args, client, &chosen);
    }
    let (header, footer) = checked(&name, &mut file, &progress(size))?;
    let (summary, sentence) = (summary(&header, &footer), sentence(&header, &footer));
    let Some(client) = client else { return report_check(args, &summary, &sentence) };
    file.rewind().map_err(unread(&name))?;
    let mut sent = Sent::new(client, progress(size));
    // The file is not locked, so its checksums are compared again on the way.
    let result = read_parts(Reader::without_entries(), &name, &mut file, |part| sent.part(part))
        .and_then(|()| sent.request());
    sent.bar.finish_and_clear();
    result.map_err(|cause| ClientError::Interrupted {
        after: format!("{} of {} blocks of {name} were restored", sent.answered, footer.blocks),
        cause: Box::new(cause),
    })?;
    sent.report(args, summary, &sentence)
}

/// Restores a continuous backup. Without a client, it only checks.
fn from_target(
    args: &RestoreArgs,
    client: Option<&Client>,
    target: &Target,
) -> Result<(), ClientError> {
    // An erasure may be the very mistake that `--user` undoes.
    let repeats_erasures = !args.skip_erasures && args.user.is_empty();
    let selection = match Selection::of(target, args.cluster_id, args.until, repeats_erasures) {
        Err(ClientError::Target(TargetError::Empty { .. })) if args.if_exists => {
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
    let mut anonymous = Anonymous::default();
    selection.for_each_entry(|entry, _| {
        anonymous.look_at(entry);
        Ok(())
    })?;
    anonymous.remind();
    let (summary, sentence) = (selection.summary(), selection.sentence());
    let Some(client) = client else { return report_check(args, &summary, &sentence) };
    let mut sent = Sent::new(client, ProgressBar::hidden());
    sent.selection(&selection).map_err(|cause| ClientError::Interrupted {
        after: format!("{} entries of {target} were restored", sent.entries),
        cause: Box::new(cause),
    })?;
    sent.report(args, summary, &sentence)
}

fn refuse_flags_of_targets(args: &RestoreArgs) -> Result<(), ClientError> {
    let flag = match (args.until, args.cluster_id) {
        (Some(_), _) => "--until",
        (_, Some(_)) => "--cluster-id",
        (None, None) => return Ok(()),
    };
    Err(ClientError::Usage(format!(
        "{} is a single backup; remove {flag}, or name the target of `likewise backup --follow`",
        args.file.display()
    )))
}

fn report_none(args: &RestoreArgs) -> Result<(), ClientError> {
    print(match args.json {
        true => format!("{}\n", json!({ "exists": false })),
        false => {
            format!("there is no backup at {} yet, so nothing was restored\n", args.file.display())
        }
    })
}

fn report_check(args: &RestoreArgs, summary: &Value, sentence: &str) -> Result<(), ClientError> {
    print(match args.json {
        true => format!("{summary}\n"),
        false => format!("{} is complete: {sentence}\n", args.file.display()),
    })
}

/// Reads and checks a whole backup.
pub(super) fn for_each_part(
    name: &str,
    file: &mut impl Read,
    visit: impl FnMut(Part) -> Result<(), ClientError>,
) -> Result<(), ClientError> {
    read_parts(Reader::default(), name, file, visit)
}

fn read_parts(
    mut reader: Reader,
    name: &str,
    file: &mut impl Read,
    mut visit: impl FnMut(Part) -> Result<(), ClientError>,
) -> Result<(), ClientError> {
    let mut piece = vec![0; BLOCK_BYTES];
    loop {
        let bytes = match file.read(&mut piece) {
            Ok(0) => return reader.finish().map(drop).map_err(damaged(name)),
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
            Err(error) => return Err(unread(name)(error)),
        };
        reader.push(&piece[..bytes]);
        while let Some(part) = reader.next_part().map_err(damaged(name))? {
            visit(part)?;
        }
    }
}

/// Checks a whole backup, using little memory, and returns its header and footer. It tells the user if a secret is needed too.
pub(super) fn check(name: &str, input: &mut impl Read) -> Result<(Header, Footer), ClientError> {
    let (mut header, mut footer) = (Header::default(), Footer::default());
    let mut anonymous = Anonymous::default();
    for_each_part(name, input, |part| {
        anonymous.look_into(&part.content);
        match part.content {
            Content::Header(found) => header = found,
            Content::Footer(found) => footer = found,
            Content::Block(_) => {}
        }
        Ok(())
    })?;
    anonymous.remind();
    Ok((header, footer))
}

fn checked(
    name: &str,
    input: impl Read,
    bar: &ProgressBar,
) -> Result<(Header, Footer), ClientError> {
    let found = check(name, &mut bar.wrap_read(input));
    bar.finish_and_clear();
    found
}

fn damaged(name: &str) -> impl Fn(BackupError) -> ClientError + use<> {
    let file = name.to_owned();
    move |error| ClientError::Damaged { file: file.clone(), error }
}

/// The progress of a restore.
struct Sent<'a> {
    client: &'a Client,
    bar: ProgressBar,
    /// Preamble and header, the start of each request.
    head: Vec<u8>,
    request: Vec<u8>,
    blocks: u64,
    answered: u64,
    entries: u64,
    changed: u64,
    void: u64,
}

impl<'a> Sent<'a> {
    fn new(client: &'a Client, bar: ProgressBar) -> Self {
        let (head, request) = (Vec::new(), Vec::new());
        Self { client, bar, head, request, blocks: 0, answered: 0, entries: 0, changed: 0, void: 0 }
    }

    fn part(&mut self, part: Part) -> Result<(), ClientError> {
        match part.content {
            Content::Header(_) => self.head = part.bytes,
            Content::Block(_) => self.block(&part.bytes)?,
            Content::Footer(_) => {}
        }
        Ok(())
    }

    /// Sends the entries of many small pieces in full blocks.
    fn selection(&mut self, selection: &Selection<'_>) -> Result<(), ClientError> {
        let (mut writer, head) = Writer::begin(&Header::default());
        self.head = head;
        selection.for_each_entry(|entry, value| {
            writer.push(entry, value).map_or(Ok(()), |block| self.block(&block))
        })?;
        if let Some(block) = writer.flush() {
            self.block(&block)?;
        }
        self.request()
    }

    fn block(&mut self, bytes: &[u8]) -> Result<(), ClientError> {
        if self.head.len() + self.request.len() + bytes.len() > REQUEST_BYTES_MAX {
            self.request()?;
        }
        self.request.extend_from_slice(bytes);
        self.blocks += 1;
        Ok(())
    }

    /// Sends the collected blocks.
    fn request(&mut self) -> Result<(), ClientError> {
        if self.request.is_empty() {
            return Ok(());
        }
        let body = [&self.head[..], &self.request].concat();
        let answer = self.client.post("/v1/restore", MEDIA_TYPE, &body)?;
        let RestoredAnswer { entries, changed, void } = answer.read()?;
        self.void = self.void.saturating_add(void);
        self.entries = self.entries.saturating_add(entries);
        self.changed = self.changed.saturating_add(changed);
        self.answered = self.blocks;
        self.bar.inc(self.request.len() as u64);
        self.request.clear();
        Ok(())
    }

    fn report(
        &self,
        args: &RestoreArgs,
        mut summary: Value,
        sentence: &str,
    ) -> Result<(), ClientError> {
        let Self { entries, changed, void, .. } = *self;
        if void > 0 {
            note(&format!(
                "later clears, deletions or erasures keep {} away; to undo one, add --anew with --post or --user",
                counted(void, "like")
            ));
        }
        if args.json {
            summary["restored"] = json!(entries);
            summary["changed"] = json!(changed);
            summary["void"] = json!(void);
            return print(format!("{summary}\n"));
        }
        print(format!(
            "restored {}: {sentence}; {changed} of {entries} entries changed something on the node\n",
            args.file.display()
        ))
    }
}
