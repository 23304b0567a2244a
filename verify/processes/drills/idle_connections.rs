//! Ten thousand idle connections.

use std::io::{ErrorKind, Read};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use likewise_harness::load::Load;
use likewise_harness::node::Node;
use likewise_harness::wait::{DETECTION_TIMEOUT, TIMEOUT, check, wait_until};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use super::Drill;
use super::reader::Reader;
use super::tally::Tally;

pub(crate) const IDLE: Drill = Drill {
    name: "idle-connections",
    fault: "10 000 connections opened at once that send nothing",
    waits: false,
    run: idle,
};

const CONNECTIONS: u64 = 10_000;

/// Connections to open at once, before the node must have accepted them: fewer than the backlog of the listener.
const BURST: usize = 1_000;

/// Open files of the drill and its node besides the connections.
const OTHER_FILES: u64 = 500;

/// The idle timeout of the node for connections that have never sent a request.
const IDLE_TIME: Duration = Duration::from_secs(10);

/// The highest median duration of reads by other clients.
const READ_MAX: Duration = Duration::from_millis(250);

/// Raises the limit of open files, and returns how many connections are possible.
fn raise_file_limit() -> u64 {
    let wanted = CONNECTIONS + OTHER_FILES;
    let old = getrlimit(Resource::Nofile);
    let maximum = old.maximum.map(|maximum| maximum.max(wanted));
    let new = Rlimit { current: maximum, maximum };
    // Only root may raise the hard limit.
    if setrlimit(Resource::Nofile, new).is_err() {
        let within = Rlimit { current: old.maximum, maximum: old.maximum };
        setrlimit(Resource::Nofile, within).unwrap();
    }
    let files = getrlimit(Resource::Nofile).current.unwrap_or(wanted);
    CONNECTIONS.min(files.saturating_sub(OTHER_FILES))
}

fn is_closed(stream: &mut TcpStream) -> bool {
    match stream.read(&mut [0; 16]) {
        Ok(0) => true,
        Ok(_) => panic!("a response without a request"),
        Err(error) => error.kind() != ErrorKind::WouldBlock,
    }
}

fn idle(tally: &mut Tally) -> Result<(), String> {
    let count = raise_file_limit();
    if count < CONNECTIONS {
        tally
            .note(format!("only {count} connections: the hard limit of open files allows no more"));
    }
    let mut grown_most = 0;
    // A round takes about 12 seconds.
    for _ in 0..tally.rounds_wanted.div_ceil(4) {
        let folder = tempfile::tempdir().unwrap();
        let more = ["--connections-max", "10100"];
        let node = Node::start(folder.path(), &more);
        let load = Load::start(vec![node.url.clone()], 0);
        load.wait_for_writes(300);
        let before = node.process().resident_bytes();
        let began = Instant::now();
        let address = node.url.trim_start_matches("http://");
        let mut connections: Vec<TcpStream> = Vec::new();
        while (connections.len() as u64) < count {
            let burst = BURST.min(count as usize - connections.len());
            connections.extend((0..burst).map(|_| TcpStream::connect(address).unwrap()));
            node.wait_for_metric("likewise_http_connections", DETECTION_TIMEOUT, |open| {
                open >= connections.len() as f64
            });
        }
        for connection in &connections {
            connection.set_nonblocking(true).unwrap();
        }
        let opened = began.elapsed();
        tally.worst("all connections opened", opened);
        let reader = Reader::start(&node.url);
        load.wait_for_writes(300);
        let grown = node.process().resident_bytes().saturating_sub(before);
        grown_most = grown.max(grown_most);
        let times = reader.stop();
        assert!(times.median < READ_MAX, "slow reads by other clients: {times:?}");
        tally.worst("p99 of reads by other clients", times.p99);
        wait_until("idle connections are closed", TIMEOUT, || {
            connections.retain_mut(|stream| !is_closed(stream));
            check(connections.is_empty(), || format!("{} are open", connections.len()))
        });
        let lasted = began.elapsed();
        assert!(lasted >= IDLE_TIME, "closed before the idle timeout, after {lasted:?}");
        tally.worst("last idle connection closed", lasted);
        let record = tally.stop(load);
        tally.audit_all(&[&node], &record);
        tally.rounds += 1;
    }
    tally.note(format!("{:.0} MB more memory", grown_most as f64 / 1e6));
    Ok(())
}
