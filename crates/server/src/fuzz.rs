//! Entry points for the fuzz targets in `verify/fuzz`: internal decoders, each as a function of bytes.
//!
//! This is a hidden module and not a cargo feature, because a feature would compile the crate twice
//! for the workspace's tests, and would fuzz different code from what is shipped. The program never
//! calls these functions, so the linker removes them. They are not a stable API.

mod access;
mod service;

pub use crate::http::fuzz::{
    BulkWrite, Parameter, bulk_line, bulk_lines, certificates, client_address, cursor_after,
    network_holds, parameters, user_of_cursor,
};
pub use crate::redis::fuzz::{redis_commands, redis_pattern};
pub use access::{Authenticator, jwks_file, tokens_file};
pub use service::Service;
