//! `likewise restore`: checks the whole file first, then sends it to a node, a few blocks at a time.
//!
//! Sending a block twice has no effect, so an interrupted restore can simply be started again.

use std::io::{self, Read, Seek, Write};

use indicatif::ProgressBar;
use likewise_backup::error::BackupError;
use likewise_backup::format::{Footer, Header, MEDIA_TYPE};
use likewise_backup::reader::{Content, Part, Reader};
use likewise_server::http::handlers::restore::RestoredAnswer;
use serde_json::json;

use crate::args::backup::RestoreArgs;
use crate::backup::anew;
use crate::backup::take::{check, open, sentence, summary, unread};
use crate::client::{Client, ClientError, counted};
use crate::commands::print;
use crate::transfer::{BLOCK_BYTES, is_dash, progress};

/// Bytes of blocks per request, or one block more. Small enough for a smooth progress bar and for
/// slow disks, large enough to make the round trip negligible.
const REQUEST_BYTES: usize = 1 << 20;

/// Runs `likewise restore`.
///
/// # Errors
/// If the file can't be read or is damaged, or the node can't be reached or rejects the request.
pub(crate) fn run(args: &RestoreArgs) -> Result<(), ClientError> {
    let name = args.file.display().to_string();
    if args.check {
        let (header, footer) = if is_dash(&args.file) {
            checked("standard input", &mut io::stdin().lock(), &progress(None))?
        } else {
            let mut file = open(&args.file)?;
            let bar = progress(file.metadata().ok().map(|metadata| metadata.len()));
            checked(&name, &mut file, &bar)?
        };
        return print(match args.json {
            true => format!("{}\n", summary(&header, &footer)),
            false => format!("{name} is complete: {}\n", sentence(&header, &footer)),
        });
    }
    if is_dash(&args.file) {
        return Err(ClientError::Unchecked);
    }
    let client = Client::of(&args.node)?;
    let mut file = open(&args.file)?;
    let size = file.metadata().ok().map(|metadata| metadata.len());
    if args.anew {
        return anew::run(args, &client, &mut progress(size).wrap_read(file));
    }
    let (header, footer) = checked(&name, &mut file, &progress(size))?;
    file.rewind().map_err(unread(&name))?;
    let mut sent = Sent::new(&client, &name, progress(size));
    // The file is not locked, so it is checked again on the way.
    let result =
        for_each_part(&name, &mut file, |part| sent.part(part)).and_then(|()| sent.request());
    sent.bar.finish_and_clear();
    result.map_err(|cause| sent.interrupted(cause, &footer))?;
    if sent.void > 0 {
        let _ = writeln!(
            io::stderr(),
            "later clears or deletions keep {} away; to undo one, add --anew with --post or --user",
            counted(sent.void, "like")
        );
    }
    print(sent.report(args.json, &header, &footer))
}

/// Reads and checks a whole backup.
pub(super) fn for_each_part(
    name: &str,
    file: &mut impl Read,
    mut visit: impl FnMut(Part) -> Result<(), ClientError>,
) -> Result<(), ClientError> {
    let mut reader = Reader::default();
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

fn checked(
    name: &str,
    input: &mut impl Read,
    bar: &ProgressBar,
) -> Result<(Header, Footer), ClientError> {
    let found = check(input, |bytes| bar.inc(bytes as u64));
    bar.finish_and_clear();
    found.map_err(unread(name))?.map_err(damaged(name))
}

fn damaged(name: &str) -> impl Fn(BackupError) -> ClientError + use<> {
    let file = name.to_owned();
    move |error| ClientError::Damaged { file: file.clone(), error }
}

/// The progress of a restore.
struct Sent<'a> {
    client: &'a Client,
    name: &'a str,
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
    fn new(client: &'a Client, name: &'a str, bar: ProgressBar) -> Self {
        let (head, request) = (Vec::new(), Vec::new());
        Self {
            client,
            name,
            bar,
            head,
            request,
            blocks: 0,
            answered: 0,
            entries: 0,
            changed: 0,
            void: 0,
        }
    }

    fn part(&mut self, part: Part) -> Result<(), ClientError> {
        match part.content {
            Content::Header(_) => self.head = part.bytes,
            Content::Block(_) => {
                self.request.extend_from_slice(&part.bytes);
                self.blocks += 1;
            }
            Content::Footer(_) => {}
        }
        if self.request.len() >= REQUEST_BYTES { self.request() } else { Ok(()) }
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

    fn interrupted(&self, cause: ClientError, footer: &Footer) -> ClientError {
        let after =
            format!("{} of {} blocks of {} were restored", self.answered, footer.blocks, self.name);
        ClientError::Interrupted { after, cause: Box::new(cause) }
    }

    fn report(&self, as_json: bool, header: &Header, footer: &Footer) -> String {
        if as_json {
            let mut report = summary(header, footer);
            report["restored"] = json!(self.entries);
            report["changed"] = json!(self.changed);
            report["void"] = json!(self.void);
            return format!("{report}\n");
        }
        format!(
            "restored {}: {}; {} of {} entries changed something on the node\n",
            self.name,
            sentence(header, footer),
            self.changed,
            self.entries
        )
    }
}
