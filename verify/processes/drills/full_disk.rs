//! The disk of a node becomes full while clients write, and then has space again.

use std::fs::File;
use std::io::Write;
use std::path::Path;
use std::time::Instant;

use likewise_harness::binary::run;
use likewise_harness::bulk::Ballast;
use likewise_harness::client::agent;
use likewise_harness::node::{Node, Setup};
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use super::Drill;
use super::disks::MountedDisk;
use super::reader::Reader;
use super::tally::Tally;
use super::trio::Trio;

pub(crate) const FULL: Drill = Drill {
    name: "full-disk",
    fault: "disk full and writes refused; in every second round `kill -9` and restart while full; then space freed, and writes resume without a restart",
    waits: false,
    run: full,
};

/// The free space is enough for one segment of 16 MiB, and for a second one only after the filler file is removed.
const DISK_BYTES: usize = 44 << 20;
const FILLER_BYTES: usize = 20 << 20;

const WRITES: usize = 100;

fn full(tally: &mut Tally) -> Result<(), String> {
    for round in 0..tally.rounds_wanted {
        let disk = MountedDisk::in_memory(DISK_BYTES)?;
        let filler = disk.path().join("filler");
        let mut file = File::create(&filler).unwrap();
        file.write_all(&vec![1; FILLER_BYTES]).unwrap();
        let mut trio = Trio::start(&disk.path());
        trio.load.wait_for_writes(WRITES);
        let mut ballast = Ballast::default();
        let refused = loop {
            if let Err(refused) = ballast.grow(&trio.faulty.url) {
                break refused;
            }
        };
        tally.rounds += 1;
        for refusal in [refused, trio.refused()] {
            assert_eq!((refusal.status, &*refusal.problem), (503, "/problems/read-only"));
            for word in ["no space for", "free space", "reads go on", "safe"] {
                assert!(refusal.detail.contains(word), "{refusal:?} does not contain {word:?}");
            }
            tally.note(format!("refused with {}", refusal.status));
        }
        assert_eq!(trio.faulty.readiness().unwrap(), 503, "/readyz of a node with a full disk");
        let reader = Reader::start(&trio.faulty.url);
        trio.assert_served(WRITES);
        tally.worst("p99 of reads while full", reader.stop().p99);
        if round % 2 == 1 {
            let before = trio.load.record();
            trio.faulty.kill();
            trio.faulty.restart();
            trio.assert_served(WRITES);
            let folder = tempfile::tempdir().unwrap();
            let copy = rescue(&trio.faulty, folder.path());
            trio.audit_faulty(&copy, tally, &before);
            tally.audit_ballast(&copy.url, &ballast);
        }
        // Later writes must succeed because of the freed space, so the disk must still be full.
        trio.refused();
        std::fs::remove_file(&filler).unwrap();
        drop(file);
        let began = Instant::now();
        wait_until_writable(&trio);
        tally.worst("writes resumed after space was freed", began.elapsed());
        trio.load.wait_for_writes(WRITES);
        while let Err(refused) = ballast.grow(&trio.faulty.url) {
            assert!(began.elapsed() < TIMEOUT, "{refused:?}");
        }
        let (nodes, _folder) = trio.finish(tally);
        for node in &nodes {
            tally.audit_ballast(&node.url, &ballast);
        }
        tally.count_ballast(&ballast);
    }
    Ok(())
}

/// Waits until the node accepts writes again.
fn wait_until_writable(trio: &Trio) {
    let url = format!("{}/v1/posts/probe/likes/ann?seen=0", trio.faulty.url);
    wait_until("writes succeed again", TIMEOUT, || {
        let answer = agent(TIMEOUT).put(&url).send_empty().map_err(|error| error.to_string())?;
        check(answer.status() == 200, || answer.status().to_string())
    });
}

/// Restores the likes of a node that is behind into a new node. The node itself refuses an export.
fn rescue(node: &Node, folder: &Path) -> Node {
    let url = format!("{}/v1/backup?rescue=true", node.url);
    let response = agent(TIMEOUT).get(url).call().unwrap();
    assert_eq!(response.status(), 200);
    let file = folder.join("rescue.backup");
    let mut backup = response.into_body().into_reader();
    std::io::copy(&mut backup, &mut File::create(&file).unwrap()).unwrap();
    let copy = Setup::single(&folder.join("data")).start();
    let restore = run(&["restore", file.to_str().unwrap(), "--url", &copy.url]);
    assert!(restore.status.success(), "{restore:?}");
    copy
}
