//! Clicks that wait in the sockets of a node while its process stands still.

use std::net::{Shutdown, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use likewise_harness::client::{get, metric};
use likewise_harness::cluster::wait_until_formed;
use likewise_harness::node::{ANY_PORT, Node, ONE_COPY, Setup};
use likewise_harness::wait::{SetOnDrop, TIMEOUT, check, wait_until, wait_until_elapsed};
use serde_json::{Value, json};

use super::{REDIS, address_of, first_line, open, redis_address};

/// A node takes more than a second for a pause.
const PAUSE: Duration = Duration::from_millis(1_500);

/// A node looks at the clock every 250 ms, so a stall of 750 ms can look like a pause. The test can only measure its own
/// stalls, which may be somewhat shorter than those of the node.
const STALL: Duration = Duration::from_millis(600);

/// The metric that counts the answered likes over HTTP.
const HTTP_LIKES: &str = "likewise_http_request_duration_seconds_count{route=\"/v1/posts/{post}/likes/{user}\",method=\"PUT\"}";

/// Sends a like over HTTP. `user` may end with a query.
fn put(node: &Node, post: &str, user: &str) -> TcpStream {
    let request = format!("PUT /v1/posts/{post}/likes/{user} HTTP/1.1\r\nHost: localhost\r\n\r\n");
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

fn start_with(flags: &[&str]) -> Node {
    let node = Node::start("unused".as_ref(), &[&REDIS[..], &["--in-memory"], flags].concat());
    // The node watches for pauses only once it serves requests.
    node.wait_until_ready();
    node
}

/// Starts a node and its peer. A node that knows of no other node never drops a click.
fn start_with_peer() -> (Node, Node) {
    let node = start_with(&["--cluster", ANY_PORT, ONE_COPY]);
    let peer = Setup::new("peer", "unused".as_ref())
        .with(&["--in-memory", ONE_COPY])
        .join(&node.address)
        .start();
    wait_until_formed(&[&node, &peer]);
    (node, peer)
}

/// Lets the process of a node stand still. The caller sends its requests, and then resumes the node.
fn begin_pause(node: &Node) {
    node.pause();
    wait_until_elapsed(Instant::now(), PAUSE);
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
    let (mut node, _peer) = start_with_peer();
    begin_pause(&node);
    drop(put(&node, "post", "gone"));
    drop(put(&node, "post", "gone-with-seen?seen=0"));
    let half_closing = half_closed(put(&node, "post", "half-closed"));
    let waiting = put(&node, "post", "waiting");
    node.resume();
    let answers = [half_closing, waiting].map(answer);
    wait_for_http_likes(&node, 4);
    assert_eq!(users(&node, "post"), json!(["gone-with-seen", "waiting"]));
    assert_eq!(answers, ["HTTP/1.1 503 Service Unavailable", "HTTP/1.1 200 OK"]);
    assert_eq!(metric(&node.url, "likewise_clicks_dropped_total"), Ok(2.0));
    let warning = node.wait_for_log("has dropped the clicks");
    assert!(warning.contains("WARN") && warning.contains("clicks=2"), "{warning}");
}

#[test]
fn after_a_pause_a_node_without_a_peer_runs_every_click() {
    for flags in [&[][..], &["--cluster", ANY_PORT, ONE_COPY]] {
        let node = start_with(flags);
        begin_pause(&node);
        drop(put(&node, "post", "http-gone"));
        drop(sadd(&node, "post", "redis-gone"));
        let clients = [put(&node, "post", "http-half"), sadd(&node, "post", "redis-half")];
        let half_closing = clients.map(half_closed);
        node.resume();
        assert_eq!(half_closing.map(answer), ["HTTP/1.1 200 OK", ":1"], "{flags:?}");
        wait_for_http_likes(&node, 2);
        wait_for_commands(&node, 2);
        assert_eq!(
            users(&node, "post"),
            json!(["http-gone", "http-half", "redis-gone", "redis-half"])
        );
    }
}

#[test]
fn after_a_pause_a_redis_command_runs_only_if_its_client_waits() {
    let (node, _peer) = start_with_peer();
    begin_pause(&node);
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
    let (node, _peer) = start_with_peer();
    begin_pause(&node);
    for number in 0..CLIENTS {
        drop(put(&node, "post", &format!("http-{number}")));
        drop(sadd(&node, "post", &format!("redis-{number}")));
    }
    node.resume();
    wait_for_http_likes(&node, CLIENTS);
    wait_for_commands(&node, CLIENTS);
    assert_eq!(users(&node, "post"), json!([]));
}

/// Runs `work`, and returns its result with the longest time for which the machine stalled meanwhile.
fn with_longest_stall<T>(work: impl FnOnce() -> T) -> (T, Duration) {
    const INTERVAL: Duration = Duration::from_millis(10);
    let is_done = AtomicBool::new(false);
    let mut last_wake = Instant::now();
    std::thread::scope(|scope| {
        let watcher = scope.spawn(|| {
            let mut longest = Duration::ZERO;
            while !is_done.load(Ordering::Relaxed) {
                std::thread::sleep(INTERVAL);
                let now = Instant::now();
                longest = longest.max(now - last_wake);
                last_wake = now;
            }
            longest
        });
        let result = {
            let _done = SetOnDrop(&is_done);
            work()
        };
        (result, watcher.join().unwrap())
    })
}

/// Lets this many clients of each port click at a new node, and close at once. The node is stopped meanwhile, so that each
/// client has surely gone when the node reads its click. Returns the likes, and for how long the node was stopped.
fn click_and_close(clients: u32) -> (Value, Duration) {
    let (node, _peer) = start_with_peer();
    let began = Instant::now();
    node.pause();
    for number in 0..clients {
        drop(put(&node, "post", &format!("http-{number}")));
        drop(sadd(&node, "post", &format!("redis-{number}")));
    }
    node.resume();
    let stopped = began.elapsed();
    wait_for_http_likes(&node, clients);
    wait_for_commands(&node, clients);
    let mut count = get(&format!("{}/v1/posts/post", node.url)).unwrap();
    (count["likes"].take(), stopped)
}

/// A machine that stalls causes a real pause. Only the measured stall decides whether a run counts, and never its result.
#[test]
fn without_a_pause_the_click_of_a_client_that_closes_at_once_counts() {
    const CLIENTS: u32 = 10;
    let likes = wait_until("the machine runs without a stall", TIMEOUT, || {
        let ((likes, stopped), stall) = with_longest_stall(|| click_and_close(CLIENTS));
        check(stopped + stall < STALL, || {
            format!("stopped for {stopped:?}, stalled for {stall:?}")
        })?;
        Ok(likes)
    });
    assert_eq!(likes, 2 * CLIENTS);
}
