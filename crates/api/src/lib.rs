//! The responses of the HTTP API: the server writes them, and the commands read them.
//!
//! This crate is a part of the `likewise` binary, and its Rust names can change with every release. The JSON is a
//! promise: never change or remove a field. A field that the previous release lacks gets `#[serde(default)]`,
//! and a comment that names that release. So `tidy` tells when the default can go.
//! The comments on types and fields become the descriptions in `docs/openapi.json`.

pub mod time;
pub mod length;
pub mod problem;
pub mod headers;
pub mod export;
pub mod posts;
pub mod writes;
pub mod scopes;
pub mod query;
pub mod users;
pub mod events;
pub mod changes;
pub mod cluster;
pub mod check;
pub mod shards;
pub mod wording;
