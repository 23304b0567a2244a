//! The protocol of Likewise as state machines without I/O (*sans-IO*): replication, quorums and membership.
//!
//! Nothing in this crate opens a socket or a file, reads a clock, starts a thread or draws a random number. A node
//! tells the state machines what has happened, and does what they ask for. So the same code runs in a real node and in
//! the simulator, where every run can be replayed from its seed.
//!
//! # How to drive it
//!
//! Hand each [`Input`](input::Input) to [`Replica::handle`](replica::Replica::handle). Then carry out every
//! [`Output`](output::Output) of [`Replica::poll_output`](replica::Replica::poll_output) until it gives `None`. Call
//! `handle` again at [`next_deadline`](replica::Replica::next_deadline) at the latest.
//!
//! # The path of a write
//!
//! ```text
//! node                         replica                          journal
//!  | Write {request, writes}      |                                |
//!  |----------------------------->| merges them into the state     |
//!  |           Persist {batch}    |                                |
//!  |<-----------------------------|                                |
//!  |-------------------------------------------------------------->| one record, one fsync
//!  | Persisted {batch}            |                                |
//!  |----------------------------->|                                |
//!  |           Answer {request}   |                                |
//!  |<-----------------------------|                                |
//! ```
//!
//! A client is answered when its write is durable. While the disk is busy with one batch, the next one fills.
//!
//! Merging takes most of the time. Where there are no voters, a client can do it on its own thread, with the
//! [`SharedBatch`](shared_batch::SharedBatch) of the replica. The node then passes in `Merged` instead of `Write`.
//!
//! Meanwhile the change goes into the outbox of each peer, and travels to it within milliseconds. That is one hop: the
//! node that took the write sends it to all others. If a peer misses changes, because it was down, slow or new,
//! anti-entropy repair finds them by comparing digests.
//!
//! # Reading order
//!
//! 1. [`input`], [`output`], [`error`], [`write`], [`condition`], [`memory`], [`query`] and [`member`]: the vocabulary.
//! 2. [`replica`]: hands each input to a state machine. `replica/writes.rs` is the way of every write.
//! 3. `replication` merges writes and frames; `group_commit` makes batches of them, [`shared_batch`] also of those that
//!    clients merge on their own threads; [`peers`] and `outbox` send them.
//! 4. [`message`]: everything that replicas say to each other.
//! 5. `repair`: anti-entropy.
//! 6. [`shards`], [`forwarding`] and [`directory`]: groups of nodes that hold different posts, and what they ask each other;
//!    [`moving`]: how posts change their group.
//! 7. [`quorum`]: linearizable requests without consensus; `write_pause` and `recent` help it.
//! 8. [`membership`]: SWIM; [`backoff`] for links; `update` for members of older releases.
//! 9. [`limits`]: every bound, and what happens at it.

pub mod input;
pub mod output;
pub mod error;
pub mod write;
pub mod condition;
pub mod memory;
pub mod query;
pub mod member;
pub mod shards;
pub mod replica;
mod replication;
mod group_commit;
pub mod shared_batch;
pub mod peers;
mod outbox;
mod backlogs;
pub mod trace;
pub mod message;
mod repair;
pub mod quorum;
pub mod forwarding;
pub mod directory;
pub mod moving;
mod write_pause;
mod recent;
mod sweeping;
pub mod membership;
mod update;
pub mod backoff;
pub mod limits;
