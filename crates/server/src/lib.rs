//! The server of a node: the HTTP API, the Redis port, and what both need.
//!
//! [`http`] has the table of routes, [`redis`] the Redis commands. Both check permissions with `likewise_access`, count
//! in [`metrics`], and read and write through `likewise_node::node::Node`. [`assets`] contains the web pages.
//! [`budgets`] keep one client from using up what all need.

pub mod http;
pub mod redis;
mod audit;
pub mod budgets;
pub mod consistency;
pub mod metrics;
pub mod assets;

#[doc(hidden)]
pub mod fuzz;
