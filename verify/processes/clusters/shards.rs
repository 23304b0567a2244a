//! Clusters with shards: faults under load, and backups for a cluster with other shards.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::{Duration, Instant};

use likewise_harness::binary::{keygen, run};
use likewise_harness::bulk::write_all;
use likewise_harness::client::{agent, fetch};
use likewise_harness::cluster::{form, in_shards, urls, wait_until_formed};
use likewise_harness::load::Load;
use likewise_harness::node::{Node, Setup};
use likewise_harness::record::{POSTS, Record};
use likewise_harness::wait::{DETECTION_TIMEOUT, TIMEOUT, check, wait_until};

use super::joining::ALONE_TIME;
#[cfg(target_os = "linux")]
use super::{network::Network, partition};

/// The number of acknowledged writes before, during and after each fault.
const WRITES: usize = 300;

/// The setup of a node of a shard, one of several.
fn setup(folder: &Path, shards: &[&str], shard: &str, number: usize) -> Setup {
    let list = shards.join(",");
    Setup::new(&format!("{shard}{number}"), folder).with(&["--shards", &list, "--shard", shard])
}

/// Starts a cluster with this many nodes in each shard.
fn start(folder: &Path, shards: &[&str], size: usize) -> Vec<Node> {
    form(
        (1..=size).flat_map(|number| {
            shards.iter().map(move |shard| setup(folder, shards, shard, number))
        }),
    )
}

/// The node with this name.
fn named<'a>(nodes: &'a mut [Node], name: &str) -> &'a mut Node {
    nodes.iter_mut().find(|node| node.setup.name == name).unwrap()
}

/// Checks that every node answers with exactly the acknowledged likes, and that the nodes of a shard are equal.
fn assert_exactly(nodes: &[Node], record: &Record) {
    wait_until("the nodes of each shard are equal", TIMEOUT, || {
        let mut digests: BTreeMap<char, BTreeSet<String>> = BTreeMap::new();
        for node in nodes {
            let shard = node.setup.name.chars().next().unwrap();
            digests.entry(shard).or_default().insert(node.view()?.digest);
        }
        check(digests.values().all(|of_shard| of_shard.len() == 1), || format!("{digests:?}"))
    });
    let held: Vec<_> = nodes.iter().map(|node| record.held_by(&node.url)).collect();
    assert!(held.iter().all(|held_there| held_there == &held[0]), "the nodes answer differently");
    let uncertain = record.likes.len() - record.certain();
    assert!(record.certain() > uncertain, "{uncertain} likes have an unknown outcome");
}

/// The status of a read of each post.
fn statuses(node: &Node) -> Vec<u16> {
    let read = |post| {
        let url = format!("{}/v1/posts/post-{post}", node.url);
        agent(TIMEOUT).get(&url).call().unwrap().status().as_u16()
    };
    (0..POSTS).map(read).collect()
}

#[test]
fn each_shard_loses_a_node_and_one_is_wiped() {
    let folder = tempfile::tempdir().unwrap();
    let mut nodes = start(folder.path(), &["a", "b", "c"], 3);
    let load = Load::start(urls(&nodes), 0);
    load.wait_for_writes(WRITES);
    ["a1", "c3"].iter().for_each(|name| named(&mut nodes, name).kill());
    named(&mut nodes, "b1").wipe();
    load.continue_at(urls(&nodes), WRITES);
    let seed = named(&mut nodes, "c1").address.clone();
    for name in ["a1", "c3", "b1"] {
        let node = named(&mut nodes, name);
        node.setup.joins.push(seed.clone());
        node.restart();
    }
    wait_until_formed(&nodes.iter().collect::<Vec<_>>());
    load.continue_at(urls(&nodes), WRITES);
    assert_exactly(&nodes, &load.stop());
}

#[test]
fn the_posts_of_other_shards_go_on_without_a_shard() {
    let folder = tempfile::tempdir().unwrap();
    let mut nodes = start(folder.path(), &["a", "b"], 3);
    let load = Load::start(urls(&nodes), 0);
    load.wait_for_writes(WRITES);
    named(&mut nodes, "b1").kill();
    load.continue_at(urls(&nodes), WRITES);
    let a1 = named(&mut nodes, "a1");
    wait_until("all posts can be read", TIMEOUT, || {
        let statuses = statuses(a1);
        check(statuses.iter().all(|&status| status == 200), || format!("{statuses:?}"))
    });
    ["b2", "b3"].iter().for_each(|name| named(&mut nodes, name).kill());
    load.set_targets(urls(&nodes));
    let a1 = named(&mut nodes, "a1");
    wait_until("the posts of one shard can't be read", TIMEOUT, || {
        let found: BTreeSet<u16> = statuses(a1).into_iter().collect();
        check(found == BTreeSet::from([200, 503]), || format!("{found:?}"))
    });
    let (url, file) = (a1.url.clone(), folder.path().join("backup"));
    load.wait_for_writes(WRITES);
    let backup = run(&["backup", file.to_str().unwrap(), "--url", &url]);
    let problem = String::from_utf8_lossy(&backup.stderr).into_owned();
    assert!(!backup.status.success() && problem.contains("\"b\""), "{problem}");
    for name in ["b1", "b2", "b3"] {
        named(&mut nodes, name).restart();
    }
    wait_until_formed(&nodes.iter().collect::<Vec<_>>());
    load.continue_at(urls(&nodes), WRITES);
    assert_exactly(&nodes, &load.stop());
}

/// With one copy, the node that is down has all likes of its shard, so the zeros of the empty node would be wrong answers.
#[test]
fn an_empty_node_does_not_answer_for_its_shard_while_the_other_node_is_down() {
    let folder = tempfile::tempdir().unwrap();
    let setups = in_shards(folder.path(), "a,b", &["a1", "b1", "a2", "b2"]);
    let mut nodes = form(setups.map(Setup::one_copy));
    let mut record = Record::default();
    write_all(&nodes[0], 0, WRITES, &mut record);
    assert_exactly(&nodes, &record);
    let [a1, b1, _, b2] = &mut nodes[..] else { unreachable!() };
    // Equal digests don't show that the likes have reached the disk of b1.
    b2.wait_until_replicated();
    let id = b1.id();
    b1.kill();
    b2.wipe();
    b2.restart();
    a1.wait_until_member(&id, "down");
    let began = Instant::now();
    while began.elapsed() < ALONE_TIME {
        for (node, path) in [(&*a1, "/v1/total"), (&*b2, "/readyz")] {
            let (status, body) = fetch(&format!("{}{path}", node.url)).unwrap();
            assert_eq!(status, 503, "{path} at {}: {body}", node.setup.name);
        }
        std::thread::sleep(Duration::from_millis(200));
    }
    let (status, body) = fetch(&format!("{}/v1/total", b2.url)).unwrap();
    assert!(
        status == 503 && body.contains("can't reach b1, which may have the only copy"),
        "{body}"
    );
    b1.restart();
    wait_until_formed(&nodes.iter().collect::<Vec<_>>());
    for node in &nodes {
        wait_until("all posts can be read", TIMEOUT, || {
            let statuses = statuses(node);
            check(statuses.iter().all(|&status| status == 200), || format!("{statuses:?}"))
        });
    }
    assert_exactly(&nodes, &record);
}

#[cfg(target_os = "linux")]
#[test]
fn both_sides_of_a_partition_with_all_shards_accept_likes() {
    if !partition::is_possible() {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let (network, shards) = (Network::new(9), ["a", "b", "c"]);
    let key = keygen(folder.path(), "key");
    let mut nodes = Vec::new();
    for (number, namespace) in network.namespaces.iter().enumerate() {
        let setup = setup(folder.path(), &shards, shards[number % 3], 1 + number / 3);
        let mut setup = setup.one_copy().with(&["--cluster-key-file", &key]);
        partition::place(&mut setup, number, namespace, [0, 8]);
        nodes.push(setup.start());
    }
    wait_until_formed(&nodes.iter().collect::<Vec<_>>());
    // One node of each shard is on its own side.
    let (majority, minority) = nodes.split_at(6);
    let loads = [Load::start(urls(majority), 0), Load::start(urls(minority), 2_000)];
    loads.iter().for_each(|load| load.wait_for_writes(WRITES));
    network.cut(&[6, 7, 8]);
    wait_until("both sides have marked each other as down", DETECTION_TIMEOUT, || {
        partition::check_down(majority, minority)?;
        partition::check_down(minority, majority)
    });
    loads.iter().for_each(|load| load.wait_for_writes(WRITES));
    network.heal();
    wait_until_formed(&nodes.iter().collect::<Vec<_>>());
    loads.iter().for_each(|load| load.wait_for_writes(WRITES));
    let mut record = Record::default();
    loads.into_iter().for_each(|load| record.merge(&load.stop()));
    assert_exactly(&nodes, &record);
}

/// Two backups of the old cluster, before and after the clients move. Their requests may arrive in any order.
#[test]
fn backups_of_two_shards_are_restored_into_four_under_load() {
    let [before, after] = [0; 2].map(|_| tempfile::tempdir().unwrap());
    let old = start(before.path(), &["a", "b"], 2);
    let load = Load::start(urls(&old), 0);
    load.wait_for_writes(WRITES);
    let new = start(after.path(), &["a", "b", "c", "d"], 1);
    let copy = |name: &str| {
        let file = before.path().join(name);
        let file = file.to_str().unwrap();
        for arguments in
            [["backup", file, "--url", &old[1].url], ["restore", file, "--url", &new[2].url]]
        {
            let output = run(&arguments);
            assert!(output.status.success(), "{arguments:?}: {output:?}");
        }
    };
    copy("first");
    load.wait_for_writes(WRITES);
    load.continue_at(urls(&new), WRITES);
    copy("second");
    load.wait_for_writes(WRITES);
    assert_exactly(&new, &load.stop());
}
