//! Three voters, each with a target of its own.

use likewise_harness::client::get;
use likewise_harness::command::run;
use likewise_harness::site::{Site, Unmounted, serves_within, set_flag};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_harness::writes::{monday, tuesday};

use super::{WATCH_TIME, assert_recovers, site_on_monday};

/// Sends Tuesday's writes, and kills these nodes before any target has the writes.
fn kill_with_unsaved_writes(site: &mut Site, numbers: &[usize]) {
    let unmounted = Vec::from_iter(site.nodes.iter().map(Unmounted::target_of));
    site.write(tuesday());
    for &number in numbers {
        site.nodes[number].kill();
    }
    unmounted.into_iter().for_each(Unmounted::mount);
}

#[test]
fn all_three_voters_lose_their_disks() {
    let mut site = Site::start(3);
    site.save([monday(), tuesday()].concat());
    site.kill();
    for number in 0..3 {
        site.replace_disk(number, None);
    }
    assert_recovers(&mut site);
    wait_until("the check knows all three backups", TIMEOUT, || {
        let text = run(&site.node().url, &["check"]).stdout;
        check(text.contains("3 nodes stored a restore point"), || text)
    });
    let url = format!("{}/v1/posts/news/likes/u1?consistency=quorum", site.node().url);
    assert_eq!(wait_until("the voters answer", TIMEOUT, || get(&url))["liked"], true);
}

#[test]
fn two_nodes_lose_their_disks_while_the_third_is_behind() {
    let mut site = site_on_monday(3);
    assert!(site.nodes[2].stop().success());
    site.save(tuesday());
    site.kill();
    site.replace_disk(0, None);
    site.replace_disk(1, None);
    assert_recovers(&mut site);
}

/// The snapshot is from the voter's last run, so no other voter can tell that the snapshot is old.
#[test]
fn a_voter_whose_backup_proves_its_disk_old_confirms_nothing_with_that_disk() {
    let mut site = site_on_monday(3);
    let snapshot = site.snapshot(0);
    assert!(site.nodes[2].stop().success());
    site.save(tuesday());
    site.kill();
    site.replace_disk(0, Some(&snapshot));
    site.nodes[2].launch();
    site.nodes[0].launch();
    site.nodes[0].wait_for_log("ready in ");
    site.nodes[2].wait_until_voting();
    let view = get(&format!("{}/v1/cluster", site.nodes[0].url)).unwrap();
    assert_eq!(view["standing"], "fresh", "{view}");
    assert_recovers(&mut site);
}

#[test]
fn a_power_failure_keeps_the_writes_that_no_backup_has() {
    let mut site = site_on_monday(3);
    kill_with_unsaved_writes(&mut site, &[0, 1, 2]);
    assert_recovers(&mut site);
}

#[test]
fn a_restored_node_gets_from_its_peers_what_its_backup_lacks() {
    let mut site = site_on_monday(3);
    kill_with_unsaved_writes(&mut site, &[0]);
    site.replace_disk(0, None);
    site.node_mut().launch();
    site.node().wait_until_ready();
    site.assert_at(site.node());
    assert_recovers(&mut site);
}

#[test]
fn a_restored_node_waits_for_its_peers_as_an_empty_node_does() {
    let mut site = site_on_monday(3);
    assert!(site.nodes[2].stop().success());
    site.write(tuesday());
    site.stop();
    assert_waits_for_peers(&mut site, 2);
    assert_recovers(&mut site);
}

/// Starts a node on an empty disk while its peers are down. It must not serve its backup, even after another start.
pub(super) fn assert_waits_for_peers(site: &mut Site, number: usize) {
    site.replace_disk(number, None);
    let node = &mut site.nodes[number];
    // A node that is not new serves after this time.
    set_flag(node, "--test-join-timeout", Some("1s"));
    for _ in 0..2 {
        node.launch();
        node.wait_for_log("ready in ");
        assert!(!serves_within(node, WATCH_TIME), "the node serves without its peers");
        node.kill();
    }
    set_flag(node, "--test-join-timeout", None);
}
