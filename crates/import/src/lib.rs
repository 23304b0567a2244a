//! Reads likes from files, as databases and people export them. This crate knows nothing of nodes or HTTP.
//!
//! ```text
//! file ──> source ──> rows ──> plan ──> analysis ──> batches of likes, or doubts
//!          UTF-8      cells
//!                       └─────────────> merge ─────> pairs of ids
//! ```
//!
//! The first pass reads the whole file before the second pass gives any like. Each pass streams, so memory does not grow
//! with the file. The crate is a part of the `likewise` binary, and its Rust names can change with every release.

pub mod fault;
pub mod reading;
pub mod like;
mod doubt;
pub mod source;
mod cells;
mod rows;
mod plan;
pub mod analysis;
pub mod merge;

#[cfg(test)]
mod tests;
