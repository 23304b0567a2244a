//! An operator slips, and takes the step back. The cluster then works as before, and no click is lost in between.

use std::time::Duration;

use likewise_harness::command::output;
use likewise_harness::growing::Growing;
use likewise_harness::node::{FAULTS, Node, Setup};
use likewise_harness::site::set_flag;
use likewise_harness::view::View;
use likewise_harness::wait::TIMEOUT;
use likewise_replica::limits::{JOIN_TIMEOUT, RESUME_TIMEOUT};

use super::lists::restart_with;
use super::{add_node, click, insist, start, voters_of, wait_for_reason};
use crate::clicks::like_path;
use crate::voters::request;

fn like(node: &Node, post: &str) {
    insist(node, "PUT", &like_path(post, "like"));
}

fn assert_liked(node: &Node, post: &str) {
    assert_eq!(request("GET", node, &format!("/v1/posts/{post}")).1["likes"], 1, "{post}");
}

/// Checks for this time that a node takes no click.
fn assert_refuses_clicks(node: &Node, time: Duration) {
    for _ in 0..20 {
        assert_eq!(click(node, "DELETE", "kept"), 503);
        std::thread::sleep(time / 20);
    }
}

#[test]
fn a_growth_whose_third_node_never_starts_is_rolled_back() {
    let mut cluster = Growing::temporary();
    cluster.add("0", 1, &[FAULTS]);
    like(&cluster.nodes[0], "kept");
    restart_with(&mut cluster, "0-1", &voters_of("0"));
    add_node(&mut cluster, &voters_of("0"), &[0]);
    cluster.wait_until_equal();
    assert_refuses_clicks(&cluster.nodes[0], Duration::from_secs(2));
    assert!(cluster.nodes[1].stop().success());
    restart_with(&mut cluster, "0-1", "0-1");
    like(&cluster.nodes[0], "later");
    assert_liked(&cluster.nodes[0], "kept");

    // A second attempt succeeds, and then binds.
    restart_with(&mut cluster, "0-1", &voters_of("0"));
    cluster.restart("0-2");
    add_node(&mut cluster, &voters_of("0"), &[0]);
    cluster.wait_until_formed();
    assert_liked(&cluster.nodes[2], "later");
    let first = &mut cluster.nodes[0];
    assert!(first.stop().success());
    set_flag(first, "--voters", Some("0-1"));
    let log = first.try_start().unwrap_err();
    assert!(log.contains(&format!("--voters {} again", voters_of("0"))), "{log}");
}

#[test]
fn a_voter_becomes_a_single_node_only_if_the_operator_chooses_one_copy() {
    let mut cluster = start(3);
    like(&cluster.nodes[0], "kept");
    assert!(cluster.nodes[0].stop().success());
    let single = Setup { name: "0-1".to_owned(), ..Setup::single(&cluster.nodes[0].setup.data) };
    let log = single.clone().node().try_start().unwrap_err();
    assert!(log.contains(&voters_of("0")) && log.contains("add --min-copies 1"), "{log}");
    assert_liked(&single.one_copy().start(), "kept");
}

#[test]
fn a_list_is_taken_back_while_a_voter_is_down() {
    let mut cluster = start(3);
    like(&cluster.nodes[0], "kept");
    assert!(cluster.nodes[2].stop().success());
    restart_with(&mut cluster, "0-2", "0-1,0-2,0-4");
    insist(&cluster.nodes[1], "GET", "/readyz/reads");
    assert_refuses_clicks(&cluster.nodes[0], Duration::from_secs(1));
    restart_with(&mut cluster, "0-2", &voters_of("0"));
    like(&cluster.nodes[0], "later");
    assert_liked(&cluster.nodes[1], "kept");
}

#[test]
fn a_voter_gets_its_vote_back_when_a_node_with_its_name_has_gone() {
    let mut cluster = start(3);
    let folder = tempfile::tempdir().unwrap();
    let setup = Setup::new("0-3", folder.path()).voters(&voters_of("0"));
    let mut twin = setup.join(&cluster.nodes[0].address).start();
    twin.wait_until_voting();
    like(&twin, "kept");
    assert_eq!(request("GET", &cluster.nodes[2], "/v1/cluster").1["standing"], "fresh");
    assert!(twin.stop().success());
    cluster.nodes[2].wait_until_voting();
    assert!(cluster.nodes[1].stop().success());
    like(&cluster.nodes[0], "later");
    assert_liked(&cluster.nodes[2], "kept");
}

/// Only the first new node ever meets the old ones.
#[test]
fn voters_without_their_shard_wait_through_a_restart_until_the_lost_others_are_forgotten() {
    let (mut cluster, list) = (start(3), "0-4,0-5,0-6");
    like(&cluster.nodes[0], "kept");
    add_node(&mut cluster, list, &[0]);
    wait_for_reason(&cluster.nodes[3], &voters_of("0"));
    let ids = Vec::from_iter(cluster.nodes[..3].iter().map(Node::id));
    let has_met_all = |view: &View| ids.iter().all(|id| view.state(id) == "alive");
    cluster.nodes[3].wait_for_view("it has met the old nodes", TIMEOUT, has_met_all);
    cluster.nodes[..3].iter_mut().for_each(Node::kill);
    assert!(cluster.nodes[3].stop().success());
    cluster.restart("0-4");
    (0..2).for_each(|_| add_node(&mut cluster, list, &[3]));
    wait_for_reason(&cluster.nodes[3], "likewise forget");
    assert_refuses_clicks(&cluster.nodes[4], JOIN_TIMEOUT + Duration::from_secs(3));
    let known = cluster.nodes[3].view().unwrap();
    for id in ids.iter().filter(|id| known.member(id).is_some()) {
        output(&cluster.nodes[3].url, &["forget", id]);
    }
    like(&cluster.nodes[4], "later");
}

#[test]
fn a_copy_of_a_folder_from_before_the_last_start_confirms_nothing() {
    let (mut cluster, copy) = (start(3), tempfile::tempdir().unwrap());
    assert!(cluster.nodes[0].stop().success());
    cluster.nodes[0].setup.copy_data(copy.path());
    cluster.restart("0-1");
    cluster.wait_until_formed();
    assert!(cluster.nodes[2].stop().success());
    like(&cluster.nodes[0], "kept");
    cluster.nodes[..2].iter_mut().for_each(Node::kill);
    cluster.nodes[0].setup.data = copy.path().to_owned();
    ["0-3", "0-1"].into_iter().for_each(|name| cluster.restart(name));
    cluster.nodes[2].wait_until_voting();
    assert_refuses_clicks(&cluster.nodes[2], RESUME_TIMEOUT);
    cluster.restart("0-2");
    cluster.wait_until_formed();
    assert_liked(&cluster.nodes[0], "kept");
}
