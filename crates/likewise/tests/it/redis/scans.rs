//! Scans of all posts during writes, and sets of several long posts.

use super::client::{Client, Reply, command, node, scanned, texts};

/// Sends these commands, whose replies are integers.
fn write(client: &mut Client, commands: impl Iterator<Item = [String; 3]>) {
    let commands: Vec<Vec<u8>> =
        commands.map(|arguments| command(&arguments.each_ref().map(String::as_str))).collect();
    client.send(&commands.concat());
    for _ in commands {
        assert!(matches!(client.reply(), Reply::Integer(_)));
    }
}

fn add(post: usize) -> [String; 3] {
    ["SADD".to_owned(), format!("post-{post}"), "ann".to_owned()]
}

/// The next page: its cursor and its posts.
fn page(client: &mut Client, cursor: &str) -> (String, Vec<String>) {
    scanned(client.ask(&["SCAN", cursor, "COUNT", "10"]))
}

#[test]
fn a_scan_returns_every_post_that_keeps_its_likes() {
    let node = node(&[]);
    let mut client = Client::of(&node);
    write(&mut client, (0..5_000).map(add));
    assert_eq!(client.say("DBSIZE"), "5000");
    let (mut cursor, mut found, mut pages) = ("0".to_owned(), Vec::new(), 0);
    loop {
        let posts;
        (cursor, posts) = page(&mut client, &cursor);
        found.extend(posts);
        pages += 1;
        if cursor == "0" {
            break;
        }
        // New posts get likes during the scan, and lose them again.
        let new = 10_000 * pages..10_000 * pages + 300;
        write(&mut client, new.clone().map(add));
        write(
            &mut client,
            new.map(|post| ["SREM".to_owned(), format!("post-{post}"), "ann".to_owned()]),
        );
    }
    assert!((5..=12).contains(&pages), "{pages} pages");
    found.retain(|post| post.len() < "post-10000".len());
    found.sort_unstable();
    let mut expected: Vec<String> = (0..5_000).map(|post| format!("post-{post}")).collect();
    expected.sort_unstable();
    assert_eq!(found, expected);
    assert_eq!(client.say("DBSIZE"), "5000");
}

#[test]
fn a_scan_skips_reactions_and_rejects_cursors_of_other_nodes() {
    let nodes = [node(&[]), node(&[])];
    let mut clients = nodes.each_ref().map(Client::of);
    write(&mut clients[0], (0..1_500).map(add));
    let url = format!("{}/v1/posts/smiled-at/likes/ann?kind=smile", nodes[0].url);
    assert_eq!(ureq::put(url).send_empty().unwrap().status(), 200);
    assert_eq!(clients[0].say("SCAN 0 MATCH smiled-at"), clients[0].say("SCAN 0 MATCH none"));
    assert_eq!(clients[0].say("DBSIZE"), "1500");
    let (cursor, _) = page(&mut clients[0], "0");
    let reply = clients[1].ask(&["SCAN", &cursor]).to_string();
    assert!(reply.starts_with("-ERR the cursor is from another node"), "{reply}");
    assert!(!page(&mut clients[0], &cursor).1.is_empty());
}

#[test]
fn long_posts_are_combined() {
    let node = node(&[]);
    let mut client = Client::of(&node);
    for (post, users) in [("p", 0..4_000), ("q", 3_000..9_000)] {
        let users: Vec<String> = users.map(|n: usize| format!("user-{n}")).collect();
        let arguments = ["SADD", post].into_iter().chain(users.iter().map(String::as_str));
        client.ask(&arguments.collect::<Vec<_>>());
    }
    for (line, expected) in [("SINTER p q", 1_000), ("SUNION p q", 9_000), ("SDIFF p q", 3_000)] {
        assert_eq!(
            texts(client.ask(&line.split(' ').collect::<Vec<_>>())).len(),
            expected,
            "{line}"
        );
    }
    assert_eq!(client.say("SINTERCARD 2 p q LIMIT 600"), "600");
    let many = [&["SUNION"], &["p"; 1_001][..]].concat();
    let reply = client.ask(&many).to_string();
    assert!(reply.starts_with("-ERR 1001 posts are too many"), "{reply}");
}

#[test]
fn a_node_that_waits_for_its_peers_tells_no_number_of_posts() {
    let node = node(&[
        "--cluster",
        "127.0.0.1:0",
        likewise_harness::node::ONE_COPY,
        "--expect-nodes",
        "2",
    ]);
    let mut client = Client::of(&node);
    for line in ["DBSIZE", "INFO keyspace"] {
        let reply = client.say(line);
        assert!(reply.starts_with("-LOADING "), "{line}: {reply}");
    }
    assert!(client.say("INFO").contains("Keyspace unknown"));
}
