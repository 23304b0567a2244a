//! The maximum age of connections, and the drain delay of a stopping node.

use std::time::{Duration, Instant};

use likewise::config::settings::Settings;
use likewise_harness::node::Node;

use super::{config, served};
use crate::api::client::{Client, Served};
use crate::api::clock::stoppable_runtime;

const SHORT: Duration = Duration::from_millis(200);

/// A server that closes a used connection only because of its age.
fn aged() -> Served {
    let settings = Settings {
        connection_age_max: Some("200ms".to_owned()),
        idle_timeout: Some("1h".to_owned()),
        ..Settings::default()
    };
    Served::start_on(stoppable_runtime(), config(settings))
}

#[test]
fn an_old_connection_is_closed_and_a_new_one_is_accepted() {
    let served = aged();
    let clock = served.stop_clock();
    let begun = Instant::now();
    let mut client = served.client();
    assert_eq!(client.get("/livez").status, 200);
    clock.resume();
    assert!(client.is_closed());
    assert!(begun.elapsed() >= SHORT, "{:?}", begun.elapsed());
    let _clock = served.stop_clock();
    assert_eq!(served.client().get("/livez").status, 200);
}

#[test]
fn a_request_in_flight_finishes_on_an_old_connection() {
    let served = aged();
    let clock = served.stop_clock();
    let mut client = served.client();
    client.send(b"POST /v1/likes HTTP/1.1\r\nhost: localhost\r\ncontent-length: 9\r\nexpect: 100-continue\r\n\r\n");
    assert_eq!(client.answer("POST").status, 100);
    clock.resume();
    // Two later connections have reached their maximum age, so the first one has too.
    for _ in 0..2 {
        assert!(served.client().is_closed());
    }
    client.send(&[b'\n'; 9]);
    let answer = client.answer("POST");
    assert_eq!((answer.status, answer.header("connection")), (200, Some("close")));
    assert!(client.is_closed());
}

#[test]
fn a_stopping_node_is_not_ready_and_serves_until_the_drain_delay_is_over() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = Node::start(folder.path(), &["--drain-delay", "5m"]);
    let address = node.url.trim_start_matches("http://").parse().unwrap();
    assert_eq!(Client::connect(address).get("/readyz").status, 200);
    node.terminate();
    node.wait_for_log("not ready any more");
    let mut client = Client::connect(address);
    assert_eq!(client.get("/readyz").status, 503);
    assert_eq!(client.put("/v1/posts/p/likes/u").status, 200);
    // A second signal stops the node at once.
    assert_eq!(node.stop().code(), Some(128 + 15));
}

#[test]
fn a_signal_stops_a_leaving_node_at_once() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = Node::start(folder.path(), &["--drain-delay", "5m"]);
    let address = node.url.trim_start_matches("http://").parse().unwrap();
    assert_eq!(Client::connect(address).post("/v1/cluster/leave", "").status, 202);
    node.wait_for_log("not ready any more");
    assert_eq!(Client::connect(address).get("/v1/cluster/events").status, 503);
    assert_eq!(node.stop().code(), Some(128 + 15));
}

#[test]
fn a_stopping_node_exits_after_the_drain_delay() {
    let settings = Settings { drain_delay: Some("200ms".to_owned()), ..Settings::default() };
    let mut served = served(settings);
    let mut idle = served.client();
    assert_eq!(idle.get("/livez").status, 200);
    let begun = Instant::now();
    served.join();
    assert!(begun.elapsed() >= SHORT, "{:?}", begun.elapsed());
}
