//! A relay between a browser and a node that can drop responses, so that the outcome of a write is unknown to the
//! browser. Like the proxies of our recipes, the relay blocks the metrics.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

/// A running relay.
#[derive(Default)]
pub(crate) struct Relay {
    pub(crate) url: String,
    /// The number of responses to writes that are still to be dropped.
    drops: Arc<AtomicUsize>,
    /// The request lines of the writes that have reached the node.
    writes: Arc<Mutex<Vec<String>>>,
}

impl Relay {
    /// Forwards requests to the node with this URL until the test ends.
    pub(crate) fn to(node: &str) -> Self {
        Self::start(node, true)
    }

    /// Like [`Self::to`], but answers `GET /v1/settings` with 404, as a node of release 0.8.0 does.
    pub(crate) fn without_settings(node: &str) -> Self {
        Self::start(node, false)
    }

    fn start(node: &str, has_settings: bool) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let relay = Self { url, ..Self::default() };
        let node = node.trim_start_matches("http://").to_owned();
        let (drops, writes) = (Arc::clone(&relay.drops), Arc::clone(&relay.writes));
        std::thread::spawn(move || {
            for client in listener.incoming().map_while(Result::ok) {
                let (node, drops, writes) = (node.clone(), Arc::clone(&drops), Arc::clone(&writes));
                // An error closes the connection, which the browser handles.
                std::thread::spawn(move || {
                    drop(forward(&client, &node, has_settings, &drops, &writes))
                });
            }
        });
        relay
    }

    /// Drops the responses to this many further writes.
    pub(crate) fn drop_responses(&self, answers: usize) {
        self.drops.store(answers, Ordering::SeqCst);
    }

    /// The writes that have reached the node: their methods and URLs.
    pub(crate) fn writes(&self) -> Vec<String> {
        self.writes.lock().unwrap().clone()
    }
}

/// Forwards one request and its response, and closes the connection. So each request has its own connection.
fn forward(
    mut client: &TcpStream,
    node: &str,
    has_settings: bool,
    drops: &AtomicUsize,
    writes: &Mutex<Vec<String>>,
) -> std::io::Result<()> {
    let mut head = String::new();
    let mut reader = BufReader::new(client);
    loop {
        let mut line = String::new();
        if reader.read_line(&mut line)? == 0 {
            return Ok(());
        }
        if line == "\r\n" {
            break;
        }
        if !line.to_ascii_lowercase().starts_with("connection:") {
            head += &line;
        }
    }
    if head.starts_with("GET /metrics ") {
        return client.write_all(
            b"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nConnection: close\r\n\r\n",
        );
    }
    if !has_settings && head.starts_with("GET /v1/settings ") {
        return client.write_all(
            b"HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\nConnection: close\r\n\r\n",
        );
    }
    let mut upstream = TcpStream::connect(node)?;
    upstream.write_all(format!("{head}Connection: close\r\n\r\n").as_bytes())?;
    if head.starts_with("PUT ") || head.starts_with("DELETE ") {
        let mut answer = Vec::new();
        upstream.read_to_end(&mut answer)?;
        writes.lock().unwrap().push(head.lines().next().unwrap_or_default().to_owned());
        let is_dropped =
            drops.fetch_update(Ordering::SeqCst, Ordering::SeqCst, |left| left.checked_sub(1));
        return match is_dropped {
            Ok(_) => client.shutdown(Shutdown::Both),
            Err(_) => client.write_all(&answer),
        };
    }
    std::io::copy(&mut upstream, &mut client)?;
    client.shutdown(Shutdown::Both)
}
