//! The change feed: tells a consumer every change of the likes, at any node, without storing anything about it.
//!
//! For each shard, a consumer follows the journal of one node. The journal says *what* has changed, and the state supplies
//! the *present value*. If that journal can't be continued, the feed *replays* the shard from the state of a node, and then
//! *sweeps* away the rows that the replay has not confirmed. For that, the consumer stores a *source* with each row: a random
//! number that each replay draws anew.
//!
//! ```text
//! consumer ── cursor ──> any node ── Question ──> followed node of shard a    reads journal and state, waits for its disk
//!                        (request) <── Answer ───  (answer)
//!                                  ── Question ──> followed node of shard b
//! consumer <─── page ───           <── Answer ───
//! ```
//!
//! There is no way from a position in one journal to one in another. The consumer may hold a like that was lost with its node,
//! or one that the next node never held and so never removes. Only a sweep finds these.
//!
//! A consumer must save a page and its cursor in one transaction. Suppose that a consumer without transactions crashes between
//! the two, and the node loses its latest changes at the same moment. The consumer can then keep changes that no node has.
//!
//! The crate is pure: the caller brings the time, random numbers, the [`log`] and the network.

pub mod request;
pub mod cursor;
pub mod question;
pub mod answer;
mod scan;
pub mod page;
pub mod log;
pub mod limits;
