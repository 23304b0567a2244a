//! Two processes run on copies of one data folder, and the later one goes silent.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;

use likewise_harness::bulk::write_all;
use likewise_harness::client::{agent, fetch, send};
use likewise_harness::cluster::Cluster;
use likewise_harness::node::{ANY_PORT, Node, Setup};
use likewise_harness::record::Record;
use likewise_harness::relay::Relay;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_harness::{binary, command};

const SILENT: &str = "this node has gone silent";

/// The index of the node that is copied. No node has it as a seed.
const ORIGINAL: usize = 2;

/// A cluster with some likes, and the setup of a copy of one node.
fn cluster_and_copy() -> (Cluster, Record, Setup) {
    let cluster = Cluster::start(3);
    let original = &cluster.nodes[ORIGINAL];
    let mut record = Record::default();
    write_all(original, 0, 100, &mut record);
    wait_for_file(original, "members");
    let data = cluster.folder().join("copy");
    original.pause();
    original.setup.copy_data(&data);
    original.resume();
    let copy = Setup { data, ..original.setup.clone() }.with(&["--redis", ANY_PORT]);
    (cluster, record, copy)
}

fn wait_for_file(node: &Node, name: &str) {
    let file = node.setup.data.join(name);
    wait_until("the file exists", TIMEOUT, || check(file.exists(), || name.to_owned()));
}

/// Waits until a node has marked its folder, and checks that it serves no likes.
fn expect_silence(copy: &Node, original: &Node) {
    wait_for_file(copy, "duplicate");
    assert!(copy.expect_log(SILENT).contains(&original.address));
    for (method, path) in [
        ("GET", "/readyz"),
        ("GET", "/readyz/reads"),
        ("GET", "/v1/posts/post"),
        ("GET", "/v1/backup"),
        ("GET", "/v1/cluster/check"),
        ("PUT", "/v1/posts/post/likes/ann"),
    ] {
        let (status, body) =
            send(&agent(TIMEOUT), method, &format!("{}{path}", copy.url), "").unwrap();
        assert!(status == 503 && body.contains(SILENT), "{path}: {status} {body}");
    }
    assert_eq!(fetch(&format!("{}/livez", copy.url)).unwrap().0, 200);
    let redis = copy.redis.as_ref().unwrap().trim_start_matches("redis://");
    let mut client = TcpStream::connect(redis).unwrap();
    client.write_all(b"SADD post ann\r\n").unwrap();
    let reply = BufReader::new(client).lines().next().unwrap().unwrap();
    assert!(reply.starts_with("-LOADING") && reply.contains(SILENT), "{reply}");
}

/// Checks that the original takes likes, and that all nodes have all likes.
fn expect_service(cluster: &Cluster, mut record: Record) {
    cluster.wait_until_formed();
    write_all(&cluster.nodes[ORIGINAL], 100, 100, &mut record);
    record.assert_exactly(&Vec::from_iter(cluster.running()));
}

#[test]
fn a_copy_stays_silent_whichever_process_restarts_and_says_no_goodbye() {
    let (mut cluster, record, copy) = cluster_and_copy();
    let mut copy = copy.start();
    let original = &mut cluster.nodes[ORIGINAL];
    expect_silence(&copy, original);
    assert!(original.expect_log("the same node id").contains(&copy.address));
    assert!(copy.stop().success());

    // Now the copy is the process that has run longer.
    original.kill();
    copy.restart();
    expect_silence(&copy, original);
    original.restart();
    expect_service(&cluster, record);
    assert_eq!(cluster.nodes[0].find_log(|line| line.contains("member left")), None);
}

#[test]
fn a_copy_that_advertises_the_address_of_the_original_goes_silent() {
    let (cluster, record, copy) = cluster_and_copy();
    let original = &cluster.nodes[ORIGINAL];
    let copy = copy.with(&["--advertise", &original.address]).start();
    expect_silence(&copy, original);
    expect_service(&cluster, record);
}

#[test]
fn a_copy_that_meets_the_original_only_through_gossip_goes_silent_and_its_likes_can_be_saved() {
    let (mut cluster, mut record, copy) = cluster_and_copy();
    // The copy takes likes that no other node has, and its folder does not tell where the original is.
    let mut alone = Setup { cluster: None, joins: Vec::new(), more: Vec::new(), ..copy.clone() }
        .one_copy()
        .start();
    write_all(&alone, 200, 100, &mut record);
    alone.kill();
    cluster.nodes[ORIGINAL].kill();
    cluster.nodes[ORIGINAL].restart_elsewhere();
    cluster.wait_until_formed();
    let mut copy = copy.start();
    expect_silence(&copy, &cluster.nodes[ORIGINAL]);
    assert!(copy.stop().success());

    let backup = cluster.folder().join("salvaged");
    let backup = backup.to_str().unwrap();
    let salvaged = binary::run(&["data", "salvage", copy.setup.data.to_str().unwrap(), backup]);
    assert!(salvaged.status.success(), "{salvaged:?}");
    cluster.wait_until_formed();
    command::output(&cluster.nodes[0].url, &["restore", backup]);
    expect_service(&cluster, record);
    assert_eq!(cluster.nodes[0].find_log(|line| line.contains("member left")), None);
}

#[test]
fn a_node_that_reaches_itself_at_its_previous_address_goes_on() {
    let (mut cluster, record, _) = cluster_and_copy();
    let node = &mut cluster.nodes[ORIGINAL];
    node.kill();
    let line = Relay::tcp_only(node.address.parse().unwrap());
    let file = node.setup.data.join("members");
    let members = std::fs::read_to_string(&file).unwrap();
    std::fs::write(file, members.replace(&node.address, &line.address.to_string())).unwrap();
    node.restart();
    wait_until("the node asks itself", TIMEOUT, || check(line.bytes() > 0, String::new));
    expect_service(&cluster, record);
    assert_eq!(cluster.nodes[ORIGINAL].find_log(|line| line.contains("same node id")), None);
}
