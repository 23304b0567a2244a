//! Likes and live counts while thousands of readers watch one post, at a node with one core and 1 GiB.

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use likewise_harness::binary;
use likewise_harness::node::{Node, Setup};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::{JoinSet, spawn_blocking};
use tokio::time::{Instant, sleep_until, timeout_at};

use crate::cores::Cores;
use crate::cpu::CpuClock;
use crate::figures::{grouped, median_by, milliseconds, print_head, print_row, quantile};
use crate::node::address;
use crate::overload::Scale;
use crate::overload::connection::{
    Connection, block_on, connect, is_success, raise_limit_of_files,
};

/// The limit that a node gives itself in a container of 1 GiB.
const MEMORY_MAX: &str = "921MiB";

/// The time between two likes.
const LIKE_INTERVAL: Duration = Duration::from_millis(10);

/// What the button of a visitor sends.
const REQUEST: &[u8] =
    b"GET /v1/events?post=viral&kind=like&changes=false HTTP/1.1\r\nHost: localhost\r\n\r\n";

struct Outcome {
    /// The longest time in which any reader saw no new count.
    longest_gap: Duration,
    like_p99: Duration,
    bytes_per_reader: f64,
    share_of_core: f64,
}

pub(crate) fn run(folder: &Path, crate::Scale { overload: scale, long_runs, .. }: crate::Scale) {
    raise_limit_of_files();
    let cores = Cores::divide();
    let runs = Vec::from_iter((0..long_runs).map(|run| {
        let (node, token) = cores.start_server(|| start(&folder.join(run.to_string())));
        block_on(measure(&node, &token, scale))
    }));
    let median = |value: fn(&Outcome) -> f64| median_by(runs.iter().map(value).collect(), |&it| it);
    let columns =
        ["readers", "longest wait for a count", "p99 of likes", "memory of a reader", "CPU"];
    print_head(&format!("A post with 100 likes a second; {cores}"), &columns);
    let cells = [
        format!("{:.1} s", median(|run| run.longest_gap.as_secs_f64())),
        milliseconds(Duration::from_secs_f64(median(|run| run.like_p99.as_secs_f64()))),
        format!("{:.1} kB", median(|run| run.bytes_per_reader) / 1e3),
        format!("{:.0}%", median(|run| run.share_of_core) * 100.0),
    ];
    print_row(&grouped(scale.readers as f64), &cells);
}

/// A node whose counts are public, and the token of its back end.
fn start(folder: &Path) -> (Node, String) {
    let made = binary::run(&["token", "admin", "--name", "back-end"]);
    let tokens = folder.with_extension("tokens");
    std::fs::write(&tokens, made.stderr).expect("the folder is writable");
    let setup = Setup::single(folder).with(&["--memory-max", MEMORY_MAX, "--public", "counts"]);
    let node = setup.with(&["--tokens-file", &tokens.display().to_string()]).start();
    CpuClock::of(node.process()).wait_until_idle();
    (node, String::from_utf8_lossy(&made.stdout).trim().to_owned())
}

async fn measure(node: &Node, token: &str, scale: Scale) -> Outcome {
    let (address, empty) = (address(&node.url), node.process().resident_bytes());
    let mut streams = Vec::new();
    for _ in 0..scale.readers {
        streams.push(open_stream(address).await);
    }
    let mut cpu = CpuClock::of(node.process());
    let (cpu_before, time) = (cpu.read(), scale.peak_time() * 2);
    let end = Instant::now() + time;
    let mut reading = JoinSet::new();
    for stream in streams {
        reading.spawn_local(longest_gap(stream, end));
    }
    let token = token.to_owned();
    // The back end has a thread of its own, so that the times of its likes don't include the work of the readers.
    let liking = spawn_blocking(move || block_on(like(address, &token, end)));
    let mut times = liking.await.expect("the likes succeed");
    times.sort();
    let share_of_core = (cpu.read() - cpu_before).div_duration_f64(time);
    let bytes = node.process().resident_bytes() - empty;
    let gaps = reading.join_all().await;
    Outcome {
        longest_gap: gaps.iter().map(|(gap, _)| *gap).max().expect("there are readers"),
        like_p99: quantile(&times, 0.99),
        bytes_per_reader: bytes as f64 / scale.readers as f64,
        share_of_core,
    }
}

async fn open_stream(address: SocketAddr) -> TcpStream {
    let mut stream = connect(address).await.expect("the node takes the connection");
    stream.write_all(REQUEST).await.expect("the node reads the request");
    let mut head = Vec::with_capacity(1 << 10);
    stream.read_buf(&mut head).await.expect("the node answers");
    let head = String::from_utf8_lossy(&head);
    assert!(is_success(&head), "a reader got no stream: {head}");
    stream
}

/// The longest time before `end` in which a reader gets no count. Also returns the stream, which stays open.
async fn longest_gap(mut stream: TcpStream, end: Instant) -> (Duration, TcpStream) {
    let (mut last, mut longest, mut text) = (Instant::now(), Duration::ZERO, [0; 512]);
    while let Ok(read) = timeout_at(end, stream.read(&mut text)).await {
        let read = read.ok().filter(|&read| read > 0).expect("the stream stays open");
        if String::from_utf8_lossy(&text[..read]).contains("event: count") {
            longest = longest.max(std::mem::replace(&mut last, Instant::now()).elapsed());
        }
    }
    (longest.max(end - last), stream)
}

/// Likes the post until `end`. Returns the time of each like, from when it was due.
async fn like(address: SocketAddr, token: &str, end: Instant) -> Vec<Duration> {
    let mut connection = Connection::open(address).await.expect("the node takes the connection");
    let (mut due, mut times) = (Instant::now(), Vec::new());
    while due < end {
        sleep_until(due).await;
        let path = format!("/v1/posts/viral/likes/{}", times.len());
        let response =
            connection.http_with("PUT", &path, &format!("Authorization: Bearer {token}\r\n")).await;
        let response = response.expect("the node answers");
        assert!(is_success(&response), "a like has failed: {response}");
        times.push(due.elapsed());
        due += LIKE_INTERVAL;
    }
    times
}
