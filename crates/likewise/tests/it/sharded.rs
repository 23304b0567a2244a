//! A cluster with the shards "a" and "b", whose nodes are real processes.

use std::net::SocketAddr;

use likewise_harness::cluster::with_voters;
use likewise_harness::node::{Node, Setup};
use tempfile::TempDir;

/// Two voters for each shard, so that each node has each acknowledged write of its shard. The first two nodes are in
/// different shards.
pub(crate) const PAIRS: &[&str] = &["a1", "b1", "a2", "b2"];

/// Starts nodes, and waits for none of them. The first letter of a name is the shard.
///
/// The first three nodes of a shard are its voters. Nodes in memory can keep no second copy, so they have one copy.
pub(crate) fn start(names: &[&str], settings: &[&str]) -> (Vec<Node>, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let setup = |name: &&str| {
        let shard = ["--shards", "a,b", "--shard", &name[..1]];
        let setup = Setup::new(name, folder.path()).with(&shard).with(settings);
        if settings.contains(&"--in-memory") { setup.one_copy() } else { setup }
    };
    let mut nodes: Vec<Node> = Vec::new();
    for mut setup in with_voters(names.iter().map(setup)) {
        setup.joins.extend(nodes.first().map(|first| first.address.clone()));
        nodes.push(setup.start());
    }
    (nodes, folder)
}

/// The HTTP address of a node.
pub(crate) fn address(node: &Node) -> SocketAddr {
    node.url.strip_prefix("http://").unwrap().parse().unwrap()
}
