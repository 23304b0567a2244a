//! What a move costs: the latency of likes during it, and the bytes on the links.
//!
//! The limit for likes during a move is a p99 of 10 ms.

use std::path::Path;
use std::time::Instant;

use likewise_harness::growing::Growing;
use likewise_harness::node::{Node, ONE_COPY, Setup};
use likewise_harness::wait::{check, wait_until};

use crate::Scale;
use crate::figures::{grouped, milliseconds, print_head, print_row, quantile};
use crate::ids::Ids;
use crate::likes::{Like, Random, arrival};
use crate::load::write_all;
use crate::node::{http_endpoint, sent_bytes};
use crate::service::START_TIMEOUT;

use crate::steady::{self, RATE};

/// Likes per post, and the average of a user.
const LIKES_PER_POST: u32 = 10;
const LIKES_PER_USER: u32 = 20;

/// The voters of each shard.
const COPIES: usize = 2;

/// How long latency is measured before a move, as a multiple of the time of all runs of a measurement.
const TIME_BEFORE: u32 = 6;

/// The name of a row, its command, and the `n` of the share 1/n that must move.
const MOVES: [(&str, [&str; 2], u32); 3] =
    [("1 to 2", ["open", "b"], 2), ("2 to 3", ["open", "c"], 3), ("3 to 2", ["close", "b"], 3)];

/// The copies of which the least is taken. Some send slots twice.
const FILLS: u32 = 3;

const QUIET: [&str; 2] = ["--log", "warn"];

pub(crate) fn run(folder: &Path, scale: Scale) {
    let data = Data { likes: scale.likes * 10 };
    let least = [2, 3].map(|share| COPIES as f64 * bytes_to_fill(folder, data, share));
    let mut cluster = Growing::new(folder);
    cluster.timeout = START_TIMEOUT;
    cluster.add("0", COPIES, &QUIET);
    data.write(&cluster.nodes[0], 1);
    cluster.wait_until_equal();
    let endpoints = Vec::from_iter(cluster.running().map(http_endpoint));
    let (likes, rate) = (grouped(data.likes), grouped(RATE));
    print_head(
        &format!("Moves among {likes} likes, at {rate} durable likes a second"),
        &["shards", "takes", "p99 before", "during", "ratio", "highest", "moved", "least", "ratio"],
    );
    for (number, (name, [change, shard], share)) in (0..).zip(MOVES) {
        if change == "open" {
            cluster.add(shard, COPIES, &QUIET);
        }
        let sent = || cluster.running().map(sent_bytes).sum::<f64>();
        let measure = |phase: u64, work: &dyn Fn()| {
            let (bytes, start) = (sent(), Instant::now());
            let like = |count| data.random_like((2 * number + phase) << 40 | count);
            let latencies = steady::during(&endpoints, &like, work);
            (latencies, sent() - bytes, start.elapsed().as_secs_f64())
        };
        // Snapshots that follow the load or the last move would flatter the ratio.
        steady::wait_until_idle(&cluster);
        let (before, usual, usual_seconds) =
            measure(0, &|| std::thread::sleep(TIME_BEFORE * scale.runs as u32 * scale.time));
        // The likes of the measurements move too.
        let growth = cluster.entries() as f64 / f64::from(data.likes);
        let (during, all, seconds) = measure(1, &|| _ = cluster.shard(&[change, shard, "--wait"]));
        let moved = all - usual / usual_seconds * seconds;
        let least = growth * least[share as usize - 2];
        let [before, p99] = [&before, &during].map(|times| quantile(times, 0.99));
        let cells = [
            format!("{seconds:.1} s"),
            milliseconds(before),
            milliseconds(p99),
            format!("{:.2}", p99.div_duration_f64(before)),
            milliseconds(during[during.len() - 1]),
            format!("{:.1} MB", moved / 1e6),
            format!("{:.1} MB", least / 1e6),
            format!("{:.2}", moved / least),
        ];
        print_row(name, &cells);
    }
}

/// The fewest bytes on the link with which an empty node copies a node that has exactly one of `share` posts, without any load.
fn bytes_to_fill(folder: &Path, data: Data, share: u32) -> f64 {
    // In memory, because nothing here is timed.
    let setup = |name: &str| Setup::new(name, folder).with(&QUIET).with(&["--in-memory", ONE_COPY]);
    let full = setup("full").start();
    full.wait_until_ready();
    data.write(&full, share);
    let fill = |number| {
        let before = sent_bytes(&full);
        let empty = setup(&format!("empty-{number}")).join(&full.address).start();
        wait_until("the empty node has all likes", START_TIMEOUT, || {
            check(empty.view()?.digest == full.view()?.digest, String::new)
        });
        sent_bytes(&full) - before + sent_bytes(&empty)
    };
    (0..FILLS).map(fill).fold(f64::INFINITY, f64::min)
}

/// The likes of the cluster, which arrive during a year.
#[derive(Clone, Copy)]
struct Data {
    likes: u32,
}

impl Data {
    /// Writes the likes of one in `share` posts.
    fn write(self, node: &Node, share: u32) {
        write_all(http_endpoint(node), Ids::Short, 0..self.likes / share, move |index| {
            let post = index / LIKES_PER_POST * share;
            let number = post * LIKES_PER_POST + index % LIKES_PER_POST;
            Like { post, at: arrival(number, self.likes), ..self.random_like(number.into()) }
        });
    }

    fn random_like(self, seed: u64) -> Like {
        let mut random = Random::new(seed);
        let user = random.below(self.likes / LIKES_PER_USER);
        Like { post: random.below(self.likes / LIKES_PER_POST), user, at: 0 }
    }
}
