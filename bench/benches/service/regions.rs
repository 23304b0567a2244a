//! [Three distant voters](crate::distant): the time of a click, and of a join.

use std::path::Path;
use std::sync::atomic::{AtomicU32, Ordering};

use likewise_harness::binary;

use crate::distant::{Distant, REGIONS, ROUND_TRIPS};
use crate::figures::{grouped, median, milliseconds, print_head, print_row, quantile};
use crate::ids::Ids;
use crate::likes::{END, Like, Random};
use crate::node::Node;
use crate::open_loop::{Call, OpenLoop, Outcome};
use crate::protocol::Request;
use crate::{Scale, restore};

/// Clicks a second at one node. A calm click is answered before the next one arrives.
const CALM_RATE: u32 = 4;
const BUSY_RATE: u32 = 250;

pub(crate) fn run(folder: &Path, scale: Scale) {
    let like = move |number: u32| {
        let mut random = Random::new(number.into());
        Like { post: random.zipf(scale.likes), user: random.below(scale.likes / 4), at: *END }
    };
    let fill = |first: &Node| restore::write_all(first.http(), 0..scale.likes, like);
    let Distant { nodes, joins } = Distant::start(&binary::path(), folder, fill);

    let busy_column = format!("p50 at {BUSY_RATE} a second");
    print_head(
        &format!(
            "Clicks in three regions with a voter each, and joins with {} likes",
            grouped(scale.likes)
        ),
        &[
            "node",
            "round trips",
            "p50, calm",
            &busy_column,
            "p99",
            "failed clicks",
            "join from America",
        ],
    );
    let next_number = AtomicU32::new(scale.likes);
    for (region, join) in joins.into_iter().enumerate() {
        let round_trips = ROUND_TRIPS[region].iter().filter(|&&time| time > 0);
        let round_trips = Vec::from_iter(round_trips.map(|time| format!("{time} ms")));
        let mut cells = vec![round_trips.join(", ")];
        let next_like = || like(next_number.fetch_add(1, Ordering::Relaxed));
        cells.extend(measure_clicks(&nodes[region], scale, next_like));
        cells.push(join.map(|time| format!("{:.1} s", time.as_secs_f64())).unwrap_or_default());
        print_row(REGIONS[region], &cells);
    }
}

/// The cells about the clicks at one node.
fn measure_clicks(node: &Node, scale: Scale, next_like: impl Fn() -> Like + Sync) -> [String; 4] {
    let next_call = &|protocol| Call::new(protocol, Ids::Short, &Request::Like(next_like()));
    let [calm, busy] = [CALM_RATE, BUSY_RATE].map(|rate| {
        // No click waits for a connection while answers take less than half a second.
        let connections = rate as usize / 2;
        let load = OpenLoop { endpoints: &[node.http()], connections, rate, next_call };
        let run = |_| load.during(|| std::thread::sleep(2 * scale.time));
        Vec::from_iter((0..scale.long_runs).map(run))
    });
    let failed: u32 = calm.iter().chain(&busy).map(|run| run.failed_clicks).sum();
    let latency = |runs: &[Outcome], share| {
        milliseconds(median(runs.iter().map(|run| quantile(&run.clicks, share)).collect()))
    };
    [latency(&calm, 0.5), latency(&busy, 0.5), latency(&busy, 0.99), grouped(failed)]
}
