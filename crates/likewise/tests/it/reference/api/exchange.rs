//! Sends a request, and reads the response piece by piece, because a stream never ends.

use std::io::{BufRead, BufReader, Read};
use std::net::{SocketAddr, TcpStream};

use crate::api::client::{Answer, Client};

/// A response whose head has arrived.
pub(super) struct Exchange {
    /// The status and the headers.
    pub(super) head: Answer,
    stream: BufReader<TcpStream>,
    /// What has arrived of a stream, and is not yet returned as an event.
    unread: String,
}

impl Exchange {
    pub(super) fn start(
        address: SocketAddr,
        (method, target): (&str, &str),
        headers: &[(&str, &str)],
        body: &[u8],
    ) -> Self {
        let mut head = format!("{method} {target} HTTP/1.1\r\nhost: localhost\r\n");
        for (name, value) in headers {
            head += &format!("{name}: {value}\r\n");
        }
        head += &format!("content-length: {}\r\n\r\n", body.len());
        let mut client = Client::connect(address);
        client.send(&[head.as_bytes(), body].concat());
        Self { head: client.answer("HEAD"), stream: client.into_stream(), unread: String::new() }
    }

    /// Reads the whole body.
    pub(super) fn body(&mut self) -> Vec<u8> {
        if self.head.header("transfer-encoding").is_some() {
            return std::iter::from_fn(|| self.chunk()).flatten().collect();
        }
        let length = self.head.header("content-length").map_or(0, |text| text.parse().unwrap());
        self.bytes(length)
    }

    /// Reads the next Server-Sent Event or comment, without the empty line after it.
    pub(super) fn event(&mut self) -> String {
        loop {
            if let Some((event, rest)) = self.unread.split_once("\n\n") {
                let event = event.to_owned();
                self.unread = rest.to_owned();
                return event;
            }
            let chunk = self.chunk().expect("the stream has ended");
            self.unread += std::str::from_utf8(&chunk).unwrap();
        }
    }

    /// Reads the next chunk, unless the body has ended.
    fn chunk(&mut self) -> Option<Vec<u8>> {
        let mut line = String::new();
        self.stream.read_line(&mut line).unwrap();
        let length = usize::from_str_radix(line.trim_end(), 16).unwrap();
        let chunk = self.bytes(length);
        assert_eq!(self.bytes(2), b"\r\n");
        (length > 0).then_some(chunk)
    }

    fn bytes(&mut self, length: usize) -> Vec<u8> {
        let mut bytes = vec![0; length];
        self.stream.read_exact(&mut bytes).unwrap();
        bytes
    }
}
