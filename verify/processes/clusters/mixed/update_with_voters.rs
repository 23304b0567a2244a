//! Rolling updates with the default settings, and their way back, while clients like and unlike without `seen`.
//!
//! Each shard has three voters. Each click goes to a random node, so a like and its unlike often meet different releases.

use likewise_harness::cluster::form;
use likewise_harness::growing::Growing;
use likewise_harness::node::{Node, Setup};

use super::update::{previous, start_previous, start_updated, stop};
use crate::any_size::clickers::Clickers;
use crate::any_size::voters_of;

/// `leave` ends a node before it gets the other release.
fn update_and_go_back(shards: &[&str], leave: fn(&mut Node)) {
    let folder = tempfile::tempdir().unwrap();
    let list = shards.join(",");
    let voter = |shard: &str, number: usize| {
        let setup = Setup::new(&format!("{shard}-{number}"), folder.path());
        let setup = Setup { binary: previous(), ..setup }.with(&["--voters", &voters_of(shard)]);
        if shards.len() == 1 { setup } else { setup.with(&["--shards", &list, "--shard", shard]) }
    };
    let mut cluster = Growing::new(folder.path());
    cluster.nodes = form(shards.iter().flat_map(|shard| [1, 2, 3].map(|it| voter(shard, it))));
    let clickers = Clickers::start(&cluster);
    for start in [start_updated, start_previous] {
        // A StatefulSet begins with its last pod.
        for number in (0..cluster.nodes.len()).rev() {
            cluster.running().for_each(Node::wait_until_voting);
            leave(&mut cluster.nodes[number]);
            clickers.go_on(&cluster);
            let joins = cluster.running().map(|node| node.address.clone()).collect();
            cluster.nodes[number].setup.joins = joins;
            start(&mut cluster.nodes[number]);
            cluster.wait_until_formed();
            clickers.go_on(&cluster);
        }
    }
    clickers.finish(&cluster);
}

#[test]
fn three_voters_lose_no_click() {
    update_and_go_back(&["0"], stop);
}

#[test]
fn three_voters_that_are_killed_lose_no_click() {
    update_and_go_back(&["0"], Node::kill);
}

#[test]
fn two_shards_of_three_voters_lose_no_click() {
    update_and_go_back(&["0", "b"], stop);
}
