//! The highest rate of likes that three nodes sustain: the replication lag stays below a second, and all nodes are
//! equal within a second after the load.

use std::path::Path;
use std::time::{Duration, Instant};

use super::Scale;
use crate::cluster;
use crate::node::Node;
use crate::paced::Load;

/// The highest replication lag of a node that keeps up.
const LAG_MAX: Duration = Duration::from_secs(1);

/// The lowest acceptable part of the target rate.
const MEASURED_RATE_MIN: f64 = 0.9;

/// Attempts per rate, because other processes may disturb one of them.
const ATTEMPTS: usize = 2;

/// The highest number of rates. Each is 25% higher than the previous one, so the last is 28 times the first.
const STEPS: usize = 16;

/// The time between two reads of the lag.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

pub(crate) fn run(folder: &Path, scale: Scale) {
    println!("### The highest rate into one of three nodes that all of them sustain\n");
    println!("| target, likes/s | measured | highest lag | equal after |");
    println!("|---:|---:|---:|---:|");
    let nodes = cluster::start(folder, 3, &[]);
    let (mut rate, mut first, mut highest) = (scale.first_rate, 0, 0.0);
    for _ in 0..STEPS {
        let mut keep_up = (0..ATTEMPTS).map(|_| attempt(&nodes, rate, &mut first, scale));
        let Some(measured) = keep_up.find_map(|measured| measured) else { break };
        highest = measured;
        rate += rate / 4;
    }
    println!("\nThree nodes sustain {highest:.0} likes per second.\n");
}

/// Returns the measured rate, or `None` if a node did not keep up.
fn attempt(nodes: &[Node], rate: u32, first: &mut u64, scale: Scale) -> Option<f64> {
    let mut connection = nodes[0].connection();
    let load = Load::start(&nodes[0], rate, *first);
    let started = Instant::now();
    let mut lag = Duration::ZERO;
    while started.elapsed() < scale.rate_time {
        let view = cluster::view(&mut connection);
        let lags = view.peers().map(|peer| Duration::from_secs_f64(peer.lag_ms / 1e3));
        lag = lags.fold(lag, Duration::max);
        std::thread::sleep(POLL_INTERVAL);
    }
    *first += load.acknowledged() + u64::from(rate);
    let measured = load.stop();
    let equal = cluster::wait_until_equal(nodes);
    let (lag_ms, equal_after) = (lag.as_millis(), equal.as_secs_f64());
    println!("| {rate} | {measured:.0} | {lag_ms} ms | {equal_after:.2} s |");
    // A lower rate means that the receiving node is the limit, and not replication.
    let keep_up = lag.max(equal) <= LAG_MAX && measured >= MEASURED_RATE_MIN * f64::from(rate);
    keep_up.then_some(measured)
}
