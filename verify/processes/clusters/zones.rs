//! One zone after the other is cut off under load, and then destroyed. With voters, no acknowledged click is
//! lost. `LIKEWISE_DRILL_ROUNDS` sets how many zones each test destroys.

use std::io::Write;
use std::time::Duration;

use likewise_harness::client::{fetch, get};
use likewise_harness::export::{export, missing};
use likewise_harness::growing::Growing;
use likewise_harness::load::{Load, Options};
use likewise_harness::node::{FAULTS, Node, ONE_COPY};
use likewise_harness::record::Record;
use likewise_harness::wait::{TIMEOUT, wait_until};

use crate::voters::request;

/// The number of zones. Each shard has one node in each of them.
const ZONES: usize = 3;

/// The default number of rounds.
const ROUNDS: usize = 2;

/// The number of acknowledged clicks between two steps.
const CLICKS: usize = 200;

/// Each load has this many users of its own, so that no later click can hide a lost one.
const USERS_PER_LOAD: usize = 1_000_000;

#[test]
fn three_voters_lose_no_click_with_a_zone() {
    let lost = destroy_zones(&["0"], &[FAULTS], assert_only_reads);
    assert!(lost.is_empty(), "{lost:?}");
}

#[test]
fn two_shards_with_voters_lose_no_click_with_a_zone() {
    let flags = [FAULTS, "--shards", "a,b"];
    let lost = destroy_zones(&["a", "b"], &flags, assert_only_reads);
    assert!(lost.is_empty(), "{lost:?}");
}

/// This shows that the drill is hard enough to lose clicks, and that it notices a loss.
#[test]
fn three_nodes_with_one_copy_lose_clicks_with_a_zone() {
    let lost =
        destroy_zones(&["0"], &[FAULTS, ONE_COPY], |_, clients| clients.wait_for_writes(CLICKS));
    assert!(!lost.is_empty(), "no click was lost");
}

/// Asserts that each of these nodes refuses writes and serves reads.
fn assert_only_reads(nodes: &[&Node], _: &Load) {
    for node in nodes {
        let (status, problem) = request("PUT", node, "/v1/posts/probe/likes/ann?seen=0");
        assert_eq!(status, 503, "{}: {problem}", node.setup.name);
        // A node may first forward the read over a link that has not timed out yet.
        wait_until("a node that is cut off serves reads", TIMEOUT, || {
            get(&format!("{}/v1/posts/probe", node.url))
        });
        let (status, body) = fetch(&format!("{}/readyz/reads", node.url)).unwrap();
        assert_eq!(status, 200, "{}: {body}", node.setup.name);
    }
}

/// Runs the drill, and returns the likes that have lost their last acknowledged click. `while_cut_off` gets the nodes and
/// the clients of each zone that is cut off.
fn destroy_zones(
    shards: &[&str],
    flags: &[&str],
    while_cut_off: impl Fn(&[&Node], &Load),
) -> Vec<String> {
    let rounds = std::env::var("LIKEWISE_DRILL_ROUNDS").map_or(ROUNDS, |it| it.parse().unwrap());
    let mut cluster = Growing::temporary();
    shards.iter().for_each(|shard| cluster.add_in_zones(shard, ZONES, flags));
    let (mut record, mut acknowledged) = (Record::default(), 0);
    for round in 0..rounds {
        let zone = Vec::from_iter(shards.iter().map(|it| format!("{it}-{}", 1 + round % ZONES)));
        let (inside, outside): (Vec<&Node>, Vec<&Node>) =
            cluster.running().partition(|node| zone.contains(&node.setup.name));
        let addresses = Vec::from_iter(outside.iter().map(|node| node.address.clone()));
        let addresses = Vec::from_iter(addresses.iter().map(String::as_str));
        // Each side has its own clients. Otherwise all clients would soon wait for the zone that is cut off.
        let loads = [start_load(&inside, 2 * round), start_load(&outside, 2 * round + 1)];
        let [inside_load, outside_load] = &loads;
        loads.iter().for_each(|load| load.wait_for_writes(CLICKS));

        zone.iter().for_each(|name| cluster.node_mut(name).cut(&addresses));
        while_cut_off(&Vec::from_iter(zone.iter().map(|name| cluster.node(name))), inside_load);
        outside_load.wait_for_writes(CLICKS);

        zone.iter().for_each(|name| cluster.node_mut(name).wipe());
        zone.iter().for_each(|name| cluster.restart(name));
        cluster.wait_until_formed();
        loads.iter().for_each(|load| load.wait_for_writes(CLICKS));
        for outcomes in loads.map(Load::finish) {
            acknowledged += outcomes.clicks;
            record.merge(&outcomes.record);
        }
        // A node that is only ready may still lack a like whose other copy is in the next zone.
        cluster.wait_until_equal();
    }
    let lost = missing(&export(&cluster.nodes[0].url).0, &record);
    let summary = format!(
        "{} nodes with {flags:?}, {rounds} zones destroyed: {acknowledged} clicks acknowledged, {} lost\n",
        cluster.nodes.len(),
        lost.len()
    );
    // Write directly, because libtest hides the output of successful tests.
    std::io::stderr().write_all(summary.as_bytes()).unwrap();
    lost
}

/// Starts clients that like and unlike with `seen` at these nodes. Each load needs another `number`.
fn start_load(nodes: &[&Node], number: usize) -> Load {
    let options = Options {
        clients: 4,
        retries: false,
        linearizable: false,
        pause: Duration::from_millis(10),
        ..Options::retrying(number * USERS_PER_LOAD)
    };
    Load::start_with(nodes.iter().map(|node| node.url.clone()).collect(), options)
}
