//! The parser of Redis commands. It is private to the node, and this package includes its sources, so that it doesn't
//! have to compile the whole node.

#[path = "../../../crates/server/src/redis/limits.rs"]
pub(crate) mod limits;

#[path = "../../../crates/server/src/redis/protocol/request.rs"]
pub(crate) mod request;
