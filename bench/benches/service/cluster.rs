//! Clusters of nodes on loopback.

use std::path::Path;
use std::time::Duration;

use likewise_harness::cluster::with_voters;
use likewise_harness::node::Setup;
use likewise_harness::view::View;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use crate::load::Connection;
use crate::node::Node;
use crate::service::Durability;

/// The names of the nodes.
const NAMES: [&str; 6] = ["a", "b", "c", "d", "e", "f"];

/// How long nodes may take to become equal after a load.
const EQUAL_TIMEOUT: Duration = Duration::from_secs(600);

/// The status of the cluster, as reported by the connected node.
fn view(connection: &mut Connection) -> View {
    let body = connection.get("/v1/cluster");
    serde_json::from_str(&body).expect("the response is JSON")
}

/// Puts the node with this number into its shard. A single shard means that there is no list of them.
pub(crate) fn in_shard(setup: Setup, number: usize, shards: usize) -> Setup {
    match shards {
        1 => setup,
        _ => {
            setup.with(&["--shards", &NAMES[..shards].join(","), "--shard", NAMES[number % shards]])
        }
    }
}

/// Starts a cluster, and waits until every node is ready and connected with all others. `adapt` receives the number of each
/// node, and changes its setup. The first three nodes of a shard are its voters.
pub(crate) fn start(
    folder: &Path,
    size: usize,
    adapt: impl Fn(usize, Setup) -> Setup,
) -> Vec<Node> {
    std::fs::create_dir_all(folder).expect("the folder can be created");
    let mut nodes: Vec<Node> = Vec::new();
    let setup = |number: usize| adapt(number, Setup::new(NAMES[number], folder));
    for mut setup in with_voters((0..size).map(setup)) {
        setup.joins.extend(nodes.first().map(|first| first.child.address.clone()));
        nodes.push(Node::start(setup, Durability::Always));
    }
    wait_until_connected(&nodes);
    nodes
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
