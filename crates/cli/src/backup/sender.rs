//! Sends the blocks of a backup to a node, in as few requests as possible, and reports what the node has made of them.
//!
//! The body of each request is a backup without a footer: the preamble, the header and some blocks. So a node checks each
//! request by itself, and keeps nothing between two requests.

use std::io::Read;

use indicatif::ProgressBar;
use likewise_api::wording::counted;
use likewise_api::writes::RestoredAnswer;
use likewise_backup::format::{Header, MEDIA_TYPE};
use likewise_backup::reader::{Content, Reader};
use likewise_backup::writer::Writer;
use likewise_import::batch::REQUEST_BYTES_MAX;
use serde_json::{Value, json};

use crate::args::backup::RestoreArgs;
use crate::backup::reading::for_each_part;
use crate::backup::selection::Selection;
use crate::client::Client;
use crate::error::ClientError;
use crate::output::{note, print};

/// The progress of a restore.
pub(super) struct Sender<'a> {
    client: &'a Client,
    bar: ProgressBar,
    /// The preamble and the header, with which each request begins.
    head: Vec<u8>,
    /// The blocks of the next request.
    request: Vec<u8>,
    /// How many blocks were collected so far, and how many of them the node has answered.
    blocks: u64,
    pub(super) answered: u64,
    /// The sums of the node's answers.
    pub(super) entries: u64,
    changed: u64,
    void: u64,
}

impl<'a> Sender<'a> {
    pub(super) fn new(client: &'a Client, bar: ProgressBar) -> Self {
        let (head, request) = (Vec::new(), Vec::new());
        Self { client, bar, head, request, blocks: 0, answered: 0, entries: 0, changed: 0, void: 0 }
    }

    /// Sends the blocks of a single backup as they are. The caller has checked the backup, so no block is decompressed.
    pub(super) fn send_file(&mut self, name: &str, file: impl Read) -> Result<(), ClientError> {
        // The file is not locked, so its checksums are compared again on the way.
        let read = for_each_part(Reader::without_entries(), name, file, |part| {
            match part.content {
                Content::Header(_) => self.head = part.bytes,
                Content::Block(_) => self.push_block(&part.bytes)?,
                Content::Footer(_) => {}
            }
            Ok(())
        });
        let sent = read.and_then(|()| self.flush());
        self.bar.finish_and_clear();
        sent
    }

    /// Sends the entries of many small pieces in full blocks.
    pub(super) fn send_selection(&mut self, selection: &Selection<'_>) -> Result<(), ClientError> {
        let (mut writer, head) = Writer::begin(&Header::default());
        self.head = head;
        selection.for_each_entry(|entry, value| {
            writer.push(entry, value).map_or(Ok(()), |block| self.push_block(&block))
        })?;
        if let Some(block) = writer.flush() {
            self.push_block(&block)?;
        }
        self.flush()
    }

    fn push_block(&mut self, bytes: &[u8]) -> Result<(), ClientError> {
        if self.head.len() + self.request.len() + bytes.len() > REQUEST_BYTES_MAX {
            self.flush()?;
        }
        self.request.extend_from_slice(bytes);
        self.blocks += 1;
        Ok(())
    }

    /// Sends the collected blocks.
    fn flush(&mut self) -> Result<(), ClientError> {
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

    pub(super) fn report(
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
