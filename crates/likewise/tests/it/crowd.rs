//! Readers don't take the connections, the files or the memory that clicks need.

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use likewise::open_files;
use likewise_harness::node::{Node, Setup};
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
fn streams_until_refused(address: SocketAddr, path: &str) -> (Vec<Client>, String) {
    open_files::raise_limit(Some(0));
    let mut streams = Vec::new();
    loop {
        let mut client = Client::connect(address);
        let mut refusal = client.request_head("GET", path, &[]);
        if refusal.status != 200 {
            assert_eq!(refusal.header("retry-after"), Some("5"));
            refusal.body = client.bytes(refusal.header("content-length").unwrap().parse().unwrap());
            return (streams, refusal.problem(503, "overloaded"));
        }
        streams.push(client);
    }
}

#[test]
fn the_longest_idle_connection_gives_way_to_a_new_one() {
    let served =
        Served::with_stoppable_clock(ServeLimits { connections_max: 3, ..ServeLimits::default() });
    let mut stream = served.client();
    assert_eq!(stream.request_head("GET", STREAM, &[]).status, 200);
    let clock = served.stop_clock();
    let [mut older, mut newer] = [served.client(), served.client()];
    for client in [&mut older, &mut newer] {
        assert_eq!(client.get("/v1/posts/viral").status, 200);
        clock.advance(Duration::from_millis(500));
    }
    clock.resume();
    assert_eq!(served.client().put("/v1/posts/viral/likes/ann").status, 200);
    assert!(older.is_closed());
    assert!(newer.get("/metrics").text().contains("likewise_http_connections_replaced_total 1\n"));
    assert_eq!(newer.get("/v1/posts/viral").json()["likes"], 1);
}

#[test]
fn streams_leave_an_eighth_of_few_open_files_to_clicks() {
    let folder = tempfile::tempdir().unwrap();
    let limited = ["sh", "-c", "ulimit -n 256 && exec \"$@\"", "sh"];
    let node = named(folder.path()).under(&limited).start();
    let (streams, reason) = streams_until_refused(address(&node), STREAM);
    assert_eq!(streams.len(), 112);
    let of_changes = Client::connect(address(&node)).request_head("GET", "/v1/events", &[]);
    assert_eq!(of_changes.status, 200);
    assert!(reason.contains("the limit of open files"), "{reason}");
    assert_eq!(Client::connect(address(&node)).put("/v1/posts/viral/likes/ann").status, 200);
    assert_eq!(node.find_log(|line| line.contains("error")), None);
}

/// The limit of memory works only on Linux.
#[cfg(target_os = "linux")]
mod memory {
    use likewise_harness::client::metric;
    use likewise_harness::wait::{TIMEOUT, check, wait_until};

    use super::*;

    const USED: &str = "likewise_memory_used_bytes";

    fn small_node() -> Node {
        let flags = ["--in-memory", "--memory-max", "64MiB", "--idle-timeout", "1h"];
        named("unused".as_ref()).with(&flags).start()
    }

    /// What Caddy 2.6 takes for a stream without TLS.
    const CADDY_BYTES_PER_STREAM: f64 = 83.0 * 1024.0;

    /// Adds likes until nine tenths of the capacity are in use, or until the readers that `gauge` counts are few.
    fn fill_until_few(node: &Node, gauge: &str) {
        let value = |name| metric(&node.url, name).unwrap();
        let capacity = value("likewise_memory_capacity_bytes");
        let line = |user| format!("{{\"post\":\"p{user}\",\"user\":\"{user:0400}\"}}\n");
        let mut users = 0..;
        wait_until("the readers have given way", 4 * TIMEOUT, || {
            let mut back_end = Client::connect(address(node));
            while value(USED) < 0.9 * capacity && value(gauge) > 300.0 {
                let lines: String = users.by_ref().take(200).map(line).collect();
                assert_eq!(back_end.post("/v1/likes", &lines).status, 200);
            }
            // Streams notice the lack of memory when they wake.
            let user = users.next().unwrap();
            assert_eq!(back_end.put(&format!("/v1/posts/viral/likes/{user}")).status, 200);
            check(value(gauge) <= 300.0, || format!("{gauge} is {}", value(gauge)))
        });
    }

    #[test]
    fn streams_give_their_memory_to_likes() {
        let node = small_node();
        let (streams, _) = streams_until_refused(address(&node), STREAM);
        assert!(streams.len() > 600, "{} streams", streams.len());
        fill_until_few(&node, "likewise_change_streams{of=\"counts\"}");
    }

    #[test]
    fn streams_leave_room_for_a_proxy_on_the_same_machine() {
        let flags = ["--in-memory", "--memory-max=128MiB", "--trusted-proxies=127.0.0.1"];
        let node = named("unused".as_ref()).with(&flags).start();
        let value = |name| metric(&node.url, name).unwrap();
        let capacity = value("likewise_memory_capacity_bytes");
        let (streams, reason) = streams_until_refused(address(&node), STREAM);
        assert!(reason.contains("add memory"), "{reason}");
        assert!(streams.len() > 150, "{} streams", streams.len());
        let together = value(USED) + streams.len() as f64 * CADDY_BYTES_PER_STREAM;
        assert!(together < capacity, "{} streams take {together} bytes", streams.len());

        // The node alone never gets near its capacity here, so only the proxy's share can end streams.
        let line = |user| format!("{{\"post\":\"viral\",\"user\":\"{user:0400}\"}}\n");
        let mut users = 0..;
        let mut back_end = Client::connect(address(&node));
        wait_until("streams have given way to likes", 4 * TIMEOUT, || {
            let likes = if value(USED) < 0.6 * capacity { 2_000 } else { 1 };
            let lines: String = users.by_ref().take(likes).map(line).collect();
            assert_eq!(back_end.post("/v1/likes", &lines).status, 200);
            let open = value("likewise_change_streams{of=\"counts\"}");
            check(open < 0.9 * streams.len() as f64, || format!("{open} streams are open"))
        });
    }

    #[test]
    fn idle_connections_give_their_memory_to_likes() {
        open_files::raise_limit(Some(0));
        let node = small_node();
        // Each reader asks at once, because the node soon closes a connection that has never had a request.
        let connect = || {
            let mut reader = Client::connect(address(&node));
            assert_eq!(reader.get("/livez").status, 200);
            reader
        };
        let _readers: Vec<Client> = std::iter::repeat_with(connect).take(600).collect();
        fill_until_few(&node, "likewise_http_connections");
        assert!(metric(&node.url, "likewise_http_connections_replaced_total").unwrap() >= 300.0);
    }

    #[test]
    fn streams_of_many_posts_leave_room_for_likes_and_free_their_memory() {
        let node = small_node();
        let empty = metric(&node.url, USED).unwrap();
        let posts: String = (0..100).map(|post| format!("&post={post:060}")).collect();
        let (streams, reason) =
            streams_until_refused(address(&node), &format!("/v1/events?changes=false{posts}"));
        assert!(reason.contains("add memory"), "{reason}");
        assert_eq!(Client::connect(address(&node)).put("/v1/posts/p/likes/ann").status, 200);
        let taken = metric(&node.url, USED).unwrap() - empty;
        drop(streams);
        node.wait_for_metric(USED, TIMEOUT, |used| used - empty < taken / 2.0);
    }
}
