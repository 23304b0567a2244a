//! `likewise backup` and `likewise restore`.
//!
//! [`keep`] writes files atomically; `take` and `restore` are the commands, and `anew` undoes a deletion.
//! The format is in `likewise_backup`.

pub mod keep;
pub mod error;
pub(crate) mod take;
pub(crate) mod restore;
mod anew;
