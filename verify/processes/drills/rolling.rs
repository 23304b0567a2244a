//! A rolling update: the nodes of a cluster are restarted one by one with another version. Clients retry a failed
//! request once, at another node.
//!
//! Without the binary of an earlier release (`--old`), the binary under test is the old version and this program the new
//! one: see [`super::next_release`]. The cluster is then updated and downgraded again. An earlier release may be unable
//! to read the files of this one, so with `--old` each round updates a new cluster.

use std::path::PathBuf;

use likewise_harness::binary::path;
use likewise_harness::cluster::Cluster;
use likewise_harness::load::{Load, Options};
use likewise_harness::node::Node;
use likewise_harness::record::Record;
use likewise_harness::rolling::restart;
use likewise_node::cluster::links::handshake::Versions;

use super::Drill;
use super::tally::Tally;

pub(crate) const ROLLING: Drill = Drill {
    name: "rolling",
    fault: "five nodes, three of them voters, restarted one by one with another version, each as soon as the previous one is ready; clients retry once, at another node",
    waits: false,
    run: rolling,
};

const NODES: u8 = 5;

/// The log filter under which nodes log the version of each link.
const LOG: &str = "info,likewise::cluster::link=debug";

/// The version of the protocol that only the next release knows.
const NEXT: u8 = Versions::SPOKEN.newest + 1;

/// Writes between two updates of the cluster.
const WRITES: usize = 100;

/// User numbers per round: more than the clients use.
const USERS_PER_ROUND: usize = 1_000_000;

fn rolling(tally: &mut Tally) -> Result<(), String> {
    let releases = Releases::new(tally.old.clone());
    let mut cluster = start(&releases);
    let mut all = Record::default();
    for round in 0..tally.rounds_wanted {
        if !releases.is_simulated && round > 0 {
            (cluster, all) = (start(&releases), Record::default());
        }
        let clients = Load::start_with(cluster.urls(), Options::retrying(round * USERS_PER_ROUND));
        clients.wait_for_writes(WRITES);
        let is_update = round % 2 == 0 || !releases.is_simulated;
        for number in 0..usize::from(NODES) {
            releases.assert_still_old(&cluster.nodes[number], round);
            cluster.nodes[number].setup.binary = releases.of(is_update).clone();
            let step = restart(&mut cluster, number, &clients);
            tally.worst("stopped", step.stopped);
            tally.worst("ready again", step.ready);
            tally.count("likes of the last milliseconds replicated after readiness", step.late);
            tally.rounds += 1;
        }
        releases.assert_negotiated(&cluster, is_update);
        clients.wait_for_writes(WRITES);
        tally.requests += clients.acknowledgements();
        let outcomes = clients.finish();
        let record = &outcomes.record;
        tally.likes += record.likes.values().filter(|known| known.acknowledged > 0).count();
        tally.count("linearizable responses", outcomes.linearizable);
        tally.count("retried at another node", outcomes.retried.values().sum());
        tally.worst("slowest response", outcomes.slowest);
        eprintln!("retried because of {:?}", outcomes.retried);
        outcomes.assert_undisturbed();
        assert!(!outcomes.retried.is_empty(), "no request was sent to a node that was down");
        assert!(outcomes.linearizable > 0, "no request was linearizable");
        all.merge(record);
        tally.audit_all(&cluster.running().collect::<Vec<&Node>>(), &all);
    }
    Ok(())
}

/// A cluster of the old version.
fn start(releases: &Releases) -> Cluster {
    Cluster::start_binary(&releases.old, NODES, &["--log", LOG])
}

/// The two versions.
struct Releases {
    old: PathBuf,
    new: PathBuf,
    /// Whether the new version is simulated. Only then are the protocol versions known.
    is_simulated: bool,
}

impl Releases {
    fn new(old: Option<PathBuf>) -> Self {
        let ours = path();
        match old {
            Some(old) => Self { old, new: ours, is_simulated: false },
            None => Self { old: ours, new: std::env::current_exe().unwrap(), is_simulated: true },
        }
    }

    const fn of(&self, is_update: bool) -> &PathBuf {
        if is_update { &self.new } else { &self.old }
    }

    /// Asserts that a node that was not updated yet has used only versions that it knows.
    fn assert_still_old(&self, node: &Node, round: usize) {
        let is_old = self.is_simulated && round == 0;
        assert!(!is_old || !has_used(node, NEXT), "{} used an unknown version", node.setup.name);
    }

    /// Asserts that the first updated node used the old version with the old nodes, and that the last one uses the
    /// highest common version.
    fn assert_negotiated(&self, cluster: &Cluster, is_update: bool) {
        if !self.is_simulated {
            return;
        }
        let (first, last) = (&cluster.nodes[0], &cluster.nodes[usize::from(NODES) - 1]);
        assert!(has_used(first, NEXT - 1), "the first updated node must use the old version");
        assert_eq!(
            is_update && has_used(last, NEXT),
            is_update,
            "the last node must use the highest common version"
        );
    }
}

/// Whether a node has opened a link with this version of the protocol.
fn has_used(node: &Node, version: u8) -> bool {
    let version = format!("version={version}");
    node.find_log(|line| line.contains("link opened") && line.contains(&version)).is_some()
}
