//! Rolling updates from and back to the real binary of the previous release, which `LIKEWISE_PREVIOUS_BINARY` names.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::Command;

use likewise_harness::binary;
use likewise_harness::client::metric;
use likewise_harness::cluster::wait_until_formed;
use likewise_harness::command::output;
use likewise_harness::follower::Follower;
use likewise_harness::node::{ANY_PORT, Node, Setup};
use likewise_harness::site::{Site, pieces, target};
use likewise_harness::wait::TIMEOUT;
use likewise_harness::writes::{monday, tuesday, wednesday};
use serde_json::{Value, json};

use super::client::{Client, encoded, like_path, now, rfc3339};
use super::faults::{under_load, while_writing};
use super::model::Like;
use super::nodes::{Nodes, Shape};
use super::reads::assert_everything;
use super::world::{DAY, World};

/// The number of steps while a node is down, and again after its start.
const STEPS: usize = 40;

/// How often the nodes of one release are asked for each operation, at most.
const REPEATS_MAX: usize = 3;

/// The binary of the previous release.
pub(super) fn previous() -> PathBuf {
    let path = std::env::var_os("LIKEWISE_PREVIOUS_BINARY");
    path.expect("set LIKEWISE_PREVIOUS_BINARY, or use `.ci/run update`").into()
}

pub(super) fn stop(node: &mut Node) {
    assert!(node.stop().success());
}

pub(super) fn start_updated(node: &mut Node) {
    node.setup.binary = binary::path();
    node.restart();
}

/// Nodes of the previous release that have been through a round.
fn used(shape: Shape) -> World {
    assert_ne!(previous(), binary::path(), "an update needs two binaries");
    let mut world = World::new(Nodes::start(shape, &previous()));
    world.round();
    world
}

pub(super) fn start_previous(node: &mut Node) {
    node.setup.binary = previous();
    node.restart();
}

/// Updates all nodes, and then takes all nodes back to the previous release.
fn roll(shape: Shape) {
    let mut world = used(shape);
    replace_each_node(&mut world, "update the node", start_updated);
    replace_each_node(&mut world, "take the node back", start_previous);
    world.finish();
    world.backups.iter().for_each(|backup| backup.assert_complete());
}

fn replace_each_node(world: &mut World, step: &str, start: fn(&mut Node)) {
    let (count, has_shards) = (world.nodes.all.len(), world.nodes.shape.has_shards());
    for number in 0..count {
        world.run("stop a node", |world| under_load(world, number, stop));
        world.part_of_round(STEPS);
        world.run(step, |world| under_load(world, number, start));
        world.part_of_round(STEPS);
        let replaced = number + 1;
        // With shards, shard `a` is replaced at that point and shard `b` is not, so each forwarded request crosses releases.
        if replaced == count.div_ceil(2) {
            use_both_releases(world);
        }
        if has_shards && replaced < count {
            move_slots(world, "close");
            move_slots(world, "open");
        }
    }
    world.part_of_round(STEPS);
}

/// Sends each operation and each read to the nodes of one release, and then to those of the other.
fn use_both_releases(world: &mut World) {
    for release in [previous(), binary::path()] {
        world.only_binary = Some(release);
        world.each_operation(REPEATS_MAX);
        world.only_binary = None;
        world.run("ask all nodes the same", assert_same_answers);
    }
    world.run("check the cluster", assert_checked);
}

/// The command `check` of each release works at each node, and notices the update.
fn assert_checked(world: &mut World) {
    for mut client in world.nodes.clients.clone() {
        for release in [previous(), binary::path()] {
            client.binary = release;
            let output = client.command(&["check", "--json"]);
            let report: Value = serde_json::from_slice(&output.stdout).unwrap();
            let mut findings = report["findings"].as_array().unwrap().iter();
            assert!(findings.any(|finding| finding["name"] == "mixed-releases"), "{report}");
        }
    }
}

/// Closes or opens shard `b`, so that half of the slots move while clients write.
fn move_slots(world: &mut World, change: &str) {
    world.run(&format!("{change} shard b"), |world| {
        let operator = world.client();
        let writers = world.nodes.clients.clone();
        while_writing(world, &writers, |_| operator.run(&["shard", change, "b", "--wait"]));
        let survey = operator.get("/v1/cluster/shards");
        assert_eq!(survey["settled"], true, "{survey}");
        assert_eq!(survey["shards"][1]["slots"] == 0, change == "close", "{survey}");
    });
    world.run("ask all nodes the same", assert_same_answers);
}

/// Asserts that all nodes give the same answers to the reads that the model does not cover, cursors included.
fn assert_same_answers(world: &mut World) {
    let like = world.like();
    let clients = &world.nodes.clients;
    let assert_same = |request: &str, ask: &dyn Fn(&Client) -> Value| {
        let expected = ask(&clients[0]);
        for client in &clients[1..] {
            assert_eq!(ask(client), expected, "{request} at {} and at a1", client.name);
        }
    };
    for post in world.posts() {
        let like = Like { post, ..like.clone() };
        for path in read_paths(&like) {
            assert_same(&path, &|client| client.get(&path));
        }
        let Like { post, user, .. } = &like;
        for command in [
            &["SMISMEMBER", post, user, "other"][..],
            &["ZMSCORE", post, user, "other"],
            &["ZREVRANK", post, user],
            &["ZCOUNT", post, "-inf", "+inf"],
            &["ZREVRANGE", post, "0", "1"],
            &["EXISTS", post, "other"],
        ] {
            assert_same(command[0], &|client| client.redis(command).body);
        }
    }
    let (posts, among) = (world.posts(), world.users());
    let feed =
        json!({ "posts": posts, "user": like.user, "among": among, "kind": "*", "newest": 3 });
    assert_same("a feed", &|client| client.send("POST", "/v1/query", &feed.to_string()).ok());
}

/// Reads about the post and the user of a like, each for one kind and for all kinds.
fn read_paths(like: &Like) -> Vec<String> {
    let (post, user) = (encoded(&like.post), encoded(&like.user));
    let (since, until) = (rfc3339(now() - 8 * DAY), rfc3339(now() - 2 * DAY));
    let mut paths = vec![like_path(like), format!("/v1/posts/{post}/reactions")];
    for kind in [like.kind.as_str(), "*"] {
        let reads = [
            format!("posts/{post}?"),
            format!("posts/{post}/likes?limit=2&"),
            format!("posts/{post}/likes?limit=2&order=oldest&"),
            format!("posts/{post}/likes?order=newest&since={since}&until={until}&"),
            format!("users/{user}/likes?limit=2&"),
            format!("users/{user}/likes?prefix=photo/&order=oldest&since={since}&"),
            "likes?limit=3&".to_owned(),
            format!("likes?prefix=photo/&until={until}&"),
            "top?limit=3&".to_owned(),
            "top?prefix=photo/&".to_owned(),
            "total?".to_owned(),
            "total?prefix=photo/&".to_owned(),
        ];
        paths.extend(reads.map(|read| format!("/v1/{read}kind={kind}")));
    }
    paths
}

#[test]
fn three_nodes_with_one_copy_are_updated_and_taken_back_under_load() {
    roll(Shape::OneCopy);
}

#[test]
fn three_voters_are_updated_and_taken_back_under_load() {
    roll(Shape::Voters);
}

#[test]
fn two_shards_are_updated_and_taken_back_under_load_and_move_slots_meanwhile() {
    roll(Shape::Shards);
}

#[test]
fn two_shards_with_one_copy_are_updated_and_taken_back_under_load_and_move_slots_meanwhile() {
    roll(Shape::ShardsWithOneCopy);
}

#[test]
fn a_shard_of_the_previous_release_answers_a_ranking_by_score() {
    let mut nodes = Nodes::start(Shape::Shards, &previous());
    for post in 0..20 {
        nodes.clients[0].put(&format!("/v1/posts/{post}/likes/ann?kind=vote:up")).ok();
        if post % 3 == 0 {
            nodes.clients[0].put(&format!("/v1/posts/{post}/likes/bob?kind=vote:down")).ok();
        }
    }
    stop(&mut nodes.all[0]);
    start_updated(&mut nodes.all[0]);
    nodes.wait_until_formed();
    let top = nodes.clients[0].get("/v1/top?kind=vote:up&minus=vote:down&limit=100");
    let posts = top["posts"].as_array().unwrap();
    let scores = Vec::from_iter(posts.iter().map(|post| post["score"].as_i64().unwrap()));
    assert_eq!(scores, [vec![1; 13], vec![0; 7]].concat());
}

#[test]
fn beside_a_shard_of_the_previous_release_a_past_period_is_ranked_exactly() {
    let mut nodes = Nodes::start(Shape::Shards, &previous());
    let today = now();
    let mut likes = Vec::new();
    for post in 10..30 {
        // Each post has one like in the period, and one before and after it.
        for days in [2, 5, 9] {
            let (user, at) = (format!("user-{days}"), rfc3339(today - days * DAY));
            likes.push(json!({ "post": post.to_string(), "user": user, "at": at }));
        }
    }
    nodes.clients[0].send("POST", "/v1/likes", &json!(likes).to_string()).ok();
    let each_with = |likes: u32| -> Value {
        (10..30).map(|post| json!({ "post": post.to_string(), "likes": likes })).collect()
    };
    let current = format!("/v1/top?limit=100&since={}", rfc3339(today - 7 * DAY));
    let past = format!("{current}&until={}", rfc3339(today - 3 * DAY));
    let until_future = format!("{current}&until={}", rfc3339(today + DAY));
    for number in 0..nodes.all.len() {
        stop(&mut nodes.all[number]);
        start_updated(&mut nodes.all[number]);
        nodes.wait_until_formed();
        let client = &nodes.clients[0];
        assert_eq!(client.get(&current)["posts"], each_with(2));
        assert_eq!(client.get(&until_future)["posts"], each_with(2));
        assert_eq!(client.get(&past)["posts"], each_with(1));
    }
}

/// All nodes crash at once, so no peer can make up for an entry that a folder loses.
#[test]
fn the_folders_of_crashed_nodes_open_whole() {
    for shape in [Shape::Single, Shape::Voters, Shape::Shards] {
        let mut world = used(shape);
        world.readers.stop(&world.model);
        world.nodes.all.iter_mut().for_each(Node::kill);
        world.nodes.all.iter_mut().for_each(start_updated);
        world.nodes.wait_until_formed();
        world.nodes.clients.iter().for_each(|client| assert_everything(client, &world.model));
        world.part_of_round(STEPS);
        world.finish();
    }
}

#[test]
fn a_member_of_the_previous_release_that_is_down_during_deletions_can_return() {
    for leave in [stop, Node::kill] {
        let mut nodes = Nodes::start(Shape::Voters, &previous());
        for number in [0, 1] {
            stop(&mut nodes.all[number]);
            start_updated(&mut nodes.all[number]);
            nodes.wait_until_formed();
        }
        leave(&mut nodes.all[2]);
        nodes.wait_until_formed();
        let client = &nodes.clients[0];
        client.delete("/v1/users/ann").ok();
        client.delete("/v1/posts/p").ok();
        client.put("/v1/posts/p").ok();
        client.put("/v1/posts/p/likes/bob").ok();
        nodes.all[2].restart();
        nodes.wait_until_formed();
        assert_eq!(nodes.clients[2].put("/v1/posts/p/likes/ann").status, 410);
        assert_eq!(nodes.clients[2].put("/v1/posts/p/likes/carl").ok()["likes"], 2);
    }
}

/// The first node has enough likes for an image, so the second node begins with an image of the other release.
#[test]
fn a_node_of_either_release_joins_and_is_repaired_by_one_of_the_other_release() {
    let write = |node: &Node, likes, name: &str| {
        crate::images::write(node, likes, |number| {
            (format!("post-{}", number % 9_000), format!("{name}-{number}"))
        });
    };
    for [of_first, of_second] in [[previous(), binary::path()], [binary::path(), previous()]] {
        let folder = tempfile::tempdir().unwrap();
        // Each node takes likes alone.
        let setup = |name, binary| Setup { binary, ..Setup::new(name, folder.path()).one_copy() };
        let mut first = setup("first", of_first).start();
        write(&first, 110_000, "early");
        let mut second = setup("second", of_second).join(&first.address).start();
        second.wait_for_log(crate::images::COPIED);
        second.wait_until_ready();
        assert_eq!(metric(&second.url, "likewise_likes"), Ok(110_000.0));
        // Each node takes likes while the other one is down, and loses its backlog.
        stop(&mut second);
        write(&first, 700, "at-first");
        first.kill();
        second.restart();
        second.wait_until_ready();
        write(&second, 500, "at-second");
        second.kill();
        [&mut first, &mut second].into_iter().for_each(Node::restart);
        for node in [&first, &second] {
            node.wait_for_metric("likewise_likes", TIMEOUT, |likes| likes == 111_200.0);
            assert_eq!(
                metric(&node.url, "likewise_repair_whole_slots_total"),
                Ok(0.0),
                "the sketches have failed"
            );
        }
    }
}

#[test]
fn each_release_restores_the_backup_of_the_other_release() {
    for [of_backup, of_restore] in [[previous(), binary::path()], [binary::path(), previous()]] {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("likes.backup");
        let start =
            |name, binary| Setup { binary, ..Setup::new(name, folder.path()).sole_voter() }.start();
        let run = |node: &Node, verb| {
            let mut command = Command::new(&node.setup.binary);
            let ended = command.arg(verb).arg(&file).args(["--url", &node.url]).output().unwrap();
            assert!(ended.status.success(), "{ended:?}");
        };
        let source = start("source", of_backup);
        crate::images::write(&source, 30_000, |number| {
            (format!("post-{}", number % 900), format!("user-{number}"))
        });
        output(&source.url, &["delete", "post-1"]);
        output(&source.url, &["erase", "user-2"]);
        run(&source, "backup");
        let restored = start("restored", of_restore);
        run(&restored, "restore");
        assert_eq!(restored.digest(), source.digest());
    }
}

#[test]
fn the_previous_release_restores_and_continues_the_target_of_a_node() {
    let mut site = Site::start(1);
    site.write(monday());
    site.stop();
    let target = target(site.node());
    let series = pieces(&target)[0].parent().unwrap().to_owned();
    let assert_restored = |site: &Site| {
        let setup = Setup { binary: previous(), ..Setup::single(&site.new_folder()) };
        let node = setup.start();
        let mut command = Command::new(previous());
        let ended = command.args(["restore", &target, "--url", &node.url]).output().unwrap();
        assert!(ended.status.success(), "{ended:?}");
        site.assert_at(&node);
    };
    assert_restored(&site);

    // The node is taken back, and the follower of that release gets the target.
    let updated = site.node().setup.clone();
    site.node_mut().setup.binary = previous();
    site.node_mut().setup.more.clear();
    site.boot();
    let follower = Follower::start(Command::new(previous()), &target, &site.node().url, &[]);
    follower.wait_for_log("continuing", 1);
    site.write(tuesday());
    assert!(follower.stop().success());
    assert_restored(&site);

    // The node is updated again, on an empty disk.
    site.stop();
    site.node_mut().setup = updated;
    site.replace_disk(0, None);
    site.boot();
    site.assert_whole();
    site.write(wednesday());
    site.stop();
    assert_restored(&site);
    assert!(pieces(&target).iter().all(|piece| piece.starts_with(&series)));
}

#[test]
fn a_node_with_its_own_backup_is_updated_and_taken_back() {
    for loses_disk in [false, true] {
        let mut site = Site::new(1);
        let days = [(previous(), monday()), (binary::path(), tuesday()), (previous(), wednesday())];
        for (release, writes) in days {
            site.node_mut().setup.binary = release;
            if loses_disk {
                site.replace_disk(0, None);
            }
            site.boot();
            site.assert_whole();
            site.write(writes);
            site.stop();
            site.assert_saved();
        }
    }
}

/// A node of this release bundles the reads of a pipeline, and the previous release must understand the bundles.
#[test]
fn a_shard_of_the_previous_release_answers_a_pipeline_of_counts() {
    let folder = tempfile::tempdir().unwrap();
    let setup = |shard| {
        let flags = ["--shards", "a,b", "--shard", shard, "--redis", ANY_PORT];
        Setup::new(shard, folder.path()).sole_voter().with(&flags)
    };
    let new = setup("a").start();
    let old = Setup { binary: previous(), ..setup("b") }.join(&new.address).start();
    wait_until_formed(&[&new, &old]);
    crate::images::write(&new, 100, |number| (format!("post-{number}"), "ann".to_owned()));
    let address = new.redis.as_ref().unwrap().trim_start_matches("redis://");
    let streams = Vec::from_iter((0..16).map(|_| TcpStream::connect(address).unwrap()));
    let pipeline: String = (0..250).map(|n| format!("SCARD post-{}\r\n", n % 100)).collect();
    streams.iter().for_each(|mut stream| stream.write_all(pipeline.as_bytes()).unwrap());
    for mut stream in &streams {
        let mut replies = [0; 1_000];
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        stream.read_exact(&mut replies).unwrap();
        assert_eq!(String::from_utf8_lossy(&replies), ":1\r\n".repeat(250));
    }
}
