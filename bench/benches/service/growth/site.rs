//! The data folder and the target of one node, and the steps that are measured with them.
//!
//! Each step starts the node and stops it again. The memory after a step is resident memory, without that of an empty node.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use likewise_harness::node::Setup;
use likewise_harness::wait::{check, wait_until};

use super::data::Data;
use super::table::Figure;
use super::table::Unit::{Bytes, Count, Latency, Seconds};
use crate::figures::quantile;
use crate::ids::Ids;
use crate::node::Node;
use crate::open_loop::{Call, OpenLoop, Outcome};
use crate::protocol::Request;
use crate::recovery::nodes;
use crate::service::{START_TIMEOUT, Service};
use crate::{Scale, restore};

/// The time between two questions whether a backup is complete. The answers are work for the node too.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// The name of the node that has the likes.
const NAME: &str = "filled";

/// Durable likes a second, and their connections.
const CLICK_RATE: u32 = 1_000;
const CLICK_CONNECTIONS: usize = 64;

pub(super) struct Site {
    folder: PathBuf,
    target: PathBuf,
    data: Data,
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
            time_alone: 5 * scale.time,
            empty_bytes: 0.0,
            likes: 0.0,
            clicks: AtomicU64::new(0),
            joins: 0,
        }
    }

    /// Fills the node. It has no target yet.
    pub(super) fn fill(&mut self) -> Vec<Figure> {
        let mut node = nodes::start(Setup::new(NAME, &self.folder).sole_voter());
        self.empty_bytes = node.memory_bytes();
        let data = self.data;
        restore::write_all(node.http(), 0..data.likes, move |number| data.like(number));
        self.likes = node.metric("likewise_likes", "");
        let figures = vec![Bytes.of("memory for each like, after the filling", self.memory(&node))];
        node.stop();
        figures
    }

    /// A full backup without clicks. Its time does not include the start of the node.
    pub(super) fn back_up(&mut self) -> Vec<Figure> {
        let mut node = self.start_with_new_target();
        let ((), seconds) = timed(|| wait_for_full_backup(&node));
        let bytes = node.metric("likewise_backup_written_bytes_total", "");
        node.stop();
        vec![Bytes.of("full backup, for each like", bytes), Seconds.of("full backup", seconds)]
    }

    /// A start after a clean stop.
    pub(super) fn restart(&mut self) -> Vec<Figure> {
        let (mut node, seconds) = timed(|| self.start(NAME));
        let figures = vec![
            Bytes.of("snapshot, for each like", node.metric("likewise_snapshot_size_bytes", "")),
            Bytes.of("memory for each like, after a start", self.memory(&node)),
            Seconds.of("start", seconds),
        ];
        node.stop();
        figures
    }

    /// The start of a node with an empty data folder, which restores the target.
    pub(super) fn restore(&mut self) -> Vec<Figure> {
        let (node, seconds) = timed(|| self.start("restored"));
        assert_eq!(node.metric("likewise_likes", ""), self.likes, "the restore has lost likes");
        // After a clean stop, the next node takes the target over at once.
        nodes::remove(node);
        vec![Seconds.of("restore onto an empty disk", seconds)]
    }

    /// Clicks during a full backup, which begins when the node is ready, and then clicks alone.
    pub(super) fn click(&mut self) -> Vec<Figure> {
        let mut node = self.start_with_new_target();
        let during = self.click_during(&node, || wait_for_full_backup(&node));
        let alone = self.click_during(&node, || std::thread::sleep(self.time_alone));
        node.stop();
        vec![
            Latency.of("p99 of 1,000 clicks a second, during a full backup", p99(&during)),
            Latency.of("p99 of those clicks alone", p99(&alone)),
            Count.of("failed clicks", (during.failed_clicks + alone.failed_clicks).into()),
        ]
    }

    /// An empty node without a target joins.
    pub(super) fn join(&mut self) -> Vec<Figure> {
        let mut node = self.start(NAME);
        node.wait_until_idle();
        self.joins += 1;
        let (peer, seconds) = timed(|| {
            let peer = nodes::join(&format!("peer-{}", self.joins), &self.folder, &node);
            nodes::wait_until_equal(&[&node, &peer]);
            peer
        });
        nodes::remove(peer);
        node.stop();
        vec![Seconds.of("an empty node joins", seconds)]
    }

    /// Starts a node with the target, and waits until the node is ready.
    fn start(&self, name: &str) -> Node {
        let target = self.target.to_str().expect("the folder has a plain name");
        nodes::start(Setup::new(name, &self.folder).sole_voter().with_first_backup(target))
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

fn wait_for_full_backup(node: &Node) {
    wait_until("the full backup is complete", START_TIMEOUT, || {
        std::thread::sleep(CHECK_INTERVAL);
        check(node.metric("likewise_backup_last_full_timestamp_seconds", "") > 0.0, String::new)
    });
}

/// The result of `work`, and its seconds.
fn timed<T>(work: impl FnOnce() -> T) -> (T, f64) {
    let began = Instant::now();
    (work(), began.elapsed().as_secs_f64())
}
