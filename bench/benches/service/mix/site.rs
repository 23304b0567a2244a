//! Three voters, which begin each round with the same data folders.

use std::path::{Path, PathBuf};
use std::time::Duration;

use likewise_harness::node::Setup;
use likewise_harness::site::set_flag;

use super::data::Data;
use super::nodes::{in_parallel, settle};
use super::table::{Phase, Table};
use crate::node::Node;
use crate::service::Durability;
use crate::{cluster, restore};

/// The nodes, without one that joins during a job.
const NODES: usize = 3;
const VOTERS: &str = "a,b,c";

/// Work that runs beside the mix.
pub(super) struct Job {
    pub(super) title: &'static str,
    /// Runs before the measurement. The mix goes to the nodes that are running afterwards.
    pub(super) prepare: fn(&mut Site),
    pub(super) run: fn(&mut Site),
}

pub(super) struct Site {
    pub(super) folder: PathBuf,
    pub(super) data: Data,
    /// How long the mix runs alone, and at least beside a job.
    pub(super) phase: Duration,
    pub(super) nodes: Vec<Node>,
    /// For each node, its setup with the saved copy of its data folder.
    saved: Vec<Setup>,
}

impl Site {
    /// Fills the nodes, stops them, and saves their data folders.
    pub(super) fn create(folder: &Path, data: Data, phase: Duration) -> Self {
        let folder = folder.to_owned();
        // Filling one node and letting the others join is much faster than filling three nodes.
        let mut first = Node::start(Setup::new("a", &folder).sole_voter(), Durability::Always);
        first.child.wait_until_ready();
        restore::write_all(first.http(), 0..data.likes(), move |number| data.like(number));
        first.stop();
        set_flag(&mut first.child, "--voters", Some(VOTERS));
        first.child.restart();
        let mut site = Self { folder, data, phase, nodes: vec![first], saved: Vec::new() };
        // No voter is ready before all three have met.
        site.add("b");
        site.add("c");
        cluster::wait_until_connected(&site.nodes);
        cluster::wait_until_equal(&site.nodes);
        in_parallel(&mut site.nodes, Node::stop);
        for Node { child, .. } in &site.nodes {
            let copy = child.setup.data.with_extension("saved");
            child.setup.copy_data(&copy);
            site.saved.push(Setup { data: copy, ..child.setup.clone() });
        }
        site
    }

    /// Adds an empty node, and waits until it is ready.
    pub(super) fn join(&mut self, name: &str) {
        self.add(name);
        self.nodes[self.nodes.len() - 1].child.wait_until_ready();
    }

    fn add(&mut self, name: &str) {
        let setup = Setup::new(name, &self.folder).join(&self.nodes[0].child.address);
        self.nodes.push(Node::start(setup.voters(VOTERS), Durability::Always));
    }

    /// Starts all nodes on new copies of the saved folders. The first node also gets `flags`.
    pub(super) fn reset(&mut self, flags: &[&str]) {
        for (node, saved) in self.nodes.iter_mut().zip(&self.saved) {
            node.child.wipe();
            saved.copy_data(&node.child.setup.data);
        }
        // Otherwise the system would write the copies to the disk during a measurement.
        let folder = std::fs::File::open(&self.folder).expect("the folder exists");
        rustix::fs::syncfs(folder).expect("the disk works");
        self.nodes[0].child.setup.more = self.saved[0].clone().with(flags).more;
        self.restart(NODES);
    }

    /// Starts the first `count` nodes, and warms them up.
    pub(super) fn restart(&mut self, count: usize) {
        in_parallel(&mut self.nodes[..count], |node| node.child.restart());
        cluster::wait_until_connected(&self.nodes[..count]);
        let endpoints = Vec::from_iter(self.nodes[..count].iter().map(Node::http));
        self.data.mix_during(&endpoints, || std::thread::sleep(self.phase / 4));
        settle(&mut self.nodes[..count]);
    }

    /// Measures each job once, right after the mix alone.
    pub(super) fn measure_round(&mut self, jobs: &[Job], table: &mut Table) {
        self.reset(&[]);
        for job in jobs {
            (job.prepare)(self);
            let running = self.nodes.iter().filter(|node| node.child.is_running());
            let endpoints = Vec::from_iter(running.map(Node::http));
            let alone = Phase::measure(self.data, &endpoints, self.phase, || {});
            let beside = Phase::measure(self.data, &endpoints, self.phase, || (job.run)(self));
            settle(&mut self.nodes);
            table.add(job.title, alone, beside);
            for mut joined in self.nodes.drain(NODES..) {
                joined.stop();
                joined.child.wipe();
            }
        }
        self.nodes.iter_mut().for_each(|node| node.child.kill());
    }
}
