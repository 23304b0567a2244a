//! `POST /v1/restore`: verifies and merges the blocks of a backup.
//!
//! A restore needs the permission `admin`. A forged backup can give a like or a deletion the highest version, and
//! no later write can undo that.
//!
//! A restore has no consistency above `local`. It is safe on a voter, because it only merges, and so the voter forgets nothing.
//!
//! A request merges its blocks one after the other, and `likewise restore` sends several requests at once. Neighboring blocks
//! have posts of the same slot, so threads that shared one request would mostly wait for each other.

use std::panic::resume_unwind;

use axum::body::Body;
use axum::response::Response;
use likewise_api::writes::RestoredAnswer;
use likewise_backup::format::BLOCK_ENTRIES_MAX;
use likewise_backup::reader::{Content, Reader};
use likewise_node::node::RequestError;
use likewise_replica::limits::WRITES_MAX;
use likewise_replica::request::write::{Outcome, Writes, concerns_floor};
use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::length::CausalLength;
use likewise_state::value::Value;
use tokio::runtime::Handle;
use tokio::task::spawn_blocking;

use crate::api::Api;
use crate::http::chunks::{ChunkSize, Chunks};
use crate::http::handlers::backup::check_complete;
use crate::http::request::body::BulkBody;
use crate::http::request::call::Call;
use crate::http::request::parameter::{Form, Parameter, parameters, query};
use crate::http::response::error::ApiError;
use crate::http::response::json;
use crate::http::writes::PendingOutcome;
use crate::presence::Presence;

const DRY_RUN: Parameter = query(
    "dry_run",
    Form::Boolean,
    "`true` to merge nothing. `changed` then counts the entries whose version the cluster lacks",
);

parameters!(ToWrite: DRY_RUN);

/// Merges a backup, or some of its blocks.
///
/// The body consists of the first 20 bytes of a backup and its header, followed by any of its blocks, or by all blocks
/// and the footer. Each like is set to the version in the backup unless the node has a higher one, so a restore can
/// be repeated, and newer changes stay. But a cluster that has lost its likes counts versions from 0 again, so a restore
/// can undo the clicks since that loss.
///
/// The response arrives once everything is durable on a majority of the voters, or as `--min-copies` requires.
/// A damaged block ends the request after the blocks before it were merged. To avoid that,
/// check the whole backup first, as `likewise restore` does.
#[utoipa::path(
    post, path = "/v1/restore", operation_id = "restoreBackup", tag = "operation",
    params(ToWrite),
    request_body(content = [u8], content_type = "application/vnd.likewise.backup",
        description = "The header of a backup, then its blocks; at most 1 GiB. Send at least 1 KiB every 30 seconds"),
    responses((status = 200, description = "The entries are merged and durable", body = RestoredAnswer)),
)]
pub(crate) async fn write(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, uri, body, .. } = call;
    let is_dry_run = ToWrite::parse(uri)?.is_set(&DRY_RUN)?;
    let _permit = api.bulk_permit(body)?;
    if is_dry_run {
        return Ok(json(&compare(api, body).await?));
    }
    let mut restore = Restore {
        api,
        in_flight: Chunks::new(api, body),
        is_after_user_floor: false,
        answer: RestoredAnswer::default(),
    };
    let read = restore.read(body).await;
    // Always wait for the entries in flight, so that the response counts them.
    let persisted = restore.wait_for_all().await;
    match read.and(persisted) {
        Ok(()) => Ok(json(&restore.answer)),
        Err(error) => Err(error.after_accepting("entries", restore.answer.entries)),
    }
}

/// Counts the entries of a body that the cluster lacks.
async fn compare(api: &Api, body: &mut Body) -> Result<RestoredAnswer, ApiError> {
    check_complete(api)?;
    let mut blocks = Blocks::of(api, body);
    let mut answer = RestoredAnswer::default();
    while let Some(block) = blocks.next().await? {
        answer.entries += block.len() as u64;
        answer.changed += api.node.lacking(&block).await?;
    }
    Ok(answer)
}

/// The blocks of a body, as they arrive.
struct Blocks<'a> {
    body: BulkBody<'a>,
    reader: Reader,
}

impl<'a> Blocks<'a> {
    fn of(api: &Api, body: &'a mut Body) -> Self {
        Self { body: BulkBody::new(body, api.limits.bulk_pace_time), reader: Reader::default() }
    }

    async fn next(&mut self) -> Result<Option<Delta>, ApiError> {
        loop {
            while let Some(part) = self.reader.next_part().map_err(ApiError::Backup)? {
                if let Content::Block(block) = part.content {
                    return Ok(Some(block));
                }
            }
            let Some(data) = self.body.next().await? else {
                self.reader.pause().map_err(ApiError::Backup)?;
                return Ok(None);
            };
            self.reader.push(&data);
        }
    }
}

/// The state of one request.
struct Restore<'a> {
    api: &'a Api,
    /// Each chunk has the lengths of its entries.
    in_flight: Chunks<'a, Vec<CausalLength>>,
    /// Whether the floor of a user was sent since the last wait for all chunks.
    is_after_user_floor: bool,
    answer: RestoredAnswer,
}

/// Some entries of a block, and the length of each.
#[derive(Default)]
struct Entries {
    writes: Writes,
    lengths: Vec<CausalLength>,
    has_user_floor: bool,
}

/// [`Entries`] that are not durable yet.
struct Submitted {
    outcome: PendingOutcome,
    bytes: usize,
    lengths: Vec<CausalLength>,
}

impl Entries {
    /// Divides a block into its likes, and the entries that change or imply a floor, which then come second. Only the
    /// replica's thread can merge those, and a single deleted post must not make that thread merge the whole block.
    ///
    /// A block with the floor of a user stays whole, so that no like of an erased user gets ahead of the erasure.
    fn of_block(block: &Delta) -> [Self; 2] {
        const { assert!(BLOCK_ENTRIES_MAX <= WRITES_MAX) };
        let (mut likes, mut floors) = (Self::default(), Self::default());
        for (entry, value) in block.entries() {
            let part = if concerns_floor(entry, value) { &mut floors } else { &mut likes };
            part.push(entry, value);
        }
        if floors.has_user_floor {
            (likes, floors) = Default::default();
            block.entries().for_each(|(entry, value)| floors.push(entry, value));
        }
        [likes, floors]
    }

    fn push(&mut self, entry: Entry<'_>, value: Value) {
        self.writes.push_entry(entry, value);
        self.lengths.push(value.length());
        self.has_user_floor |= entry.post().is_none();
    }

    /// Gives the entries to the node, if there are any. Usually the calling thread merges them.
    async fn submit(self, api: &Api) -> Option<Submitted> {
        if self.writes.is_empty() {
            return None;
        }
        let bytes = self.writes.bytes();
        let outcome = api.submit(self.writes, Presence::Assumed).await;
        Some(Submitted { outcome, bytes, lengths: self.lengths })
    }
}

impl Restore<'_> {
    /// Reads the whole body and sends each block to the node as soon as it is complete.
    async fn read(&mut self, body: &mut Body) -> Result<(), ApiError> {
        let mut blocks = Blocks::of(self.api, body);
        while let Some(block) = blocks.next().await? {
            self.send_in_chunks(block).await?;
        }
        Ok(())
    }

    /// Sends a block as it is, or as several smaller blocks if a chunk must be small at present.
    async fn send_in_chunks(&mut self, block: Delta) -> Result<(), ApiError> {
        let size = chunk_size(&block);
        let mut size_max = self.in_flight.size_max();
        if size.writes <= size_max.writes && size.bytes <= size_max.bytes {
            return self.send(block).await;
        }
        let mut chunk = Delta::default();
        for (entry, value) in block.entries() {
            if chunk_size(&chunk).reaches(size_max) {
                self.send(std::mem::take(&mut chunk)).await?;
                size_max = self.in_flight.size_max();
            }
            chunk.push(entry, value);
        }
        self.send(chunk).await
    }

    /// Merges a block on another thread, which leaves the workers to the clients. Waits while too many blocks are in flight.
    async fn send(&mut self, block: Delta) -> Result<(), ApiError> {
        if self.is_after_user_floor && block.likes().next().is_some() {
            // A like of that user must not get ahead of the floor.
            self.wait_for_all().await?;
            self.is_after_user_floor = false;
        }
        let count = |outcomes, lengths| count(&mut self.answer, outcomes, lengths);
        self.in_flight.wait_for_turn(chunk_size(&block), count).await?;
        let api = self.api.clone();
        let permit = api.restore_threads.clone().acquire_owned().await.expect("it is never closed");
        let merged = spawn_blocking(move || {
            let _permit = permit;
            let parts = Entries::of_block(&block);
            let has_user_floor = parts.iter().any(|part| part.has_user_floor);
            let submit = |part: Entries| Handle::current().block_on(part.submit(&api));
            (parts.into_iter().filter_map(submit).collect::<Vec<_>>(), has_user_floor)
        });
        let (submitted, has_user_floor) =
            merged.await.map_err(|error| match error.try_into_panic() {
                Ok(panic) => resume_unwind(panic),
                Err(_) => RequestError::ShuttingDown,
            })?;
        for Submitted { outcome, bytes, lengths } in submitted {
            self.in_flight.push(outcome, bytes, lengths);
        }
        self.is_after_user_floor |= has_user_floor;
        Ok(())
    }

    /// Waits for all entries in flight, and returns the first error.
    async fn wait_for_all(&mut self) -> Result<(), ApiError> {
        let count = |outcomes, lengths| count(&mut self.answer, outcomes, lengths);
        self.in_flight.wait_for_all(count).await
    }
}

/// Adds the outcomes of a chunk to the response.
fn count(
    answer: &mut RestoredAnswer,
    outcomes: Vec<Outcome>,
    lengths: Vec<CausalLength>,
) -> Result<(), ApiError> {
    let mut first_refusal = None;
    for (outcome, length) in outcomes.into_iter().zip(lengths) {
        match outcome {
            Ok(written) => {
                answer.entries += 1;
                answer.changed += u64::from(written.changed);
                answer.void += u64::from(length.liked() && written.is_void(length));
            }
            // The memory is full, or some members would not understand a deletion in the backup.
            Err(refusal) => first_refusal = first_refusal.or(Some(refusal)),
        }
    }
    first_refusal.map_or(Ok(()), |refusal| Err(refusal.into()))
}

fn chunk_size(block: &Delta) -> ChunkSize {
    ChunkSize { writes: block.len(), bytes: block.as_bytes().len() }
}
