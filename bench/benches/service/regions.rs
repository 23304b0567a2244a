//! Three voters, each in a region of its own: the time of a click, and of a join.
//!
//! [Relays](Relay) delay the links. They lose nothing and have no limit of bandwidth, so a real join can take longer.

use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use likewise_harness::node::Setup;
use likewise_harness::process::free_address;
use likewise_harness::relay::Relay;
use likewise_harness::site::set_flag;

use crate::figures::{grouped, median, milliseconds, print_head, print_row, quantile};
use crate::ids::Ids;
use crate::likes::{END, Like, Random};
use crate::node::Node;
use crate::open_loop::{Call, OpenLoop, Outcome};
use crate::protocol::Request;
use crate::service::{Durability, Service};
use crate::{Scale, cluster, restore};

const REGIONS: [&str; 3] = ["America", "Europe", "Asia"];

/// The round trips between the regions, in milliseconds.
const ROUND_TRIPS: [[u64; 3]; 3] = [[0, 80, 160], [80, 0, 280], [160, 280, 0]];

/// Clicks a second at one node. A calm click is answered before the next one arrives.
const CALM_RATE: u32 = 4;
const BUSY_RATE: u32 = 250;

/// The process id of the node of each region, or 0 until the node has started. The nodes start in the order of the regions.
type Processes = [AtomicU32; 3];

pub(crate) fn run(folder: &Path, scale: Scale) {
    let like = move |number: u32| {
        let mut random = Random::new(number.into());
        Like { post: random.zipf(scale.likes), user: random.below(scale.likes / 4), at: *END }
    };
    let processes = Arc::new(Processes::default());
    let (first, seed) = start(0, Setup::new(REGIONS[0], folder).sole_voter(), &processes);
    restore::write_all(first.http(), 0..scale.likes, like);
    first.wait_until_idle();
    let mut nodes = vec![first];
    let mut joins = vec![String::new()];
    for (region, name) in REGIONS.iter().enumerate().skip(1) {
        let setup = Setup::new(name, folder).voters(REGIONS[0]).join(&seed.to_string());
        let began = Instant::now();
        nodes.push(start(region, setup, &processes).0);
        joins.push(format!("{:.1} s", began.elapsed().as_secs_f64()));
    }
    // The first node was filled alone, so it was the only voter until now.
    for (node, process) in nodes.iter_mut().zip(processes.iter()) {
        node.stop();
        process.store(0, Ordering::Relaxed);
        set_flag(&mut node.child, "--voters", Some(&REGIONS.join(",")));
        node.child.restart();
        process.store(node.process().id(), Ordering::Relaxed);
    }
    cluster::wait_until_connected(&nodes);
    nodes.iter().for_each(Node::wait_until_idle);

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
        cells.push(join);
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

/// Starts a node behind a relay, and waits until the node is ready. Also returns the address of the relay.
fn start(region: usize, mut setup: Setup, processes: &Arc<Processes>) -> (Node, SocketAddr) {
    let back = free_address();
    let callers = Arc::clone(processes);
    let relay = Relay::delaying(back, move |stream| {
        let caller = region_of_caller(stream, &callers)?;
        Some(Duration::from_millis(ROUND_TRIPS[caller][region]) / 2)
    });
    let front = relay.address;
    setup.cluster = Some(back.to_string());
    let mut node =
        Node::start(setup.with(&["--advertise", &front.to_string()]), Durability::Always);
    // A restart listens on this address.
    node.child.address = back.to_string();
    processes[region].store(node.process().id(), Ordering::Relaxed);
    node.child.wait_until_ready();
    (node, front)
}

/// The region of the node that has opened a connection, or `None` if the node has closed it again. All nodes have the same IP
/// address, so this function looks for the process that owns the other end.
fn region_of_caller(stream: &TcpStream, processes: &Processes) -> Option<usize> {
    let socket = other_end(stream)?;
    let ids = processes.each_ref().map(|id| id.load(Ordering::Relaxed));
    let owns_socket = |id: &u32| {
        let Ok(files) = std::fs::read_dir(format!("/proc/{id}/fd")) else { return false };
        files.flatten().any(|file| file.path().read_link().is_ok_and(|target| target == socket))
    };
    let starting = ids.iter().position(|&id| id == 0);
    ids.iter().position(owns_socket).or(starting)
}

/// The name that the other end of a connection has among the open files of its process.
fn other_end(stream: &TcpStream) -> Option<PathBuf> {
    let from = format!(":{:04X}", stream.peer_addr().ok()?.port());
    let to = format!(":{:04X}", stream.local_addr().ok()?.port());
    let sockets = std::fs::read_to_string("/proc/net/tcp").expect("Linux lists its sockets");
    sockets.lines().find_map(|line| {
        let fields = Vec::from_iter(line.split_whitespace());
        let [_, local, remote, _, _, _, _, _, _, inode, ..] = fields[..] else { return None };
        (local.ends_with(&from) && remote.ends_with(&to))
            .then(|| format!("socket:[{inode}]").into())
    })
}
