//! The servers of a row, each with its share of a core.

use std::net::SocketAddr;
use std::path::Path;

use likewise_harness::node::{ANY_PORT, Node, Setup};

use super::Row;
use super::clients::Kind;
use crate::cpu::CpuClock;
use crate::node::address;
use crate::service::{Durability, Service};
use crate::share::Share;
use crate::valkey::Valkey;

/// Parts of the log lines for three events: a peer is marked down, this node is marked down, and writes lack peers.
const ALARMS: [&str; 3] = ["member down", "marked this node as down", "writes are refused"];

#[derive(Clone, Copy)]
pub(super) enum Servers {
    OneNode,
    /// Three voters.
    ThreeNodes,
    /// This program, with a sync before each reply.
    Valkey(&'static str),
}

impl Servers {
    pub(super) const fn nodes(self) -> usize {
        match self {
            Self::OneNode => 1,
            Self::ThreeNodes => 3,
            Self::Valkey(_) => 0,
        }
    }
}

/// Running servers. Dropping the scene ends them.
#[derive(Default)]
pub(super) struct Scene {
    /// Where clients connect.
    pub(super) front: Vec<SocketAddr>,
    /// Where probes connect.
    pub(super) probed: Vec<SocketAddr>,
    /// The HTTP port of each node.
    pub(super) of_nodes: Vec<SocketAddr>,
    shares: Vec<Share>,
    nodes: Vec<Node>,
    valkey: Option<Valkey>,
}

impl Scene {
    pub(super) fn start(folder: &Path, row: &Row) -> Self {
        let mut scene = match row.servers {
            Servers::OneNode | Servers::ThreeNodes => Self::of_nodes(folder, row),
            Servers::Valkey(program) => {
                let valkey = Valkey::start(program, folder, Durability::Always);
                let front = vec![valkey.endpoint().address];
                Self { front, valkey: Some(valkey), ..Self::default() }
            }
        };
        let others = scene.valkey.iter().map(Service::process);
        for process in scene.nodes.iter().map(Node::process).chain(others) {
            CpuClock::of(process).wait_until_idle();
            scene.shares.push(Share::of(process, row.share, super::PERIOD));
        }
        scene
    }

    pub(super) fn lift_limits(&mut self) {
        self.shares.clear();
    }

    /// How many [`ALARMS`] the nodes have logged.
    pub(super) fn alarms(&self) -> usize {
        let is_alarm = |line: &str| ALARMS.iter().any(|alarm| line.contains(alarm));
        self.nodes.iter().map(|node| node.count_log(is_alarm)).sum()
    }

    fn of_nodes(folder: &Path, row: &Row) -> Self {
        let mut scene = Self::default();
        for number in 0..row.servers.nodes() {
            // A node that starts in a container with at most one core has one worker too.
            let mut setup = Setup::new(&format!("n{number}"), folder)
                .under(&["env", "TOKIO_WORKER_THREADS=1"])
                .with(&["--redis", ANY_PORT, "--monitoring", ANY_PORT]);
            setup.joins.extend(scene.nodes.first().map(|first| first.address.clone()));
            let node = match row.servers {
                Servers::OneNode => Setup { cluster: None, ..setup }.start(),
                _ => setup.voters("n0,n1,n2").start(),
            };
            let front = node.redis.as_ref().filter(|_| row.clients == Kind::Redis);
            scene.front.push(address(front.unwrap_or(&node.url)));
            let monitoring = node.monitoring.as_ref().expect("the node has that port");
            scene.probed.push(address(monitoring));
            scene.of_nodes.push(address(&node.url));
            scene.nodes.push(node);
        }
        scene.nodes.iter().for_each(Node::wait_until_ready);
        scene
    }
}
