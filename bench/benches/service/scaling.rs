//! Shows whether a request costs what its answer costs: two nodes, one with ten times the data of the other, answer
//! the same requests with answers of the same size.

mod data;
mod costs;
mod catch_up;
mod delays;

use std::path::Path;

use likewise_harness::node::Setup;

use self::data::{Data, POPULAR_POSTS, tail_post};
use crate::Scale;
use crate::cores::Cores;
use crate::figures::{grouped, megabytes, print_head, print_row};
use crate::load::in_bulk;
use crate::node::Node;
use crate::resp::command;
use crate::service::{Durability, Service};

/// A node with its data.
struct Filled {
    node: Node,
    data: Data,
}

pub(crate) fn run(folder: &Path, scale: Scale) {
    let cores = Cores::divide();
    let nodes = [("small", 1), ("large", 10)].map(|(name, factor)| {
        let data = Data::new(scale.likes, factor, costs::requests_per_row(scale));
        // A node that does not sync can't be a voter.
        let setup = Setup::new(name, folder).one_copy();
        let node = cores.start_server(|| Node::start(setup, Durability::Never));
        data.write(node.http());
        node.wait_until_idle();
        Filled { node, data }
    });
    let [small, large] = nodes.each_ref().map(|it| format!("{} likes", grouped(it.data.likes)));
    let first = format!("latency of the first request, {large}");
    print_head(
        &format!("CPU time of a request: {cores}"),
        &["request", &small, &large, "ratio", &first],
    );
    for row in &costs::ROWS {
        costs::print(row, &nodes, scale);
    }
    let catch_ups = nodes.each_ref().map(|filled| catch_up::cost(filled, folder, scale, &cores));
    costs::print_costs(&catch_up::name(scale), catch_ups, None);

    // From here on, measurements destroy the data.
    let [_, large] = &nodes;
    let delays = delays::measure_all(large, scale);
    let mut memory = vec![("before".to_owned(), large.node.memory_bytes())];
    for Filled { node, data } in &nodes {
        delete(node, 0..data.many_posts(), tail_post);
    }
    memory.push((
        format!("after `DEL` of {} posts", grouped(large.data.many_posts())),
        large.node.memory_bytes(),
    ));
    costs::print(&costs::METRICS, &nodes, scale);
    delete(&large.node, large.data.many_posts()..large.data.tail_posts(), tail_post);
    delete(&large.node, 0..POPULAR_POSTS, data::popular_post);
    let posts = grouped(large.data.tail_posts() + POPULAR_POSTS);
    memory.push((
        format!("after `DEL` of {posts} posts, with nearly all likes"),
        large.node.memory_bytes(),
    ));

    let likes = grouped(large.data.likes);
    print_head(
        &format!("Latency of one client, {likes} likes"),
        &["request", "p50", "p99", "highest"],
    );
    for (name, cells) in delays {
        print_row(&name, &cells);
    }
    print_head("Memory of the same node, after those two deletions", &["", "resident memory"]);
    for (name, bytes) in memory {
        print_row(&name, &[megabytes(bytes)]);
    }
}

/// Sends `DEL` for each of these posts, and waits until the node is idle.
fn delete(node: &Node, numbers: std::ops::Range<u32>, post: fn(u32) -> String) {
    in_bulk(node.redis_port(), numbers, move |part, to| {
        part.map(|number| command(to, &[&"DEL", &post(number)])).sum()
    });
    node.wait_until_idle();
}
