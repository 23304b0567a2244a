//! Sends the writes of a request to the node.

use std::future::{poll_fn, ready};
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;

use axum::body::Body;
use hyper::body::Body as _;
use likewise_replica::request::majority::Consistency;
use likewise_replica::request::write::{Outcome, Writes};
use tokio::sync::SemaphorePermit;
use tokio::time::timeout;

use crate::api::Api;
use crate::http::limits::BULK_BYTES_MAX;
use crate::http::quorum::QuorumOptions;
use crate::http::response::consistency::Retry;
use crate::http::response::error::ApiError;
use crate::metrics::Shed;
use crate::presence::Presence;

/// The outcome of writes that are in the queue of the node.
pub(crate) type PendingOutcome =
    Pin<Box<dyn Future<Output = Result<Vec<Outcome>, ApiError>> + Send>>;

impl Api {
    /// Writes, and returns once the writes are durable. If that takes too long, the outcome is unknown.
    pub(crate) async fn write(
        &self,
        writes: Writes,
        client: &Presence,
    ) -> Result<Vec<Outcome>, ApiError> {
        self.write_with(writes, client, None, Retry::Unchanged).await
    }

    /// Like [`Self::write`], and on a majority of the voters if the client wants that. `retry` is the advice for the
    /// client if too few voters answer.
    pub(crate) async fn write_with(
        &self,
        writes: Writes,
        client: &Presence,
        voters: Option<QuorumOptions>,
        retry: Retry,
    ) -> Result<Vec<Outcome>, ApiError> {
        let consistency = voters.map_or(Consistency::Local, |options| {
            Consistency::Majority(options.level, options.timeout)
        });
        let voters_time = voters.map_or(Duration::ZERO, |options| options.timeout);
        // A deletion asks the voters twice.
        let time = self.limits.write_time + 2 * voters_time;
        match timeout(time, self.write_path.write(writes, consistency, client)).await {
            Ok(result) => result.map_err(|error| retry.advise(error, voters_time)),
            Err(_) => Err(ApiError::Unanswered { seconds: time.as_secs() }),
        }
    }

    /// Starts to write, so that the caller can read more of its body meanwhile.
    pub(crate) async fn submit(&self, writes: Writes, client: Presence) -> PendingOutcome {
        let api = self.clone();
        let mut outcome: PendingOutcome = Box::pin(async move { api.write(writes, &client).await });
        // The first poll puts the writes into the node's queue. Polling here, and not in a task, keeps the calls in order.
        match poll_fn(|context| Poll::Ready(outcome.as_mut().poll(context))).await {
            Poll::Ready(outcomes) => Box::pin(ready(outcomes)),
            Poll::Pending => outcome,
        }
    }

    /// Takes a slot for a bulk request. Dropping the permit frees it.
    pub(crate) fn bulk_permit(&self, body: &Body) -> Result<SemaphorePermit<'_>, ApiError> {
        let max = self.limits.bulk_requests_max;
        let permit = self.bulk_requests.try_acquire().map_err(|_| {
            self.metrics.count_shed(Shed::Bulk);
            ApiError::TooMany { what: "bulk requests", max }
        })?;
        if body.size_hint().lower() > BULK_BYTES_MAX {
            Err(ApiError::BulkTooLarge)
        } else {
            Ok(permit)
        }
    }
}
