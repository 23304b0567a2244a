//! A bucket of S3 in memory, which can refuse requests by a rule of the test.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::process::{Command, Output};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;

use crate::binary;
use crate::node::ANY_PORT;

/// The names in one page of a list, as at Amazon.
const NAMES_PER_PAGE: usize = 1_000;

/// The status and the code of an error, or `None` to serve the request.
pub type Refusal = Option<(u16, &'static str)>;

/// The content of each key.
pub type Objects = BTreeMap<String, Vec<u8>>;

/// A request to the bucket.
pub struct Request {
    /// Such as `GET`.
    pub method: String,
    /// The key of the object, or the prefix to list.
    pub key: String,
    /// Whether the request lists a prefix.
    pub is_list: bool,
    /// The lines of all headers.
    pub headers: String,
    /// The content to store.
    pub body: Vec<u8>,
    /// How many names the earlier pages of a list have had.
    listed: usize,
    stream: TcpStream,
    objects: Arc<Mutex<Objects>>,
}

/// A bucket of any name. Each connection has one request and a thread of its own, so a rule may wait.
pub struct Bucket {
    /// The URL for `AWS_ENDPOINT_URL`.
    pub endpoint: String,
    address: SocketAddr,
    objects: Arc<Mutex<Objects>>,
    /// The server ends at its first connection after the bucket has dropped this.
    alive: Option<Arc<()>>,
}

impl Request {
    /// The objects of the bucket.
    pub fn objects(&self) -> MutexGuard<'_, Objects> {
        self.objects.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits until the client gives up. No client gets the refusal, which only keeps the request from being served.
    pub fn hang(&self) -> (u16, &'static str) {
        // A reset of the connection ends the wait too.
        let _ = io::copy(&mut &self.stream, &mut io::sink());
        (500, "Unanswered")
    }
}

impl Bucket {
    /// A bucket that asks the rule before it serves a request.
    pub fn start(rule: impl Fn(&Request) -> Refusal + Send + Sync + 'static) -> Self {
        Self::with_pages_of(NAMES_PER_PAGE, rule)
    }

    /// A bucket whose lists have this many names in a page.
    pub fn with_pages_of(
        names: usize,
        rule: impl Fn(&Request) -> Refusal + Send + Sync + 'static,
    ) -> Self {
        let listener = TcpListener::bind(ANY_PORT).unwrap();
        let address = listener.local_addr().unwrap();
        let (rule, objects, alive) = (Arc::new(rule), Arc::default(), Arc::new(()));
        let (for_server, bucket) = (Arc::clone(&objects), Arc::downgrade(&alive));
        thread::spawn(move || {
            for stream in listener.incoming().flatten().take_while(|_| bucket.strong_count() > 0) {
                let (rule, objects) = (Arc::clone(&rule), Arc::clone(&for_server));
                thread::spawn(move || {
                    if let Some(request) = read(stream, objects) {
                        answer(&request, rule(&request), names);
                    }
                });
            }
        });
        Self { endpoint: format!("http://{address}"), address, objects, alive: Some(alive) }
    }

    /// The objects of the bucket.
    pub fn objects(&self) -> MutexGuard<'_, Objects> {
        self.objects.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The binary with the variables for this bucket. The key has the line break that `echo KEY | base64` leaves in a Secret.
    pub fn command(&self) -> Command {
        let mut command = binary::command();
        command.env_clear().env("AWS_ENDPOINT_URL", &self.endpoint);
        command.env("AWS_ACCESS_KEY_ID", "dummy\n").env("AWS_SECRET_ACCESS_KEY", "dummy");
        command
    }

    /// Checks the exit code and the output of a command that uses this bucket.
    pub fn assert_prints(&self, arguments: &[&str], code: i32, text: &str) {
        let Output { status, stdout, stderr } = self.command().args(arguments).output().unwrap();
        let printed = String::from_utf8([stdout, stderr].concat()).unwrap();
        assert!(status.code() == Some(code) && printed.contains(text), "{arguments:?}: {printed}");
    }
}

impl Drop for Bucket {
    fn drop(&mut self) {
        self.alive = None;
        // Another connection may have ended the server already.
        let _ = TcpStream::connect(self.address);
    }
}

fn read(stream: TcpStream, objects: Arc<Mutex<Objects>>) -> Option<Request> {
    let (mut reader, mut head) = (BufReader::new(stream), String::new());
    while !head.ends_with("\r\n\r\n") {
        reader.read_line(&mut head).ok().filter(|&bytes| bytes > 0)?;
    }
    let (method, rest) = head.split_once(" /")?;
    let (path, headers) = rest.split_once(' ')?;
    let path = path.trim_start_matches(char::is_alphanumeric);
    let length = headers.lines().find_map(|line| line.strip_prefix("content-length: "));
    let mut body = vec![0; length.map_or(0, |length| length.parse().unwrap())];
    reader.read_exact(&mut body).ok()?;
    let is_list = path.contains("list-type");
    let parameter = |name: &str| path.split(['?', '&']).find_map(|part| part.strip_prefix(name));
    let prefix = parameter("prefix=");
    let key = if is_list { prefix.unwrap_or_default() } else { path.trim_start_matches('/') };
    Some(Request {
        method: method.into(),
        key: key.replace("%2F", "/"),
        is_list,
        headers: headers.into(),
        body,
        listed: parameter("continuation-token=").map_or(0, |token| token.parse().unwrap()),
        stream: reader.into_inner(),
        objects,
    })
}

fn answer(request: &Request, refusal: Refusal, names_per_page: usize) {
    let (status, body) = match refusal {
        Some((status, code)) => (status, format!("<Error><Code>{code}</Code></Error>").into()),
        None if request.is_list => (200, list(request, names_per_page).into()),
        None => serve(request),
    };
    let length = body.len();
    let range = match status {
        206 => format!("content-range: bytes 0-{}/{length}\r\n", length - 1),
        _ => String::new(),
    };
    let head = format!(
        "HTTP/1.1 {status} X\r\ncontent-length: {length}\r\n{range}etag: 1\r\nconnection: close\r\n\r\n"
    );
    let body = if request.method == "HEAD" { &[][..] } else { &body };
    // The client may have been killed.
    let _ = (&request.stream).write_all(&[head.as_bytes(), body].concat());
}

fn list(request: &Request, names_per_page: usize) -> String {
    let (key, objects) = (&request.key, request.objects());
    let below = objects.keys().filter_map(|name| name.strip_prefix(key));
    let mut names = Vec::from_iter(below.filter_map(|name| name.split_inclusive('/').next()));
    names.dedup();
    let entry = |name: &&str| match objects.get(&format!("{key}{name}")).map(Vec::len) {
        None => format!("<CommonPrefixes><Prefix>{key}{name}</Prefix></CommonPrefixes>"),
        Some(size) => format!(
            "<Contents><Key>{key}{name}</Key><Size>{size}</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>"
        ),
    };
    let end = request.listed + names_per_page;
    let token = if end < names.len() {
        format!("<NextContinuationToken>{end}</NextContinuationToken>")
    } else {
        String::new()
    };
    let page = String::from_iter(names.iter().take(end).skip(request.listed).map(entry));
    format!("<ListBucketResult>{page}{token}</ListBucketResult>")
}

fn serve(request: &Request) -> (u16, Vec<u8>) {
    let (key, mut objects) = (&request.key, request.objects());
    // The objects of these tests are small, so a range is always the whole object.
    let found = if request.headers.contains("\nrange: ") { 206 } else { 200 };
    match request.method.as_str() {
        "PUT" => drop(objects.insert(key.clone(), request.body.clone())),
        "DELETE" => drop(objects.remove(key)),
        _ => return objects.get(key).map_or((404, Vec::new()), |bytes| (found, bytes.clone())),
    }
    (200, Vec::new())
}
