//! What a release has stored with `likewise serve --backup`: the target, and the data folder of the node that wrote it.
//!
//! [`super::release_recording`] makes these recordings.

use std::collections::BTreeSet;
use std::path::Path;

use likewise_harness::node::{Node, Setup};
use serde_json::Value;

use super::folder::unpack;
use super::release::{copy_target, describe_deletions, export, node_after, releases, send};
use super::version::{Version, compare, lines};

/// The target, after both rounds of writes.
pub(crate) const TARGET: &str = "own-target";

/// The data folder after both rounds of writes.
pub(crate) const FOLDER: &str = "own";

/// The data folder after the first round of writes.
pub(crate) const OLDER_FOLDER: &str = "own-older";

/// The likes and the deletions that the node had after both rounds.
pub(crate) const EXPORT: &str = "own.export";
pub(crate) const DELETIONS: &str = "own-deletions.txt";

const RESTORED: &str = "restored the backup";

/// A single node with a target. The recorded pieces would expire with the default of `--backup-keep`.
pub(crate) fn with_backup(data: &Path, target: &Path) -> Setup {
    Setup::single(data).with(&["--backup", target.to_str().unwrap(), "--backup-keep", "50y"])
}

/// The releases from 0.8.0 on.
fn releases_with_own_backup() -> Vec<Version> {
    let mut releases = releases();
    releases.retain(|release| release.file(TARGET).exists());
    assert!(!releases.is_empty(), "no release has recorded a node's own backup");
    releases
}

/// The id of the history that the last writer of a target has continued.
fn history(target: &Path) -> u64 {
    let bytes = std::fs::read(target.join("writer")).unwrap();
    let writer: Value = serde_json::from_slice(&bytes).unwrap();
    writer["history"].as_u64().unwrap()
}

fn assert_whole(release: &Version, node: &Node) {
    assert_eq!(export(node), BTreeSet::from_iter(lines(release, EXPORT)), "{}", release.name);
    compare(release, DELETIONS, &describe_deletions(node));
}

/// Starts a node with the recorded target, on a recorded data folder or on an empty one. The node must have all recorded
/// writes, and must add a new like to the same history. Returns whether the node has restored the backup.
fn start_and_continue(release: &Version, recorded_folder: Option<&str>) -> bool {
    let folder = tempfile::tempdir().unwrap();
    let target = copy_target(release, TARGET, folder.path());
    let data = folder.path().join("data");
    if let Some(name) = recorded_folder {
        unpack(release, name, &data);
    }
    let mut node = with_backup(&data, &target).start();
    node.wait_until_ready();
    assert_whole(release, &node);
    let (_, like) = send(&node, "PUT", "/v1/posts/today/likes/ann", None);
    assert_eq!(like["changed"], true, "{like}");
    let expected = export(&node);
    assert!(node.stop().success());
    assert_eq!(history(&target), history(&release.file(TARGET)));

    let replacement = with_backup(&folder.path().join("empty"), &target).start();
    replacement.wait_until_ready();
    assert_eq!(export(&replacement), expected, "{}", release.name);
    compare(release, DELETIONS, &describe_deletions(&replacement));
    node.count_log(|line| line.contains(RESTORED)) > 0
}

#[test]
fn a_node_with_an_empty_disk_restores_the_target_and_continues_it() {
    for release in releases_with_own_backup() {
        assert!(start_and_continue(&release, None));
    }
}

#[test]
fn a_node_with_an_older_folder_catches_up_from_the_target_and_continues_it() {
    for release in releases_with_own_backup() {
        assert!(start_and_continue(&release, Some(OLDER_FOLDER)));
    }
}

/// The file `writer` in the target proves that the folder has all likes of the target.
#[test]
fn an_updated_node_continues_its_target_without_a_restore() {
    for release in releases_with_own_backup() {
        assert!(!start_and_continue(&release, Some(FOLDER)));
    }
}

#[test]
fn the_command_restores_the_target_of_a_node() {
    for release in releases_with_own_backup() {
        let folder = tempfile::tempdir().unwrap();
        let node = node_after("restore", &release.file(TARGET), Setup::single(folder.path()));
        assert_whole(&release, &node);
    }
}
