//! Three healthy nodes under load, on loopback and then 20 ms apart. Nothing is lost, so all repair is waste. But with a delay,
//! the slots of popular posts always differ by the changes that are on their way.

use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

use super::cost::wait_until_quiet;
use super::data::Data;
use super::{Scale, nodes, seconds};
use crate::cpu::CpuClock;
use crate::figures::{median, print_head, print_row};
use crate::node::Node;
use crate::paced::Load;
use crate::relay;
use crate::service::Service;

/// Likes a second at all nodes together.
const RATE: u32 = 10_000;

/// The delay of a link in each direction.
const DELAY: Duration = Duration::from_millis(20);

/// The first series of likes that no other measurement uses.
const FIRST_SERIES: u32 = 16;

pub(super) fn measure(first: Node, folder: &Path, data: Data, scale: Scale) {
    let [second, third] = ["second", "third"].map(|name| nodes::join(name, folder, &first));
    let (mut nodes, mut series) = ([first, second, third], FIRST_SERIES..);
    let mut median_time = |nodes: &[Node; 3]| {
        let times = (0..scale.runs).map(|_| node_thread_time(nodes, data, scale, &mut series));
        median(times.collect()).as_secs_f64()
    };
    let near = median_time(&nodes);
    for number in 0..nodes.len() {
        let node = &mut nodes[number];
        let back = node.child.address.parse().expect("a node prints its address");
        let front = relay::start(back, |_| Some(DELAY));
        node.stop();
        node.child.setup.more.extend(["--advertise".to_owned(), front.to_string()]);
        nodes::restart(node);
        nodes::wait_until_equal(&nodes.each_ref());
    }
    let far = median_time(&nodes);
    print_head(
        "CPU time of the threads that run repair",
        &["", "on loopback", "20 ms apart", "ratio"],
    );
    let row = format!("three nodes, {:?} of {RATE} likes a second", scale.load_time);
    print_row(&row, &[seconds(near), seconds(far), format!("{:.2}", far / near)]);
}

/// The CPU time of the three node threads, from the start of a load until the nodes are equal.
fn node_thread_time(
    nodes: &[Node; 3],
    data: Data,
    scale: Scale,
    series: &mut impl Iterator<Item = u32>,
) -> Duration {
    let read = || {
        nodes.iter().map(|node| CpuClock::of(node.process()).read_thread("node")).sum::<Duration>()
    };
    wait_until_quiet(scale.quiet_time);
    let before = read();
    let start = |(node, series)| {
        Load::start_at(node, RATE / 3, 0, move |number| {
            let like = data.later(series, number);
            (like.post.into(), like.user.into())
        })
    };
    let loads = Vec::from_iter(nodes.iter().zip(series).map(start));
    sleep(scale.load_time);
    for load in loads {
        load.stop();
    }
    nodes::wait_until_equal(&nodes.each_ref());
    read() - before
}
