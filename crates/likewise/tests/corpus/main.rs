//! Compatibility with earlier releases: this release must read the files and the traffic that they recorded.
//!
//! [The README of this folder](README.md) describes the recordings, and how to add a new version.

#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

mod version;
mod description;
mod gossip;
mod handshake;
mod session;
mod folder;
mod newer;
mod tap;
mod recording;
mod release;
mod deletions;
mod members;
mod voters;
mod default_clusters;
mod own_backup;
mod release_recording;
