//! An HTTP proxy in front of a node. A handler that the test supplies decides what happens to each request.
//!
//! Each connection has its own thread, and carries one request. The connection closes when the handler returns. So a
//! handler that sends nothing, or returns an error, leaves the client without a response.
//! For a node's cluster port, use a [relay](crate::relay).

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::panic::{self, AssertUnwindSafe};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use crate::node::ANY_PORT;

/// Starts a proxy for the node with the URL `node`, and returns the proxy's URL. The proxy runs until the process ends.
pub fn start(
    node: &str,
    handler: impl Fn(&mut Request) -> io::Result<()> + Send + Sync + 'static,
) -> String {
    let listener = TcpListener::bind(ANY_PORT).unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let node = node.to_owned();
    thread::spawn(move || serve(listener.incoming().flatten(), &node, &handler));
    url
}

/// Like [`start`], but the proxy runs only during `test`, so the handler can borrow. `test` receives the proxy's URL, and
/// must close its connections before it returns. A panic of the handler fails the test.
pub fn scoped<T>(
    node: &str,
    handler: impl Fn(&mut Request) -> io::Result<()> + Sync,
    test: impl FnOnce(&str) -> T,
) -> T {
    let listener = TcpListener::bind(ANY_PORT).unwrap();
    let address = listener.local_addr().unwrap();
    let is_stopped = AtomicBool::new(false);
    let clients = listener.incoming().take_while(|_| !is_stopped.load(Ordering::SeqCst));
    thread::scope(|scope| {
        scope.spawn(|| serve(clients.flatten(), node, &handler));
        // The proxy must also stop after a panic, because the scope waits for the proxy.
        let result = panic::catch_unwind(AssertUnwindSafe(|| test(&format!("http://{address}"))));
        is_stopped.store(true, Ordering::SeqCst);
        // This connection wakes the thread that waits for the next client.
        TcpStream::connect(address).unwrap();
        result.unwrap_or_else(|payload| panic::resume_unwind(payload))
    })
}

fn serve(
    clients: impl Iterator<Item = TcpStream>,
    node: &str,
    handler: &(impl Fn(&mut Request) -> io::Result<()> + Sync),
) {
    thread::scope(|scope| {
        for client in clients {
            scope.spawn(move || handler(&mut Request::read(client, node)?));
        }
    });
}

/// A complete request that the node has not yet received. Its methods fail if the node or the client is gone.
#[derive(Debug)]
pub struct Request {
    /// The request line and the headers, without the empty line after them and without a `connection` header.
    pub head: String,
    /// The body. The proxy needs a `content-length`, and does not support chunked requests.
    pub body: Vec<u8>,
    /// The connection to the client, for a handler that writes the response itself.
    pub client: TcpStream,
    node_address: String,
}

impl Request {
    fn read(client: TcpStream, node: &str) -> io::Result<Self> {
        client.set_nodelay(true)?;
        let mut reader = BufReader::new(&client);
        let mut head = String::new();
        let mut body = Vec::new();
        loop {
            let mut line = String::new();
            if reader.read_line(&mut line)? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
            if line == "\r\n" {
                break;
            }
            let header = line.to_ascii_lowercase();
            assert!(!header.starts_with("transfer-encoding:"), "the proxy needs a content-length");
            if let Some(length) = header.strip_prefix("content-length:") {
                body.resize(length.trim().parse().unwrap(), 0);
            }
            if !header.starts_with("connection:") {
                head += &line;
            }
        }
        reader.read_exact(&mut body)?;
        let node_address = node.trim_start_matches("http://").to_owned();
        Ok(Self { head, body, client, node_address })
    }

    /// Sends the request to the node, and returns the connection to the node. The node closes it after the response.
    pub fn send_to_node(&self) -> io::Result<TcpStream> {
        let mut node = TcpStream::connect(&self.node_address)?;
        node.write_all(&[self.head.as_bytes(), b"connection: close\r\n\r\n", &self.body].concat())?;
        Ok(node)
    }

    /// Sends the request to the node, and streams the response to the client.
    pub fn forward(&mut self) -> io::Result<()> {
        let mut node = self.send_to_node()?;
        // A response can be endless, so the connection to the node must close when the client leaves.
        let mut watched_client = self.client.try_clone()?;
        let node_to_close = node.try_clone()?;
        thread::spawn(move || {
            let _ = io::copy(&mut watched_client, &mut io::sink());
            node_to_close.shutdown(Shutdown::Both)
        });
        let _ = io::copy(&mut node, &mut self.client);
        self.client.shutdown(Shutdown::Both)
    }

    /// Responds to the client in place of the node.
    pub fn respond(&mut self, status: u16, body: &[u8]) -> io::Result<()> {
        let length = body.len();
        let head =
            format!("HTTP/1.1 {status} \r\ncontent-length: {length}\r\nconnection: close\r\n\r\n");
        self.client.write_all(&[head.as_bytes(), body].concat())
    }
}
