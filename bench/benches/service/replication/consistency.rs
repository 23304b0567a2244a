//! The cost of consistency levels: likes and counts at each level, on many posts and on a single one.
//!
//! All nodes and the load share one machine, so a round trip consists mostly of the work of the other nodes.

use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use super::Scale;
use crate::cluster;
use crate::figures::{median_by, milliseconds};
use crate::http::call;
use crate::likes::hash;
use crate::load::{Pool, Run};
use crate::node::Node;
use crate::paced::Load;

/// The number of clients. Each waits for a response before it sends the next request.
const CONNECTIONS: usize = 32;

/// The number of posts, unless there is only one.
const POSTS: u64 = 100_000;

/// Likes per second that other clients write to the post while it is counted.
const WRITE_RATE: u32 = 500;

/// The interval at which a node updates its metrics, plus a margin.
const METRICS_INTERVAL: Duration = Duration::from_millis(300);

/// Runs per measurement. The table shows the median.
const RUNS: usize = 3;

const LEVELS: [&str; 3] = ["local", "quorum", "linearizable"];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Workload {
    Likes,
    LikesWithoutSeen,
    Counts,
    CountsDuringWrites,
}

const WORKLOADS: [(&str, Workload); 4] = [
    ("likes with `seen`", Workload::Likes),
    ("likes without `seen`", Workload::LikesWithoutSeen),
    ("counts", Workload::Counts),
    ("counts during writes", Workload::CountsDuringWrites),
];

pub(crate) fn run(folder: &Path, scale: Scale) {
    println!(
        "### Consistency levels: {CONNECTIONS} clients at one node, median of {RUNS} runs of {:?}\n",
        scale.rate_time
    );
    println!(
        "| nodes | requests | posts | level | requests/s | p50 | p99 | in one round | refused |"
    );
    println!("|---:|---|---|---|---:|---:|---:|---:|---:|");
    for size in [3, 5] {
        let folder = folder.join(size.to_string());
        let nodes = cluster::start_voting(&folder, size);
        for (name, workload) in WORKLOADS {
            for is_one_post in [false, true] {
                if workload == Workload::CountsDuringWrites && !is_one_post {
                    continue;
                }
                for level in LEVELS {
                    if !(level == "quorum"
                        && matches!(workload, Workload::Counts | Workload::CountsDuringWrites))
                    {
                        row(&nodes, name, workload, is_one_post, level, scale);
                    }
                }
            }
        }
    }
    println!();
}

fn row(
    nodes: &[Node],
    name: &str,
    workload: Workload,
    is_one_post: bool,
    level: &'static str,
    scale: Scale,
) {
    let agreements = || {
        std::thread::sleep(METRICS_INTERVAL);
        let rounds = |label| nodes[0].metric("likewise_votes_agreements_total", label);
        (rounds("rounds=\"1\""), rounds(""))
    };
    let (first_before, all_before) = agreements();
    let writer = (workload == Workload::CountsDuringWrites)
        .then(|| Load::start_at_one_post(&nodes[1], WRITE_RATE));
    let measure = |_| measure(&nodes[0], workload, is_one_post, level, scale.rate_time);
    let runs = Vec::from_iter((0..RUNS).map(measure));
    let _ = writer.map(Load::stop);
    let refused: u64 = runs.iter().map(|run| run.refused).sum();
    let run = median_by(runs, |run| run.measured.rate()).measured;
    let (first, all) = agreements();
    let in_one = match all > all_before {
        true => format!("{:.1} %", 100.0 * (first - first_before) / (all - all_before)),
        false => "-".to_owned(),
    };
    let posts = if is_one_post { "one" } else { "many" };
    let rate = run.rate();
    let [p50, p99] = [0.5, 0.99].map(|share| milliseconds(run.quantile(share)));
    let size = nodes.len();
    println!(
        "| {size} | {name} | {posts} | {level} | {rate:.0} | {p50} | {p99} | {in_one} | {refused} |"
    );
}

/// The number of the next request. It is shared by all runs, so that each like is new.
static NEXT: AtomicU64 = AtomicU64::new(0);

fn measure(
    node: &Node,
    workload: Workload,
    is_one_post: bool,
    level: &'static str,
    time: Duration,
) -> Run {
    let ask = move |_, to: &mut Vec<u8>| {
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        let post = if is_one_post { POSTS } else { hash(number) % POSTS };
        let seen = if workload == Workload::LikesWithoutSeen { "" } else { "&seen=0" };
        match workload {
            Workload::Likes | Workload::LikesWithoutSeen => {
                let like = format!("/v1/posts/post-{post:06}/likes/guest-{number}");
                call(to, "PUT", &format!("{like}?consistency={level}{seen}"))
            }
            Workload::Counts | Workload::CountsDuringWrites => {
                call(to, "GET", &format!("/v1/posts/post-{post:06}?consistency={level}"))
            }
        }
    };
    // A busy post may not allow a read to finish.
    Pool::open(node.http(), CONNECTIONS).allowing_refusals().measure(time, ask)
}
