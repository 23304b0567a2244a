//! Counts the memory of a long list until its client has read it.

use crate::budgets::pool::{Lease, Resource};
use crate::metrics::redis::QueuedBytes;
use crate::redis::limits::lists_bytes_max;
use crate::redis::session::{CommandError, Session};

const TOO_MUCH: &str = "TRYAGAIN other clients are reading long lists, or this one is too long for memory-max; retry in a \
                        moment, or read it in parts";

/// The memory of one list.
pub(crate) struct ListMemory {
    queued: QueuedBytes,
    /// The limit for the lists of all clients.
    total_max: i64,
    /// The same memory in the share of a visitor.
    lease: Option<Lease>,
}

impl ListMemory {
    pub(crate) fn new(session: &Session) -> Self {
        let api = &session.api;
        let lease = |visitor| Lease::empty(&api.budgets, Resource::Bytes, Some(visitor));
        Self {
            queued: QueuedBytes::new(&api.metrics.redis),
            total_max: lists_bytes_max(api.limits.memory_max),
            lease: session.visitor().map(lease),
        }
    }

    /// Returns an error if this many bytes are too much.
    pub(crate) fn resize(&mut self, bytes: usize) -> Result<(), CommandError> {
        self.queued.set(bytes);
        if let Some(lease) = &mut self.lease {
            lease.resize(bytes)?;
        }
        if self.queued.total() > self.total_max { Err(TOO_MUCH.into()) } else { Ok(()) }
    }
}
