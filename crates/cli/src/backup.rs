//! `likewise backup` and `likewise restore`.
//!
//! A single backup is a file, which [`keep`] writes atomically, or an object in `s3`. `take` and `restore` are the
//! commands, and `anew` undoes a deletion, whose time `undeletion` finds. The format is in `likewise_backup`.
//!
//! A continuous backup is a `target` with `series` of `piece`s. `follow` writes them, and a restore reads a `selection`.
//! The `catalog` tells both which cluster a series is from.

pub mod keep;
mod parallel;
mod spool;
mod anonymous;
mod s3;
pub(crate) mod take;
pub(crate) mod restore;
mod anew;
mod piece;
mod target;
mod series;
mod members;
mod catalog;
mod selection;
mod undeletion;
mod follow;
