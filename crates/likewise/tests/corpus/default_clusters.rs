//! What a release has stored with the default settings: in a cluster of three voters, and in two shards of three voters.
//!
//! [`super::release_recording`] makes these recordings.

use std::collections::BTreeSet;
use std::path::Path;

use likewise_harness::cluster::form;
use likewise_harness::growing::Growing;
use likewise_harness::node::{Node, Setup};

use super::folder::unpack;
use super::release::{
    PLAIN_POSTS, describe_deletions, describe_digests, export, releases, send, with_key,
};
use super::version::{Version, compare, lines};

/// A recorded cluster. It began with the shard `0`, and any other shard was opened later.
#[derive(Clone, Copy)]
pub(crate) struct Layout {
    /// The folder of the recording, within that of the release.
    folder: &'static str,
    pub(crate) shards: &'static [&'static str],
}

pub(crate) const LAYOUTS: [Layout; 2] = [
    Layout { folder: "three-voters", shards: &["0"] },
    Layout { folder: "two-shards", shards: &["0", "b"] },
];

impl Layout {
    /// The name of a recorded file or data folder, within the folder of the release.
    pub(crate) fn file(self, name: &str) -> String {
        format!("{}/{name}", self.folder)
    }

    /// The three voters of each shard, with their data folders in `folder`.
    pub(crate) fn setups(self, release: &Version, folder: &Path) -> Vec<Setup> {
        let mut setups = Vec::new();
        for &shard in self.shards {
            let names = [1, 2, 3].map(|number| format!("{shard}-{number}"));
            for name in &names {
                let setup = with_key(release, name, folder).with(&["--voters", &names.join(",")]);
                setups.push(if shard == "0" { setup } else { setup.with(&["--shard", shard]) });
            }
        }
        setups
    }

    /// Like [`Self::setups`], with copies of the recorded data folders.
    fn unpacked(self, release: &Version, folder: &Path) -> Vec<Setup> {
        let setups = self.setups(release, folder);
        for setup in &setups {
            unpack(release, &self.file(&setup.name), &setup.data);
        }
        setups
    }
}

/// Starts the nodes, and waits until all of them are active voters.
pub(crate) fn start_voters(setups: Vec<Setup>, folder: &Path) -> Growing {
    let mut cluster = Growing::new(folder);
    cluster.nodes = form(setups);
    cluster.running().for_each(Node::wait_until_voting);
    cluster
}

/// Each layout of each release from 0.10.0 on.
fn recordings() -> Vec<(Version, Layout)> {
    let mut recordings = Vec::new();
    for layout in LAYOUTS {
        let mut releases = releases();
        releases.retain(|release| release.file(layout.folder).exists());
        assert!(!releases.is_empty(), "no release has recorded {}", layout.folder);
        recordings.extend(releases.into_iter().map(|release| (release, layout)));
    }
    recordings
}

/// The nodes don't join each other here, so no peer can make up for an entry that a folder loses.
#[test]
fn each_folder_of_a_voter_opens_with_its_recorded_digest() {
    for (release, layout) in recordings() {
        let folder = tempfile::tempdir().unwrap();
        let setups = layout.unpacked(&release, folder.path());
        let nodes = Vec::from_iter(setups.into_iter().map(Setup::start));
        compare(&release, &layout.file("digests.txt"), &describe_digests(&nodes));
    }
}

#[test]
fn the_voters_open_whole_and_take_clicks_while_one_of_each_shard_is_down() {
    for (release, layout) in recordings() {
        let folder = tempfile::tempdir().unwrap();
        let mut cluster = start_voters(layout.unpacked(&release, folder.path()), folder.path());
        cluster.wait_until_settled(layout.shards);
        let recorded = BTreeSet::from_iter(lines(&release, &layout.file("likes.export")));
        for node in cluster.running() {
            assert_eq!(export(node), recorded, "{} of {}", node.setup.name, release.name);
            compare(&release, &layout.file("deletions.txt"), &describe_deletions(node));
        }

        for shard in layout.shards {
            assert!(cluster.node_mut(&format!("{shard}-3")).stop().success());
        }
        cluster.wait_until_formed();
        for post in 0..PLAIN_POSTS {
            let path = format!("/v1/posts/ann%2F{post}/likes/user-1");
            let (status, like) = send(cluster.node("0-1"), "DELETE", &path, None);
            assert_eq!((status, &like["version"]), (200, &2.into()), "{path}: {like}");
        }
    }
}
