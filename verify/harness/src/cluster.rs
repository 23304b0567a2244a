//! A cluster of several nodes.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Instant;

use tempfile::TempDir;

use crate::binary;
use crate::node::{Node, Setup};
use crate::wait::TIMEOUT;

/// How many nodes of a shard are its voters, unless a test names others.
const VOTERS: usize = 3;

/// A cluster. The names of the nodes are "a", "b" and so on, and the first three are the voters.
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

    /// A further node with the voters of the cluster, or with its one copy. It has no address to join yet.
    pub fn newcomer(&self, name: &str) -> Setup {
        Setup::new(name, self.folder()).agreeing_with(&self.nodes[0].setup)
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

/// Makes the first three nodes of each shard its voters. A node that names voters or has one copy stays as it is.
pub fn with_voters(setups: impl IntoIterator<Item = Setup>) -> Vec<Setup> {
    let setups = Vec::from_iter(setups);
    let complete = |setup: &Setup| {
        if setup.value("--voters").is_some() || setup.has_one_copy() {
            return setup.clone();
        }
        let of_shard = setups.iter().filter(|it| it.value("--shard") == setup.value("--shard"));
        let names = Vec::from_iter(of_shard.take(VOTERS).map(|it| it.name.as_str()));
        setup.clone().voters(&names.join(","))
    };
    setups.iter().map(complete).collect()
}

/// Starts nodes [with voters](with_voters) that all join the first one, and waits until they form a cluster.
pub fn form(setups: impl IntoIterator<Item = Setup>) -> Vec<Node> {
    let mut nodes: Vec<Node> = Vec::new();
    for mut setup in with_voters(setups) {
        setup.joins.extend(nodes.first().map(|first| first.address.clone()));
        nodes.push(setup.start());
    }
    wait_until_founded(&Vec::from_iter(&nodes));
    nodes
}

/// Nodes with a list of shards, such as `a,b`. The shard of each node is the first letter of its name.
pub fn in_shards(folder: &Path, shards: &str, names: &[&str]) -> impl Iterator<Item = Setup> {
    names.iter().map(move |name| {
        Setup::new(name, folder).with(&["--shards", shards, "--shard", &name[..1]])
    })
}

/// Forms a cluster of nodes [in shards](in_shards).
pub fn form_with_shards(folder: &Path, shards: &str, names: &[&str]) -> Vec<Node> {
    form(in_shards(folder, shards, names))
}

/// The URLs of those nodes that are running.
pub fn urls<'a>(nodes: impl IntoIterator<Item = &'a Node>) -> Vec<String> {
    nodes.into_iter().filter(|node| node.is_running()).map(|node| node.url.clone()).collect()
}

/// Like [`wait_until_formed`], but also waits until each voter that writes wait for is active. Any one of three may then fail.
pub fn wait_until_founded(nodes: &[&Node]) {
    wait_until_formed(nodes);
    for node in nodes.iter().filter(|node| !node.setup.has_one_copy()) {
        node.wait_for_view("it is no voter, or an active one", TIMEOUT, |view| {
            view.standing.is_none() || view.is_voting()
        });
    }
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
