//! An undo after the node of the follower was cut off from its cluster.

use likewise_harness::cluster::Cluster;
use likewise_harness::node::{FAULTS, ONE_COPY};
use likewise_harness::record::wait_until_equal;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use super::super::{Site, files};
use super::users;

const WARNING: &str = "warning: the backed-up node was not current";

fn now() -> String {
    humantime::format_rfc3339_millis(std::time::SystemTime::now()).to_string()
}

#[test]
fn marked_restore_points_bound_the_period_and_cause_a_warning() {
    // The node takes writes while it is cut off.
    let mut cluster = Cluster::start_with(3, &[FAULTS, ONE_COPY]);
    let mut site = Site { node: cluster.nodes.remove(2), ..Site::new() };
    let follower = site.follow(&[]);
    site.save(&follower, &["like p ann", "like p bob", "like p cid"]);
    let series = site.series().remove(0);

    site.node.cut(&[&cluster.nodes[0].address, &cluster.nodes[1].address]);
    follower.wait_for_log("recent likes may be missing", 1);
    // The first new point may have been fetched before the write.
    let save = |site: &Site, write: &str| {
        let count =
            || files(&series).iter().filter(|file| file.extension().unwrap() == "point").count();
        site.write(&[write]);
        for _ in 0..2 {
            let before = count();
            site.write(&[&format!("like q user{before}")]);
            wait_until("the follower writes a piece", TIMEOUT, || {
                check(count() > before, String::new)
            });
        }
    };
    save(&site, "unlike p ann");
    let since = now();
    save(&site, "unlike p bob");
    let until = now();
    save(&site, "like q ann");
    save(&site, "unlike p cid");

    site.node.cut(&[]);
    wait_until_equal(&[&site.node, &cluster.nodes[0], &cluster.nodes[1]]);
    follower.wait_for_log("the node is current again", 1);
    let healed = site.save(&follower, &[]);

    let dry_run = site.undo("unlikes p --dry-run", [&since, &until], "");
    assert!(dry_run.stderr.contains(WARNING), "{dry_run:?}");
    assert!(dry_run.stdout.ends_with("would bring back 1 like\n"), "{dry_run:?}");
    for words in ["deletions", "unlikes p"] {
        let ended = site.undo(words, [&since, &until], "");
        assert!(ended.code == Some(0) && ended.stderr.contains(WARNING), "{ended:?}");
    }
    assert_eq!(users(&site.node, "p", "like"), ["bob"]);
    let later = site.undo("deletions", [&healed, "0s"], "");
    assert!(later.code == Some(0) && !later.stderr.contains("warning"), "{later:?}");
}
