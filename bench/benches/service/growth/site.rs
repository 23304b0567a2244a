//! The data folder and the target of one node, and the steps that are measured with them.
//!
//! Each step starts the node and stops it again. The memory after a step is resident memory, without that of an empty node.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use likewise_harness::node::Setup;
use likewise_harness::site::{TICK, TICK_FLAG};

use super::data::Data;
use super::table::Figure;
use super::table::Unit::{Bytes, Count, Latency, Seconds};
use crate::figures::quantile;
use crate::ids::Ids;
use crate::node::Node;
use crate::open_loop::{Call, OpenLoop, Outcome};
use crate::protocol::Request;
use crate::recovery::cost::{Cost, Stopwatch};
use crate::recovery::nodes;
use crate::recovery::own_backup::{text, wait_for_restore_point};
use crate::service::{Durability, Service};
use crate::{Scale, restore};

/// A little less than the six ticks from the start of a node's backup until its reading back.
const READ_BACK_DELAY: Duration = TICK.saturating_mul(6).saturating_sub(Duration::from_millis(250));

/// The name of the node that has the likes.
const NAME: &str = "filled";

/// Durable likes a second, and their connections.
const CLICK_RATE: u32 = 1_000;
const CLICK_CONNECTIONS: usize = 64;

pub(super) struct Site {
    folder: PathBuf,
    target: PathBuf,
    data: Data,
    /// See [`Stopwatch::stop`].
    quiet_time: Duration,
    /// How long clicks are measured without a full backup.
    time_alone: Duration,
    /// The memory of the node before its first like.
    empty_bytes: f64,
    /// The distinct likes of the data.
    likes: f64,
    clicks: AtomicU64,
    joins: u32,
}

impl Site {
    pub(super) fn new(folder: &Path, data: Data, scale: Scale) -> Self {
        Self {
            folder: folder.to_owned(),
            target: folder.join("target"),
            data,
            quiet_time: scale.recovery.quiet_time,
            time_alone: 5 * scale.time,
            empty_bytes: 0.0,
            likes: 0.0,
            clicks: AtomicU64::new(0),
            joins: 0,
        }
    }

    /// Fills the node. It has no target yet, and does not wait for the disk. So it can't be a voter, and has one copy.
    pub(super) fn fill(&mut self) -> Vec<Figure> {
        let mut node = Node::start(Setup::new(NAME, &self.folder).one_copy(), Durability::Never);
        nodes::wait_until_ready(&node);
        self.empty_bytes = node.memory_bytes();
        let (data, began) = (self.data, Instant::now());
        restore::write_all(node.http(), 0..data.likes, move |number| data.like(number));
        self.likes = node.metric("likewise_likes", "");
        let figures = vec![
            Count.of("likes", self.likes),
            Count.of("posts", node.metric("likewise_posts", "")),
            Count.of("users", node.metric("likewise_users", "")),
            Count.of("memory of the empty node, in MB", self.empty_bytes / 1e6),
            Seconds.of("filling, in one run: time", began.elapsed().as_secs_f64()),
            Bytes.of("filling: memory afterwards", self.memory(&node)),
            Bytes.of("filling: peak memory", peak_memory(&node)),
        ];
        node.stop();
        figures
    }

    /// A full backup without clicks. Its cost does not include the start of the node.
    pub(super) fn back_up(&mut self) -> Vec<Figure> {
        let mut node = self.start_with_new_target();
        let stopwatch = Stopwatch::start();
        wait_for_restore_point(&node);
        let cost = stopwatch.stop(self.quiet_time);
        let figures = vec![
            Seconds.of("full backup: time", cost.wall),
            Seconds.of("full backup: CPU time", cost.cpu),
            Bytes.of("full backup: size", node.metric("likewise_backup_written_bytes_total", "")),
            Bytes.of("full backup: peak memory", peak_memory(&node)),
        ];
        node.stop();
        figures
    }

    /// A start after a clean stop.
    pub(super) fn restart(&mut self) -> Vec<Figure> {
        let (mut node, cost) = self.measure(|| self.start(NAME));
        let figures = vec![
            Seconds.of("start: time", cost.wall),
            Seconds.of("start: CPU time", cost.cpu),
            Bytes.of("start: memory afterwards", self.memory(&node)),
            Bytes.of("size of a snapshot", node.metric("likewise_snapshot_size_bytes", "")),
        ];
        node.stop();
        figures
    }

    /// The start of a node with an empty data folder, which restores the target.
    pub(super) fn restore(&mut self) -> Vec<Figure> {
        let (node, cost) = self.measure(|| self.start("restored"));
        assert_eq!(node.metric("likewise_likes", ""), self.likes, "the restore has lost likes");
        let figures = vec![
            Seconds.of("restore from an empty disk: time", cost.wall),
            Seconds.of("restore: CPU time", cost.cpu),
            Bytes.of("restore: peak memory", peak_memory(&node)),
        ];
        // After a clean stop, the next node takes the target over at once.
        nodes::remove(node);
        figures
    }

    /// The node reads its backup back after a start: once without clicks, and then with them.
    pub(super) fn read_back(&mut self) -> Vec<Figure> {
        let wait = |node: &Node| _ = node.child.expect_log("back, and found no damage");
        let mut node = self.start_with_long_ticks();
        std::thread::sleep(READ_BACK_DELAY);
        let stopwatch = Stopwatch::start();
        wait(&node);
        let cost = stopwatch.stop(Duration::ZERO);
        node.stop();

        let mut node = self.start_with_long_ticks();
        // The first clicks after a start are slow for other reasons, and so they do not count.
        self.click_during(&node, || std::thread::sleep(READ_BACK_DELAY));
        let during = self.click_during(&node, || wait(&node));
        let alone = self.click_during(&node, || std::thread::sleep(self.time_alone));
        self.likes = node.metric("likewise_likes", "");
        node.stop();
        vec![
            Seconds.of("reading back: CPU time", cost.cpu),
            Latency.of("p99 of 1,000 clicks a second, during the reading back", p99(&during)),
            Latency.of("p99 of the clicks after the reading back", p99(&alone)),
        ]
    }

    /// The node begins to read its backup back a little more than [`READ_BACK_DELAY`] after this call.
    fn start_with_long_ticks(&self) -> Node {
        let tick = format!("{}ms", TICK.as_millis());
        let node = nodes::start(self.setup(NAME).with(&[TICK_FLAG, &tick]));
        node.child.expect_log("continuing");
        node
    }

    /// Clicks during a full backup, which begins when the node is ready, and then clicks alone.
    pub(super) fn click(&mut self) -> Vec<Figure> {
        let mut node = self.start_with_new_target();
        let during = self.click_during(&node, || wait_for_restore_point(&node));
        let alone = self.click_during(&node, || std::thread::sleep(self.time_alone));
        node.stop();
        vec![
            Latency.of("p99 of 1,000 clicks a second, during a full backup", p99(&during)),
            Latency.of("p99 of those clicks alone", p99(&alone)),
            Count.of("failed clicks", (during.failed_clicks + alone.failed_clicks).into()),
        ]
    }

    /// An empty node without a target joins. The CPU time is that of both nodes, and includes the new node's snapshot.
    pub(super) fn join(&mut self) -> Vec<Figure> {
        let mut node = self.start(NAME);
        node.wait_until_idle();
        self.joins += 1;
        let (peer, cost) = self.measure(|| {
            let peer = nodes::join(&format!("peer-{}", self.joins), &self.folder, &node);
            nodes::wait_until_equal(&[&node, &peer]);
            peer
        });
        let figures = vec![
            Seconds.of("join: time", cost.wall),
            Seconds.of("join: CPU time of both nodes", cost.cpu),
            Bytes.of("join: peak memory of the old node", peak_memory(&node)),
            Bytes.of("join: peak memory of the new node", peak_memory(&peer)),
        ];
        nodes::remove(peer);
        node.stop();
        figures
    }

    /// Starts a node with the target, and waits until the node is ready.
    fn start(&self, name: &str) -> Node {
        nodes::start(self.setup(name))
    }

    fn setup(&self, name: &str) -> Setup {
        Setup::new(name, &self.folder).one_copy().with_first_backup(text(&self.target))
    }

    fn start_with_new_target(&self) -> Node {
        if self.target.exists() {
            fs::remove_dir_all(&self.target).expect("the folder can be removed");
        }
        fs::create_dir(&self.target).expect("the folder can be created");
        // Otherwise the system could write the files of earlier steps to the disk during a measurement.
        let folder = fs::File::open(&self.folder).expect("the folder exists");
        rustix::fs::syncfs(folder).expect("the disk works");
        self.start(NAME)
    }

    fn measure(&self, start: impl FnOnce() -> Node) -> (Node, Cost) {
        let stopwatch = Stopwatch::start();
        let node = start();
        (node, stopwatch.stop(self.quiet_time))
    }

    fn click_during(&self, node: &Node, work: impl FnOnce() + Send) -> Outcome {
        let next_call = &|protocol| {
            let like = self.data.click(self.clicks.fetch_add(1, Ordering::Relaxed));
            Call::new(protocol, Ids::Short, &Request::Like(like))
        };
        let endpoints = &[node.http()];
        OpenLoop { endpoints, connections: CLICK_CONNECTIONS, rate: CLICK_RATE, next_call }
            .during(work)
    }

    fn memory(&self, node: &Node) -> f64 {
        node.memory_bytes() - self.empty_bytes
    }
}

fn p99(outcome: &Outcome) -> f64 {
    quantile(&outcome.clicks, 0.99).as_secs_f64()
}

/// The most resident memory since the start of a node, without the pages of its code.
fn peak_memory(node: &Node) -> f64 {
    node.process().peak_anonymous_bytes() as f64
}
