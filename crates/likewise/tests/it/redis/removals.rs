//! Lists stay whole while their users and posts are erased, deleted or cleared.

use likewise_harness::node::Node;

use super::client::{Client, Reply, command, node, texts};
use crate::api::client::Client as HttpClient;
use crate::sharded::address;

fn like(client: &mut Client, users: &[String]) {
    let mut arguments = vec!["ZADD", "p"];
    arguments.extend(users.iter().flat_map(|user| ["7", user]));
    assert_eq!(client.ask(&arguments), Reply::Integer(users.len() as i64));
}

/// Begins each sort of list at each node, and removes users and then the post before the clients read on.
fn remove_during_replies(nodes: &[Node]) {
    // 10 MB exceed the buffers of the sockets.
    let users: Vec<String> = (0..20_000).map(|n| format!("{n:05}{}", "x".repeat(500))).collect();
    like(&mut Client::of(&nodes[0]), &users);
    let mut readers = Vec::new();
    for node in nodes {
        for (line, len) in [
            ("SMEMBERS p", 20_000),
            ("ZRANGE p 0 -1 WITHSCORES", 40_000),
            ("SRANDMEMBER p -20000", 20_000),
        ] {
            let mut reader = Client::of(node);
            reader.send(&command(&Vec::from_iter(line.split(' '))));
            reader.wait_for_reply();
            readers.push((reader, line, len));
        }
    }
    let mut http = HttpClient::connect(address(&nodes[0]));
    let erasures = users[19_980..].iter().map(|user| format!("users/{user}"));
    for path in erasures.chain(["posts/p/likes".to_owned(), "posts/p".to_owned()]) {
        assert_eq!(http.delete(&format!("/v1/{path}")).status, 200);
    }
    for (mut reader, line, len) in readers {
        assert_eq!(texts(reader.reply()).len(), len, "{line}");
        assert_eq!(reader.ask(&["SCARD", "p"]), Reply::Integer(0), "{line}");
    }
}

#[test]
fn a_reply_has_the_members_that_it_announced() {
    remove_during_replies(&[node(&[])]);
}

#[test]
fn a_reply_has_the_members_that_it_announced_in_each_shard() {
    let (nodes, _folder) = super::shards::cluster(&["a1", "b1"]);
    remove_during_replies(&nodes);
}

#[test]
fn a_page_is_full_while_its_users_are_erased() {
    let node = node(&[]);
    let users: Vec<String> = (0..3_000).map(|n| format!("user-{n:04}")).collect();
    let mut redis = Client::of(&node);
    like(&mut redis, &users);
    let [mut http, mut eraser] = [(); 2].map(|()| HttpClient::connect(address(&node)));
    let erasures = std::thread::spawn(move || {
        for user in users[..900].iter().rev() {
            assert_eq!(eraser.delete(&format!("/v1/users/{user}")).status, 200);
        }
    });
    loop {
        let is_last = erasures.is_finished();
        for order in ["", "&order=newest"] {
            let page = http.get(&format!("/v1/posts/p/likes?limit=900{order}")).json();
            assert_eq!(page["users"].as_array().unwrap().len(), 900, "{order}");
            assert!(page["next"].is_string(), "{order}: the list ends early");
            assert!(!is_last || page["users"][0] == "user-0900", "{order}");
        }
        for arguments in [&["ZRANGE", "p", "0", "899"][..], &["SRANDMEMBER", "p", "900"]] {
            assert_eq!(texts(redis.ask(arguments)).len(), 900, "{arguments:?}");
        }
        if is_last {
            return erasures.join().unwrap();
        }
    }
}

#[test]
fn an_error_says_if_the_command_has_stored_its_other_members() {
    let node = node(&[]);
    assert_eq!(HttpClient::connect(address(&node)).delete("/v1/users/eve").status, 200);
    let mut redis = Client::of(&node);
    let mut error = |command: &[&str]| match redis.ask(command) {
        Reply::Error(text) => text,
        reply => panic!("{reply:?}"),
    };
    assert!(
        error(&["SADD", "p", "ann", "eve", "bob"]).ends_with("has still stored 2 other writes")
    );
    assert!(!error(&["SADD", "p", "eve"]).contains("stored"));
    assert_eq!(redis.ask(&["SCARD", "p"]), Reply::Integer(2));
}
