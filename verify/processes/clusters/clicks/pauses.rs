//! Clicks that wait in the sockets of a node while its process stands still.

use std::net::{Shutdown, TcpStream};
use std::time::{Duration, Instant};

use likewise_harness::client::{get, metric};
use likewise_harness::node::Node;
use likewise_harness::wait::{TIMEOUT, check, wait_until, wait_until_elapsed};
use serde_json::{Value, json};

use super::{REDIS, address_of, first_line, open, redis_address};

/// A node takes more than a second for a pause.
const PAUSE: Duration = Duration::from_millis(1_500);

/// The metric that counts the answered likes over HTTP.
const HTTP_LIKES: &str = "likewise_http_request_duration_seconds_count{route=\"/v1/posts/{post}/likes/{user}\",method=\"PUT\"}";

/// Sends a like over HTTP. `user` may end with a query.
fn put(node: &Node, post: &str, user: &str) -> TcpStream {
    let request = format!("PUT /v1/posts/{post}/likes/{user} HTTP/1.1\r\nHost: likes\r\n\r\n");
    open(address_of(&node.url), &request).unwrap()
}

fn sadd(node: &Node, post: &str, user: &str) -> TcpStream {
    open(redis_address(node), &format!("SADD {post} {user}\r\n")).unwrap()
}

fn half_closed(stream: TcpStream) -> TcpStream {
    stream.shutdown(Shutdown::Write).unwrap();
    stream
}

fn answer(stream: TcpStream) -> String {
    first_line(stream, TIMEOUT).unwrap()
}

/// Starts a node, and lets its process stand still. The caller sends its requests, and then resumes the node.
fn paused_node() -> Node {
    let node = Node::start("unused".as_ref(), &[&REDIS[..], &["--in-memory"]].concat());
    // The node watches for pauses only once it serves requests.
    node.wait_until_ready();
    node.pause();
    wait_until_elapsed(Instant::now(), PAUSE);
    node
}

/// Waits until the node has answered this many likes over HTTP, also to clients that have gone.
fn wait_for_http_likes(node: &Node, count: u32) {
    wait_until("the node has answered all likes", TIMEOUT, || {
        let answered = metric(&node.url, HTTP_LIKES)?;
        check(answered == f64::from(count), || format!("{answered} of {count}"))
    });
}

/// Waits until the node has read this many Redis commands, and is done with their connections.
fn wait_for_commands(node: &Node, count: u32) {
    node.wait_for_metric("likewise_redis_commands_total", TIMEOUT, |read| read == f64::from(count));
    node.wait_for_metric("likewise_redis_connections", TIMEOUT, |open| open == 0.0);
}

/// The users who like a post, in alphabetical order.
fn users(node: &Node, post: &str) -> Value {
    let mut page = get(&format!("{}/v1/posts/{post}/likes", node.url)).unwrap();
    page["users"].as_array_mut().unwrap().sort_by_key(Value::to_string);
    page["users"].take()
}

#[test]
fn after_a_pause_a_request_runs_only_if_its_client_waits_or_has_sent_seen() {
    let node = paused_node();
    drop(put(&node, "post", "gone"));
    drop(put(&node, "post", "gone-with-seen?seen=0"));
    let half_closing = half_closed(put(&node, "post", "half-closed"));
    let waiting = put(&node, "post", "waiting");
    node.resume();
    let answers = [half_closing, waiting].map(answer);
    wait_for_http_likes(&node, 4);
    assert_eq!(users(&node, "post"), json!(["gone-with-seen", "waiting"]));
    assert_eq!(answers, ["HTTP/1.1 503 Service Unavailable", "HTTP/1.1 200 OK"]);
}

#[test]
fn after_a_pause_a_redis_command_runs_only_if_its_client_waits() {
    let node = paused_node();
    drop(sadd(&node, "post", "gone"));
    let half_closing = half_closed(sadd(&node, "post", "half-closed"));
    let waiting = sadd(&node, "post", "waiting");
    node.resume();
    let [refusal, reply] = [half_closing, waiting].map(answer);
    wait_for_commands(&node, 3);
    assert_eq!(users(&node, "post"), json!(["waiting"]));
    assert!(refusal.starts_with("-TRYAGAIN "), "{refusal}");
    assert_eq!(reply, ":1");
}

/// With a long queue, the node reads some connections before its runtime has had any event for them. Only Linux lets so many
/// connections wait.
#[cfg(target_os = "linux")]
#[test]
fn after_a_pause_no_click_in_a_long_queue_runs_if_its_client_has_gone() {
    const CLIENTS: u32 = 200;
    let node = paused_node();
    for number in 0..CLIENTS {
        drop(put(&node, "post", &format!("http-{number}")));
        drop(sadd(&node, "post", &format!("redis-{number}")));
    }
    node.resume();
    wait_for_http_likes(&node, CLIENTS);
    wait_for_commands(&node, CLIENTS);
    assert_eq!(users(&node, "post"), json!([]));
}

/// The process is stopped for a moment, so that each client has surely gone when the node reads its click. A machine that
/// stalls makes a pause of that moment, and the test then tries again.
#[test]
fn without_a_pause_the_click_of_a_client_that_closes_at_once_counts() {
    const CLIENTS: u32 = 10;
    let node = Node::start("unused".as_ref(), &[&REDIS[..], &["--in-memory"]].concat());
    let mut sent = 0;
    wait_until("all clicks count", TIMEOUT, || {
        let post = format!("post-{sent}");
        node.pause();
        for number in 0..CLIENTS {
            drop(put(&node, &post, &format!("http-{number}")));
            drop(sadd(&node, &post, &format!("redis-{number}")));
        }
        node.resume();
        sent += CLIENTS;
        wait_for_http_likes(&node, sent);
        wait_for_commands(&node, sent);
        let count = get(&format!("{}/v1/posts/{post}", node.url))?;
        check(count["likes"] == 2 * CLIENTS, || count.to_string())
    });
}
