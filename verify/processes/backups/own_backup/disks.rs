//! What can happen to the disk and the memory of a single node.

use std::fs::OpenOptions;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use likewise_harness::binary::keygen;
use likewise_harness::client::{agent, send};
use likewise_harness::site::{
    Site, TICK_FLAG, Unmounted, filler_of, likes_of, pieces, serves_within, set_flag, target,
    wait_for_reason,
};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_harness::writes::{Write, monday, tuesday};
use serde_json::Value;

use super::{WATCH_TIME, assert_recovers, site_on_monday};

#[test]
fn a_crash_keeps_the_writes_that_the_backup_lacks_and_the_backup_goes_on() {
    let mut site = site_on_monday(1);
    let unmounted = Unmounted::target_of(site.node());
    site.write(tuesday());
    site.kill();
    unmounted.mount();
    assert_recovers(&mut site);
}

#[test]
fn a_node_that_crashed_on_the_same_folder_takes_its_lock_back_at_once() {
    let mut site = site_on_monday(1);
    site.kill();
    let writer = Path::new(&target(site.node())).join("writer");
    let of_crashed = std::fs::read(&writer).unwrap();
    // With this tick, a wait for silence would outlast the test.
    set_flag(site.node_mut(), TICK_FLAG, Some("1h"));
    site.boot();
    wait_until("the node has the lock", TIMEOUT, || {
        check(std::fs::read(&writer).unwrap() != of_crashed, String::new)
    });
}

#[test]
fn a_stop_right_after_a_power_failure_stores_the_last_writes() {
    let mut site = site_on_monday(1);
    // On a copy of its disk, as after a reboot, the node can't know that its predecessor has ended.
    let copy = site.snapshot(0);
    site.kill();
    site.replace_disk(0, Some(&copy));
    site.boot();
    site.write(tuesday());
    site.stop();
    site.assert_saved();
}

#[test]
fn a_disk_that_was_not_mounted_gets_the_writes_that_it_has_missed() {
    let mut site = site_on_monday(1);
    site.stop();
    let disk = site.replace_disk(0, None);
    site.boot();
    site.write(tuesday());
    site.stop();
    site.replace_disk(0, Some(&disk));
    assert_recovers(&mut site);
}

#[test]
fn a_start_without_both_disks_is_no_first_start() {
    let mut site = site_on_monday(1);
    site.save(tuesday());
    site.stop();
    let disk = site.replace_disk(0, None);
    let unmounted = Unmounted::target_of(site.node());
    site.node_mut().launch();
    wait_for_reason(site.node(), "does not exist");
    assert!(!serves_within(site.node(), WATCH_TIME));
    site.stop();
    site.replace_disk(0, Some(&disk));
    unmounted.mount();
    assert_recovers(&mut site);
}

/// The newest file of the journal, and its content.
fn journal(site: &Site) -> (PathBuf, Vec<u8>) {
    let files = site.node().setup.data.read_dir().unwrap().map(|file| file.unwrap().path());
    let path = files.filter(|path| path.extension().is_some_and(|ending| ending == "log")).max();
    let path = path.unwrap();
    let bytes = std::fs::read(&path).unwrap();
    (path, bytes)
}

#[test]
fn the_lost_end_of_a_journal_comes_back() {
    let mut site = site_on_monday(1);
    let (path, of_monday) = journal(&site);
    site.save(tuesday());
    site.kill();
    let (last_path, of_tuesday) = journal(&site);
    assert!(last_path == path && of_tuesday.len() == of_monday.len() && of_tuesday != of_monday);
    OpenOptions::new().write(true).open(path).unwrap().write_all_at(&of_monday, 0).unwrap();
    assert_recovers(&mut site);
}

#[test]
fn a_node_with_a_full_disk_stores_its_last_acknowledged_writes() {
    let mut site = Site::new(1);
    // The disk has room for one file of the journal, and ends with the process.
    let data = site.node().setup.data.to_str().unwrap().to_owned();
    let script = r#"mkdir "$0" && mount -t tmpfs -o size=24m tmpfs "$0" && exec "$@""#;
    site.node_mut().setup.under =
        ["unshare", "-Urm", "sh", "-c", script, &data].map(String::from).into();
    // With the real time between two pieces, the disk fills up while many writes are not stored yet.
    set_flag(site.node_mut(), TICK_FLAG, None);
    site.boot();
    site.write(monday());
    let refusal = site.fill(100_000, 200).unwrap_err();
    assert!(refusal.contains("no space"), "{refusal}");
    // The exit code tells of the full disk.
    site.node_mut().stop();

    site.node_mut().setup.under.clear();
    site.boot();
    // The refused request may have been stored too.
    assert!(filler_of(site.node()) >= site.filler);
    site.filler = filler_of(site.node());
    site.assert_whole();
}

#[test]
fn a_node_with_too_little_memory_serves_no_part_of_the_backup() {
    let mut site = Site::new(1);
    set_flag(site.node_mut(), TICK_FLAG, None);
    site.boot();
    site.write(monday());
    site.fill(100_000, 240).unwrap();
    let digest = site.node().digest();
    site.stop();
    site.replace_disk(0, None);
    set_flag(site.node_mut(), "--memory-max", Some("64MiB"));
    site.node_mut().launch();
    wait_for_reason(site.node(), "does not fit into the memory");
    site.stop();

    set_flag(site.node_mut(), "--memory-max", None);
    site.boot();
    assert_eq!(site.node().digest(), digest);
}

#[test]
fn a_node_without_a_disk_restores_at_each_start() {
    let mut site = Site::new(1);
    site.node_mut().setup.more.push("--in-memory".to_owned());
    site.boot();
    site.write(monday());
    site.stop();
    site.boot();
    site.save(tuesday());
    site.kill();
    assert_recovers(&mut site);
}

#[test]
fn a_node_without_a_backup_starts_empty_on_an_empty_disk() {
    let mut site = Site::new(1);
    set_flag(site.node_mut(), "--backup", Some(""));
    site.boot();
    site.write(monday());
    site.kill();
    site.boot();
    site.assert_whole();
    assert!(!site.node().setup.data.join("backup").exists());
    site.kill();
    site.replace_disk(0, None);
    site.boot();
    assert!(likes_of(site.node()).is_empty());
}

#[test]
fn an_anonymous_visitor_can_unlike_after_the_loss_of_the_disk() {
    let mut site = Site::new(1);
    let secret = keygen(&site.new_folder(), "anonymous.key");
    site.node_mut().setup.more.push("--anonymous".to_owned());
    set_flag(site.node_mut(), "--anonymous-secret-file", Some(&secret));
    site.boot();
    let url = site.node().url.clone();
    let (_, visitor) = send(&agent(TIMEOUT), "POST", &format!("{url}/v1/visitors"), "").unwrap();
    let visitor: Value = serde_json::from_str(&visitor).unwrap();
    let click = |method: &str| {
        let user = visitor["user"].as_str().unwrap();
        let request = ureq::http::Request::builder()
            .method(method)
            .uri(format!("{url}/v1/posts/news/likes/{user}"))
            .header("Authorization", format!("Bearer {}", visitor["token"].as_str().unwrap()));
        let response = agent(TIMEOUT).run(request.body("").unwrap()).unwrap();
        let answer = response.into_body().read_to_string().unwrap();
        serde_json::from_str::<Value>(&answer).unwrap()["version"].as_u64().expect(&answer)
    };
    assert_eq!(click("PUT"), 1);
    site.stop();
    site.replace_disk(0, None);
    site.boot();
    assert_eq!(click("DELETE"), 2);
}

#[test]
fn a_node_restores_deleted_floods_that_would_not_fit_into_its_memory_together() {
    const FLOOD: usize = 60_000;
    let mut site = Site::new(1);
    set_flag(site.node_mut(), "--memory-max", Some("96MiB"));
    site.boot();
    let (agent, url) = (agent(TIMEOUT), format!("{}/v1/likes", site.node().url));
    let padding = "x".repeat(240);
    for flood in 0..4 {
        let post = format!("flood-{flood}");
        let line = |bot| format!("{{\"post\":\"{post}\",\"user\":\"{flood}-{bot}{padding}\"}}\n");
        for first in (0..FLOOD).step_by(250) {
            let lines = String::from_iter((first..first + 250).map(line));
            // The node needs some time to free the previous flood.
            wait_until("the node takes the likes", TIMEOUT, || {
                let (status, body) = send(&agent, "POST", &url, &lines)?;
                check(status == 200, || body)
            });
        }
        wait_until("the pieces have the flood", TIMEOUT, || {
            let pieces = pieces(&target(site.node()));
            let entries: usize = pieces.iter().map(|piece| entries_of(piece)).sum();
            check(entries >= (flood + 1) * FLOOD, || format!("they have {entries} entries"))
        });
        site.write([Write::Delete(post)]);
    }
    site.save(monday());
    site.stop();
    site.replace_disk(0, None);
    site.boot();
    site.assert_whole();
}

/// The number of entries in the name of a piece.
fn entries_of(piece: &Path) -> usize {
    piece.file_name().unwrap().to_str().unwrap().split('_').nth(2).unwrap().parse().unwrap()
}
