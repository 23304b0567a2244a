//! The playground of `likewise demo`: its HTTP API, and the protection against other pages and hosts.

use std::io::{Read, Write};
use std::net::TcpStream;

use likewise_harness::binary::run;
use likewise_harness::client;
use likewise_harness::client::agent;
use likewise_harness::demo::Demo;
use likewise_harness::wait::{DETECTION_TIMEOUT, TIMEOUT, check, wait_until};
use serde_json::{Value, json};

const POST: &str = "of-the-test";

/// `likewise demo --playground` with three nodes.
struct Playground {
    demo: Demo,
    /// Its URL, without a slash at the end.
    url: String,
}

impl Playground {
    fn start() -> Self {
        let (demo, url) = Demo::with_playground(3);
        Self { demo, url: url.trim_end_matches('/').to_owned() }
    }

    fn snapshot(&self) -> Value {
        client::get(&format!("{}/playground?post={POST}", self.url)).unwrap()
    }

    /// Sends an action, and returns status and body.
    fn act(&self, action: &str, body: &Value) -> (u16, String) {
        let post = agent(TIMEOUT).post(format!("{}/playground/{action}", self.url));
        let sent = post.header("likewise-playground", "1").send(body.to_string());
        let mut response = sent.unwrap();
        (response.status().as_u16(), response.body_mut().read_to_string().unwrap())
    }

    /// Sends an action that must succeed.
    fn done(&self, action: &str, body: &Value) {
        let (status, response) = self.act(action, body);
        assert_eq!(status, 204, "{action} {body}: {response}");
    }

    fn like(&self, node: &str, user: &str) -> u16 {
        let url = format!("{}/nodes/{node}/v1/posts/{POST}/likes/{user}", self.url);
        agent(TIMEOUT).put(&url).send_empty().unwrap().status().as_u16()
    }

    fn until(&self, what: &str, holds: impl Fn(&Value) -> bool) {
        wait_until(what, TIMEOUT, || {
            let snapshot = self.snapshot();
            check(holds(&snapshot), || snapshot.to_string())
        });
    }
}

fn likes(snapshot: &Value) -> Vec<Option<u64>> {
    snapshot["nodes"].as_array().unwrap().iter().map(|node| node["likes"].as_u64()).collect()
}

fn is_equal(snapshot: &Value) -> bool {
    let nodes = snapshot["nodes"].as_array().unwrap();
    nodes.iter().all(|node| node["digest"].is_string() && node["digest"] == nodes[0]["digest"])
}

fn links(snapshot: &Value) -> Vec<&str> {
    snapshot["links"]
        .as_array()
        .unwrap()
        .iter()
        .map(|link| link["state"].as_str().unwrap())
        .collect()
}

fn state(snapshot: &Value, node: usize) -> &str {
    snapshot["nodes"][node]["state"].as_str().unwrap()
}

#[test]
fn links_can_be_cut_and_nodes_paused_killed_and_restarted() {
    let playground = Playground::start();
    assert_eq!(links(&playground.snapshot()), ["up", "up", "up"]);
    assert_eq!(playground.like("node-1", "before"), 200);
    playground.until("all nodes have the like", |snapshot| likes(snapshot) == [Some(1); 3]);

    // This isolates node-3.
    let cuts = json!({ "links": [["node-3", "node-1"], ["node-2", "node-3"]] });
    playground.done("cut", &cuts);
    assert_eq!(links(&playground.snapshot()), ["up", "cut", "cut"]);
    assert_eq!(playground.like("node-1", "here"), 200);
    assert_eq!(playground.like("node-3", "there"), 200);
    assert_eq!(playground.like("node-3", "there-too"), 200);
    playground
        .until("the partitions differ", |snapshot| likes(snapshot) == [Some(2), Some(2), Some(3)]);
    assert!(!is_equal(&playground.snapshot()));
    // A node that restarts during the cut is still isolated.
    playground.done("kill", &json!({ "node": "node-3" }));
    playground.done("restart", &json!({ "node": "node-3" }));
    assert_eq!(likes(&playground.snapshot()), [Some(2), Some(2), Some(3)]);
    playground.done("heal", &json!({ "all": true }));
    playground
        .until("all are equal", |snapshot| likes(snapshot) == [Some(4); 3] && is_equal(snapshot));
    playground.until("repair is shown", |snapshot| {
        snapshot["repair"]["bytes"].as_u64() > Some(0)
            && snapshot["repair"]["equal_after_ms"].is_u64()
    });

    playground.done("pause", &json!({ "node": "node-2" }));
    assert_eq!(state(&playground.snapshot(), 1), "paused");
    assert_eq!(playground.like("node-2", "asleep"), 502);
    // A paused node applies the cut when it resumes.
    playground.done("cut", &json!({ "links": [["node-1", "node-2"], ["node-2", "node-3"]] }));
    assert_eq!(playground.like("node-1", "meanwhile"), 200);
    playground.done("resume", &json!({ "node": "node-2" }));
    playground
        .until("the node runs again", |snapshot| likes(snapshot) == [Some(5), Some(4), Some(5)]);
    playground.done("heal", &json!({ "links": [["node-1", "node-2"]] }));
    playground.until("the node has the new like", |snapshot| likes(snapshot) == [Some(5); 3]);

    playground.done("kill", &json!({ "node": "node-1" }));
    assert_eq!(
        (state(&playground.snapshot(), 0), playground.like("node-1", "nobody")),
        ("killed", 502)
    );
    assert_eq!(playground.act("resume", &json!({ "node": "node-1" })).0, 409);
    assert_eq!(playground.like("node-2", "last"), 200);
    playground.done("restart", &json!({ "node": "node-1" }));
    playground.until("the node has all likes", |snapshot| likes(snapshot) == [Some(6); 3]);
}

#[test]
fn only_the_playground_page_on_this_machine_can_send_actions() {
    let playground = Playground::start();
    let kill = json!({ "node": "node-1" }).to_string();
    let send = |headers: &[(&str, &str)]| {
        let mut post = agent(TIMEOUT).post(format!("{}/playground/kill", playground.url));
        for (name, value) in headers {
            post = post.header(*name, *value);
        }
        post.send(&kill).unwrap().status().as_u16()
    };
    let header = ("likewise-playground", "1");
    assert_eq!(send(&[]), 403);
    assert_eq!(send(&[("likewise-playground", "0")]), 403);
    assert_eq!(send(&[header, ("host", "evil.example")]), 403);
    assert_eq!(send(&[header, ("origin", "http://evil.example")]), 403);
    let snapshot = agent(TIMEOUT).get(format!("{}/playground", playground.url));
    assert_eq!(snapshot.header("host", "evil.example:80").call().unwrap().status(), 403);
    let like = format!("{}/nodes/node-1/v1/posts/a/likes/b", playground.url);
    let put = agent(TIMEOUT).put(&like).header("origin", "http://evil.example");
    assert_eq!(put.send_empty().unwrap().status(), 403);
    assert_eq!(state(&playground.snapshot(), 0), "running");

    for (action, body, status) in [
        ("kill", json!({ "node": "node-4" }), 404),
        ("kill", json!({ "links": [] }), 400),
        ("cut", json!({ "links": [["node-1", "node-1"]] }), 400),
        ("cut", json!({ "links": [["node-1", "nobody"]] }), 404),
        ("cut", json!("x".repeat(40_000)), 413),
        ("melt", json!({ "node": "node-1" }), 404),
    ] {
        let (found, response) = playground.act(action, &body);
        assert_eq!(found, status, "{action} {response}");
    }
    assert_eq!(client::fetch(&format!("{}/playground/kill", playground.url)).unwrap().0, 405);
    assert_eq!(client::fetch(&format!("{}/nodes/node-9/", playground.url)).unwrap().0, 404);
    let refused = run(&["demo", "--playground", "--http", "0.0.0.0:8090"]);
    let error = String::from_utf8(refused.stderr).unwrap();
    assert!(refused.status.code() == Some(2) && error.contains("this machine"), "{error}");
}

#[test]
fn the_playground_proxies_the_api_of_each_node_without_its_own_actions() {
    let playground = Playground::start();
    let at = |path: &str| client::fetch(&format!("{}{path}", playground.url)).unwrap();
    assert_eq!(at("/").0, 200);
    let (status, cluster) = at("/nodes/node-2/v1/cluster");
    assert_eq!(status, 200);
    assert_eq!(serde_json::from_str::<Value>(&cluster).unwrap()["node"], "node-2");
    // The proxy keeps escaped characters.
    let url = format!("{}/nodes/node-2/v1/posts/a%2Fb%3Fc/likes/%C3%A9%20x", playground.url);
    let mut liked = agent(TIMEOUT).put(&url).send_empty().unwrap();
    let liked: Value = serde_json::from_str(&liked.body_mut().read_to_string().unwrap()).unwrap();
    assert_eq!((&liked["post"], &liked["user"]), (&json!("a/b?c"), &json!("\u{e9} x")));

    // A stream delivers events while it is open.
    let host = playground.url.trim_start_matches("http://");
    let mut stream = TcpStream::connect(host).unwrap();
    stream.set_read_timeout(Some(DETECTION_TIMEOUT)).unwrap();
    let request = format!("GET /nodes/node-1/v1/cluster/events HTTP/1.1\r\nhost: {host}\r\n\r\n");
    stream.write_all(request.as_bytes()).unwrap();
    let mut received = String::new();
    let mut read_until = |wanted: &str| {
        let mut bytes = [0; 4_096];
        while !received.contains(wanted) {
            let read = stream.read(&mut bytes).unwrap();
            assert!(read > 0, "the stream ended before {wanted:?}: {received}");
            received += &String::from_utf8_lossy(&bytes[..read]);
        }
    };
    read_until("text/event-stream");
    playground.done("kill", &json!({ "node": "node-3" }));
    read_until("node-3");
    // Nodes themselves have no such actions, neither directly nor through the proxy.
    let direct = playground.snapshot()["nodes"][0]["http"].as_str().unwrap().to_owned();
    for base in [direct, format!("{}/nodes/node-1", playground.url)] {
        for action in ["cut", "kill", "pause"] {
            let post = agent(TIMEOUT).post(format!("{base}/playground/{action}"));
            let sent = post.header("likewise-playground", "1").send("{\"node\":\"node-1\"}");
            assert_eq!(sent.unwrap().status(), 404, "{base} {action}");
        }
        assert_eq!(client::fetch(&format!("{base}/playground")).unwrap().0, 404);
    }
}

/// A paused node can't notice the end of the demo, so the demo must kill it.
#[test]
fn the_playground_stops_paused_nodes_too() {
    let mut playground = Playground::start();
    let urls: Vec<String> = playground.snapshot()["nodes"]
        .as_array()
        .unwrap()
        .iter()
        .map(|node| node["http"].as_str().unwrap().to_owned())
        .collect();
    playground.done("pause", &json!({ "node": "node-2" }));
    assert!(playground.demo.interrupt().success());
    for url in urls {
        let response = agent(TIMEOUT).get(format!("{url}/livez")).call();
        let refused = response.err().map(|error| error.to_string().to_lowercase());
        assert!(refused.as_deref().is_some_and(|it| it.contains("refused")), "{url}: {refused:?}");
    }
}
