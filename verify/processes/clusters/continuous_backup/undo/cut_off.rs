//! An undo after the node of the follower was cut off from its cluster.

use likewise_harness::client::get;
use likewise_harness::cluster::Cluster;
use likewise_harness::node::FAULTS;
use likewise_harness::record::wait_until_equal;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use super::super::{Site, files};
use super::{run_with_input, users};

const WARNING: &str = "warning: the backup has a gap";

fn now() -> String {
    humantime::format_rfc3339_millis(std::time::SystemTime::now()).to_string()
}

#[test]
fn the_restore_points_of_a_node_that_was_cut_off_are_a_gap() {
    let mut cluster = Cluster::start_with(3, &[FAULTS]);
    let mut site = Site { node: cluster.nodes.remove(2), ..Site::new() };
    let follower = site.follow(&[]);
    site.save(&follower, &["like p ann"]);
    let series = site.series().remove(0);

    site.node.cut(&[&cluster.nodes[0].address, &cluster.nodes[1].address]);
    follower.wait_for_log("recent likes may be missing", 1);
    let wait_for_piece = |site: &Site, user: &str| {
        let count =
            || files(&series).iter().filter(|file| file.extension().unwrap() == "point").count();
        let before = count();
        site.write(&[&format!("like q {user}")]);
        wait_until("the follower writes a piece", TIMEOUT, || check(count() > before, String::new));
    };
    wait_for_piece(&site, "ann");
    let since = now();
    let table = "post,user\np,test\n";
    assert_eq!(run_with_input(&cluster.nodes[0].url, &["import", "-"], table).code, Some(0));
    // The backup gets the import only after further marked points.
    let until = now();
    wait_for_piece(&site, "bob");
    wait_for_piece(&site, "cid");

    site.node.cut(&[]);
    wait_until_equal(&[&site.node, &cluster.nodes[0], &cluster.nodes[1]]);
    follower.wait_for_log("the node is current again", 1);
    let healed = site.save(&follower, &[]);
    assert_eq!(get(&format!("{}/v1/posts/p", site.node.url)).unwrap()["likes"], 2);

    for words in ["deletions", "unlikes p", "import - --dry-run", "import -"] {
        let input = if words.starts_with("import") { table } else { "" };
        let ended = site.undo(words, [&since, &until], input);
        assert!(ended.code == Some(0) && ended.stderr.contains(WARNING), "{ended:?}");
    }
    assert_eq!(users(&site.node, "p", "like"), ["ann"]);
    let later = site.undo("deletions", [&healed, "0s"], "");
    assert!(later.code == Some(0) && !later.stderr.contains("warning"), "{later:?}");
}
