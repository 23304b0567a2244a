//! The CPU time of all servers for one like, next to that of Valkey with the same promise.
//!
//! The clients and all servers share one core, and work in [lockstep]. So a server works as if it were saturated, however slow
//! the clients are. Wake-ups across cores are left out. They cost all servers alike, so ratios of rates on several cores
//! lie nearer to 1.

mod lockstep;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use likewise_harness::node::Setup;

use self::lockstep::Lockstep;
use crate::Scale;
use crate::cluster::Shape;
use crate::competitors::Competitors;
use crate::cores::on_one_core;
use crate::figures::{median_by, print_head, print_row};
use crate::likes::{Like, Random};
use crate::long_tail::{self, Data, IDS};
use crate::node::Node;
use crate::protocol::Protocol::{self, Http, RedisPort};
use crate::protocol::Request;
use crate::replicated::Replicated;
use crate::service::{Durability, Service};
use crate::valkey::{NO_REWRITES, Valkey};

/// Not 64: in lockstep, that many would keep a node from ever grouping writes, unlike any real load.
const CLIENTS: usize = 50;

/// Commands in a pipeline.
const PIPELINE: usize = 16;

/// Likes in a bulk request.
const BULK: usize = 1_000;

/// The likes of a round, if each request has one, and if each is a pipeline.
const ROUND_OF_SINGLES: usize = 40 * CLIENTS;
const ROUND_OF_PIPELINES: usize = 6 * CLIENTS * PIPELINE;

/// The time in which the servers that an answer did not wait for get their copies.
const COPY_TIME: Duration = Duration::from_millis(150);

/// The longest wait for the snapshots after a bulk load.
const SETTLE_TIME_MAX: Duration = Duration::from_secs(3);

/// The rows in which each like is synced: a name, the nodes, their port, and the likes in a request.
const SYNCED: [(&str, Shape, Protocol, usize); 5] = [
    ("three voters, pipelines of 16", Shape::THREE_VOTERS, RedisPort, PIPELINE),
    ("three voters, a like, Redis port", Shape::THREE_VOTERS, RedisPort, 1),
    ("three voters, a like, HTTP", Shape::THREE_VOTERS, Http, 1),
    ("six nodes, a like, Redis port", Shape::SIX_NODES, RedisPort, 1),
    ("one node, a like, Redis port", Shape::ONE_NODE, RedisPort, 1),
];

/// Likewise, and then Valkey.
type Pair<'a> = [&'a dyn Service; 2];

/// The microseconds of CPU time for a like in one round, at each of a [`Pair`].
type Round = [f64; 2];

pub(crate) fn run(folder: &Path, scale: Scale) {
    let Some((name, program)) = Competitors::find_valkey() else { return };
    let data = Data::new(scale.likes / 5);
    let (likes, rounds) = (data.likes(), 5 * scale.runs - 2);
    print_head(
        &format!("CPU time of all servers for a like: median of {rounds} rounds"),
        &["", "Likewise", &name, "Valkey ÷ Likewise"],
    );
    on_one_core(|| {
        let fourth = Arc::new(Vec::from_iter(likes.chunks(BULK).step_by(4).flatten().copied()));
        for (number, (name, shape, protocol, batch)) in SYNCED.into_iter().enumerate() {
            let folder = folder.join(number.to_string());
            let ours = Replicated::nodes(&folder, shape, protocol);
            let theirs = Replicated::valkey(program, &folder, shape);
            let pair: Pair<'_> = [&ours, &theirs];
            pair.iter().for_each(|it| long_tail::load(it.endpoint(), IDS, &fourth));
            let request = |random: &mut Random| match batch {
                1 => Request::Like(data.like(random)),
                _ => Request::Pipeline((0..batch).map(|_| data.like(random)).collect()),
            };
            print(name, measure(pair, rounds, batch, COPY_TIME, request));
        }
        measure_unsynced(folder, program, scale, &likes, rounds);
    });
}

/// The two rows in which a single server does not wait for its disk.
fn measure_unsynced(folder: &Path, program: &str, scale: Scale, likes: &[Like], rounds: usize) {
    let node = Node::start(Setup::single(&folder.join("unsynced")), Durability::Never);
    let valkey = Valkey::start_with(program, folder, Durability::Never, &NO_REWRITES);
    let pair: Pair<'_> = [&node, &valkey];
    let mut clients = pair.map(|service| Lockstep::connect(service, 1, Duration::ZERO));
    let load = |part: &[Like]| {
        let request = [Request::Bulk(part.to_vec())];
        clients.each_mut().map(|it| it.microseconds(&request) / part.len() as f64)
    };
    print("loading in bulk, HTTP", likes.chunks(BULK).map(load).collect());

    let (node, data) = (node.over_redis_port(), Data::new(scale.likes));
    let request = |random: &mut Random| Request::SetAdd(data.members(random, PIPELINE));
    let rounds = measure([&node, &valkey], rounds, PIPELINE, Duration::ZERO, request);
    print("`SADD`, 16 at once", rounds);
}

/// Sends both services the same requests, each with `batch` likes.
fn measure(
    pair: Pair<'_>,
    rounds: usize,
    batch: usize,
    copy_time: Duration,
    request: impl Fn(&mut Random) -> Request,
) -> Vec<Round> {
    pair.iter().for_each(|service| service.clock().settle(SETTLE_TIME_MAX));
    let mut clients = pair.map(|service| Lockstep::connect(service, CLIENTS, copy_time));
    let likes = if batch == 1 { ROUND_OF_SINGLES } else { ROUND_OF_PIPELINES };
    // The stored likes come from another seed. A repeated like would change nothing, and need no sync.
    let mut random = Random::new(2);
    let round = |number: usize| {
        let requests = Vec::from_iter((0..likes / batch).map(|_| request(&mut random)));
        let mut round = [0.0; 2];
        for which in [number % 2, 1 - number % 2] {
            round[which] = clients[which].microseconds(&requests) / likes as f64;
        }
        round
    };
    let mut all = Vec::from_iter((0..=rounds).map(round));
    // The first round only fills the caches.
    all.remove(0);
    all
}

fn print(name: &str, rounds: Vec<Round>) {
    let median = |of: fn(&Round) -> f64| of(&median_by(rounds.clone(), of));
    let cells = [
        format!("{:.1} µs", median(|&[ours, _]| ours)),
        format!("{:.1} µs", median(|&[_, theirs]| theirs)),
        format!("{:.2}", median(|[ours, theirs]| theirs / ours)),
    ];
    print_row(name, &cells);
}
