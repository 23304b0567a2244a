//! Rolling updates with the default settings, and their way back, while clients like and unlike without `seen`.
//!
//! Each shard has three voters. Each click goes to a random node, so a like and its unlike often meet different releases.

use std::path::Path;

use likewise_harness::cluster::{form, urls};
use likewise_harness::growing::Growing;
use likewise_harness::node::{Node, Setup};

use super::update::{previous, start_previous, start_updated, stop};
use crate::any_size::clickers::Clickers;
use crate::recorded_clients::RecordedClients;

/// The responses that recorded clients get in each step.
const RESPONSES: usize = 100;

fn start(shards: &[&str], folder: &Path) -> Growing {
    let list = shards.join(",");
    let voter = |shard: &str, number: usize| {
        let setup =
            Setup { binary: previous(), ..Setup::new(&format!("{shard}-{number}"), folder) };
        if shards.len() == 1 { setup } else { setup.with(&["--shards", &list, "--shard", shard]) }
    };
    let mut cluster = Growing::new(folder);
    cluster.nodes = form(shards.iter().flat_map(|shard| [1, 2, 3].map(|it| voter(shard, it))));
    cluster
}

/// `leave` ends a node before it gets the other release. `go_on` waits for the clients, while the node is down and after its start.
///
/// While the second voter is down, the other two run different releases, and each write needs both.
fn update_and_go_back(cluster: &mut Growing, leave: fn(&mut Node), go_on: impl Fn(&Growing)) {
    for start in [start_updated, start_previous] {
        // A StatefulSet begins with its last pod.
        for number in (0..cluster.nodes.len()).rev() {
            cluster.running().for_each(Node::wait_until_voting);
            leave(&mut cluster.nodes[number]);
            go_on(cluster);
            let joins = cluster.running().map(|node| node.address.clone()).collect();
            cluster.nodes[number].setup.joins = joins;
            start(&mut cluster.nodes[number]);
            cluster.wait_until_formed();
            go_on(cluster);
        }
    }
}

/// The clients append `parameters` to each click.
fn assert_clicks_stand(shards: &[&str], leave: fn(&mut Node), parameters: &'static str) {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = start(shards, folder.path());
    let clickers = Clickers::start_with(&cluster, parameters);
    update_and_go_back(&mut cluster, leave, |cluster| clickers.go_on(cluster));
    clickers.finish(&cluster);
}

#[test]
fn three_voters_lose_no_click() {
    assert_clicks_stand(&["0"], stop, "");
}

#[test]
fn three_voters_that_are_killed_lose_no_click() {
    assert_clicks_stand(&["0"], Node::kill, "");
}

#[test]
fn two_shards_of_three_voters_lose_no_click() {
    assert_clicks_stand(&["0", "b"], stop, "");
}

#[test]
fn three_voters_lose_no_linearizable_click() {
    assert_clicks_stand(&["0"], stop, "&consistency=linearizable");
}

#[test]
fn three_voters_that_are_killed_lose_no_quorum_click() {
    assert_clicks_stand(&["0"], Node::kill, "&consistency=quorum");
}

/// Clients of both levels read and write the same likes at nodes of both releases.
#[test]
fn histories_are_linearizable_across_both_releases() {
    for leave in [stop, Node::kill] {
        let folder = tempfile::tempdir().unwrap();
        let mut cluster = start(&["0"], folder.path());
        let start_clients = |level| RecordedClients::start(urls(&cluster.nodes), level);
        let clients = ["linearizable", "quorum"].map(start_clients);
        update_and_go_back(&mut cluster, leave, |_| {
            clients.iter().for_each(|clients| clients.wait_for_responses(RESPONSES));
        });
        eprintln!("{:?} replies are linearizable", clients.map(RecordedClients::check));
    }
}
