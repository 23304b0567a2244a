//! Records what the binary of a release stores and hands out. [The README](README.md) has the command.

use std::path::Path;

use likewise_harness::binary;
use likewise_harness::cluster::wait_until_formed;
use likewise_harness::follower::Follower;
use likewise_harness::node::{Node, Setup};
use likewise_harness::site::{CLAIM_FLAG, today};
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use super::default_clusters::{LAYOUTS, Layout, start_voters};
use super::folder::pack;
use super::members::{COPY, ORIGINAL, PEER};
use super::own_backup::{DELETIONS, EXPORT, FOLDER, OLDER_FOLDER, TARGET, with_backup};
use super::release::{
    PLAIN_POSTS, anonymous_setups, describe_changes, describe_deletions, describe_digests,
    read_changes, run_at, send, start_cluster, with_key,
};
use super::version::Version;
use super::voters::{LIKE, VOTER, with_voters};

#[test]
fn a_release_is_recorded_on_request() {
    let Ok(name) = std::env::var("LIKEWISE_RECORD_RELEASE") else { return };
    let printed = String::from_utf8(binary::run(&["--version"]).stdout).unwrap();
    assert!(printed.contains(&name), "the binary is {printed}; set LIKEWISE_BINARY");
    let release = Version::named(&format!("releases/{name}"));
    std::fs::create_dir(&release.folder).expect("a recording is never replaced");
    binary::keygen(&release.folder, "cluster.key");
    let scratch = tempfile::tempdir().unwrap();
    record_cluster(&release, scratch.path());
    for layout in LAYOUTS {
        record_default_cluster(&release, layout);
    }
    record_members(&release, scratch.path());
    record_voter(&release, scratch.path());
    record_own_backup(&release, scratch.path());
    record_tokens(&release, scratch.path());
}

/// The first round of writes ends up in snapshots. The second round is only in the journals, and follows the cursor.
fn record_cluster(release: &Version, scratch: &Path) {
    let path = |name: &str| release.file(name).to_str().unwrap().to_owned();
    let mut nodes = start_cluster(release, scratch);
    let node = &nodes[0];
    write_round(node, 1);
    run_at(node, &["shard", "open", "c", "--wait"]);
    // A node that has dropped slots writes a snapshot.
    for source in &nodes[..2] {
        wait_until("the node has a snapshot", TIMEOUT, || {
            let mut files = std::fs::read_dir(&source.setup.data).unwrap();
            let found = files.any(|file| file.unwrap().path().extension() == Some("snap".as_ref()));
            check(found, || format!("{} has none", source.setup.name))
        });
    }

    let flags = ["--interval", "500ms"];
    let follower = Follower::start(binary::command(), &path("continuous"), &node.url, &flags);
    follower.wait_until_saved(&node.url);
    let replay = read_changes(node, "start");
    let cursor = replay.last().unwrap()["next"].as_str().unwrap();
    write_round(node, 2);
    follower.wait_until_saved(&node.url);
    assert!(follower.stop().success());

    run_at(node, &["backup", &path("likes.backup")]);
    run_at(node, &["export", &path("likes.export")]);
    for (name, text) in [
        ("cursor.txt", format!("{cursor}\n")),
        ("changes.txt", describe_changes(&read_changes(node, cursor))),
        ("deletions.txt", describe_deletions(node)),
        ("digests.txt", describe_digests(&nodes)),
    ] {
        std::fs::write(release.file(name), text).unwrap();
    }
    nodes.iter_mut().for_each(Node::kill);
    for node in &nodes {
        pack_without_ports(release, &node.setup.name, node);
    }
}

/// Records voters after two rounds of writes. Any further shard is opened between the rounds.
fn record_default_cluster(release: &Version, layout: Layout) {
    let scratch = tempfile::tempdir().unwrap();
    let mut cluster = start_voters(layout.setups(release, scratch.path()), scratch.path());
    write_round(cluster.node("0-1"), 1);
    for shard in &layout.shards[1..] {
        cluster.shard(&["open", shard, "--wait"]);
    }
    cluster.wait_until_settled(layout.shards);
    let node = cluster.node("0-2");
    write_round(node, 2);
    cluster.wait_until_equal();

    let file = |name| release.file(&layout.file(name));
    std::fs::create_dir(file("")).unwrap();
    run_at(node, &["export", file("likes.export").to_str().unwrap()]);
    std::fs::write(file("deletions.txt"), describe_deletions(node)).unwrap();
    cluster.wait_until_equal();
    std::fs::write(file("digests.txt"), describe_digests(&cluster.nodes)).unwrap();
    cluster.nodes.iter_mut().for_each(Node::kill);
    for node in &cluster.nodes {
        pack_without_ports(release, &layout.file(&node.setup.name), node);
    }
}

/// Records the folder of a node that has ended, without the files that have the ports of this run.
///
/// These ports may belong to other programs when a test starts the node.
fn pack_without_ports(release: &Version, name: &str, node: &Node) {
    // A node without peers may lack the files.
    let files = ["peers", "members"].map(|file| node.setup.data.join(file));
    files.iter().filter(|file| file.exists()).for_each(|file| std::fs::remove_file(file).unwrap());
    pack(release, name, &node.setup.data);
}

/// Writes one of each sort of entry. `N` in a path stands for the number of the round.
fn write_round(node: &Node, round: u32) {
    let write = |method: &str, path: &str| {
        let path = format!("/v1/{}", path.replace('N', &round.to_string()));
        let (status, body) = send(node, method, &path, None);
        assert_eq!(status, 200, "{method} {path}: {body}");
    };
    for number in 0..PLAIN_POSTS {
        write("PUT", &format!("posts/ann%2F{number}/likes/user-N"));
    }
    write("PUT", "posts/hello-N/likes/zo%C3%A9?kind=%F0%9F%91%8D");
    write("PUT", "posts/hello-N/likes/often?seen=500");
    write("PUT", "posts/hello-N/likes/unliked");
    write("DELETE", "posts/hello-N/likes/unliked");
    write("PUT", "posts/poll-N/likes/bob?kind=vote:up");
    write("PUT", "posts/poll-N/likes/bob?kind=vote:down");
    for post in ["cleared-N", "deleted-N", "reopened-N"] {
        write("PUT", &format!("posts/{post}/likes/removed"));
    }
    for user in ["cleared-N", "erased-N", "reopened-N"] {
        write("PUT", &format!("posts/hello-N/likes/{user}"));
    }
    for owners in ["posts", "users"] {
        write("DELETE", &format!("{owners}/cleared-N/likes"));
        write("DELETE", &format!("{owners}/reopened-N"));
        write("PUT", &format!("{owners}/reopened-N"));
    }
    write("DELETE", "posts/deleted-N");
    write("DELETE", "users/erased-N");
    for id in ["cleared-N", "reopened-N"] {
        write("PUT", &format!("posts/{id}/likes/afterwards"));
        write("PUT", &format!("posts/afterwards/likes/{id}"));
    }
}

/// Records the folder of a node that knows a peer, and a copy of that folder on which a node has gone silent.
fn record_members(release: &Version, scratch: &Path) {
    let mut peer = with_key(release, PEER, scratch).one_copy().start();
    let mut original = with_key(release, ORIGINAL, scratch).one_copy().join(&peer.address).start();
    wait_until_formed(&[&peer, &original]);
    wait_for_text(&original.setup.data.join("members"), &format!("\"{PEER}\""));
    let data = scratch.join(COPY);
    original.pause();
    original.setup.copy_data(&data);
    original.resume();
    let mut copy = Setup { data, ..original.setup.clone() }.start();
    wait_for_text(&copy.setup.data.join("duplicate"), &original.address);
    for (name, node) in [(COPY, &mut copy), (ORIGINAL, &mut original)] {
        node.kill();
        // The tests replace the ports of this run only in the file `members`.
        std::fs::remove_file(node.setup.data.join("peers")).unwrap();
        pack(release, name, &node.setup.data);
    }
    peer.kill();
}

/// Records the folder of an active voter, which has noted its list.
pub(crate) fn record_voter(release: &Version, scratch: &Path) {
    let mut node = with_voters(scratch, VOTER).start();
    node.wait_until_voting();
    let (status, body) = send(&node, "PUT", &format!("{LIKE}?consistency=quorum"), None);
    assert_eq!(status, 200, "{body}");
    node.kill();
    assert!(node.setup.data.join("voters").exists());
    pack_without_ports(release, VOTER, &node);
}

fn wait_for_text(file: &Path, wanted: &str) {
    wait_until(&format!("{} has {wanted}", file.display()), TIMEOUT, || {
        let text = std::fs::read_to_string(file).map_err(|error| error.to_string())?;
        check(text.contains(wanted), || text.clone())
    });
}

/// Records the target of a node with `--backup`, and the node's data folder after each round of writes.
fn record_own_backup(release: &Version, scratch: &Path) {
    let target = release.file(TARGET);
    std::fs::create_dir(&target).unwrap();
    let mut node =
        with_backup(&scratch.join(FOLDER), &target).with(&[CLAIM_FLAG, &today()]).start();
    node.wait_until_ready();
    write_round(&node, 1);
    assert!(node.stop().success());
    pack(release, OLDER_FOLDER, &node.setup.data);

    node.restart();
    node.wait_until_ready();
    write_round(&node, 2);
    run_at(&node, &["export", release.file(EXPORT).to_str().unwrap()]);
    std::fs::write(release.file(DELETIONS), describe_deletions(&node)).unwrap();
    assert!(node.stop().success());
    pack(release, FOLDER, &node.setup.data);
}

fn record_tokens(release: &Version, scratch: &Path) {
    let made = binary::run(&["token", "read", "--name", "reader"]);
    std::fs::write(release.file("reader.token"), made.stdout).unwrap();
    std::fs::write(release.file("tokens"), made.stderr).unwrap();
    for (file, setup) in anonymous_setups(release, scratch) {
        let node = setup.start();
        node.wait_until_ready();
        let (status, visitor) = send(&node, "POST", "/v1/visitors", None);
        assert_eq!(status, 200, "{visitor}");
        std::fs::write(release.file(file), format!("{visitor}\n")).unwrap();
    }
    pack(release, "single", &scratch.join("single"));
}
