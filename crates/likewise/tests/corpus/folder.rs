//! A recorded data folder: the real binary finds all likes in it with their versions, and accepts new ones.
//!
//! The files are stored without the zeros at their end; `data-sizes.txt` has their real sizes.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Write;
use std::path::Path;

use likewise_harness::binary;
use likewise_harness::client::{agent, fetch, get};
use likewise_harness::cluster::wait_until_formed;
use likewise_harness::node::{Node, Setup};
use likewise_harness::process::free_address;
use likewise_harness::wait::TIMEOUT;
use likewise_state::id::Like;
use likewise_state::length::CausalLength;
use serde_json::Value;
use tempfile::TempDir;

use super::description::entry;
use super::version::{CLUSTER, Version, compare, files, lines};

/// Versions by post, kind and user.
pub(crate) type Likes = BTreeMap<[String; 3], u32>;

/// The name of the node that wrote the folder, and the voters of its cluster.
pub(crate) const NODE: &str = "b";
pub(crate) const VOTERS: &str = "a,b,c";

/// The likes that a node exports.
pub(crate) fn exported(node: &Node) -> Likes {
    node.wait_until_ready();
    let (status, text) = fetch(&format!("{}/v1/export", node.url)).unwrap();
    assert_eq!(status, 200, "{text}");
    let mut likes = Likes::new();
    for line in text.lines() {
        let line: Value = serde_json::from_str(line).unwrap();
        let text = |name: &str, default: &str| line[name].as_str().unwrap_or(default).to_owned();
        let like = [text("post", ""), text("kind", "like"), text("user", "")];
        let version = line["seen"].as_u64().unwrap() as u32;
        // A like with a high version has several lines.
        let known = likes.entry(like).or_default();
        *known = version.max(*known);
    }
    likes
}

/// The state of a node as text: its digest, then a line for each like.
pub(crate) fn describe(node: &Node, likes: &Likes) -> String {
    let like = |([post, kind, user], &version): (&[String; 3], &u32)| {
        let like = Like::new(post, kind, user).unwrap();
        format!("{}\n", entry(like, CausalLength::new(version.into()).unwrap().into()))
    };
    let likes: String = likes.iter().map(like).collect();
    format!("digest {}\n{likes}", node.view().unwrap().digest)
}

/// Records the data folder `from` under `name`, without the zeros at the end of files.
pub(crate) fn pack(version: &Version, name: &str, from: &Path) {
    std::fs::create_dir_all(version.file(name)).unwrap();
    let mut sizes = String::new();
    for (file, mut bytes) in files(from, "") {
        if file.ends_with(".tmp") || file == "LOCK" {
            continue;
        }
        sizes.push_str(&format!("{file} {}\n", bytes.len()));
        let used = bytes.iter().rposition(|&byte| byte != 0).map_or(0, |last| last + 1);
        bytes.truncate(used);
        std::fs::write(version.file(&format!("{name}/{file}")), bytes).unwrap();
    }
    std::fs::write(version.file(&format!("{name}-sizes.txt")), sizes).unwrap();
}

/// Copies the recorded folder `name` to `to`, and restores the zeros at the end of files.
pub(crate) fn unpack(version: &Version, name: &str, to: &Path) {
    std::fs::create_dir_all(to).unwrap();
    for line in lines(version, &format!("{name}-sizes.txt")) {
        let (file, size) = line.split_once(' ').unwrap();
        let mut copy = File::create(to.join(file)).unwrap();
        copy.write_all(&version.read(&format!("{name}/{file}"))).unwrap();
        copy.set_len(size.parse().unwrap()).unwrap();
    }
}

/// A node of the recorded cluster, with its data in a subfolder of `folder`.
pub(crate) fn member(name: &str, folder: &Path, key_file: &Path) -> Setup {
    let key_file = key_file.to_str().unwrap();
    let more = ["--cluster-name", CLUSTER, "--cluster-key-file", key_file, "--voters", VOTERS];
    // The tests start a recorded voter without the other voters.
    Setup::new(name, folder).with(&more).one_copy()
}

/// The node that wrote the recorded folder, not started yet.
pub(crate) fn unpacked(version: &Version) -> (TempDir, Setup) {
    let folder = tempfile::tempdir().unwrap();
    let setup = member(NODE, folder.path(), &version.key_file());
    unpack(version, "data", &setup.data);
    replace_address_of_peer(version, &setup.data);
    (folder, setup)
}

/// Gives the node's former peer an address at which nothing answers.
///
/// The system may give the recorded port to a node of another test. All copies of the folder would then meet at that node,
/// and go silent, because they have the same node id.
fn replace_address_of_peer(version: &Version, data: &Path) {
    let unused = free_address().to_string();
    let recorded = version.text("data/peers");
    // Older versions have no file `members`.
    let files = ["peers", "members"].map(|name| data.join(name));
    for file in files.iter().filter(|file| file.exists()) {
        let text = std::fs::read_to_string(file).unwrap();
        std::fs::write(file, text.replace(recorded.trim(), &unused)).unwrap();
    }
}

#[test]
fn a_recorded_folder_opens_with_all_its_likes() {
    Version::each_at_once(|version| {
        let (_folder, setup) = unpacked(&version);
        let node = setup.start();
        compare(&version, "data.txt", &describe(&node, &exported(&node)));
    });
}

#[test]
fn a_recorded_folder_accepts_new_likes() {
    Version::each_at_once(|version| {
        let (_folder, setup) = unpacked(&version);
        let mut node = setup.start();
        let mut expected = exported(&node);
        let more = [("hello", "zoe", 0, 1), ("hello", "ann", 3, 4), ("new", "ann", 0, 1)];
        for (post, user, seen, version) in more {
            let url = format!("{}/v1/posts/{post}/likes/{user}?seen={seen}", node.url);
            let agent = agent(TIMEOUT);
            let sent = if version % 2 == 1 {
                agent.put(&url).send_empty()
            } else {
                agent.delete(&url).call()
            };
            let answer = sent.unwrap().body_mut().read_to_string().unwrap();
            let answer: Value = serde_json::from_str(&answer).unwrap();
            assert_eq!(answer["version"], version, "{answer}");
            expected.insert([post, "like", user].map(str::to_owned), version);
        }
        for restart in 0..2 {
            let incarnation = get(&format!("{}/v1/cluster", node.url)).unwrap();
            node.kill();
            node.restart();
            assert_eq!(exported(&node), expected, "restart {restart}, after {incarnation}");
        }
    });
}

#[test]
fn a_new_node_copies_a_recorded_folder() {
    Version::each_at_once(|version| {
        let (folder, setup) = unpacked(&version);
        let node = setup.start();
        let other = member("d", folder.path(), &version.key_file()).join(&node.address).start();
        wait_until_formed(&[&node, &other]);
        assert_eq!(exported(&other), exported(&node));
        compare(&version, "data.txt", &describe(&other, &exported(&other)));
    });
}

#[test]
fn a_recorded_folder_with_a_damaged_snapshot_is_salvaged_whole() {
    Version::each_at_once(|version| {
        let (folder, setup) = unpacked(&version);
        let data = setup.data.to_str().unwrap();
        assert!(binary::run(&["data", "check", data]).status.success());
        let snapshot = setup.data.join("snapshot-0000000003.snap");
        let mut bytes = std::fs::read(&snapshot).unwrap();
        bytes[1_000] ^= 1;
        std::fs::write(snapshot, bytes).unwrap();
        let saved = folder.path().join("saved");
        let saved = saved.to_str().unwrap();
        let report = binary::run(&["data", "salvage", data, saved]);
        assert!(
            String::from_utf8_lossy(&report.stdout).contains("lost      nothing"),
            "{report:?}"
        );
        let node = member("d", folder.path(), &version.key_file()).start();
        assert!(binary::run(&["restore", saved, "--url", &node.url]).status.success());
        compare(&version, "data.txt", &describe(&node, &exported(&node)));
    });
}
