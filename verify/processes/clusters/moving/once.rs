//! Requests about all shards count each like once, although two shards have it during a move.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use likewise_harness::binary::run;
use likewise_harness::client::{agent, get};
use likewise_harness::growing::Growing;
use likewise_harness::node::Node;
use likewise_harness::wait::TIMEOUT;
use serde_json::{Value, json};

use super::{CLICKS, STOCK, fill, fill_and_toggle, hold_move, release_move, start_with_faults};
use crate::voters::request;

/// The posts `fixed/0` to `fixed/119`. Post `n` has the likes of the users `fan-0` to `fan-n`.
const POSTS: usize = 120;
const LIKES: usize = POSTS * (POSTS + 1) / 2;

/// The users `gone-0` and so on, each of whom likes as many posts `other/N` as there are fixed ones.
const ERASED_MAX: usize = 200;

fn write_likes(cluster: &Growing) {
    let line = |post: String, user: String| format!("{}\n", json!({ "post": post, "user": user }));
    let mut lines = String::new();
    for post in 0..POSTS {
        lines.extend((0..=post).map(|fan| line(format!("fixed/{post}"), format!("fan-{fan}"))));
        lines.extend((0..ERASED_MAX).map(|it| line(format!("other/{post}"), format!("gone-{it}"))));
    }
    let url = format!("{}/v1/likes", cluster.nodes[0].url);
    assert_eq!(agent(TIMEOUT).post(url).send(lines).unwrap().status(), 200);
    cluster.wait_until_equal();
}

fn read(node: &Node, path: &str) -> Value {
    get(&format!("{}/v1/{path}", node.url)).unwrap()
}

/// The items of all pages of a list.
fn list(node: &Node, path: &str, field: &str) -> Vec<Value> {
    let (mut items, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = read(node, &format!("{path}limit=50{cursor}"));
        items.extend(page[field].as_array().unwrap().iter().cloned());
        let Some(next) = page["next"].as_str() else { return items };
        cursor = format!("&cursor={next}");
    }
}

/// Asserts that a user's count and list, the total and the top have each fixed like once.
fn assert_reads(node: &Node) {
    let name = &node.setup.name;
    assert_eq!(read(node, "users/fan-0")["likes"], POSTS, "at {name}");
    let total = read(node, "total?prefix=fixed/");
    assert_eq!((&total["likes"], &total["posts"]), (&json!(LIKES), &json!(POSTS)), "at {name}");
    let liked = list(node, "users/fan-0/likes?", "likes");
    let number = |like: &Value| like["post"].as_str().unwrap()["fixed/".len()..].parse().unwrap();
    let mut liked: Vec<usize> = liked.iter().map(number).collect();
    liked.sort_unstable();
    assert_eq!(liked, Vec::from_iter(0..POSTS), "at {name}");
    let top =
        (0..POSTS).rev().map(|post| json!({ "post": format!("fixed/{post}"), "likes": post + 1 }));
    assert_eq!(list(node, "top?prefix=fixed/&", "posts"), Vec::from_iter(top), "at {name}");
}

/// Erases a user, and returns the name of the node with the number of removed likes.
fn erase(node: &Node, user: usize) -> (String, Value) {
    let (status, answer) = request("DELETE", node, &format!("/v1/users/gone-{user}"));
    assert_eq!(status, 200, "at {}: {answer}", node.setup.name);
    (node.setup.name.clone(), answer["removed"].clone())
}

/// Asserts that the likes of the first users are gone at each node, and only those, and that each erasure has counted them.
fn assert_erased(cluster: &Growing, erasures: &[(String, Value)]) {
    let users = erasures.len();
    cluster.wait_until_equal();
    for node in cluster.running() {
        assert_eq!(read(node, "total?prefix=other/")["likes"], (ERASED_MAX - users) * POSTS);
        for post in 0..POSTS {
            let path = format!("/v1/posts/other%2F{post}/likes/gone-{}", post % users);
            assert_eq!(request("PUT", node, &path).0, 410, "{path} at {}", node.setup.name);
        }
    }
    let wrong = Vec::from_iter(erasures.iter().filter(|(_, removed)| removed != POSTS));
    assert!(wrong.is_empty(), "of {users} erasures of {POSTS} likes: {wrong:?}");
}

/// Runs `backup` or `restore`, and returns its summary.
fn copy(command: &str, file: &Path, node: &Node) -> Value {
    let output = run(&[command, file.to_str().unwrap(), "--json", "--url", &node.url]);
    assert!(output.status.success(), "{command} at {}: {output:?}", node.setup.name);
    serde_json::from_slice(&output.stdout).unwrap()
}

/// Asserts that each like of a backup changes an empty node, which then has the whole stock and the fixed likes.
fn assert_restores(file: &Path, erased: usize) {
    let node = Node::start(&file.with_extension("restored"), &[]);
    let summary = copy("restore", file, &node);
    let [restored, changed, void] =
        ["restored", "changed", "void"].map(|field| summary[field].as_u64().unwrap());
    // A backup has the erasures at its start and again at its end.
    assert!(restored <= changed + void + erased as u64, "{summary}");
    assert_reads(&node);
    assert!(STOCK.export(&node.url).iter().all(|(_, row)| row.version > 0));
}

#[test]
fn each_like_counts_once_while_two_shards_serve_it() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = start_with_faults(folder.path());
    fill(&cluster);
    write_likes(&cluster);
    hold_move(&mut cluster);
    let names = ["0-1", "0-2", "b-1"];
    for name in names {
        let (node, file) = (cluster.node(name), folder.path().join(format!("{name}.backup")));
        assert_reads(node);
        let likes = STOCK.likes as usize + LIKES + ERASED_MAX * POSTS;
        assert_eq!(read(node, "total")["likes"], likes, "at {name}");
        assert_eq!(copy("backup", &file, node)["likes"], likes, "at {name}");
        assert_restores(&file, 0);
    }
    // The erasure reaches the other shard twice, by replication and as a request, in either order.
    let erasures = Vec::from_iter((0..60).map(|user| erase(cluster.node(names[user % 3]), user)));
    release_move(&mut cluster);
    assert_erased(&cluster, &erasures);
}

#[test]
fn each_like_counts_once_at_any_moment_of_a_move() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Growing::new(folder.path());
    for (shard, count) in [("0", 2), ("b", 2), ("front", 1)] {
        cluster.add(shard, count, &[]);
    }
    let users = fill_and_toggle(&cluster);
    write_likes(&cluster);
    let (cluster, is_over) = (&cluster, AtomicBool::new(false));
    // Each node in turn, until the moves are over.
    let turns = || cluster.nodes.iter().cycle().take_while(|_| !is_over.load(Ordering::Relaxed));
    let (erasures, backups) = std::thread::scope(|scope| {
        scope.spawn(|| turns().for_each(assert_reads));
        let erasing = scope.spawn(|| {
            let erase = |(user, node)| {
                let erasure = erase(node, user);
                users.wait_for_writes(CLICKS / 4);
                erasure
            };
            Vec::from_iter(turns().take(ERASED_MAX).enumerate().map(erase))
        });
        let saving = scope.spawn(|| {
            let save = |(number, node)| {
                let file = folder.path().join(format!("{number}.backup"));
                copy("backup", &file, node);
                users.wait_for_writes(CLICKS);
                file
            };
            Vec::from_iter(turns().enumerate().map(save))
        });
        let moving = scope.spawn(|| {
            cluster.shard(&["open", "b"]);
            cluster.wait_until_settled(&["0", "b"]);
            cluster.shard(&["close", "0"]);
            cluster.wait_until_settled(&["b"]);
        });
        let moved = moving.join();
        is_over.store(true, Ordering::Relaxed);
        moved.unwrap();
        (erasing.join().unwrap(), saving.join().unwrap())
    });
    let clicks = users.finish();
    clicks.assert_undisturbed();
    clicks.assert_standing(STOCK, &STOCK.export(&cluster.nodes[0].url));
    backups.iter().for_each(|file| assert_restores(file, erasures.len()));
    assert_erased(cluster, &erasures);
}
