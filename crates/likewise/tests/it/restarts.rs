//! Restarts during an erasure, and after something around the data folder has changed: the cluster key, or the name of the host.

use std::fs;

use likewise_harness::binary::{self, keygen};
use likewise_harness::client::get;
use likewise_harness::log::Log;
use likewise_harness::node::{ANY_PORT, Node};
use likewise_harness::process::Process;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use crate::api::client::Client;
use crate::sharded::{self, address};

#[test]
fn a_folder_with_shards_takes_a_rotated_key_but_no_other_digest_key() {
    let keys = tempfile::tempdir().unwrap();
    let files = ["first", "other"].map(|name| keygen(keys.path(), name));
    let [first, other] = files.each_ref().map(|file| fs::read_to_string(file).unwrap());
    let (mut nodes, _folder) = sharded::start(&["a1", "b1"], &["--cluster-key-file", &files[0]]);
    let node = &mut nodes[0];
    wait_until("both shards answer", TIMEOUT, || get(&format!("{}/v1/users/ann", node.url)));
    let mut client = Client::connect(address(node));
    for number in 0..50 {
        assert_eq!(client.put(&format!("/v1/posts/p{number}/likes/ann")).status, 200);
        assert_eq!(client.delete(&format!("/v1/posts/gone{number}")).status, 200);
    }
    assert_eq!(client.delete("/v1/users/eve").status, 200);
    let line = |text: &str, name: &str| {
        text.lines().find(|line| line.starts_with(name)).unwrap().to_owned()
    };
    let rotated = [line(&other, "key"), line(&first, "digests")].join("\n");
    // Each node runs alone from here on. Shards that meet exchange their pseudonyms of eve, which changes their digests.
    nodes.iter_mut().for_each(Node::kill);
    for node in &mut nodes {
        fs::write(&files[0], &first).unwrap();
        node.restart();
        let digest = node.view().unwrap().digest;
        let file = node.setup.data.join("shards");
        let version_2 = fs::read_to_string(&file).unwrap();
        let version_1 = [line(&version_2, "shards "), line(&version_2, "shard ")].join("\n");
        for content in [&version_2, &version_1] {
            node.kill();
            fs::write(&file, content).unwrap();
            fs::write(&files[0], &other).unwrap();
            let refusal = node.try_start().unwrap_err();
            assert!(refusal.contains("another digest key"), "{refusal}");
            fs::write(&files[0], &rotated).unwrap();
            let renamed = node.setup.clone().with(&["--cluster-name", "other"]).node().try_start();
            assert!(renamed.unwrap_err().contains("another digest key"));
            node.restart();
            assert_eq!(node.view().unwrap().digest, digest);
            assert_eq!(fs::read_to_string(&file).unwrap(), version_2);
        }
        node.kill();
    }
}

/// A node without `--name` has the name of its host. Here the host was "tested" at the first start.
#[test]
fn a_voter_starts_and_votes_on_a_renamed_host() {
    let folder = tempfile::tempdir().unwrap();
    Node::start(folder.path(), &["--voters", "tested"]).wait_for_log("standing=\"active\"");
    let mut command = binary::command();
    command.args(["serve", "--http", ANY_PORT, "--voters", "tested", "--data"]).arg(folder.path());
    let log = Log::default();
    let _process = Process::start(command.stderr(std::process::Stdio::piped()), &log).unwrap();
    let url = log.wait_for(0, TIMEOUT, |lines| {
        let line = lines.iter().find_map(|line| line.trim().strip_prefix("serving "))?;
        line.split_whitespace().next().map(str::to_owned)
    });
    let url = url.unwrap_or_else(|| panic!("{:?}", log.from(0)));
    wait_until("it votes", TIMEOUT, || get(&format!("{url}/v1/posts/p?consistency=linearizable")));
}

fn says_on_disk(node: &Node, user: &str) -> bool {
    get(&format!("{}/v1/users/{user}", node.url)).unwrap()["on_disk"].as_bool().unwrap()
}

/// Whether the beginning of any file has the id. The rest of a segment is zeros here.
fn is_on_disk(node: &Node, user: &str) -> bool {
    let files = fs::read_dir(&node.setup.data).unwrap();
    let mut contents = files.filter_map(|file| fs::read(file.unwrap().path()).ok());
    contents.any(|bytes| bytes.windows(user.len()).take(1 << 16).any(|id| id == user.as_bytes()))
}

fn like_and_erase(node: &Node, user: &str) {
    let mut client = Client::connect(address(node));
    assert_eq!(client.put(&format!("/v1/posts/p/likes/{user}")).status, 200);
    assert_eq!(client.delete(&format!("/v1/users/{user}")).status, 200);
    assert!(says_on_disk(node, user) && is_on_disk(node, user));
}

#[test]
fn restarts_complete_an_erasure_and_never_repeat_it() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = Node::start(folder.path(), &["--keep-changes", "0s"]);
    like_and_erase(&node, "ann.smith");
    node.stop();
    node.restart();
    wait_until("the id is gone", TIMEOUT, || check(!says_on_disk(&node, "ann.smith"), String::new));
    assert!(!is_on_disk(&node, "ann.smith"));

    // These processes get no time for snapshots in the background.
    like_and_erase(&node, "bob.jones");
    for restarts in 1..=4 {
        node.kill();
        node.restart();
        assert!(!says_on_disk(&node, "ann.smith"), "after {restarts} restarts");
        if restarts >= 2 {
            assert!(!says_on_disk(&node, "bob.jones") && !is_on_disk(&node, "bob.jones"));
        }
    }
    assert!(folder.path().join("snapshot-0000000003.snap").exists(), "two snapshots for each");

    // The next start finds two erasures of the same user, with a like between them.
    assert_eq!(Client::connect(address(&node)).put("/v1/users/ann.smith").status, 200);
    like_and_erase(&node, "ann.smith");
    node.kill();
    node.restart();
    wait_until("the id is gone", TIMEOUT, || check(!says_on_disk(&node, "ann.smith"), String::new));
    assert!(!is_on_disk(&node, "ann.smith"));
}
