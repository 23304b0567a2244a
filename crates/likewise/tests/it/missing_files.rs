//! Another program deletes, renames, replaces or empties the files of a running node.

use std::fs;
use std::path::Path;

use likewise_harness::binary;
use likewise_harness::cluster::form;
use likewise_harness::command::{output, run};
use likewise_harness::node::{Node, Setup};
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use crate::check::findings;

const FIRST_SEGMENT: &str = "journal-0000000001.log";

fn wait_for_findings(node: &Node, expected: &[&str]) {
    wait_until("the check has the expected findings", TIMEOUT, || {
        let found = findings(node, &["--accept=no-backup"]);
        check(found == expected, || format!("{found:?}"))
    });
}

fn node_with_a_like(data: &Path) -> Node {
    let node = Node::start(data, &[]);
    output(&node.url, &["like", "p", "ann"]);
    node
}

/// A node whose first segment is older than its only snapshot.
fn node_with_a_snapshot(data: &Path) -> Node {
    let mut node = node_with_a_like(data);
    let likes: Vec<String> =
        (0..4_000).map(|post| format!(r#"{{"post":"{post:0>400}","user":"ann"}}"#)).collect();
    ureq::post(format!("{}/v1/likes", node.url)).send(likes.join("\n")).unwrap();
    assert!(node.stop().success());
    node.restart();
    node
}

#[test]
fn a_node_whose_journal_is_destroyed_refuses_writes_and_its_backup_saves_the_likes() {
    let slips: [fn(&Path); 4] = [
        |data| fs::remove_dir_all(data).unwrap(),
        |data| fs::remove_file(data.join(FIRST_SEGMENT)).unwrap(),
        |data| fs::write(data.join(FIRST_SEGMENT), "").unwrap(),
        |data| {
            fs::copy(data.join(FIRST_SEGMENT), data.join("copy")).unwrap();
            fs::rename(data.join("copy"), data.join(FIRST_SEGMENT)).unwrap();
        },
    ];
    for (slip, durability) in slips.into_iter().zip(["always", "interval", "always", "never"]) {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path().join("data");
        let mut node = Node::start(&data, &["--durability", durability]);
        output(&node.url, &["like", "p", "ann"]);
        slip(&data);
        assert!(node.wait_for_log("the journal has failed").contains("/v1/backup?rescue=true"));
        wait_until("the check has both findings", TIMEOUT, || {
            let found = findings(&node, &["--accept=no-backup,no-syncs"]);
            check(found == ["not-writable", "files-missing"], || format!("{found:?}"))
        });
        assert_eq!(node.readiness(), Ok(503));
        let like = ureq::put(format!("{}/v1/posts/p/likes/bob", node.url)).send_empty();
        assert!(matches!(like, Err(ureq::Error::StatusCode(503))), "{like:?}");

        let backup = folder.path().join("backup");
        output(&node.url, &["backup", backup.to_str().unwrap()]);
        let new = Node::in_memory();
        output(&new.url, &["restore", backup.to_str().unwrap()]);
        output(&new.url, &["count", "p", "--expect", "1"]);
    }
}

#[test]
fn a_renamed_folder_is_a_finding_until_it_is_back_and_stops_no_write() {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().join("data");
    let aside = folder.path().join("aside");
    let mut node = node_with_a_like(&data);
    fs::rename(&data, &aside).unwrap();
    node.wait_for_log("give it its old name again");
    wait_for_findings(&node, &["files-missing"]);
    output(&node.url, &["like", "p", "bob"]);

    fs::rename(&aside, &data).unwrap();
    wait_for_findings(&node, &[]);
    node.kill();
    node.restart();
    output(&node.url, &["count", "p", "--expect", "2"]);
}

#[test]
fn a_copy_in_the_place_of_the_folder_is_a_finding() {
    let folder = tempfile::tempdir().unwrap();
    let link = folder.path().join("data");
    let original = folder.path().join("original");
    fs::create_dir(&original).unwrap();
    std::os::unix::fs::symlink(&original, &link).unwrap();
    let node = node_with_a_like(&link);
    let copy = folder.path().join("copy");
    fs::create_dir(&copy).unwrap();
    for name in ["store", FIRST_SEGMENT] {
        fs::copy(original.join(name), copy.join(name)).unwrap();
    }
    // The exchange is one step, so the node never finds the path without files.
    point(&link, &copy);
    wait_for_findings(&node, &["files-missing"]);

    // A link to itself makes each look fail with an error that says nothing about the files.
    point(&link, &link);
    wait_for_findings(&node, &[]);
    output(&node.url, &["like", "p", "bob"]);
}

fn point(link: &Path, target: &Path) {
    let new_link = link.with_extension("new");
    std::os::unix::fs::symlink(target, &new_link).unwrap();
    fs::rename(new_link, link).unwrap();
}

#[test]
fn only_the_files_that_a_start_needs_are_missed() {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().join("data");
    let aside = folder.path().join("aside");
    let node = node_with_a_snapshot(&data);
    fs::remove_file(data.join(FIRST_SEGMENT)).unwrap();
    for name in ["snapshot-0000000001.snap", "store"] {
        fs::rename(data.join(name), &aside).unwrap();
        wait_for_findings(&node, &["files-missing"]);
        assert!(run(&node.url, &["check", "--json"]).stdout.contains(name));
        output(&node.url, &["like", "p", name]);
        fs::rename(&aside, data.join(name)).unwrap();
        wait_for_findings(&node, &[]);
    }
}

#[test]
fn the_watch_follows_the_journal_into_a_new_segment_and_the_peers_hear_of_its_loss() {
    let folder = tempfile::tempdir().unwrap();
    let setup = |name| Setup::new(name, folder.path());
    let setups = [setup("harmed").with(&["--erase-within=1s"]), setup("peer"), setup("third")];
    let [mut harmed, mut peer, _third] = form(setups).try_into().unwrap();
    output(&harmed.url, &["like", "p", "ann"]);
    output(&harmed.url, &["erase", "ann"]);
    // An erasure takes three snapshots. After them, the journal begins no further segment.
    harmed
        .wait_for_metric("likewise_journal_snapshots_total", TIMEOUT, |snapshots| snapshots >= 3.0);
    for entry in fs::read_dir(&harmed.setup.data).unwrap() {
        let path = entry.unwrap().path();
        if path.extension().is_some_and(|extension| extension == "log") {
            // The journal may have just removed an old segment itself.
            let _ = fs::remove_file(path);
        }
    }
    harmed.wait_for_log("the journal has failed");
    peer.wait_for_log("On harmed, the data folder or its file journal-");

    // A node that has fallen behind refuses a plain backup, but not the download that the log advises.
    output(&peer.url, &["like", "p", "bob"]);
    harmed.wait_for_log("harmed is behind");
    let rescue = ureq::get(format!("{}/v1/backup?rescue=true", harmed.url)).call().unwrap();
    let backup = folder.path().join("rescue.backup");
    fs::write(&backup, rescue.into_body().read_to_vec().unwrap()).unwrap();
    output(&peer.url, &["restore", "--check", backup.to_str().unwrap()]);
}

#[test]
fn the_secret_for_visitors_and_the_files_of_a_shard_are_missed_too() {
    let folder = tempfile::tempdir().unwrap();
    let tokens = folder.path().join("tokens").display().to_string();
    let token = binary::run(&["token", "admin", "--name", "admin", "--add-to", &tokens]).stdout;
    let token_file = folder.path().join("token").display().to_string();
    fs::write(&token_file, token).unwrap();
    let with_visitors = ["--tokens-file", &tokens, "--anonymous"];
    let with_shards = [
        "--tokens-file",
        &tokens,
        "--shards=a,b",
        "--shard=a",
        "--cluster=127.0.0.1:0",
        "--voters=tested",
    ];
    for (name, flags) in [("anonymous.key", &with_visitors[..]), ("shards", &with_shards)] {
        let data = folder.path().join(name);
        let node = Node::start(&data, flags);
        let wait_until_missed = |expected: bool| {
            wait_until("the check has noticed the change", TIMEOUT, || {
                let report = run(&node.url, &["check", "--json", "--token-file", &token_file]);
                let is_missed = report.stdout.contains(&format!("its file {name} was deleted"));
                check(is_missed == expected, || format!("{report:?}"))
            });
        };
        let file = data.join(name);
        let content = fs::read(&file).unwrap();
        fs::write(&file, "").unwrap();
        wait_until_missed(true);
        fs::write(&file, content).unwrap();
        wait_until_missed(false);
        fs::remove_file(&file).unwrap();
        wait_until_missed(true);
    }
}
