//! The bounds of HTTP requests, and what happens at each bound. [`crate::limits`] has the bounds of the whole server.

use std::time::Duration;

/// How long a stream of likes may last. Clients reconnect with the last id and miss nothing. This
/// lets clients find new nodes.
pub(crate) const STREAM_TIME_MAX: Duration = Duration::from_secs(3_600);

/// How long the response to a new stream of changes waits for other shards. Only a node that hangs takes so long.
/// Then the stream starts, with a gap for each shard that has not answered.
pub(crate) const SUBSCRIBE_TIMEOUT: Duration = Duration::from_secs(5);

/// The `Retry-After` for a stream of counts that finds no room. Thousands of readers who asked again every second would cost
/// more than their streams. Released clients give up at once if they are asked to wait for ten seconds.
pub(crate) const REFUSED_STREAM_SECONDS: u32 = 5;

/// Posts that one stream can select. More get a 400; clients can open several streams.
pub(crate) const STREAM_POSTS_MAX: usize = 100;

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

/// Bytes of a bulk body that must arrive within `ServeLimits::bulk_pace_time`, unless the body
/// ends. Slower clients get a 408. Low enough for slow streams of a few lines, and high enough that
/// a client can't keep its slot with a byte now and then.
pub(crate) const PACE_BYTES_MIN: usize = 1 << 10;

/// Bytes of a bulk body. Longer ones get a 413 after the lines within the limit are accepted.
pub(crate) const BULK_BYTES_MAX: u64 = 1 << 30;

/// Bytes of one line of a bulk body. A longer line is rejected; the others are not affected. Every valid like fits, even
/// if each byte of its ids needs an escape of six bytes.
pub(crate) const LINE_BYTES_MAX: usize = 8 << 10;

/// Bytes of a chunk, the unit in which a bulk body is sent to the node.
pub(crate) const CHUNK_BYTES_MAX: usize = 64 << 10;

/// Writes of a chunk while users click. The node merges them in less than a millisecond.
pub(crate) const CHUNK_WRITES_BESIDE_CLICKS: usize = 256;

/// The first writes of a bulk request don't give way to clicks. Back ends send the clicks of their users in such batches.
pub(crate) const WRITES_WITHOUT_REST: usize = 1_000;

/// A bulk request that announces a longer body gives way to clicks from its first write on.
pub(crate) const BODY_BYTES_WITHOUT_REST: u64 = 256 << 10;

/// Full chunks of one bulk request that are being persisted. Small chunks may have as many bytes together. The server reads
/// on when the oldest is durable.
pub(crate) const CHUNKS_IN_FLIGHT: usize = 2;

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

/// Replaces [`LEFTOVER_BYTES_MAX`] before a 503, where the client has done nothing wrong.
/// `likewise import` sends half as many at once.
pub(crate) const REFUSED_BYTES_MAX: u64 = 16 << 20;

/// How long discarding these may take.
pub(crate) const REFUSED_TIME: Duration = Duration::from_secs(2);

/// Posts in one query. More get a 400.
pub(crate) const QUERY_POSTS_MAX: usize = 1_000;

/// Posts in a query that costs little more than any request. With more, a visitor's query waits for its turn.
pub(crate) const CHEAP_QUERY_POSTS_MAX: usize = 100;

/// Users of whom one query asks which like each post. More get a 400.
pub(crate) const AMONG_MAX: usize = 5_000;

/// Users whose names a query returns for each post.
pub(crate) const AMONG_NAMES_MAX: usize = 10;

/// The newest likes that a query returns for each post and kind. More get a 400.
pub(crate) const QUERY_NEWEST_MAX: usize = 100;

/// Steps in a history. More get a 400.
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
