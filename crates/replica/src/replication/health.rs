//! Whether this replica is current: how it catches up after its start, and how it stays in touch with its peers.
//!
//! These modules collect the facts. [`Health::of`](crate::cluster::health::Health::of) turns the facts into the health, and
//! `Peers::review` calls that function once a second. Start with [`review`], which has a table of the terms.
//!
//! | module | subject |
//! |---|---|
//! | `heartbeat`, [`contacts`] | what nodes tell each other about themselves once a second, and the record that this node keeps of each peer |
//! | [`catching_up`] | how this node finds out that it has all entries of one peer |
//! | [`pull`] | how a new node gets the entries that repair does not bring |
//! | `join` | when a new node has copied from enough peers |
//! | `voters` | what takes the place of `join` and `doubts` at a node that counts voters |
//! | `stage` | how far this node is since its start |
//! | [`doubts`] | whether this node is in touch with enough nodes to be current, and when a learner begins to count |
//! | [`review`] | puts these facts together, and keeps the result |

pub(crate) mod heartbeat;
pub(crate) mod contacts;
pub(crate) mod catching_up;
pub(crate) mod pull;
mod join;
mod voters;
mod stage;
pub(crate) mod doubts;
pub(crate) mod review;
