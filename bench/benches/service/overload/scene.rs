//! The servers of a row, each with its share of a core.

use std::path::Path;

use likewise_harness::node::{ANY_PORT, Node, Setup};
use likewise_harness::process::{Process, free_address};

use super::Row;
use super::clients::{Kind, POOL};
use super::connection::{Certificate, Target};
use crate::cpu::CpuClock;
use crate::nginx::{self, FixedResponse};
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
    /// nginx with a fixed response.
    Nginx,
    /// This program, with a sync before each reply.
    Valkey(&'static str),
}

impl Servers {
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::OneNode => "1 node",
            Self::ThreeNodes => "3 nodes",
            Self::Nginx => "nginx",
            Self::Valkey(program) => program,
        }
    }

    pub(super) const fn nodes(self) -> usize {
        match self {
            Self::OneNode => 1,
            Self::ThreeNodes => 3,
            Self::Nginx | Self::Valkey(_) => 0,
        }
    }
}

/// Running servers. Dropping the scene ends them.
#[derive(Default)]
pub(super) struct Scene {
    /// Where clients connect.
    pub(super) front: Vec<Target>,
    /// Where probes connect.
    pub(super) probed: Vec<Target>,
    /// The HTTP port of each node.
    pub(super) of_nodes: Vec<Target>,
    shares: Vec<Share>,
    nodes: Vec<Node>,
    nginx: Option<Process>,
    valkey: Option<Valkey>,
}

impl Scene {
    pub(super) fn start(folder: &Path, row: Row) -> Self {
        let certificate = row.clients.has_tls().then(|| Certificate::create(folder, row.key));
        let mut scene = match row.servers {
            Servers::OneNode | Servers::ThreeNodes => {
                Self::of_nodes(folder, row, certificate.as_ref())
            }
            Servers::Nginx => Self::of_nginx(folder, certificate.as_ref()),
            Servers::Valkey(program) => {
                let valkey = Valkey::start(program, folder, Durability::Always);
                let front = vec![Target::new(valkey.endpoint().address, None)];
                Self { front, valkey: Some(valkey), ..Self::default() }
            }
        };
        let others = scene.nginx.iter().chain(scene.valkey.iter().map(Service::process));
        for process in scene.nodes.iter().map(Node::process).chain(others) {
            CpuClock::of(process).wait_until_idle();
            scene.shares.push(Share::of(process, row.share, super::PERIOD));
        }
        if row.clients == Kind::Proxy {
            scene.add_proxy(folder);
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

    fn of_nodes(folder: &Path, row: Row, certificate: Option<&Certificate>) -> Self {
        let mut scene = Self::default();
        for number in 0..row.servers.nodes() {
            // A node that starts in a container with at most one core has one worker too.
            let mut setup = Setup::new(&format!("n{number}"), folder)
                .under(&["env", "TOKIO_WORKER_THREADS=1"])
                .with(&["--redis", ANY_PORT, "--monitoring", ANY_PORT]);
            if let Some(Certificate { file, key_file, .. }) = certificate {
                setup = setup.with(&["--tls-certificate-file", file, "--tls-key-file", key_file]);
            }
            setup.joins.extend(scene.nodes.first().map(|first| first.address.clone()));
            let node = match row.servers {
                Servers::OneNode => Setup { cluster: None, ..setup }.start(),
                _ => setup.voters("n0,n1,n2").start(),
            };
            let front = node.redis.as_ref().filter(|_| row.clients == Kind::Redis);
            scene.front.push(Target::new(address(front.unwrap_or(&node.url)), certificate));
            let monitoring = node.monitoring.as_ref().expect("the node has that port");
            scene.probed.push(Target::new(address(monitoring), certificate));
            scene.of_nodes.push(Target::new(address(&node.url), certificate));
            scene.nodes.push(node);
        }
        scene.probed.iter().for_each(Target::wait_until_ready);
        scene
    }

    fn of_nginx(folder: &Path, certificate: Option<&Certificate>) -> Self {
        let tls = certificate.map(|it| (it.file.as_str(), it.key_file.as_str()));
        let FixedResponse { process, address } = FixedResponse::start(folder, tls);
        let front = vec![Target::new(address, certificate)];
        Self { probed: front.clone(), front, nginx: Some(process), ..Self::default() }
    }

    /// Puts an nginx in front of the nodes. It keeps connections open, but does nothing to protect the nodes.
    fn add_proxy(&mut self, folder: &Path) {
        let address = free_address();
        let servers = self.front.iter().map(|target| format!("server {};", target.address));
        let (servers, kept) = (String::from_iter(servers), POOL * self.front.len());
        let blocks = format!(
            "upstream nodes {{ {servers} keepalive {kept}; }}
            server {{
                listen {address} backlog=4096;
                location / {{
                    proxy_pass http://nodes; proxy_http_version 1.1;
                    proxy_set_header Connection ''; proxy_set_header Host localhost;
                }}
            }}"
        );
        self.nginx = Some(nginx::start(folder, address, &blocks));
        // Clients spread their requests over the targets, and expect a pool of each size from each.
        self.front.fill(Target::new(address, None));
    }
}
