//! A cleanup job deletes the series that a node and a follower are writing.

use likewise_harness::follower::Follower;
use likewise_harness::node::Node;
use likewise_harness::site::{Site, TICK_FLAG, set_flag};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_harness::writes::{monday, tuesday};

use super::seaweed::Seaweed;

const OWN: &str = "s3://likes/own";
const FOLLOWED: &str = "s3://likes/followed";

fn wait_until_restorable(s3: &Seaweed, node: &Node) {
    for target in [OWN, FOLLOWED] {
        let spare = Node::in_memory();
        wait_until(&format!("{target} has all writes"), TIMEOUT, || {
            let restore = s3.run(&["restore", target, "--url", &spare.url]);
            check(spare.digest() == node.digest(), || format!("{restore:?}"))
        });
    }
}

#[test]
fn a_node_and_a_follower_replace_their_deleted_series() {
    let s3 = Seaweed::start();
    let mut site = Site::new(1);
    s3.connect(&mut site.node_mut().setup);
    set_flag(site.node_mut(), "--backup", Some(OWN));
    set_flag(site.node_mut(), TICK_FLAG, Some("2s"));
    site.boot();
    let follower = Follower::start(s3.command(), FOLLOWED, &site.node().url, &["--interval", "1s"]);
    site.write(monday());
    wait_until_restorable(&s3, site.node());
    // Reading the series back would show the loss too, but happens only once.
    site.node().expect_log("found no damage");

    s3.delete_series("own");
    s3.delete_series("followed");
    site.write(tuesday());
    wait_until_restorable(&s3, site.node());
    site.node().expect_log("has lost pieces");
    follower.wait_for_log("has lost pieces", 1);
}
