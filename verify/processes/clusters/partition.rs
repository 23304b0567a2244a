//! A network that splits into two partitions and heals.

use std::io::Write;
use std::time::{Duration, Instant};

use likewise_harness::binary::keygen;
use likewise_harness::cluster::{urls, wait_until_formed, wait_until_founded, with_voters};
use likewise_harness::load::Load;
use likewise_harness::node::{Node, ONE_COPY, Setup};
use likewise_harness::record::{Record, wait_until_equal};
use likewise_harness::wait::{DETECTION_TIMEOUT, check, wait_until, wait_until_elapsed};

use super::network::{self, Network};

/// The duration of the partition.
const APART: Duration = Duration::from_secs(30);

/// Writes in each partition before and after the split.
const WRITES: usize = 300;

/// The offset between the users of the two loads. So the partitions write some different likes, and some of the same.
const SHIFT: usize = 2_000;

/// Whether this machine can run the test. It must be able to if `CI` is set.
pub(crate) fn is_possible() -> bool {
    let Err(why) = network::is_possible() else { return true };
    assert!(
        std::env::var_os("CI").is_none(),
        "CI must be able to create network namespaces: {why}"
    );
    // Write directly, because libtest hides the output of successful tests.
    let skipped = format!("SKIPPED the partition test: can't create network namespaces: {why}\n");
    std::io::stderr().write_all(skipped.as_bytes()).unwrap();
    false
}

/// Checks that each of `nodes` has marked each of `others` as down.
pub(crate) fn check_down(nodes: &[Node], others: &[Node]) -> Result<(), String> {
    for node in nodes {
        let view = node.view()?;
        for other in others {
            let states: Vec<_> = view.named(&other.setup.name);
            let down = states.iter().all(|member| member.state == "down");
            check(down, || format!("{}: {view:?}", node.setup.name))?;
        }
    }
    Ok(())
}

/// Starts a node in each namespace of the network, with a cluster key and these arguments.
pub(crate) fn start(network: &Network, folder: &std::path::Path, more: &[&str]) -> Vec<Node> {
    let key = keygen(folder, "key");
    let setup = |(number, namespace): (usize, &String)| {
        let name = char::from(b"abcde"[number]).to_string();
        let mut setup = Setup::new(&name, folder).with(&["--cluster-key-file", &key]).with(more);
        place(&mut setup, number, namespace, [0, 4]);
        setup
    };
    let setups = with_voters(network.namespaces.iter().enumerate().map(setup));
    let nodes = Vec::from_iter(setups.into_iter().map(Setup::start));
    wait_until_founded(&Vec::from_iter(&nodes));
    nodes
}

/// Places a node in a namespace of the network. It joins these two nodes, one in each of the later partitions.
pub(crate) fn place(setup: &mut Setup, number: usize, namespace: &str, seeds: [usize; 2]) {
    setup.http = format!("{}:8080", Network::http_ip(number));
    setup.cluster = Some(format!("{}:9293", Network::cluster_ip(number)));
    setup.namespace = Some(namespace.to_owned());
    let seeds = seeds.into_iter().filter(|&seed| seed != number);
    setup.joins.extend(seeds.map(|seed| format!("{}:9293", Network::cluster_ip(seed))));
}

#[test]
fn both_partitions_accept_likes_and_merge_when_the_network_heals() {
    if !is_possible() {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let network = Network::new(5);
    let nodes = start(&network, folder.path(), &[ONE_COPY]);
    let (majority, minority) = nodes.split_at(3);
    let loads = [Load::start(urls(majority), 0), Load::start(urls(minority), SHIFT)];
    loads.iter().for_each(|load| load.wait_for_writes(WRITES));

    let began = Instant::now();
    network.cut(&[3, 4]);
    wait_until("both partitions have marked each other as down", DETECTION_TIMEOUT, || {
        check_down(majority, minority)?;
        check_down(minority, majority)
    });
    eprintln!("both partitions have marked each other as down after {:?}", began.elapsed());
    loads.iter().for_each(|load| load.wait_for_writes(WRITES));
    wait_until_elapsed(began, APART);
    check_down(majority, minority).unwrap();
    check_down(minority, majority).unwrap();
    let apart = [majority[0].digest(), minority[0].digest()];
    assert_ne!(apart[0], apart[1], "the partitions have the same likes");

    let began = Instant::now();
    network.heal();
    let all: Vec<&Node> = nodes.iter().collect();
    wait_until_formed(&all);
    eprintln!("the cluster has formed again after {:?}", began.elapsed());
    loads.iter().for_each(|load| load.wait_for_writes(WRITES));
    let mut record = Record::default();
    loads.into_iter().for_each(|load| record.merge(&load.stop()));
    record.assert_exactly(&all);
    eprintln!("equal after {:?}", began.elapsed());
}

#[test]
fn a_node_whose_udp_packets_are_lost_still_replicates() {
    if !is_possible() {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let network = Network::new(3);
    let nodes = start(&network, folder.path(), &[]);
    let load = Load::start(urls(&nodes), 0);
    load.wait_for_writes(WRITES);
    network.block_udp(2);
    let (others, blocked) = nodes.split_at(2);
    wait_until("the others have marked it as down", DETECTION_TIMEOUT, || {
        check_down(others, blocked)
    });
    others[0].wait_for_metric("likewise_cluster_linked_but_down", DETECTION_TIMEOUT, |members| {
        members >= 1.0
    });
    load.wait_for_writes(WRITES);
    let record = load.stop();
    let all: Vec<&Node> = nodes.iter().collect();
    wait_until_equal(&all);
    record.assert_exactly(&all);
}
