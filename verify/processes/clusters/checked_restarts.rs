//! A script restarts a node, waits until the node is ready, and checks the cluster. An ordinary restart causes no alarm, and
//! a failed one does.

use std::io::Write;
use std::net::TcpStream;

use likewise_harness::binary::keygen;
use likewise_harness::client::{get, metric};
use likewise_harness::cluster::{Cluster, form};
use likewise_harness::node::{Node, Setup};
use likewise_harness::wait::{TIMEOUT, check, wait_until};

const REJECTED: &str = "rejected an incoming link";

/// The nodes that the check at `node` reports as down.
fn reported_down(node: &Node) -> Vec<String> {
    let report = get(&format!("{}/v1/cluster/check", node.url)).unwrap();
    let findings = report["findings"].as_array().unwrap().iter();
    let down = findings.filter(|finding| finding["name"] == "node-down");
    down.map(|finding| finding["nodes"][0].as_str().unwrap().to_owned()).collect()
}

/// With two nodes, the restarted node is ready only after its peer has heard from it.
#[test]
fn no_node_is_down_or_rejected_when_a_restarted_node_is_ready() {
    let mut cluster = Cluster::start(2);
    for round in 0..8 {
        let restarted = &mut cluster.nodes[round % 2];
        if round < 4 {
            restarted.kill();
        } else {
            assert!(restarted.stop().success());
        }
        restarted.restart();
        restarted.wait_until_ready();
        for node in &cluster.nodes {
            assert_eq!(reported_down(node), [""; 0], "round {round}, at {}", node.setup.name);
        }
    }
    for node in &cluster.nodes {
        assert_eq!(node.find_log(|line| line.contains(REJECTED)), None);
    }
}

#[test]
fn a_node_that_dies_right_after_its_restart_is_down_without_waiting_for_gossip() {
    let mut cluster = Cluster::start(2);
    let [peer, restarted] = &mut cluster.nodes[..] else { unreachable!("two were started") };
    restarted.kill();
    restarted.restart();
    restarted.wait_until_ready();
    let failures = "likewise_link_failures_total";
    let before = metric(&peer.url, failures).unwrap();
    restarted.kill();
    peer.wait_for_metric(failures, TIMEOUT, |failures| failures > before);
    assert_eq!(reported_down(peer), [restarted.setup.name.as_str()]);
}

#[test]
fn a_node_that_restarts_with_a_wrong_key_is_down_and_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let key = keygen(folder.path(), "key");
    let setup = |name| Setup::new(name, folder.path()).with(&["--cluster-key-file", &key]);
    let mut nodes = form(["a", "b"].map(setup));
    let [a, b] = &mut nodes[..] else { unreachable!("two were started") };
    wait_until("b has saved the name of its peer", TIMEOUT, || {
        let members = std::fs::read_to_string(b.setup.data.join("members")).unwrap_or_default();
        check(members.contains(r#""name": "a""#), || members)
    });
    b.kill();
    b.setup.more[1] = keygen(folder.path(), "wrong");
    b.restart();
    let warning = a.wait_for_log(REJECTED);
    assert!(warning.contains("WARN") && warning.contains("another cluster secret"), "{warning}");
    assert_eq!(reported_down(a), ["b"]);
    assert_eq!(reported_down(b), ["a"]);
}

#[test]
fn a_handshake_that_the_other_end_gives_up_is_counted_and_causes_no_warning() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = Setup::new("a", folder.path()).sole_voter().start();
    drop(TcpStream::connect(&node.address).unwrap());
    let given_up = "likewise_link_refused_total{reason=\"cut_off\"}";
    node.wait_for_metric(given_up, TIMEOUT, |count| count >= 1.0);
    let mut stranger = TcpStream::connect(&node.address).unwrap();
    stranger.write_all(&[b'x'; 100]).unwrap();
    let first_warning = node.wait_for_log(REJECTED);
    assert!(first_warning.contains("not a Likewise node"), "{first_warning}");
}
