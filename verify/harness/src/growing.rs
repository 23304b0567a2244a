//! A cluster whose shards are opened and closed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::Output;
use std::time::Duration;

use serde::Deserialize;
use tempfile::TempDir;

use crate::cluster::{wait_until_formed, wait_until_founded, with_voters};
use crate::node::{Node, Setup};
use crate::wait::{TIMEOUT, check, wait_until};
use crate::{binary, client};

/// A cluster that gets its nodes shard by shard. The nodes of shard `b` are named `b-1`, `b-2` and so on, and
/// the first three are its voters.
#[derive(Debug)]
pub struct Growing {
    /// The nodes, in the order of their starts.
    pub nodes: Vec<Node>,
    /// The timeout for a move.
    pub timeout: Duration,
    folder: PathBuf,
    /// Removes the folder after the nodes have ended, if the cluster has created it.
    _temporary: Option<TempDir>,
}

/// The response of `GET /v1/cluster/shards`, with the fields that tests use.
#[derive(Clone, Debug, Deserialize)]
pub struct Survey {
    /// The shards that are open or have a node.
    pub shards: Vec<Shard>,
    /// Whether each node that answers holds the slots of its shard, and no others.
    pub settled: bool,
    /// The entries that nodes have yet to get.
    pub to_copy: u64,
    /// The entries that nodes have yet to drop.
    pub to_drop: u64,
    /// The members that don't answer.
    pub unreachable: Vec<String>,
}

/// A shard in a [`Survey`].
#[derive(Clone, Debug, Deserialize)]
pub struct Shard {
    /// The name.
    pub name: String,
    /// The number of slots that the shard owns.
    pub slots: usize,
    /// The nodes that answer.
    pub nodes: Vec<Holder>,
}

/// A node in a [`Survey`].
#[derive(Clone, Debug, Deserialize)]
pub struct Holder {
    /// The name.
    pub name: String,
    /// The number of slots that the node serves and its shard owns.
    pub held: usize,
    /// The number of slots of other shards that the node serves.
    pub outgoing: usize,
    /// The number of its likes and unlikes.
    pub entries: u64,
    /// Why its part of the move can't go on.
    pub stuck: Option<String>,
}

impl Survey {
    /// The names of the shards that own slots.
    pub fn owners(&self) -> Vec<&str> {
        self.shards.iter().filter(|it| it.slots > 0).map(|it| it.name.as_str()).collect()
    }

    /// The nodes of all shards.
    pub fn holders(&self) -> impl Iterator<Item = &Holder> {
        self.shards.iter().flat_map(|shard| &shard.nodes)
    }
}

impl Growing {
    /// A cluster without nodes. Their data folders will be in `folder`.
    pub fn new(folder: &Path) -> Self {
        Self { nodes: Vec::new(), timeout: TIMEOUT, folder: folder.to_owned(), _temporary: None }
    }

    /// A cluster without nodes, in a temporary folder of its own.
    pub fn temporary() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let cluster = Self::new(folder.path());
        Self { _temporary: Some(folder), ..cluster }
    }

    /// Starts nodes of a shard. Those of shard `0` get no `--shard`.
    ///
    /// Waits until the cluster is complete, unless a shard in `--shards` has no nodes yet.
    pub fn add(&mut self, shard: &str, count: usize, more: &[&str]) {
        self.add_each(shard, count, |_, setup| setup.with(more));
    }

    /// Like [`Self::add`], but the first node of the shard is in `zone-1`, the second one in `zone-2`, and so on.
    pub fn add_in_zones(&mut self, shard: &str, count: usize, more: &[&str]) {
        self.add_each(shard, count, |number, setup| {
            setup.with(more).with(&["--zone", &format!("zone-{number}")])
        });
    }

    fn add_each(&mut self, shard: &str, count: usize, adapt: impl Fn(usize, Setup) -> Setup) {
        let setup = |number| {
            let setup = adapt(number, Setup::new(&format!("{shard}-{number}"), &self.folder));
            if shard == "0" { setup } else { setup.with(&["--shard", shard]) }
        };
        for mut setup in with_voters((1..=count).map(setup)) {
            setup.joins.extend(self.running().map(|node| node.address.clone()));
            self.nodes.push(setup.start());
        }
        // Empty voters wait to hear from another shard, which could know that their shard had likes.
        let mut listed =
            self.nodes[0].setup.value("--shards").into_iter().flat_map(|it| it.split(','));
        if listed.all(|shard| self.of(shard).next().is_some()) {
            wait_until_founded(&Vec::from_iter(self.running()));
        }
    }

    /// The running nodes.
    pub fn running(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|node| node.is_running())
    }

    /// The nodes of a shard.
    pub fn of(&self, shard: &str) -> impl Iterator<Item = &Node> {
        let prefix = format!("{shard}-");
        self.nodes.iter().filter(move |node| node.setup.name.starts_with(&prefix))
    }

    /// The node with this name.
    pub fn node(&self, name: &str) -> &Node {
        self.nodes.iter().find(|node| node.setup.name == name).unwrap()
    }

    /// The node with this name, to stop or to start it.
    pub fn node_mut(&mut self, name: &str) -> &mut Node {
        self.nodes.iter_mut().find(|node| node.setup.name == name).unwrap()
    }

    /// Starts a node again, with the addresses of the running nodes to join.
    pub fn restart(&mut self, name: &str) {
        self.node_mut(name).setup.joins = self.running().map(|node| node.address.clone()).collect();
        self.node_mut(name).restart();
    }

    /// Waits until each running node is ready, and lists exactly the running nodes as alive.
    pub fn wait_until_formed(&self) {
        wait_until_formed(&Vec::from_iter(self.running()));
    }

    /// Runs `likewise shard` at the first running node. The command must succeed, and this returns its output.
    pub fn shard(&self, arguments: &[&str]) -> String {
        let output = shard(self.first(), arguments);
        assert!(output.status.success(), "shard {arguments:?}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// Runs `likewise shard` at the first running node. The command must fail, and this returns its error.
    pub fn refusal(&self, arguments: &[&str]) -> String {
        let output = shard(self.first(), arguments);
        assert_eq!(output.status.code(), Some(1), "shard {arguments:?}: {output:?}");
        String::from_utf8(output.stderr).unwrap()
    }

    /// The shards, as the first running node reports them.
    ///
    /// # Errors
    /// If the request fails.
    pub fn survey(&self) -> Result<Survey, String> {
        let answer = client::get(&format!("{}/v1/cluster/shards", self.first().url))?;
        Survey::deserialize(&answer).map_err(|error| format!("{error}: {answer}"))
    }

    /// Waits until exactly these shards own slots, and each running node holds those of its shard and no others.
    pub fn wait_until_settled(&self, owners: &[&str]) -> Survey {
        wait_until(&format!("the slots settle at {owners:?}"), self.timeout, || {
            let survey = self.survey()?;
            let is_complete = survey.holders().count() == self.running().count();
            let is_settled = survey.settled && is_complete && survey.owners() == owners;
            check(is_settled, || format!("{survey:?}")).map(|()| survey)
        })
    }

    /// Waits until the running nodes of each shard have the same digest.
    pub fn wait_until_equal(&self) {
        wait_until("the nodes of each shard are equal", self.timeout, || {
            let mut digests: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
            for node in self.running() {
                let (shard, _) = node.setup.name.rsplit_once('-').expect("a name has its shard");
                digests.entry(shard).or_default().insert(node.view()?.digest);
            }
            check(digests.values().all(|of_shard| of_shard.len() == 1), || format!("{digests:?}"))
        });
    }

    /// The likes and unlikes of all shards, once the nodes of each are equal.
    pub fn entries(&self) -> u64 {
        self.wait_until_equal();
        let shards = self.survey().unwrap().shards;
        shards.iter().filter_map(|shard| shard.nodes.first()).map(|node| node.entries).sum()
    }

    fn first(&self) -> &Node {
        self.running().next().expect("a node is running")
    }
}

/// Runs `likewise shard` at a node.
pub fn shard(node: &Node, arguments: &[&str]) -> Output {
    binary::run(&[&["shard"], arguments, &["--url", &node.url]].concat())
}
