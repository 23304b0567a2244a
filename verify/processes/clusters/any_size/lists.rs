//! Only a list that keeps a majority of the last one is accepted.

use likewise_harness::growing::Growing;
use likewise_harness::site::set_flag;

use super::clickers::Clickers;
use super::{add_node, click, insist, start, voters_of, wait_for_reason};
use crate::clicks::like_path;

pub(super) fn restart_with(cluster: &mut Growing, name: &str, voters: &str) {
    assert!(cluster.node_mut(name).stop().success());
    set_flag(cluster.node_mut(name), "--voters", Some(voters));
    cluster.restart(name);
}

#[test]
fn one_voter_after_the_other_is_exchanged_while_users_click() {
    let mut cluster = start(5);
    let clickers = Clickers::start(&cluster);
    for voters in ["0-1,0-2,0-4", "0-1,0-4,0-5"] {
        clickers.go_on(&cluster);
        (1..=5).rev().for_each(|number| restart_with(&mut cluster, &format!("0-{number}"), voters));
        cluster.wait_until_formed();
    }
    clickers.go_on(&cluster);
    clickers.finish(&cluster);
}

#[test]
fn an_old_voter_and_a_new_voter_refuse_a_list_that_drops_a_majority() {
    let mut cluster = start(4);
    insist(&cluster.nodes[0], "PUT", &like_path("kept", "like"));
    for name in ["0-1", "0-4"] {
        let node = cluster.node_mut(name);
        assert!(node.stop().success());
        set_flag(node, "--voters", Some("0-1,0-4,0-5"));
        let log = node.try_start().unwrap_err();
        assert!(log.contains(&voters_of("0")) && log.contains("drops most"), "{log}");
    }
}

/// The first step never completes, so the voters of the first list may still confirm clicks.
#[test]
fn a_voter_without_likes_serves_reads_during_a_change_and_stays_bound_by_its_list() {
    let mut cluster = start(4);
    restart_with(&mut cluster, "0-1", "0-1,0-2,0-4");
    let node = cluster.node_mut("0-1");
    insist(node, "GET", "/readyz/reads");
    assert!(node.stop().success());
    set_flag(node, "--voters", Some("0-1,0-4,0-5"));
    assert!(node.try_start().unwrap_err().contains("drops most"));
}

#[test]
fn empty_nodes_with_a_list_of_their_own_wait_and_can_be_corrected() {
    let mut cluster = start(3);
    insist(&cluster.nodes[0], "PUT", &like_path("kept", "like"));
    (0..3).for_each(|_| add_node(&mut cluster, "0-4,0-5,0-6", &[0]));
    for node in &cluster.nodes[3..] {
        wait_for_reason(node, &voters_of("0"));
        assert_eq!(click(node, "DELETE", "kept"), 503);
    }
    ["0-4", "0-5", "0-6"]
        .into_iter()
        .for_each(|name| restart_with(&mut cluster, name, &voters_of("0")));
    cluster.wait_until_formed();
    insist(&cluster.nodes[5], "DELETE", &like_path("kept", "like"));
}
