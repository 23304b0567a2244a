//! `likewise check` at one or two nodes. `verify/processes` has the table of slips in whole clusters.

use std::path::Path;
use std::process::Command;

use likewise_harness::binary;
use likewise_harness::client::fetch;
use likewise_harness::command::{output, run};
use likewise_harness::follower::Follower;
use likewise_harness::node::{Node, Setup};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::Value;

/// These findings depend on where the machine keeps its temporary files.
const OF_MACHINE: &str = "--accept=folder-not-lasting,disk-low";

/// The names of the findings that are not accepted. Checks that the exit code fits them.
pub(crate) fn findings(node: &Node, more: &[&str]) -> Vec<String> {
    let ended = run(&node.url, &[&["check", "--json", OF_MACHINE], more].concat());
    let report: Value = serde_json::from_str(&ended.stdout).unwrap();
    let open = report["findings"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|finding| finding["accepted"] == false);
    let names: Vec<String> =
        open.map(|finding| finding["name"].as_str().unwrap().to_owned()).collect();
    assert_eq!(ended.code, Some(i32::from(!names.is_empty())), "{ended:?}");
    names
}

fn path(folder: &Path, name: &str) -> String {
    folder.join(name).to_str().unwrap().to_owned()
}

fn finding_metrics(node: &Node) -> String {
    let (_, text) = fetch(&format!("{}/metrics", node.url)).unwrap();
    text.split_inclusive('\n').filter(|line| line.starts_with("likewise_check_finding")).collect()
}

#[test]
fn a_first_try_lacks_only_a_backup_and_raises_no_alert_for_that() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(&folder.path().join("data"), &[]);
    assert_eq!(findings(&node, &[]), ["no-backup"]);
    assert!(finding_metrics(&node).contains("{finding=\"no-backup\"} 0"));
    let text = run(&node.url, &["check"]).stdout;
    assert!(text.lines().take(6).all(|line| line.contains('?')), "{text}");
    assert!(text.contains("\nno-backup\n  No backup was taken from tested"), "{text}");

    assert!(findings(&node, &["--accept", "no-backup"]).is_empty());
    let misspelled = run(&node.url, &["check", "--accept", "no-backups"]);
    assert!(
        misspelled.code == Some(2) && misspelled.stderr.contains("'no-backup'"),
        "{misspelled:?}"
    );

    output(&node.url, &["export", "-"]);
    assert_eq!(findings(&node, &[]), ["no-backup"], "an export is no backup");
    output(&node.url, &["backup", &path(folder.path(), "backup")]);
    assert!(findings(&node, &[]).is_empty());
}

#[test]
fn a_follower_counts_as_a_backup_once_it_has_caught_up() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &[]);
    for post in ["p", "q", "r"] {
        output(&node.url, &["like", post, "ann"]);
    }
    let mut cursor = "start".to_owned();
    loop {
        assert_eq!(findings(&node, &[]), ["no-backup"]);
        let page =
            ureq::get(format!("{}/v1/backup?limit=1&after={cursor}", node.url)).call().unwrap();
        if page.headers()["likewise-more"] == "false" {
            break;
        }
        cursor = page.headers()["likewise-next"].to_str().unwrap().to_owned();
    }
    assert_ne!(cursor, "start");
    assert!(findings(&node, &[]).is_empty());
}

/// The binary, in a process that can't write a byte to any file.
fn without_room() -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", "trap '' XFSZ && ulimit -f 0 && exec \"$@\"", "sh"]);
    command.arg(binary::command().get_program());
    command
}

#[test]
fn a_download_that_is_not_stored_or_is_a_rescue_is_no_backup() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(&folder.path().join("data"), &[]);
    output(&node.url, &["like", "p", "ann"]);

    for file in [path(folder.path(), "backup").as_str(), "-"] {
        let mut command = without_room();
        command.args(["backup", file, "--url", &node.url]);
        command.stdout(std::fs::File::create(folder.path().join("output")).unwrap());
        let ended = command.output().unwrap();
        assert!(String::from_utf8_lossy(&ended.stderr).contains("File too large"), "{ended:?}");
        assert_eq!(findings(&node, &[]), ["no-backup"], "the write to {file} has failed");
    }

    let url = format!("{}/v1/backup", node.url);
    let download = |url: &str| ureq::get(url).call().unwrap().body_mut().read_to_vec().unwrap();
    for query in ["rescue=true", "after=now&rescue=true", "after=start&rescue=true"] {
        download(&format!("{url}?{query}"));
        assert_eq!(findings(&node, &[]), ["no-backup"], "{query} is no backup");
    }
    ureq::head(format!("{url}?after=start")).call().unwrap();
    assert_eq!(findings(&node, &[]), ["no-backup"], "a HEAD gets no likes");
    download(&url);
    assert!(findings(&node, &[]).is_empty(), "the download of a script counts");
}

#[cfg(target_os = "linux")]
#[test]
fn a_stored_backup_of_a_read_only_node_counts() {
    use rustix::process::{Pid, Resource, Rlimit, prlimit};

    let folder = tempfile::tempdir().unwrap();
    let ignoring_signal = ["sh", "-c", "trap '' XFSZ && exec \"$@\"", "sh"];
    let node = Setup::single(&folder.path().join("data")).under(&ignoring_signal).start();
    node.wait_until_ready();
    output(&node.url, &["like", "p", "ann"]);
    let pid = Pid::from_raw(node.process().id().cast_signed()).unwrap();
    prlimit(Some(pid), Resource::Fsize, Rlimit { current: Some(1), maximum: Some(1) }).unwrap();
    assert!(ureq::put(format!("{}/v1/posts/p/likes/bob", node.url)).send_empty().is_err());
    wait_until("the node is read-only", TIMEOUT, || {
        let (status, answer) = fetch(&format!("{}/v1/changes?after=now", node.url)).unwrap();
        check(status == 503, || answer)
    });
    let lacks_backup = || findings(&node, &[]).contains(&"no-backup".to_owned());
    assert!(lacks_backup());

    let ended = run(&node.url, &["backup", &path(folder.path(), "backup")]);
    assert!(ended.code == Some(0) && !ended.stderr.contains("won't count"), "{ended:?}");
    assert!(!lacks_backup());
}

#[test]
fn a_follower_counts_only_while_it_stores_its_pieces() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = Node::start(&folder.path().join("data"), &[]);
    let url = node.url.clone();
    let target = path(folder.path(), "backup");
    let failing = Follower::start(without_room(), &target, &url, &[]);
    failing.wait_for_log("the full backup failed", 1);
    assert_eq!(findings(&node, &[]), ["no-backup"]);
    drop(failing);

    let slow = Follower::start(binary::command(), &target, &url, &["--interval", "1h"]);
    slow.wait_for_log("is complete", 1);
    assert!(findings(&node, &[]).is_empty(), "the first restore point counts at once");
    drop(slow);

    let follower = Follower::start(binary::command(), &target, &url, &["--interval", "20ms"]);
    follower.wait_until_saved(&url);
    let wait_until_counted = |node: &Node| {
        wait_until("the follower counts", TIMEOUT, || {
            let found = findings(node, &[]);
            check(found.is_empty(), || format!("{found:?}"))
        });
    };
    // A restart erases the node's record of the backup.
    node.kill();
    node.restart();
    wait_until_counted(&node);

    let moved = folder.path().join("moved");
    std::fs::rename(&target, &moved).unwrap();
    std::fs::write(&target, "a file is in the way").unwrap();
    let wait_for_failures = || {
        let before = follower.metric("failures_total");
        wait_until("the follower fails twice more", TIMEOUT, || {
            check(follower.metric("failures_total") >= before + 2.0, String::new)
        });
    };
    output(&url, &["like", "p", "ann"]);
    wait_for_failures();
    node.kill();
    node.restart();
    wait_for_failures();
    assert_eq!(findings(&node, &[]), ["no-backup"]);
    std::fs::remove_file(&target).unwrap();
    std::fs::rename(&moved, &target).unwrap();
    wait_until_counted(&node);
}

#[test]
fn unsafe_storage_is_found() {
    for (flag, expected) in [("--durability=never", "no-syncs"), ("--in-memory", "in-memory")] {
        let folder = tempfile::tempdir().unwrap();
        let node = Node::start(folder.path(), &[flag]);
        assert_eq!(findings(&node, &["--accept=no-backup"]), [expected]);
    }
}

#[test]
fn an_open_node_on_loopback_is_found_if_a_setting_lets_strangers_in() {
    let local_pages = "--cors-origins=http://localhost:3000,http://127.0.0.1,https://[::1],\
                       http://[::1]:3000,http://app.localhost,chrome-extension://abc";
    let cases: [(&str, &[&str]); 8] = [
        ("--trusted-proxies=127.0.0.1", &["open-node"]),
        ("--cors-origins=*", &["open-node"]),
        ("--cors-origins=http://localhost:3000,https://shop.example", &["open-node"]),
        ("--cors-origins=http://localhost.example", &["open-node"]),
        ("--advertise-http=likes.example:443", &["open-node"]),
        ("--advertise-http=localhost:8080", &[]),
        ("--rate-limit=100", &[]),
        (local_pages, &[]),
    ];
    for (flag, expected) in cases {
        let folder = tempfile::tempdir().unwrap();
        let node = Setup::new("open", folder.path()).sole_voter().with(&[flag]).start();
        node.wait_until_ready();
        assert_eq!(findings(&node, &["--accept=no-backup"]), expected, "{flag}");
        if expected == ["open-node"] {
            let (setting, _) = flag.split_once('=').unwrap();
            assert!(run(&node.url, &["check", "--json"]).stdout.contains(setting));
        }
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_memory_limit_above_that_of_the_system_is_found() {
    use rustix::process::{Resource, Rlimit, prlimit};

    let folder = tempfile::tempdir().unwrap();
    let above_machine = Node::start(&folder.path().join("machine"), &["--memory-max=1000TiB"]);
    assert_eq!(findings(&above_machine, &["--accept=no-backup"]), ["memory-max-too-high"]);

    // The limit of a container can change while its node runs.
    let node = Node::start(&folder.path().join("process"), &["--memory-max=1GiB"]);
    assert!(findings(&node, &["--accept=no-backup"]).is_empty());
    let pid = Some(node.process().pid());
    let limit = Rlimit { current: Some(1_000 << 20), maximum: Some(1_000 << 20) };
    prlimit(pid, Resource::Data, limit).unwrap();
    wait_until("the check names a limit that fits", TIMEOUT, || {
        let report = run(&node.url, &["check", "--json"]).stdout;
        check(report.contains("--memory-max 900MiB"), || report)
    });
}

#[test]
fn only_admins_and_the_log_learn_which_node_is_open() {
    let folder = tempfile::tempdir().unwrap();
    let tokens = path(folder.path(), "tokens");
    let [admin, reader] = ["admin", "read"].map(|permission| {
        let file = path(folder.path(), permission);
        std::fs::write(&file, binary::run(&["token", permission, "--add-to", &tokens]).stdout)
            .unwrap();
        format!("--token-file={file}")
    });
    let setup = |name| Setup::new(name, folder.path()).voters("guarded,forgotten");
    let mut guarded = setup("guarded").with(&["--tokens-file", &tokens]).start();
    let open = setup("forgotten").join(&guarded.address).start();
    guarded.wait_for_log("A client needs no token at forgotten.");
    assert!(findings(&guarded, &[&admin]).contains(&"open-node".to_owned()));

    assert!(run(&guarded.url, &["check", &reader]).stderr.contains("status 403"));
    assert!(!output(&guarded.url, &["members", &reader]).contains("token"));
    wait_until("both nodes have the same metric", TIMEOUT, || {
        let metrics = finding_metrics(&guarded);
        assert!(!metrics.contains("forgotten"), "{metrics}");
        check(metrics.contains("\"open-node\"} 1") && metrics == finding_metrics(&open), || metrics)
    });
}

#[test]
fn a_misspelled_variable_is_named_without_its_value() {
    let setup = Setup::single(Path::new("unused")).with(&["--in-memory"]);
    let warning =
        setup.under(&["env", "LIKEWISE_CLUSTER_KEY=secret"]).start().wait_for_log("WARNING");
    assert!(
        warning.ends_with("LIKEWISE_CLUSTER_KEY; did you mean LIKEWISE_CLUSTER_KEY_FILE?"),
        "{warning}"
    );
}
