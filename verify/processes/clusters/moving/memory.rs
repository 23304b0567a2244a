//! Moves at the memory limit.

use likewise_harness::client::metric;
use likewise_harness::growing::Growing;
use likewise_harness::node::Node;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use crate::memory::fill;
use crate::voters::request;

const LIMITED: [&str; 2] = ["--memory-max", "160MiB"];

fn used(node: &Node) -> f64 {
    metric(&node.url, "likewise_memory_used_bytes").unwrap()
}

#[test]
fn full_nodes_get_their_memory_back_and_take_likes_again() {
    let mut cluster = Growing::temporary();
    // It moves 60 MB.
    cluster.timeout *= 3;
    cluster.add("0", 2, &LIMITED);
    let acknowledged = fill(&cluster.nodes[0], None);
    let entries = cluster.entries();
    assert!(entries as f64 >= acknowledged);
    let full = Vec::from_iter(cluster.of("0").map(used));
    cluster.add("b", 2, &LIMITED);
    cluster.shard(&["open", "b"]);
    cluster.wait_until_settled(&["0", "b"]);
    assert_eq!(cluster.entries(), entries);
    for (node, full) in cluster.of("0").zip(full) {
        // Half of the likes are gone. An empty node needs memory too.
        node.wait_for_metric("likewise_memory_used_bytes", TIMEOUT, |used| used < 0.75 * full);
    }
    for node in cluster.running() {
        wait_until("likes resume", TIMEOUT, || {
            (0..20).try_for_each(|post| {
                let path = format!("/v1/posts/{post}/likes/{}", node.setup.name);
                let (status, answer) = request("PUT", node, &path);
                check(status == 200, || answer.to_string())
            })
        });
    }
}

#[test]
fn a_shard_is_not_closed_if_the_others_have_no_room() {
    let mut cluster = Growing::temporary();
    for shard in ["a", "b"] {
        cluster.add(shard, 1, &[&LIMITED[..], &["--shards", "a,b"]].concat());
    }
    fill(&cluster.nodes[0], None);
    for arguments in [&["close", "b"][..], &["close", "b", "--dry-run"]] {
        let refusal = cluster.refusal(arguments);
        assert!(refusal.contains("a-1 of shard a would use about"), "{refusal}");
        assert!(refusal.contains("raise its memory-max"), "{refusal}");
    }
    let overruled = cluster.shard(&["close", "b", "--dry-run", "--ignore-memory"]);
    assert!(overruled.contains("From b to a: "), "{overruled}");
    let survey = cluster.survey().unwrap();
    assert!(survey.settled && survey.owners() == ["a", "b"], "{survey:?}");

    // The remedy of the message.
    assert!(cluster.node_mut("a-1").stop().success());
    cluster.node_mut("a-1").setup.more[1] = "512MiB".to_owned();
    cluster.restart("a-1");
    cluster.wait_until_formed();
    let output = cluster.shard(&["close", "b", "--dry-run"]);
    assert!(output.contains("From b to a: "), "{output}");
}
