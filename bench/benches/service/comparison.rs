//! Compares Likewise with Valkey and PostgreSQL, which keep the same: the time of each like, the likes of each post
//! and of each user, and a count for each post. nginx with a fixed response shows the limit that HTTP itself sets for small reads.
//!
//! All servers run on the same core and take turns, so that a slow moment of the machine affects all of them.

mod workloads;
mod answers;
mod memory;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use likewise_harness::node::Setup;
use likewise_harness::wait::{check, wait_until};

use self::workloads::Workload;
use crate::Scale;
use crate::cluster::Shape;
use crate::competitors::Competitors;
use crate::cores::Cores;
use crate::figures::{grouped, median_by, milliseconds, print_head, print_row};
use crate::likes::{Like, Random};
use crate::load::{Pool, Run};
use crate::long_tail::{self, Data, IDS};
use crate::nginx::FixedResponse;
use crate::node::Node;
use crate::postgres::Postgres;
use crate::protocol::Protocol::{self, Http, RedisPort, Sql, ValkeyWithCounters};
use crate::replicated::Replicated;
use crate::service::{Durability, START_TIMEOUT, Service};
use crate::valkey::{NO_REWRITES, Valkey};

/// The columns of the table of rates.
const ALL: [Protocol; 6] =
    [Http, RedisPort, Protocol::Valkey, ValkeyWithCounters, Sql, Protocol::FixedResponse];

/// The columns with ratios: a name, the dividend and the divisor.
const RATIOS: [(&str, Protocol, Protocol); 2] = [
    ("HTTP ÷ Valkey", Http, Protocol::Valkey),
    ("Redis port ÷ Valkey", RedisPort, Protocol::Valkey),
];

/// A server is idle if its CPU time, which has a resolution of 10 ms, stays the same for this long.
const IDLE_WINDOW: Duration = Duration::from_millis(50);

pub(crate) fn run(folder: &Path, scale: Scale) {
    // The tables have about 70 cells, and the whole part should take only minutes.
    let scale = Scale { time: scale.time * 3 / 5, ..scale };
    let cores = Cores::divide();
    let competitors = Competitors::find(folder);
    let comparison = Comparison { folder, scale, cores: &cores, competitors: &competitors };
    let data = Data::new(scale.likes);
    let likes = Arc::new(data.likes());
    let method = format!(
        "{cores}; requests a second (p99), median of {} runs of {:?}",
        scale.runs, scale.time
    );

    let servers = comparison.start(Durability::Never, &ALL);
    servers.load(&likes);
    answers::assert_same(&servers.all, data, &likes);
    servers.print_head(&format!("A likes table with {}: {method}", long_tail::describe(&likes)));
    servers.print_rows(&workloads::READS, data);
    // The reads have built the indexes that a server builds on demand.
    servers.print_bytes(likes.len());
    servers.print_rows(&workloads::WRITES, data);
    drop(servers);
    let servers = comparison.start(Durability::Always, &ALL);
    servers.load(&likes);
    servers.print_rows(&workloads::DURABLE_WRITES, data);
    let servers = comparison.replicate(servers);
    servers.load(&likes);
    servers.print_rows(&workloads::REPLICATED_WRITES, data);
    drop(servers);

    memory::run(&comparison);
}

/// What all tables have in common.
struct Comparison<'a> {
    folder: &'a Path,
    scale: Scale,
    cores: &'a Cores,
    competitors: &'a Competitors,
}

impl Comparison<'_> {
    /// Starts an empty server for each of these protocols, unless the server is not installed.
    fn start(&self, durability: Durability, protocols: &[Protocol]) -> Servers {
        let folder = self.empty_folder();
        let start =
            |&protocol| self.cores.start_server(|| self.start_one(&folder, durability, protocol));
        let all = Vec::from_iter(protocols.iter().filter_map(start));
        Servers { columns: all.iter().map(|it| it.protocol).collect(), all, scale: self.scale }
    }

    /// Replaces each server by three empty ones, which share the core. Only Likewise and plain Valkey keep their columns filled.
    fn replicate(&self, Servers { all, columns, scale }: Servers) -> Servers {
        let kept = Vec::from_iter(all.into_iter().map(|server| (server.name, server.protocol)));
        let (folder, shape) = (self.empty_folder(), Shape::THREE_VOTERS);
        let start = |(name, protocol): (String, Protocol)| {
            let folder = folder.join(&name);
            let service: Box<dyn Service> = match (protocol, &self.competitors.valkey) {
                (Http | RedisPort, _) => Box::new(Replicated::nodes(&folder, shape, protocol)),
                (Protocol::Valkey, Some((_, program))) => {
                    Box::new(Replicated::valkey(program, &folder, shape))
                }
                _ => return None,
            };
            Some(Server { name, protocol, empty_bytes: service.memory_bytes(), service })
        };
        let all = self.cores.start_server(|| kept.into_iter().filter_map(start).collect());
        Servers { all, columns, scale }
    }

    fn empty_folder(&self) -> PathBuf {
        let folder = self.folder.join("servers");
        if folder.exists() {
            std::fs::remove_dir_all(&folder).expect("the folder can be removed");
        }
        folder
    }

    fn start_one(
        &self,
        folder: &Path,
        durability: Durability,
        protocol: Protocol,
    ) -> Option<Server> {
        let node = |name| Node::start(Setup::single(&folder.join(name)), durability);
        let valkey = |program, name| {
            Valkey::start_with(program, &folder.join(name), durability, &NO_REWRITES)
        };
        let (name, service): (&str, Box<dyn Service>) = match protocol {
            Http => ("Likewise, HTTP", Box::new(node("http"))),
            RedisPort => ("Likewise, Redis port", Box::new(node("port").over_redis_port())),
            Protocol::Valkey | Protocol::ValkeyWithReplicas => {
                let (name, program) = self.competitors.valkey.as_ref()?;
                (name, Box::new(valkey(program, "sets")))
            }
            ValkeyWithCounters => {
                let (name, program) = self.competitors.valkey.as_ref()?;
                (
                    &format!("{name} with counters"),
                    Box::new(valkey(program, "counters").with_counters()),
                )
            }
            Sql => {
                (self.competitors.postgres.as_ref()?, Box::new(Postgres::start(folder, durability)))
            }
            Protocol::FixedResponse => {
                let name = self.competitors.nginx.as_ref()?;
                (name, Box::new(FixedResponse::start(&folder.join("nginx"))))
            }
        };
        Some(Server {
            name: name.to_owned(),
            protocol,
            empty_bytes: service.memory_bytes(),
            service,
        })
    }
}

/// A column of a table.
struct Server {
    name: String,
    protocol: Protocol,
    service: Box<dyn Service>,
    /// Its memory before the first like.
    empty_bytes: f64,
}

impl Server {
    fn stores_likes(&self) -> bool {
        self.protocol != Protocol::FixedResponse
    }

    fn bytes_per_like(&self, likes: usize) -> f64 {
        (self.service.memory_bytes() - self.empty_bytes) / likes as f64
    }

    /// Waits for the end of snapshots and other background work, which would slow down the next server.
    fn wait_until_idle(&self) {
        let cpu_seconds =
            || self.service.processes().iter().map(|it| it.cpu_seconds()).sum::<f64>();
        wait_until("the server is idle", START_TIMEOUT, || {
            let before = cpu_seconds();
            std::thread::sleep(IDLE_WINDOW);
            check(cpu_seconds() == before, || self.name.clone())
        });
    }

    /// Opens the connections for a workload, if the server supports it.
    fn connect(&self, workload: &Workload, data: Data) -> Option<Pool> {
        let request = (workload.request)(data, &mut Random::new(0));
        let is_supported = self.protocol.append(&mut Vec::new(), IDS, &request) > 0;
        is_supported.then(|| Pool::spread(&self.service.endpoints(), workload.connections))
    }

    /// Runs a workload. All servers get the same requests for the same `seed`.
    fn run(&self, pool: &Pool, workload: &Workload, data: Data, time: Duration, seed: u64) -> Run {
        let (protocol, request) = (self.service.endpoint().protocol, workload.request);
        let run = pool.measure(time, move |number, to| {
            protocol.append(to, IDS, &request(data, &mut Random::new(seed ^ number)))
        });
        self.wait_until_idle();
        run
    }
}

/// A figure in a table, and its text.
type Cell = Option<(f64, String)>;

/// The servers of a table.
struct Servers {
    all: Vec<Server>,
    /// The columns of the table. Those at the end may have no server.
    columns: Vec<Protocol>,
    scale: Scale,
}

impl Servers {
    fn load(&self, likes: &Arc<Vec<Like>>) {
        for server in self.all.iter().filter(|server| server.stores_likes()) {
            long_tail::load(server.service.endpoint(), IDS, likes);
            server.service.maintain();
            server.wait_until_idle();
        }
    }

    /// The ratios of which both servers are present: a name, and the positions of dividend and divisor.
    fn ratios(&self) -> impl Iterator<Item = (&str, usize, usize)> {
        let position = |protocol| self.columns.iter().position(|&column| column == protocol);
        RATIOS.into_iter().filter_map(move |(name, ours, theirs)| {
            Some((name, position(ours)?, position(theirs)?))
        })
    }

    fn print_head(&self, title: &str) {
        let mut columns = vec![""];
        columns.extend(self.all.iter().map(|server| server.name.as_str()));
        columns.extend(self.ratios().map(|(name, ..)| name));
        print_head(title, &columns);
    }

    fn print_rows(&self, workloads: &[Workload], data: Data) {
        for workload in workloads {
            self.print_row(workload.name, &self.measure(workload, data));
        }
    }

    fn measure(&self, workload: &Workload, data: Data) -> Vec<Cell> {
        // Each row and each run writes other likes.
        let mix = |seed: u64, byte| Random::new(seed ^ u64::from(byte)).next();
        let mut seeds = Random::new(workload.name.bytes().fold(0, mix));
        let pools = Vec::from_iter(self.all.iter().map(|server| server.connect(workload, data)));
        let mut runs = Vec::from_iter(self.all.iter().map(|_| Vec::new()));
        for round in 0..=self.scale.runs {
            let seed = seeds.next();
            for ((server, pool), runs) in self.all.iter().zip(&pools).zip(&mut runs) {
                let Some(pool) = pool else { continue };
                // The first round only fills the caches of the server and of its connections.
                let time = if round == 0 { self.scale.time / 5 } else { self.scale.time };
                let run = server.run(pool, workload, data, time, seed);
                if round > 0 {
                    runs.push(run);
                }
            }
        }
        runs.into_iter().map(|runs| median_cell(runs, workload.batch)).collect()
    }

    fn print_bytes(&self, likes: usize) {
        let cell = |server: &Server| {
            let bytes = server.bytes_per_like(likes);
            server.stores_likes().then(|| (bytes, format!("{bytes:.0}")))
        };
        self.print_row("bytes a like (less is better)", &Vec::from_iter(self.all.iter().map(cell)));
    }

    fn print_row(&self, name: &str, cells: &[Cell]) {
        let texts = (0..self.columns.len()).map(|at| Some(cells.get(at)?.as_ref()?.1.clone()));
        let ratios = self.ratios().map(|(_, ours, theirs)| {
            Some(format!("{:.2}", cells[ours].as_ref()?.0 / cells[theirs].as_ref()?.0))
        });
        print_row(name, &Vec::from_iter(texts.chain(ratios).map(Option::unwrap_or_default)));
    }
}

/// The rate and latency of the median run. `≥` means that the load generator was at its limit.
fn median_cell(runs: Vec<Run>, batch: usize) -> Cell {
    if runs.is_empty() {
        return None;
    }
    let Run { measured, load_was_busy, .. } = median_by(runs, |run| run.measured.rate());
    let rate = measured.rate() * batch as f64;
    let at_least = if load_was_busy { "≥ " } else { "" };
    Some((rate, format!("{at_least}{} ({})", grouped(rate), milliseconds(measured.quantile(0.99)))))
}
