//! The limits of the journal: why each has its value, and what happens when it is reached.

use std::time::Duration;

/// The default size of a segment in bytes. It is large enough that a new segment, which takes a rename and two syncs,
/// is rarely needed, and small enough that a spare one costs little. When a segment is full, the next one begins.
pub const SEGMENT_BYTES: u64 = 16 << 20;

/// The smallest size of a segment in bytes. Smaller options are raised to it.
pub const SEGMENT_BYTES_MIN: u64 = 4 << 10;

/// The largest segment in bytes. Recovery reads segments as a whole, and rejects a larger one as damaged.
pub const SEGMENT_BYTES_MAX: u64 = 1 << 30;

/// The largest record in bytes. Committing a larger delta is an error. A segment has space for it and a header.
pub const RECORD_BYTES_MAX: usize = 256 << 20;

/// The most bytes of deltas in one group commit. Further deltas go into the next one. A single larger delta gets a
/// record of its own, and if necessary a larger segment.
pub const GROUP_BYTES_MAX: usize = 8 << 20;

/// A snapshot is due when the journal has grown by this many bytes, or by an eighth of the last snapshot if that is more.
/// A start takes half a second to replay them. In return, up to eight of nine bytes written to disk are snapshots.
pub const SNAPSHOT_JOURNAL_BYTES_MIN: u64 = 8 << 20;

/// While a node is being filled, its journal grows by this many times those bytes. Otherwise the node would write what it has got
/// many times over. In return, a start after a crash at that time takes up to a quarter of a minute longer.
/// The journal may grow as far while a snapshot waits for the [turn](crate::writer::turn) of its node.
pub const SNAPSHOT_FILLING_FACTOR: u64 = 32;

/// A node is being filled while slots move to it, and while its journal grows by this many bytes a second. That is about
/// 100,000 likes, as in a restore or an import. The peers of the node see the same growth, and need not be told the cause.
pub const FILLING_BYTES_PER_SECOND: u64 = 2 << 20;

/// The part of the last snapshot by which the journal grows before the next one.
pub const SNAPSHOT_JOURNAL_SHARE: u64 = 8;

/// The turn of a node for a snapshot has a second for this many posts, likes and users. With its rests, a snapshot takes
/// about half of that time if the ids are short.
pub const TURN_ITEMS_PER_SECOND: u64 = 2_000_000;

/// A snapshot begins in this first part of a turn, so that it ends before the next turn.
pub const TURN_OPENING_SHARE: u64 = 4;

/// After each [block](BLOCK_BYTES), a writer in the background rests twice as long as it has worked. After a snapshot, the next
/// one waits as long as this one took. So snapshots take about a sixth of one core and of the disk's time, and the journal
/// grows further while more likes come in than that allows.
pub const REST_FACTOR: u32 = 2;

/// The longest such rest. A stop may have to wait for it.
pub const REST_MAX: Duration = Duration::from_millis(100);

/// An orderly stop takes a snapshot if the journal has grown by this many bytes. A start replays fewer in less time than
/// a snapshot takes.
pub const STOP_JOURNAL_BYTES_MIN: u64 = 1 << 20;

/// The default time until no file has the id of an erased user any more. The law leaves a month in most places.
pub const ERASE_WITHIN: Duration = Duration::from_hours(24);

/// That time is divided into steps. An erasure needs three snapshots, one after each step. The second one closes the last
/// segment with the id, which may then be retained for half of the time. The rest is left for delays.
pub const ERASE_STEPS: u32 = 5;

/// The part of that time that is left for delays: two steps and half of the time leave a tenth.
pub const ERASE_DELAY_SHARE: u32 = 10;

/// Bytes of the segments that are retained only for the change feed, which hold about 15 million changes. Beyond them, the
/// oldest are removed, and a consumer that has not read them gets a replay.
pub const RETAINED_BYTES_MAX: u64 = 1 << 30;

/// Segments are retained only while the disk has room for this many more snapshots, and for [`FREE_SEGMENTS_MIN`].
pub const FREE_SNAPSHOTS_MIN: u64 = 2;

/// The same for segments: enough for the fastest writers between two checks of the free space.
pub const FREE_SEGMENTS_MIN: u64 = 8;

/// From this size on, another thread frees the space of a removed file. That includes segments of the default size,
/// because their removal can wait in the file system until a large snapshot is freed.
pub const FREED_LATER_BYTES_MIN: u64 = SEGMENT_BYTES / 2;

/// The time between two checks of the retained segments and of the free space.
pub const EXPIRY_INTERVAL: Duration = Duration::from_secs(1);

/// How many starts the journal remembers. A consumer that has not read during that many starts gets a replay.
pub const RUNS_MAX: usize = 255;

/// The bytes of a segment that a reader reads at once, or one record if that is larger.
pub const TAIL_READ_BYTES: usize = 32 << 10;

/// How many snapshots are kept. The older one is the fallback if the newest is damaged.
pub const SNAPSHOTS_KEPT: usize = 2;

/// The largest chunk of a snapshot in bytes: a slot with about 700 million likes of one post. A larger one is a panic.
pub const CHUNK_BYTES_MAX: usize = u32::MAX as usize;

/// The bytes of one write of a snapshot or a spare segment. A solid-state disk syncs them in under a millisecond.
pub const BLOCK_BYTES: usize = 256 << 10;

/// The bytes of a snapshot that are read at once for small chunks.
pub const READ_AHEAD_BYTES: usize = 16 << 10;

/// The bytes of deltas that a thread merges at a time during recovery.
pub const PIECE_BYTES: usize = 64 << 10;

/// The bytes of a snapshot of version 1 or 2 that are in memory during recovery, or one chunk if that is larger. Of a later
/// snapshot, each thread has one chunk.
pub const MERGED_BYTES: usize = 4 << 20;

/// The largest voter state in bytes. Writing a larger one panics, and a larger file is rejected as damaged.
pub const VOTER_STATE_BYTES_MAX: usize = 4 << 10;

/// The longest node name in bytes. Opening a store with a longer one is an error.
pub const NODE_BYTES_MAX: usize = 255;

/// The largest `store` file in bytes. A larger one is rejected as damaged.
pub const STORE_BYTES_MAX: u64 = 4 << 10;

/// The largest number of a file, a record or a start. It takes 146,000 years to reach at a million per second, so a
/// file with a larger number is rejected as damaged.
pub const NUMBER_MAX: u64 = 1 << 62;

/// With `Durability::Interval`, the longest time between a write and its sync.
pub const SYNC_INTERVAL: Duration = Duration::from_millis(100);

/// The time between retries while the disk is full.
pub const STALL_RETRY: Duration = Duration::from_secs(1);

/// The time until a failed snapshot is retried. It doubles after each further failure.
pub const SNAPSHOT_RETRY: Duration = Duration::from_secs(1);

/// The longest time until a failed snapshot is retried.
pub const SNAPSHOT_RETRY_MAX: Duration = Duration::from_secs(60);
