//! Targets that more than one cluster writes to.

use likewise_harness::binary;
use likewise_harness::command::{output, run};
use likewise_harness::follower::Follower;
use likewise_harness::node::Node;

use super::{Site, users};

#[test]
fn a_staging_copy_gets_series_of_its_own_and_a_restore_asks_which_cluster() {
    let site = Site::new();
    let real = site.follow(&["--full-every", "1h"]);
    let before = site.save(&real, &["like p ann", "like p bob"]);
    let (staging, first) = (site.restored(&[]), site.series().remove(0));
    let hasty = ["--interval", "20ms", "--full-every", "50ms", "--keep", "50ms"];
    let follow = || Follower::start(binary::command(), &site.target, &staging.url, &hasty);
    let copy = follow();
    copy.wait_for_log("beginning", 1);
    assert_eq!([copy.count_logs("of another cluster"), copy.count_logs("continuing")], [1, 0]);
    copy.wait_for_log("is complete", 1);
    drop(copy);
    site.save(&real, &["like p carl"]);
    assert!(real.stop().success());

    // Staging outlives production by more than its retention.
    let copy = follow();
    output(&staging.url, &["erase", "bob"]);
    output(&staging.url, &["like", "p", "tester"]);
    copy.wait_until_saved(&staging.url);
    copy.wait_for_log("deleted", copy.count_logs("beginning") + 3);
    drop(copy);

    let refused = run(&Node::in_memory().url, &["restore", &site.target, "--if-exists"]);
    let choices = Vec::from_iter(refused.stderr.lines().filter(|it| it.contains("--cluster-id")));
    assert!(refused.code == Some(1) && choices.len() == 2, "{refused:?}");
    for choice in choices {
        let id = choice.split([' ', ':']).find(|word| word.len() == 16).unwrap();
        let found = users(&site.restored(&["--cluster-id", id]), "p", "like");
        if choice.contains(first.file_name().unwrap().to_str().unwrap()) {
            assert_eq!(found, ["ann", "bob", "carl"]);
        } else {
            assert_eq!(found, ["ann", "tester"]);
        }
    }
    // Before staging began, there is nothing to choose, and its erasures don't count.
    assert_eq!(users(&site.restored(&["--until", &before]), "p", "like"), ["ann", "bob"]);
    let unknown = run(&staging.url, &["restore", &site.target, "--cluster-id", "abc"]);
    assert!(unknown.stderr.contains("no series of the cluster"), "{unknown:?}");

    // The follower of production finds its own series, although another one is later.
    site.follow(&[]).wait_for_log(&format!("continuing {}", first.display()), 1);
}

#[test]
fn a_running_follower_does_not_append_another_cluster_at_the_same_address() {
    let mut site = Site::new();
    let follower = site.follow(&[]);
    site.save(&follower, &["like p ann"]);
    site.node.wipe();
    site.node.restart();
    site.write(&["like p tester"]);
    follower.wait_for_log("the cluster lacks", 1);
    assert!(follower.stop().success());
    assert_eq!(users(&site.restored(&[]), "p", "like"), ["ann"]);
}

#[test]
fn an_idle_cluster_keeps_its_series_and_a_restore_names_it() {
    let site = Site::new();
    site.save(&site.follow(&[]), &["like p ann"]);
    let (staging, first) = (site.restored(&[]), site.series().remove(0));
    let hasty = ["--interval", "20ms", "--full-every", "50ms", "--keep", "50ms"];
    let copy = Follower::start(binary::command(), &site.target, &staging.url, &hasty);
    copy.wait_for_log("deleted", 2);
    drop(copy);
    assert!(first.exists());

    let checked = run(&staging.url, &["restore", "--check", &site.target]);
    let is_named = checked.stderr.contains(first.file_name().unwrap().to_str().unwrap());
    assert!(checked.code == Some(0) && is_named, "{checked:?}");
}
