//! Links that a node cuts after a command on its standard input. The nodes have one copy, so that both sides take likes.

use likewise_harness::binary::run;
use likewise_harness::client::{agent, get, metric};
use likewise_harness::cluster::Cluster;
use likewise_harness::node::{FAULTS, Node, ONE_COPY};
use likewise_harness::wait::{TIMEOUT, check, wait_until};

const POST: &str = "/v1/posts/of-both-sides";

fn like(node: &Node, user: &str) {
    let url = format!("{}{POST}/likes/{user}", node.url);
    assert_eq!(agent(TIMEOUT).put(&url).send_empty().unwrap().status(), 200);
}

fn likes(node: &Node) -> Result<u64, String> {
    get(&format!("{}{POST}", node.url))?["likes"].as_u64().ok_or_else(|| "no count".to_owned())
}

fn wait_until_all_count(cluster: &Cluster, count: u64) {
    for node in &cluster.nodes {
        wait_until("a node counts all likes", TIMEOUT, || {
            let likes = likes(node)?;
            check(likes == count, || format!("{}: {likes} of {count}", node.setup.name))
        });
    }
    cluster.nodes[0].wait_for_view("all are equal", TIMEOUT, |view| view.equal);
}

/// Only one side cuts the links. The partition lasts until both sides have marked each other as down.
#[test]
fn two_partitions_differ_until_the_network_heals() {
    let mut cluster = Cluster::start_with(3, &[FAULTS, ONE_COPY]);
    like(&cluster.nodes[0], "before");
    wait_until_all_count(&cluster, 1);
    let [first, others @ ..] = &mut cluster.nodes[..] else { unreachable!() };
    let addresses: Vec<&str> = others.iter().map(|node| node.address.as_str()).collect();
    first.cut(&addresses);
    like(first, "here");
    like(&others[0], "there");
    like(&others[0], "there-too");
    let (id, other) = (first.id(), others[0].id());
    first.wait_until_member(&other, "down");
    for node in others.iter() {
        node.wait_until_member(&id, "down");
        assert_eq!(likes(node), Ok(3), "{} received a like over a cut link", node.setup.name);
    }
    assert_eq!(likes(first), Ok(2), "the first node received a like over a cut link");
    first.cut(&[]);
    wait_until_all_count(&cluster, 4);
    cluster.wait_until_formed();
}

#[test]
fn a_link_survives_a_short_interruption() {
    let mut cluster = Cluster::start_with(2, &[FAULTS, ONE_COPY]);
    like(&cluster.nodes[0], "before");
    wait_until_all_count(&cluster, 1);
    let attempts = |cluster: &Cluster| {
        let of = |node: &Node| metric(&node.url, "likewise_link_attempts_total").unwrap();
        cluster.nodes.iter().map(of).sum::<f64>()
    };
    let before = attempts(&cluster);
    let address = cluster.nodes[1].address.clone();
    cluster.nodes[0].cut(&[&address]);
    like(&cluster.nodes[0], "here");
    like(&cluster.nodes[1], "there");
    for node in &cluster.nodes {
        node.wait_for_view("a like waits for its acknowledgement", TIMEOUT, |view| {
            view.members.iter().any(|member| member.lag_entries > 0)
        });
        assert_eq!(likes(node), Ok(2));
    }
    cluster.nodes[0].cut(&[]);
    wait_until_all_count(&cluster, 3);
    assert!((attempts(&cluster) - before).abs() < 0.5, "a link broke");
}

/// Without the flag, a node does not read its standard input. `--help` does not show the flag.
#[test]
fn the_help_text_does_not_show_the_flag_for_faults() {
    let help = run(&["serve", "--help"]);
    assert!(help.status.success());
    let help = String::from_utf8(help.stdout).unwrap();
    assert!(help.contains("--cluster") && !help.contains("faults"), "{help}");
}
