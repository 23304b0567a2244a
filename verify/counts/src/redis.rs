//! The parser of Redis commands. It is private to the server, so this package includes its sources.

#[path = "../../../crates/server/src/redis/limits.rs"]
pub(crate) mod limits;

#[path = "../../../crates/server/src/redis/protocol/request.rs"]
pub(crate) mod request;
