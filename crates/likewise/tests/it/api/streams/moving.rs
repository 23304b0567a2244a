//! Streams while slots move to another shard.

use std::io::{Cursor, Read, Write};
use std::net::TcpStream;
use std::sync::mpsc::RecvTimeoutError::Timeout;
use std::thread::JoinHandle;

use likewise_harness::growing::Growing;
use socket2::{Domain, Socket, Type};

use super::*;
use crate::sharded::address;

/// Reads the stream of all changes at a few kilobytes a second. A node would disconnect a client that reads nothing for 30
/// seconds, and a busy machine needs longer for the test.
struct SlowClient {
    hurry: mpsc::Sender<()>,
    reader: JoinHandle<(Vec<u8>, TcpStream)>,
}

impl SlowClient {
    fn start(address: SocketAddr) -> Self {
        let socket = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
        socket.set_recv_buffer_size(4 << 10).unwrap();
        // Small packets keep the node's send buffer small. The node notices a reader only when a third of that buffer is free.
        socket.set_tcp_mss(512).unwrap();
        socket.connect(&address.into()).unwrap();
        let mut socket = TcpStream::from(socket);
        socket.set_read_timeout(Some(TIMEOUT)).unwrap();
        socket.write_all(b"GET /v1/events HTTP/1.1\r\nhost: localhost\r\n\r\n").unwrap();
        let mut status = [0; 12];
        socket.read_exact(&mut status).unwrap();
        assert_eq!(&status, b"HTTP/1.1 200");
        let (hurry, hurried) = mpsc::channel();
        let reader = std::thread::spawn(move || {
            let (mut received, mut piece) = (Vec::new(), [0; 1 << 10]);
            while hurried.recv_timeout(Duration::from_millis(200)) == Err(Timeout) {
                let length = socket.read(&mut piece).unwrap();
                received.extend(&piece[..length]);
            }
            (received, socket)
        });
        Self { hurry, reader }
    }

    /// The whole stream, at full speed.
    fn hurry(self) -> impl BufRead {
        drop(self.hurry);
        let (received, socket) = self.reader.join().unwrap();
        BufReader::new(Cursor::new(received).chain(socket))
    }
}

/// A node drops the posts that it has handed over, and counts 0 for them from then on.
#[test]
fn a_slow_client_gets_no_count_from_a_node_that_has_dropped_the_post() {
    const ROUNDS: u64 = 8;
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Growing::new(folder.path());
    cluster.add("0", 1, &[]);
    cluster.add("b", 1, &[]);
    let address = address(cluster.node("0-1"));
    let slow = SlowClient::start(address);

    // JSON needs six bytes for each of these characters. So the counts of all posts take 3 MB.
    let posts = Vec::from_iter((1_000..2_000).map(|n| format!("{}{n}", "\u{1}".repeat(500))));
    let fast = Stream::resume(address, "/v1/events", None);
    let mut client = Client::connect(address);
    for round in 1..=ROUNDS {
        let line = |post| format!("{}\n", json!({"post": post, "user": round.to_string()}));
        // Two large rounds fill the buffers of the connection. A few small ones then fill the queue of the stream.
        let liked = if round <= 2 { &posts[..] } else { &posts[950..] };
        let body = String::from_iter(liked.iter().map(line));
        assert_eq!(client.post("/v1/likes", &body).status, 200);
        // Waiting for the fast client gives each write a round of its own.
        fast.until_count(posts.last().unwrap(), round);
    }
    cluster.shard(&["open", "b"]);
    cluster.wait_until_settled(&["0", "b"]);

    let lines = slow.hurry().lines().map(Result::unwrap);
    let mut counts = BTreeSet::new();
    let mut has_moved = false;
    for line in lines {
        let Some(data) = line.strip_prefix("data: ") else { continue };
        has_moved = data.contains("posts have moved");
        if has_moved {
            break;
        }
        counts.extend(serde_json::from_str::<Value>(data).unwrap()["likes"].as_u64());
    }
    assert!(has_moved, "the stream has ended without a gap for the move");
    assert!(!counts.contains(&0), "every post has likes, but the counts are {counts:?}");
    assert!(!counts.contains(&ROUNDS), "the stream was not behind when the slots moved");
}
