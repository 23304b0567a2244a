//! Three voters, each in a region of its own.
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

use crate::cluster;
use crate::node::Node;
use crate::service::{Durability, Service};

pub(crate) const REGIONS: [&str; 3] = ["America", "Europe", "Asia"];

/// The round trips between the regions, in milliseconds.
pub(crate) const ROUND_TRIPS: [[u64; 3]; 3] = [[0, 80, 160], [80, 0, 280], [160, 280, 0]];

/// The process id of the node of each region, or 0 until the node has started. The nodes start in the order of the regions.
type Processes = [AtomicU32; 3];

/// The voters, in the order of [`REGIONS`].
pub(crate) struct Distant {
    pub(crate) nodes: Vec<Node>,
    /// How long each node took to copy the likes of the first one.
    pub(crate) joins: Vec<Option<Duration>>,
}

impl Distant {
    /// Starts the first node, calls `fill` with it, and lets the others join.
    pub(crate) fn start(binary: &Path, folder: &Path, fill: impl FnOnce(&Node)) -> Self {
        let setup = |name| Setup { binary: binary.to_owned(), ..Setup::new(name, folder) };
        let processes = Arc::new(Processes::default());
        let (first, seed) = start_node(0, setup(REGIONS[0]).sole_voter(), &processes);
        fill(&first);
        first.wait_until_idle();
        let (mut nodes, mut joins) = (vec![first], vec![None]);
        for (region, name) in REGIONS.iter().enumerate().skip(1) {
            let setup = setup(name).voters(REGIONS[0]).join(&seed.to_string());
            let began = Instant::now();
            nodes.push(start_node(region, setup, &processes).0);
            joins.push(Some(began.elapsed()));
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
        cluster::clock(&nodes).wait_until_idle();
        Self { nodes, joins }
    }
}

/// Starts a node behind a relay, and waits until the node is ready. Also returns the address of the relay.
fn start_node(region: usize, mut setup: Setup, processes: &Arc<Processes>) -> (Node, SocketAddr) {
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
