//! The entry point for whole connections, on both ports.

use std::net::Ipv4Addr;
use std::sync::Arc;

use likewise_journal::disk::memory::MemoryDisk;
use likewise_node::cluster::Cluster;
use likewise_node::node::{Node, NodeThread};
use likewise_replica::cluster::member::{NodeId, Peer};
use likewise_replica::cluster::voters::Voters;
use likewise_replica::voters::VotersConfig;
use likewise_state::state::{Keys, State};
use tokio::sync::watch;

use crate::api::{Api, ApiConfig};
use crate::http::middleware::{Middleware, MiddlewareConfig};
use crate::http::router::Router;
use crate::http::transport::{Arrival, Port, http1};
use crate::presence::Presence;
use crate::redis::Clients;

/// A node that stores nothing on disk and serves one connection at a time.
pub struct Service {
    port: Port,
    thread: NodeThread,
}

impl Service {
    /// An empty node.
    #[must_use]
    // Inline, so that only its callers compile a journal on a disk in memory.
    #[inline]
    pub fn new() -> Self {
        let name = "fuzz".to_owned();
        let state = Arc::new(State::new(Keys::for_tests()));
        // The node is the only voter, so it can answer at every consistency.
        let voters = Voters::new([name.clone()]).expect("one name is a valid list of voters");
        let quorum = Some(VotersConfig::first(voters, name.clone()));
        let (node, thread) =
            Node::start::<MemoryDisk>(NodeId(1), name.clone(), state, None, quorum.into());
        let me = Peer::named(NodeId(1), name);
        let cluster = Cluster::standalone("fuzz".to_owned(), me, node);
        Self::of(Api::new(cluster, ApiConfig::default()), thread)
    }

    /// Serves a node that the caller has started. `verify/counts` needs one with likes and access control.
    #[must_use]
    pub fn of(api: Api, thread: NodeThread) -> Self {
        let middleware = Middleware::new(&MiddlewareConfig::default(), &api);
        Self { port: Port::new(Router::new(api, middleware)), thread }
    }

    #[cfg(test)]
    pub(crate) const fn api(&self) -> &Api {
        &self.port.router.api
    }

    /// Returns the responses to a client that sends these bytes and then closes its side.
    pub async fn answer(&self, requests: &[u8]) -> Vec<u8> {
        let mut stream = tokio::io::join(requests, Vec::new());
        let (_stop, stopped) = watch::channel(());
        let arrival = Arrival { address: Ipv4Addr::LOCALHOST.into(), age_max: None };
        http1::serve(&mut stream, arrival, &Presence::Assumed, &self.port, stopped).await;
        stream.into_inner().1
    }

    /// Serves a Redis client that sends these bytes and then closes its side.
    ///
    /// # Errors
    /// Never: reads and writes in memory don't fail.
    pub async fn answer_redis(&self, commands: &[u8]) -> std::io::Result<()> {
        let mut stream = tokio::io::join(commands, tokio::io::sink());
        let (_stop, stopped) = watch::channel(());
        let address = (Ipv4Addr::LOCALHOST, 0).into();
        let client = Clients::default().connect(1, address, address);
        let api = self.port.router.api.clone();
        crate::redis::serve_stream(&mut stream, api, client, Presence::Assumed, stopped).await
    }

    /// Stops the node.
    ///
    /// # Panics
    /// If its thread panicked.
    pub fn stop(self) {
        self.thread.stop().expect("a node without a journal has nothing to lose");
    }
}

impl Default for Service {
    #[inline]
    fn default() -> Self {
        Self::new()
    }
}
