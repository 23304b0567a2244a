//! Fixed sequences in which a deletion meets a partition, a clock that is ahead, or voters.

use likewise_harness::binary;
use serde_json::json;

use super::client::{Client, like_path, likes_path, path};
use super::model::{Like, Model};
use super::nodes::{Nodes, Shape};
use super::operations::LEVELS;
use super::reads::{assert_closed, assert_likes};

const USER: &str = "ann@x.example";

fn like() -> Like {
    Like::new("p", "like", USER)
}

/// Runs `write` with a node that is cut off, and with the node whose clock is ahead. No like may be left afterwards.
fn apart(write: impl FnOnce(&Client, &Client)) -> Nodes {
    let mut nodes = Nodes::start(Shape::OneCopy, &binary::path());
    nodes.clients[0].put(&like_path(&like())).ok();
    nodes.wait_until_in_sync();
    nodes.cut(&[[0, 1], [0, 2]]);
    write(&nodes.clients[0], &nodes.clients[1]);
    nodes.heal();
    for client in &nodes.clients {
        assert_eq!(client.get("/v1/top")["posts"], json!([]));
        assert_likes(client, &Model::default());
    }
    nodes
}

#[test]
fn a_deleted_post_loses_the_likes_that_follow_a_clear_elsewhere() {
    let nodes = apart(|alone, ahead| {
        alone.delete("/v1/posts/p").ok();
        ahead.delete(&likes_path(&like().of_user())).ok();
        ahead.put(&like_path(&like())).ok();
        alone.delete("/v1/posts/r").ok();
        ahead.redis(&["DEL", "r"]);
        ahead.redis(&["SADD", "r", "x", "y"]).assert_effect("", 2);
    });
    nodes.clients[1].put("/v1/posts/r").assert_effect("/changed", true);
    assert_likes(&nodes.clients[1], &Model::default());
}

#[test]
fn an_erased_user_leaves_the_disks_despite_a_like_after_a_clear_elsewhere() {
    let nodes = apart(|alone, ahead| {
        alone.delete(&path(&like().of_user(), "")).ok();
        ahead.delete(&likes_path(&like().of_kind())).ok();
        ahead.put(&like_path(&like())).ok();
    });
    nodes.assert_forgotten(&[USER]);
}

#[test]
fn a_clear_elsewhere_does_not_undo_an_erasure() {
    let user = like().of_user();
    let nodes = apart(|alone, ahead| {
        alone.delete(&path(&user, "")).ok();
        ahead.delete(&likes_path(&user)).ok();
    });
    nodes.clients.iter().for_each(|client| assert_closed(client, &user));
}

#[test]
fn a_reopened_post_starts_without_the_likes_of_a_node_that_missed_the_deletion() {
    apart(|alone, ahead| {
        alone.delete("/v1/posts/p").ok();
        alone.put("/v1/posts/p").ok();
        ahead.delete("/v1/posts/p/likes").ok();
        ahead.put(&like_path(&like())).ok();
    });
}

#[test]
fn voters_answer_a_like_from_before_a_clear_or_a_deletion() {
    let mut nodes = Nodes::start(Shape::Voters, &binary::path());
    // The second node can hear of the removals only from the third one.
    nodes.cut(&[[0, 1]]);
    let [first, second, third] = &nodes.clients[..] else { unreachable!() };
    for level in LEVELS {
        for (removal, like, status) in [
            ("posts/cleared-ID/likes", "cleared-ID/likes/ann", 200),
            ("users/cleared-ID/likes", "p/likes/cleared-ID", 200),
            ("posts/deleted-ID", "deleted-ID/likes/ann", 410),
            ("users/erased-ID", "p/likes/erased-ID", 410),
        ] {
            first.delete(&format!("/v1/{removal}?consistency=ID").replace("ID", level)).ok();
            let like = format!("/v1/posts/{like}?consistency=ID").replace("ID", level);
            for client in [second, first] {
                let reply = client.put(&format!("{like}&seen=0"));
                assert_eq!(reply.status, status);
                assert_ne!(reply.body["liked"], true);
            }
            assert_eq!(third.get(&like)["liked"], false);
        }
    }
}

#[test]
fn a_post_and_a_user_can_be_deleted_and_reopened_200_times() {
    let mut nodes = Nodes::start(Shape::Voters, &binary::path());
    let like = like();
    let mut version = 0;
    for cycle in 0..200 {
        let client = &nodes.clients[cycle % 3];
        for owner in [like.of_post(), like.of_user()] {
            client.delete(&path(&owner, "")).assert_effect("/changed", true);
            assert_closed(client, &owner);
            client.put(&path(&owner, "")).assert_effect("/changed", true);
            let late = client.put(&format!("{}&seen={version}", like_path(&like))).ok();
            assert_eq!(late["likes"], 0, "cycle {cycle}");
            let given = client.put(&like_path(&like)).ok();
            assert_eq!(given["likes"], 1, "cycle {cycle}");
            let next = given["version"].as_u64().unwrap();
            assert!(version < next && next < 1 << 53, "cycle {cycle}");
            version = next;
        }
        nodes.wait_until_in_sync();
    }
    nodes.all.iter_mut().for_each(|node| node.kill());
    nodes.all.iter_mut().for_each(|node| node.restart());
    nodes.wait_until_formed();
    for client in &nodes.clients {
        assert_eq!(client.get(&like_path(&like))["version"], version);
    }
}
