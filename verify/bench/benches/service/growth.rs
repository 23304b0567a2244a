//! Memory, restarts and latencies of a node with very many likes.

use std::path::Path;
use std::time::{Duration, Instant};

use likewise_cli::load::Measured;
use likewise_harness::node::Setup;

use crate::Scale;
use crate::cores::Cores;
use crate::figures::{grouped, median, median_by, milliseconds, print_head, print_row};
use crate::http::call;
use crate::ids::Ids;
use crate::likes::{END, Like, Random, arrival};
use crate::load::{Connection, Pool, write_all};
use crate::node::Node;
use crate::protocol::{Protocol, Request};
use crate::service::{Durability, Service};

/// Likes per post, or a few less if a user is chosen twice.
const LIKES_PER_POST: u32 = 10;

/// The average number of posts that a user likes.
const POSTS_PER_USER: u32 = 20;

/// The post with a hundredth of all likes.
const POPULAR_POST: u32 = 0;

/// The number of clients for the rates.
const CONNECTIONS: usize = 64;

/// The number of starts after a stop. The table shows the median.
const STARTS: usize = 3;

/// Appends a request about a random post and user, so that requests don't benefit from the CPU cache.
type Ask = fn(Like, &mut Vec<u8>) -> usize;

const QUERIES: [(&str, Ask); 4] = [
    ("newest 50 likes of the most liked post", |_, to| {
        append(to, &Request::NewestOfPost { post: POPULAR_POST })
    }),
    ("likes of a user", |like, to| append(to, &Request::NewestOfUser { user: like.user })),
    ("top 10", |_, to| call(to, "GET", "/v1/top?limit=10")),
    ("top 10 of the last day", |_, to| append(to, &Request::TopOfDay)),
];

const RATES: [(&str, Ask); 2] = [
    ("counts", |like, to| append(to, &Request::Count { post: like.post })),
    ("likes", |like, to| append(to, &Request::Like(like))),
];

/// The name of a row, and its figure.
type Figure = (String, String);

pub(crate) fn run(folder: &Path, scale: Scale) {
    let cores = Cores::divide();
    let data = Data { likes: scale.growth_likes };
    let setup = Setup::single(&folder.join("measured"));
    let mut node = cores.start_server(|| Node::start(setup, Durability::Never));
    let mut figures = vec![fill_and_stop(&mut node, data)];
    figures.extend(restarts(&mut node, data, &cores));
    figures.extend(QUERIES.map(|(name, ask)| latency(&node, data, scale, name, ask)));
    figures.extend(RATES.map(|(name, ask)| rate(&node, data, scale, name, ask)));
    let [likes, posts, users] = [data.likes, data.posts(), data.users()].map(grouped);
    let title = format!("{likes} likes of {posts} posts by {users} users: {cores}");
    print_head(&title, &["", "Likewise"]);
    for (name, figure) in figures {
        print_row(&name, &[figure]);
    }
}

fn fill_and_stop(node: &mut Node, data: Data) -> Figure {
    let empty = node.memory_bytes();
    write_all(node.http(), Ids::Short, 0..data.likes, move |number| data.like(number));
    node.wait_until_idle();
    let bytes = (node.memory_bytes() - empty) / f64::from(data.likes);
    node.stop();
    ("bytes of memory a like".to_owned(), format!("{bytes:.1}"))
}

/// Times the starts of a stopped node, and leaves it running.
fn restarts(node: &mut Node, data: Data, cores: &Cores) -> [Figure; 2] {
    let restart = |node: &mut Node| {
        node.child.kill();
        let started = Instant::now();
        cores.start_server(|| node.child.restart());
        node.child.wait_until_ready();
        started.elapsed()
    };
    // Nothing is written between these starts, so each finds the folder as the stop left it.
    let after_stop = median((0..STARTS).map(|_| restart(node)).collect());
    // A fixed number of likes after the snapshot, so that all binaries repeat the same journal.
    let more = data.likes / 100;
    write_all(node.http(), Ids::Short, 0..more, move |number| data.random_like(!u64::from(number)));
    let after_kill = restart(node);
    node.wait_until_idle();
    let seconds = |time: Duration| format!("{:.2} s", time.as_secs_f64());
    [
        ("start after a stop".to_owned(), seconds(after_stop)),
        (format!("start after {} more likes and `kill -9`", grouped(more)), seconds(after_kill)),
    ]
}

/// The latency for one client. The first request may have to build an index.
fn latency(node: &Node, data: Data, scale: Scale, name: &str, ask: Ask) -> Figure {
    let mut connection = Connection::open(node.http());
    let started = Instant::now();
    connection.send(|to| ask(data.random_like(0), to));
    let first = started.elapsed();
    let run = Pool::open(node.http(), 1)
        .measure(2 * scale.time, move |number, to| ask(data.random_like(number), to));
    let times = [first, run.measured.quantile(0.5), run.measured.quantile(0.99)];
    (format!("{name}: first request / p50 / p99"), times.map(milliseconds).join(" / "))
}

fn rate(node: &Node, data: Data, scale: Scale, name: &str, ask: Ask) -> Figure {
    let runs = (1..=scale.runs as u64).map(|run| {
        let ask = move |number, to: &mut Vec<u8>| ask(data.random_like(run << 40 | number), to);
        Pool::open(node.http(), CONNECTIONS).measure(scale.time, ask).measured
    });
    let run = median_by(runs.collect(), Measured::rate);
    let figure = format!("{} ({})", grouped(run.rate()), milliseconds(run.quantile(0.99)));
    (format!("{name} a second (p99), {CONNECTIONS} clients"), figure)
}

fn append(to: &mut Vec<u8>, request: &Request) -> usize {
    Protocol::Http.append(to, Ids::Short, request)
}

/// The likes of the node, which arrive during a year.
#[derive(Clone, Copy)]
struct Data {
    likes: u32,
}

impl Data {
    const fn posts(self) -> u32 {
        self.likes / LIKES_PER_POST
    }

    const fn users(self) -> u32 {
        self.likes / POSTS_PER_USER
    }

    fn like(self, number: u32) -> Like {
        let at = arrival(number, self.likes);
        if number.is_multiple_of(100) {
            return Like { post: POPULAR_POST, user: number / 100, at };
        }
        let user = Random::new(number.into()).below(self.users());
        Like { post: 1 + number / LIKES_PER_POST, user, at }
    }

    fn random_like(self, seed: u64) -> Like {
        let mut random = Random::new(seed);
        Like { post: random.below(self.posts()), user: random.below(self.users()), at: *END }
    }
}
