//! What the abusive visitor does: everything at once, each attempt on a new connection, within the rate limit.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use likewise_harness::jwt::{claims, signed};
use serde_json::json;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpSocket;
use tokio::runtime::Runtime;

/// The popular posts, and the users who like all of them.
pub(crate) const POSTS: u32 = 20;
pub(crate) const FRIENDS: u32 = 5_000;

/// Bytes in flight on a connection. Loopback would take megabytes at once, and the machine would be busy with the work
/// of the visitor's own computer.
const SEND_BUFFER_BYTES: u32 = 32 << 10;

/// One way to abuse the node.
struct Abuse {
    name: &'static str,
    per_second: u32,
    /// The request, or its beginning.
    head: String,
    /// The rest, as a line in which `#` stands for a new number, and how often it is sent.
    lines: (String, u64),
    /// Whether the visitor reads more of the response than its first line.
    reads: bool,
}

/// 50 requests a second over HTTP.
fn over_http(user: &str) -> Vec<Abuse> {
    let headers = format!("host: likewise\r\nauthorization: Bearer {}\r\n", signed(&claims(user)));
    let abuse = |name, per_second, request: &str, length: usize, body: &str| Abuse {
        name,
        per_second,
        head: format!("{request} HTTP/1.1\r\n{headers}content-length: {length}\r\n\r\n{body}"),
        lines: (String::new(), 0),
        reads: true,
    };
    let bulk = |name, per_second, line: serde_json::Value, count: u64| {
        let line = format!("{line}\n");
        let length = numbered(&line, 0).len() * count as usize;
        Abuse { lines: (line, count), ..abuse(name, per_second, "POST /v1/likes", length, "") }
    };
    let query = |name, different: u32| {
        let posts: Vec<_> =
            (0..1_000).map(|post| format!("popular-{}", post % different)).collect();
        let among: Vec<_> = (0..FRIENDS).map(|friend| format!("friend-{friend}")).collect();
        let body = json!({"posts": posts, "among": among}).to_string();
        abuse(name, 5, "POST /v1/query", body.len(), &body)
    };
    let future = json!({"post": "trend", "user": user, "at": "2100-01-01T00:00:00Z"});
    let list = "GET /likes?post=popular-0&detail=true";
    vec![
        bulk(
            "1 GiB of new posts",
            2,
            json!({"post": format!("#{user:x<480}"), "user": user}),
            2_000_000,
        ),
        bulk(
            "300,000 kinds on a post",
            2,
            json!({"post": "popular-0", "user": user, "kind": format!("{user}-#")}),
            300_000,
        ),
        bulk("a like dated to 2100", 2, future, 1),
        abuse(
            "unfinished query of 1 MiB",
            5,
            "POST /v1/query",
            1 << 20,
            &" ".repeat((1 << 20) - 1),
        ),
        abuse("unfinished bulk write", 7, "POST /v1/likes", 1 << 30, "\n"),
        abuse("stream", 19, "GET /v1/posts/popular-0/events?kind=*", 0, ""),
        query("one post 1,000 times, 5,000 `among`", 1),
        query("20 posts 50 times, 5,000 `among`", POSTS),
        Abuse { reads: false, ..abuse("unread list", 3, list, 0, "") },
    ]
}

fn over_redis(user: &str) -> Vec<Abuse> {
    let head = format!("AUTH {}\r\n", signed(&claims(user)));
    let abuse = |name, line: String| Abuse {
        name,
        per_second: 1,
        head: head.clone(),
        lines: (line, 1_000_000),
        reads: true,
    };
    vec![
        abuse(
            "Redis: new posts, dated to 2100",
            format!("ZADD #{user:y<480} 4102444800 {user}\r\n"),
        ),
        Abuse { reads: false, ..abuse("Redis: unread lists", "SMEMBERS popular-0\r\n".to_owned()) },
    ]
}

fn numbered(line: &str, number: u64) -> String {
    line.replace('#', &format!("{number:012}"))
}

/// How often each abuse was tried, and how the responses began.
#[derive(Clone, Default)]
pub(crate) struct Outcomes(Arc<Mutex<BTreeMap<&'static str, BTreeMap<String, u32>>>>);

impl Outcomes {
    fn count(&self, abuse: &Abuse, outcome: &str) {
        let mut all = self.0.lock().expect("counting does not panic");
        *all.entry(abuse.name).or_default().entry(outcome.to_owned()).or_default() += 1;
    }

    pub(crate) fn print(&self) {
        println!("\n| abuse | attempts and responses |\n|---|---|");
        for (name, outcomes) in self.0.lock().expect("counting does not panic").iter() {
            let counts: Vec<_> =
                outcomes.iter().rev().map(|(what, count)| format!("{what}: {count}")).collect();
            println!("| {name} | {} |", counts.join(", "));
            let is_valid = |outcome: &String| ["tried", "200", "429", "+OK"].contains(&&**outcome);
            assert!(outcomes.keys().all(is_valid), "the node did not understand {name:?}");
        }
    }
}

/// A visitor at work.
pub(crate) struct Abuser(Runtime);

impl Abuser {
    pub(crate) fn start(
        user: &str,
        http: SocketAddr,
        redis: SocketAddr,
        outcomes: &Outcomes,
    ) -> Self {
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
        let runtime = runtime.expect("a thread can start");
        for (address, abuses) in [(http, over_http(user)), (redis, over_redis(user))] {
            for abuse in abuses {
                runtime.spawn(repeat(Arc::new(abuse), address, outcomes.clone()));
            }
        }
        Self(runtime)
    }

    /// Closes all connections.
    pub(crate) fn stop(self) {
        self.0.shutdown_timeout(likewise_harness::wait::TIMEOUT);
    }
}

async fn repeat(abuse: Arc<Abuse>, address: SocketAddr, outcomes: Outcomes) {
    for number in 0..u64::MAX {
        tokio::spawn(attempt(abuse.clone(), number, address, outcomes.clone()));
        tokio::time::sleep(Duration::from_secs(1) / abuse.per_second).await;
    }
}

/// Sends a request, and keeps its connection as long as the node does.
async fn attempt(
    abuse: Arc<Abuse>,
    number: u64,
    address: SocketAddr,
    outcomes: Outcomes,
) -> io::Result<()> {
    let socket = TcpSocket::new_v4()?;
    socket.set_send_buffer_size(SEND_BUFFER_BYTES)?;
    let (reader, mut writer) = socket.connect(address).await?.into_split();
    outcomes.count(&abuse, "tried");
    let send = async {
        writer.write_all(abuse.head.as_bytes()).await?;
        let (line, count) = &abuse.lines;
        let mut lines = (number * count..(number + 1) * count).peekable();
        while lines.peek().is_some() {
            let piece: String = lines.by_ref().take(100).map(|id| numbered(line, id)).collect();
            writer.write_all(piece.as_bytes()).await?;
        }
        Ok(())
    };
    let receive = async {
        let mut reader = BufReader::new(reader);
        let mut first = String::new();
        reader.read_line(&mut first).await?;
        if let Some(status) = first.trim_start_matches("HTTP/1.1").split_whitespace().next() {
            outcomes.count(&abuse, status);
        }
        if !abuse.reads {
            std::future::pending::<()>().await;
        }
        tokio::io::copy_buf(&mut reader, &mut tokio::io::sink()).await
    };
    let (sent, received) = tokio::join!(send, receive);
    received.and(sent)
}
