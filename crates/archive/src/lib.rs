//! Keeps backups in folders and in S3. This crate knows neither commands nor the node. The format of a backup is in
//! `likewise_backup`.
//!
//! A single backup is a [`mod@file`], or an object in [`s3`]. A continuous backup is a [`target`] with [`series`] of
//! [`piece`]s, and the [`catalog`] tells which cluster a series is from. A [follower](follow) writes them, from the pages
//! of a [`source`] that its caller supplies. A node that keeps its own backup also has the file [`writer`] there, with the
//! [`fingerprints`] of its site. A node that was replaced leaves a [`late`] file. A [`probe`] tries a target before a node
//! gets it.
//!
//! A module imports only from the modules above it in this list. The crate is a part of the `likewise` binary, and its
//! Rust names can change with every release.

pub mod error;
pub mod file;
pub mod reading;
pub mod parallel;
pub mod anonymous;
pub mod s3;
pub mod piece;
pub mod target;
pub mod series;
pub mod source;
pub mod catalog;
pub mod fingerprints;
pub mod writer;
pub mod late;
pub mod probe;
pub mod follow;
