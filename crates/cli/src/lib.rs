//! The commands that talk to a node over its public API, and the demonstration cluster.

pub mod args;
pub mod commands;
pub mod client;
mod import;
mod transfer;
pub mod backup;
pub mod consumers;
pub mod load;
mod top;
mod demo;

#[doc(hidden)]
pub mod fuzz;

pub use top::wording::count as with_separators;
