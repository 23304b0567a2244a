//! A node with `--backup s3://…`, and `backup --force` at an emptied node.

use likewise_harness::node::Node;
use likewise_harness::site::{Site, TICK, TICK_FLAG, serves_within, set_flag, wait_for_reason};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_harness::writes::{monday, tuesday, wednesday};

use super::seaweed::Seaweed;

const TARGET: &str = "s3://likes/production";

/// A node that has not started yet. It has the real times, because the first writes to SeaweedFS can take seconds.
fn site(s3: &Seaweed, target: &str) -> Site {
    let mut site = Site::new(1);
    s3.connect(&mut site.node_mut().setup);
    set_flag(site.node_mut(), "--backup", Some(target));
    set_flag(site.node_mut(), TICK_FLAG, None);
    site
}

#[test]
fn a_killed_node_gets_its_likes_back_on_an_empty_disk() {
    let s3 = Seaweed::start();
    let mut site = site(&s3, TARGET);
    site.boot();
    site.write([monday(), tuesday()].concat());
    let spare = Node::in_memory();
    wait_until("the target has all writes", TIMEOUT, || {
        let restore = s3.run(&["restore", TARGET, "--url", &spare.url]);
        check(spare.digest() == site.node().digest(), || format!("{restore:?}"))
    });
    site.kill();
    site.replace_disk(0, None);
    site.boot();
    site.assert_whole();

    site.write(wednesday());
    site.stop();
    s3.output(&["restore", TARGET, "--url", &spare.url]);
    site.assert_at(&spare);
}

#[test]
fn a_second_node_waits_and_takes_over_after_the_last_click() {
    let s3 = Seaweed::start();
    let mut site = site(&s3, TARGET);
    site.boot();
    site.write(monday());
    let mut second = site.container(0);
    second.launch();
    wait_for_reason(&second, "another node");
    site.write(tuesday());
    site.stop();
    site.nodes = vec![second];
    site.settle();
    site.assert_whole();
}

#[test]
fn a_missing_bucket_is_no_first_start() {
    let s3 = Seaweed::start();
    let mut site = site(&s3, "s3://typo/production");
    site.node_mut().launch();
    wait_for_reason(site.node(), "check that the bucket exists");
    assert!(!serves_within(site.node(), TICK * 12));
}

#[test]
fn a_forced_backup_of_an_emptied_node_keeps_the_previous_object() {
    let s3 = Seaweed::start();
    let node = Node::in_memory();
    let nightly = |node: &Node| {
        let ended = s3.run(&["backup", "--force", "s3://likes/nightly", "--url", &node.url]);
        assert!(ended.status.success(), "{ended:?}");
        String::from_utf8(ended.stderr).unwrap()
    };
    for user in ["ann", "bob"] {
        s3.output(&["like", "p", user, "--url", &node.url]);
        assert_eq!(nightly(&node), "");
    }
    let emptied = Node::in_memory();
    let warning = nightly(&emptied);
    let kept = warning.split([' ', ';']).find(|word| word.contains(".kept-")).expect(&warning);
    s3.output(&["restore", kept, "--url", &emptied.url]);
    assert_eq!(emptied.digest(), node.digest());
}
