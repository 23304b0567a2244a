//! Shows whether a request costs what its answer costs: two nodes, one with ten times the data of the other, answer
//! the same requests with answers of the same size.

mod data;
mod costs;

use std::path::Path;

use likewise_harness::node::Setup;

use self::data::Data;
use crate::Scale;
use crate::cores::Cores;
use crate::figures::{grouped, print_head};
use crate::node::Node;
use crate::service::Durability;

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
}
