//! Pools of what clients hold at a time. All visitors together get a share of a pool, and each a smaller one.

use std::fmt;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;

use crate::budgets::accounts::Account;
use crate::budgets::visitor::Visitor;
use crate::budgets::{Budgets, Exceeded};
use crate::limits::{CHANGE_STREAMS_MAX, EVENT_STREAMS_MAX, ServeLimits};

/// Bodies and responses up to this size are not counted, so that likes and counts go on when the pool is used up. The
/// limits of requests and connections bound their sum.
pub(crate) const SMALL_BYTES_MAX: usize = 4 << 10;

/// The most streams of counts that are reserved for trusted clients.
const TRUSTED_COUNT_STREAMS: usize = 512;

/// What a pool holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Resource {
    /// Bytes of requests that are not done, and of responses that are not sent.
    Bytes,
    /// HTTP requests in flight. Only visitors lease them: the total is checked before the token is.
    Requests,
    /// Connections to the Redis port. Only visitors lease them, for the same reason.
    RedisConnections,
    ChangeStreams,
    CountStreams,
    MemberStreams,
}

impl Resource {
    /// In the order of their numbers.
    pub(super) const ALL: [Self; 6] = [
        Self::Bytes,
        Self::Requests,
        Self::RedisConnections,
        Self::ChangeStreams,
        Self::CountStreams,
        Self::MemberStreams,
    ];

    /// The setting that raises the share of one visitor.
    pub(super) const fn setting(self) -> &'static str {
        match self {
            Self::Bytes => "buffers-max",
            Self::Requests | Self::RedisConnections => "visitor-requests-max",
            Self::ChangeStreams | Self::CountStreams | Self::MemberStreams => "visitor-streams-max",
        }
    }
}

impl fmt::Display for Resource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Bytes => "bytes of unfinished requests and unread responses",
            Self::Requests => "requests in progress",
            Self::RedisConnections => "Redis connections",
            Self::ChangeStreams => "streams of changes",
            Self::CountStreams => "streams of counts",
            Self::MemberStreams => "event streams",
        })
    }
}

/// An amount of a resource. Dropping the lease gives it back.
pub(crate) struct Lease {
    budgets: Budgets,
    resource: Resource,
    account: Option<Arc<Account>>,
    amount: usize,
}

impl Lease {
    pub(crate) fn empty(budgets: &Budgets, resource: Resource, visitor: Option<&Visitor>) -> Self {
        let account = visitor.map(|visitor| visitor.account.clone());
        Self { budgets: budgets.clone(), resource, account, amount: 0 }
    }

    /// Changes the amount, unless that exceeds a limit. Shrinking never fails.
    pub(crate) fn resize(&mut self, amount: usize) -> Result<(), Exceeded> {
        self.change(amount, true).map_err(|exceeded| self.budgets.refuse(exceeded))
    }

    /// Changes the amount even beyond the limits, such as for the response to a write that is already done.
    /// See [`Visitor::check_bytes`].
    pub(crate) fn force(&mut self, amount: usize) {
        self.change(amount, false).expect("no limit is checked");
    }

    /// The same bytes, which keep this lease until the last of them is sent or dropped.
    pub(crate) fn attach(self, bytes: Bytes) -> Bytes {
        if self.amount == 0 { bytes } else { Bytes::from_owner(Leased { bytes, _lease: self }) }
    }

    /// Sets the amount, and updates three sums: that of the pool, that of all visitors, and that of this visitor.
    ///
    /// All limits are checked before the first sum changes, so a refusal leaves nothing to undo.
    fn change(&mut self, amount: usize, is_checked: bool) -> Result<(), Exceeded> {
        let resource = self.resource;
        let is_bytes = resource == Resource::Bytes;
        let amount = if is_bytes && amount <= SMALL_BYTES_MAX { 0 } else { amount };
        if amount == self.amount {
            return Ok(());
        }
        // Forced leases can keep a sum above its limit. A lease must still be able to shrink then.
        let is_checked = is_checked && amount > self.amount;
        let pool = &self.budgets.0.pools.0[resource as usize];
        let mut used = pool.used.lock();
        let others = used.total - self.amount;
        // A trusted client may need more bytes than a small pool has, and would then be refused permanently. So its lease
        // may exceed the pool while all other leases fit into the share of visitors. Visitors alone can't prevent that,
        // except by forced leases. A second oversized lease is refused, because the first one counts among its `others`.
        let is_oversized = is_bytes && self.account.is_none() && others <= pool.visitors_max;
        let fits = !is_checked || others + amount <= pool.max || is_oversized;
        let full = Exceeded::Pool { resource, max: pool.max };
        if let Some(account) = &self.account {
            let mut held = account.held.lock();
            let own = held[resource as usize] - self.amount + amount;
            let visitors = used.visitors - self.amount + amount;
            if is_checked && own > pool.visitor_max {
                return Err(Exceeded::ShareOfVisitor { resource, max: pool.visitor_max });
            }
            if is_checked && visitors > pool.visitors_max {
                return Err(Exceeded::ShareOfVisitors { resource, max: pool.visitors_max });
            }
            if !fits {
                return Err(full);
            }
            held[resource as usize] = own;
            used.visitors = visitors;
        } else if !fits {
            return Err(full);
        }
        used.total = others + amount;
        self.amount = amount;
        if is_bytes {
            self.budgets.0.metrics.buffered.set(used.total as i64);
        }
        Ok(())
    }
}

impl Drop for Lease {
    fn drop(&mut self) {
        self.force(0);
    }
}

impl Visitor {
    /// Returns an error while [forced](Lease::force) leases exceed the visitor's share, so that they stop growing.
    pub(crate) fn check_bytes(&self) -> Result<(), Exceeded> {
        let resource = Resource::Bytes;
        let max = self.budgets.0.pools.0[resource as usize].visitor_max;
        if self.account.held.lock()[resource as usize] > max {
            return Err(self.budgets.refuse(Exceeded::ShareOfVisitor { resource, max }));
        }
        Ok(())
    }
}

struct Leased {
    bytes: Bytes,
    _lease: Lease,
}

impl AsRef<[u8]> for Leased {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

/// The pool of each resource.
pub(super) struct Pools([Pool; Resource::ALL.len()]);

struct Pool {
    max: usize,
    /// The share of all visitors.
    visitors_max: usize,
    /// The share of one visitor.
    visitor_max: usize,
    used: Mutex<Used>,
}

#[derive(Default)]
struct Used {
    total: usize,
    visitors: usize,
}

impl Pools {
    pub(super) fn new(limits: &ServeLimits) -> Self {
        let requests = limits.visitor.requests_max as usize;
        let streams = limits.visitor.streams_max as usize;
        Self(Resource::ALL.map(|resource| {
            let (max, visitor_max) = match resource {
                Resource::Bytes => (limits.buffer_bytes_max, limits.buffer_bytes_max / 8),
                Resource::Requests => (limits.requests_max, requests),
                Resource::RedisConnections => (limits.redis_connections_max, requests),
                Resource::ChangeStreams => (CHANGE_STREAMS_MAX, streams),
                Resource::CountStreams => (limits.count_streams_max, streams),
                Resource::MemberStreams => (EVENT_STREAMS_MAX, streams),
            };
            // A part of each pool is reserved for trusted clients. They are few, but their requests are large.
            let reserved = match resource {
                Resource::Bytes => max / 2,
                Resource::CountStreams => TRUSTED_COUNT_STREAMS.min(max / 8),
                _ => max / 8,
            };
            Pool { max, visitors_max: max - reserved, visitor_max, used: Mutex::default() }
        }))
    }
}
