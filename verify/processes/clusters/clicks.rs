//! The last click stands, also without `seen`. This file has what the tests share: the cluster and the clicks.

mod lagging;
mod pauses;
#[cfg(target_os = "linux")]
mod balancer;

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpStream, ToSocketAddrs};
use std::time::Duration;

use likewise_harness::client::fetch;
use likewise_harness::growing::Growing;
use likewise_harness::node::{ANY_PORT, FAULTS, Node};
use serde_json::Value;

const REDIS: [&str; 2] = ["--redis", ANY_PORT];

/// The user of all clicks. Each story has a post of its own.
const USER: &str = "ann";

/// Three voters, each with a zone, a Redis port, and links that can be cut.
fn start_cluster() -> Growing {
    let mut cluster = Growing::temporary();
    // Without tokens, a node serves the clients of a balancer only with `--open`.
    cluster.add_in_zones("0", 3, &[REDIS, [FAULTS, "--open"]].concat());
    cluster
}

/// Cuts the links between one node and exactly these peers.
fn cut(nodes: &mut [Node], node: usize, peers: &[usize]) {
    let addresses = Vec::from_iter(peers.iter().map(|&peer| nodes[peer].address.clone()));
    nodes[node].cut(&Vec::from_iter(addresses.iter().map(String::as_str)));
}

pub(crate) fn like_path(post: &str, kind: &str) -> String {
    format!("/v1/posts/{post}/likes/{USER}?kind={kind}")
}

/// The kind that the user likes at each post, if there is one.
pub(crate) fn liked_kinds(node: &Node) -> BTreeMap<String, String> {
    let (status, export) = fetch(&format!("{}/v1/export", node.url)).unwrap();
    assert_eq!(status, 200, "{export}");
    let mut kinds = BTreeMap::new();
    for line in export.lines() {
        let line: Value = serde_json::from_str(line).unwrap();
        if line["liked"] == true {
            let post = line["post"].as_str().unwrap().to_owned();
            let kind = line["kind"].as_str().unwrap_or("like").to_owned();
            assert_eq!(kinds.insert(post, kind), None, "a second kind: {line}");
        }
    }
    kinds
}

/// The address in a URL without a path.
fn address_of(url: &str) -> &str {
    url.split_once("://").unwrap().1
}

fn redis_address(node: &Node) -> &str {
    address_of(node.redis.as_ref().unwrap())
}

/// Opens a connection, and sends a text.
fn open(address: impl ToSocketAddrs, text: &str) -> io::Result<TcpStream> {
    let mut stream = TcpStream::connect(address)?;
    stream.write_all(text.as_bytes())?;
    Ok(stream)
}

/// Reads the status line of HTTP, or a short reply of the Redis port. Then closes the connection.
fn first_line(stream: TcpStream, timeout: Duration) -> io::Result<String> {
    stream.set_read_timeout(Some(timeout))?;
    let line = BufReader::new(stream).lines().next();
    line.ok_or(io::ErrorKind::UnexpectedEof)?
}

/// Sends a Redis command over a connection of its own, and returns the first line of the reply.
fn redis(address: impl ToSocketAddrs, command: &str, timeout: Duration) -> io::Result<String> {
    first_line(open(address, &format!("{command}\r\n"))?, timeout)
}
