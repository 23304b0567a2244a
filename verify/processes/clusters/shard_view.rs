//! What operators see of a cluster with shards.

use likewise_harness::client::{fetch, get};
use likewise_harness::cluster::form;
use likewise_harness::node::Setup;
use likewise_harness::wait::{DETECTION_TIMEOUT, TIMEOUT, check, wait_until};
use serde_json::{Value, json};

/// The members as a list of names, shards and how they are.
fn members(cluster: &Value) -> Value {
    let members = cluster["members"].as_array().unwrap().iter();
    members.map(|node| json!([node["name"], node["shard"], node["sync"], node["equal"]])).collect()
}

#[test]
fn a_node_compares_itself_with_its_shard_and_reports_others_that_are_lost() {
    let folder = tempfile::tempdir().unwrap();
    // The order of names is not that of shards.
    let mut nodes = form([("n1", "a"), ("n2", "b"), ("n3", "a")].map(|(name, shard)| {
        Setup::new(name, folder.path()).with(&["--shards", "a,b", "--shard", shard])
    }));
    let url = format!("{}/v1/cluster", nodes[0].url);
    let says = |sentence: &str, timeout| {
        wait_until(sentence, timeout, || {
            let cluster = get(&url)?;
            check(cluster["verdict"] == sentence, || cluster.to_string()).map(|()| cluster)
        })
    };
    let cluster = says("Both nodes of shard a are in sync. All shards can be reached.", TIMEOUT);
    let expected = json!([
        ["n1", "a", "in-sync", true],
        ["n3", "a", "in-sync", true],
        ["n2", "b", "reachable", null],
    ]);
    assert_eq!(members(&cluster), expected);
    assert_eq!((&cluster["sync"], &cluster["equal"]), (&json!("in-sync"), &json!(true)));

    nodes[1].kill();
    let lost = "Shard b can't be reached: its posts can't be read or liked here. Both nodes of shard a are in sync.";
    let cluster = says(lost, DETECTION_TIMEOUT);
    assert_eq!(cluster["sync"], "unreachable");
    let expected = json!([
        { "name": "a", "reachable": true, "slots": 510 },
        { "name": "b", "reachable": false, "slots": 514 },
    ]);
    assert_eq!(cluster["shards"], expected);
    let (_, metrics) = fetch(&format!("{}/metrics", nodes[0].url)).unwrap();
    assert!(metrics.contains("likewise_shard_reachable{shard=\"b\"} 0\n"), "{metrics}");
}
