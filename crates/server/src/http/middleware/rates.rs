//! The rate limit: each client has a token bucket that refills at a steady rate.
//!
//! The unit is a request. A bulk request counts as one and has limits of its own. Routes for operators and preflight
//! requests are not counted. Each node counts separately, so a client that uses five nodes gets five times the limit.
//!
//! Source of the headers: draft-ietf-httpapi-ratelimit-headers, revision 08 and later.
//! `RateLimit-Policy` says how many requests (`q`) are allowed in how many seconds (`w`).
//! `RateLimit` says how many are left (`r`), and after how many seconds (`t`) the bucket is full
//! again. If none is left, `t` is the time until the next request is allowed, like `Retry-After`.

use std::num::NonZeroU32;
use std::time::Duration;

use axum::http::{HeaderMap, HeaderName, HeaderValue};
use governor::clock::{Clock, DefaultClock};
use governor::middleware::StateInformationMiddleware;
use governor::state::keyed::HashMapStateStore;
use governor::{Quota, RateLimiter};
use parking_lot::RwLock;

use crate::client_key::ClientKey;
use crate::http::response::error::ApiError;
use crate::timestamp::seconds;

/// The number of clients with a bucket. At the limit, full buckets are dropped, which has no effect on their clients.
/// If more than half of the buckets remain, all are dropped, and every client starts with a full bucket. So during a
/// flood clients may send a little more, and memory stays within a few megabytes.
const CLIENTS_MAX: usize = 65_536;

static RATE_LIMIT: HeaderName = HeaderName::from_static("ratelimit");

static RATE_LIMIT_POLICY: HeaderName = HeaderName::from_static("ratelimit-policy");

/// A configured rate limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rate {
    /// The average number of requests per second.
    pub per_second: u32,
    /// The number of requests that may arrive at once.
    pub burst: u32,
}

type Buckets<C> =
    RateLimiter<ClientKey, HashMapStateStore<ClientKey>, C, StateInformationMiddleware>;

/// The buckets of all clients.
pub(crate) struct Rates<C: Clock = DefaultClock> {
    quota: Quota,
    clock: C,
    buckets: RwLock<Buckets<C>>,
    policy: HeaderValue,
    clients_max: usize,
}

/// Whether a request is within the limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// `remaining` more requests are allowed now. The bucket is full again after `full_in`.
    Allowed { remaining: u32, full_in: Duration },
    /// The next request is allowed after `next_in`.
    Limited { next_in: Duration },
}

impl Rates {
    /// Full buckets with this rate.
    pub(crate) fn new(rate: Rate) -> Self {
        Self::with_clock(rate, DefaultClock::default(), CLIENTS_MAX)
    }
}

impl<C: Clock + Clone> Rates<C> {
    fn with_clock(rate: Rate, clock: C, clients_max: usize) -> Self {
        let number = |number| NonZeroU32::new(number).expect("the configuration rejects 0");
        let quota = Quota::per_second(number(rate.per_second)).allow_burst(number(rate.burst));
        let window = rate.burst.div_ceil(rate.per_second);
        let policy = format!("\"client\";q={};w={window}", rate.burst);
        Self {
            buckets: RwLock::new(buckets(quota, clock.clone())),
            policy: HeaderValue::from_str(&policy).expect("the text is printable ASCII"),
            quota,
            clock,
            clients_max,
        }
    }

    /// Counts a request, unless the client is over the limit.
    pub(crate) fn check(&self, client: ClientKey) -> Verdict {
        let buckets = self.buckets.read();
        if buckets.len() >= self.clients_max {
            drop(buckets);
            self.make_room();
            return self.check(client);
        }
        match buckets.check_key(&client) {
            Ok(state) => {
                let remaining = state.remaining_burst_capacity();
                let used = self.quota.burst_size().get() - remaining;
                Verdict::Allowed { remaining, full_in: self.quota.replenish_interval() * used }
            }
            Err(until) => Verdict::Limited { next_in: until.wait_time_from(self.clock.now()) },
        }
    }

    /// Tells the client about the limit, and about what is left of it.
    pub(crate) fn add_headers(&self, verdict: Verdict, headers: &mut HeaderMap) {
        headers.insert(RATE_LIMIT_POLICY.clone(), self.policy.clone());
        headers.insert(RATE_LIMIT.clone(), verdict.header());
    }

    fn make_room(&self) {
        let mut buckets = self.buckets.write();
        if buckets.len() < self.clients_max {
            // Another thread has made room.
            return;
        }
        buckets.retain_recent();
        if buckets.len() > self.clients_max / 2 {
            *buckets = self::buckets(self.quota, self.clock.clone());
            tracing::warn!(
                clients = self.clients_max,
                "too many clients for the rate limit; all buckets were reset"
            );
        }
    }
}

fn buckets<C: Clock>(quota: Quota, clock: C) -> Buckets<C> {
    RateLimiter::new(quota, HashMapStateStore::default(), clock)
}

impl Verdict {
    /// The error for a request that is over the limit.
    pub(crate) fn refusal(self) -> Option<ApiError> {
        match self {
            Self::Allowed { .. } => None,
            Self::Limited { next_in } => Some(ApiError::RateLimited { seconds: seconds(next_in) }),
        }
    }

    fn header(self) -> HeaderValue {
        let (remaining, time) = match self {
            Self::Allowed { remaining, full_in } => (remaining, full_in),
            Self::Limited { next_in } => (0, next_in),
        };
        let text = format!("\"client\";r={remaining};t={}", seconds(time));
        HeaderValue::from_str(&text).expect("the text is printable ASCII")
    }
}

#[cfg(test)]
mod tests;
