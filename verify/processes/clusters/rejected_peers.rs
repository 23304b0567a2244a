//! Nodes of another cluster, keys that rotate, and idle connections on the cluster port. The drills
//! `malformed` and `wrong-key` have invalid data and nodes with other keys.

use std::net::SocketAddr;
use std::path::Path;

use likewise_harness::binary::keygen;
use likewise_harness::bulk::write_all;
use likewise_harness::cluster::{Cluster, wait_until_formed};
use likewise_harness::node::{Node, Setup};
use likewise_harness::record::Record;
use likewise_harness::wait::{TIMEOUT, wait_until};
use tokio::net::TcpSocket;

/// The number of idle connections from one machine.
const IDLE_CONNECTIONS: usize = 100;

/// The lines of a key file.
struct KeyFile {
    key: String,
    digests: String,
}

/// Creates a key file with `likewise keygen`, and returns its content.
fn key_file(folder: &Path, name: &str) -> KeyFile {
    let file = keygen(folder, name);
    let text = std::fs::read_to_string(&file).unwrap();
    let lines = text.lines().filter(|line| !line.starts_with('#') && !line.trim().is_empty());
    let lines: Vec<String> = lines.map(str::to_owned).collect();
    let line = |word| lines.iter().find(|line| line.starts_with(word)).unwrap().clone();
    assert_eq!(lines.len(), 2, "{text}");
    KeyFile { key: line("key "), digests: line("digests ") }
}

/// Waits until one of `nodes` logs a line with all of `words`.
fn wait_for_log(nodes: &[&Node], words: &[&str]) -> String {
    wait_until(&format!("a log message with {words:?}"), TIMEOUT, || {
        let has_all = |line: &str| words.iter().all(|word| line.contains(word));
        let line = nodes.iter().find_map(|node| node.find_log(has_all));
        line.ok_or_else(|| "no such line".to_owned())
    })
}

/// Asserts that two nodes are not members of the same cluster.
fn assert_separate(one: &Node, other: &Node) {
    for (node, other) in [(one, other), (other, one)] {
        let view = node.view().unwrap();
        assert!(view.member(&other.id()).is_none(), "{}: {view:?}", node.setup.name);
        assert_eq!(view.alive().len(), 1, "{view:?}");
    }
}

#[test]
fn a_node_of_another_cluster_is_rejected_and_the_log_says_why() {
    let folder = tempfile::tempdir().unwrap();
    let a = Setup::new("a", folder.path()).voters("a,x").start();
    let other = Setup::new("x", folder.path()).voters("a,x").join(&a.address);
    let x = other.with(&["--cluster-name", "elsewhere"]).start();
    let line = wait_for_log(&[&a, &x], &["another cluster", "--cluster-name"]);
    assert!(!line.contains("key"), "{line}");
    assert_separate(&a, &x);
}

#[test]
fn nodes_can_communicate_during_a_key_rotation() {
    let folder = tempfile::tempdir().unwrap();
    let old = key_file(folder.path(), "old");
    let new = key_file(folder.path(), "new");
    // The digest key stays the same, because nodes must be able to compare their digests during the rotation.
    let write = |name: &str, keys: [&String; 2]| {
        let file = folder.path().join(name);
        std::fs::write(&file, format!("{}\n{}\n{}\n", old.digests, keys[0], keys[1])).unwrap();
        file.to_str().unwrap().to_owned()
    };
    let (before, after) =
        (write("before", [&old.key, &new.key]), write("after", [&new.key, &old.key]));
    let a =
        Setup::new("a", folder.path()).voters("a,b").with(&["--cluster-key-file", &before]).start();
    let b = Setup::new("b", folder.path()).voters("a,b").join(&a.address);
    let b = b.with(&["--cluster-key-file", &after]).start();
    wait_until_formed(&[&a, &b]);
    let mut record = Record::default();
    write_all(&a, 0, 100, &mut record);
    write_all(&b, 100, 100, &mut record);
    record.assert_exactly(&[&a, &b]);
}

#[test]
fn a_cluster_port_on_other_interfaces_than_loopback_requires_a_key() {
    let folder = tempfile::tempdir().unwrap();
    let mut setup = Setup::new("a", folder.path()).sole_voter();
    setup.cluster = Some("0.0.0.0:0".to_owned());
    let refused = setup.command().output().unwrap();
    assert_eq!(refused.status.code(), Some(2), "{refused:?}");
    let message = String::from_utf8_lossy(&refused.stderr).into_owned();
    for word in ["cluster-key-file", "likewise keygen", "insecure"] {
        assert!(message.contains(word), "{message}");
    }
}

#[test]
fn idle_connections_of_one_machine_do_not_block_peers() {
    let cluster = Cluster::start(2);
    let [a, b] = &cluster.nodes[..] else { unreachable!("two were started") };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build().unwrap();
    let address: SocketAddr = a.address.parse().unwrap();
    // Open more connections than the node accepts, from an address without a node.
    let connections: Vec<_> = (0..IDLE_CONNECTIONS)
        .map(|_| {
            runtime.block_on(async {
                let socket = TcpSocket::new_v4().unwrap();
                socket.bind("127.0.0.2:0".parse().unwrap()).unwrap();
                socket.connect(address).await.unwrap()
            })
        })
        .collect();
    let late = cluster.newcomer("c").join(&a.address).start();
    wait_until_formed(&[a, b, &late]);
    let refusals = "likewise_link_refused_total{reason=\"too-many\"}";
    a.wait_for_metric(refusals, TIMEOUT, |refused| refused >= 1.0);
    drop(connections);
}
