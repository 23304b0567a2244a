//! What clients ask of the replica, and what they are told. No state machine lives here.
//!
//! | module | subject |
//! |---|---|
//! | [`id`] | the number of a request |
//! | [`write`](mod@write), [`condition`] | likes, unlikes and deletions, and what they do to the state |
//! | [`client`] | whether the client of a write still waits |
//! | [`memory`] | the writes that a node refuses when its memory is full |
//! | [`majority`] | requests that a majority of the voters answers |
//! | [`answer`], [`error`] | the results |
//! | `division` | a request whose posts are in several shards |
//! | [`trace`] | the trace context that travels with a write |

pub mod id;
pub mod write;
pub mod condition;
pub mod client;
pub mod memory;
pub mod majority;
pub mod answer;
pub mod error;
pub(crate) mod division;
pub mod trace;
