//! One node around the replica: its event loop, its links to other nodes, gossip, the change feed and traces.
//!
//! [`node`] is the event loop: one thread at a time runs the replica, and hands what it decides to the journal and the
//! links. [`cluster`] meets the other nodes, [`changes`] keeps the newest durable changes for event streams,
//! [`memory`] watches the memory limit, and [`traces`] exports spans.
//! The protocol itself is in `likewise-replica`; HTTP and Redis are in `likewise-server`.

pub mod node;
pub mod cluster;
pub mod stream_log;
pub mod memory;
pub mod traces;

mod sync;

#[doc(hidden)]
pub mod fuzz;
