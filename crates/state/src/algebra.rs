//! The CRDT: what a like and a deletion are, and how two of them merge. It knows no bytes and no memory layout.
//!
//! | modules | subject |
//! |---|---|
//! | [`length`], [`lattice`], [`value`] | the counter of one like, the laws that every merge obeys, and the time of a like |
//! | [`generation`], [`floor`] | how a deletion wins over everything before it |
//! | [`exclusive`] | kinds that exclude each other |
//! | [`id`], [`entry`] | valid ids, and likes and floors as entries |

pub mod length;
pub mod lattice;
pub mod value;
pub mod generation;
pub mod floor;
pub mod exclusive;
pub mod id;
pub mod entry;
