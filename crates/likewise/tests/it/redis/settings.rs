//! Settings, limits and metrics of the Redis port, and the list of its commands.

use std::process::Output;

use likewise_harness::node::Setup;

use super::client::{Client, node, port, texts};

/// The error of a node that does not start with these settings.
fn start_error(more: &[&str]) -> String {
    let Output { status, stderr, .. } =
        Setup::single("unused".as_ref()).with(more).command().output().unwrap();
    assert_eq!(status.code(), Some(2));
    String::from_utf8(stderr).unwrap()
}

#[test]
fn the_errors_for_invalid_settings_say_what_to_do() {
    let error = start_error(&["--redis", "6380"]);
    assert!(error.contains("redis") && error.contains("\"6380\""), "{error}");
    let voters = ["--voters", "tested", "--consistency", "linearizable"];
    let error = start_error(&[&voters[..], &["--redis", "127.0.0.1:0"]].concat());
    assert!(error.contains("unset redis"), "{error}");
}

/// The limit of memory works only on Linux.
#[cfg(target_os = "linux")]
#[test]
fn a_small_node_takes_clients_while_it_has_memory_and_keeps_room_for_their_likes() {
    use likewise_harness::client::metric;
    use likewise_harness::wait::TIMEOUT;

    likewise::open_files::raise_limit(Some(0));
    let node = node(&["--memory-max", "64MiB"]);
    let mut clients = Vec::new();
    let refusal = loop {
        let mut client = Client::connect(port(&node)).unwrap();
        let reply = client.say("PING");
        if reply != "+PONG" {
            break reply;
        }
        clients.push(client);
    };
    assert_eq!(refusal, "-ERR max number of clients reached");
    // The HTTP port of this node takes 1,365 connections.
    assert!(clients.len() >= 1_500, "{} clients", clients.len());
    // These would fill the memory if each connection kept its buffers.
    let long = "x".repeat(12_000);
    for client in &mut clients {
        assert!(client.say(&format!("ECHO {long}")).contains(&long));
    }
    for (user, client) in clients.iter_mut().enumerate() {
        assert_eq!(client.say(&format!("SADD post {user}")), "1");
    }
    // Freed buffers count as used until the node's next measurement returns them to the system.
    let capacity = metric(&node.url, "likewise_memory_capacity_bytes").unwrap();
    node.wait_for_metric("likewise_memory_used_bytes", TIMEOUT, |used| used < capacity);
}

#[test]
fn a_client_over_the_limit_gets_an_error() {
    let node = node(&["--connections-max", "2"]);
    let mut clients = [Client::of(&node), Client::of(&node)];
    clients.iter_mut().for_each(|client| assert_eq!(client.say("PING"), "+PONG"));
    let mut third = Client::connect(port(&node)).unwrap();
    assert_eq!(third.reply().to_string(), "-ERR max number of clients reached");
    assert!(third.try_reply().is_err());
    let body = ureq::get(format!("{}/metrics", node.url)).call().unwrap().into_body();
    let metrics = std::io::read_to_string(body.into_reader()).unwrap();
    for line in [
        "likewise_redis_connections 2",
        "likewise_redis_connections_turned_away_total 1",
        "likewise_redis_commands_total{command=\"ping\"} 2",
    ] {
        assert!(metrics.contains(&format!("{line}\n")), "{line}\n{metrics}");
    }
}

#[test]
fn all_commands_are_described() {
    let node = node(&[]);
    let mut client = Client::of(&node);
    let count = client.say("COMMAND COUNT");
    let all = client.say("COMMAND LIST");
    assert_eq!(all.split(' ').count().to_string(), count);
    for name in ["\"sadd\"", "\"smismember\"", "\"hello\""] {
        assert!(all.contains(name), "{all}");
    }
    let docs = client.say("COMMAND DOCS SADD");
    assert!(docs.contains("Likes a post"), "{docs}");
    let info = client.say("INFO");
    assert!(info.contains("role:master") && info.contains("server_name:likewise"), "{info}");
    assert!(!client.say("INFO clients").contains("role:master"));
}

#[test]
fn the_time_is_that_of_the_machine() {
    let node = node(&[]);
    let now = || std::time::UNIX_EPOCH.elapsed().unwrap().as_micros();
    let before = now();
    let time = texts(Client::of(&node).ask(&["TIME"]));
    let [seconds, micros] = [0, 1].map(|at| time[at].parse::<u128>().unwrap());
    assert!((before..=now()).contains(&(seconds * 1_000_000 + micros)), "{time:?}");
}
