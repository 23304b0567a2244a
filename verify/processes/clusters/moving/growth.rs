//! Clusters grow and shrink while users toggle at old nodes, new nodes and nodes that hold nothing.

use likewise_harness::growing::Growing;
use likewise_harness::load::{Load, Outcomes};
use likewise_harness::node::Node;

use super::{CLICKS, STOCK, assert_standing, fill, fill_and_toggle};

/// Restarts each node with the flags that it had, and then all at once.
fn restart_all(cluster: &mut Growing, owners: &[&str]) {
    let names = Vec::from_iter(cluster.nodes.iter().map(|node| node.setup.name.clone()));
    for name in &names {
        assert!(cluster.node_mut(name).stop().success());
        cluster.restart(name);
        cluster.wait_until_formed();
    }
    cluster.nodes.iter_mut().for_each(Node::kill);
    names.iter().for_each(|name| cluster.restart(name));
    cluster.wait_until_formed();
    cluster.wait_until_settled(owners);
}

#[test]
fn a_cluster_without_shards_grows_and_shrinks_and_no_client_notices() {
    let mut cluster = Growing::temporary();
    cluster.add("0", 2, &[]);
    let mut users = fill_and_toggle(&cluster);
    for (shard, count) in [("b", 2), ("front", 1)] {
        cluster.add(shard, count, &[]);
        users.add(cluster.of(shard));
    }
    users.wait_for_writes(CLICKS);
    let survey = cluster.survey().unwrap();
    assert!(
        survey.holders().all(|node| node.name.starts_with("0-") || node.entries == 0),
        "{survey:?}"
    );
    let steps: [(_, _, &[&str]); 4] = [
        ("open", "b", &["0", "b"]),
        ("close", "0", &["b"]),
        ("open", "0", &["0", "b"]),
        ("close", "b", &["0"]),
    ];
    for (change, shard, owners) in steps {
        cluster.shard(&[change, shard]);
        for shard in cluster.wait_until_settled(owners).shards {
            let is_owner = owners.contains(&shard.name.as_str());
            assert!(shard.nodes.iter().all(|node| (node.entries > 0) == is_owner), "{shard:?}");
        }
        users.wait_for_writes(CLICKS);
    }
    let clicks = users.finish();
    clicks.assert_undisturbed();
    assert_standing(&cluster, &clicks);
}

#[test]
fn a_cluster_with_shards_grows_and_its_nodes_restart_with_the_flags_they_had() {
    let mut cluster = Growing::temporary();
    for shard in ["a", "b"] {
        cluster.add(shard, 2, &["--shards", "a,b"]);
    }
    let mut users = fill_and_toggle(&cluster);
    cluster.add("c", 2, &[]);
    users.add(cluster.of("c"));
    cluster.shard(&["open", "c"]);
    cluster.wait_until_settled(&["a", "b", "c"]);
    users.wait_for_writes(CLICKS);
    let clicks = users.finish();
    clicks.assert_undisturbed();
    restart_all(&mut cluster, &["a", "b", "c"]);
    assert_standing(&cluster, &clicks);
}

#[test]
fn nodes_without_shard_flags_restart_after_a_move() {
    let mut cluster = Growing::temporary();
    cluster.add("0", 2, &[]);
    fill(&cluster);
    cluster.add("b", 2, &[]);
    cluster.shard(&["open", "b"]);
    cluster.wait_until_settled(&["0", "b"]);
    restart_all(&mut cluster, &["0", "b"]);
    assert_standing(&cluster, &Outcomes::default());
}

#[test]
fn the_nodes_of_a_closed_shard_can_be_destroyed_when_the_command_ends() {
    let mut cluster = Growing::temporary();
    for shard in ["a", "b"] {
        cluster.add(shard, 2, &["--shards", "a,b"]);
    }
    fill(&cluster);
    let users = Load::toggle(STOCK, cluster.of("a"));
    users.wait_for_writes(CLICKS);
    let output = cluster.shard(&["close", "b", "--wait"]);
    assert!(output.starts_with("Shard b is closed.\nFrom b to a: "), "{output}");
    for name in ["b-1", "b-2"] {
        cluster.node_mut(name).wipe();
    }
    users.wait_for_writes(CLICKS);
    let clicks = users.finish();
    clicks.assert_undisturbed();
    assert_standing(&cluster, &clicks);
}
