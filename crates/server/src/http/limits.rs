//! Every bound of the HTTP server, and what happens when it is reached.
//!
//! Tests lower some of them. Visitors get only a share of them: see [`crate::budgets`].

use std::time::Duration;

use crate::budgets::VisitorLimits;

/// Open connections. Any more get a 503 and are closed.
pub(crate) const CONNECTIONS_MAX: usize = 10_000;

/// Connections that wait to be accepted, if the operating system allows that many. Beyond it, the
/// system drops the first packet and the client retries after a second: with the usual 128, crowds
/// that connect at once waited for minutes.
pub(crate) const CONNECTIONS_WAITING_MAX: u32 = 4_096;

/// Requests in flight. Any more get a 503.
pub(crate) const REQUESTS_MAX: usize = 4_096;

/// Concurrent bulk requests, each of which keeps several chunks in memory. Any more get a 503.
pub(crate) const BULK_REQUESTS_MAX: usize = 8;

/// Concurrent exports, each of which takes a thread and keeps a copy of a slot in memory. Any more get a 503.
pub(crate) const EXPORTS_MAX: usize = 2;

/// Concurrent backups, each of which takes a thread and keeps a copy of a slot in memory. Any more get a 503.
pub(crate) const BACKUPS_MAX: usize = 2;

/// Open streams of membership events, each of which holds a connection. Any more get a 503.
pub(crate) const EVENT_STREAMS_MAX: usize = 256;

/// Open streams of changes, each of which filters every change. Any more get a 503.
pub(crate) const CHANGE_STREAMS_MAX: usize = 256;

/// How long a stream of likes may last. Clients reconnect with the last id and miss nothing. This
/// makes revoked tokens useless and lets clients find new nodes.
pub(crate) const STREAM_TIME_MAX: Duration = Duration::from_secs(3_600);

/// How long the response to a new stream of changes waits for other shards. Only a node that hangs takes so long.
/// Then the stream starts, with a gap for each shard that has not answered.
pub(crate) const SUBSCRIBE_TIMEOUT: Duration = Duration::from_secs(5);

/// Open streams of counts, which are cheap but hold a connection. Any more get a 503.
pub(crate) const COUNT_STREAMS_MAX: usize = 4_096;

/// Posts that one stream can select. More get a 400; clients can open several streams.
pub(crate) const STREAM_POSTS_MAX: usize = 100;

/// The interval between the rounds of a stream. Changes within one interval are sent together.
pub(crate) const ROUND: Duration = Duration::from_millis(100);

/// Changes that one round sends as events of their own. With more changes, only the counts are sent.
pub(crate) const ROUND_CHANGES_MAX: usize = 100;

/// Counts that one round sends, one per post and kind. Changes beyond them are reported as a gap;
/// for named posts, further kinds are not counted.
pub(crate) const ROUND_POSTS_MAX: usize = 1_000;

/// The interval between comments on an idle stream. They keep the connection open through proxies
/// and detect clients that have gone.
pub(crate) const EVENT_HEARTBEAT: Duration = Duration::from_secs(15);

/// Bytes of lines that an export sends at once, or one line more.
pub(crate) const EXPORT_PIECE_BYTES: usize = 64 << 10;

/// Bytes of path and query. Longer ones get a 414. Two ids of maximum length with every byte
/// percent-encoded take 3 KiB.
pub(crate) const URI_BYTES_MAX: usize = 8 << 10;

/// Bytes of a request head. Longer ones get a 431, and so do more than 100 headers: that is hyper's
/// default, and changing it would cost an allocation per request.
pub(crate) const HEAD_BYTES_MAX: usize = 16 << 10;

/// Bytes of a JSON body. Longer ones get a 413.
pub(crate) const JSON_BYTES_MAX: usize = 1 << 20;

/// Bytes of a bulk body that must arrive within [`ServeLimits::bulk_pace_time`], unless the body
/// ends. Slower clients get a 408. Low enough for slow streams of a few lines, and high enough that
/// a client can't keep its slot with a byte now and then.
pub(crate) const PACE_BYTES_MIN: usize = 1 << 10;

/// Bytes of a bulk body. Longer ones get a 413 after the lines within the limit are accepted.
pub(crate) const BULK_BYTES_MAX: u64 = 1 << 30;

/// Bytes of one line of a bulk body. A longer line is rejected; the others are not affected.
pub(crate) const LINE_BYTES_MAX: usize = 4 << 10;

/// Bytes of a chunk, the unit in which a bulk body is sent to the node.
pub(crate) const CHUNK_BYTES_MAX: usize = 64 << 10;

/// Chunks of one bulk request that are being persisted. The server reads on when the oldest is durable.
pub(crate) const CHUNKS_IN_FLIGHT_MAX: usize = 2;

/// Lines of a chunk of a visitor, or likes of its Redis commands that are written together. So few that checking and
/// merging them hardly delays other clients.
pub(crate) const VISITOR_CHUNK_LINES_MAX: usize = 32;

/// Bytes of a chunk of a visitor.
pub(crate) const VISITOR_CHUNK_BYTES_MAX: usize = 12 << 10;

/// What a visitor's bulk request takes of the budget of bytes: a piece of the body, a chunk and the rejected lines.
pub(crate) const VISITOR_BULK_BYTES: usize = 96 << 10;

/// Bytes of the description of a rejected line, which may quote the line. The rest is cut off.
pub(crate) const LINE_ERROR_BYTES_MAX: usize = 640;

/// Rejected lines that a bulk response describes. Further ones are only counted.
pub(crate) const LINE_ERRORS_MAX: usize = 100;

/// Bytes of an unread body that the server discards before an error response. If more are left, the
/// connection is closed and the client may not see the response.
pub(crate) const LEFTOVER_BYTES_MAX: u64 = 256 << 10;

/// How long discarding them may take.
pub(crate) const LEFTOVER_TIME: Duration = Duration::from_millis(500);

/// The same bytes before a 503, where the client has done nothing wrong. `likewise import` sends half as many at once.
pub(crate) const REFUSED_BYTES_MAX: u64 = 16 << 20;

/// How long discarding these may take.
pub(crate) const REFUSED_TIME: Duration = Duration::from_secs(2);

/// How long a TLS handshake may take. Then the connection is closed.
const HANDSHAKE_TIME: Duration = Duration::from_secs(10);

/// Posts in one query. More get a 400.
pub(crate) const QUERY_POSTS_MAX: usize = 1_000;

/// Posts in a query that costs little more than any request. With more, a visitor's query waits for its turn.
pub(crate) const CHEAP_QUERY_POSTS_MAX: usize = 100;

/// Users of whom one query asks which like each post. More get a 400.
pub(crate) const AMONG_MAX: usize = 5_000;

/// Users whose names a query returns for each post.
pub(crate) const AMONG_NAMES_MAX: usize = 10;

/// Steps in the history of a post. More get a 400.
pub(crate) const HISTORY_STEPS_MAX: u32 = 1_000;

/// Users or posts on one page. More get a 400.
pub(crate) const PAGE_MAX: usize = 1_000;

/// Users on a page if the request has no `limit`.
pub(crate) const PAGE_DEFAULT: usize = 100;

/// Posts in the response of `/v1/top` if the request has no `limit`.
pub(crate) const TOP_DEFAULT: usize = 10;

/// Users that `GET /likes?detail=true` lists. `Likewise-Truncated` is set if there are more.
pub(crate) const DETAIL_USERS_MAX: usize = 10_000;

/// How many of them are read at once. With the longest ids they are 2 MB, and fit a message between nodes.
pub(crate) const DETAIL_PAGE: usize = 4_000;

/// How long to wait for voters if the request has no `timeout`. Then 503.
pub(crate) const QUORUM_TIMEOUT_DEFAULT: Duration = Duration::from_secs(2);

/// The minimum `timeout`. Less gets a 400: no disk is that fast.
pub(crate) const QUORUM_TIMEOUT_MIN: Duration = Duration::from_millis(1);

/// The maximum `timeout`. More gets a 400.
pub(crate) const QUORUM_TIMEOUT_MAX: Duration = Duration::from_secs(30);

/// Limits of the server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServeLimits {
    /// Open connections. Any more get a 503 and are closed.
    pub connections_max: usize,
    /// Requests in flight. Any more get a 503.
    pub requests_max: usize,
    /// Concurrent bulk requests. Any more get a 503.
    pub bulk_requests_max: usize,
    /// Bytes of unfinished requests and unread responses, on both ports together. Beyond it, large ones get a 503.
    pub buffer_bytes_max: usize,
    /// The memory limit of the node. A small one lowers the limits for queued replies of the Redis port.
    pub memory_max: u64,
    /// What one user of a JWT may use.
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
    /// How long [`PACE_BYTES_MIN`] of a bulk body may take to arrive. Then 408.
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
            connections_max: CONNECTIONS_MAX,
            requests_max: REQUESTS_MAX,
            bulk_requests_max: BULK_REQUESTS_MAX,
            buffer_bytes_max: 64 << 20,
            memory_max: u64::MAX,
            visitor: VisitorLimits::default(),
            handshake_time: HANDSHAKE_TIME,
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
