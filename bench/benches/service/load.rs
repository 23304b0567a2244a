//! Puts a server under load.

use std::io::{self, Read, Write};
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use likewise_cli::load::{self, Measured, Talk};
use likewise_harness::process::own_cpu_seconds;
use likewise_harness::wait::TIMEOUT;
use tokio::net::TcpStream;

use crate::http;
use crate::ids::Ids;
use crate::likes::Like;
use crate::protocol::{Endpoint, Protocol, Request};

/// How long a bulk load may take.
const LOAD_TIMEOUT: Duration = Duration::from_secs(3600);

/// Likes per bulk request. The buffers for larger requests would show in the memory of a server.
const BULK_LIKES: u32 = 1_000;

/// The number of connections for bulk requests. The server works while the next request is made.
const BULK_CONNECTIONS: usize = 4;

/// The CPU utilization from which the load generator counts as busy.
const BUSY: f64 = 0.95;

/// The result of a load.
pub(crate) struct Run {
    pub(crate) measured: Measured,
    /// Whether the load generator was at its limit, so that the server could do more.
    pub(crate) load_was_busy: bool,
    /// The responses with the status 503, if the pool [allows them](Pool::allowing_refusals).
    pub(crate) refused: u64,
}

/// Connections that stay open between runs, as in the pool of an application.
pub(crate) struct Pool {
    protocol: Protocol,
    streams: Vec<std::net::TcpStream>,
    allows_refusals: bool,
}

impl Pool {
    pub(crate) fn open(endpoint: Endpoint, connections: usize) -> Self {
        Self::spread(&[endpoint], connections)
    }

    /// Spreads the connections evenly over endpoints that have the same protocol.
    pub(crate) fn spread(endpoints: &[Endpoint], connections: usize) -> Self {
        let connect = |endpoint: &Endpoint| endpoint.connect().expect("the server listens");
        let streams = endpoints.iter().cycle().take(connections).map(connect).collect();
        Self { protocol: endpoints[0].protocol, streams, allows_refusals: false }
    }

    /// The same pool, but a 503 is counted and does not end the benchmark. Each request must have one response.
    pub(crate) fn allowing_refusals(self) -> Self {
        Self { allows_refusals: true, ..self }
    }

    /// Sends requests over all connections at once.
    ///
    /// `ask` appends the request with a given number, and returns the number of its responses, or 0 to stop.
    pub(crate) fn measure(
        &self,
        time: Duration,
        ask: impl Fn(u64, &mut Vec<u8>) -> usize + Send + Sync + 'static,
    ) -> Run {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.expect("the runtime starts");
        let ask = Arc::new(ask);
        let counts = Arc::new(Counts::default());
        let client = |stream: &std::net::TcpStream| {
            stream.set_nonblocking(true)?;
            let client = Client {
                protocol: self.protocol,
                ask: ask.clone(),
                counts: counts.clone(),
                allows_refusals: self.allows_refusals,
                missing_answers: 0,
                answered_bytes: 0,
            };
            Ok((TcpStream::from_std(stream.try_clone()?)?, client))
        };
        let run = runtime.block_on(async {
            let clients = self.streams.iter().map(client).collect::<io::Result<_>>()?;
            let before = own_cpu_seconds();
            let measured = load::drive(clients, time).await?;
            let load_was_busy = own_cpu_seconds() - before > BUSY * measured.elapsed.as_secs_f64();
            let refused = counts.refused.load(Ordering::Relaxed);
            Ok::<_, io::Error>(Run { measured, load_was_busy, refused })
        });
        run.expect("all requests succeed")
    }
}

/// Sends bulk requests for all `numbers`. `ask` appends the request for some of them.
pub(crate) fn in_bulk(
    endpoint: Endpoint,
    numbers: Range<u32>,
    ask: impl Fn(Range<u32>, &mut Vec<u8>) -> usize + Send + Sync + 'static,
) {
    in_parts(endpoint, numbers, BULK_LIKES, ask);
}

/// Like [`in_bulk`], with `size` numbers in each request.
pub(crate) fn in_parts(
    endpoint: Endpoint,
    numbers: Range<u32>,
    size: u32,
    ask: impl Fn(Range<u32>, &mut Vec<u8>) -> usize + Send + Sync + 'static,
) {
    let requests = numbers.len().div_ceil(size as usize) as u64;
    let run = Pool::open(endpoint, BULK_CONNECTIONS).measure(LOAD_TIMEOUT, move |request, to| {
        let first = numbers.start + request as u32 * size;
        if first < numbers.end { ask(first..numbers.end.min(first + size), to) } else { 0 }
    });
    assert_eq!(run.measured.requests, requests, "the bulk load took over {LOAD_TIMEOUT:?}");
}

/// Writes likes in bulk. `like` returns the like with a given number.
pub(crate) fn write_all(
    endpoint: Endpoint,
    ids: Ids,
    numbers: Range<u32>,
    like: impl Fn(u32) -> Like + Send + Sync + 'static,
) {
    in_bulk(endpoint, numbers, move |part, to| {
        endpoint.protocol.append(to, ids, &Request::Bulk(part.map(&like).collect()))
    });
}

/// A blocking connection, for single requests. It uses no async runtime, which would add to the measured latency.
pub(crate) struct Connection {
    protocol: Protocol,
    stream: std::net::TcpStream,
}

impl Connection {
    pub(crate) fn open(endpoint: Endpoint) -> Self {
        Self::with_timeout(endpoint, TIMEOUT)
    }

    /// Opens a connection on which a response may take `timeout`.
    pub(crate) fn with_timeout(endpoint: Endpoint, timeout: Duration) -> Self {
        let stream = endpoint.connect().expect("the server listens");
        stream.set_read_timeout(Some(timeout)).expect("a socket has this option");
        Self { protocol: endpoint.protocol, stream }
    }

    /// Sends the request that `ask` appends, which must succeed with one response. Returns the bytes of the response.
    pub(crate) fn send(&mut self, ask: impl FnOnce(&mut Vec<u8>) -> usize) -> usize {
        let mut request = Vec::new();
        assert_eq!(ask(&mut request), 1, "the request has one response");
        self.exchange(&request).expect("the request succeeds").len()
    }

    /// The body of the response to a GET, which must succeed.
    pub(crate) fn get(&mut self, path: &str) -> String {
        let mut request = Vec::new();
        http::call(&mut request, "GET", path);
        let response = self.exchange(&request).expect("the request succeeds");
        let response = String::from_utf8(response).expect("the response is text");
        let (_, body) = response.split_once("\r\n\r\n").expect("a response has a head");
        body.to_owned()
    }

    /// Sends a request that has one response, and returns that response. If the request fails, the error is the response as
    /// text.
    pub(crate) fn exchange(&mut self, request: &[u8]) -> Result<Vec<u8>, String> {
        self.exchange_all(request, 1)
    }

    /// Like [`Self::exchange`], for a request with any number of responses.
    pub(crate) fn exchange_all(
        &mut self,
        request: &[u8],
        responses: usize,
    ) -> Result<Vec<u8>, String> {
        self.write(request);
        self.read(responses)
    }

    /// Sends a request without waiting for its responses.
    pub(crate) fn write(&mut self, request: &[u8]) {
        self.stream.write_all(request).expect("the server accepts the request");
    }

    /// Waits for this many responses. If the request has failed, the error is the response as text.
    pub(crate) fn read(&mut self, responses: usize) -> Result<Vec<u8>, String> {
        let mut received = Vec::new();
        let mut part = [0; 16 << 10];
        let (mut missing, mut answered_bytes) = (responses, 0);
        while missing > 0 {
            match self.protocol.answer(&received[answered_bytes..]) {
                Ok(None) => {}
                Ok(Some(bytes)) => {
                    missing -= 1;
                    answered_bytes += bytes;
                    continue;
                }
                Err(_) => return Err(String::from_utf8_lossy(&received).into_owned()),
            }
            let bytes = self.stream.read(&mut part).expect("the server responds");
            assert!(bytes > 0, "the server closed the connection");
            received.extend_from_slice(&part[..bytes]);
        }
        Ok(received)
    }
}

/// The counts of all clients of a run.
#[derive(Default)]
struct Counts {
    asked: AtomicU64,
    refused: AtomicU64,
}

/// A client that waits for all responses to a request before it sends the next one.
struct Client<F> {
    protocol: Protocol,
    ask: Arc<F>,
    counts: Arc<Counts>,
    allows_refusals: bool,
    missing_answers: usize,
    /// The length of the complete responses to the present request.
    answered_bytes: usize,
}

impl<F: Fn(u64, &mut Vec<u8>) -> usize + Send + Sync + 'static> Talk for Client<F> {
    fn ask(&mut self, request: &mut Vec<u8>) -> bool {
        self.missing_answers =
            (self.ask)(self.counts.asked.fetch_add(1, Ordering::Relaxed), request);
        self.answered_bytes = 0;
        self.missing_answers > 0
    }

    fn answer(&mut self, received: &[u8]) -> Result<Option<usize>, String> {
        while self.missing_answers > 0 {
            let rest = &received[self.answered_bytes..];
            let bytes = match self.protocol.answer(rest) {
                Ok(Some(bytes)) => bytes,
                Ok(None) => return Ok(None),
                // Only a complete response is an error, and it is the only response to its request.
                Err(_) if self.allows_refusals && rest.starts_with(b"HTTP/1.1 503") => {
                    self.counts.refused.fetch_add(1, Ordering::Relaxed);
                    rest.len()
                }
                Err(error) => return Err(error),
            };
            self.answered_bytes += bytes;
            self.missing_answers -= 1;
        }
        Ok(Some(self.answered_bytes))
    }
}
