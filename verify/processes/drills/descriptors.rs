//! Clients use up the file descriptors of a node while its journal needs a new segment and a peer restarts.

use std::net::TcpStream;
use std::time::Instant;

use likewise_harness::bulk::{Ballast, Refusal};
use likewise_harness::cluster::{form, wait_until_formed};
use likewise_harness::load::Load;
use likewise_harness::node::{Node, Setup};
use likewise_harness::record::Record;
use likewise_harness::wait::{DETECTION_TIMEOUT, check, wait_until};
use rustix::process::{Resource, Rlimit, getrlimit, prlimit};

use super::Drill;
use super::reader::Reader;
use super::tally::Tally;

pub(crate) const EXHAUSTED: Drill = Drill {
    name: "no-descriptors",
    fault: "one of three voters out of file descriptors because of 100 connections, while its journal needs files and a peer restarts; connections closed; no descriptor at all; `kill -9`",
    waits: false,
    run: exhausted,
};

/// Connections that exceed the limit of open files.
const CONNECTIONS: usize = 100;

/// Free descriptors of the node after the limit is lowered.
const FREE: usize = 8;

/// More ballast writes, half a megabyte each, than two segments can hold.
const GROWTHS: usize = 70;

const WRITES: usize = 200;

fn open_files(node: &Node) -> usize {
    std::fs::read_dir(format!("/proc/{}/fd", node.process().id())).unwrap().count()
}

fn exhausted(tally: &mut Tally) -> Result<(), String> {
    let folder = tempfile::tempdir().unwrap();
    let setups = ["a", "b", "c"].map(|name| Setup::new(name, folder.path()));
    let [mut node, mut peer, third] = form(setups).try_into().unwrap();
    let mut ballast = Ballast::default();
    let mut all = Record::default();
    for round in 0..tally.rounds_wanted {
        let load = Load::start(vec![node.url.clone()], round * 100_000);
        let reader = Reader::start(&node.url);
        load.wait_for_writes(WRITES);
        // This opens a connection that the client keeps.
        ballast.grow(&node.url).unwrap();
        exhaust(&node, &mut peer, &mut ballast, tally);
        tally.worst("p99 of reads during the fault", reader.stop().p99);
        wait_until_formed(&[&node, &peer, &third]);
        wait_until("a new connection is served", DETECTION_TIMEOUT, || node.check_ready());
        load.wait_for_writes(WRITES);
        node.kill();
        node.restart();
        node.wait_until_ready();
        all.merge(&tally.stop(load));
        tally.audit_all(&[&node, &peer, &third], &all);
        tally.audit_ballast(&node.url, &ballast);
        tally.rounds += 1;
    }
    tally.count_ballast(&ballast);
    Ok(())
}

fn exhaust(node: &Node, peer: &mut Node, ballast: &mut Ballast, tally: &mut Tally) {
    let files = open_files(node) + FREE;
    // Only the soft limit changes.
    let maximum = getrlimit(Resource::Nofile).maximum;
    let limit = Rlimit { current: Some(files as u64), maximum };
    prlimit(Some(node.process().pid()), Resource::Nofile, limit).unwrap();
    let address = node.url.trim_start_matches("http://");
    let connections: Vec<TcpStream> =
        (0..CONNECTIONS).map(|_| TcpStream::connect(address).unwrap()).collect();
    wait_until("all descriptors are used", DETECTION_TIMEOUT, || {
        let open = open_files(node);
        check(open >= files, || format!("{open} of {files} files"))
    });
    peer.kill();
    peer.restart();
    // The journal has already opened the file of its next segment, so it can still rotate once.
    for _ in 0..GROWTHS {
        if let Err(refused) = ballast.grow(&node.url) {
            assert_explained(&refused);
            tally.count("writes refused without a free descriptor", 1);
            break;
        }
    }
    node.expect_log("can't accept connections");
    drop(connections);
    wait_until_writable(node, ballast, "writes resumed after the connections closed", tally);

    // With this limit the node can't open any file.
    let none = Rlimit { current: Some(3), maximum };
    prlimit(Some(node.process().pid()), Resource::Nofile, none).unwrap();
    let refused = (0..GROWTHS).find_map(|_| ballast.grow(&node.url).err());
    assert_explained(&refused.expect("writes succeeded without a free descriptor"));
    tally.count("writes refused without a free descriptor", 1);
    prlimit(Some(node.process().pid()), Resource::Nofile, limit).unwrap();
    wait_until_writable(node, ballast, "writes resumed after the limit was raised", tally);
}

fn assert_explained(refused: &Refusal) {
    assert_eq!((refused.status, &*refused.problem), (503, "/problems/read-only"), "{refused:?}");
    for word in ["open files", "limit", "reads go on"] {
        assert!(refused.detail.contains(word), "{refused:?} does not contain {word:?}");
    }
}

fn wait_until_writable(node: &Node, ballast: &mut Ballast, what: &'static str, tally: &mut Tally) {
    let began = Instant::now();
    wait_until("writes succeed again", DETECTION_TIMEOUT, || {
        ballast.grow(&node.url).map_err(|refused| refused.detail)
    });
    tally.worst(what, began.elapsed());
}
