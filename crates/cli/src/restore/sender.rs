//! Sends the blocks of a backup to a node, in requests of up to 1 MiB, and reports what the node has made of them.
//!
//! The body of each request is a backup without a footer: the preamble, the header and some blocks. So a node checks each
//! request by itself, and keeps nothing between two requests.

use std::io::Read;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread;

use indicatif::ProgressBar;
use likewise_api::wording::counted;
use likewise_api::writes::RestoredAnswer;
use likewise_archive::reading::for_each_part;
use likewise_args::backup::RestoreArgs;
use likewise_backup::format::{Header, MEDIA_TYPE};
use likewise_backup::reader::{Content, Reader};
use likewise_backup::writer::Writer;
use likewise_import::analysis::batch::REQUEST_BYTES_MAX;
use likewise_state::entry::Entry;
use parking_lot::Mutex;
use serde_json::{Value, json};

use crate::client::Client;
use crate::client::answer::Answer;
use crate::error::ClientError;
use crate::output::{note, print};

const PATH: &str = "/v1/restore";

/// Takes each entry that is to be sent.
pub(super) type Visit<'a> =
    dyn FnMut(Entry<'_>, likewise_state::value::Value) -> Result<(), ClientError> + 'a;

/// The requests that a large backup has open at once. A node merges each of them on another core, and allows eight.
const CONNECTIONS: usize = 4;

/// A smaller backup gets one connection. More would save only seconds, and their buffers could fill a small node that has
/// just enough memory for the likes.
const LARGE_BACKUP_BYTES: u64 = 32 << 20;

/// The requests that one connection sends in a row. So the connections are megabytes apart in the backup, and seldom have
/// posts of the same slot, for whose lock they would wait.
const REQUESTS_IN_A_ROW: usize = 4;

/// Sends a backup.
pub(super) struct Sender<'a> {
    client: &'a Client,
    bar: ProgressBar,
    progress: Mutex<Progress>,
    /// The first request that has failed. No request begins after it.
    failure: Mutex<Option<ClientError>>,
    /// Whether the node has said that it is busy or full. From then on, a connection sends only while it has the `turn`.
    is_crowded: AtomicBool,
    turn: Mutex<()>,
}

/// The sums of the node's answers.
#[derive(Clone, Copy, Default)]
pub(super) struct Progress {
    pub(super) blocks: u64,
    pub(super) entries: u64,
    changed: u64,
    void: u64,
}

#[derive(Default)]
struct Request {
    body: Vec<u8>,
    blocks: u64,
}

/// Collects blocks into requests, and hands those to the connections.
///
/// A backup begins and ends with floors. So its first request ends before any other begins, and its last request begins after
/// all others have ended. Otherwise chance would decide whether a like arrives before or after its deletion. That still
/// happens if the floors need more than one request, and then only changes the counts in the report.
struct Requests<'a> {
    sender: &'a Sender<'a>,
    /// The preamble and the header, with which each request begins.
    head: Vec<u8>,
    /// The request that takes the next block.
    open: Request,
    /// The full requests for the next connection. `None` until the first request has ended.
    full: Option<Vec<Request>>,
    connections: SyncSender<Vec<Request>>,
}

impl Requests<'_> {
    fn push_block(&mut self, bytes: &[u8]) -> Result<(), ClientError> {
        if self.open.body.len() + bytes.len() > REQUEST_BYTES_MAX {
            self.close_request()?;
        }
        if self.open.blocks == 0 {
            self.open.body.extend_from_slice(&self.head);
        }
        self.open.body.extend_from_slice(bytes);
        self.open.blocks += 1;
        Ok(())
    }

    fn close_request(&mut self) -> Result<(), ClientError> {
        let request = std::mem::take(&mut self.open);
        let Some(full) = &mut self.full else {
            self.full = Some(Vec::new());
            return self.sender.post(&request);
        };
        full.push(request);
        if full.len() == REQUESTS_IN_A_ROW { self.hand_over() } else { Ok(()) }
    }

    /// Waits until a connection takes the full requests.
    fn hand_over(&mut self) -> Result<(), ClientError> {
        let full = self.full.as_mut().map(std::mem::take).unwrap_or_default();
        let failure =
            || self.sender.failure.lock().take().expect("connections end only after a failure");
        self.connections.send(full).map_err(|_| failure())
    }
}

impl<'a> Sender<'a> {
    pub(super) fn new(client: &'a Client, bar: ProgressBar) -> Self {
        let (progress, failure, is_crowded, turn) = Default::default();
        Self { client, bar, progress, failure, is_crowded, turn }
    }

    pub(super) fn progress(&self) -> Progress {
        *self.progress.lock()
    }

    /// Sends the blocks of a single backup as they are. The caller has checked the backup, so no block is decompressed.
    pub(super) fn send_file(
        &self,
        name: &str,
        file: impl Read,
        size: Option<u64>,
    ) -> Result<(), ClientError> {
        let connections = if size >= Some(LARGE_BACKUP_BYTES) { CONNECTIONS } else { 1 };
        let sent = self.send(connections, |requests| {
            // The file is not locked, so its checksums are compared again on the way.
            for_each_part(Reader::without_entries(), name, file, |part| {
                match part.content {
                    Content::Header(_) => requests.head = part.bytes,
                    Content::Block(_) => requests.push_block(&part.bytes)?,
                    Content::Footer(_) => {}
                }
                Ok(())
            })
        });
        self.bar.finish_and_clear();
        sent
    }

    /// Sends the entries of many small pieces in full blocks.
    ///
    /// The pieces have likes and their later deletions. One connection keeps that order. Otherwise a deletion
    /// could come first, and the report would count its likes as `void`.
    pub(super) fn send_entries(
        &self,
        for_each_entry: impl FnOnce(&mut Visit<'_>) -> Result<(), ClientError>,
    ) -> Result<(), ClientError> {
        self.send(1, |requests| {
            let (mut writer, head) = Writer::begin(&Header::default());
            requests.head = head;
            for_each_entry(&mut |entry, value| {
                writer.push(entry, value).map_or(Ok(()), |block| requests.push_block(&block))
            })?;
            writer.flush().map_or(Ok(()), |block| requests.push_block(&block))
        })
    }

    /// Lets other threads send the blocks while `collect` finds them, and returns when all requests have ended.
    fn send(
        &self,
        connections: usize,
        collect: impl FnOnce(&mut Requests<'_>) -> Result<(), ClientError>,
    ) -> Result<(), ClientError> {
        let (queue, waiting) = sync_channel(0);
        let waiting = Arc::new(Mutex::new(waiting));
        let last = thread::scope(|scope| {
            // The queue closes when the last of these threads has ended.
            for waiting in std::iter::repeat_n(waiting, connections) {
                scope.spawn(move || self.run_connection(&waiting));
            }
            let (head, open) = Default::default();
            let mut requests =
                Requests { sender: self, head, open, full: None, connections: queue };
            collect(&mut requests)?;
            requests.hand_over()?;
            Ok(requests.open)
        });
        let last = self.failure.lock().take().map_or(last, Err)?;
        if last.blocks == 0 { Ok(()) } else { self.post(&last) }
    }

    /// Sends requests until there are no more, or until any request has failed.
    fn run_connection(&self, waiting: &Mutex<Receiver<Vec<Request>>>) {
        for request in std::iter::from_fn(|| waiting.lock().recv().ok()).flatten() {
            if !self.post_beside_others(&request) {
                return;
            }
        }
    }

    /// Sends a request while other connections send theirs. Returns whether the restore goes on.
    ///
    /// Each open request takes some of the node's memory, and one of its permits. So after the first refusal, the
    /// connections take turns, and the node needs no more room than for one of them.
    fn post_beside_others(&self, request: &Request) -> bool {
        let has_failed = || self.failure.lock().is_some();
        if !self.is_crowded.load(Ordering::Relaxed) && !has_failed() {
            match self.client.post_once(PATH, MEDIA_TYPE, &request.body) {
                Err(ClientError::Refused { retry_after: Some(_), .. }) => {
                    self.is_crowded.store(true, Ordering::Relaxed);
                }
                answer => {
                    return self.goes_on(answer.and_then(|answer| self.count(request, &answer)));
                }
            }
        }
        let _turn = self.turn.lock();
        !has_failed() && self.goes_on(self.post(request))
    }

    /// Keeps the first failure, and returns whether this request has succeeded.
    fn goes_on(&self, result: Result<(), ClientError>) -> bool {
        result.map_err(|error| _ = self.failure.lock().get_or_insert(error)).is_ok()
    }

    /// Sends a request, and repeats it for a while if the node is busy.
    fn post(&self, request: &Request) -> Result<(), ClientError> {
        self.count(request, &self.client.post(PATH, MEDIA_TYPE, &request.body)?)
    }

    fn count(&self, request: &Request, answer: &Answer) -> Result<(), ClientError> {
        let RestoredAnswer { entries, changed, void } = answer.read()?;
        let progress = &mut *self.progress.lock();
        progress.blocks += request.blocks;
        progress.entries = progress.entries.saturating_add(entries);
        progress.changed = progress.changed.saturating_add(changed);
        progress.void = progress.void.saturating_add(void);
        self.bar.inc(request.body.len() as u64);
        Ok(())
    }

    pub(super) fn report(
        &self,
        args: &RestoreArgs,
        mut summary: Value,
        sentence: &str,
    ) -> Result<(), ClientError> {
        let Progress { entries, changed, void, .. } = self.progress();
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
