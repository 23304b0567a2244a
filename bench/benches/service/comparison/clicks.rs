//! Do feeds hold up clicks? One core sends feeds, and the other sends clicks on the same posts. The node has both cores,
//! so a click can meet the locks of a feed. The tested binary and the [baseline](crate::baseline) take turns.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use likewise_harness::node::Setup;

use super::workloads::{self, CONNECTIONS, Data, IDS};
use crate::cores::Cores;
use crate::figures::{grouped, median_by, milliseconds, print_head, print_row, quantile};
use crate::likes::Random;
use crate::load::Pool;
use crate::node::Node;
use crate::open_loop::{Call, OpenLoop};
use crate::service::Durability;
use crate::{Scale, baseline, http};

/// Clicks a second.
const RATE: u32 = 2_000;

const CLICK_CONNECTIONS: usize = 32;

/// A p99 varies more than a rate, so this part has several short turns for each of the usual runs.
const TURNS_PER_RUN: usize = 5;

/// What one node did in one turn.
#[derive(Clone, Copy)]
struct Turn {
    p99_of_clicks: Duration,
    feeds_per_second: f64,
}

pub(crate) fn run(folder: &Path, scale: Scale) {
    let data = Data::new(scale.likes);
    let likes = Arc::new(data.likes());
    let (name, binaries) = baseline::binaries();
    // The nodes start before the cores are divided, so they have all cores. A sync would hide the wait for a lock.
    let nodes = [0, 1].map(|which| {
        let setup = Setup::single(&folder.join(which.to_string()));
        let node =
            Node::start(Setup { binary: binaries[which].clone(), ..setup }, Durability::Never);
        super::load(node.http(), &likes);
        node.wait_until_idle();
        node
    });
    let cores = Cores::divide();
    print_head(
        &format!("The p99 of {} clicks a second (and the feeds a second)", grouped(RATE)),
        &["clients of feeds", name, "this binary", "median of the ratios"],
    );
    let mut seeds = Random::new(0);
    // One client shows the wait for locks. Many clients also show the wait for a thread.
    for clients in [1, CONNECTIONS] {
        let turns = Vec::from_iter((0..TURNS_PER_RUN * scale.runs).map(|turn| {
            let seed = seeds.next();
            let measure = |node| measure(node, &cores, data, clients, scale.time / 2, seed);
            if turn % 2 == 0 {
                return nodes.each_ref().map(measure);
            }
            let tested = measure(&nodes[1]);
            [measure(&nodes[0]), tested]
        }));
        let cell = |which: usize| {
            let turn = median_by(turns.clone(), |it| it[which].p99_of_clicks.as_secs_f64())[which];
            format!("{} ({})", milliseconds(turn.p99_of_clicks), grouped(turn.feeds_per_second))
        };
        let ratio = |[baseline, tested]: &[Turn; 2]| {
            tested.p99_of_clicks.div_duration_f64(baseline.p99_of_clicks)
        };
        let ratio = ratio(&median_by(turns.clone(), ratio));
        print_row(&clients.to_string(), &[cell(0), cell(1), format!("{ratio:.2}")]);
    }
}

fn measure(
    node: &Node,
    cores: &Cores,
    data: Data,
    clients: usize,
    time: Duration,
    seed: u64,
) -> Turn {
    let next_seed = AtomicU64::new(!seed);
    let next_call = &|protocol| {
        let mut random = Random::new(next_seed.fetch_add(1, Ordering::Relaxed));
        Call::new(protocol, IDS, &workloads::like(data, &mut random))
    };
    let endpoints = &[node.http()];
    let clicks = OpenLoop { endpoints, connections: CLICK_CONNECTIONS, rate: RATE, next_call };
    let pool = Pool::open(node.http(), clients);
    let feed = move |number: u64, to: &mut Vec<u8>| {
        http::append(to, IDS, &workloads::feed(data, &mut Random::new(seed ^ number)))
    };
    let mut feeds_per_second = 0.0;
    let outcome = clicks.during(|| {
        // The clicks have the core of the load, so the feeds take the other one.
        feeds_per_second = cores.start_server(|| pool.measure(time, feed)).measured.rate();
    });
    assert_eq!(outcome.failed_clicks, 0, "all clicks succeed");
    Turn { p99_of_clicks: quantile(&outcome.clicks, 0.99), feeds_per_second }
}
