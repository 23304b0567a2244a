//! Backups of a cluster, restored into the same cluster and into a new one.

use likewise_harness::cluster::Cluster;
use likewise_harness::command::output;
use likewise_harness::node::Node;
use likewise_harness::record::wait_until_equal;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::json;

use super::voters::{LINEARIZABLE, cluster, linearizable, request};

fn restore(file: &str, node: &Node) -> serde_json::Value {
    let output = output(&node.url, &["restore", file, "--json"]);
    serde_json::from_str(&output).unwrap()
}

fn until_equal(cluster: &Cluster) {
    wait_until_equal(&Vec::from_iter(cluster.running()));
}

fn write(method: &str, node: &Node, user: &str) {
    let (status, written) =
        request(method, node, &format!("/v1/posts/p/likes/{user}?{LINEARIZABLE}"));
    assert_eq!(status, 200, "{written}");
}

#[test]
fn a_backup_can_be_restored_into_the_same_cluster_and_into_a_new_one() {
    let old = cluster();
    let file = tempfile::tempdir().unwrap();
    let lines = file.path().join("lines");
    let file = file.path().join("backup");
    let file = file.to_str().unwrap();
    for user in ["ann", "bob", "dora"] {
        write("PUT", &old.nodes[0], user);
    }
    write("DELETE", &old.nodes[1], "dora");
    let many = (0..3_000).map(|n| format!("{{\"post\":\"q{}\",\"user\":\"{n}\"}}\n", n % 9));
    std::fs::write(&lines, many.collect::<String>()).unwrap();
    output(&old.nodes[1].url, &["import", lines.to_str().unwrap()]);
    until_equal(&old);
    let digest = old.nodes[2].digest();
    output(&old.nodes[2].url, &["backup", file]);

    // Restoring an older backup does not undo newer changes.
    write("DELETE", &old.nodes[1], "ann");
    write("PUT", &old.nodes[2], "carl");
    let now = (2, json!(["bob", "carl"]));
    assert_eq!(restore(file, &old.nodes[0])["restored"], 3_003);
    for node in old.running() {
        assert_eq!(linearizable(node, "p"), now);
    }
    drop(old);

    // All nodes are lost. Restore the backup into a new cluster.
    let new = cluster();
    write("PUT", &new.nodes[0], "eve");
    assert_eq!(restore(file, &new.nodes[1])["changed"], 3_003);
    wait_until("a majority has the backup", TIMEOUT, || {
        let found = linearizable(&new.nodes[2], "p");
        check(found == (3, json!(["ann", "bob", "eve"])), || format!("{found:?}"))
    });
    write("DELETE", &new.nodes[2], "eve");
    until_equal(&new);
    for node in new.running() {
        assert_eq!(linearizable(node, "p"), (2, json!(["ann", "bob"])));
        let (_, dora) = request("GET", node, "/v1/posts/p/likes/dora");
        assert_eq!(dora["version"], 2);
        assert_ne!(node.digest(), digest, "the like of eve is missing");
    }
}

#[test]
fn a_backup_restored_into_an_empty_cluster_gives_every_node_the_same_digest() {
    let (old, folder) = (Cluster::start(2), tempfile::tempdir().unwrap());
    let (lines, file) = (folder.path().join("lines"), folder.path().join("backup"));
    let file = file.to_str().unwrap();
    let many = (0..20_000).map(|n| {
        let liked = n % 3 > 0;
        format!("{{\"post\":\"q{}\",\"user\":\"{n}\",\"liked\":{liked},\"seen\":1}}\n", n % 900)
    });
    std::fs::write(&lines, many.collect::<String>()).unwrap();
    output(&old.nodes[1].url, &["import", lines.to_str().unwrap()]);
    until_equal(&old);
    let digest = old.nodes[0].digest();
    output(&old.nodes[0].url, &["backup", file]);
    drop(old);
    let new = Cluster::start(3);
    restore(file, &new.nodes[2]);
    until_equal(&new);
    assert!(new.running().all(|node| node.digest() == digest));
}
