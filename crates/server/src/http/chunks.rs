//! How a bulk request gives its writes to the node: in *chunks*, of which a few are in flight at a time.
//!
//! A click waits for all writes that are ahead of it. Two rules keep that wait short:
//!
//! - While users click, the chunks are small, and the request [rests](likewise_replica::replication::pace) between them.
//! - If writes wait for copies, a window limits the bytes in flight to what the peers confirm quickly.

use std::collections::VecDeque;

use axum::body::Body;
use futures_util::FutureExt;
use hyper::body::Body as _;
use likewise_replica::limits::WRITES_MAX;
use likewise_replica::request::write::Outcome;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep_until};

use crate::api::Api;
use crate::bulk_limits::{BulkLimits, Rests};
use crate::http::limits::{
    BODY_BYTES_WITHOUT_REST, CHUNK_BYTES_MAX, CHUNK_WRITES_BESIDE_CLICKS, CHUNKS_IN_FLIGHT,
    WRITES_WITHOUT_REST,
};
use crate::http::response::error::ApiError;
use crate::http::writes::PendingOutcome;

/// The size of a chunk.
#[derive(Clone, Copy)]
pub(crate) struct ChunkSize {
    pub(crate) writes: usize,
    pub(crate) bytes: usize,
}

impl ChunkSize {
    pub(crate) const fn reaches(self, limit: Self) -> bool {
        self.writes >= limit.writes || self.bytes >= limit.bytes
    }
}

/// The chunks of one request that are not durable yet. `T` is what the request remembers of each.
pub(crate) struct Chunks<'a, T> {
    api: &'a Api,
    /// `None` if writes wait for no copies.
    shared: Option<&'a Mutex<BulkLimits>>,
    own_rests: Rests,
    in_flight: VecDeque<Chunk<T>>,
    /// The writes of all chunks so far.
    writes: usize,
    writes_without_rest: usize,
}

struct Chunk<T> {
    outcome: PendingOutcome,
    note: T,
    bytes: usize,
    /// The bytes of this chunk, and of those that were in flight ahead of it.
    bytes_in_flight: usize,
    sent_at: Instant,
}

impl<'a, T> Chunks<'a, T> {
    pub(crate) fn new(api: &'a Api, body: &Body) -> Self {
        let shared = (api.node.copy_status().wanted > 1).then_some(&api.bulk_limits);
        Self {
            api,
            shared,
            own_rests: Rests::default(),
            in_flight: VecDeque::new(),
            writes: 0,
            writes_without_rest: writes_without_rest(body),
        }
    }

    /// The size at which the next chunk is full.
    pub(crate) fn size_max(&self) -> ChunkSize {
        let writes =
            if self.api.node.has_clicks() { CHUNK_WRITES_BESIDE_CLICKS } else { WRITES_MAX };
        ChunkSize { writes, bytes: self.window_bytes() / CHUNKS_IN_FLIGHT }
    }

    /// Waits until a chunk may leave. `count` gets the outcomes of each chunk that has to become durable first.
    pub(crate) async fn wait_for_turn(
        &mut self,
        size: ChunkSize,
        mut count: impl FnMut(Vec<Outcome>, T) -> Result<(), ApiError>,
    ) -> Result<(), ApiError> {
        while !self.has_room_for(size) {
            let (outcomes, note) = self.pop().await?;
            count(outcomes, note)?;
        }
        self.give_way(size).await;
        Ok(())
    }

    /// Waits for all chunks in flight, and returns the first error. `count` gets the outcomes of each chunk that is durable.
    pub(crate) async fn wait_for_all(
        &mut self,
        mut count: impl FnMut(Vec<Outcome>, T) -> Result<(), ApiError>,
    ) -> Result<(), ApiError> {
        let mut result = Ok(());
        while !self.in_flight.is_empty() {
            let counted = self.pop().await.and_then(|(outcomes, note)| count(outcomes, note));
            result = result.and(counted);
        }
        result
    }

    /// Whether another chunk may leave before the oldest one is durable.
    fn has_room_for(&self, size: ChunkSize) -> bool {
        let bytes_max = self.window_bytes().min(CHUNKS_IN_FLIGHT * CHUNK_BYTES_MAX);
        self.in_flight.len() < CHUNKS_IN_FLIGHT || self.bytes_in_flight() + size.bytes <= bytes_max
    }

    /// Rests before a chunk if users are clicking.
    async fn give_way(&mut self, size: ChunkSize) {
        self.writes += size.writes;
        if self.writes <= self.writes_without_rest || !self.api.node.has_clicks() {
            return;
        }
        let work = self.api.node.time_to_merge(size.writes);
        let now = Instant::now();
        let start = match self.shared {
            Some(shared) => shared.lock().rests.reserve(work, now),
            None => self.own_rests.reserve(work, now),
        };
        if start > now {
            sleep_until(start).await;
        }
    }

    /// Adds a chunk that the node has just got.
    pub(crate) fn push(&mut self, outcome: PendingOutcome, bytes: usize, note: T) {
        let bytes_in_flight = self.bytes_in_flight() + bytes;
        self.in_flight.push_back(Chunk {
            outcome,
            note,
            bytes,
            bytes_in_flight,
            sent_at: Instant::now(),
        });
    }

    /// Waits until the oldest chunk is durable, or has failed.
    async fn pop(&mut self) -> Result<(Vec<Outcome>, T), ApiError> {
        let mut chunk = self.in_flight.pop_front().expect("the caller has seen a chunk in flight");
        let (outcomes, has_waited) = match (&mut chunk.outcome).now_or_never() {
            Some(outcomes) => (outcomes, false),
            None => (chunk.outcome.await, true),
        };
        if let Some(shared) = self.shared {
            let window = &mut shared.lock().window;
            match outcomes {
                Ok(_) => window.confirmed(
                    chunk.bytes_in_flight,
                    chunk.sent_at,
                    Instant::now(),
                    has_waited,
                ),
                Err(_) => window.failed(chunk.sent_at, Instant::now()),
            }
        }
        Ok((outcomes?, chunk.note))
    }

    fn bytes_in_flight(&self) -> usize {
        self.in_flight.iter().map(|chunk| chunk.bytes).sum()
    }

    fn window_bytes(&self) -> usize {
        self.shared.map_or(usize::MAX, |shared| shared.lock().window.bytes(Instant::now()))
    }
}

/// How many writes of a request don't give way to clicks. An import gets none, or each of its requests would begin with a
/// burst that holds up the clicks at all nodes.
fn writes_without_rest(body: &Body) -> usize {
    if body.size_hint().lower() > BODY_BYTES_WITHOUT_REST { 0 } else { WRITES_WITHOUT_REST }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_batch_of_clicks_does_not_rest_and_a_request_of_an_import_rests_from_its_start() {
        let body_of = |lines: usize| {
            let line = format!("{{\"post\":\"{:070}\",\"user\":\"{:032}\"}}\n", 1, 2);
            Body::from(line.repeat(lines))
        };
        assert_eq!(writes_without_rest(&body_of(WRITES_WITHOUT_REST)), WRITES_WITHOUT_REST);
        assert_eq!(writes_without_rest(&body_of(5_000)), 0);
    }
}
