//! Shows whether a request costs what its answer costs: two clusters, one with ten times the data of the other, answer
//! the same requests with answers of the same size. There is a table for each shape of a cluster.

mod data;
mod requests;
mod costs;

use std::path::Path;

use self::data::Data;
use crate::Scale;
use crate::cluster::{self, Shape};
use crate::cores::Cores;
use crate::figures::{grouped, print_head};
use crate::node::Node;

/// The clusters that are measured at two sizes, here and in [`crate::commands`].
pub(crate) const SHAPES: [Shape; 3] = [Shape::ONE_NODE, Shape::THREE_VOTERS, Shape::TWO_SHARDS];

/// With fewer likes, the lists of the smaller cluster would be shorter than a page.
const LIKES_MIN: u32 = 20_000;

pub(crate) fn run(folder: &Path, scale: Scale) {
    let cores = Cores::divide();
    let sizes = [1, 10].map(|factor| factor * LIKES_MIN.max(scale.likes / 10));
    for shape in SHAPES {
        let clusters: [Vec<Node>; 2] = sizes.map(|likes| {
            let folder = folder.join(shape.name).join(likes.to_string());
            let nodes = cores.start_server(|| shape.start(&folder));
            Data::new(likes, sizes[0], costs::requests_per_row(scale)).write(nodes[0].http());
            shape.wait_until_equal(&nodes);
            cluster::clock(&nodes).wait_until_idle();
            nodes
        });
        let [small, large] = sizes.map(|likes| format!("{} likes", grouped(likes)));
        let first = format!("latency of the first request, {large}");
        print_head(
            &format!("CPU time of all nodes for a request, {}: {cores}", shape.name),
            &["request", &small, &large, "ratio", &first],
        );
        for row in requests::ROWS {
            costs::print(row, &clusters, scale);
        }
    }
}
