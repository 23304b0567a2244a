//! A bucket of S3 in memory, on loopback, which answers each request after a delay.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, RwLock};
use std::time::Duration;

use likewise_harness::node::{ANY_PORT, Setup};

/// The most names in the answer to a list, as in S3.
const PAGE_NAMES: usize = 1_000;

/// The contents by their keys.
pub(super) type Objects = BTreeMap<String, Vec<u8>>;

/// The bucket `b`. It has a thread for each connection, and serves until the benchmark ends.
pub(super) struct Bucket {
    endpoint: String,
    delay: Duration,
    objects: RwLock<Objects>,
    reads: AtomicU32,
}

impl Bucket {
    pub(super) fn start(objects: Objects, delay: Duration) -> Arc<Self> {
        let listener = TcpListener::bind(ANY_PORT).expect("loopback has a free port");
        let endpoint = format!("http://{}", listener.local_addr().expect("the port is bound"));
        let bucket =
            Arc::new(Self { endpoint, delay, objects: objects.into(), reads: AtomicU32::new(0) });
        let shared = Arc::clone(&bucket);
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let bucket = Arc::clone(&shared);
                // An error means that the node has closed the connection.
                std::thread::spawn(move || bucket.serve(&stream).is_ok());
            }
        });
        bucket
    }

    /// Makes this bucket the target of a node. The node gets none of the caller's variables, which may name a real store.
    pub(super) fn as_target_of(&self, setup: Setup) -> Setup {
        let endpoint = format!("AWS_ENDPOINT_URL={}", self.endpoint);
        let command =
            ["env", "-i", &endpoint, "AWS_ACCESS_KEY_ID=dummy", "AWS_SECRET_ACCESS_KEY=dummy"];
        setup.under(&command).with(&["--backup", "s3://b"])
    }

    /// How often an object was read.
    pub(super) fn reads(&self) -> u32 {
        self.reads.load(Ordering::Relaxed)
    }

    fn serve(&self, mut stream: &TcpStream) -> io::Result<()> {
        stream.set_nodelay(true)?;
        let mut reader = BufReader::new(stream);
        loop {
            let mut head = String::new();
            while !head.ends_with("\r\n\r\n") {
                if reader.read_line(&mut head)? == 0 {
                    return Ok(());
                }
            }
            let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
            let mut body = vec![0; length.map_or(0, |text| text.parse().expect("it is a number"))];
            reader.read_exact(&mut body)?;
            let (method, rest) = head.split_once(" /b").expect("the request names the bucket");
            let (path, _) = rest.split_once(' ').expect("a version follows the path");
            std::thread::sleep(self.delay);
            let (status, content) = self.answer(method, &path.replace("%2F", "/"), body);
            let length = content.len();
            let mut response = Vec::new();
            write!(response, "HTTP/1.1 {status}\r\ncontent-length: {length}\r\netag: 1\r\n\r\n")?;
            if method != "HEAD" {
                response.extend(content);
            }
            stream.write_all(&response)?;
        }
    }

    fn answer(&self, method: &str, path: &str, body: Vec<u8>) -> (&'static str, Vec<u8>) {
        let key = path.trim_start_matches('/');
        let mut content = Vec::new();
        if path.contains("list-type=") {
            content = self.list(path).into_bytes();
        } else if method == "PUT" {
            self.objects.write().expect("no thread has panicked").insert(key.to_owned(), body);
        } else if method == "DELETE" {
            self.objects.write().expect("no thread has panicked").remove(key);
        } else if let Some(found) = self.objects.read().expect("no thread has panicked").get(key) {
            self.reads.fetch_add(1, Ordering::Relaxed);
            content.clone_from(found);
        } else {
            return ("404 Not Found", b"<Error><Code>NoSuchKey</Code></Error>".to_vec());
        }
        ("200 OK", content)
    }

    /// A page of the names directly below a prefix. The token of the next page is the number of names before that page.
    fn list(&self, path: &str) -> String {
        let parameter = |name| path.split(['?', '&']).find_map(|part| part.strip_prefix(name));
        let prefix = parameter("prefix=").unwrap_or_default();
        let token = parameter("continuation-token=");
        let skipped = token.map_or(0, |text| text.parse().expect("the token is a number"));
        let objects = self.objects.read().expect("no thread has panicked");
        let below = objects.keys().filter_map(|key| key.strip_prefix(prefix));
        let mut names = Vec::from_iter(below.filter_map(|rest| rest.split_inclusive('/').next()));
        names.dedup();
        let mut page = String::new();
        for name in names.iter().skip(skipped).take(PAGE_NAMES) {
            let key = format!("{prefix}{name}");
            let written = match objects.get(&key).map(Vec::len) {
                Some(size) => write!(
                    page,
                    "<Contents><Key>{key}</Key><Size>{size}</Size>\
                     <LastModified>2026-01-01T00:00:00Z</LastModified></Contents>"
                ),
                None => write!(page, "<CommonPrefixes><Prefix>{key}</Prefix></CommonPrefixes>"),
            };
            written.expect("a string takes any text");
        }
        let next = skipped + PAGE_NAMES;
        let token = if next < names.len() {
            format!("<NextContinuationToken>{next}</NextContinuationToken>")
        } else {
            String::new()
        };
        format!("<ListBucketResult>{page}{token}</ListBucketResult>")
    }
}
