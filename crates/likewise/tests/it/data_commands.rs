//! `likewise data check` and `likewise data salvage`, on the folders of real nodes.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use likewise_harness::binary;
use likewise_harness::command::{output, run};
use likewise_harness::node::Node;
use serde_json::{Value, json};

use crate::api::client::Client;
use crate::sharded::address;

fn files(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    paths.map(|path| (path.clone(), fs::read(path).unwrap())).collect()
}

#[test]
fn a_single_node_comes_back_after_a_flipped_bit() {
    let folder = tempfile::tempdir().unwrap();
    let paths = ["data", "saved", "new"].map(|name| folder.path().join(name));
    let [data, saved, _] = paths.each_ref().map(|path| path.to_str().unwrap());
    let mut node = Node::start(&paths[0], &[]);
    let mut client = Client::connect(address(&node));
    for (post, user) in
        [("p", "ann"), ("gone", "ann"), ("p", "eve"), ("p", "flipped"), ("p", "bob")]
    {
        output(&node.url, &["like", post, user]);
    }
    for path in ["/v1/posts/gone", "/v1/users/eve"] {
        assert_eq!(client.delete(path).status, 200);
    }
    let like = client.get("/v1/posts/p/likes/bob").json();
    node.kill();
    assert!(output("", &["data", "check", data]).contains("damage    none"));

    let journal = paths[0].join("journal-0000000001.log");
    let mut bytes = fs::read(&journal).unwrap();
    let at = bytes.windows(7).position(|bytes| bytes == b"flipped").unwrap();
    bytes[at] ^= 1;
    fs::write(&journal, bytes).unwrap();
    let refusal = node.try_start().unwrap_err();
    assert!(refusal.contains("likewise data salvage"), "{refusal}");

    let before = files(&paths[0]);
    let checked = run("", &["data", "check", data, "--json"]);
    assert_eq!(checked.code, Some(1), "{checked:?}");
    let report: Value = serde_json::from_str(&checked.stdout).unwrap();
    assert_eq!(
        ["likes", "post_deletions", "user_deletions"].map(|field| report[field].clone()),
        [2, 1, 1]
    );
    assert_eq!(report["lost"][0]["before"], like["at"], "{report}");
    let report = output("", &["data", "salvage", data, saved]);
    assert!(report.contains("record 4, after") && report.contains("erasures"), "{report}");
    assert!(files(&paths[0]) == before, "the folder has changed");

    let node = Node::start(&paths[2], &[]);
    output(&node.url, &["restore", saved]);
    let mut client = Client::connect(address(&node));
    assert_eq!(client.get("/v1/posts/p/likes").json()["users"], json!(["ann", "bob"]));
    assert_eq!(client.get("/v1/posts/p/likes/bob").json(), like);
    for path in ["/v1/posts/gone/likes/ann", "/v1/posts/p/likes/eve"] {
        assert_eq!(client.put(path).status, 410, "{path}");
    }
    fs::write(saved, binary::run(&["data", "salvage", data, "-"]).stdout).unwrap();
    assert!(output(&node.url, &["restore", "--check", saved]).contains("2 likes"));
}

#[test]
fn a_wrong_folder_or_file_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
    let refused = |from: &str, to: &str, expected: &str| {
        let ended = run("", &["data", "salvage", &path(from), &path(to)]);
        assert!(ended.code == Some(1) && ended.stderr.contains(expected), "{ended:?}");
    };
    refused("missing", "saved", "check the path");
    fs::create_dir(path("data")).unwrap();
    refused("data", "saved", "has no journal");
    let mut node = Node::start(&folder.path().join("data"), &[]);
    refused("data", "saved", "stop it first");
    node.kill();
    assert_eq!(fs::read_dir(&folder).unwrap().count(), 1, "a refusal has left a file");
    std::os::unix::fs::symlink(path("data"), path("link")).unwrap();
    refused("data", "link/saved", "inside the data folder");
    fs::write(path("saved"), "older").unwrap();
    refused("data", "saved", "--force");
    output("", &["data", "salvage", &path("data"), &path("saved"), "--force"]);
}
