//! Targets that lack their newest pieces, or a part of their only full backup.

use std::path::{Path, PathBuf};

use likewise_harness::node::ANY_PORT;
use likewise_harness::site::{Site, pieces, serves_within, set_flag, target, wait_for_reason};
use likewise_harness::writes::{tuesday, wednesday};
use serde_json::Value;

use super::{WATCH_TIME, site_on_monday};

/// What a node says about a target that lacks its newest pieces.
const LACKS_END: &str = "the target lacks its newest files";

/// What a node says about a target without a restore point.
const UNFINISHED: &str = "its first full backup was never finished";

fn writer(site: &Site) -> PathBuf {
    Path::new(&target(site.node())).join("writer")
}

fn edit_writer(site: &Site, edit: impl FnOnce(&mut Value)) {
    let mut record = serde_json::from_slice(&std::fs::read(writer(site)).unwrap()).unwrap();
    edit(&mut record);
    std::fs::write(writer(site), record.to_string()).unwrap();
}

/// A site after a clean stop, whose target has lost Tuesday.
struct Gap {
    /// The node has an empty disk, and the history ends with Monday.
    site: Site,
    disk_of_monday: PathBuf,
    /// The path and the content of each lost piece.
    lost: Vec<(PathBuf, Vec<u8>)>,
}

fn lose_tuesday() -> Gap {
    let mut site = site_on_monday(1);
    let of_monday = pieces(&target(site.node())).len();
    let writes_of_monday = site.history.len();
    let disk_of_monday = site.snapshot(0);
    site.write(tuesday());
    site.stop();
    let mut lost = Vec::new();
    for piece in pieces(&target(site.node())).split_off(of_monday) {
        lost.push((piece.clone(), std::fs::read(&piece).unwrap()));
        std::fs::remove_file(piece).unwrap();
    }
    site.history.truncate(writes_of_monday);
    site.replace_disk(0, None);
    Gap { site, disk_of_monday, lost }
}

/// A site after a clean stop, whose target has only a first piece that is no restore point. Returns the site's disk too.
fn leave_unfinished() -> (Site, PathBuf) {
    let mut site = site_on_monday(1);
    site.stop();
    let target = target(site.node());
    std::fs::remove_dir_all(&target).unwrap();
    std::fs::create_dir(&target).unwrap();
    // The first piece of a new target has all likes.
    site.boot();
    site.stop();
    let pieces = pieces(&target);
    std::fs::rename(&pieces[0], pieces[0].with_extension("part")).unwrap();
    for piece in &pieces[1..] {
        std::fs::remove_file(piece).unwrap();
    }
    edit_writer(&site, |record| {
        record["has_stored"] = false.into();
        record.as_object_mut().unwrap().remove("stored");
    });
    let disk = site.replace_disk(0, None);
    (site, disk)
}

#[track_caller]
fn assert_waits(site: &mut Site, reason: &str) {
    site.node_mut().launch();
    wait_for_reason(site.node(), reason);
    assert!(!serves_within(site.node(), WATCH_TIME));
}

/// Starts the node, which must log this text, serve the history, and go on with the backup.
#[track_caller]
fn assert_only_logs(site: &mut Site, text: &str) {
    site.boot();
    site.assert_whole();
    site.node().expect_log(text);
    site.save(wednesday());
}

#[test]
fn an_empty_node_waits_until_the_newest_pieces_are_back() {
    let Gap { mut site, lost, .. } = lose_tuesday();
    assert_waits(&mut site, LACKS_END);
    for (piece, bytes) in lost {
        std::fs::write(piece, bytes).unwrap();
    }
    site.history.extend(tuesday());
    site.settle();
    site.assert_whole();
}

#[test]
fn a_node_with_likes_only_logs_that_the_newest_pieces_are_gone() {
    let Gap { mut site, disk_of_monday, .. } = lose_tuesday();
    site.replace_disk(0, Some(&disk_of_monday));
    assert_only_logs(&mut site, LACKS_END);
}

#[test]
fn an_empty_node_only_logs_that_the_copy_of_a_running_target_lacks_its_newest_pieces() {
    let Gap { mut site, .. } = lose_tuesday();
    edit_writer(&site, |record| record["is_released"] = false.into());
    assert_only_logs(&mut site, LACKS_END);
}

#[test]
fn an_empty_node_with_a_cluster_port_only_logs_that_the_newest_pieces_are_gone() {
    let Gap { mut site, .. } = lose_tuesday();
    site.node_mut().setup.cluster = Some(ANY_PORT.to_owned());
    set_flag(site.node_mut(), "--voters", Some("likes-1"));
    assert_only_logs(&mut site, LACKS_END);
}

#[test]
fn a_lock_that_names_no_stored_point_shows_no_gap() {
    let Gap { mut site, .. } = lose_tuesday();
    edit_writer(&site, |record| {
        assert!(record.as_object_mut().unwrap().remove("stored").is_some(), "{record}");
    });
    site.boot();
    site.assert_whole();
    site.save(wednesday());
    assert_eq!(site.node().find_log(|line| line.contains(LACKS_END)), None);
}

#[test]
fn an_empty_node_waits_at_a_target_without_a_restore_point() {
    let (mut site, _) = leave_unfinished();
    assert_waits(&mut site, UNFINISHED);
}

#[test]
fn a_node_with_likes_only_logs_that_the_target_has_no_restore_point() {
    let (mut site, disk) = leave_unfinished();
    site.replace_disk(0, Some(&disk));
    assert_only_logs(&mut site, UNFINISHED);
}
