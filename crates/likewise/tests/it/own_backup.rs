//! `likewise serve --backup`: the common disasters of one node. `verify/processes` has the rare and the slow ones.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::SystemTime;

use likewise_harness::binary;
use likewise_harness::client::{agent, fetch, metric};
use likewise_harness::command::{output, run};
use likewise_harness::node::{ANY_PORT, Node, Setup};
use likewise_harness::site::{
    CLAIM_FLAG, Site, TICK, TICK_FLAG, Unmounted, likes_of, pieces, restored, serves_within,
    set_flag, target, wait_for_reason,
};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_harness::writes::{Write, likes_after, monday, tuesday, wednesday};
use serde_json::Value;

use crate::check::findings;

/// A node that has had Monday's writes. It has the real times, because a clean stop waits for none of them.
fn site() -> Site {
    let mut site = Site::new(1);
    set_flag(site.node_mut(), TICK_FLAG, None);
    site.boot();
    site.write(monday());
    site
}

fn restores(node: &Node) -> usize {
    node.count_log(|line| line.contains("restored the backup"))
}

#[test]
fn a_killed_node_gets_its_likes_back_on_an_empty_disk() {
    let mut site = Site::start(1);
    site.save([monday(), tuesday()].concat());
    site.kill();
    site.replace_disk(0, None);
    site.boot();
    site.assert_whole();
    assert!(site.node().expect_log("restored the backup").contains("until="));

    // A later restore finds nothing to change, so the node has counted from the right versions.
    site.write(wednesday());
    let restore = run(&site.node().url, &["restore", &target(site.node())]);
    assert_eq!(restore.code, Some(0), "{restore:?}");
    site.assert_whole();
}

#[test]
fn a_clean_stop_stores_the_last_writes_and_an_ordinary_restart_merges_nothing() {
    let mut site = site();
    site.stop();
    site.boot();
    site.write(tuesday());
    site.stop();
    assert_eq!(restores(site.node()), 0);

    site.replace_disk(0, None);
    site.boot();
    site.assert_whole();
    site.node().expect_log("restored the backup");
}

#[test]
fn a_restore_needs_a_flag_if_the_newest_files_of_the_target_are_gone() {
    let mut site = site();
    let target = target(site.node());
    site.stop();
    let of_monday = pieces(&target).len();
    site.boot();
    site.write(tuesday());
    site.stop();
    for piece in &pieces(&target)[of_monday..] {
        std::fs::remove_file(piece).unwrap();
    }
    let node = Node::in_memory();
    let restore = |more: &[&str]| run(&node.url, &[&["restore", &target], more].concat());
    for more in [&[][..], &["--check"], &["--if-exists"], &["--until", "0s", "--skip-erasures"]] {
        let ended = restore(more);
        assert_eq!(ended.code, Some(1), "{more:?}: {ended:?}");
        assert!(ended.stderr.contains("lacks its newest files"), "{more:?}: {ended:?}");
    }
    assert!(likes_of(&node).is_empty());

    let until = "2020-01-01T00:00:00.000Z";
    assert!(restore(&["--until", until]).stderr.contains(&format!("`--until {until} --skip")));

    // Both ways out that the error names work.
    let error = restore(&[]).stderr;
    let flags = Vec::from_iter(error.split('`').filter(|part| part.starts_with("--")));
    assert_eq!(flags.len(), 2, "{error}");
    for flags in flags {
        let node = restored(&target, &Vec::from_iter(flags.split(' '))).unwrap();
        assert_eq!(likes_of(&node), likes_after(&monday()), "{flags}");
    }
    assert!(restore(&["--check", "--skip-damaged"]).stdout.contains("is incomplete"));

    // A folder in place of the file can't be read, which stops nothing.
    let writer = Path::new(&target).join("writer");
    std::fs::remove_file(&writer).unwrap();
    std::fs::create_dir(&writer).unwrap();
    assert_eq!(restore(&[]).code, Some(0));
}

#[test]
fn a_restore_of_a_single_piece_needs_a_flag() {
    let mut site = site();
    site.stop();
    let piece = pieces(&target(site.node())).pop().unwrap();
    let piece = piece.to_str().unwrap();
    for more in [&[][..], &["--check"]] {
        let error = restored(piece, more).unwrap_err();
        assert!(error.contains("only a piece") && error.contains("--skip-damaged"), "{error}");
    }
    assert!(!likes_of(&restored(piece, &["--skip-damaged"]).unwrap()).is_empty());
}

#[test]
fn an_earlier_state_keeps_later_erasures_and_undoes_later_clears() {
    let mut site = Site::start(1);
    let url = site.node().url.clone();
    let command = |line: &str| output(&url, &Vec::from_iter(line.split(' ')));
    for user in ["cleared", "erased", "reopened"] {
        command(&format!("erase {user}"));
        command(&format!("erase {user} --reopen"));
        site.write([Write::Like("p".to_owned(), user.to_owned())]);
    }
    site.save([]);
    let until = humantime::format_rfc3339_millis(SystemTime::now()).to_string();
    for line in ["cleared --likes", "erased", "reopened", "reopened --reopen"] {
        command(&format!("erase {line}"));
    }
    site.stop();
    let likes = likes_of(&restored(&target(site.node()), &["--until", &until]).unwrap());
    let users = likes.iter().filter(|(post, _)| post == "p").map(|(_, user)| user);
    assert_eq!(Vec::from_iter(users), ["cleared"]);
}

#[test]
fn an_empty_node_begins_no_target_without_the_claim_that_it_prints() {
    let mut site = Site::new(1);
    set_flag(site.node_mut(), CLAIM_FLAG, Some("2020-01-01"));
    site.node_mut().launch();
    wait_for_reason(site.node(), "correct --backup, or mount the disk");
    let line = site.node().expect_log(CLAIM_FLAG);
    site.stop();
    assert_eq!(Path::new(&target(site.node())).read_dir().unwrap().count(), 0);

    let (_, date) = line.split_once(&format!("{CLAIM_FLAG} ")).unwrap();
    set_flag(site.node_mut(), CLAIM_FLAG, Some(date.trim()));
    site.boot();
    site.write(monday());
    site.stop();

    // A node with likes needs no claim for a new target.
    let new = site.new_folder();
    set_flag(site.node_mut(), CLAIM_FLAG, None);
    set_flag(site.node_mut(), "--backup", new.to_str());
    site.boot();
    site.stop();
    site.assert_saved();
}

#[test]
fn a_backup_that_was_copied_one_folder_too_deep_is_named() {
    let mut site = site();
    site.stop();
    let outer = site.new_folder();
    let inner = outer.join("likes");
    std::fs::rename(target(site.node()), &inner).unwrap();
    let hint = format!("the folder {} has one", inner.display());
    for more in [&[][..], &["--if-exists"], &["--skip-damaged"]] {
        let error = restored(outer.to_str().unwrap(), more).unwrap_err();
        assert!(error.contains(&hint), "{error}");
    }

    site.replace_disk(0, None);
    set_flag(site.node_mut(), "--backup", outer.to_str());
    set_flag(site.node_mut(), CLAIM_FLAG, None);
    set_flag(site.node_mut(), TICK_FLAG, Some("1s"));
    site.node_mut().launch();
    wait_for_reason(site.node(), &hint);
    site.node().pause();
    for file in inner.read_dir().unwrap().map(Result::unwrap) {
        std::fs::rename(file.path(), outer.join(file.file_name())).unwrap();
    }
    site.node().resume();
    site.settle();
    site.assert_whole();
}

#[test]
fn a_time_to_keep_that_could_mean_months_and_a_claim_without_a_date_are_refused() {
    let folder = tempfile::tempdir().unwrap();
    let target = folder.path().to_str().unwrap();
    let serve = ["serve", "--in-memory", "--http", ANY_PORT, "--backup", target];
    for (command, more, remedy) in [
        (&serve[..], ["--backup-keep", "3m"], "use 3min for three minutes, or 90d"),
        (&serve, ["--backup-keep", "1y 6 m"], "use 3min for three minutes, or 90d"),
        (&["backup", "--follow", target], ["--keep", "3m"], "use 3min for three minutes, or 90d"),
        (&serve, [CLAIM_FLAG, "true"], "date -u +%F"),
    ] {
        let ended = binary::run(&[command, &more].concat());
        let error = String::from_utf8_lossy(&ended.stderr);
        assert!(ended.status.code() == Some(2) && error.contains(remedy), "{more:?}: {error}");
    }
}

#[test]
fn a_node_whose_newest_journal_file_is_gone_refills_itself_or_refuses_to_start() {
    let mut site = Site::start(1);
    // More than one file of the journal.
    site.fill(20_000, 450).unwrap();
    site.save(monday());
    site.kill();
    let files = site.node().setup.data.read_dir().unwrap().map(|file| file.unwrap().path());
    let segments = files.filter(|file| file.extension().is_some_and(|ending| ending == "log"));
    let segments = BTreeSet::from_iter(segments);
    assert!(segments.len() > 1, "{segments:?}");
    std::fs::remove_file(segments.last().unwrap()).unwrap();

    let target = target(site.node());
    set_flag(site.node_mut(), "--backup", None);
    let error = site.node_mut().try_start().unwrap_err();
    assert!(error.contains(".log is missing") && error.contains("data salvage"), "{error}");

    // Neither an empty target nor an unreachable one makes the node serve, or forget the loss.
    let empty = site.new_folder();
    set_flag(site.node_mut(), "--backup", empty.to_str());
    site.node_mut().launch();
    wait_for_reason(site.node(), "the target has no whole backup");
    site.stop();
    set_flag(site.node_mut(), "--backup", None);
    assert!(site.node_mut().try_start().unwrap_err().contains("has lost its newest file"));
    set_flag(site.node_mut(), "--backup", Some(&target));
    let unmounted = Unmounted::target_of(site.node());
    site.node_mut().launch();
    assert!(!serves_within(site.node(), TICK * 4));

    unmounted.mount();
    site.settle();
    site.assert_whole();
    site.stop();
    set_flag(site.node_mut(), "--backup", None);
    site.boot();
    site.assert_whole();
}

#[test]
fn the_first_lines_do_not_count_each_kind_as_a_post() {
    let mut site = Site::start(1);
    for kind in ["like", "heart", "star"] {
        output(&site.node().url, &["like", "p", "ann", "--kind", kind]);
    }
    site.stop();
    site.boot();
    site.node().expect_log("recovered 3 likes by 1 user from");
    site.stop();
    site.replace_disk(0, None);
    site.boot();
    site.node().expect_log("new, with 3 likes from the backup");
}

#[test]
fn a_disk_from_a_snapshot_gets_the_later_writes_before_the_node_serves() {
    let mut site = site();
    let snapshot = site.snapshot(0);
    site.write(tuesday());
    site.stop();
    site.replace_disk(0, Some(&snapshot));
    site.boot();
    site.assert_whole();
    site.write(wednesday());
    site.stop();
    site.assert_saved();
}

#[test]
fn an_empty_node_waits_for_a_missing_target_and_says_why() {
    let mut site = site();
    site.stop();
    site.replace_disk(0, None);
    let unmounted = Unmounted::target_of(site.node());
    site.node_mut().launch();
    wait_for_reason(site.node(), "does not exist; mount its disk");
    let health = run(&site.node().url, &["health"]);
    assert_eq!(health.code, Some(1));
    assert!((health.stdout + &health.stderr).contains("waiting for the backup"));
    site.node().expect_log("waiting for the backup");

    unmounted.mount();
    site.settle();
    site.assert_whole();
}

#[test]
fn a_new_container_takes_over_after_the_last_click_at_the_old_one() {
    let mut site = site();
    site.node().expect_log("is complete");
    for (name, writes) in [("second-host", tuesday()), ("third-host", wednesday())] {
        let mut new = site.container(0);
        new.setup.name = name.to_owned();
        new.launch();
        wait_for_reason(&new, "writes to");
        site.write(writes);
        site.stop();
        site.nodes = vec![new];
        site.settle();
        site.assert_whole();
    }
}

#[test]
fn the_check_and_the_metrics_know_the_last_restore_point() {
    let site = site();
    let url = &site.node().url;
    let is_set = |value| value > 0.0;
    site.node().wait_for_metric("likewise_backup_last_full_timestamp_seconds", TIMEOUT, is_set);
    wait_until("the check knows the restore point", TIMEOUT, || {
        let text = run(url, &["check"]).stdout;
        let parts = [
            "The last restore point was stored",
            "The backup was last read back",
            "on the disk of its node's data folder",
        ];
        // Only Linux tells a node where its folders are.
        let expected = if cfg!(target_os = "linux") { &parts[..] } else { &parts[..2] };
        check(expected.iter().all(|part| text.contains(part)), || text)
    });
    assert_eq!(findings(site.node(), &[]), [""; 0]);

    let (_, metrics) = fetch(&format!("{url}/metrics")).unwrap();
    let label = format!("{{target=\"{}\"}}", target(site.node()));
    for (name, is_positive) in [
        ("last_success_timestamp_seconds", true),
        ("written_bytes_total", true),
        ("cluster_lacks_likes", false),
        ("other_cluster_deletion_timestamp_seconds", false),
        ("failures_total", false),
    ] {
        let name = format!("likewise_backup_{name}");
        assert!(metrics.contains(&format!("{name}{label} ")), "{name}: {metrics}");
        assert_eq!(metric(url, &name).unwrap() > 0.0, is_positive, "{name}");
    }
}

#[test]
fn settings_with_which_a_backup_would_lack_something_are_refused() {
    let folder = tempfile::tempdir().unwrap();
    let alone = Setup::single(&folder.path().join("data"));
    let member = Setup::new("member", folder.path()).sole_voter();
    for (setup, remedy) in [
        (alone.with(&["--anonymous"]), "likewise keygen FILE"),
        (member.with(&["--shards", "a,b", "--shard", "a"]), "likewise backup --follow"),
    ] {
        let mut node = setup.with(&["--backup", folder.path().to_str().unwrap()]).node();
        node.choose_ports();
        node.launch();
        assert_eq!(node.wait().code(), Some(2));
        node.wait_for_log(remedy);
    }
}

#[test]
fn a_nightly_backup_of_an_emptied_node_keeps_the_previous_file() {
    let mut site = site();
    let folder = site.new_folder();
    let file = folder.join("likes.backup");
    let nightly = ["backup", "--force", file.to_str().unwrap()];
    let files = || Vec::from_iter(folder.read_dir().unwrap().map(|file| file.unwrap().path()));
    output(&site.node().url, &nightly);

    // Deletions and erasures are no loss, and neither is a new node after a restore.
    site.write(tuesday());
    output(&site.node().url, &nightly);
    output(&restored(nightly[2], &[]).unwrap().url, &nightly);
    assert_eq!(files(), [file.as_path()]);

    let emptied = Node::in_memory();
    let warned = run(&emptied.url, &nightly);
    assert!(warned.code == Some(0) && warned.stderr.contains("is kept as"), "{warned:?}");
    output(&emptied.url, &nightly);
    let kept = Vec::from_iter(files().into_iter().filter(|other| *other != file));
    let [kept] = &kept[..] else { panic!("{kept:?}") };
    site.assert_at(&restored(kept.to_str().unwrap(), &[]).unwrap());
}

#[test]
fn a_dry_run_of_a_restore_counts_what_the_node_lacks_and_writes_nothing() {
    let (source, node) = (Node::in_memory(), Node::in_memory());
    for command in ["like p ann", "like p bob", "like q ann", "like r ann"] {
        output(&source.url, &Vec::from_iter(command.split(' ')));
    }
    output(&node.url, &["like", "p", "ann"]);
    let response = agent(TIMEOUT).get(format!("{}/v1/backup", source.url)).call().unwrap();
    let backup = response.into_body().read_to_vec().unwrap();
    let changed = |query: &str| {
        let request = agent(TIMEOUT).post(format!("{}/v1/restore{query}", node.url));
        let response = request.content_type("application/vnd.likewise.backup").send(&backup[..]);
        let answer = response.unwrap().into_body().read_to_string().unwrap();
        serde_json::from_str::<Value>(&answer).unwrap()["changed"].as_u64().expect(&answer)
    };
    let before = node.digest();
    assert_eq!(changed("?dry_run=true"), 3);
    assert_eq!(node.digest(), before);
    // A real restore also counts a like of which it changes only the time.
    assert!(changed("") >= 3);
    assert_eq!(likes_of(&node), likes_of(&source));
    assert_eq!(changed("?dry_run=true"), 0);
}

/// Later releases must read these files, and readers ignore unknown fields. So a renamed field would go unnoticed.
#[test]
fn the_lock_and_the_note_keep_their_fields() {
    let mut site = site();
    site.stop();
    let read = |folder: &Path, name| -> Value {
        serde_json::from_slice(&std::fs::read(folder.join(name)).unwrap()).unwrap()
    };
    let lock = read(target(site.node()).as_ref(), "writer");
    let note = read(&site.node().setup.data, "backup");
    for (file, expected) in [
        (
            &lock,
            "announced beat has_stored history is_released name process proof seat site stored",
        ),
        (&lock["site"], "salt tokens"),
        (&lock["proof"], "node run seen"),
        (&note, "own refused"),
    ] {
        let fields = BTreeSet::from_iter(file.as_object().unwrap().keys().map(String::as_str));
        assert_eq!(fields, expected.split(' ').collect());
    }
}
