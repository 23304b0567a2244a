//! Requests of clients that the replica answers: writes, and reads from the voters.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use likewise_replica::request::answer::Durable;
use likewise_replica::request::majority::{Agreed, Consistency, Operation};
use likewise_replica::request::write::{Outcome, Writes};
use tokio::sync::oneshot;

use super::turns::EventSender;
use super::{Event, Node, RequestError};

/// Requests of clients in the queue of the event loop. Further ones are rejected as overloaded.
const REQUESTS_MAX: u64 = 16_384;

/// The time between two attempts at a barrier while the node is overloaded.
const BARRIER_RETRY: Duration = Duration::from_millis(10);

/// Where the event loop sends the result of a request.
pub(super) type Reply<T> = oneshot::Sender<Result<T, RequestError>>;

/// The other end of a [`Reply`].
pub(super) type Pending<T> = oneshot::Receiver<Result<T, RequestError>>;

impl Node {
    /// Applies `writes`, at most [`WRITES_MAX`](likewise_replica::limits::WRITES_MAX) of them, in the shards that hold
    /// their posts. Returns the outcomes in order, once the writes are durable where `consistency` wants them.
    ///
    /// # Errors
    /// If the request has failed as a whole.
    pub async fn write(
        &self,
        writes: Writes,
        consistency: Consistency,
    ) -> Result<Vec<Outcome>, RequestError> {
        if self.is_refilling() {
            return Err(RequestError::Refilling);
        }
        self.write_despite_pause(writes, consistency).await
    }

    pub(super) async fn write_despite_pause(
        &self,
        writes: Writes,
        consistency: Consistency,
    ) -> Result<Vec<Outcome>, RequestError> {
        let mut writes = writes.made_at_micros(self.0.clock.now()).with_consistency(consistency);
        let span = self.traces().and_then(|traces| match consistency {
            Consistency::Local => traces.commit(),
            Consistency::Majority(level, _) => traces.votes(level),
        });
        if let Some(span) = &span {
            writes = writes.traced(span.context());
        }
        // This thread merges the writes, unless the replica has more to decide.
        let shared_batch = self.0.shared_batch.as_ref();
        let event = |reply| match shared_batch
            .and_then(|batch| self.0.pace.timed(writes.len(), || batch.merge(&writes)))
        {
            Some(merged) => Event::Merged { merged, reply },
            None => Event::Write { writes, reply },
        };
        let result = self.request(event).await;
        if let Some(span) = span {
            span.end(result.as_ref().map(|durable| durable.rounds));
        }
        // A request that began before the node went silent may still write. No peer will get those writes.
        if self.why_silent().is_some() {
            return Err(RequestError::CopiesUnconfirmed);
        }
        Ok(result?.outcomes)
    }

    /// Waits until all that is merged into the state is in the journal.
    pub(crate) async fn barrier(&self) -> Result<(), RequestError> {
        self.request(empty_write).await.map(drop)
    }

    /// Reads from the voters, with this node as the coordinator.
    ///
    /// # Errors
    /// If no majority of the voters agrees within `timeout`.
    pub async fn coordinate(
        &self,
        operation: Operation,
        timeout: Duration,
    ) -> Result<Agreed, RequestError> {
        let span = self.traces().and_then(|traces| traces.votes(operation.level));
        let result = self.request(|reply| Event::Coordinate { operation, timeout, reply }).await;
        if let Some(span) = span {
            span.end(result.as_ref().map(|agreed| agreed.rounds));
        }
        result
    }

    /// Sends a request to the event loop, and awaits the result.
    async fn request<T>(&self, event: impl FnOnce(Reply<T>) -> Event) -> Result<T, RequestError> {
        let (reply, pending) = self.admit()?;
        let queued = self.0.turns.send(event(reply)).ok_or(RequestError::ShuttingDown)?;
        if self.0.turns.expects_more_clients() {
            // Other clients add their requests to the same turn.
            tokio::task::yield_now().await;
        }
        queued.run_turns();
        match pending.await.map_err(|_| RequestError::ShuttingDown)? {
            Err(RequestError::Overloaded) => Err(self.shed()),
            Err(RequestError::ReadOnly(_)) => Err(RequestError::ReadOnly(self.read_only())),
            result => result,
        }
    }

    /// Counts a request for the queue of the event loop, if the queue has room. The request must then be sent.
    pub(super) fn admit<T>(&self) -> Result<(Reply<T>, Pending<T>), RequestError> {
        if self.0.queued.fetch_add(1, Ordering::Relaxed) >= REQUESTS_MAX {
            self.0.queued.fetch_sub(1, Ordering::Relaxed);
            return Err(self.shed());
        }
        Ok(oneshot::channel())
    }

    fn shed(&self) -> RequestError {
        self.0.shed.fetch_add(1, Ordering::Relaxed);
        RequestError::Overloaded
    }
}

/// A barrier is an empty write: its answer waits for all that was merged before it.
fn empty_write(reply: Reply<Durable>) -> Event {
    Event::Write { writes: Writes::default(), reply }
}

/// Like [`Node::barrier`], for the thread of a snapshot. It outlasts an overload, which must not prevent snapshots.
pub(super) fn blocking_barrier(events: &EventSender<Event>, queued: &AtomicU64) -> bool {
    loop {
        let (reply, pending) = oneshot::channel();
        queued.fetch_add(1, Ordering::Relaxed);
        events.send(empty_write(reply));
        match pending.blocking_recv() {
            Ok(Err(RequestError::Overloaded)) => std::thread::sleep(BARRIER_RETRY),
            result => return matches!(result, Ok(Ok(_))),
        }
    }
}
