//! The protocol of Likewise as state machines without I/O (*sans-IO*): replication, quorums and membership.
//!
//! Nothing in this crate opens a socket or a file, reads a clock, starts a thread or draws a random number. A node
//! tells the state machines what has happened, and does what they ask for. So the same code runs in a real node and in
//! the simulator, where every run can be replayed from its seed. A real node also lends the replica a
//! [stopwatch](replica::Replica::with_stopwatch), which only sets the pace of long jobs.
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
//! In a cluster, the answer also waits until a majority of the [`voters`] has the write on disk, unless the cluster runs with
//! [one copy](cluster::copies).
//!
//! A node without voters takes a shortcut, because merging takes most of the time. The server's thread that handles a request, the
//! *request thread*, merges the writes itself, with the [`SharedBatch`](replication::shared_batch::SharedBatch) of the replica.
//! The node then passes in `Merged` instead of `Write`.
//!
//! Meanwhile the change goes into the outbox of each peer, and reaches the peer within milliseconds. That is one hop: the
//! node that took the write sends it to all other nodes that hold the post. If a peer misses changes, because it was
//! down, slow or new, anti-entropy repair finds them by comparing digests. Only while a slot moves do nodes also relay
//! the changes of other nodes.
//!
//! # The parts
//!
//! Each part imports only from the parts above it in this table, which a test checks. To follow a request, start at the
//! bottom: `replica/writes.rs` leads every write through its steps.
//!
//! | part | subject |
//! |---|---|
//! | [`limits`] | every bound, and what happens at the bound |
//! | [`cluster`] | the names of nodes, links, shards and voters |
//! | [`request`] | what clients ask, and what they are told |
//! | [`message`] | what replicas say to each other |
//! | [`output`] | what the replica asks its node to do |
//! | [`membership`] | which nodes are alive (SWIM); the node runs it beside the replica |
//! | [`voters`] | whose confirmation counts, when an empty voter may confirm, and whether the list of voters may change |
//! | [`replication`] | merges writes, makes them durable in batches, sends them to peers, and repairs what peers have missed |
//! | [`quorum`] | the optional levels `quorum` and `linearizable`, without consensus |
//! | [`shards`] | forwards requests to other shards, and moves slots between shards |
//! | [`input`] | what the node tells the replica |
//! | [`replica`] | hands each input to the part that it is for |

pub mod limits;
pub mod cluster;
pub mod request;
pub mod message;
pub mod output;
pub mod membership;
pub mod voters;
pub mod replication;
pub mod quorum;
pub mod shards;
pub mod input;
pub mod replica;
