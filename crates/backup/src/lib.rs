//! The format of backups: all likes of a node in one file, which is written while the node serves
//! requests and can be merged into any cluster.
//!
//! In reading order: [`mod@format`] (the bytes, and every bound), [`origin`], [`error`], [`writer`] and
//! [`reader`]. Neither uses files or sockets, so that nodes and clients can share them.
//!
//! A backup is not a copy of a data folder: it contains likes, but not the node's identity. A restore merges the likes
//! like entries from another node, so it never lowers a version and can be repeated.

pub mod format;
pub mod origin;
pub mod error;
mod deflate;
mod sha256;
pub mod writer;
pub mod reader;
