//! What a release has stored about its cluster: the file `members`, and the file `duplicate` of a node that has gone silent.
//!
//! [`super::release_recording`] makes these recordings.

use std::path::Path;

use likewise_harness::node::Node;
use likewise_harness::process::free_address;
use likewise_harness::wait::TIMEOUT;
use serde_json::Value;

use super::folder::unpack;
use super::release::{releases, with_key};
use super::version::Version;

/// The name of the recorded node, and of its folder.
pub(crate) const ORIGINAL: &str = "original";

/// The name of the only other member.
pub(crate) const PEER: &str = "peer";

/// The name of the copied folder, on which a node has gone silent.
pub(crate) const COPY: &str = "copy";

const SILENT: &str = "this node has gone silent";

/// The releases from 0.7.0 on.
fn releases_with_members() -> Vec<Version> {
    let mut releases = releases();
    releases.retain(|release| release.file(ORIGINAL).exists());
    assert!(!releases.is_empty(), "no release has recorded its members");
    releases
}

/// Starts a node on a recorded folder. The recorded ports may belong to other programs, so the node gets `own` as its
/// previous address, and `of_peer` as the address of its peer.
fn start(release: &Version, name: &str, folder: &Path, own: &str, of_peer: &str) -> Node {
    let setup = with_key(release, ORIGINAL, folder).one_copy();
    unpack(release, name, &setup.data);
    let mut content: Value =
        serde_json::from_str(&release.text(&format!("{name}/members"))).unwrap();
    assert!(content["address"].is_string(), "{content}");
    content["address"] = own.into();
    for member in content["members"].as_array_mut().unwrap() {
        member["address"] = of_peer.into();
    }
    std::fs::write(setup.data.join("members"), content.to_string()).unwrap();
    setup.start()
}

#[test]
fn a_node_remembers_a_member_that_is_down() {
    for release in releases_with_members() {
        let folder = tempfile::tempdir().unwrap();
        let unused = free_address().to_string();
        let node = start(&release, ORIGINAL, folder.path(), &unused, &unused);
        node.wait_for_view("the peer is a member", TIMEOUT, |view| view.named(PEER).len() == 1);
    }
}

/// The copy has no running peer, so only the address in its file `members` can lead it to the original.
#[test]
fn a_copy_of_a_folder_finds_the_original_at_the_saved_address() {
    for release in releases_with_members() {
        let folder = tempfile::tempdir().unwrap();
        let unused = free_address().to_string();
        let original = start(&release, ORIGINAL, folder.path(), &unused, &unused);
        let elsewhere = folder.path().join("elsewhere");
        let copy = start(&release, ORIGINAL, &elsewhere, &original.address, &unused);
        assert!(copy.expect_log(SILENT).contains(&original.address));
    }
}

#[test]
fn a_node_that_has_gone_silent_stays_silent() {
    for release in releases_with_members() {
        let folder = tempfile::tempdir().unwrap();
        let unused = free_address().to_string();
        let node = start(&release, COPY, folder.path(), &unused, &unused);
        let twin = release.text(&format!("{COPY}/duplicate"));
        assert!(node.expect_log(SILENT).contains(twin.trim()));
        assert_eq!(node.readiness(), Ok(503));
    }
}
