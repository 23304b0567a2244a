//! What the real binary of a release has stored and handed out: this release must open all of it, and lose nothing.
//!
//! [`super::release_recording`] makes these recordings.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use likewise_harness::binary;
use likewise_harness::client::{agent, fetch, get};
use likewise_harness::cluster::wait_until_formed;
use likewise_harness::follower::{Follower, TICKS};
use likewise_harness::node::{Node, Setup};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::Value;

use super::folder::unpack;
use super::version::{CLUSTER, Version, compare, files, folders, lines};

/// The recorded nodes. Each is the only node of the shard with its name.
const NODES: [&str; 3] = ["a", "b", "c"];

/// The posts and the users that the recording clears, deletes or reopens, before the move (1) and after it (2).
const POSTS: [&str; 6] =
    ["cleared-1", "deleted-1", "reopened-1", "cleared-2", "deleted-2", "reopened-2"];
const USERS: [&str; 6] =
    ["cleared-1", "erased-1", "reopened-1", "cleared-2", "erased-2", "reopened-2"];

/// The posts with a plain like in each round of writes. They are enough for each shard to get some.
pub(crate) const PLAIN_POSTS: usize = 12;

/// The recordings of all releases.
pub(crate) fn releases() -> Vec<Version> {
    let names = folders("releases");
    assert!(!names.is_empty(), "no release is recorded");
    names.iter().map(|name| Version::named(&format!("releases/{name}"))).collect()
}

/// A node with the name and the key of the recorded cluster.
pub(crate) fn with_key(release: &Version, name: &str, folder: &Path) -> Setup {
    let key_file = release.key_file();
    let flags = ["--cluster-name", CLUSTER, "--cluster-key-file", key_file.to_str().unwrap()];
    Setup::new(name, folder).with(&flags)
}

/// A node of the recorded cluster, which has one copy. The cluster began with the shards `a` and `b`, and `c` was opened later.
fn in_shard(release: &Version, name: &str, folder: &Path) -> Setup {
    with_key(release, name, folder).one_copy().with(&["--shards", "a,b", "--shard", name])
}

/// Starts the nodes of the recorded cluster.
pub(crate) fn start_cluster(release: &Version, folder: &Path) -> Vec<Node> {
    let mut nodes: Vec<Node> = Vec::new();
    for name in NODES {
        let mut setup = in_shard(release, name, folder);
        setup.joins.extend(nodes.first().map(|first| first.address.clone()));
        nodes.push(setup.start());
    }
    wait_until_formed(&Vec::from_iter(&nodes));
    for node in &nodes {
        wait_until("the node reaches all shards", TIMEOUT, || get(&format!("{}/v1/top", node.url)));
    }
    nodes
}

fn start_recorded_cluster(release: &Version, folder: &Path) -> Vec<Node> {
    for name in NODES {
        unpack(release, name, &folder.join(name));
    }
    start_cluster(release, folder)
}

/// Runs a command that must succeed at a node.
pub(crate) fn run_at(node: &Node, arguments: &[&str]) {
    let output = binary::run(&[arguments, &["--url", &node.url]].concat());
    assert!(output.status.success(), "{arguments:?}: {output:?}");
}

/// Sends a request without a body, with a token if there is one. Returns the status and the JSON of the response.
pub(crate) fn send(node: &Node, method: &str, path: &str, token: Option<&str>) -> (u16, Value) {
    let mut request =
        ureq::http::Request::builder().method(method).uri(format!("{}{path}", node.url));
    if let Some(token) = token {
        request = request.header("Authorization", format!("Bearer {token}"));
    }
    let mut response = agent(TIMEOUT).run(request.body("").unwrap()).unwrap();
    let body = response.body_mut().read_to_string().unwrap();
    (response.status().as_u16(), serde_json::from_str(&body).unwrap())
}

/// The lines of a node's export. Their order depends on the shards, so they are returned as a set.
pub(crate) fn export(node: &Node) -> BTreeSet<String> {
    let (status, text) = fetch(&format!("{}/v1/export", node.url)).unwrap();
    assert_eq!(status, 200, "{text}");
    text.lines().map(str::to_owned).collect()
}

/// The clears, deletions and reopenings that a node knows, as text. An export has none of them.
///
/// Each line has the response to a like with `seen=0`. The node must refuse or ignore such a like, so it changes nothing.
pub(crate) fn describe_deletions(node: &Node) -> String {
    let of_posts = POSTS.map(|post| format!("/v1/posts/{post}/likes/late"));
    let of_users = USERS.map(|user| format!("/v1/posts/late/likes/{user}"));
    let mut text = String::new();
    for path in of_posts.iter().chain(&of_users) {
        let (status, body) = send(node, "PUT", &format!("{path}?seen=0"), None);
        assert_ne!(body["liked"], true, "{path} has taken a late like");
        let outcome = if status == 200 { &body["version"] } else { &body["type"] };
        text.push_str(&format!("{path} {status} {outcome}\n"));
    }
    text
}

/// The digest of each shard. A digest covers all entries with their versions and times.
pub(crate) fn describe_digests(nodes: &[Node]) -> String {
    let line = |node: &Node| format!("{} {}\n", node.setup.name, node.view().unwrap().digest);
    nodes.iter().map(line).collect()
}

/// Reads the change feed from `cursor` until it has caught up. Returns the pages.
pub(crate) fn read_changes(node: &Node, cursor: &str) -> Vec<Value> {
    let mut cursor = cursor.to_owned();
    let mut pages = Vec::new();
    wait_until("the consumer has caught up", TIMEOUT, || {
        let page = get(&format!("{}/v1/changes?after={cursor}", node.url))?;
        page["next"].as_str().unwrap().clone_into(&mut cursor);
        let is_complete = page["unavailable"].as_array().unwrap().is_empty();
        let has_caught_up = is_complete && page["more"] == false && page["replaying"] == false;
        pages.push(page);
        check(has_caught_up, || format!("{:?}", pages.last()))
    });
    pages
}

/// The items of these pages as sorted lines. No page may be part of a replay.
pub(crate) fn describe_changes(pages: &[Value]) -> String {
    let mut lines = BTreeSet::new();
    for page in pages {
        assert_eq!(page["replaying"], false, "the cursor has led to a replay: {page}");
        for item in page["changes"].as_array().unwrap() {
            let fields = ["type", "post", "kind", "user", "id", "liked", "version", "at", "likes"];
            let values = fields.iter().filter_map(|field| item.get(field));
            lines.insert(Vec::from_iter(values.map(Value::to_string)).join(" ") + "\n");
        }
    }
    lines.into_iter().collect()
}

fn recorded_export(release: &Version) -> BTreeSet<String> {
    BTreeSet::from_iter(lines(release, "likes.export"))
}

/// Asserts that a node has all recorded likes with their versions and times, and all recorded deletions.
fn assert_whole(release: &Version, node: &Node) {
    assert_eq!(export(node), recorded_export(release), "{}", release.name);
    compare(release, "deletions.txt", &describe_deletions(node));
}

/// Starts an empty node, and runs a command at it that takes a file.
pub(crate) fn node_after(command: &str, file: &Path, setup: Setup) -> Node {
    let node = setup.start();
    node.wait_until_ready();
    run_at(&node, &[command, file.to_str().unwrap()]);
    node
}

/// Copies a recorded target into `folder`, so that a test can write to the target. Returns the path of the copy.
pub(crate) fn copy_target(release: &Version, name: &str, folder: &Path) -> PathBuf {
    let target = folder.join(name);
    for (name, bytes) in files(&release.file(name), "") {
        let file = target.join(name);
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(file, bytes).unwrap();
    }
    target
}

/// The nodes don't join each other here. Shards that meet exchange the floors of users, which can change their digests.
#[test]
fn each_folder_opens_with_its_recorded_digest() {
    for release in releases() {
        let folder = tempfile::tempdir().unwrap();
        let nodes = NODES.map(|name| {
            unpack(&release, name, &folder.path().join(name));
            in_shard(&release, name, folder.path()).start()
        });
        compare(&release, "digests.txt", &describe_digests(&nodes));
    }
}

#[test]
fn the_folders_of_a_cluster_that_has_moved_slots_open_whole() {
    for release in releases() {
        let folder = tempfile::tempdir().unwrap();
        let nodes = start_recorded_cluster(&release, folder.path());
        for node in &nodes {
            assert_whole(&release, node);
        }
        let survey = get(&format!("{}/v1/cluster/shards", nodes[0].url)).unwrap();
        assert_eq!(survey["settled"], true, "{survey}");
    }
}

#[test]
fn a_cursor_of_the_change_feed_continues_without_a_replay() {
    for release in releases() {
        let folder = tempfile::tempdir().unwrap();
        let nodes = start_recorded_cluster(&release, folder.path());
        let pages = read_changes(&nodes[0], release.text("cursor.txt").trim());
        compare(&release, "changes.txt", &describe_changes(&pages));
    }
}

#[test]
fn a_backup_and_the_target_of_a_continuous_backup_are_restored_whole() {
    for release in releases() {
        for name in ["likes.backup", "continuous"] {
            let folder = tempfile::tempdir().unwrap();
            let setup = with_key(&release, "new", folder.path()).sole_voter();
            assert_whole(&release, &node_after("restore", &release.file(name), setup));
        }
    }
}

#[test]
fn an_export_is_imported_whole() {
    for release in releases() {
        let folder = tempfile::tempdir().unwrap();
        let setup = Setup::single(folder.path());
        let node = node_after("import", &release.file("likes.export"), setup);
        assert_eq!(export(&node), recorded_export(&release));
    }
}

#[test]
fn a_follower_continues_the_series_in_a_target_if_it_records_node_ids() {
    for release in releases() {
        let folder = tempfile::tempdir().unwrap();
        let nodes = start_recorded_cluster(&release, folder.path());
        let target = copy_target(&release, "continuous", folder.path());
        // With the default times, the follower would begin a new series because the recording is old.
        let flags = ["--interval", "100ms", "--full-every", "50y", "--keep", "50y"];
        let follower =
            Follower::start(binary::command(), target.to_str().unwrap(), &nodes[0].url, &flags);
        follower.wait_until_saved(&nodes[0].url);
        assert!(follower.stop().success());
        // Release 0.3.0 records only the names of the nodes, which a staging copy may have too.
        let has_node_ids = !release.folder.ends_with("0.3.0");
        let series = std::fs::read_dir(&target).unwrap().count();
        assert_eq!(series, if has_node_ids { 1 } else { 2 });

        let restored =
            node_after("restore", &target, with_key(&release, "new", folder.path()).sole_voter());
        let found = export(&restored);
        let recorded = recorded_export(&release);
        assert!(found.is_superset(&recorded), "{found:?}");
        let added = Vec::from_iter(found.difference(&recorded));
        assert!(!added.is_empty() && added.iter().all(|line| line.contains(TICKS)), "{added:?}");
        compare(&release, "deletions.txt", &describe_deletions(&restored));
    }
}

/// The two nodes that sign anonymous tokens: with the secret in a data folder, and with one from the cluster key.
pub(crate) fn anonymous_setups(release: &Version, folder: &Path) -> [(&'static str, Setup); 2] {
    let tokens = release.file("tokens");
    let flags = ["--anonymous", "--tokens-file", tokens.to_str().unwrap()];
    [
        ("visitor-of-single.json", Setup::single(&folder.join("single")).with(&flags)),
        ("visitor-of-cluster.json", with_key(release, "member", folder).sole_voter().with(&flags)),
    ]
}

#[test]
fn tokens_stay_valid() {
    for release in releases() {
        let folder = tempfile::tempdir().unwrap();
        unpack(&release, "single", &folder.path().join("single"));
        for (file, setup) in anonymous_setups(&release, folder.path()) {
            let node = setup.start();
            node.wait_until_ready();
            let visitor: Value = serde_json::from_str(&release.text(file)).unwrap();
            let path = format!("/v1/posts/p/likes/{}", visitor["user"].as_str().unwrap());
            assert_eq!(send(&node, "PUT", &path, None).0, 401);
            let (_, like) = send(&node, "PUT", &path, visitor["token"].as_str());
            assert_eq!(like["liked"], true, "{file}: {like}");
            let reader = release.text("reader.token");
            let (_, like) = send(&node, "GET", &path, Some(reader.trim()));
            assert_eq!(like["liked"], true, "{file}: {like}");
        }
    }
}
