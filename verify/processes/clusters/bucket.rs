//! A bucket of S3 in memory, which can refuse requests by a rule of the test.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Command, Output};

use likewise_harness::binary;
use likewise_harness::node::ANY_PORT;

/// The status and the code of an error, or `None` to serve the request.
pub(crate) type Refusal = Option<(u16, &'static str)>;

pub(crate) struct Request {
    pub(crate) method: String,
    /// The key of the object, or the prefix to list.
    pub(crate) key: String,
    pub(crate) is_list: bool,
    pub(crate) headers: String,
    body: Vec<u8>,
}

/// The bucket `b`, which serves one connection at a time until the tests end.
pub(crate) struct Bucket {
    pub(crate) endpoint: String,
}

impl Bucket {
    pub(crate) fn start(rule: impl Fn(&Request) -> Refusal + Send + 'static) -> Self {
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
                let length = body.len();
                let range = match status {
                    206 => format!("content-range: bytes 0-{}/{length}\r\n", length - 1),
                    _ => String::new(),
                };
                let head = format!(
                    "HTTP/1.1 {status} X\r\ncontent-length: {length}\r\n{range}etag: 1\r\nconnection: close\r\n\r\n"
                );
                // The client may have been killed.
                let _ = stream
                    .write_all(&[head.as_bytes(), if is_head { &[] } else { &body }].concat());
            }
        });
        Self { endpoint }
    }

    /// The key has the line break that `echo KEY | base64` leaves in a Secret.
    pub(crate) fn command(&self) -> Command {
        let mut command = binary::command();
        command.env_clear().env("AWS_ENDPOINT_URL", &self.endpoint);
        command.env("AWS_ACCESS_KEY_ID", "dummy\n").env("AWS_SECRET_ACCESS_KEY", "dummy");
        command
    }

    pub(crate) fn assert_prints(&self, arguments: &[&str], code: i32, text: &str) {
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
    let Request { method, key, is_list, headers, body } = request;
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
    // The objects of these tests are small, so a range is always the whole object.
    let found = if headers.contains("\nrange: ") { 206 } else { 200 };
    match method.as_str() {
        "PUT" => drop(objects.insert(key, body)),
        "DELETE" => drop(objects.remove(&key)),
        _ => return objects.get(&key).map_or((404, Vec::new()), |bytes| (found, bytes.clone())),
    }
    (200, Vec::new())
}
