//! The price of shards, and what they save: requests for posts of this node's shard and of another one, and the memory and
//! CPU time of four nodes that are divided between one, two and four shards.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use likewise_cli::load::http::request;

use super::Scale;
use crate::cluster;
use crate::figures::{self, median_by};
use crate::http::{call, write_now};
use crate::likes::hash;
use crate::load::Pool;
use crate::node::Node;
use crate::service::Service;

/// The clients of the measured node.
const CONNECTIONS: usize = 32;

/// Posts whose shard is determined.
const POSTS: usize = 400;

/// Posts in a feed.
const FEED_POSTS: usize = 50;

/// Requests one after the other, for their median latency.
const SAMPLES: usize = 2_000;

/// Runs for each rate. The table shows the median.
const RUNS: usize = 3;

const NODES: usize = 4;

/// Lines of a bulk request.
const LINES: u64 = 1_000;

pub(crate) fn run(folder: &Path, scale: Scale) {
    hop(&folder.join("hop"), scale);
    size(folder, scale);
}

/// The number of the next like. It is shared by all runs, so that each like is new.
static NEXT: AtomicU64 = AtomicU64::new(0);

/// What a client asks.
#[derive(Clone, Copy)]
enum Workload {
    Like,
    Count,
    Feed,
}

impl Workload {
    /// Appends a request, and returns the number of its responses.
    fn ask(self, posts: &[String], to: &mut Vec<u8>) -> usize {
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        let post = &posts[hash(number) as usize % posts.len()];
        match self {
            Self::Like => {
                let path = format!("/v1/posts/{post}/likes/guest-{number}?seen=0");
                call(to, "PUT", &path)
            }
            Self::Count => call(to, "GET", &format!("/v1/posts/{post}")),
            Self::Feed => {
                let posts = posts[..FEED_POSTS].join("\",\"");
                let body = format!("{{\"user\":\"guest-1\",\"posts\":[\"{posts}\"]}}");
                request(to, "POST", "/v1/query", body.as_bytes());
                1
            }
        }
    }
}

/// Compares posts of the node's own shard with those of another one.
fn hop(folder: &Path, scale: Scale) {
    println!("### Requests for posts of the node's own shard, and of another one\n");
    println!("| request | own: p50, requests/s | other: p50, requests/s | ratio |");
    println!("|---|---:|---:|---:|");
    let mut nodes = cluster::start_sharded(folder, 2, 2);
    let (near, far) = nodes.split_at_mut(1);
    let posts: Vec<String> = (0..POSTS).map(|number| format!("post-{number:06}")).collect();
    // While the other shard is down, only the own posts can be read.
    let (own, other): (Vec<String>, Vec<String>) = far[0].without(|| {
        let mut connection = near[0].connection();
        posts.into_iter().partition(|post| {
            let mut request = Vec::new();
            call(&mut request, "GET", &format!("/v1/posts/{post}"));
            connection.exchange(&request).is_ok()
        })
    });
    assert!(own.len().min(other.len()) >= FEED_POSTS, "the posts are not divided evenly");
    let (own, other): (Arc<[String]>, Arc<[String]>) = (own.into(), other.into());
    let work =
        [("like", Workload::Like), ("count", Workload::Count), ("feed of 50", Workload::Feed)];
    for (name, workload) in work {
        let [(own, own_rate), (other, other_rate)] =
            [&own, &other].map(|posts| measure(&near[0], workload, posts, scale));
        println!(
            "| {name} | {:.2} ms, {own_rate:.0} | {:.2} ms, {other_rate:.0} | {:.2} |",
            own.as_secs_f64() * 1e3,
            other.as_secs_f64() * 1e3,
            other_rate / own_rate
        );
    }
    let [own, other] = [&own, &other].map(|posts| pipeline(&near[0], posts, scale));
    println!(
        "\nOne client, {FEED_POSTS} pipelined `SCARD`: {:.2} ms for own posts, {:.2} ms for others\n",
        own.as_secs_f64() * 1e3,
        other.as_secs_f64() * 1e3
    );
}

/// The median time of a pipeline of counts on the Redis port.
fn pipeline(node: &Node, posts: &[String], scale: Scale) -> Duration {
    let pipeline: String =
        posts[..FEED_POSTS].iter().map(|post| format!("SCARD {post}\r\n")).collect();
    let mut client =
        BufReader::new(TcpStream::connect(node.redis_port().address).expect("the port is open"));
    let mut reply = String::new();
    median(scale, || {
        client.get_ref().write_all(pipeline.as_bytes()).expect("the node reads");
        for _ in 0..FEED_POSTS {
            reply.clear();
            client.read_line(&mut reply).expect("the node replies");
            assert!(reply.starts_with(':'), "{reply}");
        }
    })
}

/// The median time of a request that is repeated.
fn median(scale: Scale, mut request: impl FnMut()) -> Duration {
    let time = |_| {
        let began = Instant::now();
        request();
        began.elapsed()
    };
    figures::median((0..SAMPLES.min(scale.samples * 10)).map(time).collect())
}

/// The median latency of one client, and the median rate of many.
fn measure(
    node: &Node,
    workload: Workload,
    posts: &Arc<[String]>,
    scale: Scale,
) -> (Duration, f64) {
    let mut connection = node.connection();
    let latency = median(scale, || {
        connection.send(|to| workload.ask(posts, to));
    });
    let rates = (0..RUNS).map(|_| {
        let posts = posts.clone();
        let ask = move |_, to: &mut Vec<u8>| workload.ask(&posts, to);
        Pool::open(node.http(), CONNECTIONS).measure(scale.rate_time, ask).measured.rate()
    });
    (latency, median_by(rates.collect(), |&rate| rate))
}

/// Writes the same likes to four nodes with one, two and four shards.
fn size(folder: &Path, scale: Scale) {
    println!("### {} likes through all of {NODES} nodes\n", scale.sharded_likes);
    println!("| shards | nodes in each | memory a node | likes/s of CPU time |");
    println!("|---:|---:|---:|---:|");
    for shards in [1, 2, 4] {
        let nodes = cluster::start_sharded(&folder.join(shards.to_string()), NODES, shards);
        let sum = |of: fn(&Node) -> f64| nodes.iter().map(of).sum::<f64>();
        let before = sum(|node| node.process().cpu_seconds());
        std::thread::scope(|scope| {
            for (number, node) in (0..).zip(&nodes) {
                scope.spawn(move || {
                    let mut connection = node.connection();
                    let likes = (number..scale.sharded_likes).step_by(NODES);
                    let mut likes = likes.map(|like| (hash(like) % 100_000, like % 300_000));
                    for _ in 0..scale.sharded_likes / NODES as u64 / LINES {
                        connection.send(|to| write_now(to, likes.by_ref().take(LINES as usize)));
                    }
                });
            }
        });
        for shard in 0..shards {
            cluster::wait_until_equal(nodes.iter().skip(shard).step_by(shards));
        }
        let cpu = sum(|node| node.process().cpu_seconds()) - before;
        let memory = sum(|node| node.process().resident_bytes() as f64) / NODES as f64;
        println!(
            "| {shards} | {} | {:.0} MB | {:.0} |",
            NODES / shards,
            memory / 1e6,
            scale.sharded_likes as f64 / cpu
        );
    }
    println!();
}
