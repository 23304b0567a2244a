//! Moves in a cluster with zones.

use likewise_harness::growing::Growing;
use likewise_harness::load::{Load, Options};
use likewise_harness::node::ONE_COPY;

use super::{CLICKS, STOCK, assert_standing, fill};

#[test]
fn a_shard_opens_with_two_copies_and_no_request_fails_twice() {
    let mut cluster = Growing::temporary();
    cluster.add_in_zones("0", 3, &[]);
    fill(&cluster);
    cluster.add_in_zones("b", 3, &[]);
    let urls = cluster.running().map(|node| node.url.clone()).collect();
    let options = Options { clients: 8, retries: true, ..Options::toggling(STOCK) };
    let users = Load::start_with(urls, options);
    users.wait_for_writes(CLICKS);
    cluster.shard(&["open", "b"]);
    cluster.wait_until_settled(&["0", "b"]);
    users.wait_for_writes(CLICKS);
    let clicks = users.finish();
    // These clients change their node with each request, so they may see stale counts.
    assert_eq!(clicks.failures, [""; 0]);
    assert_standing(&cluster, &clicks);
}

#[test]
fn a_shard_in_one_zone_gets_no_slots_that_need_two_copies() {
    let mut cluster = Growing::temporary();
    cluster.add_in_zones("0", 2, &[]);
    // These nodes ask for one copy, so they are ready. The setting of the nodes that give the slots must decide.
    cluster.add("b", 2, &["--zone", "zone-1", "--voters=b-1,b-2", ONE_COPY]);
    let refusal = cluster.refusal(&["open", "b"]);
    assert!(refusal.contains("zone"), "{refusal}");
    cluster.wait_until_settled(&["0"]);
}
