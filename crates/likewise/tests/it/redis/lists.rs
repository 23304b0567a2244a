//! Long lists, scans during writes, and random members.

use std::collections::BTreeSet;

use likewise_harness::node::Node;

use super::client::{Client, Reply, command, node, scanned, texts};

/// Likes a post as each of these users.
fn like(client: &mut Client, post: &str, users: impl Iterator<Item = usize>) {
    let users: Vec<String> = users.map(|n| format!("user-{n}")).collect();
    for users in users.chunks(1_000) {
        let mut arguments = vec!["SADD", post];
        arguments.extend(users.iter().map(String::as_str));
        assert!(matches!(client.ask(&arguments), Reply::Integer(_)));
    }
}

fn distinct(names: &[String]) -> BTreeSet<&str> {
    names.iter().map(String::as_str).collect()
}

/// The next page: its cursor and its members.
fn page(client: &mut Client, cursor: &str) -> (String, Vec<String>) {
    scanned(client.ask(&["SSCAN", "p", cursor, "COUNT", "10"]))
}

#[test]
fn a_list_of_any_length_is_complete() {
    let node = node(&[]);
    let mut client = Client::of(&node);
    for many in [1, 999, 1_000, 1_001, 5_000] {
        let post = format!("p{many}");
        like(&mut client, &post, 0..many);
        let names = texts(client.ask(&["SMEMBERS", &post]));
        assert_eq!((names.len(), distinct(&names).len()), (many, many));
    }
}

#[test]
fn a_client_that_reads_late_gets_complete_lists() {
    let node = node(&[]);
    let mut client = Client::of(&node);
    like(&mut client, "p", 0..5_000);
    // Each reply has about 100 KB, so together they exceed the socket buffers.
    (0..100).for_each(|_| client.send(&command(&["SMEMBERS", "p"])));
    for _ in 0..100 {
        assert_eq!(texts(client.reply()).len(), 5_000);
    }
}

#[test]
fn a_scan_returns_every_member_that_is_not_removed() {
    let node = node(&[]);
    let (mut client, mut other) = (Client::of(&node), Client::of(&node));
    for many in [0, 3, 1_000, 1_001, 4_500] {
        like(&mut client, "p", 0..many);
        let (mut cursor, mut found, mut pages) = ("0".to_owned(), Vec::new(), 0);
        loop {
            let names;
            (cursor, names) = page(&mut client, &cursor);
            found.extend(names);
            pages += 1;
            if cursor == "0" {
                break;
            }
            // Other users like and unlike the post during the scan.
            like(&mut other, "p", 10_000 * pages..10_000 * pages + 300);
            let removed: Vec<String> =
                (0..300).map(|n| format!("user-{}", 10_000 * pages + n)).collect();
            let mut arguments = vec!["SREM", "p"];
            arguments.extend(removed.iter().map(String::as_str));
            other.ask(&arguments);
        }
        let found = distinct(&found);
        for user in (0..many).map(|n| format!("user-{n}")) {
            assert!(found.contains(user.as_str()), "{user} of {many}");
        }
        assert!(pages <= many / 1_000 + 2, "{pages} pages of {many}");
    }
}

#[test]
fn a_cursor_of_another_process_is_rejected() {
    let nodes: [Node; 2] = [node(&[]), node(&[])];
    let mut clients = nodes.each_ref().map(Client::of);
    clients.iter_mut().for_each(|client| like(client, "p", 0..3_000));
    let (cursor, _) = page(&mut clients[0], "0");
    assert_ne!(cursor, "0");
    let reply = clients[1].ask(&["SSCAN", "p", &cursor]).to_string();
    assert!(reply.starts_with("-ERR the cursor is from another node"), "{reply}");
    assert!(!page(&mut clients[0], &cursor).1.is_empty());
}

#[test]
fn random_members_are_members_and_distinct_on_request() {
    let node = node(&[]);
    let mut client = Client::of(&node);
    like(&mut client, "p", 0..2_000);
    let names = texts(client.ask(&["SRANDMEMBER", "p", "500"]));
    assert_eq!((names.len(), distinct(&names).len()), (500, 500));
    assert_eq!(distinct(&texts(client.ask(&["SRANDMEMBER", "p", "5000"]))).len(), 2_000);
    let names = texts(client.ask(&["SRANDMEMBER", "p", "-5000"]));
    assert_eq!(names.len(), 5_000);
    // Each of the 2,000 members is picked with probability 1 - 1/e^2.5. The expected number is 1,836.
    assert!((1_700..1_950).contains(&distinct(&names).len()), "{}", distinct(&names).len());
    // More than there are is all of them.
    assert_eq!(distinct(&texts(client.ask(&["SRANDMEMBER", "p", "100001"]))).len(), 2_000);
    let reply = client.say("SRANDMEMBER p -1000000");
    assert!(reply.starts_with("-ERR 1000000 random members are too many"), "{reply}");
}
