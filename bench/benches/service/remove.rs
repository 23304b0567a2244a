//! The CPU time of `likewise remove`, which selects from all likes of a node however few it removes.

use std::path::Path;
use std::time::Duration;

use likewise_harness::binary;
use likewise_harness::client::get;
use likewise_harness::node::Setup;
use likewise_harness::process::children_cpu_seconds;

use crate::Scale;
use crate::cpu::CpuClock;
use crate::figures::{grouped, median_by, milliseconds, print_head, print_row};
use crate::http::{bulk, line};
use crate::likes::{Random, arrival};
use crate::load::in_bulk;
use crate::node::Node;
use crate::service::{Durability, Service};

/// The likes of each prefix.
const REMOVED: u32 = 1_000;

pub(crate) fn run(folder: &Path, scale: Scale) {
    let node = Node::start(Setup::single(&folder.join("node")), Durability::Always);
    let likes = scale.likes;
    in_bulk(node.http(), 0..likes, move |numbers, to| {
        let mut lines = Vec::new();
        for number in numbers {
            let post = Random::new(number.into()).zipf(REMOVED);
            let post = format!("author-{}/post-{post}", number % (likes / REMOVED));
            line(&mut lines, post, format!("user-{}", number / 5), arrival(number, likes), None);
        }
        bulk(to, &lines)
    });
    node.wait_until_idle();
    let runs = (0..scale.runs).map(|author| remove(&node, folder, &format!("author-{author}/")));
    let [of_command, of_node] = median_by(runs.collect(), |run| (run[0] + run[1]).as_secs_f64());
    print_head("CPU time of a removal", &["likes", "command", "node", "together"]);
    let name = format!("{} of {}", grouped(REMOVED), grouped(likes));
    print_row(&name, &[of_command, of_node, of_command + of_node].map(milliseconds));
}

/// Removes the likes of a prefix, and returns the CPU time of the command and of the node.
fn remove(node: &Node, folder: &Path, prefix: &str) -> [Duration; 2] {
    let url = &node.child.url;
    let total = || get(&format!("{url}/v1/total?prefix={prefix}")).expect("the node answers");
    assert!(total()["likes"].as_u64() >= Some(REMOVED.into()), "the likes of {prefix}");
    let mut clock = CpuClock::of(node.process());
    let (start, children_before) = (clock.start(), children_cpu_seconds());
    let mut command = binary::command();
    command.current_dir(folder).args(["remove", "--yes", "--prefix", prefix, "--url", url]);
    let ended = command.output().expect("the binary runs");
    assert!(ended.status.success(), "{ended:?}");
    let of_command = Duration::from_secs_f64(children_cpu_seconds() - children_before);
    let times = [of_command, clock.cost_until_idle(start)];
    assert_eq!(total()["likes"], 0, "the likes of {prefix}");
    times
}
