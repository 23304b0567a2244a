//! Clusters of nodes on loopback.

use std::path::Path;
use std::time::Duration;

use likewise_harness::cluster::with_voters;
use likewise_harness::node::Setup;
use likewise_harness::view::View;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use crate::cpu::CpuClock;
use crate::load::Connection;
use crate::node::Node;
use crate::service::{Durability, Service};

/// The names of the nodes, and those of the shards.
const NAMES: [&str; 6] = ["a", "b", "c", "d", "e", "f"];

/// How long nodes may take to become equal after a load.
const EQUAL_TIMEOUT: Duration = Duration::from_secs(600);

/// The size of a cluster. The first three nodes of each shard are its voters.
#[derive(Clone, Copy)]
pub(crate) struct Shape {
    pub(crate) name: &'static str,
    shards: usize,
    /// The nodes of each shard.
    pub(crate) nodes: usize,
}

impl Shape {
    pub(crate) const ONE_NODE: Self = Self { name: "one node", shards: 1, nodes: 1 };
    pub(crate) const THREE_VOTERS: Self = Self { name: "three voters", shards: 1, nodes: 3 };
    pub(crate) const SIX_NODES: Self = Self { name: "six nodes", shards: 1, nodes: 6 };
    pub(crate) const TWO_SHARDS: Self =
        Self { name: "two shards of one node", shards: 2, nodes: 1 };
    pub(crate) const TWO_SHARDS_OF_THREE: Self =
        Self { name: "two shards of three voters", shards: 2, nodes: 3 };

    /// Starts the nodes with the default settings, and waits until they are ready and connected.
    pub(crate) fn start(self, folder: &Path) -> Vec<Node> {
        self.start_with(folder, |setup| setup)
    }

    /// The same, but `adapt` changes the setup of each node.
    pub(crate) fn start_with(self, folder: &Path, adapt: impl Fn(Setup) -> Setup) -> Vec<Node> {
        std::fs::create_dir_all(folder).expect("the folder can be created");
        let size = self.shards * self.nodes;
        if size == 1 {
            let node =
                Node::start(adapt(Setup::single(&folder.join(NAMES[0]))), Durability::Always);
            node.child.wait_until_ready();
            return vec![node];
        }
        let mut nodes: Vec<Node> = Vec::new();
        for mut setup in with_voters((0..size).map(|number| adapt(self.setup(number, folder)))) {
            setup.joins.extend(nodes.first().map(|first| first.child.address.clone()));
            nodes.push(Node::start(setup, Durability::Always));
        }
        wait_until_connected(&nodes);
        nodes
    }

    /// Waits until the nodes of each shard have the same digest.
    pub(crate) fn wait_until_equal(self, nodes: &[Node]) {
        if self.nodes == 1 {
            return;
        }
        for shard in 0..self.shards {
            wait_until_equal(nodes.iter().skip(shard).step_by(self.shards));
        }
    }

    /// A single shard means that there is no list of them.
    fn setup(self, number: usize, folder: &Path) -> Setup {
        let setup = Setup::new(NAMES[number], folder);
        if self.shards == 1 {
            return setup;
        }
        let (all, own) = (NAMES[..self.shards].join(","), NAMES[number % self.shards]);
        setup.with(&["--shards", &all, "--shard", own])
    }
}

/// The CPU time of all nodes together.
pub(crate) fn clock<'a>(nodes: impl IntoIterator<Item = &'a Node>) -> CpuClock {
    CpuClock::of_all(nodes.into_iter().map(Node::process))
}

/// Waits until every node is ready and connected with all others.
pub(crate) fn wait_until_connected(nodes: &[Node]) {
    let size = nodes.len();
    for node in nodes {
        node.child.wait_until_ready();
        node.child.wait_for_view("all nodes are connected", TIMEOUT, |view| {
            view.peers().filter(|peer| peer.state == "alive" && peer.linked).count() == size - 1
        });
    }
}

/// Waits until all nodes have the same digest.
pub(crate) fn wait_until_equal<'a>(nodes: impl IntoIterator<Item = &'a Node>) {
    let mut connections: Vec<Connection> = nodes.into_iter().map(Node::connection).collect();
    wait_until("all nodes are equal", EQUAL_TIMEOUT, || {
        let digests: Vec<String> =
            connections.iter_mut().map(|connection| view(connection).digest).collect();
        check(digests.iter().all(|digest| *digest == digests[0]), || format!("{digests:?}"))
    });
}

/// The status of the cluster, as reported by the connected node.
fn view(connection: &mut Connection) -> View {
    let body = connection.get("/v1/cluster");
    serde_json::from_str(&body).expect("the response is JSON")
}
