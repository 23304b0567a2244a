//! Every bound of the Redis port, and what happens when it is reached.

use std::time::Duration;

/// Arguments of one command, including its name. More are a protocol error, as in Redis, and close the connection.
pub(crate) const ARGUMENTS_MAX: usize = 1 << 20;

/// Bytes of one argument. More are a protocol error. Ids take up to 512 bytes, and tokens a few thousand.
pub(crate) const ARGUMENT_BYTES_MAX: usize = 1 << 20;

/// Bytes of one command. More are a protocol error. A like as 300,000 users at once takes 16 MB.
pub(crate) const COMMAND_BYTES_MAX: usize = 16 << 20;

/// The divisor of `--buffers-max` that gives the bytes of one transaction; the rest is for other requests. More are an
/// error that aborts the transaction.
pub(crate) const TRANSACTION_PART: usize = 2;

/// Arguments of a command from an unauthenticated client. More are a protocol error.
pub(crate) const UNAUTHENTICATED_ARGUMENTS_MAX: usize = 10;

/// Bytes of one argument from an unauthenticated client. More are a protocol error.
pub(crate) const UNAUTHENTICATED_ARGUMENT_BYTES_MAX: usize = 16 << 10;

/// Bytes of a line: an inline command or a length. More are a protocol error.
pub(crate) const LINE_BYTES_MAX: usize = 64 << 10;

/// Bytes per read.
pub(crate) const READ_BYTES: usize = 16 << 10;

/// Bytes of replies that are sent before the next command runs, unless the client is still sending. This pauses clients
/// that read slowly.
pub(crate) const REPLY_BYTES_MAX: usize = 64 << 10;

/// Bytes of replies that queue for a client that sends a pipeline before it reads: four million replies to `SADD`. Then
/// the node reads no more commands until the client takes replies, and disconnects a client that takes none for
/// `ServeLimits::stall_time`.
pub(crate) const QUEUE_BYTES_MAX: usize = 16 << 20;

/// Bytes of such queues of all clients together. Beyond it, each client has only [`REPLY_BYTES_MAX`].
pub(crate) fn queues_bytes_max(memory_max: u64) -> i64 {
    (memory_max / 16).min(256 << 20) as i64
}

/// Bytes of buffer that a connection keeps between commands, once for reading and once for writing.
/// Larger buffers are freed.
pub(crate) const IDLE_BUFFER_BYTES_MAX: usize = 64 << 10;

/// The same while the port has more clients than the limit of HTTP connections. The node has taken those clients for
/// the little memory that they needed then, so their buffers must not stay large.
pub(crate) const CROWDED_BUFFER_BYTES_MAX: usize = 512;

/// Members of a long list that are written at once.
pub(crate) const LIST_PIECE: usize = 1_000;

/// Minimum page size of `SSCAN`, because each page has to scan all users of the post. `SCAN` has the same one, which
/// saves round trips.
pub(crate) const SCAN_PAGE_MIN: usize = 1_000;

/// Maximum page size of `SSCAN` and `SCAN`. A larger `COUNT` is reduced: it is only a hint.
pub(crate) const SCAN_PAGE_MAX: usize = 10_000;

/// Random members that one command can return, unless they are all members. More are an error.
pub(crate) const RANDOM_MEMBERS_MAX: u64 = 100_000;

/// Posts that `SINTER` and its relatives can combine. More are an error: each can have millions of likes to read.
pub(crate) const COMBINED_POSTS_MAX: usize = 1_000;

/// Users or posts in one question to another shard. More are asked for in several. With the longest ids, these take 2 MB
/// of the 4 that a message between nodes can have.
pub(crate) const ASKED_MAX: usize = 4_096;

/// Short reads of a pipeline that are answered together. The next one waits for these. A page with 50 posts has
/// 100: the count of each post, and whether the user likes it.
pub(crate) const PENDING_READS_MAX: usize = 256;

/// Bytes of a list that is fetched from other shards for one reply: 13 million users with ids of 12 bytes. A longer list
/// is an error. Lists of this node's own shard have no such limit, because they are written from its memory.
pub(crate) const FETCHED_BYTES_MAX: usize = 256 << 20;

/// Bytes of all queued replies, long lists among them, at which another list or page is an error: the client can
/// retry later.
pub(crate) fn lists_bytes_max(memory_max: u64) -> i64 {
    2 * queues_bytes_max(memory_max)
}

/// How long a token is trusted before it is checked again: it may have been revoked or have expired.
pub(crate) const TOKEN_TIME: Duration = Duration::from_secs(1);

/// How long a connection may be idle before the system checks whether the client still exists. Redis has the same time.
pub(crate) const KEEPALIVE_TIME: Duration = Duration::from_secs(300);

/// Nodes that one `SCAN` asks one after the other. Then it returns what it has found, which may be nothing.
pub(crate) const SCAN_STEPS_MAX: usize = 64;
