//! A cluster of several nodes.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Instant;

use tempfile::TempDir;

use crate::binary;
use crate::node::{Node, Setup};
use crate::wait::TIMEOUT;

/// A cluster. The names of the nodes are "a", "b" and so on.
#[derive(Debug)]
pub struct Cluster {
    /// The nodes, in the order of their names.
    pub nodes: Vec<Node>,
    folder: TempDir,
}

impl Cluster {
    /// Starts a cluster on loopback, and waits until it is complete.
    pub fn start(size: u8) -> Self {
        Self::start_with(size, &[])
    }

    /// Starts a cluster with additional arguments for each node.
    pub fn start_with(size: u8, more: &[&str]) -> Self {
        Self::start_binary(&binary::path(), size, more)
    }

    /// Starts a cluster with another binary and additional arguments.
    pub fn start_binary(binary: &Path, size: u8, more: &[&str]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let setup = |number: u8| {
            let name = char::from(b'a' + number).to_string();
            Setup { binary: binary.to_owned(), ..Setup::new(&name, folder.path()).with(more) }
        };
        Self { nodes: form((0..size).map(setup)), folder }
    }

    /// The folder with the data folders of all nodes, which have their names.
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// The URLs of the running nodes.
    pub fn urls(&self) -> Vec<String> {
        urls(&self.nodes)
    }

    /// The running nodes.
    pub fn running(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|node| node.is_running())
    }

    /// Waits until each running node is ready, and lists exactly the running nodes as alive.
    pub fn wait_until_formed(&self) {
        let nodes: Vec<&Node> = self.running().collect();
        wait_until_formed(&nodes);
    }
}

/// Starts nodes that all join the first one, and waits until they form a cluster.
pub fn form(setups: impl IntoIterator<Item = Setup>) -> Vec<Node> {
    let mut nodes: Vec<Node> = Vec::new();
    for mut setup in setups {
        setup.joins.extend(nodes.first().map(|first| first.address.clone()));
        nodes.push(setup.start());
    }
    wait_until_formed(&Vec::from_iter(&nodes));
    nodes
}

/// Forms a cluster with a list of shards, such as `a,b`. The shard of each node is the first letter of its name.
pub fn form_with_shards(folder: &Path, shards: &str, names: &[&str]) -> Vec<Node> {
    let setup =
        |name: &&str| Setup::new(name, folder).with(&["--shards", shards, "--shard", &name[..1]]);
    form(names.iter().map(setup))
}

/// The URLs of those nodes that are running.
pub fn urls<'a>(nodes: impl IntoIterator<Item = &'a Node>) -> Vec<String> {
    nodes.into_iter().filter(|node| node.is_running()).map(|node| node.url.clone()).collect()
}

/// Waits until each node is ready, and lists exactly `nodes` as alive.
pub fn wait_until_formed(nodes: &[&Node]) {
    let start = Instant::now();
    let names: BTreeSet<&str> = nodes.iter().map(|node| node.setup.name.as_str()).collect();
    for node in nodes {
        node.wait_for_view(&format!("{names:?} are alive"), TIMEOUT, |view| view.alive() == names);
        node.wait_until_ready();
    }
    eprintln!("{names:?} form a cluster after {:?}", start.elapsed());
}
