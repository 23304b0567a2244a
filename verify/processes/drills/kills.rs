//! Repeated `kill -9` at random moments.

use std::time::Instant;

use likewise_harness::cluster::Cluster;
use likewise_harness::load::Load;
use likewise_harness::node::Node;
use likewise_harness::record::Record;

use super::Drill;
use super::tally::Tally;

pub(crate) const ONE: Drill = Drill {
    name: "kill-one",
    fault: "`kill -9` of a single node at a random moment, restart, audit, for each `--durability`",
    waits: false,
    run: one,
};

pub(crate) const THREE: Drill = Drill {
    name: "kill-three",
    fault: "`kill -9` of a random voter of three and then of all three, each with restart and audit",
    waits: false,
    run: three,
};

const DURABILITIES: [&str; 3] = ["always", "interval", "never"];

/// Kills of a single node per round and durability. There are several because it restarts fast.
const KILLS_A_ROUND: usize = 5;

/// The highest number of writes before a kill.
const WRITES_MAX: usize = 300;

/// User numbers per kill: more than the clients use.
const USERS_PER_KILL: usize = 100_000;

fn one(tally: &mut Tally) -> Result<(), String> {
    for durability in DURABILITIES {
        let folder = tempfile::tempdir().unwrap();
        let mut node = Node::start(folder.path(), &["--durability", durability]);
        let load = Load::start(vec![node.url.clone()], 0);
        for _ in 0..tally.rounds_wanted * KILLS_A_ROUND {
            load.wait_for_writes(1 + tally.random.below(WRITES_MAX));
            node.kill();
            let began = Instant::now();
            node.restart();
            node.wait_until_ready();
            tally.worst("ready again", began.elapsed());
            tally.audit(&node.url, &load.record(), || load.record());
            tally.rounds += 1;
        }
        load.wait_for_writes(1);
        let record = tally.stop(load);
        tally.audit_all(&[&node], &record);
    }
    Ok(())
}

fn three(tally: &mut Tally) -> Result<(), String> {
    let mut cluster = Cluster::start(3);
    let mut all = Record::default();
    // Each round has two kills: of one node, and of all nodes.
    for kill in 0..2 * tally.rounds_wanted {
        let load = Load::start(cluster.urls(), kill * USERS_PER_KILL);
        load.wait_for_writes(1 + tally.random.below(WRITES_MAX));
        let victims = if kill % 2 == 0 { vec![tally.random.below(3)] } else { vec![0, 1, 2] };
        victims.iter().for_each(|&victim| cluster.nodes[victim].kill());
        if victims.len() == 1 {
            load.wait_for_writes(WRITES_MAX);
        }
        let began = Instant::now();
        victims.iter().for_each(|&victim| cluster.nodes[victim].restart());
        cluster.wait_until_formed();
        tally.worst("cluster complete again", began.elapsed());
        load.wait_for_writes(WRITES_MAX);
        all.merge(&tally.stop(load));
        tally.audit_all(&cluster.running().collect::<Vec<&Node>>(), &all);
        tally.rounds += victims.len();
    }
    Ok(())
}
