//! `POST /v1/restore`: verifies and merges the blocks of a backup.
//!
//! A restore needs the permission `admin`. A forged backup can give a like or a deletion the highest version, and
//! no later write can undo that.
//!
//! A restore does not wait for voters. It is safe on a voter, because it only merges, and so the voter forgets nothing.

use std::collections::VecDeque;

use axum::body::Body;
use axum::response::Response;
use likewise_api::writes::RestoredAnswer;
use likewise_backup::format::BLOCK_ENTRIES_MAX;
use likewise_backup::reader::{Content, Reader};
use likewise_replica::limits::WRITES_MAX;
use likewise_replica::request::write::Writes;
use likewise_state::delta::Delta;
use likewise_state::length::CausalLength;

use crate::api::Api;
use crate::http::limits::CHUNKS_IN_FLIGHT_MAX;
use crate::http::request::body::BulkBody;
use crate::http::request::call::Call;
use crate::http::request::parameters::Parameters;
use crate::http::response::error::ApiError;
use crate::http::response::json;
use crate::http::writes::PendingOutcome;
use crate::presence::Presence;

/// Merges a backup, or some of its blocks.
///
/// The body consists of the first 20 bytes of a backup and its header, followed by any of its blocks, or by all blocks
/// and the footer. Each like is set to the version in the backup unless the node has a later one, so a restore never
/// undoes newer changes and can be repeated. The response arrives once everything is durable on this node; other nodes
/// then receive it as usual. A damaged block ends the request after the blocks before it were merged. To avoid that,
/// check the whole backup first, as `likewise restore` does.
#[utoipa::path(
    post, path = "/v1/restore", operation_id = "restoreBackup", tag = "operation",
    request_body(content = [u8], content_type = "application/vnd.likewise.backup",
        description = "The header of a backup, then its blocks; at most 1 GiB. Send at least 1 KiB every 30 seconds"),
    responses((status = 200, description = "The entries are merged and durable", body = RestoredAnswer)),
)]
pub(crate) async fn write(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, uri, body, .. } = call;
    Parameters::parse(uri, &[])?;
    let _permit = api.bulk_permit(body)?;
    let mut restore =
        Restore { api, in_flight: VecDeque::new(), answer: RestoredAnswer::default() };
    let read = restore.read(body).await;
    // Always wait for the entries in flight, so that the response counts them.
    let persisted = restore.wait_until_in_flight(0).await;
    match read.and(persisted) {
        Ok(()) => Ok(json(&restore.answer)),
        Err(error) => Err(error.after_accepting("entries", restore.answer.entries)),
    }
}

/// The state of one request.
struct Restore<'a> {
    api: &'a Api,
    /// The blocks that the node is merging, with the lengths of their entries.
    in_flight: VecDeque<(PendingOutcome, Vec<CausalLength>)>,
    answer: RestoredAnswer,
}

impl Restore<'_> {
    /// Reads the whole body and sends each block to the node as soon as it is complete.
    async fn read(&mut self, body: &mut Body) -> Result<(), ApiError> {
        let mut body = BulkBody::new(body, self.api.limits.bulk_pace_time);
        let mut reader = Reader::default();
        while let Some(data) = body.next().await? {
            reader.push(&data);
            while let Some(part) = reader.next_part().map_err(ApiError::Backup)? {
                if let Content::Block(entries) = part.content {
                    self.send(&entries).await?;
                }
            }
        }
        reader.pause().map_err(ApiError::Backup)
    }

    /// Sends the entries of a block to the node. Waits while too many are in flight.
    async fn send(&mut self, entries: &Delta) -> Result<(), ApiError> {
        const { assert!(BLOCK_ENTRIES_MAX <= WRITES_MAX) };
        let mut writes = Writes::default();
        let mut lengths = Vec::with_capacity(entries.len());
        for (entry, value) in entries.entries() {
            writes.push_entry(entry, value);
            lengths.push(value.length());
        }
        if !writes.is_empty() {
            self.wait_until_in_flight(CHUNKS_IN_FLIGHT_MAX - 1).await?;
            self.in_flight.push_back((self.api.submit(writes, Presence::Assumed).await, lengths));
        }
        Ok(())
    }

    /// Waits until at most `left` writes are in flight, and returns the first error.
    async fn wait_until_in_flight(&mut self, left: usize) -> Result<(), ApiError> {
        let mut result = Ok(());
        while self.in_flight.len() > left {
            let Some((outcome, lengths)) = self.in_flight.pop_front() else { break };
            match outcome.await {
                Ok(outcomes) => {
                    // The memory is full, or some members would not understand a deletion in the backup.
                    if let Some(&refusal) =
                        outcomes.iter().find_map(|outcome| outcome.as_ref().err())
                    {
                        result = result.and_then(|()| Err(ApiError::from(refusal)));
                    }
                    for (outcome, length) in outcomes.iter().zip(lengths) {
                        let Ok(written) = outcome else { continue };
                        self.answer.entries += 1;
                        self.answer.changed += u64::from(written.changed);
                        self.answer.void += u64::from(length.liked() && written.is_void(length));
                    }
                }
                Err(error) => result = result.and(Err(error)),
            }
        }
        result
    }
}
