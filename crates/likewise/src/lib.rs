//! The `likewise` program: configuration, and the wiring of a node's parts.
//!
//! [`args`] is what was typed, [`config`] what it means, and [`server`] starts the parts and stops them again. HTTP
//! makes an operation of a request (`likewise-server`), the event loop hands it to the replica (`likewise-node`), the
//! replica merges it, and the journal makes it durable.

pub mod args;
pub mod server;
pub mod data;
pub mod keygen;
pub mod token;
pub mod init;
pub mod signals;
pub mod banner;
pub mod logging;
pub mod open_files;
pub mod hosting;
pub mod variables;

pub use likewise_config::{self as config, Config};
pub use likewise_demo as demo;
pub use server::Server;
pub use server::error::StartError;
