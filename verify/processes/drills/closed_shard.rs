//! The disk of a node fails, and then its shard is closed. That node can't hand its slots over, so it keeps likes that
//! no longer change. No other node may answer with them.

use likewise_harness::bulk::write_all;
use likewise_harness::client::{fetch, get};
use likewise_harness::export::{export, missing};
use likewise_harness::growing::{Growing, Holder};
use likewise_harness::load::Load;
use likewise_harness::record::Record;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use super::Drill;
use super::disks::MountedDisk;
use super::read_only::DISK_BYTES;
use super::tally::Tally;

pub(crate) const FAILED_DISK: Drill = Drill {
    name: "closed-shard",
    fault: "disk of one of six voters fails, then its shard is closed",
    waits: false,
    run: close_with_a_failed_disk,
};

/// The node whose disk fails.
const FAULTY: &str = "b-1";

const WRITES: usize = 200;

fn close_with_a_failed_disk(tally: &mut Tally) -> Result<(), String> {
    for _ in 0..tally.rounds_wanted {
        let disk = MountedDisk::in_a_file(DISK_BYTES)?;
        let folder = tempfile::tempdir().unwrap();
        let data = disk.path().join(FAULTY);
        std::fs::create_dir(&data).unwrap();
        std::os::unix::fs::symlink(&data, folder.path().join(FAULTY)).unwrap();
        let mut cluster = Growing::new(folder.path());
        for shard in ["a", "b"] {
            cluster.add_in_zones(shard, 3, &["--shards", "a,b"]);
        }
        let mut record = Record::default();
        write_all(cluster.node("a-2"), 0, WRITES, &mut record);
        cluster.wait_until_equal();
        // This node asks the faulty one, which is in its zone. It gets no writes, whose refusals would make it ask another.
        get(&format!("{}/v1/total", cluster.node("a-1").url)).unwrap();

        disk.remount("abort");
        cluster.shard(&["close", "b"]);
        wait_until_the_others_have_moved(&cluster);
        let load = Load::start(vec![cluster.node("a-2").url.clone()], WRITES);
        load.wait_for_writes(WRITES);
        record.merge(&tally.stop(load));

        wait_until("the faulty node says that it is behind", TIMEOUT, || {
            let (status, body) = fetch(&format!("{}/readyz/reads", cluster.node(FAULTY).url))?;
            check(status == 503, || format!("{status}: {body}"))
        });
        for node in cluster.running().filter(|node| node.setup.name != FAULTY) {
            wait_until(&format!("{} answers with all likes", node.setup.name), TIMEOUT, || {
                let lacking = missing(&export(&node.url).0, &record);
                check(lacking.is_empty(), || format!("{} are missing", lacking.len()))
            });
            tally.audit(&node.url, &record, || record.clone());
        }
        tally.rounds += 1;
    }
    Ok(())
}

/// Waits until the nodes of shard `a` hold all slots, and the healthy nodes of shard `b` serve none.
fn wait_until_the_others_have_moved(cluster: &Growing) {
    wait_until("the healthy nodes have moved the slots", TIMEOUT, || {
        let survey = cluster.survey()?;
        let owner = &survey.shards[0];
        let is_taken = owner.nodes.iter().all(|node| node.held == owner.slots);
        let has_given = |node: &Holder| node.name == FAULTY || node.outgoing + node.held == 0;
        let is_given = survey.shards[1..].iter().flat_map(|shard| &shard.nodes).all(has_given);
        check(survey.owners() == ["a"] && is_taken && is_given, || format!("{survey:?}"))
    });
}
