//! Records the requests and responses of clients while voters are killed, wiped, paused and partitioned. Then checks
//! that they are linearizable, with the checker that the simulator uses too.

use std::time::{Duration, Instant};

use likewise_harness::cluster::{Cluster, urls};
use likewise_harness::load::Load;
use likewise_harness::node::Node;
use likewise_harness::wait::wait_until_elapsed;

use super::network::Network;
use super::partition;
use super::recorded_clients::RecordedClients;

/// The number of responses to wait for between two faults.
const WRITES: usize = 250;

/// Like [`WRITES`], while requests to some nodes time out.
const FEW: usize = 60;

/// The minimum duration of a partition, enough for each side to mark the other as down.
const APART: Duration = Duration::from_secs(8);

/// Four nodes, three of them voters. Clients use both levels concurrently during all faults.
#[test]
fn histories_are_linearizable_while_voters_fail() {
    let mut cluster = Cluster::start(4);
    let targets = urls(&cluster.nodes);
    let clients =
        ["linearizable", "quorum"].map(|level| RecordedClients::start(targets.clone(), level));
    // Other clients write to other posts with consistency `local`.
    let load = Load::start(targets, 0);
    let some = || clients.iter().for_each(|clients| clients.wait_for_responses(WRITES));
    some();
    for voter in &mut cluster.nodes[..3] {
        voter.kill();
        some();
        voter.restart();
        voter.wait_until_voting();
        some();
    }
    for voter in [0, 2] {
        cluster.nodes[voter].wipe();
        some();
        cluster.nodes[voter].restart();
        cluster.nodes[voter].wait_until_voting();
        some();
    }
    cluster.nodes[1].pause();
    clients.iter().for_each(|clients| clients.wait_for_responses(FEW));
    cluster.nodes[1].resume();
    some();
    // Kill all nodes. No request succeeds until they have restarted and read their disks.
    cluster.nodes.iter_mut().for_each(Node::kill);
    cluster.nodes.iter_mut().for_each(Node::restart);
    cluster.nodes[..3].iter().for_each(Node::wait_until_voting);
    some();
    drop(load.stop());
    let checked: Vec<usize> = clients.into_iter().map(RecordedClients::check).collect();
    eprintln!("{checked:?} replies are linearizable");
}

/// Five voters. Three times, two of them are separated from the others, and one voter is killed.
#[test]
fn histories_are_linearizable_during_a_partition() {
    if !partition::is_possible() {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let network = Network::new(5);
    let mut nodes = partition::start(&network, folder.path(), &["--voters", "a,b,c,d,e"]);
    nodes.iter().for_each(Node::wait_until_voting);
    let clients = RecordedClients::start(urls(&nodes), "linearizable");
    clients.wait_for_responses(WRITES);
    for (cut, dies) in [([3, 4], 4), ([0, 1], 1), ([2, 4], 0)] {
        network.cut(&cut);
        let began = Instant::now();
        clients.wait_for_responses(FEW);
        nodes[dies].kill();
        if cut.contains(&dies) {
            // Three of the five voters are left, which is a majority.
            clients.wait_for_responses(FEW);
        } else {
            let before = clients.replies();
            eprintln!("{before} replies when the majority was lost");
        }
        wait_until_elapsed(began, APART);
        network.heal();
        nodes[dies].restart();
        nodes[dies].wait_until_voting();
        clients.wait_for_responses(WRITES);
    }
    eprintln!("{} replies are linearizable", clients.check());
}
