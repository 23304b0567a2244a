//! Measures replication latency and traffic by the number of nodes, in a simulated cluster.
//!
//! `cargo bench -p likewise-bench --bench convergence` prints the tables of `bench/convergence.md` and draws
//! `bench/convergence.svg`, and compares shards with full replication in `bench/shards.svg`. With `-- shards` it does only
//! that. With `-- --quick`, or with cluster sizes as arguments, it draws no plot.

#![expect(clippy::print_stdout, reason = "the tables are the output of this program")]

use std::path::Path;
use std::time::Duration;

use likewise_bench::{Axis, Line, Panel, svg};
use likewise_sim::scaling::traffic::Purpose;
use likewise_sim::scaling::{Measurement, Setup, measure};

/// Likes per second in the whole cluster.
const LIKES_PER_SECOND: f64 = 50.0;

/// Cluster sizes. Above 257 nodes, each node replicates directly to only some of the others.
const SIZES: [usize; 7] = [3, 10, 30, 100, 257, 300, 1_000];

/// The nodes of a shard, and the cluster sizes in which shards are compared with full replication.
const SHARD_NODES: usize = 3;
const SHARDED_SIZES: [usize; 4] = [3, 30, 99, 249];

/// Likes per second in these clusters.
const SHARDED_LIKES_PER_SECOND: f64 = 500.0;

/// The plots, relative to the folder of this crate.
const PLOT: &str = "convergence.svg";
const SHARDED_PLOT: &str = "shards.svg";

type Measured = (usize, Measurement);

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let has = |word: &str| arguments.iter().any(|argument| argument == word);
    let (is_quick, only_shards) = (has("--quick"), has("shards"));
    let sizes: Vec<usize> = arguments.iter().filter_map(|word| word.parse().ok()).collect();
    let has_sizes = !sizes.is_empty();
    if !only_shards {
        let sizes = match has_sizes {
            true => sizes,
            false => SIZES[..if is_quick { 2 } else { SIZES.len() }].to_vec(),
        };
        let plot = compare_sizes(sizes, is_quick);
        if !has_sizes && !is_quick {
            draw(PLOT, &plot);
        }
    }
    if !has_sizes {
        let plot = compare_shards(&SHARDED_SIZES[..if is_quick { 2 } else { 4 }], is_quick);
        if !is_quick {
            draw(SHARDED_PLOT, &plot);
        }
    }
}

/// Measures clusters of these sizes, and returns the plot.
fn compare_sizes(sizes: Vec<usize>, is_quick: bool) -> String {
    println!(
        "| nodes | peers per node | likes | on half of the nodes, p50 | on all nodes, p50 | p99 | maximum |"
    );
    println!("|---:|---:|---:|---:|---:|---:|---:|");
    let mut measured = Vec::new();
    for nodes in sizes {
        let result = measure(&setup(nodes, is_quick)).expect("all likes are replicated in time");
        print_latencies(nodes, &result);
        measured.push((nodes, result));
    }
    print_traffic(&measured);
    svg(&[latencies(&measured), traffic(&measured)])
}

fn draw(file: &str, plot: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(file);
    std::fs::write(path, plot).expect("the folder `bench` exists");
}

/// Compares shards of three nodes with full replication, and returns the plot.
fn compare_shards(sizes: &[usize], is_quick: bool) -> String {
    println!(
        "\n| nodes | shards | answer, p50 | p99 | on all its nodes, p99 | sent by a node for likes | in total |"
    );
    println!("|---:|---:|---:|---:|---:|---:|---:|");
    let [whole, sharded] = [false, true].map(|is_sharded| {
        let measured = sizes.iter().map(|&nodes| {
            let shards = if is_sharded { nodes / SHARD_NODES } else { 1 };
            let time = Duration::from_secs(if is_quick { 1 } else { 4 });
            let likes_a_second = SHARDED_LIKES_PER_SECOND;
            let setup = Setup { shards, likes_a_second, time, ..setup(nodes, true) };
            let result = measure(&setup).expect("all likes are replicated in time");
            let times = [result.answers.p50, result.answers.p99, result.all.p99];
            let times = times.map(|time| format!("{:.1} ms", milliseconds(time)));
            println!(
                "| {nodes} | {shards} | {} | {:.0} B/s | {:.0} B/s |",
                times.join(" | "),
                bytes_for_likes(&result),
                result.traffic.total().bytes
            );
            (nodes, result)
        });
        measured.collect::<Vec<Measured>>()
    });
    let both = |value: fn(&Measurement) -> f64| {
        vec![line("full replication", &whole, value), line("shards of three", &sharded, value)]
    };
    let x = || Axis::logarithmic("nodes");
    svg(&[
        Panel {
            title: "Time until a client has the answer to a like, median".to_owned(),
            x: x(),
            y: Axis::logarithmic("milliseconds"),
            lines: both(|result| milliseconds(result.answers.p50)),
        },
        Panel {
            title: format!(
                "Traffic sent by a node, at {SHARDED_LIKES_PER_SECOND} likes per second in the cluster"
            ),
            x: x(),
            y: Axis::logarithmic("bytes per second"),
            lines: both(|result| result.traffic.total().bytes),
        },
    ])
}

/// Large clusters are measured for a shorter time, because every node processes each like. The measurement starts once
/// likes arrive as fast as they are written, which takes as long as the replication of one like.
fn setup(nodes: usize, is_quick: bool) -> Setup {
    let seconds = Duration::from_secs;
    let (before, time) = match nodes {
        _ if is_quick => (1, 5),
        0..100 => (5, 60),
        100..=257 => (2, 10),
        258..=300 => (8, 4),
        _ => (20, 4),
    };
    Setup {
        nodes,
        shards: 1,
        seed: 1,
        likes_a_second: LIKES_PER_SECOND,
        before: seconds(before),
        time: seconds(time),
        timeout: seconds(60),
    }
}

fn milliseconds(time: Duration) -> f64 {
    time.as_secs_f64() * 1_000.0
}

fn print_latencies(nodes: usize, result: &Measurement) {
    let Measurement { likes, peers, half, all, .. } = result;
    let times = [half.p50, all.p50, all.p99, all.max];
    let times = times.map(|time| format!("{:.1} ms", milliseconds(time)));
    println!("| {nodes} | {peers} | {likes} | {} |", times.join(" | "));
}

fn print_traffic(measured: &[Measured]) {
    println!(
        "\n| nodes | replication | acknowledgements | repair | status | gossip | member lists | total | per like |"
    );
    println!("|---:|{}", "---:|".repeat(8));
    for (nodes, result) in measured {
        let purposes = Purpose::ALL.into_iter().filter(|&purpose| purpose != Purpose::Forwarding);
        let sent = purposes.map(|purpose| result.traffic.of(purpose));
        let sent = sent.chain([result.traffic.total()]);
        let cells = sent.map(|sent| format!("{:.0} B in {:.1}", sent.bytes, sent.messages));
        let per_like = bytes_for_likes(result) / LIKES_PER_SECOND;
        println!("| {nodes} | {} | {per_like:.0} B |", cells.collect::<Vec<_>>().join(" | "));
    }
}

/// The bytes that a node sends per second because of likes.
fn bytes_for_likes(result: &Measurement) -> f64 {
    let purposes =
        [Purpose::Replication, Purpose::Acknowledgement, Purpose::Forwarding, Purpose::Repair];
    purposes.map(|purpose| result.traffic.of(purpose).bytes).iter().sum()
}

fn line(name: &str, measured: &[Measured], value: impl Fn(&Measurement) -> f64) -> Line {
    Line::new(name, measured.iter().map(|(nodes, result)| (*nodes as f64, value(result))))
}

fn latencies(measured: &[Measured]) -> Panel {
    Panel {
        title: "Time from the acknowledgement of a like until all nodes have it".to_owned(),
        x: Axis::logarithmic("nodes"),
        y: Axis::logarithmic("milliseconds"),
        lines: vec![
            line("median", measured, |result| milliseconds(result.all.p50)),
            line("p99", measured, |result| milliseconds(result.all.p99)),
            line("maximum", measured, |result| milliseconds(result.all.max)),
        ],
    }
}

fn traffic(measured: &[Measured]) -> Panel {
    let of = |purpose| move |result: &Measurement| result.traffic.of(purpose).bytes;
    Panel {
        title: format!(
            "Traffic sent by a node, at {LIKES_PER_SECOND} likes per second in the cluster"
        ),
        x: Axis::logarithmic("nodes"),
        y: Axis::logarithmic("bytes per second"),
        lines: vec![
            line("total", measured, |result| result.traffic.total().bytes),
            line("replication", measured, of(Purpose::Replication)),
            line("acknowledgements", measured, of(Purpose::Acknowledgement)),
            line("repair", measured, of(Purpose::Repair)),
            line("status", measured, of(Purpose::Status)),
            line("gossip", measured, of(Purpose::Gossip)),
            line("member lists", measured, of(Purpose::Views)),
        ],
    }
}
