//! Clients that send one byte per second and never finish a request.

use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use likewise_harness::load::Load;
use likewise_harness::node::Node;

use super::Drill;
use super::reader::Reader;
use super::tally::Tally;

pub(crate) const SLOW: Drill = Drill {
    name: "slow-clients",
    fault: "300 connections that send one byte per second, half of them in the head of a request and half in a body",
    waits: true,
    run: slow,
};

/// The number of connections of each kind.
const CONNECTIONS: usize = 150;

/// The number of bulk requests. A node accepts eight at once.
const BULKS: usize = 4;

/// The timeouts of the node for heads and bodies, and the tolerance for a busy machine.
const HEAD_TIME: Duration = Duration::from_secs(10);
const BODY_TIME: Duration = Duration::from_secs(30);
const GRACE: Duration = Duration::from_secs(8);

const BYTE_INTERVAL: Duration = Duration::from_secs(1);

const HEAD: &str = "GET /v1/posts/post-0 HTTP/1.1\r\nhost: localhost\r\nx-slow: ";
const BODY: &str = "POST /v1/query HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: 9999\r\n\r\n";
const BULK: &str = "POST /v1/likes HTTP/1.1\r\nhost: localhost\r\ncontent-length: 9999\r\n\r\n";

/// A client that sends its request byte by byte.
struct SlowClient {
    stream: TcpStream,
    answer: Vec<u8>,
    began: Instant,
    ended: Option<Duration>,
}

impl SlowClient {
    fn start(url: &str, request: &str) -> Self {
        let mut stream = TcpStream::connect(url.trim_start_matches("http://")).unwrap();
        stream.write_all(request.as_bytes()).unwrap();
        stream.set_nonblocking(true).unwrap();
        Self { stream, answer: Vec::new(), began: Instant::now(), ended: None }
    }

    /// Reads the response so far, and sends another byte.
    fn send_byte(&mut self) {
        let mut bytes = [0; 4096];
        while self.ended.is_none() {
            match self.stream.read(&mut bytes) {
                Ok(0) => self.ended = Some(self.began.elapsed()),
                Ok(length) => self.answer.extend_from_slice(&bytes[..length]),
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                Err(_) => self.ended = Some(self.began.elapsed()),
            }
        }
        // The next call notices an error.
        let _ = self.stream.write(b"x");
    }
}

/// Asserts that the node has closed all connections at the right time, and returns the longest time.
fn assert_closed(clients: &[SlowClient], timeout: Duration, status: &str) -> Duration {
    for client in clients {
        let ended = client.ended.expect("all connections are closed");
        let in_time = ended + BYTE_INTERVAL > timeout && ended < timeout + GRACE;
        assert!(in_time, "closed after {ended:?} instead of {timeout:?}");
        let answer = String::from_utf8_lossy(&client.answer);
        assert!(answer.starts_with(status), "{answer:?} instead of {status:?}");
    }
    clients.iter().filter_map(|client| client.ended).max().unwrap()
}

fn slow(tally: &mut Tally) -> Result<(), String> {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &[]);
    let load = Load::start(vec![node.url.clone()], 0);
    // A round takes half a minute.
    for _ in 0..tally.rounds_wanted.div_ceil(10) {
        let reader = Reader::start(&node.url);
        let start = |count, request| -> Vec<SlowClient> {
            (0..count).map(|_| SlowClient::start(&node.url, request)).collect()
        };
        let mut heads = start(CONNECTIONS, HEAD);
        let mut bodies = start(CONNECTIONS, BODY);
        let mut bulks = start(BULKS, BULK);
        let began = Instant::now();
        let open = |clients: &[SlowClient]| clients.iter().any(|client| client.ended.is_none());
        let before = load.acknowledgements();
        while open(&heads) || open(&bodies) || open(&bulks) {
            let clients = heads.iter_mut().chain(&mut bodies).chain(&mut bulks);
            clients.for_each(SlowClient::send_byte);
            assert!(began.elapsed() < BODY_TIME + GRACE, "connections are open after the timeout");
            // Slow clients are the subject of this drill.
            std::thread::sleep(BYTE_INTERVAL);
        }
        let acknowledged = load.acknowledgements() - before;
        assert!(acknowledged > 1_000, "only {acknowledged} writes of other clients succeeded");
        tally.worst("connections with slow heads closed", assert_closed(&heads, HEAD_TIME, ""));
        tally.worst("slow bodies answered 408", assert_closed(&bodies, BODY_TIME, "HTTP/1.1 408"));
        tally.worst(
            "slow bulk bodies answered 408",
            assert_closed(&bulks, BODY_TIME, "HTTP/1.1 408"),
        );
        tally.worst("p99 of reads by other clients", reader.stop().p99);
        tally.rounds += 1;
    }
    let record = tally.stop(load);
    tally.audit_all(&[&node], &record);
    Ok(())
}
