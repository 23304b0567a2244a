//! `likewise mirror`: how fast it fills its tables, and how soon a like is visible in them.
//!
//! PostgreSQL has its default settings. The node, the mirror, the database and the load share all cores.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use likewise_harness::mirror::{self, Mirror};
use likewise_harness::node::Setup;
use likewise_harness::postgres::Postgres;
use likewise_harness::wait::TIMEOUT;

use super::{lines, time, write};
use crate::figures::{grouped, milliseconds, print_head, print_row};
use crate::http::{bulk, call};
use crate::load::Connection;
use crate::node::Node;
use crate::service::Durability;
use crate::{Scale, sql};

/// The other likes a second, while the delay is measured under load.
const LOAD: u32 = 2_000;

/// The time between two bulk writes of that load.
const LOAD_INTERVAL: Duration = Duration::from_millis(10);

/// The time between two measured likes.
const PROBE_INTERVAL: Duration = Duration::from_millis(10);

/// The time between two queries for them.
const POLL_INTERVAL: Duration = Duration::from_micros(500);

pub(super) fn run(name: &str, folder: &Path, scale: Scale) {
    let postgres = Postgres::start(folder, &[]);
    let loaded = format!("with {} likes a second", grouped(LOAD));
    let columns =
        ["", "replay, likes a second", "delay p50", "p99", &format!("p50 {loaded}"), "p99"];
    print_head(&format!("A mirror of {} likes in {name}", grouped(scale.likes)), &columns);
    for (row, schema, flags) in
        [("counts", "counted", &[][..]), ("`--rows`", "listed", &["--rows"])]
    {
        let node = Node::start(Setup::single(&folder.join(schema)), Durability::Always);
        write(&node, scale.likes, true);
        node.wait_until_idle();
        let command = || {
            let mut command = mirror::command(&node.child.url, folder);
            command.args([&postgres.url("postgres"), "--schema", schema]).args(flags);
            command
        };
        let replay = time(|| {
            let output = command().arg("--once").output().expect("the binary starts");
            assert!(output.status.success(), "{output:?}");
        });
        let sum = postgres.query(&format!("SELECT sum(likes) FROM {schema}.likewise_counts"));
        assert_eq!(sum, [scale.likes.to_string()]);
        let mut mirror = Mirror::start(&mut command());
        mirror.wait_for_log("caught up");
        let measure = |post| delays(&node, &postgres, schema, post, scale);
        let (idle, is_done) = (measure("idle"), AtomicBool::new(false));
        let loaded = thread::scope(|scope| {
            let (connection, is_done) = (Connection::open(node.http()), &is_done);
            scope.spawn(move || load(connection, scale.likes, is_done));
            let delays = measure("loaded");
            is_done.store(true, Ordering::Relaxed);
            delays
        });
        let mut cells = vec![grouped(f64::from(scale.likes) / replay.as_secs_f64())];
        cells.extend(idle.into_iter().chain(loaded).map(milliseconds));
        print_row(row, &cells);
    }
}

/// The median and the 99th percentile of the time from the acknowledgement of a like until a query shows it.
///
/// Likes are sent at fixed times, so that a stall of the mirror counts for all likes that it delays.
fn delays(
    node: &Node,
    postgres: &Postgres,
    schema: &str,
    post: &str,
    scale: Scale,
) -> [Duration; 2] {
    let probes = (2 * scale.runs as u32 * scale.time).div_duration_f64(PROBE_INTERVAL) as u32;
    let mut connection = Connection::open(node.http());
    let mut database = sql::open(postgres.address).expect("PostgreSQL accepts connections");
    let query = format!(
        "SELECT coalesce(max(likes), 0) FROM {schema}.likewise_counts WHERE post = '{post}'"
    );
    let started = Instant::now();
    let mut delays = thread::scope(|scope| {
        let liking = scope.spawn(|| {
            Vec::from_iter((0..probes).map(|user| {
                thread::sleep((user * PROBE_INTERVAL).saturating_sub(started.elapsed()));
                connection.send(|to| call(to, "PUT", &format!("/v1/posts/{post}/likes/{user}")));
                started.elapsed()
            }))
        });
        let mut visible = Vec::new();
        while visible.len() < probes as usize {
            assert!(started.elapsed() < TIMEOUT, "the likes don't reach PostgreSQL");
            let likes = sql::number(&mut database, &query).expect("the query succeeds");
            visible.resize(likes as usize, started.elapsed());
            thread::sleep(POLL_INTERVAL);
        }
        let acknowledged = liking.join().expect("the likes succeed");
        Vec::from_iter(visible.iter().zip(acknowledged).map(|(at, since)| at.saturating_sub(since)))
    });
    delays.sort();
    [50, 99].map(|percent| delays[(delays.len() * percent).div_ceil(100) - 1])
}

/// Adds new likes of existing posts at the rate [`LOAD`].
fn load(mut connection: Connection, total: u32, is_done: &AtomicBool) {
    let each = (f64::from(LOAD) * LOAD_INTERVAL.as_secs_f64()) as u32;
    let started = Instant::now();
    let is_wanted = |_: &u32| !is_done.load(Ordering::Relaxed) && started.elapsed() < TIMEOUT;
    for turn in (0..).take_while(is_wanted) {
        thread::sleep((turn * LOAD_INTERVAL).saturating_sub(started.elapsed()));
        let first = total + turn * each;
        connection.send(|to| bulk(to, &lines(first..first + each, total, true)));
    }
}
