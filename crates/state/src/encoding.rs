//! Entries as bytes and as hashes, which are the same on all nodes and in all later releases.
//!
//! | modules | subject |
//! |---|---|
//! | [`codec`] | versions of formats, and bounded decoding |
//! | [`packed`], [`delta`] | changes, as they are written to disk and sent to peers |
//! | [`removals`] | the likes that floors have removed, for the journal |
//! | [`digest`] | a hash of a set of likes that is updated in constant time |
//! | [`hex`] | bytes as text |
//! | `wire` | ids and values in the queries between nodes |
//! | `older` | the entries that earlier releases have stored |

pub mod codec;
pub mod packed;
pub mod delta;
pub mod removals;
pub mod digest;
pub mod hex;
mod wire;
mod older;
