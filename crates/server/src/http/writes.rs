//! Sends the writes of a request to the node.

use std::time::Duration;

use axum::body::Body;
use hyper::body::Body as _;
use likewise_node::node::Node;
use likewise_replica::write::{Outcome, Writes};
use tokio::sync::SemaphorePermit;
use tokio::time::timeout;

use crate::api::Api;
use crate::http::limits::BULK_BYTES_MAX;
use crate::http::response::error::ApiError;
use crate::metrics::Shed;

impl Api {
    /// Writes, and returns once the writes are durable.
    pub(crate) async fn write(&self, writes: Writes) -> Result<Vec<Outcome>, ApiError> {
        write_within(&self.node, writes, self.limits.write_time).await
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

/// Writes; if the writes are not durable within `time`, the outcome is unknown.
pub(crate) async fn write_within(
    node: &Node,
    writes: Writes,
    time: Duration,
) -> Result<Vec<Outcome>, ApiError> {
    match timeout(time, node.write(writes)).await {
        Ok(result) => Ok(result?),
        Err(_) => Err(ApiError::Unanswered { seconds: time.as_secs() }),
    }
}
