//! What more nodes and more shards buy: the likes and counts of a cluster, divided by those of a single node.
//!
//! Each node gets the same small share of a core, so that one machine can stand for seven. A single node gets the same
//! load at the same time, because the speed of a machine changes from minute to minute.

use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use crate::Scale;
use crate::cluster::{self, Shape};
use crate::competitors::skip;
use crate::figures::{median_by, print_head, print_row};
use crate::http::call;
use crate::likes::Random;
use crate::load::Pool;
use crate::node::Node;
use crate::overload::connection::raise_limit_of_files;
use crate::service::Service;
use crate::share::Share;

/// The share of a core for each node.
const SHARE: f64 = 0.15;

/// The time for which a node gets its share. A node that has used it up stands still until the next period, and so does
/// each request that needs this node. With the usual 100 ms, the table would show those pauses and not the work.
const PERIOD: Duration = Duration::from_millis(20);

/// The clients of each node. Each sends its next request as soon as it has the answer.
const CONNECTIONS: usize = 256;

/// The posts that follow Zipf's law.
const POSTS: u32 = 10_000;

/// A node with less than a core would start one worker, if it had its share from the start.
const ONE_WORKER: [&str; 2] = ["env", "TOKIO_WORKER_THREADS=1"];

/// The rows of the table.
const SHAPES: [Shape; 5] = [
    Shape::ONE_NODE,
    Shape::THREE_VOTERS,
    Shape::SIX_NODES,
    Shape::TWO_SHARDS,
    Shape::TWO_SHARDS_OF_THREE,
];

/// A column of the table.
#[derive(Clone, Copy)]
struct Workload {
    name: &'static str,
    writes: bool,
    posts: u32,
}

const WORKLOADS: [Workload; 4] = [
    Workload { name: "likes, Zipf's law", writes: true, posts: POSTS },
    Workload { name: "likes, one post", writes: true, posts: 1 },
    Workload { name: "counts, Zipf's law", writes: false, posts: POSTS },
    Workload { name: "counts, one post", writes: false, posts: 1 },
];

impl Workload {
    /// Appends a request, and returns the number of its responses. Each like is of a new user.
    fn ask(self, to: &mut Vec<u8>) -> usize {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        let post = Random::new(number).zipf(self.posts);
        match self.writes {
            true => call(to, "PUT", &format!("/v1/posts/post-{post}/likes/user-{number}")),
            false => call(to, "GET", &format!("/v1/posts/post-{post}")),
        }
    }
}

pub(crate) fn run(folder: &Path, scale: Scale) {
    if let Err(error) = Share::new(SHARE, PERIOD) {
        return skip(&format!("more_nodes: this account can't make a cgroup ({error})"));
    }
    raise_limit_of_files();
    let (runs, time) = (scale.runs, scale.time * 3 / 2);
    let mut columns = vec!["cluster"];
    columns.extend(WORKLOADS.map(|workload| workload.name));
    columns.push("least use of the CPU");
    let title =
        format!("Rates divided by that of a single node: median of {runs} runs of {time:?}");
    print_head(&title, &columns);
    for (number, shape) in SHAPES.into_iter().enumerate().step_by(scale.overload.row_step) {
        let folder = folder.join(number.to_string());
        let cluster = Servers::start(&folder, shape);
        let single = Servers::start(&folder.join("single"), Shape::ONE_NODE);
        let cells = WORKLOADS.map(|workload| compare(&cluster, &single, workload, runs, time));
        let busy = cells.iter().map(|(cluster, _)| cluster.busy).fold(f64::MAX, f64::min);
        let ratios = cells.map(|(cluster, single)| format!("{:.1}", cluster.rate / single.rate));
        let mut row = Vec::from(ratios);
        row.push(format!("{:.0}%", busy * 100.0));
        print_row(shape.name, &row);
    }
}

/// What a cluster and a single node have served at the same time, in the run with the median ratio.
fn compare(
    cluster: &Servers,
    single: &Servers,
    workload: Workload,
    runs: usize,
    time: Duration,
) -> (Served, Served) {
    let pools = [cluster, single].map(Servers::connect);
    let run = |time| {
        std::thread::scope(|scope| {
            let of_single = scope.spawn(|| single.serve(&pools[1], workload, time));
            let of_cluster = cluster.serve(&pools[0], workload, time);
            (of_cluster, of_single.join().expect("all requests succeed"))
        })
    };
    // The first run only fills the caches.
    run(time / 2);
    let all = Vec::from_iter((0..runs).map(|_| run(time)));
    // The copies of these likes must not be left for the next column.
    cluster.shape.wait_until_equal(&cluster.nodes);
    median_by(all, |(cluster, single)| cluster.rate / single.rate)
}

/// The result of a run.
#[derive(Clone, Copy)]
struct Served {
    /// The successful requests in a second.
    rate: f64,
    /// How much of their shares the nodes have used. If that is well below 1, something else than the CPU limits the rate.
    busy: f64,
}

/// Nodes with a share of a core each.
struct Servers {
    /// The shares come first, so that they are lifted before the nodes stop.
    _shares: Vec<Share>,
    nodes: Vec<Node>,
    shape: Shape,
}

impl Servers {
    fn start(folder: &Path, shape: Shape) -> Self {
        let nodes = shape.start_with(folder, |setup| setup.under(&ONE_WORKER));
        let shares = nodes.iter().map(|node| Share::of(node.process(), SHARE, PERIOD)).collect();
        Self { _shares: shares, nodes, shape }
    }

    fn connect(&self) -> Pool {
        let endpoints = Vec::from_iter(self.nodes.iter().map(Node::http));
        Pool::spread(&endpoints, CONNECTIONS * endpoints.len()).allowing_refusals()
    }

    fn serve(&self, pool: &Pool, workload: Workload, time: Duration) -> Served {
        let mut clock = cluster::clock(&self.nodes);
        let before = clock.read();
        let run = pool.measure(time, move |_, to| workload.ask(to));
        let seconds = run.measured.elapsed.as_secs_f64();
        Served {
            rate: (run.measured.requests - run.refused) as f64 / seconds,
            busy: (clock.read() - before).as_secs_f64()
                / (seconds * SHARE * self.nodes.len() as f64),
        }
    }
}
