//! This release and the real binary of the previous one take a target over from each other, on empty disks.

use std::path::PathBuf;

use likewise_harness::binary;
use likewise_harness::bucket::Bucket;
use likewise_harness::site::Site;
use likewise_harness::writes::{Write, likes, monday, tuesday, wednesday};

use super::in_bucket::{assert_restores, save, series, site_in};

/// Each release takes over twice. `leave` sends the last writes of a node, and ends the node.
fn take_turns(leave: fn(&mut Site, &Bucket, Vec<Write>)) {
    let previous = std::env::var_os("LIKEWISE_PREVIOUS_BINARY");
    let previous = previous.expect("set LIKEWISE_PREVIOUS_BINARY, or use `.ci/run update`");
    let releases = [PathBuf::from(previous), binary::path()];
    assert_ne!(releases[0], releases[1], "an update needs two binaries");
    let bucket = Bucket::start(|_| None);
    let mut site = site_in(&bucket);
    let days = [monday(), tuesday(), wednesday(), likes("blog", 0..2), Vec::new()];
    for (release, writes) in releases.iter().cycle().zip(days) {
        site.node_mut().setup.binary.clone_from(release);
        assert_restores(&mut site);
        // So the last writes are not in the first piece of the node.
        save(&mut site, &bucket, []);
        leave(&mut site, &bucket, writes);
    }
    assert_eq!(series(&bucket.objects()).len(), 1, "each release continues the series");
}

#[test]
fn each_release_takes_the_target_over_after_a_clean_stop_of_the_other_release() {
    take_turns(|site, _, writes| {
        site.send(writes);
        site.stop();
    });
}

#[test]
fn each_release_takes_the_target_over_after_a_kill_of_the_other_release() {
    take_turns(|site, bucket, writes| {
        save(site, bucket, writes);
        site.kill();
    });
}
