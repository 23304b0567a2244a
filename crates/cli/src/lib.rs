//! The commands that talk to a node over its public API. Start with the dispatcher in [`commands`].
//!
//! A module imports only from the modules above it in this list. The crate is a part of the `likewise` binary, and its
//! Rust names can change with every release.

pub mod error;
pub mod output;
pub mod signals;
pub mod client;
mod transfer;
mod bulk;
// The commands. None of them imports another one, and `commands` has the small ones and the dispatcher.
mod import;
mod export;
mod backup;
mod restore;
mod undo;
mod merge;
mod remove;
mod consumers;
pub mod load;
mod top;
pub mod commands;

#[doc(hidden)]
pub mod fuzz;
