//! A connection of a client that carries one request at a time.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::atomic::{AtomicU32, Ordering};

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpSocket, TcpStream};
use tokio::task::LocalSet;

/// Runs clients on this thread.
pub(crate) fn block_on<T>(clients: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    LocalSet::new().block_on(&runtime.expect("the system has room for a runtime"), clients)
}

pub(crate) fn raise_limit_of_files() {
    let limit = getrlimit(Resource::Nofile);
    assert!(limit.maximum.is_none_or(|max| max >= 20_000), "raise `ulimit -Hn` to 20000");
    setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit })
        .expect("a soft limit can rise");
}

/// Connects from one of 50,000 loopback addresses. So the ports don't run out, and a node sees many visitors.
pub(crate) async fn connect(address: SocketAddr) -> io::Result<TcpStream> {
    static NUMBER: AtomicU32 = AtomicU32::new(0);
    let number = NUMBER.fetch_add(1, Ordering::Relaxed) % 50_000;
    let source = Ipv4Addr::new(127, 1, (number / 250) as u8, (number % 250 + 1) as u8);
    let socket = TcpSocket::new_v4()?;
    socket.bind((source, 0).into())?;
    socket.set_nodelay(true)?;
    socket.connect(address).await
}

/// Whether a node says over a new connection that it is ready.
pub(super) async fn is_ready(address: SocketAddr) -> bool {
    let response = async { Connection::open(address).await?.http("GET", "/readyz").await };
    response.await.is_ok_and(|response| is_success(&response))
}

pub(crate) struct Connection(TcpStream);

impl Connection {
    pub(crate) async fn open(address: SocketAddr) -> io::Result<Self> {
        connect(address).await.map(Self)
    }

    /// The response to a request of HTTP, with its head.
    pub(super) async fn http(&mut self, method: &str, path: &str) -> io::Result<String> {
        self.http_with(method, path, "").await
    }

    /// The same with these further lines of headers.
    pub(crate) async fn http_with(
        &mut self,
        method: &str,
        path: &str,
        headers: &str,
    ) -> io::Result<String> {
        let request = format!("{method} {path} HTTP/1.1\r\nHost: localhost\r\n{headers}\r\n");
        self.exchange(&request, |text| {
            let (head, body) = text.split_once("\r\n\r\n")?;
            let length = head.split_once("ength: ")?.1.lines().next()?.parse().ok()?;
            Some(body.len() >= length)
        })
        .await
    }

    /// The reply to a Redis command, if it is a single line.
    pub(super) async fn redis(&mut self, command: &str) -> io::Result<String> {
        self.exchange(&format!("{command}\r\n"), |text| Some(text.ends_with('\n'))).await
    }

    async fn exchange(
        &mut self,
        request: &str,
        is_complete: fn(&str) -> Option<bool>,
    ) -> io::Result<String> {
        self.0.write_all(request.as_bytes()).await?;
        let mut response = Vec::with_capacity(1 << 10);
        while self.0.read_buf(&mut response).await? > 0 {
            let text = String::from_utf8_lossy(&response);
            if is_complete(&text) == Some(true) {
                return Ok(text.into_owned());
            }
        }
        Err(io::ErrorKind::UnexpectedEof.into())
    }
}

pub(crate) fn is_success(response: &str) -> bool {
    response.starts_with("HTTP/1.1 200") || response.starts_with(':')
}
