//! Refusals, tokens, and the faults that could cost a like, one at a time.

use std::collections::BTreeSet;

use likewise_harness::binary;
use likewise_harness::client::agent;
use likewise_harness::cluster::Cluster;
use likewise_harness::command::{output, run, run_with_input};
use likewise_harness::intercept::{self, BULK_WRITE, Fate};
use likewise_harness::node::Node;
use likewise_harness::wait::{DETECTION_TIMEOUT, TIMEOUT, check, wait_until};
use serde_json::{Value, json};

use super::{SIZES, call, key, stored, time, write};

/// Gives the post `old` this many likes.
fn fill(url: &str, likes: usize) {
    let line = |user| json!({ "post": "old", "user": format!("u{user}"), "at": time(user) });
    write(url, &(0..likes).map(line).collect::<Vec<Value>>());
}

fn counts(url: &str) -> [Value; 2] {
    ["old", "new"].map(|post| call(url, "GET", &format!("posts/{post}?kind=*"), "")["likes"].take())
}

#[test]
fn refusals_dry_runs_and_equal_ids_change_nothing() {
    let node = Node::in_memory();
    fill(&node.url, 3);
    call(&node.url, "DELETE", "posts/gone", "");
    call(&node.url, "DELETE", "users/gone", "");
    for method in ["DELETE", "PUT", "DELETE"] {
        call(&node.url, method, "posts/gone-again", "");
    }
    let before = stored(&node.url);
    for (side, pairs, cause) in [
        ("post", "old,a\nx,y\ny,z\n", "in line 2 and \"y\" -> \"z\" in line 3 are a chain"),
        ("post", "old,a\na,old\n", "are a swap"),
        ("post", "old,a\nold,b\n", "the same old id"),
        ("post", "old,a\nx,gone\n", "in line 2: the new post is deleted"),
        ("post", "old,gone-again\n", "the new post is deleted"),
        ("user", "u0,a\nu1,gone\n", "the new user is erased"),
        ("user", &format!("u0,a\nu1,{}\n", "x".repeat(513)), "512"),
    ] {
        let ended = run_with_input(&node.url, &["merge", side, "--file", "-"], pairs);
        assert!(ended.code == Some(1) && ended.stderr.contains(cause), "{ended:?}");
    }
    assert!(output(&node.url, &["merge", "post", "old", "old"]).contains("1 pair of equal ids"));
    let typo = run(&node.url, &["merge", "post", "odl", "new"]);
    assert!(typo.code == Some(0) && typo.stdout.contains("without likes: \"odl\""), "{typo:?}");
    assert_eq!(typo.stderr, "");
    let dry_run = run_with_input(
        &node.url,
        &["merge", "post", "--file", "-", "--dry-run"],
        "old,a\nold,a\na,a\n",
    );
    assert!(dry_run.stdout.contains("3  old -> a\nwould move 3 likes of 1 post"), "{dry_run:?}");
    assert_eq!(stored(&node.url), before);
}

#[test]
fn a_merged_user_can_still_like_and_an_unknown_time_stays_unknown() {
    let node = Node::in_memory();
    write(&node.url, &[json!({ "post": "a/\"é\"?", "user": "anon:1", "seen": 1 })]);
    output(&node.url, &["merge", "user", "anon:1", "ann"]);
    let moved = (key("a/\"é\"?", "ann", "like"), ("like".to_owned(), String::new()));
    assert_eq!(stored(&node.url), [moved].into());
    assert_eq!(call(&node.url, "PUT", "posts/other/likes/anon:1", "")["liked"], true);
}

#[test]
fn likes_stay_at_the_old_id_if_the_new_id_is_cleared_or_deleted_before_the_copy() {
    for likes in SIZES {
        for path in ["posts/new/likes", "posts/new"] {
            let node = Node::in_memory();
            fill(&node.url, likes);
            let code = intercept::run(&node.url, &["merge", "post", "old", "new"], |request| {
                if request.starts_with(BULK_WRITE) {
                    call(&node.url, "DELETE", path, "");
                }
                Fate::Delivered
            });
            assert_eq!(code, Some(1));
            assert_eq!(counts(&node.url), [likes, 0]);
            call(&node.url, "PUT", "posts/new", "");
            output(&node.url, &["merge", "post", "old", "new"]);
            assert_eq!(counts(&node.url), [0, likes]);
        }
    }
}

#[test]
fn a_like_token_moves_private_kinds_and_leaves_unlisted_kinds() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).display().to_string();
    let data = folder.path().join("data");
    let mut node = Node::start(&data, &[]);
    fill(&node.url, SIZES[1]);
    write(
        &node.url,
        &["flag", "retired"].map(|kind| json!({ "post": "old", "user": "ann", "kind": kind })),
    );
    node.stop();
    let token = binary::run(&["token", "like", "--name", "web", "--add-to", &path("tokens")]);
    std::fs::write(path("token"), token.stdout).unwrap();
    let flags = [
        "--tokens-file",
        &path("tokens"),
        "--public",
        "counts",
        "--private-kinds",
        "flag",
        "--kinds",
        "like,flag",
    ];
    let node = Node::start(&data, &flags);
    let ended = run(&node.url, &["merge", "post", "old", "new", "--token-file", &path("token")]);
    assert!(ended.code == Some(1) && ended.stderr.contains("retired"), "{ended:?}");
    assert_eq!(counts(&node.url), [1, SIZES[1] + 1]);
}

/// Brings the likes and unlikes of one post to another node with their versions, as replication does.
fn replicate(post: &str, from: &Node, to: &Node) {
    let export = output(&from.url, &["export", "-"]);
    let lines = export.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let lines: Vec<Value> = lines.filter(|line| line["post"] == post).collect();
    write(&to.url, &lines);
}

#[test]
fn merging_back_at_a_node_that_has_missed_the_removals_loses_nothing() {
    for likes in SIZES {
        for has_original_likes in [false, true] {
            let current = Node::in_memory();
            let lagging = Node::in_memory();
            fill(&current.url, likes);
            let original = stored(&current.url);
            if has_original_likes {
                replicate("old", &current, &lagging);
            }
            output(&current.url, &["merge", "post", "old", "new"]);
            replicate("new", &current, &lagging);
            output(&lagging.url, &["merge", "post", "new", "old"]);
            replicate("old", &current, &lagging);
            assert_eq!(stored(&lagging.url), original);
        }
    }
}

/// Waits until a node counts its only peer for a majority.
///
/// A new peer is ready while it is still a learner, and a node that loses a learner stays current. No route names the
/// learners, so this function reads the node's file of members.
fn wait_until_peer_counts(node: &Node) {
    let file = node.setup.data.join("members");
    wait_until("the peer is no longer a learner", TIMEOUT, || {
        let text = std::fs::read_to_string(&file).map_err(|error| error.to_string())?;
        let saved: Value = serde_json::from_str(&text).unwrap();
        let peer = &saved["members"][0];
        // `is_learner` is also false before the first link, which tells the name of the peer.
        check(peer["name"].is_string() && peer["is_learner"] == false, || text)
    });
}

#[test]
fn a_node_that_knows_that_it_is_cut_off_is_refused() {
    let mut cluster = Cluster::start(2);
    let url = cluster.nodes[0].url.clone();
    fill(&url, 3);
    wait_until_peer_counts(&cluster.nodes[0]);
    cluster.nodes[1].kill();
    wait_until("the node marks its answers", DETECTION_TIMEOUT + TIMEOUT, || {
        let response = agent(TIMEOUT).get(format!("{url}/v1/posts/old")).call().unwrap();
        check(response.headers().contains_key("likewise-stale"), || "no mark".to_owned())
    });
    for command in ["merge post old new", "undo deletions --backup . --since 1h --until 0s"] {
        let ended = run(&url, &command.split(' ').collect::<Vec<_>>());
        assert!(ended.code == Some(1) && ended.stderr.contains("may be old"), "{ended:?}");
    }
    assert_eq!(counts(&url), [3, 0]);
}

#[test]
fn no_marked_answer_is_used_at_any_step_of_a_merge() {
    for likes in [1, 200] {
        let node = Node::in_memory();
        fill(&node.url, likes);
        let mut routes = BTreeSet::new();
        let code = intercept::run(&node.url, &["merge", "post", "old", "new"], |request| {
            let route = request.split(['?', '\r']).next().unwrap();
            if routes.insert(route.to_owned()) { Fate::Marked } else { Fate::Delivered }
        });
        assert_eq!(code, Some(0));
        assert_eq!(counts(&node.url), [0, likes]);
    }
}

#[test]
fn votes_at_the_new_id_between_the_steps_of_a_long_merge_stay() {
    const USERS: usize = 12_000;
    let node = Node::in_memory();
    let url = &node.url;
    let vote = |users: std::ops::Range<usize>, post: &str, kind: &str, second: usize| {
        let at = time(second);
        let line =
            |user| json!({ "post": post, "user": format!("u{user}"), "kind": kind, "at": at });
        write(url, &users.map(line).collect::<Vec<Value>>());
    };
    vote(0..USERS, "old", "vote:up", 0);
    let mut switched = 0;
    let mut has_written = false;
    let code = intercept::run(url, &["merge", "post", "old", "new"], |request| {
        if has_written && request.starts_with("GET /v1/backup?") {
            vote(switched..switched + 100, "new", "vote:down", 1);
            switched += 100;
        }
        has_written = request.starts_with(BULK_WRITE);
        Fate::Delivered
    });
    assert_eq!(code, Some(0));
    assert!(switched > 0, "the merge did not read the changes between its writes");
    assert_eq!(counts(url), [0, USERS]);
    assert_eq!(call(url, "GET", "posts/new?kind=vote:down", "")["likes"], switched);
}

#[test]
fn a_large_merge_does_not_count_as_a_backup() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &[]);
    fill(&node.url, SIZES[1]);
    output(&node.url, &["merge", "post", "old", "new"]);
    let report = run(&node.url, &["check"]).stdout;
    assert!(report.contains("\nno-backup\n"), "{report}");
}
