//! Gray failures under load: in each round one of three voters gets a hung disk, a freeze or a one-way cut.
//! Meanwhile a script empties one of the other nodes whenever all nodes are ready. `LIKEWISE_DRILL_ROUNDS` sets the rounds.

use std::io::Write;
use std::path::Path;
use std::time::{Duration, Instant};

use likewise_harness::client::agent;
use likewise_harness::cluster::wait_until_founded;
use likewise_harness::export::{export, missing};
use likewise_harness::load::{Load, Options};
use likewise_harness::node::{Node, Setup};
use likewise_harness::random::Random;
use likewise_harness::record::wait_until_equal;
use serde_json::Value;

use crate::hanging_disk::HangingDisk;
use crate::network::{Network, Way};
use crate::partition::{is_possible, place};

/// The default number of rounds: one for each fault.
const ROUNDS: usize = 3;

const ZONES: usize = 3;

/// From this time after the fault, each read must be current, marked or refused.
const NOTICE_TIME: Duration = Duration::from_secs(20);

/// When the fault ends, and when the round does. A node that returns must not call its old likes current either.
const FAULT_TIME: Duration = Duration::from_secs(23);
const ROUND_TIME: Duration = Duration::from_secs(26);

/// A read is current if it has the likes that were acknowledged at least this long ago.
const SPREAD_TIME: Duration = Duration::from_secs(3);

/// The rest of the script after it has emptied a node.
const SCRIPT_REST: Duration = Duration::from_secs(2);

/// The time between two steps of the test, and how long each of its requests may take. A frozen node never answers.
const STEP: Duration = Duration::from_millis(100);
const REQUEST_TIMEOUT: Duration = Duration::from_millis(400);

/// How many of the latest probes each check reads, so that they cover all shards.
const PROBES_READ: usize = 4;

#[test]
fn three_nodes_lose_no_click_and_hide_no_old_read() {
    drill(&["0"], 1);
}

#[test]
fn two_shards_lose_no_click_and_hide_no_old_read() {
    drill(&["a", "b"], 2);
}

#[derive(Clone, Copy, Debug)]
enum Fault {
    HungDisk,
    Freeze,
    OneWayCut(Way),
}

/// A cluster, and what the test has seen of it.
struct Drill {
    nodes: Vec<Node>,
    disks: Vec<HangingDisk>,
    network: Network,
    random: Random,
    agent: ureq::Agent,
    /// Likes of the test itself that were acknowledged: each has its own post, and its time.
    probes: Vec<(String, Instant)>,
    probes_sent: usize,
    replaced: usize,
    /// The reads that were current, marked and refused.
    reads: [usize; 3],
}

fn drill(shards: &[&str], seed: u64) {
    if !is_possible() {
        return;
    }
    let rounds = std::env::var("LIKEWISE_DRILL_ROUNDS").map_or(ROUNDS, |it| it.parse().unwrap());
    let folder = tempfile::tempdir().unwrap();
    let mut drill = Drill::start(folder.path(), shards, seed);
    let options = Options {
        clients: 4,
        retries: false,
        linearizable: false,
        timeout: REQUEST_TIMEOUT,
        pause: Duration::from_millis(40),
        ..Options::retrying(0)
    };
    let load = Load::start_with(drill.nodes.iter().map(|node| node.url.clone()).collect(), options);
    for round in 0..rounds {
        let way = [Way::Inbound, Way::Outbound][drill.random.below(2)];
        drill.round([Fault::HungDisk, Fault::Freeze, Fault::OneWayCut(way)][round % 3]);
        drill.nodes.iter().for_each(Node::wait_until_ready);
        load.wait_for_writes(1);
    }
    let outcomes = load.finish();
    drill.nodes.chunks(ZONES).for_each(|shard| wait_until_equal(&Vec::from_iter(shard)));
    let lost = missing(&export(&drill.nodes[0].url).0, &outcomes.record);
    let Drill { nodes, replaced, reads: [current, marked, refused], .. } = &drill;
    let summary = format!(
        "{} nodes, {rounds} rounds, {replaced} nodes replaced: {} clicks acknowledged, {} lost; reads: {current} current, \
         {marked} marked, {refused} refused\n",
        nodes.len(),
        outcomes.clicks,
        lost.len()
    );
    // Write directly, because libtest hides the output of successful tests.
    std::io::stderr().write_all(summary.as_bytes()).unwrap();
    assert!(lost.is_empty(), "{lost:?}");
    assert!(*replaced > 0 && *current > 0 && *marked > 0, "the drill was too easy");
}

impl Drill {
    fn start(folder: &Path, shards: &[&str], seed: u64) -> Self {
        let network = Network::new(shards.len() * ZONES);
        let (mut nodes, mut disks) = (Vec::new(), Vec::new());
        for (number, namespace) in network.namespaces.iter().enumerate() {
            let (shard, zone) = (shards[number / ZONES], format!("zone-{}", number % ZONES));
            let mut setup = Setup::new(&format!("{shard}-{zone}"), folder)
                .voters(&format!("{shard}-zone-0,{shard}-zone-1,{shard}-zone-2"))
                .with(&["--zone", &zone, "--insecure"]);
            if shards.len() > 1 {
                setup = setup.with(&["--shards", &shards.join(","), "--shard", shard]);
            }
            place(&mut setup, number, namespace, [0, 1]);
            setup.joins.push(format!("{}:9293", Network::cluster_ip(2)));
            disks.push(HangingDisk::attach(&mut setup));
            nodes.push(setup.start());
        }
        wait_until_founded(&Vec::from_iter(&nodes));
        let (random, agent) = (Random::new(seed), agent(REQUEST_TIMEOUT));
        let (probes, probes_sent, replaced, reads) = Default::default();
        Self { nodes, disks, network, random, agent, probes, probes_sent, replaced, reads }
    }

    fn round(&mut self, fault: Fault) {
        let sick = self.random.below(self.nodes.len());
        self.set_fault(sick, fault, true);
        let began = Instant::now();
        // If the script is quick, the successor waits for the sick node, and writes may stop. If it is late, writes go on.
        let mut next_script = began + SCRIPT_REST * self.random.below(8) as u32;
        let mut is_sick = true;
        while began.elapsed() < ROUND_TIME {
            if is_sick && began.elapsed() >= FAULT_TIME {
                self.set_fault(sick, fault, false);
                is_sick = false;
            }
            if began.elapsed() >= NOTICE_TIME {
                self.check_reads(sick, fault);
            }
            let other = (sick + 1 + self.random.below(self.nodes.len() - 1)) % self.nodes.len();
            self.write_probe(other);
            if Instant::now() >= next_script && self.are_all_ready() {
                self.nodes[other].wipe();
                self.nodes[other].restart();
                self.replaced += 1;
                next_script = Instant::now() + SCRIPT_REST;
            }
            std::thread::sleep(STEP);
        }
        if is_sick {
            self.set_fault(sick, fault, false);
        }
    }

    fn set_fault(&self, node: usize, fault: Fault, begins: bool) {
        match (fault, begins) {
            (Fault::HungDisk, true) => self.disks[node].hang(),
            (Fault::HungDisk, false) => self.disks[node].resume(),
            (Fault::Freeze, true) => self.nodes[node].pause(),
            (Fault::Freeze, false) => self.nodes[node].resume(),
            (Fault::OneWayCut(way), _) => self.network.set_firewall(node, way, begins),
        }
    }

    fn are_all_ready(&self) -> bool {
        let probe = |node: &Node| self.agent.get(format!("{}/readyz", node.url)).call();
        self.nodes.iter().all(|node| probe(node).is_ok_and(|reply| reply.status() == 200))
    }

    fn write_probe(&mut self, node: usize) {
        self.probes_sent += 1;
        let path = format!("/v1/posts/probe-{}/likes/ann", self.probes_sent);
        let response =
            self.agent.put(format!("{}{path}?seen=0", self.nodes[node].url)).send_empty();
        if response.is_ok_and(|reply| reply.status() == 200) {
            self.probes.push((path, Instant::now()));
        }
    }

    /// Reads the latest probes at every node, beginning with the sick one.
    fn check_reads(&mut self, sick: usize, fault: Fault) {
        let old_enough = self.probes.iter().rev().filter(|(_, at)| at.elapsed() >= SPREAD_TIME);
        let probes = Vec::from_iter(old_enough.take(PROBES_READ));
        for node in self.nodes.iter().cycle().skip(sick).take(self.nodes.len()) {
            for (path, at) in &probes {
                let response = self.agent.get(format!("{}{path}", node.url)).call();
                let Some(mut response) = response.ok().filter(|reply| reply.status() == 200) else {
                    self.reads[2] += 1;
                    break;
                };
                let is_marked = response.headers().contains_key("likewise-stale");
                let answer: Value =
                    serde_json::from_str(&response.body_mut().read_to_string().unwrap()).unwrap();
                assert!(
                    is_marked || answer["liked"] == true,
                    "{} lacks {path} of {:?} ago, and does not say so; {fault:?} at {}",
                    node.setup.name,
                    at.elapsed(),
                    self.nodes[sick].setup.name
                );
                self.reads[usize::from(is_marked)] += 1;
            }
        }
    }
}
