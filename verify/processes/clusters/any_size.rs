//! A cluster of any size keeps every click, with no other setting than its voters. This file has what the tests share.

#![allow(clippy::print_stderr, reason = "the output of a test has its figures")]

pub(crate) mod clickers;
mod splits;
mod growth;
mod lists;
mod undoing;
mod moves;
mod stronger_reads;

use likewise_harness::client::{agent, send};
use likewise_harness::growing::Growing;
use likewise_harness::node::{FAULTS, Node, Setup};
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use crate::clicks::like_path;

/// The list of the first three nodes of a shard.
fn voters_of(shard: &str) -> String {
    format!("{shard}-1,{shard}-2,{shard}-3")
}

/// Starts a shard whose first three nodes are its voters.
fn add_shard(cluster: &mut Growing, shard: &str, nodes: usize, more: &[&str]) {
    cluster.add(shard, nodes, &[&[FAULTS], more].concat());
}

fn start(nodes: usize) -> Growing {
    let mut cluster = Growing::temporary();
    add_shard(&mut cluster, "0", nodes, &[]);
    cluster
}

/// Starts a further node with this list, and does not wait until the node is ready.
fn add_node(cluster: &mut Growing, voters: &str, joins: &[usize]) {
    let name = format!("0-{}", cluster.nodes.len() + 1);
    let folder = cluster.nodes[0].setup.data.parent().unwrap();
    let mut setup = Setup::new(&name, folder).voters(voters).with(&[FAULTS]);
    setup.joins = joins.iter().map(|&number| cluster.nodes[number].address.clone()).collect();
    cluster.nodes.push(setup.start());
}

/// Cuts the links between two groups of nodes.
fn split(cluster: &mut Growing, some: &[usize], others: &[usize]) {
    for (side, peers) in [(some, others), (others, some)] {
        let addresses =
            Vec::from_iter(peers.iter().map(|&peer| cluster.nodes[peer].address.clone()));
        let addresses = Vec::from_iter(addresses.iter().map(String::as_str));
        side.iter().for_each(|&number| cluster.nodes[number].cut(&addresses));
    }
}

fn heal(cluster: &mut Growing) {
    cluster.nodes.iter_mut().filter(|node| node.is_running()).for_each(|node| node.cut(&[]));
    cluster.wait_until_formed();
    cluster.wait_until_equal();
}

/// Sends a request, and returns its status.
fn request(node: &Node, method: &str, path: &str) -> u16 {
    send(&agent(TIMEOUT), method, &format!("{}{path}", node.url), "").unwrap().0
}

/// Likes a post with `PUT`, or unlikes it with `DELETE`. Returns the status.
fn click(node: &Node, method: &str, post: &str) -> u16 {
    request(node, method, &like_path(post, "like"))
}

/// Repeats a request until the node accepts it, as a client does after a 503.
fn insist(node: &Node, method: &str, path: &str) {
    wait_until(&format!("{} accepts {method} {path}", node.setup.name), TIMEOUT, || {
        let status = request(node, method, path);
        assert!(status == 200 || status == 503, "{method} {path}: {status}");
        check(status == 200, || status.to_string())
    });
}

/// Waits until `/readyz` fails with a reason that has this text.
fn wait_for_reason(node: &Node, text: &str) {
    wait_until(&format!("{} says {text:?}", node.setup.name), TIMEOUT, || {
        let (status, body) = send(&agent(TIMEOUT), "GET", &format!("{}/readyz", node.url), "")?;
        check(status == 503 && body.contains(text), || body)
    });
}
