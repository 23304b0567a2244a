//! Stores that are stricter or slower than the SeaweedFS of the drills, imitated by a bucket in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Command, Output};
use std::sync::atomic::{AtomicUsize, Ordering};

use likewise_harness::binary;
use likewise_harness::follower::Follower;
use likewise_harness::node::{ANY_PORT, Node};

/// The status and the code of an error, or `None` to serve the request.
type Refusal = Option<(u16, &'static str)>;

struct Request {
    method: String,
    /// The key of the object, or the prefix to list.
    key: String,
    is_list: bool,
    headers: String,
    body: Vec<u8>,
}

/// The bucket `b`, which serves one connection at a time until the tests end.
struct Bucket {
    endpoint: String,
}

impl Bucket {
    fn start(rule: impl Fn(&Request) -> Refusal + Send + 'static) -> Self {
        let listener = TcpListener::bind(ANY_PORT).unwrap();
        let endpoint = format!("http://{}", listener.local_addr().unwrap());
        std::thread::spawn(move || {
            let mut objects = BTreeMap::new();
            for mut stream in listener.incoming().flatten() {
                let Some(request) = read(&stream) else { continue };
                let is_head = request.method == "HEAD";
                let (status, body) = match rule(&request) {
                    Some((status, code)) => {
                        (status, format!("<Error><Code>{code}</Code></Error>").into())
                    }
                    None => serve(&mut objects, request),
                };
                let head = format!(
                    "HTTP/1.1 {status} X\r\ncontent-length: {}\r\netag: 1\r\nconnection: close\r\n\r\n",
                    body.len()
                );
                // The client may have been killed.
                let _ = stream
                    .write_all(&[head.as_bytes(), if is_head { &[] } else { &body }].concat());
            }
        });
        Self { endpoint }
    }

    /// The key has the line break that `echo KEY | base64` leaves in a Secret.
    fn command(&self) -> Command {
        let mut command = binary::command();
        command.env_clear().env("AWS_ENDPOINT_URL", &self.endpoint);
        command.env("AWS_ACCESS_KEY_ID", "dummy\n").env("AWS_SECRET_ACCESS_KEY", "dummy");
        command
    }

    fn assert_prints(&self, arguments: &[&str], code: i32, text: &str) {
        let Output { status, stdout, stderr } = self.command().args(arguments).output().unwrap();
        let printed = String::from_utf8([stdout, stderr].concat()).unwrap();
        assert!(status.code() == Some(code) && printed.contains(text), "{arguments:?}: {printed}");
    }
}

fn read(stream: &TcpStream) -> Option<Request> {
    let (mut reader, mut head) = (BufReader::new(stream), String::new());
    while !head.ends_with("\r\n\r\n") {
        reader.read_line(&mut head).ok().filter(|&bytes| bytes > 0)?;
    }
    let (method, rest) = head.split_once(" /b")?;
    let (path, headers) = rest.split_once(' ')?;
    let length = headers.lines().find_map(|line| line.strip_prefix("content-length: "));
    let mut body = vec![0; length.map_or(0, |length| length.parse().unwrap())];
    reader.read_exact(&mut body).ok()?;
    let is_list = path.contains("list-type");
    let prefix = path.split(['?', '&']).find_map(|part| part.strip_prefix("prefix="));
    let key = if is_list { prefix.unwrap_or_default() } else { path.trim_start_matches('/') };
    Some(Request {
        method: method.into(),
        key: key.replace("%2F", "/"),
        is_list,
        headers: headers.into(),
        body,
    })
}

fn serve(objects: &mut BTreeMap<String, Vec<u8>>, request: Request) -> (u16, Vec<u8>) {
    let Request { method, key, is_list, body, .. } = request;
    if is_list {
        let below = objects.keys().filter_map(|name| name.strip_prefix(&key));
        let entries = BTreeSet::from_iter(below.map(|name| match name.split_once('/') {
            Some((folder, _)) => format!("<CommonPrefixes><Prefix>{key}{folder}/</Prefix></CommonPrefixes>"),
            None => format!(
                "<Contents><Key>{key}{name}</Key><Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>"
            ),
        }));
        return (
            200,
            format!("<ListBucketResult>{}</ListBucketResult>", String::from_iter(entries)).into(),
        );
    }
    match method.as_str() {
        "PUT" => drop(objects.insert(key, body)),
        "DELETE" => drop(objects.remove(&key)),
        _ => return objects.get(&key).map_or((404, Vec::new()), |bytes| (200, bytes.clone())),
    }
    (200, Vec::new())
}

#[test]
fn a_store_may_allow_only_the_prefix_require_checksums_and_lack_bulk_deletion() {
    let bucket = Bucket::start(|request| match request.method.as_str() {
        "POST" => Some((400, "NotImplemented")),
        _ if !request.key.starts_with("likes/") => Some((403, "AccessDenied")),
        "PUT" if !request.headers.contains("content-md5: ") => Some((400, "InvalidRequest")),
        _ => None,
    });
    bucket.assert_prints(&["restore", "--check", "--if-exists", "s3://b/likes"], 0, "no backup");
    bucket.assert_prints(&["restore", "--check", "--if-exists", "s3://b/other"], 1, "AccessDenied");
    let (node, hasty) =
        (Node::in_memory(), ["--interval", "20ms", "--full-every", "100ms", "--keep", "100ms"]);
    let follower = Follower::start(bucket.command(), "s3://b/likes", &node.url, &hasty);
    follower.wait_for_log("deleted s3://b/likes/", 1);
    drop(follower);
    for address in ["s3://b/likes", "s3://b/likes/"] {
        bucket.assert_prints(&["restore", "--check", address], 0, "is complete");
    }
}

#[test]
fn an_object_that_may_not_be_read_does_not_pass_for_a_missing_one() {
    let bucket = Bucket::start(|request| {
        (request.method != "PUT" && !request.is_list).then_some((403, "AccessDenied"))
    });
    let node = Node::in_memory();
    bucket.assert_prints(&["backup", "--force", "s3://b/one", "--url", &node.url], 0, "0 likes");
    bucket.assert_prints(&["restore", "--check", "--if-exists", "s3://b/one"], 1, "can't look up");
}

#[test]
fn throttling_and_a_stalled_upload_only_delay_a_command() {
    let requests = AtomicUsize::new(0);
    let bucket = Bucket::start(move |_| match requests.fetch_add(1, Ordering::Relaxed) {
        0..=5 => Some((503, "SlowDown")),
        7 => Some((400, "RequestTimeout")),
        _ => None,
    });
    let node = Node::in_memory();
    bucket.assert_prints(&["backup", "s3://b/one", "--url", &node.url], 0, "repeated: 503");
}

#[test]
fn a_socks_proxy_is_ignored_and_http_proxy_is_tried_if_the_store_is_unreachable_without_it() {
    // Nothing listens on port 1, so the direct connection is refused.
    let bucket = Bucket { endpoint: "https://127.0.0.1:1".to_owned() };
    let proxy = TcpListener::bind(ANY_PORT).unwrap();
    let mut command = bucket.command();
    command.env("HTTP_PROXY", format!("http://{}", proxy.local_addr().unwrap()));
    command.env("ALL_PROXY", "socks5://id:hunter2@127.0.0.1:1");
    let (sender, requests) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        for stream in proxy.incoming().flatten() {
            let _ = sender.send(BufReader::new(stream).lines().next());
        }
    });
    let output = command.args(["restore", "--check", "s3://b/one"]).output().unwrap();
    let log = String::from_utf8(output.stderr).unwrap();
    assert!(log.contains("warning: ignoring ALL_PROXY") && !log.contains("hunter2"), "{log}");
    assert!(log.contains("set HTTPS_PROXY"), "{log}");
    let request = requests.try_recv().expect(&log).unwrap().unwrap();
    assert_eq!(request, "CONNECT 127.0.0.1:1 HTTP/1.1");
}
