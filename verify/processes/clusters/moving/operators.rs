//! What operators are told: what would move, why a move is stuck, and that each shard needs its voters.

use likewise_harness::client::{fetch, metric};
use likewise_harness::growing::{Growing, shard};
use likewise_harness::load::{Load, Outcomes};
use likewise_harness::node::{Node, ONE_COPY};
use likewise_harness::site::set_flag;
use serde_json::json;

use super::{
    CLICKS, STOCK, assert_standing, fill, fill_and_toggle, hold_move, release_move,
    start_with_faults,
};
use crate::voters::{LINEARIZABLE, request};

/// The shards with their slots, and the slots and entries of each node.
fn holdings(cluster: &Growing) -> String {
    let survey = cluster.survey().unwrap();
    assert!(survey.settled, "{survey:?}");
    format!("{:?}", survey.shards)
}

/// The line of an output that tells what moves.
fn what_moves(output: &str) -> &str {
    output.lines().find(|line| line.starts_with("From ")).unwrap_or_else(|| panic!("{output}"))
}

#[test]
fn a_dry_run_tells_what_would_move_and_changes_nothing() {
    let mut cluster = Growing::temporary();
    cluster.add("0", 1, &[]);
    fill(&cluster);
    cluster.add("b", 1, &[]);
    for (change, owners) in [("open", &["0", "b"][..]), ("close", &["0"])] {
        let before = holdings(&cluster);
        let planned = cluster.shard(&[change, "b", "--dry-run"]);
        assert!(planned.contains("AFTERWARDS") && planned.ends_with("Nothing was changed.\n"));
        assert_eq!(holdings(&cluster), before);
        // A map that was only saved would show after a restart.
        cluster.node_mut("0-1").kill();
        cluster.restart("0-1");
        cluster.wait_until_formed();
        cluster.wait_until_settled(if change == "open" { &["0"] } else { &["0", "b"] });
        assert_eq!(holdings(&cluster), before);
        let done = cluster.shard(&[change, "b", "--wait"]);
        assert_eq!(what_moves(&done), what_moves(&planned));
        let survey = cluster.survey().unwrap();
        assert!(survey.settled && survey.owners() == owners, "{survey:?}");
    }
    assert_standing(&cluster, &Outcomes::default());
}

#[test]
fn nodes_can_be_removed_only_when_their_shard_is_empty_and_all_members_answer() {
    let mut cluster = Growing::temporary();
    cluster.add("0", 1, &[]);
    fill(&cluster);
    let refusal = cluster.refusal(&["open", "b"]);
    assert!(refusal.contains("too few ready nodes to take slots: 0 of 1"), "{refusal}");
    cluster.add("b", 1, &[]);
    cluster.shard(&["open", "b", "--wait"]);
    cluster.shard(&["check", "0,b"]);
    let refusal = cluster.refusal(&["check", "0"]);
    assert!(refusal.contains("likewise shard close b"), "{refusal}");
    cluster.shard(&["close", "b", "--wait"]);
    cluster.shard(&["check", "0"]);
    cluster.node_mut("b-1").kill();
    let refusal = cluster.refusal(&["check", "0"]);
    assert!(refusal.contains("b-1 does not answer"), "{refusal}");
}

#[test]
fn likes_on_disk_do_not_move_to_nodes_in_memory() {
    let mut cluster = Growing::temporary();
    cluster.add("0", 1, &[]);
    cluster.add("b", 1, &["--in-memory"]);
    let refusal = cluster.refusal(&["open", "b"]);
    assert!(refusal.contains("too few ready nodes with a data folder: 0 of 1"), "{refusal}");
}

#[test]
fn a_healthy_move_is_never_called_stuck() {
    let mut cluster = Growing::temporary();
    cluster.add("0", 3, &[]);
    fill(&cluster);
    cluster.add("b", 3, &[]);
    for change in ["open", "close", "open", "close"] {
        let output = shard(cluster.node("0-1"), &[change, "b", "--wait"]);
        assert!(output.status.success(), "{output:?}");
        assert!(!format!("{output:?}").contains("stuck"), "{output:?}");
    }
    for node in cluster.running() {
        assert_eq!(node.find_log(|line| line.contains("slots can't move")), None);
    }
}

#[test]
fn a_stuck_move_shows_its_reason_and_goes_on_when_that_is_gone() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = start_with_faults(folder.path());
    fill(&cluster);
    hold_move(&mut cluster);
    let users = Load::toggle(STOCK, cluster.of("0"));
    users.wait_for_writes(CLICKS);
    let listing = cluster.shard(&["list"]);
    for node in cluster.of("0") {
        let name = &node.setup.name;
        let reason =
            format!("{name} is stuck: it has links to 1 of the 2 nodes that shard b needs");
        assert!(listing.contains(&reason), "{listing}");
        let (_, metrics) = fetch(&format!("{}/metrics", node.url)).unwrap();
        let line = "likewise_shard_move_stuck{reason=\"too-few-nodes\"} 1\n";
        assert!(metrics.contains(line), "{metrics}");
        assert_eq!(metric(&node.url, "likewise_shard_move_stuck"), Ok(1.0));
    }
    assert!(listing.contains("b-2 does not answer"), "{listing}");
    release_move(&mut cluster);
    for node in cluster.running() {
        assert_eq!(metric(&node.url, "likewise_shard_move_stuck"), Ok(0.0));
    }
    let listing = cluster.shard(&["list"]);
    assert!(!listing.contains("stuck") && !listing.contains("does not answer"), "{listing}");
    let clicks = users.finish();
    clicks.assert_undisturbed();
    assert_standing(&cluster, &clicks);
}

#[test]
fn a_cluster_with_voters_grows_once_the_new_shard_has_voters_too() {
    let mut cluster = Growing::temporary();
    cluster.add("0", 3, &[]);
    // These clients use the consistency `local`.
    let users = fill_and_toggle(&cluster);
    let path = "/v1/posts/agreed/likes/ann";
    assert_eq!(request("PUT", &cluster.nodes[0], &format!("{path}?{LINEARIZABLE}")).0, 200);
    cluster.add("b", 3, &[ONE_COPY]);
    let refusal = cluster.refusal(&["open", "b"]);
    assert!(refusal.contains("has no voters") && refusal.contains("own --voters"), "{refusal}");
    // The nodes first get the list, and only then wait for its voters.
    for (flag, value) in [("--voters", Some("b-1,b-2,b-3")), ("--min-copies", None)] {
        for name in ["b-1", "b-2", "b-3"] {
            let node = cluster.node_mut(name);
            assert!(node.stop().success());
            set_flag(node, flag, value);
            cluster.restart(name);
            cluster.wait_until_formed();
        }
        cluster.of("b").for_each(Node::wait_until_voting);
    }
    cluster.shard(&["open", "b"]);
    cluster.wait_until_settled(&["0", "b"]);
    users.wait_for_writes(CLICKS);
    let clicks = users.finish();
    assert_eq!(clicks.stale, [""; 0]);
    cluster.wait_until_equal();
    for node in cluster.running() {
        clicks.assert_standing(STOCK, &STOCK.export(&node.url));
        assert_eq!(request("GET", node, path).1["liked"], json!(true));
        let (status, problem) = request("GET", node, &format!("{path}?{LINEARIZABLE}"));
        assert!(status == 400 && problem.to_string().contains("shards"), "{status}: {problem}");
    }
}
