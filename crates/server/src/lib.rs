//! The server of a node: the HTTP API, the Redis port, and what both need.
//!
//! [`http`] and [`redis`] don't know each other. Both serve an [`api::Api`], which has the node, access control,
//! [`metrics`], and the [`budgets`] that keep one client from using up what all need. `overload` and `readers` are about
//! too many clients at once.

use likewise_node::cluster::Cluster;

pub mod http;
pub mod redis;
pub mod api;
pub mod listener;
pub mod tls;
pub mod limits;
pub mod budgets;
mod bulk_limits;
mod write_path;
mod overload;
mod readers;
mod client_key;
mod permit;
mod presence;
mod seldom;
mod audit;
pub mod metrics;
pub mod consistency;
mod timestamp;

#[doc(hidden)]
pub mod fuzz;

// This constructor needs the table of the Redis port. The port imports `api`, so `api` must not import the port.
impl api::Api {
    /// The API of a node of `cluster`.
    #[must_use]
    pub fn new(cluster: Cluster, config: api::ApiConfig) -> Self {
        let commands = redis::COMMANDS.each_ref().map(|command| command.name);
        Self::with_redis_commands(cluster, config, &commands)
    }
}
