//! The CPU time, traffic and memory of an idle cluster.

use std::path::Path;
use std::time::{Duration, Instant};

use super::Scale;
use crate::cluster;
use crate::node::Node;
use crate::service::Service;

const NODES: usize = 5;

/// The time after the start in which nodes still exchange state.
const SETTLING: Duration = Duration::from_secs(5);

pub(crate) fn run(folder: &Path, scale: Scale) {
    println!("### Five idle nodes, average per node, {} s\n", scale.idle_time.as_secs());
    println!("| CPU | gossip bytes/s | link bytes/s | memory |\n|---:|---:|---:|---:|");
    let nodes = cluster::start(folder, NODES, &[]);
    std::thread::sleep(SETTLING.min(scale.idle_time));
    let sum = |of: fn(&Node) -> f64| nodes.iter().map(of).sum::<f64>();
    let metrics: [fn(&Node) -> f64; 3] = [
        |node| node.process().cpu_seconds(),
        |node| node.metric("likewise_gossip_bytes_total", "direction=\"sent\""),
        |node| node.metric("likewise_link_bytes_total", "direction=\"sent\""),
    ];
    let before = metrics.map(sum);
    let started = Instant::now();
    std::thread::sleep(scale.idle_time);
    let after = metrics.map(sum);
    let node_seconds = started.elapsed().as_secs_f64() * NODES as f64;
    let [cpu, gossip, links] = std::array::from_fn(|at| (after[at] - before[at]) / node_seconds);
    let memory = sum(|node| node.process().resident_bytes() as f64) / NODES as f64;
    println!("| {:.2}% | {gossip:.0} | {links:.0} | {:.1} MB |\n", cpu * 100.0, memory / 1e6);
}
