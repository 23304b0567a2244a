//! The disk of a Likewise node: a journal of all changes, and snapshots. The state itself is in memory, and recovered
//! from here at the next start.
//!
//! ```text
//! submit ─┐
//! submit ─┼─> one record ─> one write ─> one fdatasync ─> Persisted ─> acknowledgements
//! submit ─┘       (a group commit)
//! ```
//!
//! | file in the data folder | content |
//! |---|---|
//! | `LOCK` | locked while a process uses the folder |
//! | `store` | store id, name of the node, format version |
//! | `incarnation` | how often this node has been started from the folder |
//! | `runs` | which start has written which records |
//! | `seats` | the voter state: the identities of all voters |
//! | `placement` | the shard map, and the slots that the node serves |
//! | `erasing` | empty; ids that were erased before this start are still in some files |
//! | `members`, `peers`, `shards`, `joining` | written by the node, not by this crate: see docs/operating/data.md#files |
//! | `journal-0000000007.log` | segments: records of deltas, in files of fixed size |
//! | `newest-0000000007` | empty; names the newest segment, so that a start notices if that segment is gone |
//! | `snapshot-0000000002.snap` | the whole state. The newest two are kept, with all segments since the older one, and more for the change feed |
//! | `snapshot-0000000002.damaged` | a damaged snapshot that recovery has set aside, until two newer ones exist |
//!
//! Merging deltas is idempotent, commutative and associative, which keeps the journal simple. A snapshot need not be
//! consistent with one moment. Recovery loads the newest snapshot and merges every record since it began, and it does
//! no harm if the snapshot already has some of these records.
//!
//! The journal guarantees, and its tests verify:
//! - A change that was acknowledged under [`journal::Durability::Always`] survives a power cut.
//! - A damaged file is never ignored. Unless other files have the same data, the node refuses to start, and the error
//!   names the file, the offset, what is wrong and what to do. [`salvage`] reads what is left.
//! - A failed fsync is never retried, because the kernel may have dropped the data.
//! - A full disk damages nothing, because space is allocated before it is needed.
//!
//! The modules follow in reading order. Only [`writer`] has a clock and background threads, so the
//! simulator can run all others on a simulated disk ([`disk::memory`]).

pub mod journal;
pub mod writer;
mod sync;
mod header;
mod record;
pub mod segment;
mod newest;
pub mod snapshot;
mod blocks;
pub mod recovery;
pub mod tail;
mod runs;
pub mod salvage;
mod parallel;
mod small_file;
pub mod store;
mod incarnation;
pub mod voter_state;
pub mod placement;
pub mod disk;
pub mod stats;
pub mod error;
pub mod limits;
