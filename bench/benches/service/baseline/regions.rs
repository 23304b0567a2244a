//! The p99 of clicks at [three distant voters](crate::distant). Each region has its own rows, because the clicks of the
//! farthest one would hide the others.

use std::path::Path;
use std::thread;
use std::time::Duration;

use super::turns::Turns;
use super::{Binaries, new_like};
use crate::Scale;
use crate::distant::{Distant, REGIONS};
use crate::figures::quantile;
use crate::ids::Ids;
use crate::node::Node;
use crate::open_loop::{Call, OpenLoop};

/// Clicks a second at one node, while the others get none. Each click is answered before the next one arrives.
const CALM_RATE: u32 = 4;

/// Clicks a second at each node, all at the same time.
const BUSY_RATE: u32 = 500;

pub(super) fn compare(binaries: &Binaries, folder: &Path, scale: Scale) {
    let clusters = [0, 1].map(|which| {
        let nodes = Distant::start(&binaries[which], &folder.join(which.to_string()), |_| {}).nodes;
        nodes.iter().for_each(|node| node.child.wait_until_voting());
        nodes
    });
    let names = |load| REGIONS.map(|region| format!("three regions, {load}, {region}"));
    let calm = Turns::take(&clusters, scale.runs, |nodes| {
        [0, 1, 2].map(|region| p99(&nodes[region], CALM_RATE, scale.time))
    });
    calm.print_times(names("calm"));
    let busy = Turns::take(&clusters, 3 * scale.runs, |nodes| {
        thread::scope(|scope| {
            let load =
                |region: usize| scope.spawn(move || p99(&nodes[region], BUSY_RATE, scale.time));
            [0, 1, 2].map(load).map(|thread| thread.join().expect("all clicks succeed"))
        })
    });
    busy.print_times(names("under load"));
}

/// The seconds within which 99 of 100 clicks are answered.
fn p99(node: &Node, rate: u32, time: Duration) -> f64 {
    let next_call = &|protocol| Call::new(protocol, Ids::Short, &new_like());
    // No click waits for a connection while answers take less than a quarter of a second.
    let connections = rate as usize / 4;
    let load = OpenLoop { endpoints: &[node.http()], connections, rate, next_call };
    let outcome = load.during(|| thread::sleep(time));
    assert_eq!(outcome.failed_clicks, 0, "all clicks succeed");
    quantile(&outcome.clicks, 0.99).as_secs_f64()
}
