//! `likewise backup` and `likewise restore`, which are in `take` and `restore`. The format is in `likewise_backup`.
//!
//! A single backup is a file, which [`keep`] writes atomically, or an object in `s3`. `reading` checks a backup, and the
//! `sender` passes it to a node. `anew` undoes a deletion, whose time `undeletion` finds.
//!
//! A continuous backup is a `target` with `series` of `piece`s. `follow` writes them, and a restore reads a `selection`.
//! The `catalog` tells both which cluster a series is from. `likewise undo` reverses changes that the pieces record.
//!
//! A module imports only from the modules above it in this list.

pub mod keep;
mod parallel;
mod spool;
mod anonymous;
mod reading;
mod s3;
mod piece;
mod target;
mod series;
mod members;
mod catalog;
mod selection;
mod sender;
mod anew;
mod undeletion;
mod follow;
pub(crate) mod take;
pub(crate) mod restore;
pub(crate) mod undo;
