//! A cluster of nodes that sync every like before they acknowledge it.

use std::net::SocketAddr;
use std::path::Path;
use std::time::{Duration, Instant};

use likewise_harness::node::{ANY_PORT, Setup};
use likewise_harness::process::Process;
use likewise_harness::view::View;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use crate::connection::Connection;

/// The names of the nodes.
const NAMES: [&str; 5] = ["a", "b", "c", "d", "e"];

/// How long nodes may take to become equal after a load.
const EQUAL_TIMEOUT: Duration = Duration::from_secs(600);

/// A node, with its HTTP address.
pub(crate) struct Node {
    node: likewise_harness::node::Node,
    pub(crate) http: SocketAddr,
}

impl Node {
    /// Starts a node in its own folder, and waits until it serves requests.
    pub(crate) fn start(folder: &Path, number: usize, join: Option<&Self>, more: &[&str]) -> Self {
        let mut setup = Setup::new(NAMES[number], folder);
        setup.joins.extend(join.map(|node| node.node.address.clone()));
        let node = setup.with(&["--log", "warn", "--durability", "always"]).with(more).start();
        let http = node.url.trim_start_matches("http://").parse().expect("a URL has an address");
        Self { node, http }
    }

    pub(crate) fn connection(&self) -> Connection {
        Connection::open(self.http)
    }

    /// The address of the Redis port, for the nodes that have one.
    pub(crate) fn redis(&self) -> &str {
        let url = self.node.redis.as_deref().expect("the node has a Redis port");
        url.trim_start_matches("redis://")
    }

    pub(crate) fn process(&self) -> &Process {
        self.node.process()
    }

    /// Runs something while the node is down.
    pub(crate) fn without<T>(&mut self, run: impl FnOnce() -> T) -> T {
        self.node.kill();
        let result = run();
        self.node.restart();
        self.node.wait_until_ready();
        result
    }

    pub(crate) fn wait_until_ready(&self) {
        self.node.wait_until_ready();
    }

    /// The sum of all counters of this name whose labels contain `label`.
    pub(crate) fn counter(&self, name: &str, label: &str) -> f64 {
        let metrics = self.connection().get("/metrics");
        let lines = metrics.lines().filter(|line| {
            line.strip_prefix(name).is_some_and(|rest| rest.starts_with(['{', ' ']))
                && line.contains(label)
        });
        let value = |line: &str| line.rsplit(' ').next()?.parse::<f64>().ok();
        lines.map(|line| value(line).expect("the value of a counter is a number")).sum()
    }
}

/// The status of the cluster, as reported by the connected node.
pub(crate) fn view(connection: &mut Connection) -> View {
    let body = connection.get("/v1/cluster");
    serde_json::from_str(&body).expect("the response is JSON")
}

/// Starts a cluster, and waits until every node is ready and connected with all others.
pub(crate) fn start(folder: &Path, size: usize) -> Vec<Node> {
    start_with(folder, size, &[])
}

/// Starts a cluster in which all nodes are voters, and waits until the voters are active.
pub(crate) fn start_voting(folder: &Path, size: usize) -> Vec<Node> {
    let nodes = start_with(folder, size, &["--voters", &NAMES[..size].join(",")]);
    nodes.iter().for_each(|node| node.node.wait_until_voting());
    nodes
}

/// Starts a cluster whose nodes belong to these shards in turn. A single shard means that there is no list of them.
pub(crate) fn start_sharded(folder: &Path, size: usize, shards: usize) -> Vec<Node> {
    let list = NAMES[..shards].join(",");
    start_each(folder, size, |number| match shards {
        1 => Vec::new(),
        _ => vec!["--shards", &list, "--shard", NAMES[number % shards], "--redis", ANY_PORT],
    })
}

/// Starts a cluster whose nodes all have these arguments.
pub(crate) fn start_with(folder: &Path, size: usize, more: &[&str]) -> Vec<Node> {
    start_each(folder, size, |_| more.to_vec())
}

fn start_each<'a>(folder: &Path, size: usize, more: impl Fn(usize) -> Vec<&'a str>) -> Vec<Node> {
    std::fs::create_dir_all(folder).expect("the folder can be created");
    let mut nodes: Vec<Node> = Vec::new();
    for number in 0..size {
        let node = Node::start(folder, number, nodes.first(), &more(number));
        nodes.push(node);
    }
    for node in &nodes {
        node.wait_until_ready();
        wait_until("all nodes are connected", TIMEOUT, || {
            let view = node.node.view()?;
            let linked = view.peers().filter(|peer| peer.state == "alive" && peer.linked).count();
            check(linked == size - 1, || format!("{view:?}"))
        });
    }
    nodes
}

/// Waits until all nodes have the same digest, and returns the time that it took.
pub(crate) fn wait_until_equal<'a>(nodes: impl IntoIterator<Item = &'a Node>) -> Duration {
    let start = Instant::now();
    let mut connections: Vec<Connection> = nodes.into_iter().map(Node::connection).collect();
    wait_until("all nodes are equal", EQUAL_TIMEOUT, || {
        let digests: Vec<String> =
            connections.iter_mut().map(|connection| view(connection).digest).collect();
        check(digests.iter().all(|digest| *digest == digests[0]), || format!("{digests:?}"))
    });
    start.elapsed()
}
