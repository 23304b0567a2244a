//! The steps with nodes and commands that the tables share.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::thread;
use std::time::Duration;

use likewise_harness::binary::without_settings;
use likewise_harness::node::Setup;

use super::data::{huge_post_like, unlike};
use crate::cpu::CpuClock;
use crate::node::Node;
use crate::protocol::Protocol;
use crate::service::{Durability, Service};

/// The likes of the huge post that are unliked while a node is away. They are few enough for a sketch.
pub(super) const MISSED_UNLIKES: u32 = 100;

/// The longest wait for the background work of nodes.
const SETTLE_TIME_MAX: Duration = Duration::from_secs(20);

/// A measured binary.
#[derive(Clone)]
pub(super) struct Binary {
    pub(super) name: &'static str,
    pub(super) path: PathBuf,
}

impl Binary {
    pub(super) fn setup(&self, name: &str, folder: &Path) -> Setup {
        Setup { binary: self.path.clone(), ..Setup::new(name, folder) }
    }

    /// A client command for a node. Its standard output is discarded.
    pub(super) fn command(&self, node: &Node, arguments: &[&str]) -> Command {
        let mut command = without_settings(Command::new(&self.path));
        command.args(arguments).args(["--url", &node.child.url]);
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
        command
    }

    /// Runs a client command with a file as its last argument. The command must succeed.
    pub(super) fn run(&self, node: &Node, arguments: &[&str], file: &Path) {
        let output = self.command(node, arguments).arg(file).output().expect("the binary exists");
        assert!(output.status.success(), "{arguments:?}: {output:?}");
    }

    pub(super) fn back_up(&self, node: &Node, folder: &Path) {
        let file = folder.join("likes.backup");
        // `--force` would compare the previous file with the node.
        let _ = std::fs::remove_file(&file);
        self.run(node, &["backup"], &file);
    }
}

/// Starts a node that syncs each write, and waits until it is ready.
pub(super) fn start(setup: Setup) -> Node {
    let node = Node::start(setup, Durability::Always);
    node.child.wait_until_ready();
    node
}

/// Does the same with all nodes at once.
pub(super) fn in_parallel(nodes: &mut [Node], step: impl Fn(&mut Node) + Sync) {
    thread::scope(|scope| {
        for node in nodes {
            scope.spawn(|| step(node));
        }
    });
}

/// Waits until the nodes have finished their background work.
pub(super) fn settle(nodes: &mut [Node]) {
    in_parallel(nodes, |node| CpuClock::of(node.process()).settle(SETTLE_TIME_MAX));
}

/// Changes the huge post by unlikes, which even a full node accepts.
pub(super) fn unlike_some(node: &Node) {
    let mut connection = node.connection();
    for user in 0..MISSED_UNLIKES {
        let call = unlike(Protocol::Http, huge_post_like(user));
        connection.exchange(&call.bytes).expect("the node accepts unlikes");
    }
}
