//! Requests that arrive at a fixed rate, whatever the servers do. A latency counts from the planned arrival.
//!
//! This load counts failures instead of ending at one. Its latencies also include the time by which a client wakes up too late.

use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use likewise_harness::wait::TIMEOUT;

use crate::ids::Ids;
use crate::protocol::{Endpoint, Protocol, Request};

/// The time that the threads of the clients get to start, before the first request is due.
const START_DELAY: Duration = Duration::from_millis(50);

/// An encoded request.
pub(crate) struct Call {
    pub(crate) bytes: Vec<u8>,
    pub(crate) responses: usize,
    /// Whether the request is a like or an unlike.
    pub(crate) is_click: bool,
}

impl Call {
    pub(crate) fn new(protocol: Protocol, ids: Ids, request: &Request) -> Self {
        let mut bytes = Vec::new();
        let responses = protocol.append(&mut bytes, ids, request);
        Self { bytes, responses, is_click: matches!(request, Request::Like(_)) }
    }
}

/// What the clients have seen.
#[derive(Default)]
pub(crate) struct Outcome {
    /// The sorted latencies of all clicks, including those that failed.
    pub(crate) clicks: Vec<Duration>,
    pub(crate) failed_clicks: u32,
    pub(crate) failed_reads: u32,
}

/// A load. Its requests go to the endpoints in turn.
pub(crate) struct OpenLoop<'a> {
    pub(crate) endpoints: &'a [Endpoint],
    /// Connections to each endpoint. A request waits if all of them are busy.
    pub(crate) connections: usize,
    /// Requests a second at all endpoints together.
    pub(crate) rate: u32,
    pub(crate) next_call: &'a (dyn Fn(Protocol) -> Call + Sync),
}

impl OpenLoop<'_> {
    /// Sends requests while `work` runs.
    pub(crate) fn during(&self, work: impl FnOnce() + Send) -> Outcome {
        let endpoints = self.endpoints.len() as u32;
        let next_numbers = Vec::from_iter((0..endpoints).map(AtomicU32::new));
        let mut clients = Vec::new();
        for (&endpoint, next_number) in self.endpoints.iter().zip(&next_numbers) {
            for _ in 0..self.connections {
                clients.push((Client::connect(endpoint), next_number));
            }
        }
        let start = Instant::now() + START_DELAY;
        let end = OnceLock::new();
        let run = |(mut client, next_number): (Client, &AtomicU32)| loop {
            let number = next_number.fetch_add(endpoints, Ordering::Relaxed);
            let due = start + Duration::from_secs(number.into()) / self.rate;
            let call = (self.next_call)(client.endpoint.protocol);
            thread::sleep(due.saturating_duration_since(Instant::now()));
            if end.get().is_some_and(|&end| due > end) {
                return client.outcome;
            }
            client.send(&call, due);
        };
        let mut all = Outcome::default();
        thread::scope(|scope| {
            let threads = clients.into_iter().map(|client| scope.spawn(move || run(client)));
            let threads = Vec::from_iter(threads);
            thread::sleep(start.saturating_duration_since(Instant::now()));
            // The work has a thread of its own, so that the clients end even if the work panics.
            let worked = scope.spawn(work).join();
            end.get_or_init(Instant::now);
            worked.expect("the work beside the load succeeds");
            for thread in threads {
                let outcome = thread.join().expect("the servers keep running");
                all.clicks.extend(outcome.clicks);
                all.failed_clicks += outcome.failed_clicks;
                all.failed_reads += outcome.failed_reads;
            }
        });
        all.clicks.sort_unstable();
        all
    }
}

struct Client {
    endpoint: Endpoint,
    stream: TcpStream,
    outcome: Outcome,
}

impl Client {
    fn connect(endpoint: Endpoint) -> Self {
        let stream = endpoint.connect().expect("the server listens");
        stream.set_read_timeout(Some(TIMEOUT)).expect("a socket has this option");
        Self { endpoint, stream, outcome: Outcome::default() }
    }

    fn send(&mut self, call: &Call, due: Instant) {
        let result = self.exchange(call);
        if call.is_click {
            self.outcome.clicks.push(due.elapsed());
        }
        if result.is_ok() {
            return;
        }
        if call.is_click {
            self.outcome.failed_clicks += 1;
        } else {
            self.outcome.failed_reads += 1;
        }
        // The old connection may be closed, or have unread responses.
        self.stream = Self::connect(self.endpoint).stream;
    }

    fn exchange(&mut self, call: &Call) -> io::Result<()> {
        self.stream.write_all(&call.bytes)?;
        let mut received = Vec::new();
        let mut part = [0; 4 << 10];
        let mut missing = call.responses;
        while missing > 0 {
            match self.endpoint.protocol.answer(&received) {
                Ok(Some(bytes)) => {
                    received.drain(..bytes);
                    missing -= 1;
                }
                Ok(None) => match self.stream.read(&mut part)? {
                    0 => return Err(io::ErrorKind::UnexpectedEof.into()),
                    bytes => received.extend_from_slice(&part[..bytes]),
                },
                // This is the right answer to a like of a deleted post.
                Err(_) if received.starts_with(b"HTTP/1.1 410") => return Ok(()),
                Err(error) => return Err(io::Error::other(error)),
            }
        }
        Ok(())
    }
}
