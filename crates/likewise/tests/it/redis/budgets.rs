//! A visitor on the Redis port gets only a share of the node.

use likewise_harness::jwt::{JWKS, claims, signed};
use likewise_harness::node::Node;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use tempfile::TempDir;

use super::client::{Client, command, node};
use crate::access::written;

const OVER_SHARE: &str = "-TRYAGAIN one user can have 1048576 bytes ";

/// A node on which one visitor has 1 MiB.
fn node_for_visitors(more: &[&str]) -> (Node, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let (_, jwks) = written(folder.path(), "jwks", JWKS);
    let settings = ["--jwks-file", &jwks, "--jwt-audience", "likewise", "--buffers-max", "8MiB"];
    (node(&[&settings, more].concat()), folder)
}

fn auth(user: &str) -> String {
    format!("AUTH {}", signed(&claims(user)))
}

fn visitor(node: &Node, user: &str) -> Client {
    let mut client = Client::of(node);
    assert_eq!(client.say(&auth(user)), "+OK");
    client
}

/// Queues 600 KB in small commands. Returns the first error.
fn queue(client: &mut Client) -> Option<String> {
    assert_eq!(client.say("MULTI"), "+OK");
    client.send(&command(&["ECHO", &"x".repeat(3_000)]).repeat(200));
    let replies: Vec<String> = (0..200).map(|_| client.reply().to_string()).collect();
    replies.into_iter().find(|reply| reply != "+QUEUED")
}

#[test]
fn transactions_and_incomplete_commands_of_a_visitor_have_one_share() {
    let (node, _folder) = node_for_visitors(&[]);
    let [mut first, mut second, mut third] = ["ann"; 3].map(|user| visitor(&node, user));
    assert_eq!(queue(&mut first), None);
    let error = queue(&mut second).unwrap();
    assert!(error.starts_with(OVER_SHARE), "{error}");
    assert!(second.say("EXEC").starts_with("-EXECABORT "));

    // These 180 KB take 660 KB with the positions of their arguments.
    third.send(format!("*100000\r\n{}", "$0\r\n\r\n".repeat(30_000)).as_bytes());
    let error = third.rest();
    assert!(error.starts_with(OVER_SHARE), "{error}");

    assert_eq!(second.say("SADD p ann"), "1");
    assert_eq!(queue(&mut visitor(&node, "bob")), None);
    assert_eq!(first.say("DISCARD"), "+OK");
    assert_eq!(queue(&mut second), None);
}

#[test]
fn a_long_list_counts_towards_the_share_before_it_is_written() {
    let (node, _folder) = node_for_visitors(&["--visitor-work-per-minute", "1h"]);
    let [mut first, mut second] = ["ann"; 2].map(|user| visitor(&node, user));
    assert_eq!(second.say("SADD p ann"), "1");
    assert_eq!(queue(&mut first), None);
    assert!(second.say("SRANDMEMBER p -70000").starts_with(OVER_SHARE));
    assert_eq!(first.say("DISCARD"), "+OK");
    assert_eq!(second.say("SRANDMEMBER p -70000").matches("ann").count(), 70_000);
}

#[test]
fn clients_before_auth_have_one_share_together() {
    let (node, _folder) = node_for_visitors(&[]);
    let long = command(&["x".repeat(16_000).as_str(); 10]);
    let mut holders = Vec::new();
    wait_until("an incomplete command is refused", TIMEOUT, || {
        let [mut holder, mut client] = [Client::of(&node), Client::of(&node)];
        holder.send(&long[..150_000]);
        holders.push(holder);
        client.send(&long[..150_000]);
        client.close_write();
        let reply = client.rest();
        check(reply.starts_with(OVER_SHARE), || reply)
    });
    assert_eq!(queue(&mut visitor(&node, "ann")), None);
}

#[test]
fn a_visitor_whose_replies_exceed_the_share_is_disconnected() {
    let (node, _folder) = node_for_visitors(&[]);
    let mut first = visitor(&node, "ann");
    assert_eq!(queue(&mut first), None);
    // The request has 24 KB, and the reply takes half of the share.
    let request = format!("COMMAND INFO{}\nQUIT\n", " ttl".repeat(6_000));
    let [ann, bob] = ["ann", "bob"].map(|user| {
        let mut client = visitor(&node, user);
        client.send(request.as_bytes());
        client.try_reply().is_ok()
    });
    assert_eq!((ann, bob), (false, true));
}

#[test]
fn the_connections_of_a_visitor_are_limited() {
    let (node, _folder) = node_for_visitors(&["--visitor-requests-max", "1"]);
    let (mut first, mut second) = (visitor(&node, "ann"), visitor(&node, "bob"));
    let error = second.say(&auth("ann"));
    assert!(error.starts_with("-TRYAGAIN one user can have 1 Redis connections"), "{error}");
    assert_eq!(first.say(&auth("ann")), "+OK");
    assert_eq!(first.say("RESET"), "+RESET");
    assert_eq!(second.say(&auth("ann")), "+OK");
}

#[test]
fn a_visitor_beyond_the_budget_of_work_is_refused_but_multi_is_not() {
    let (node, _folder) = node_for_visitors(&["--visitor-work-per-minute", "1ms"]);
    let mut client = visitor(&node, "ann");
    // The request and the reply each cost the budget of a minute.
    client.text(&["ECHO", &"x".repeat(100_000)]);
    assert_eq!(client.say("MULTI"), "+OK");
    let error = client.say("SADD p ann");
    assert!(error.starts_with("-TRYAGAIN the requests of one user"), "{error}");
    assert_eq!(visitor(&node, "bob").say("SCARD p"), "0");
}
