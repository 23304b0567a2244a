//! Readers don't take the connections, the files or the memory that clicks need.

use std::net::SocketAddr;
use std::path::Path;
use std::time::{Duration, Instant};

use likewise::open_files;
use likewise_harness::node::{Node, Setup};
use likewise_harness::wait::wait_until_elapsed;
use likewise_server::limits::ServeLimits;

use crate::api::client::{Client, Served};

const STREAM: &str = "/v1/events?post=viral&changes=false";

/// A node with the name that [`Client`] expects.
pub(crate) fn named(data: &Path) -> Setup {
    Setup { name: "test-node".to_owned(), ..Setup::single(data) }
}

fn address(node: &Node) -> SocketAddr {
    node.url.trim_start_matches("http://").parse().unwrap()
}

/// Opens streams until the node refuses one. Returns the open ones, and the reason.
fn streams_until_refused(address: SocketAddr) -> (Vec<Client>, String) {
    open_files::raise_limit(Some(0));
    let mut streams = Vec::new();
    loop {
        let mut client = Client::connect(address);
        if client.request_head("GET", STREAM, &[]).status != 200 {
            let refusal = Client::connect(address).get(STREAM);
            assert_eq!(refusal.header("retry-after"), Some("30"));
            return (streams, refusal.problem(503, "overloaded"));
        }
        streams.push(client);
    }
}

#[test]
fn the_longest_idle_connection_gives_way_to_a_new_one() {
    let served = Served::with_limits(ServeLimits { connections_max: 3, ..ServeLimits::default() });
    let mut stream = served.client();
    assert_eq!(stream.request_head("GET", STREAM, &[]).status, 200);
    let [mut older, mut newer] = [served.client(), served.client()];
    for client in [&mut older, &mut newer] {
        assert_eq!(client.get("/v1/posts/viral").status, 200);
        wait_until_elapsed(Instant::now(), Duration::from_millis(500));
    }
    assert_eq!(served.client().put("/v1/posts/viral/likes/ann").status, 200);
    assert!(older.is_closed());
    assert_eq!(newer.get("/v1/posts/viral").json()["likes"], 1);
}

#[test]
fn streams_leave_an_eighth_of_few_open_files_to_clicks() {
    let folder = tempfile::tempdir().unwrap();
    let limited = ["sh", "-c", "ulimit -n 256 && exec \"$@\"", "sh"];
    let node = named(folder.path()).under(&limited).start();
    let (streams, reason) = streams_until_refused(address(&node));
    assert_eq!(streams.len(), 168);
    assert!(reason.contains("the limit of open files"), "{reason}");
    assert_eq!(Client::connect(address(&node)).put("/v1/posts/viral/likes/ann").status, 200);
    assert_eq!(node.find_log(|line| line.contains("error")), None);
}

#[cfg(target_os = "linux")]
#[test]
fn readers_give_their_memory_to_likes() {
    use likewise_harness::client::metric;
    use likewise_harness::wait::TIMEOUT;

    const STREAMS: &str = "likewise_change_streams{of=\"counts\"}";
    let node = named("unused".as_ref()).with(&["--in-memory", "--memory-max", "64MiB"]).start();
    let used = || metric(&node.url, "likewise_memory_used_bytes").unwrap();
    let capacity = metric(&node.url, "likewise_memory_capacity_bytes").unwrap();
    let (streams, _) = streams_until_refused(address(&node));
    assert!(streams.len() > 1_000, "{} streams", streams.len());

    let (mut back_end, mut users) = (Client::connect(address(&node)), 0..);
    while metric(&node.url, STREAMS).unwrap() > 400.0 {
        if used() < 0.9 * capacity {
            let line = |user| format!("{{\"post\":\"p{user}\",\"user\":\"{user:0400}\"}}\n");
            let lines: String = users.by_ref().take(200).map(line).collect();
            assert_eq!(back_end.post("/v1/likes", &lines).status, 200);
        }
        // Streams notice the lack of memory when they wake.
        let user = users.next().unwrap();
        assert_eq!(back_end.put(&format!("/v1/posts/viral/likes/{user}")).status, 200);
    }
    let full = used();
    drop(streams);
    node.wait_for_metric(STREAMS, TIMEOUT, |streams| streams == 0.0);
    node.wait_for_metric("likewise_memory_used_bytes", TIMEOUT, |used| used < full - 2e6);
}
