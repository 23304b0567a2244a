//! Nodes that are killed, wiped, paused or moved to another address while clients write.

use std::time::Instant;

use likewise_harness::cluster::Cluster;
use likewise_harness::load::Load;
use likewise_harness::node::Node;
use likewise_harness::record::Record;
use likewise_harness::wait::DETECTION_TIMEOUT;

/// The number of acknowledged writes before, during and after each fault.
const WRITES: usize = 300;

/// Asserts that every node has exactly the acknowledged likes, and that no node has logged an error.
fn assert_exactly(cluster: &Cluster, record: &Record) {
    cluster.wait_until_formed();
    record.assert_exactly(&cluster.running().collect::<Vec<_>>());
    for node in &cluster.nodes {
        let error = node
            .find_log(|line| line.contains(" error likewise") || line.contains("copy of its data"));
        assert_eq!(error, None, "the log of {}", node.setup.name);
    }
}

/// Starts clients at all nodes, and waits for their first writes.
fn start_load(cluster: &Cluster) -> Load {
    let load = Load::start(cluster.urls(), 0);
    load.wait_for_writes(WRITES);
    load
}

/// The URLs of all nodes except one.
fn urls_except(cluster: &Cluster, excluded: usize) -> Vec<String> {
    let nodes = cluster.nodes.iter().enumerate().filter(|(number, _)| *number != excluded);
    nodes.map(|(_, node)| node.url.clone()).collect()
}

/// Waits until every other running node shows the member `id` in this state.
fn wait_until_others_show(cluster: &Cluster, id: &str, state: &str) {
    for node in cluster.running().filter(|node| node.id() != id) {
        node.wait_until_member(id, state);
    }
}

#[test]
fn a_node_that_is_killed_under_load_is_the_same_member_after_a_restart() {
    let mut cluster = Cluster::start(3);
    let id = cluster.nodes[1].id();
    let incarnation = |cluster: &Cluster| {
        let view = cluster.nodes[0].view().unwrap();
        view.member(&id).unwrap().incarnation
    };
    let before = incarnation(&cluster);
    let load = start_load(&cluster);
    cluster.nodes[1].kill();
    load.wait_for_writes(WRITES);
    wait_until_others_show(&cluster, &id, "down");
    cluster.nodes[1].restart();
    cluster.nodes[1].wait_until_ready();
    load.wait_for_writes(WRITES);
    let record = load.stop();

    assert_exactly(&cluster, &record);
    assert_eq!(cluster.nodes[1].id(), id);
    assert!(incarnation(&cluster) > before, "the incarnation did not grow");
    let view = cluster.nodes[0].view().unwrap();
    assert_eq!(view.named("b").len(), 1, "{view:?}");
}

#[test]
fn a_restart_that_no_peer_detects_loses_nothing() {
    let mut cluster = Cluster::start(3);
    let load = Load::start(cluster.urls(), 0);
    for victim in [2, 1, 0] {
        load.wait_for_writes(WRITES);
        cluster.nodes[victim].kill();
        cluster.nodes[victim].restart();
    }
    load.wait_for_writes(WRITES);
    assert_exactly(&cluster, &load.stop());
}

#[test]
fn a_wiped_node_is_not_ready_until_it_has_everything() {
    let mut cluster = Cluster::start(3);
    let old = cluster.nodes[1].id();
    let load = start_load(&cluster);
    cluster.nodes[1].wipe();
    load.wait_for_writes(WRITES);
    let record = load.stop();

    // The other nodes are paused, so the new one can't sync yet.
    cluster.nodes[0].pause();
    cluster.nodes[2].pause();
    cluster.nodes[1].restart();
    assert_eq!(cluster.nodes[1].readiness().unwrap(), 503);
    cluster.nodes[0].resume();
    cluster.nodes[2].resume();
    cluster.nodes[1].wait_until_ready();
    record.held_by(&cluster.nodes[1].url);

    let new = cluster.nodes[1].id();
    assert_ne!(new, old, "a node without its data folder must get a new id");
    assert_exactly(&cluster, &record);
    for node in cluster.running() {
        node.wait_for_view("the old member is not alive", DETECTION_TIMEOUT, |view| {
            view.state(&new) == "alive" && view.state(&old) != "alive"
        });
    }
}

#[test]
fn two_wiped_nodes_do_not_become_ready_without_the_third() {
    let mut cluster = Cluster::start(3);
    let load = start_load(&cluster);
    load.set_targets(urls_except(&cluster, 1));
    cluster.nodes[1].wait_until_replicated();
    load.set_targets(vec![cluster.nodes[0].url.clone()]);
    cluster.nodes[2].wait_until_replicated();
    let record = load.stop();
    (1..3).for_each(|number| cluster.nodes[number].wipe());
    cluster.nodes[0].pause();
    // Both find each other before they reach a node that has data.
    let address = cluster.nodes[1].address.clone();
    cluster.nodes[2].setup.joins.push(address);
    (1..3).for_each(|number| cluster.nodes[number].restart());
    let id = cluster.nodes[2].id();
    cluster.nodes[1].wait_until_member(&id, "alive");
    // They have compared their likes.
    cluster.nodes[1]
        .wait_for_metric("likewise_repair_rounds_total", DETECTION_TIMEOUT, |rounds| rounds >= 2.0);
    (1..3).for_each(|number| assert_eq!(cluster.nodes[number].readiness().unwrap(), 503));
    cluster.nodes[0].resume();
    for node in &mut cluster.nodes[1..3] {
        node.wait_until_ready();
        record.held_by(&node.url);
    }
    assert_exactly(&cluster, &record);
}

#[test]
fn a_paused_node_that_was_marked_down_catches_up() {
    let cluster = Cluster::start(3);
    let id = cluster.nodes[2].id();
    let load = start_load(&cluster);
    cluster.nodes[2].pause();
    let others: Vec<&Node> = cluster.nodes[..2].iter().collect();
    others.iter().for_each(|node| node.wait_until_member(&id, "down"));
    // The other nodes do not wait for it.
    load.set_targets(others.iter().map(|node| node.url.clone()).collect());
    let began = Instant::now();
    load.wait_for_writes(WRITES);
    eprintln!("{WRITES} acknowledgements in {:?} next to a paused node", began.elapsed());
    for node in &others {
        node.wait_for_view("its outbox is empty", DETECTION_TIMEOUT, |view| {
            view.member(&id).is_some_and(|member| member.outbox == 0)
        });
    }
    cluster.nodes[2].resume();
    load.continue_at(cluster.urls(), WRITES);
    let record = load.stop();
    assert_exactly(&cluster, &record);
    assert_eq!(cluster.nodes[2].id(), id);
}

#[test]
fn a_node_may_restart_at_another_address() {
    let mut cluster = Cluster::start(3);
    let id = cluster.nodes[2].id();
    let load = start_load(&cluster);
    cluster.nodes[2].kill();
    load.continue_at(cluster.urls(), WRITES);
    cluster.nodes[2].restart_elsewhere();
    cluster.nodes[2].wait_until_ready();
    load.continue_at(cluster.urls(), WRITES);
    assert_exactly(&cluster, &load.stop());

    let address = &cluster.nodes[2].address;
    for node in &cluster.nodes {
        let view = node.view().unwrap();
        assert_eq!(view.named("c").len(), 1, "{view:?}");
        assert_eq!(&view.member(&id).unwrap().address, address, "{view:?}");
    }
}

#[test]
fn another_node_may_take_the_address_of_a_dead_one() {
    let mut cluster = Cluster::start(3);
    let dead = cluster.nodes[2].id();
    let load = start_load(&cluster);
    cluster.nodes[2].kill();
    let mut setup = cluster.newcomer("d").join(&cluster.nodes[0].address);
    setup.cluster = Some(cluster.nodes[2].address.clone());
    cluster.nodes.push(setup.start());
    cluster.nodes[3].wait_until_ready();
    load.continue_at(cluster.urls(), WRITES);
    let record = load.stop();

    assert_exactly(&cluster, &record);
    wait_until_others_show(&cluster, &cluster.nodes[3].id(), "alive");
    for node in cluster.running() {
        let view = node.view().unwrap();
        assert_ne!(view.state(&dead), "alive", "{view:?}");
    }
}

#[test]
fn a_node_joins_through_any_seed_that_is_alive() {
    let mut cluster = Cluster::start(3);
    let load = start_load(&cluster);
    cluster.nodes[0].kill();
    let setup = cluster.newcomer("d");
    let setup = setup.join(&cluster.nodes[0].address).join(&cluster.nodes[1].address);
    cluster.nodes.push(setup.start());
    cluster.nodes[3].wait_until_ready();
    load.continue_at(cluster.urls(), WRITES);
    cluster.nodes[0].restart();
    cluster.nodes[0].wait_until_ready();
    load.continue_at(cluster.urls(), WRITES);
    assert_exactly(&cluster, &load.stop());
}

#[test]
fn five_nodes_tolerate_a_kill_a_wipe_and_a_pause_at_once() {
    let mut cluster = Cluster::start(5);
    let ids: Vec<String> = cluster.nodes.iter().map(Node::id).collect();
    let load = start_load(&cluster);
    cluster.nodes[4].pause();
    cluster.nodes[3].wipe();
    cluster.nodes[0].kill();
    let others: Vec<&Node> = cluster.nodes[1..3].iter().collect();
    for node in &others {
        [0, 3, 4].iter().for_each(|&number: &usize| node.wait_until_member(&ids[number], "down"));
    }
    load.continue_at(others.iter().map(|node| node.url.clone()).collect(), WRITES);
    // The wiped node joins the first node and one that was never stopped.
    let living = cluster.nodes[1].address.clone();
    cluster.nodes[3].setup.joins.push(living);
    cluster.nodes[3].restart();
    cluster.nodes[0].restart();
    cluster.nodes[4].resume();
    cluster.nodes[3].wait_until_ready();
    load.continue_at(cluster.urls(), WRITES);
    let record = load.stop();
    assert_exactly(&cluster, &record);
    assert_ne!(cluster.nodes[3].id(), ids[3]);
}
