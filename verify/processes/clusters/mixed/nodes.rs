//! Nodes with all features switched on: Redis port, tokens, JWTs, quick erasure, and links that can be cut.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use likewise_harness::node::{ANY_PORT, FAULTS, Node, Setup};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_harness::{binary, jwt};
use serde_json::Value;
use tempfile::TempDir;

use super::client::{Client, list, now, path, text, time};
use super::model::{Scope, Time};

/// How far the clock of the second node is ahead.
const CLOCK_AHEAD: Time = 120;

/// The memory of a node, so that a node that allocates without end fails the test and not the machine.
const MEMORY_LIMIT: [&str; 2] = ["prlimit", "--data=1073741824"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Shape {
    Single,
    /// Three voters.
    Voters,
    /// Two shards of three voters.
    Shards,
    /// Three nodes with one copy, which take writes on both sides of a split.
    OneCopy,
    /// Two shards of two such nodes.
    ShardsWithOneCopy,
}

impl Shape {
    /// The names of the nodes. The letter is the shard.
    fn names(self) -> &'static [&'static str] {
        match self {
            Self::Single => &["a1"],
            Self::OneCopy | Self::Voters => &["a1", "a2", "a3"],
            Self::Shards => &["a1", "a2", "a3", "b1", "b2", "b3"],
            Self::ShardsWithOneCopy => &["a1", "a2", "b1", "b2"],
        }
    }

    pub(super) fn has_shards(self) -> bool {
        matches!(self, Self::Shards | Self::ShardsWithOneCopy)
    }

    fn has_voters(self) -> bool {
        matches!(self, Self::Voters | Self::Shards)
    }

    /// How far a node's clock can be ahead of the test's.
    pub(super) fn clock_ahead(self) -> Time {
        if self == Self::Single { 0 } else { CLOCK_AHEAD }
    }
}

pub(super) struct Nodes {
    pub(super) shape: Shape,
    pub(super) all: Vec<Node>,
    /// A client for each running node, as of [`Self::wait_until_linked`].
    pub(super) clients: Vec<Client>,
    token: String,
    folder: TempDir,
}

impl Nodes {
    pub(super) fn start(shape: Shape, program: &Path) -> Self {
        let made = binary::run(&["token", "admin", "--name", "test"]);
        let token = String::from_utf8(made.stdout).unwrap().trim().to_owned();
        let folder = tempfile::tempdir().unwrap();
        let mut nodes = Self { shape, all: Vec::new(), clients: Vec::new(), token, folder };
        std::fs::write(nodes.file("tokens"), made.stderr).unwrap();
        std::fs::write(nodes.file("jwks"), jwt::JWKS).unwrap();
        for name in shape.names() {
            let setup = Setup { binary: program.to_owned(), ..nodes.setup(name) };
            nodes.all.push(setup.start());
        }
        nodes.wait_until_formed();
        if let [first, second, ..] = &mut nodes.all[..] {
            first.setup.joins.push(second.address.clone());
            let response = nodes.clients[1].get("/v1/posts/clock/history?since=1s&step=1s");
            let is_ahead = time(&response["steps"][0]["at"]) > now();
            assert!(is_ahead || std::env::var_os("CI").is_none(), "install faketime");
        }
        nodes
    }

    pub(super) fn setup(&self, name: &str) -> Setup {
        let mut setup = Setup::new(name, self.folder.path())
            .under(&MEMORY_LIMIT)
            .with(&["--redis", ANY_PORT, "--erase-within", "2s"])
            .with(&["--tokens-file", &self.file("tokens"), "--jwks-file", &self.file("jwks")])
            .with(&["--jwt-issuer", "https://issuer.example", "--jwt-audience", "likewise"]);
        setup.joins.extend(self.all.first().map(|first| first.address.clone()));
        if name == "a2" {
            // The program `faketime` would stay between the test and the node, and take its signals.
            let library = "LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1";
            let clock = format!("FAKETIME=+{CLOCK_AHEAD}");
            let words = ["env", library, &clock, "DONT_FAKE_MONOTONIC=1"];
            setup.under.extend(words.map(str::to_owned));
        }
        let shard = &name[..1];
        if self.shape.has_shards() {
            setup = setup.with(&["--shards", "a,b", "--shard", shard]);
        }
        match self.shape {
            Shape::Single => Setup { cluster: None, ..setup },
            Shape::Voters | Shape::Shards => {
                setup.with(&[FAULTS]).voters(&format!("{shard}1,{shard}2,{shard}3"))
            }
            Shape::OneCopy | Shape::ShardsWithOneCopy => setup.with(&[FAULTS]).one_copy(),
        }
    }

    /// The path of a temporary file.
    pub(super) fn file(&self, name: &str) -> String {
        self.folder.path().join(name).to_str().unwrap().to_owned()
    }

    /// Cuts the links between exactly these pairs of nodes.
    pub(super) fn cut(&mut self, pairs: &[[usize; 2]]) {
        eprintln!("  cut links: {pairs:?}");
        let addresses: Vec<String> = self.all.iter().map(|node| node.address.clone()).collect();
        for (number, node) in self.all.iter_mut().enumerate() {
            let is_cut =
                |&peer: &usize| pairs.contains(&[number, peer]) || pairs.contains(&[peer, number]);
            let peers = (0..addresses.len()).filter(is_cut);
            node.cut(&peers.map(|peer| addresses[peer].as_str()).collect::<Vec<_>>());
        }
    }

    pub(super) fn heal(&mut self) {
        self.cut(&[]);
        self.wait_until_formed();
    }

    pub(super) fn wait_until_formed(&mut self) {
        self.wait_until_linked();
        self.wait_until_in_sync();
    }

    /// Waits until the running nodes are ready, linked and voting.
    pub(super) fn wait_until_linked(&mut self) {
        self.clients.clear();
        for node in self.all.iter().filter(|node| node.is_running()) {
            node.wait_until_ready();
            self.clients.push(Client::new(node, &self.token));
        }
        for client in &self.clients {
            wait_until("the cluster is complete", TIMEOUT, || {
                let view = client.get("/v1/cluster");
                let is_linked = linked_peers(&view).count() + 1 == self.clients.len();
                let is_voting = !self.shape.has_voters() || view["standing"] == "active";
                check(is_linked && is_voting, || view.to_string())
            });
        }
    }

    /// Waits until the running nodes of each shard have the same digest.
    pub(super) fn wait_until_in_sync(&self) {
        wait_until("the nodes are in sync", TIMEOUT, || {
            let mut digests = BTreeMap::new();
            for client in &self.clients {
                let view = client.get("/v1/cluster");
                let digest = text(&view["digest"]);
                let of_shard =
                    digests.entry(&client.name[..1]).or_insert_with(|| digest.to_owned());
                check(of_shard == digest, || view.to_string())?;
            }
            Ok(())
        });
    }

    /// Waits until each node says that the ids of erased users have left its disk, and checks its files.
    pub(super) fn assert_forgotten(&self, users: &[&str]) {
        for (node, client) in self.all.iter().zip(&self.clients) {
            for &user in users {
                wait_until("the id leaves the disk", TIMEOUT, || {
                    let found = client.get(&path(&Scope::User(user.to_owned()), ""));
                    check(found["on_disk"] == false, || found.to_string())
                });
            }
            for file in std::fs::read_dir(&node.setup.data).unwrap() {
                let file = file.unwrap().path();
                // The node may have removed the file since it was listed.
                let bytes = std::fs::read(&file).unwrap_or_default();
                assert_eq!(find_any(users, &bytes), None, "{file:?} has an erased user");
            }
        }
    }
}

/// Finds one of the ids in one pass over the bytes. A test under load erases too many users to search for each in turn.
fn find_any<'a>(ids: &[&str], bytes: &'a [u8]) -> Option<&'a str> {
    let ids: BTreeSet<&[u8]> = ids.iter().map(|id| id.as_bytes()).collect();
    let lengths: BTreeSet<usize> = ids.iter().map(|id| id.len()).collect();
    let mut begins_an_id = [false; 256];
    for id in &ids {
        begins_an_id[usize::from(id[0])] = true;
    }
    let starts = (0..bytes.len()).filter(|&start| begins_an_id[usize::from(bytes[start])]);
    let found = starts
        .flat_map(|start| lengths.iter().filter_map(move |length| bytes.get(start..start + length)))
        .find(|candidate| ids.contains(candidate))?;
    Some(std::str::from_utf8(found).unwrap())
}

#[test]
fn an_id_is_found_anywhere_in_a_file() {
    let ids = ["ann", "carla"];
    assert_eq!(find_any(&ids, b"\xffcarl\0ann"), Some("ann"));
    assert_eq!(find_any(&ids, b"carla\xff"), Some("carla"));
    assert_eq!(find_any(&ids, b"carl\xffan"), None);
}

pub(super) fn linked_peers(view: &Value) -> impl Iterator<Item = &Value> {
    let members = list(&view["members"]).iter();
    members.filter(|member| member["self"] == false && member["linked"] == true)
}
