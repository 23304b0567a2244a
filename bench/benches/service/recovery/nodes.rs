//! The steps of Likewise.

use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

use likewise_harness::command;
use likewise_harness::node::Setup;
use likewise_harness::wait::{check, wait_until};

use super::cost::Costs;
use super::data::Data;
use crate::cluster::Shape;
use crate::node::Node;
use crate::restore;
use crate::service::{Durability, START_TIMEOUT};

pub(super) const START: &str = "start";
pub(super) const RETURN: &str = "return after 20,000 missed changes, without a backlog";
pub(super) const JOIN: &str = "an empty node joins";
pub(super) const BACKUP: &str = "backup";
pub(super) const RESTORE: &str = "restore";
pub(super) const RESTORE_INTO_CLUSTER: &str = "restore into three voters";

/// The changes that a returning node has missed.
const MISSED: u32 = 20_000;

/// The time between two questions to a node. The answers count as its CPU time.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// A node with the whole history.
pub(super) fn filled(folder: &Path, data: Data) -> Node {
    let node = start(Setup::new("first", folder).sole_voter());
    data.fill(node.http());
    node
}

/// Starts a node, and waits until it is ready.
pub(crate) fn start(setup: Setup) -> Node {
    // A node whose peer is gone would otherwise wait ten seconds for that peer at each start.
    let node =
        Node::start(setup.under(&["env", "LIKEWISE_TEST_JOIN_TIMEOUT=1ms"]), Durability::Always);
    wait_until_ready(&node);
    node
}

/// Starts a new node that joins another one, and waits until it is ready.
pub(crate) fn join(name: &str, folder: &Path, seed: &Node) -> Node {
    let setup = Setup::new(name, folder).agreeing_with(&seed.child.setup);
    let node = Node::start(setup.join(&seed.child.address), Durability::Always);
    wait_until_ready(&node);
    node
}

fn restart(node: &mut Node) {
    node.child.restart();
    wait_until_ready(node);
}

fn wait_until_ready(node: &Node) {
    wait_until("the node is ready", START_TIMEOUT, || {
        node.child.check_ready().inspect_err(|_| sleep(CHECK_INTERVAL))
    });
}

pub(crate) fn wait_until_equal(nodes: &[&Node]) {
    wait_until("the nodes have the same likes", START_TIMEOUT, || {
        sleep(CHECK_INTERVAL);
        let digests = nodes.iter().map(|node| Ok(node.child.view()?.digest));
        let digests = digests.collect::<Result<Vec<_>, String>>()?;
        check(digests.iter().all(|digest| *digest == digests[0]), || format!("{digests:?}"))
    });
}

/// Stops the peer, and gives the node changes that no backlog has: a backlog is only in memory, so a restart drops it.
fn leave_behind(peer: &mut Node, node: &mut Node, data: Data, series: u32) {
    peer.stop();
    restore::write_all(node.http(), 0..MISSED, move |number| data.later(series, number.into()));
    node.stop();
    restart(node);
}

/// Stops a node for good.
pub(crate) fn remove(mut node: Node) {
    node.stop();
    std::fs::remove_dir_all(&node.child.setup.data).expect("the folder can be removed");
}

/// Measures each step once.
pub(super) fn measure(node: &mut Node, folder: &Path, data: Data, run: u32, costs: &mut Costs) {
    node.stop();
    costs.measure(START, || restart(node));
    measure_files(node, folder, costs);
    let mut peer = costs.measure(JOIN, || {
        let peer = join(&format!("peer-{run}"), folder, node);
        wait_until_equal(&[node, &peer]);
        peer
    });
    leave_behind(&mut peer, node, data, run);
    costs.measure(RETURN, || {
        restart(&mut peer);
        wait_until_equal(&[node, &peer]);
    });
    remove(peer);
}

fn measure_files(node: &Node, folder: &Path, costs: &mut Costs) {
    let file = folder.join("likes.backup");
    let file = file.to_str().expect("the folder has a plain name");
    let run = |node: &Node, arguments: &[&str]| {
        let ended = command::run(&node.child.url, arguments);
        assert_eq!(ended.code, Some(0), "{ended:?}");
    };
    // `--force` would compare the file of the previous run with the node.
    let _ = std::fs::remove_file(file);
    costs.measure(BACKUP, || run(node, &["backup", file]));
    for (step, shape) in [(RESTORE, Shape::ONE_NODE), (RESTORE_INTO_CLUSTER, Shape::THREE_VOTERS)] {
        let mut restored = shape.start(&folder.join("restored"));
        costs.measure(step, || {
            run(&restored[0], &["restore", file]);
            shape.wait_until_equal(&restored);
        });
        let likes = |node: &Node| node.metric("likewise_likes", "");
        assert_eq!(likes(&restored[0]), likes(node), "the restore brings all likes");
        restored.iter_mut().for_each(|node| node.child.wipe());
    }
}
