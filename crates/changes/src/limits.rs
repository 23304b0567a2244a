//! The limits of the change feed: why each has its value, and what happens when it is reached.

use std::time::Duration;

/// The entries that a page examines unless the consumer asks for another number.
pub const LIMIT_DEFAULT: u32 = 1_000;

/// The most entries that a consumer can ask for. A page of them takes about 10 ms. More are refused.
pub const LIMIT_MAX: u32 = 10_000;

/// The bytes of entries that a page examines, in all shards together. With their counts, they fit a frame between nodes. The
/// next page has the rest.
pub const PAGE_BYTES: usize = 1 << 20;

/// The longest time that a request waits for a change: less than the timeouts of common proxies. More is refused.
pub const WAIT_MAX: Duration = Duration::from_secs(30);

/// How long a followed node may be unavailable unless the consumer says otherwise: enough for a restart. Then another node
/// replays the shard.
pub const PATIENCE_DEFAULT: Duration = Duration::from_secs(300);
