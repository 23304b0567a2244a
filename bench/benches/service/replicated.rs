//! Several servers with the same promise: before a like is acknowledged, two of them have synced it to their disks.

use std::path::Path;

use likewise_harness::process::Process;
use likewise_harness::wait::{check, wait_until};

use crate::cluster::Shape;
use crate::node::Node;
use crate::protocol::{Endpoint, Protocol};
use crate::service::{Durability, START_TIMEOUT, Service};
use crate::valkey::{NO_REWRITES, Valkey};

/// Servers that hold the same likes. A single one syncs each like alone.
pub(crate) struct Replicated<S> {
    servers: Vec<S>,
    endpoints: Vec<Endpoint>,
}

impl Replicated<Node> {
    /// Nodes with the default settings. Clients use all of them.
    pub(crate) fn nodes(folder: &Path, shape: Shape, protocol: Protocol) -> Self {
        let servers = shape.start(folder);
        let endpoint = if protocol == Protocol::Http { Node::http } else { Node::redis_port };
        Self { endpoints: servers.iter().map(endpoint).collect(), servers }
    }
}

impl Replicated<Valkey> {
    /// A primary with a replica for each further node of the shape. Clients use only the primary.
    pub(crate) fn valkey(program: &str, folder: &Path, shape: Shape) -> Self {
        let start = |number: usize, more: &[&str]| {
            let folder = folder.join(number.to_string());
            Valkey::start_with(program, &folder, Durability::Always, &[&NO_REWRITES, more].concat())
        };
        let primary = start(0, &["--repl-diskless-sync-delay", "0"]);
        let mut endpoint = primary.endpoint();
        let port = endpoint.address.port().to_string();
        let replica = |number| start(number, &["--replicaof", "127.0.0.1", &port]);
        let replicas = Vec::from_iter((1..shape.nodes).map(replica));
        wait_until("all replicas are online", START_TIMEOUT, || {
            let info = primary.ask("INFO replication");
            check(info.matches("state=online").count() == replicas.len(), || info.clone())
        });
        if !replicas.is_empty() {
            endpoint.protocol = Protocol::ValkeyWithReplicas;
        }
        Self { servers: [primary].into_iter().chain(replicas).collect(), endpoints: vec![endpoint] }
    }
}

impl<S: Service> Service for Replicated<S> {
    fn endpoint(&self) -> Endpoint {
        self.endpoints[0]
    }

    fn process(&self) -> &Process {
        self.servers[0].process()
    }

    fn endpoints(&self) -> Vec<Endpoint> {
        self.endpoints.clone()
    }

    fn processes(&self) -> Vec<&Process> {
        self.servers.iter().map(S::process).collect()
    }
}
