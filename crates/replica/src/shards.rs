//! What a cluster needs when its nodes hold different posts.
//!
//! | module | subject |
//! |---|---|
//! | [`moving`] | slots change their shard when an operator opens or closes one |
//! | [`query`] | the reads that one node can send to another |
//! | [`forwarding`] | a node sends a client's request to the node that holds the post |
//!
//! [`crate::cluster::shard`] says which shard owns which slot.

pub mod moving;
pub mod query;
pub mod forwarding;
