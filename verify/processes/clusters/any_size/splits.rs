//! No side of a split acknowledges a click that the other side could miss.

use likewise_harness::command::run;

use super::clickers::Clickers;
use super::{add_node, click, heal, insist, request, split, start, voters_of, wait_for_reason};
use crate::clicks::{like_path, liked_kinds};

#[test]
fn a_quick_unlike_at_another_node_stands() {
    let cluster = start(5);
    let clickers = Clickers::start(&cluster);
    (0..5).for_each(|_| clickers.go_on(&cluster));
    clickers.finish(&cluster);
}

/// Each side has two nodes, and so could make two copies.
#[test]
fn of_two_pairs_only_the_one_with_two_voters_takes_clicks() {
    let mut cluster = start(4);
    split(&mut cluster, &[0, 1], &[2, 3]);
    insist(&cluster.nodes[0], "PUT", &like_path("liked", "like"));
    for node in &cluster.nodes[2..] {
        assert_eq!(click(node, "DELETE", "liked"), 503);
    }
    heal(&mut cluster);
    insist(&cluster.nodes[3], "DELETE", &like_path("liked", "like"));
    cluster.wait_until_equal();
    assert!(liked_kinds(&cluster.nodes[0]).is_empty());
}

#[test]
fn a_like_survives_the_disk_of_the_node_that_has_acknowledged_it() {
    let mut cluster = start(3);
    split(&mut cluster, &[0], &[2]);
    insist(&cluster.nodes[2], "PUT", &like_path("kept", "like"));
    cluster.nodes[2].wipe();
    cluster.restart("0-3");
    heal(&mut cluster);
    assert!(liked_kinds(&cluster.nodes[2]).contains_key("kept"));
}

/// A clean stop counts as leaving, and the operator even forgets the two nodes.
#[test]
fn a_voter_does_not_become_a_majority_when_the_others_leave() {
    let mut cluster = start(3);
    insist(&cluster.nodes[0], "PUT", &like_path("earlier", "like"));
    for number in [0, 1] {
        let id = cluster.nodes[number].id();
        assert!(cluster.nodes[number].stop().success());
        cluster.nodes[2].wait_until_member(&id, "left");
        assert_eq!(run(&cluster.nodes[2].url, &["forget", &id]).code, Some(0));
    }
    assert_eq!(click(&cluster.nodes[2], "PUT", "later"), 503);
    wait_for_reason(&cluster.nodes[2], "voter");
}

#[test]
fn empty_nodes_wait_for_the_voter_that_has_the_likes() {
    let mut cluster = start(3);
    insist(&cluster.nodes[0], "PUT", &like_path("kept", "like"));
    cluster.nodes[0].kill();
    cluster.nodes[1..].iter_mut().for_each(|node| node.wipe());
    ["0-2", "0-3"].into_iter().for_each(|name| cluster.restart(name));
    // Three further nodes, which know only each other, found no cluster either.
    add_node(&mut cluster, &voters_of("0"), &[]);
    (0..2).for_each(|_| add_node(&mut cluster, &voters_of("0"), &[3]));
    for node in cluster.running() {
        wait_for_reason(node, "waits for the voters");
        assert_eq!(request(node, "GET", "/v1/posts/kept"), 503);
        assert_eq!(click(node, "DELETE", "kept"), 503);
    }
    cluster.restart("0-1");
    cluster.wait_until_formed();
    assert!(cluster.running().all(|node| liked_kinds(node).contains_key("kept")));
}

/// The third node still has the floor of the first deletion, so the second deletion would change nothing there.
#[test]
fn a_deletion_after_a_missed_reopening_takes_effect() {
    for path in ["/v1/users/ann", "/v1/posts/liked"] {
        let mut cluster = start(3);
        insist(&cluster.nodes[0], "DELETE", path);
        cluster.wait_until_equal();
        split(&mut cluster, &[0], &[2]);
        insist(&cluster.nodes[0], "PUT", path);
        insist(&cluster.nodes[0], "PUT", &like_path("liked", "like"));
        insist(&cluster.nodes[2], "DELETE", path);
        heal(&mut cluster);
        assert!(liked_kinds(&cluster.nodes[0]).is_empty(), "{path}");
        assert_eq!(click(&cluster.nodes[0], "PUT", "liked"), 410, "{path}");
    }
}
