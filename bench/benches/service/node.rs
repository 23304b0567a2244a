//! Likewise as a child process, with the HTTP API and the Redis port.

use std::net::SocketAddr;

use likewise_harness::node::{self, ANY_PORT, Setup};
use likewise_harness::process::Process;
use likewise_harness::wait::wait_until;

use crate::cpu::CpuClock;
use crate::load::Connection;
use crate::protocol::{Endpoint, Protocol};
use crate::service::{Durability, START_TIMEOUT, Service};

/// A node.
pub(crate) struct Node {
    pub(crate) child: node::Node,
    /// The protocol of [`Service::endpoint`].
    protocol: Protocol,
}

impl Node {
    /// Starts a node for clients of HTTP, and waits until it serves requests.
    pub(crate) fn start(mut setup: Setup, durability: Durability) -> Self {
        setup.start_timeout = START_TIMEOUT;
        let setup = setup.with(&["--log", "warn", "--redis", ANY_PORT]).with(match durability {
            Durability::Always => ["--durability", "always"].as_slice(),
            Durability::Never => &["--durability", "never"],
            Durability::InMemory => &["--in-memory"],
        });
        Self { child: setup.start(), protocol: Protocol::Http }
    }

    /// The same node, for clients of the Redis port.
    pub(crate) fn over_redis_port(self) -> Self {
        Self { protocol: Protocol::RedisPort, ..self }
    }

    pub(crate) fn http(&self) -> Endpoint {
        Endpoint { address: address(&self.child.url), protocol: Protocol::Http }
    }

    pub(crate) fn redis_port(&self) -> Endpoint {
        let url = self.child.redis.as_ref().expect("the node has a Redis port");
        Endpoint { address: address(url), protocol: Protocol::RedisPort }
    }

    /// A new connection to the HTTP port.
    pub(crate) fn connection(&self) -> Connection {
        Connection::open(self.http())
    }

    /// The sum of all series of a metric whose labels contain `label`.
    pub(crate) fn metric(&self, name: &str, label: &str) -> f64 {
        let metrics = self.connection().get("/metrics");
        let lines = metrics.lines().filter(|line| {
            line.strip_prefix(name).is_some_and(|rest| rest.starts_with(['{', ' ']))
                && line.contains(label)
        });
        let value = |line: &str| line.rsplit(' ').next()?.parse::<f64>().ok();
        lines.map(|line| value(line).expect("the value of a metric is a number")).sum()
    }

    pub(crate) fn wait_until_idle(&self) {
        CpuClock::of(self.process()).wait_until_idle();
    }

    /// Stops the node as a supervisor does, so that it takes a snapshot.
    pub(crate) fn stop(&mut self) {
        self.child.terminate();
        wait_until("the node stops", START_TIMEOUT, || {
            self.child.process_mut().exit_status().ok_or_else(|| "it is running".to_owned())
        });
        assert!(self.child.wait().success(), "the node did not stop cleanly");
    }
}

impl Service for Node {
    fn endpoint(&self) -> Endpoint {
        if self.protocol == Protocol::Http { self.http() } else { self.redis_port() }
    }

    fn process(&self) -> &Process {
        self.child.process()
    }
}

/// Parses the address in a URL.
pub(crate) fn address(url: &str) -> SocketAddr {
    let address = url.split_once("://").and_then(|(_, address)| address.parse().ok());
    address.expect("a node prints its URL")
}
