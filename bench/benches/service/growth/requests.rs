//! The latency and the CPU time of the main requests, and the rates of counts and likes.

use std::time::{Duration, Instant};

use likewise_cli::load::Measured;

use super::PHASE_TIMEOUT;
use super::data::{Data, POPULAR_POST, Series};
use super::table::Table;
use crate::Scale;
use crate::cpu::CpuClock;
use crate::figures::{grouped, median_by, milliseconds, quantile};
use crate::http::{self, call};
use crate::ids::Ids;
use crate::likes::{DAY, Random};
use crate::load::{Connection, Pool};
use crate::node::Node;
use crate::protocol::Request;
use crate::service::Service;

/// The number of clients for the rates.
const CONNECTIONS: usize = 64;

/// The most runs for a rate. The table shows the median.
const RATE_RUNS_MAX: usize = 3;

/// The fewest and the most requests of a row after its first one. The upper bound limits the likes that a row adds.
const REQUESTS_MIN: usize = 20;
const REQUESTS_MAX: usize = 2_000;

/// The longest wait for the background work that follows a start.
const SETTLING_MAX: Duration = Duration::from_secs(15);

const FEED_POSTS: u32 = 50;

/// A row of the table.
struct Read {
    name: &'static str,
    /// The request with a given number.
    ask: fn(Data, u32, &mut Vec<u8>) -> usize,
    /// Whether a like precedes each request, so that no answer comes from a cache. Only the CPU time includes the like.
    follows_like: bool,
}

const fn read(name: &'static str, ask: fn(Data, u32, &mut Vec<u8>) -> usize) -> Read {
    Read { name, ask, follows_like: false }
}

const READS: [Read; 6] = [
    read("count", |data, number, to| {
        append(to, &Request::Count { post: data.random_like(Series::Reads, number).post })
    }),
    read("is it liked?", |data, number, to| {
        append(to, &Request::IsLiked(data.random_like(Series::Reads, !number)))
    }),
    read("feed of 50 posts", |data, number, to| {
        let like = |index| data.random_like(Series::Feeds, number * FEED_POSTS + index);
        let posts = (0..FEED_POSTS).map(|index| like(index).post).collect();
        append(to, &Request::Feed { posts, user: like(0).user })
    }),
    read("newest 50 likes of the most liked post", |_, _, to| {
        append(to, &Request::NewestOfPost { post: POPULAR_POST })
    }),
    read("likes of a user", |data, number, to| {
        append(to, &Request::NewestOfUser { user: data.random_like(Series::Reads, number).user })
    }),
    read("top 10", |_, _, to| call(to, "GET", "/v1/top?limit=10")),
];

const TOP_OF_DAY: Read = read("top 10 of the last day", |_, _, to| append(to, &Request::TopOfDay));

/// The rows that the baseline has too.
const TRENDING: [Read; 3] = [
    TOP_OF_DAY,
    read("top 10 of a random period of 12 to 36 hours", |_, number, to| {
        let period = DAY / 2 + Random::new(number.into()).below(DAY);
        call(to, "GET", &format!("/v1/top?since={period}s&limit=10"))
    }),
    Read { name: "top 10 of the last day, each after a like", follows_like: true, ..TOP_OF_DAY },
];

pub(super) fn measure_reads(node: &Node, data: Data, scale: Scale, table: &mut Table) {
    measure_rows(node, "", READS.iter().chain(&TRENDING), data, scale, table);
}

pub(super) fn measure_baseline(node: &Node, data: Data, scale: Scale, table: &mut Table) {
    measure_rows(node, "baseline, ", TRENDING.iter(), data, scale, table);
}

fn measure_rows<'a>(
    node: &Node,
    prefix: &str,
    reads: impl Iterator<Item = &'a Read>,
    data: Data,
    scale: Scale,
    table: &mut Table,
) {
    CpuClock::of(node.process()).settle(SETTLING_MAX);
    for read in reads {
        let name = format!("{prefix}{}: first / p50 / p99 (server CPU)", read.name);
        table.attempt(&name, |table| table.add(&name, latency(node, read, data, scale)));
    }
}

/// The latency for one client, and the node's CPU time for each request after the first, which may have to build an index.
fn latency(node: &Node, read: &Read, data: Data, scale: Scale) -> String {
    let mut connection = Connection::with_timeout(node.http(), PHASE_TIMEOUT);
    let mut send = |number: u32| {
        if read.follows_like {
            let like = data.random_like(Series::BeforeReads, number);
            connection.send(|to| append(to, &Request::Like(like)));
        }
        let mut request = Vec::new();
        (read.ask)(data, number, &mut request);
        let started = Instant::now();
        connection.exchange(&request).expect("the request succeeds");
        started.elapsed()
    };
    let first = send(0);
    let mut clock = CpuClock::of(node.process());
    let (cpu_before, started) = (clock.read(), Instant::now());
    let mut times = Vec::new();
    while times.len() < REQUESTS_MIN
        || (times.len() < REQUESTS_MAX && started.elapsed() < 2 * scale.time)
    {
        times.push(send(1 + times.len() as u32));
    }
    let cpu = (clock.read() - cpu_before) / times.len() as u32;
    times.sort_unstable();
    let latencies = [first, quantile(&times, 0.5), quantile(&times, 0.99)];
    format!("{} ({})", latencies.map(milliseconds).join(" / "), milliseconds(cpu))
}

pub(super) fn measure_rates(node: &Node, data: Data, scale: Scale, table: &mut Table) {
    for (name, is_like) in [("counts", false), ("likes", true)] {
        let runs = (0..scale.runs.min(RATE_RUNS_MAX) as u32).map(|run| {
            let ask = move |number: u64, to: &mut Vec<u8>| {
                let like = data.random_like(Series::Rates, run << 24 | number as u32);
                let count = Request::Count { post: like.post };
                append(to, &if is_like { Request::Like(like) } else { count })
            };
            Pool::open(node.http(), CONNECTIONS).measure(scale.time, ask).measured
        });
        let run = median_by(runs.collect(), Measured::rate);
        let figure = format!("{} ({})", grouped(run.rate()), milliseconds(run.quantile(0.99)));
        table.add(&format!("{name} a second (p99), {CONNECTIONS} clients"), figure);
    }
}

fn append(to: &mut Vec<u8>, request: &Request) -> usize {
    http::append(to, Ids::Short, request)
}
