//! A server inside the test process, and a minimal HTTP client that can send malformed requests.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpStream};
use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::thread::JoinHandle;
use std::time::Duration;

use likewise::{Config, Server, open_files};
use likewise_journal::disk::file::FileDisk;
use likewise_journal::journal::Journal;
use likewise_node::cluster::Cluster;
use likewise_node::node::{Node, NodeThread};
use likewise_replica::cluster::member::{NodeId, Peer};
use likewise_replica::cluster::voters::Voters;
use likewise_replica::voters::VotersConfig;
use likewise_server::api::{Api, ApiConfig};
use likewise_server::http;
use likewise_server::http::middleware::MiddlewareConfig;
use likewise_server::limits::ServeLimits;
use likewise_state::state::{Keys, State};
use serde_json::Value;
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::sync::oneshot;

use super::clock::{StoppedClock, stoppable_runtime};

/// The timeout of every operation.
pub(crate) const TIMEOUT: Duration = likewise_harness::wait::TIMEOUT;

/// A timeout that no test reaches.
pub(crate) const NEVER: Duration = Duration::from_hours(24);

/// Completes when the server should stop.
type ShutdownSignal = std::pin::Pin<Box<dyn Future<Output = ()> + Send>>;

/// A server on a port that the system chooses. Dropping it stops it.
pub(crate) struct Served {
    pub(crate) address: SocketAddr,
    runtime: Handle,
    stop: Option<oneshot::Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

impl Served {
    /// A complete server that keeps everything in memory.
    pub(crate) fn start() -> Self {
        Self::start_with(config_for_tests())
    }

    /// A complete server with these settings.
    pub(crate) fn start_with(config: Config) -> Self {
        Self::start_on(two_workers(), config)
    }

    /// A complete server with these settings, on this runtime.
    pub(crate) fn start_on(runtime: Runtime, config: Config) -> Self {
        Self::run_on(runtime, async move |stopped, bound| {
            let server = Server::bind(config).await.unwrap();
            bound.send(server.http_address()).unwrap();
            server.run(stopped).await.unwrap();
        })
    }

    /// Only the HTTP server, with these limits.
    pub(crate) fn with_limits(limits: ServeLimits) -> Self {
        Self::http_on(two_workers(), limits, &[])
    }

    /// Like [`Self::with_limits`], for a test that calls [`Self::stop_clock`].
    pub(crate) fn with_stoppable_clock(limits: ServeLimits) -> Self {
        Self::http_on(stoppable_runtime(), limits, &[])
    }

    /// Only the HTTP server, on this runtime and with these voters, if any. The node can't reach the other voters.
    pub(crate) fn http_on(runtime: Runtime, limits: ServeLimits, voters: &[&str]) -> Self {
        let names = voters.iter().map(|&name| name.to_owned());
        let voters = Voters::new(names).ok();
        let quorum = voters.map(|voters| VotersConfig::first(voters, "test-node".to_owned()));
        Self::run_on(runtime, async move |stopped, bound| {
            let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
            bound.send(listener.local_addr().unwrap()).unwrap();
            let (cluster, thread) = cluster(quorum);
            let api = Api::new(cluster, ApiConfig { limits, ..ApiConfig::default() });
            http::serve(listener, api, &MiddlewareConfig::default(), stopped).await;
            tokio::task::spawn_blocking(|| thread.stop()).await.unwrap().unwrap();
        })
    }

    /// Runs a server that the caller builds. `serve` must send its address, and end after the shutdown signal.
    pub(crate) fn run(
        serve: impl AsyncFnOnce(ShutdownSignal, Sender<SocketAddr>) + Send + 'static,
    ) -> Self {
        Self::run_on(two_workers(), serve)
    }

    fn run_on(
        runtime: Runtime,
        serve: impl AsyncFnOnce(ShutdownSignal, Sender<SocketAddr>) + Send + 'static,
    ) -> Self {
        // As the binary does. macOS starts a process with 256 files, and the servers and clients of all tests share them.
        open_files::raise_limit(Some(0));
        let (stop, stopped) = oneshot::channel();
        let (bound, address) = std::sync::mpsc::channel();
        let handle = runtime.handle().clone();
        let thread = std::thread::spawn(move || {
            let stopped = Box::pin(async { drop(stopped.await) });
            runtime.block_on(serve(stopped, bound));
        });
        let address = address.recv_timeout(TIMEOUT).unwrap();
        Self { address, runtime: handle, stop: Some(stop), thread: Some(thread) }
    }

    /// Stops the clock of a server that runs on a [`stoppable_runtime`].
    pub(crate) fn stop_clock(&self) -> StoppedClock {
        StoppedClock::new(self.runtime.clone())
    }

    /// Opens a connection.
    pub(crate) fn client(&self) -> Client {
        Client::connect(self.address)
    }

    /// Begins to shut down, and does not wait.
    pub(crate) fn begin_shutdown(&mut self) {
        drop(self.stop.take());
    }

    /// Waits until the server has stopped.
    pub(crate) fn join(&mut self) {
        self.begin_shutdown();
        self.thread.take().unwrap().join().unwrap();
    }
}

impl Drop for Served {
    fn drop(&mut self) {
        self.begin_shutdown();
        if let Some(thread) = self.thread.take() {
            let joined = thread.join();
            assert!(joined.is_ok() || std::thread::panicking(), "the server panicked");
        }
    }
}

fn two_workers() -> Runtime {
    Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap()
}

fn cluster(quorum: Option<VotersConfig>) -> (Cluster, NodeThread) {
    let state = Arc::new(State::new(Keys::for_tests()));
    let journal = None::<Journal<FileDisk>>;
    let (node, thread) =
        Node::start(NodeId(1), "test-node".to_owned(), state, journal, quorum.into());
    let me = Peer::named(NodeId(1), "test-node");
    (Cluster::standalone("likewise".to_owned(), me, node), thread)
}

/// A connection.
pub(crate) struct Client {
    stream: BufReader<TcpStream>,
}

/// A response.
#[derive(Debug)]
pub(crate) struct Answer {
    pub(crate) status: u16,
    headers: Vec<(String, String)>,
    pub(crate) body: Vec<u8>,
}

impl Client {
    pub(crate) fn connect(address: SocketAddr) -> Self {
        let stream = TcpStream::connect(address).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        Self { stream: BufReader::new(stream) }
    }

    /// Sends all bytes at once, instead of waiting up to 40 ms until the server acknowledges earlier bytes.
    pub(crate) fn without_delay(self) -> Self {
        self.stream.get_ref().set_nodelay(true).unwrap();
        self
    }

    /// A client with a tiny receive buffer. So unread data stays in the send buffer of the server, which has about 4
    /// MB.
    pub(crate) fn with_small_buffer(address: SocketAddr) -> Self {
        let runtime = Builder::new_current_thread().enable_io().build().unwrap();
        let stream = runtime.block_on(async {
            let socket = tokio::net::TcpSocket::new_v4().unwrap();
            socket.set_recv_buffer_size(4 << 10).unwrap();
            socket.connect(address).await.unwrap().into_std().unwrap()
        });
        stream.set_nonblocking(false).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        Self { stream: BufReader::new(stream) }
    }

    pub(crate) fn get(&mut self, path: &str) -> Answer {
        self.request("GET", path, &[], b"")
    }

    pub(crate) fn put(&mut self, path: &str) -> Answer {
        self.request("PUT", path, &[], b"")
    }

    pub(crate) fn delete(&mut self, path: &str) -> Answer {
        self.request("DELETE", path, &[], b"")
    }

    pub(crate) fn post(&mut self, path: &str, body: &str) -> Answer {
        self.request("POST", path, &[("content-type", "application/json")], body.as_bytes())
    }

    /// Sends a request and reads the response.
    pub(crate) fn request(
        &mut self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &[u8],
    ) -> Answer {
        self.send_request(method, path, headers, body);
        self.answer(method)
    }

    /// Sends a request in one piece. A server that refuses a request waits only briefly for a late body.
    pub(crate) fn send_request(
        &mut self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &[u8],
    ) {
        let mut head = format!("{method} {path} HTTP/1.1\r\nhost: localhost\r\n");
        if !body.is_empty() {
            head += &format!("content-length: {}\r\n", body.len());
        }
        for (name, value) in headers {
            head += &format!("{name}: {value}\r\n");
        }
        head += "\r\n";
        self.send(&[head.as_bytes(), body].concat());
    }

    /// Sends a request without a body, and reads only the headers of the response. For endless responses.
    pub(crate) fn request_head(
        &mut self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
    ) -> Answer {
        let lines: String =
            headers.iter().map(|(name, value)| format!("{name}: {value}\r\n")).collect();
        self.send(format!("{method} {path} HTTP/1.1\r\nhost: localhost\r\n{lines}\r\n").as_bytes());
        self.answer("HEAD")
    }

    /// Sends raw bytes. Ignores errors: if the server has closed the connection, reading the response fails.
    pub(crate) fn send(&mut self, bytes: &[u8]) {
        let _ = self.stream.get_mut().write_all(bytes);
    }

    /// Reads the response to a request with this method.
    pub(crate) fn answer(&mut self, method: &str) -> Answer {
        self.try_answer(method).expect("the server closed the connection without a response")
    }

    /// Like [`Self::answer`], or `None` if the server closed the connection without a response.
    pub(crate) fn try_answer(&mut self, method: &str) -> Option<Answer> {
        let status_line = self.line()?;
        let status = status_line.split(' ').nth(1).unwrap().parse().unwrap();
        let mut headers = Vec::new();
        loop {
            let line = self.line()?;
            let Some((name, value)) = line.split_once(": ") else { break };
            headers.push((name.to_owned(), value.to_owned()));
        }
        let mut answer = Answer { status, headers, body: Vec::new() };
        let length = answer.header("content-length").map_or(0, |length| length.parse().unwrap());
        if method != "HEAD" && status != 304 {
            answer.body = self.bytes(length);
            if answer.header("transfer-encoding") == Some("chunked") {
                answer.body = self.chunks();
            }
        }
        Some(answer)
    }

    /// Reads a chunked body.
    pub(crate) fn chunks(&mut self) -> Vec<u8> {
        let mut body = Vec::new();
        loop {
            let length = usize::from_str_radix(&self.line().unwrap(), 16).unwrap();
            body.extend(self.bytes(length));
            assert_eq!(self.line().unwrap(), "");
            if length == 0 {
                return body;
            }
        }
    }

    pub(crate) fn bytes(&mut self, length: usize) -> Vec<u8> {
        let mut bytes = vec![0; length];
        self.stream.read_exact(&mut bytes).unwrap();
        bytes
    }

    /// Closes the connection for writing.
    pub(crate) fn close_write(&self) {
        self.stream.get_ref().shutdown(Shutdown::Write).unwrap();
    }

    /// The reader for an endless response.
    pub(crate) fn into_stream(self) -> BufReader<TcpStream> {
        self.stream
    }

    /// Waits until the server closes the connection or sends more data. Returns whether it has closed.
    pub(crate) fn is_closed(&mut self) -> bool {
        matches!(self.stream.read(&mut [0]), Ok(0)) || self.stream.get_ref().peer_addr().is_err()
    }

    /// Reads only the status line of a response, and returns the status.
    pub(crate) fn status(&mut self) -> u16 {
        let line = self.line().expect("the server closed the connection without a response");
        line.split(' ').nth(1).unwrap().parse().unwrap()
    }

    /// Reads the rest of a chunked response, and returns whether its end is missing.
    pub(crate) fn is_truncated(&mut self) -> bool {
        let mut rest = Vec::new();
        let _ = self.stream.read_to_end(&mut rest);
        !rest.ends_with(b"0\r\n\r\n")
    }

    fn line(&mut self) -> Option<String> {
        let mut line = String::new();
        match self.stream.read_line(&mut line) {
            Ok(0) => None,
            Err(error) if error.kind() == std::io::ErrorKind::ConnectionReset => None,
            Ok(_) => Some(line.trim_end().to_owned()),
            Err(error) => panic!("can't read the response: {error}"),
        }
    }
}

impl Answer {
    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        let header = self.headers.iter().find(|(known, _)| known.eq_ignore_ascii_case(name));
        header.map(|(_, value)| value.as_str())
    }

    pub(crate) fn text(&self) -> &str {
        std::str::from_utf8(&self.body).unwrap()
    }

    /// The JSON body of a 200.
    #[track_caller]
    pub(crate) fn json(&self) -> Value {
        assert_eq!(self.status, 200, "{}", self.text());
        assert_eq!(self.header("content-type"), Some("application/json"));
        serde_json::from_slice(&self.body).unwrap()
    }

    /// The body of a response about one like, without the time of the like.
    #[track_caller]
    pub(crate) fn untimed_json(&self) -> Value {
        untimed(self.json())
    }

    /// The detail of a problem with this status and slug.
    #[track_caller]
    pub(crate) fn problem(&self, status: u16, slug: &str) -> String {
        assert_eq!(self.status, status, "{}", self.text());
        assert_eq!(self.header("content-type"), Some("application/problem+json"));
        assert_eq!(self.header("likewise-node"), Some("test-node"));
        let problem: Value = serde_json::from_slice(&self.body).unwrap();
        assert_eq!(problem["type"], format!("/problems/{slug}"));
        assert_eq!(problem["status"], status);
        assert!(problem["title"].is_string());
        problem["detail"].as_str().unwrap().to_owned()
    }
}

/// Removes the time of a like that was given a moment ago. An unlike has none.
#[track_caller]
pub(crate) fn untimed(mut like: Value) -> Value {
    let at = like.as_object_mut().unwrap().remove("at");
    assert_eq!(at.is_some(), like["liked"] == true, "{like}");
    if let Some(at) = at {
        let at = humantime::parse_rfc3339(at.as_str().unwrap()).unwrap();
        assert!(at.elapsed().unwrap() < TIMEOUT, "{at:?}");
    }
    like
}

/// The configuration of a node on a free port, with its likes in memory.
pub(crate) fn config_for_tests() -> Config {
    let settings = likewise::config::settings::Settings {
        name: Some("test-node".to_owned()),
        http: Some("127.0.0.1:0".to_owned()),
        in_memory: Some(true),
        ..Default::default()
    };
    Config::new(settings).unwrap()
}
