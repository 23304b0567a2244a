//! The disk of a running node becomes read-only, as ext4 does after an error, and still is at the next start.

use super::Drill;
use super::disks::MountedDisk;
use super::reader::Reader;
use super::tally::Tally;
use super::trio::Trio;

pub(crate) const READ_ONLY: Drill = Drill {
    name: "read-only-disk",
    fault: "disk of a running node becomes read-only; start refused; restart after it is writable again",
    waits: false,
    run: read_only,
};

/// Space for a few segments of 16 MiB.
pub(crate) const DISK_BYTES: u64 = 96 << 20;

const WRITES: usize = 100;

fn read_only(tally: &mut Tally) -> Result<(), String> {
    for _ in 0..tally.rounds_wanted {
        let mut disk = MountedDisk::in_a_file(DISK_BYTES)?;
        let mut trio = Trio::start(&disk.path());
        trio.load.wait_for_writes(1 + tally.random.below(3 * WRITES));
        // After an error of the device, ext4 becomes read-only and every write fails.
        disk.remount("abort");
        tally.rounds += 1;
        let refusal = trio.refused();
        assert_eq!((refusal.status, &*refusal.problem), (503, "/problems/read-only"));
        // ext4 gives another error to a sync that is already waiting for the disk at that moment.
        let is_sync = refusal.detail.contains("can't sync");
        let names_cause = refusal.detail.contains("Read-only file system")
            || is_sync && refusal.detail.contains("Input/output error");
        assert!(names_cause, "{refusal:?} does not name the error of the disk");
        for word in ["check the disk", "restart the node", "reads go on"] {
            assert!(refusal.detail.contains(word), "{refusal:?} does not contain {word:?}");
        }
        tally.note(format!("refused with {}", refusal.status));
        let reader = Reader::start(&trio.faulty.url);
        trio.assert_served(WRITES);
        tally.worst("p99 of reads while read-only", reader.stop().p99);
        let before = trio.load.record();
        trio.faulty.kill();

        // The journal of the file system must be replayed while the device is writable.
        disk.unmount();
        disk.mount(&["-o", "loop"])?;
        disk.remount("ro");
        let http = trio.faulty.url.trim_start_matches("http://").to_owned();
        trio.faulty.setup.http = http;
        trio.faulty.setup.cluster = Some(trio.faulty.address.clone());
        let log = trio.faulty.try_start().expect_err("the node started on a read-only disk");
        for word in ["Read-only file system", "check the disk", "faulty"] {
            assert!(log.contains(word), "{log:?} does not contain {word:?}");
        }
        tally.note("start refused with folder and cause".to_owned());

        disk.remount("rw");
        trio.faulty.restart();
        trio.audit_faulty(&trio.faulty, tally, &before);
        trio.load.wait_for_writes(WRITES);
        drop(trio.finish(tally));
    }
    Ok(())
}
