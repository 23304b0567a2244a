//! Nodes are filled up to their memory limit. None dies, and no acknowledged like is lost.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;

use likewise_harness::client::{agent, fetch, get, metric};
use likewise_harness::node::{ANY_PORT, Node, Setup};
use likewise_harness::wait::{TIMEOUT, check, wait_until};

/// As many bytes as `likewise import` sends at once: the refusal must reach a client that is still sending.
const LIKES_PER_REQUEST: usize = 8_000;

/// Requests after which a node of these tests must be full: they have 400 MB of ids.
const REQUESTS_MAX: usize = 50;

/// Runs a node under a data limit of 176 MiB. The stacks of threads count towards it, so their number is fixed.
const LIMITED: [&str; 4] = ["env", "TOKIO_WORKER_THREADS=2", "prlimit", "--data=184549376"];

/// Lets users with long ids like a post, or new ones, until the node refuses. Returns how many likes it has acknowledged.
pub(crate) fn fill(node: &Node, post: Option<&str>) -> f64 {
    let agent = agent(TIMEOUT);
    for request in 0..REQUESTS_MAX {
        let line = |number| {
            let id = format!("{request}.{number:x<500}");
            let post = post.unwrap_or(&id);
            format!("{{\"post\":\"{post}\",\"user\":\"{id}\"}}\n")
        };
        let lines: String = (0..LIKES_PER_REQUEST).map(line).collect();
        let mut response = agent.post(format!("{}/v1/likes", node.url)).send(lines).unwrap();
        let body = response.body_mut().read_to_string().unwrap();
        if response.status() != 200 {
            assert!(response.status() == 503 && body.contains("/problems/memory-full"), "{body}");
            return (request * LIKES_PER_REQUEST) as f64;
        }
    }
    panic!("the node refuses no likes");
}

fn redis(node: &Node, command: &str) -> String {
    let address = node.redis.as_ref().unwrap().trim_start_matches("redis://");
    let mut stream = TcpStream::connect(address).unwrap();
    write!(stream, "{command}\r\n").unwrap();
    BufReader::new(stream).lines().next().unwrap().unwrap()
}

fn likes(node: &Node) -> f64 {
    metric(&node.url, "likewise_likes").unwrap()
}

#[test]
fn a_full_node_serves_reads_removals_and_backups_and_starts_again() {
    let folder = tempfile::tempdir().unwrap();
    let mut node =
        Setup::single(folder.path()).with(&["--redis", ANY_PORT]).under(&LIMITED).start();
    assert_eq!(redis(&node, "SADD first ann bob"), ":2");
    let acknowledged = fill(&node, None);
    assert!(acknowledged > 20_000.0, "full after {acknowledged} likes");
    node.kill();
    node.restart();
    assert!(likes(&node) >= acknowledged);
    // A limit that is far below the likes keeps the node full, whatever buffers it frees.
    let max =
        (metric(&node.url, "likewise_memory_used_bytes").unwrap() as u64 + (28 << 20)).to_string();
    node.kill();
    node.setup.more.extend(["--memory-max".to_owned(), max]);
    node.restart();
    node.wait_for_log("the memory is full");
    assert_eq!(metric(&node.url, "likewise_memory_full"), Ok(1.0));
    assert!(redis(&node, "SADD first carl").starts_with("-OOM "));
    for command in ["SREM first bob", "SCARD first", "DEL first"] {
        assert_eq!(redis(&node, command), ":1", "{command}");
    }
    get(&format!("{}/readyz/reads", node.url)).unwrap();
    let mut backup = agent(TIMEOUT).get(format!("{}/v1/backup", node.url)).call().unwrap();
    assert_eq!(backup.status(), 200);
    backup.body_mut().read_to_vec().unwrap();
}

#[test]
fn a_node_that_is_full_of_one_post_can_export_sort_and_transfer_it() {
    let folder = tempfile::tempdir().unwrap();
    let node = Setup::new("full", folder.path()).sole_voter().under(&LIMITED).start();
    fill(&node, Some("popular"));
    let (_, exported) = fetch(&format!("{}/v1/export", node.url)).unwrap();
    assert_eq!(exported.lines().count() as f64, likes(&node));
    get(&format!("{}/v1/posts/popular/likes", node.url)).unwrap();
    let peer = Setup::new("peer", folder.path())
        .voters("full")
        .join(&node.address)
        .under(&LIMITED)
        .start();
    peer.wait_for_metric("likewise_likes", TIMEOUT, |at_peer| at_peer == likes(&node));
}

#[test]
fn a_node_above_its_limit_gives_a_new_node_all_likes_and_needs_little_memory_for_that() {
    let folder = tempfile::tempdir().unwrap();
    let mut peer =
        Setup::new("peer", folder.path()).sole_voter().with(&["--memory-max", "256MiB"]).start();
    fill(&peer, None);
    peer.stop();
    peer.setup.more.pop();
    peer.setup.more.push("128MiB".to_owned());
    peer.restart();
    peer.wait_for_log("all changes are refused");
    let used = || metric(&peer.url, "likewise_memory_used_bytes").unwrap();
    let used_max = used() + f64::from(8 << 20);
    let new = Setup::new("new", folder.path()).voters("peer").join(&peer.address).start();
    // The only voter takes no writes, so the new node gets ready only for reads.
    wait_until("the new node is ready", 2 * TIMEOUT, || {
        assert!(used() < used_max, "{} bytes are used, of at most {used_max}", used());
        get(&format!("{}/readyz/reads", new.url))
    });
    assert_eq!(likes(&new), likes(&peer));
}

#[test]
fn a_node_smaller_than_its_peer_says_that_it_is_behind() {
    let folder = tempfile::tempdir().unwrap();
    let large =
        Setup::new("large", folder.path()).sole_voter().with(&["--memory-max", "256MiB"]).start();
    let mut small = Setup::new("small", folder.path())
        .voters("large")
        .join(&large.address)
        .under(&LIMITED)
        .start();
    small.wait_until_ready();
    let acknowledged = fill(&large, None);
    for node in [&large, &small] {
        wait_until("the verdict names the small node", TIMEOUT, || {
            let verdict = get(&format!("{}/v1/cluster", node.url))?["verdict"].to_string();
            check(verdict.contains("small is behind"), || verdict)
        });
    }
    wait_until("reads leave the small node", TIMEOUT, || {
        let (status, body) = fetch(&format!("{}/readyz/reads", small.url))?;
        check(status == 503 && body.contains("memory is full"), || body)
    });
    get(&format!("{}/readyz/reads", large.url)).unwrap();
    assert!(likes(&small) < acknowledged);
    let backup =
        |query| agent(TIMEOUT).get(format!("{}/v1/backup{query}", small.url)).call().unwrap();
    assert_eq!(["", "?rescue=true"].map(|query| backup(query).status().as_u16()), [503, 200]);
    small.kill();
    small.restart();
    small.kill();
    small.setup.under.clear();
    small.restart();
    wait_until("it has all likes", TIMEOUT, || check(likes(&small) >= acknowledged, String::new));
}

#[test]
fn a_full_node_takes_likes_again_after_a_deletion() {
    let folder = tempfile::tempdir().unwrap();
    let settings = ["--redis", ANY_PORT, "--memory-max", "192MiB"];
    let node = Setup::single(folder.path()).with(&settings).start();

    fill(&node, Some("popular"));
    let full = metric(&node.url, "likewise_memory_used_bytes").unwrap();
    assert_eq!(redis(&node, "DEL popular"), ":1");
    node.wait_for_metric("likewise_memory_used_bytes", TIMEOUT, |used| used < full / 2.0);
    wait_until("likes resume", TIMEOUT, || {
        check(redis(&node, "SADD first ann") == ":1", String::new)
    });
}
