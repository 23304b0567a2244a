//! The bounds of what the clients of a node share, and what happens at each bound. Both ports have further limits.
//!
//! Tests lower some limits. Visitors get only a share: see [`crate::budgets`].

use std::time::Duration;

/// Connections that wait to be accepted, if the operating system allows that many. Beyond it, the
/// system drops the first packet and the client retries after a second: with the usual 128, crowds
/// that connect at once waited for minutes. An overloaded node shortens the queue.
pub(crate) const CONNECTIONS_WAITING_MAX: u32 = 4_096;

/// The time between two searches for memory that connections can give back.
pub(crate) const CLEAN_UP_INTERVAL: Duration = Duration::from_secs(1);

/// Concurrent exports, each of which takes a thread and keeps a copy of a slot in memory. Any more get a 503.
pub(crate) const EXPORTS_MAX: usize = 2;

/// Concurrent backups, each of which takes a thread and keeps a copy of a slot in memory. Any more get a 503.
pub(crate) const BACKUPS_MAX: usize = 2;

/// Concurrent requests that read a page of the change feed. Any more get a 503.
pub(crate) const CONSUMERS_MAX: usize = 64;

/// Requests that wait for a change, and need little memory meanwhile. Any more get their empty page at once.
///
/// They don't count among [`CONSUMERS_MAX`], because many may have no client any more. Over HTTP/1, a client that has gone
/// looks like one that has only finished sending.
pub(crate) const WAITING_CONSUMERS_MAX: usize = 512;

/// Open streams of membership events, each of which holds a connection. Any more get a 503.
pub(crate) const EVENT_STREAMS_MAX: usize = 256;

/// Open streams of changes, each of which filters every change. Any more get a 503.
pub(crate) const CHANGE_STREAMS_MAX: usize = 256;

/// Lines of a chunk of a visitor, or likes of its Redis commands that are written together. So few that checking and
/// merging them hardly delays other clients.
pub(crate) const VISITOR_CHUNK_LINES_MAX: usize = 32;

/// Limits of the server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServeLimits {
    /// Open HTTP connections. A further one replaces an idle one, or else gets a 503 and is closed. The Redis port always
    /// takes this many too.
    pub connections_max: usize,
    /// Open connections of the Redis port while the node has memory to spare. A further one gets an error and is closed.
    pub redis_connections_max: usize,
    /// When event streams hold this many connections, a new stream of counts gets a 503.
    pub streaming_connections_max: usize,
    /// When event streams hold this many connections, any new stream gets a 503.
    pub all_streaming_connections_max: usize,
    /// Open streams of counts. Any more get a 503.
    pub count_streams_max: usize,
    /// The memory that a proxy on this machine takes for each stream of counts. It counts as memory of the node when the
    /// node decides whether it has room for such streams.
    pub proxy_bytes_per_stream: u64,
    /// Requests in flight. Any more get a 503.
    pub requests_max: usize,
    /// Concurrent bulk requests, each of which keeps several chunks in memory. Any more get a 503.
    pub bulk_requests_max: usize,
    /// Bytes of unfinished requests and unread responses, on both ports together. Beyond it, large ones get a 503.
    pub buffer_bytes_max: usize,
    /// The memory limit of the node. A small one lowers the limits for queued replies of the Redis port.
    pub memory_max: u64,
    /// What one visitor may use.
    pub visitor: VisitorLimits,
    /// How long a TLS handshake may take. Then the connection is closed.
    pub handshake_time: Duration,
    /// How long a client may stop reading a response. Then its connection is closed.
    pub stall_time: Duration,
    /// How long a connection may be idle between requests. Then it is closed without a response.
    pub idle_time: Duration,
    /// How long a request head may take to arrive: on a new connection, or from its first byte on. Then the connection
    /// is closed.
    pub head_time: Duration,
    /// How long a JSON body may take to arrive. Then 408.
    pub body_time: Duration,
    /// How long each KiB of a bulk body may take to arrive. Then 408.
    pub bulk_pace_time: Duration,
    /// How long a client may take to read one block of a backup, about 100 KB. Then the connection is closed.
    pub backup_block_time: Duration,
    /// How long a write may take to become durable. Then 503, and the outcome is unknown.
    pub write_time: Duration,
    /// How long requests in flight may take to finish during shutdown. Then they are dropped.
    pub drain_time: Duration,
}

impl Default for ServeLimits {
    fn default() -> Self {
        Self {
            connections_max: 10_000,
            redis_connections_max: 10_000,
            streaming_connections_max: 8_750,
            all_streaming_connections_max: 9_375,
            count_streams_max: 8_750,
            proxy_bytes_per_stream: 0,
            requests_max: 4_096,
            bulk_requests_max: 8,
            buffer_bytes_max: 64 << 20,
            memory_max: u64::MAX,
            visitor: VisitorLimits::default(),
            handshake_time: Duration::from_secs(10),
            stall_time: Duration::from_secs(30),
            idle_time: Duration::from_secs(75),
            head_time: Duration::from_secs(10),
            body_time: Duration::from_secs(30),
            bulk_pace_time: Duration::from_secs(30),
            backup_block_time: Duration::from_secs(30),
            write_time: Duration::from_secs(30),
            drain_time: Duration::from_secs(10),
        }
    }
}

/// What one visitor may use of a node. No value is zero.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct VisitorLimits {
    /// Likes and unlikes in a day, or at once. Any more get a 429.
    pub changes_per_day: u32,
    /// The node's working time in a minute, or at once. Beyond it, costly requests wait, then get a 429.
    pub work_per_minute: Duration,
    /// Kinds on one post. Beyond it, a kind that is new to the post gets a 409.
    pub kinds_max: u32,
    /// Requests in flight, and as many Redis connections. Any more get a 429.
    pub requests_max: u32,
    /// Open streams of changes, and as many streams of counts. Any more get a 429.
    pub streams_max: u32,
    /// New anonymous ids for one address in a day, or at once. Any more get a 429.
    pub anonymous_per_day: u32,
}

impl Default for VisitorLimits {
    fn default() -> Self {
        Self {
            changes_per_day: 20_000,
            // Half a percent of a core. With more than one percent, a visitor could set the p99 of other clients.
            work_per_minute: Duration::from_millis(300),
            kinds_max: 100,
            requests_max: 256,
            streams_max: 32,
            anonymous_per_day: 50,
        }
    }
}
