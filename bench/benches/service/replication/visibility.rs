//! The time from the acknowledgement of a like on one node until all others return it.
//!
//! One of three nodes is under load, and also receives single likes as samples. After each acknowledgement, two threads
//! poll the other nodes every 0.3 ms. So a measured time is up to 0.3 ms too long, and more if a request waits for a
//! core.

use std::path::Path;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::{Duration, Instant};

use likewise_harness::wait::TIMEOUT;

use super::Scale;
use crate::cluster;
use crate::figures::{milliseconds, quantile};
use crate::http::call;
use crate::load::Connection;
use crate::node::Node;
use crate::paced::Load;

/// The pause between two requests, which limits the load by polling.
const PAUSE: Duration = Duration::from_micros(200);

/// The time from the start of a load to the first sample.
const WARM_UP: Duration = Duration::from_millis(500);

/// A thread that polls one node until likes are visible.
struct Poller {
    likes: Sender<String>,
    visible: Receiver<Instant>,
}

impl Poller {
    fn start(mut connection: Connection) -> Self {
        let (likes, paths) = channel::<String>();
        let (results, visible) = channel();
        std::thread::spawn(move || {
            for path in paths {
                let started = Instant::now();
                while !connection.get(&path).contains("\"liked\":true") {
                    assert!(started.elapsed() < TIMEOUT, "{path} is not visible");
                    std::thread::sleep(PAUSE);
                }
                // The receiver is closed when the measurement is over.
                let _ = results.send(Instant::now());
            }
        });
        Self { likes, visible }
    }
}

pub(crate) fn run(folder: &Path, scale: Scale) {
    println!(
        "### Time from the acknowledgement on one node to visibility on both others; every like is durable\n"
    );
    println!(
        "| target, likes/s | measured | samples | acknowledged after, p50 | p99 | then visible after, p50 | p99 | maximum |"
    );
    println!("|---:|---:|---:|---:|---:|---:|---:|---:|");
    let nodes = cluster::start(folder, 3, &[]);
    let mut first = 0;
    for &rate in scale.rates {
        let load = Load::start(&nodes[0], rate, first);
        std::thread::sleep(WARM_UP);
        let (acknowledged, visible) = sample(&nodes, rate, scale.samples);
        first += load.acknowledged() + u64::from(rate);
        let measured = load.stop();
        println!(
            "| {rate} | {measured:.0} | {} | {} | {} | {} | {} | {} |",
            visible.len(),
            milliseconds(quantile(&acknowledged, 0.5)),
            milliseconds(quantile(&acknowledged, 0.99)),
            milliseconds(quantile(&visible, 0.5)),
            milliseconds(quantile(&visible, 0.99)),
            milliseconds(quantile(&visible, 1.0)),
        );
        cluster::wait_until_equal(&nodes);
    }
    println!();
}

/// Returns the times until likes were acknowledged, and from then on until they were visible, both sorted.
fn sample(nodes: &[Node], rate: u32, samples: usize) -> (Vec<Duration>, Vec<Duration>) {
    let pollers: Vec<Poller> =
        nodes[1..].iter().map(|node| Poller::start(node.connection())).collect();
    let mut connection = nodes[0].connection();
    let (mut acknowledged, mut visible) = (Vec::new(), Vec::new());
    for sample in 0..samples {
        let path = format!("/v1/posts/sample-{rate}-{sample}/likes/visitor");
        let started = Instant::now();
        connection.send(|to| call(to, "PUT", &path));
        let responded = Instant::now();
        for poller in &pollers {
            poller.likes.send(path.clone()).expect("the poller runs");
        }
        let times = pollers.iter().map(|poller| poller.visible.recv().expect("the poller runs"));
        let last = times.max().expect("there are two other nodes");
        acknowledged.push(responded - started);
        visible.push(last.saturating_duration_since(responded));
        // Varies the phase relative to the ticks of the nodes and the load.
        std::thread::sleep(Duration::from_micros(sample as u64 * 7_919 % 15_000));
    }
    acknowledged.sort_unstable();
    visible.sort_unstable();
    (acknowledged, visible)
}
