//! What replicas exchange to become equal.
//!
//! *Repair* makes two nodes equal without knowing which changes either one has missed. `likewise_replica` has its messages,
//! and this crate has the three things that the nodes compare or send:
//!
//! | step | tool | cost |
//! |---|---|---|
//! | which slots differ? | the [digest](crate::encoding::digest) of each slot, which every write keeps current | no entry is read |
//! | which entries of these slots differ? | a [`sketch`] | both nodes read the slots, and the traffic grows only with the difference |
//! | too much differs for a sketch | the whole slots, as [`chunk`]s | all entries of the slots are sent |
//!
//! Repair never decides which node is right. If the nodes have two values of one like, each sends its own, and the usual
//! merge keeps the greater one. Unlikes and floors are entries too, so repair spreads a deletion as it spreads a like.

pub mod chunk;
pub mod sketch;
