//! A closed-loop load generator: it sends requests over keep-alive connections and measures their latency.
//!
//! Each connection has one request in flight, like a client that waits for each answer. Building requests and reading
//! answers costs very little, because the load generator and the node often share a machine.

pub mod http;
pub mod bench;

use std::io;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use hdrhistogram::Histogram;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::JoinSet;

/// How long one answer may take. A slower one ends the measurement with an error.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(60);

/// The protocol of one connection: how to write requests and how to delimit answers.
pub trait Talk: Send + 'static {
    /// Appends the next request to `request`. Returns `false` if there are no more, which ends the connection.
    fn ask(&mut self, request: &mut Vec<u8>) -> bool;

    /// The length in bytes of the first answer in `received`, or `None` if it is incomplete.
    ///
    /// # Errors
    /// If the answer reports a failure, with its text.
    fn answer(&mut self, received: &[u8]) -> Result<Option<usize>, String>;

    /// Whether the server has said that the last answer is its last one on this connection.
    fn is_closing(&self) -> bool {
        false
    }
}

/// A byte stream to the server.
pub trait Connection: AsyncRead + AsyncWrite + Unpin + Send + 'static {}

impl<S: AsyncRead + AsyncWrite + Unpin + Send + 'static> Connection for S {}

/// The result of a measurement.
#[derive(Clone, Debug)]
pub struct Measured {
    /// The number of answered requests.
    pub requests: u64,
    /// The time from the first request to the last answer.
    pub elapsed: Duration,
    /// The latencies, in microseconds.
    microseconds: Histogram<u64>,
}

impl Measured {
    /// Requests per second.
    #[must_use]
    pub fn rate(&self) -> f64 {
        self.requests as f64 / self.elapsed.as_secs_f64()
    }

    /// The latency at a quantile; 0.5 is the median.
    #[must_use]
    pub fn quantile(&self, share: f64) -> Duration {
        Duration::from_micros(self.microseconds.value_at_quantile(share))
    }
}

async fn connect(address: SocketAddr) -> io::Result<TcpStream> {
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    Ok(stream)
}

/// Runs one connection for each of `talks`, until `time` is over or they have no more requests.
///
/// # Errors
/// If a connection breaks, a request fails or an answer takes too long.
pub async fn run<T: Talk>(
    address: SocketAddr,
    talks: Vec<T>,
    time: Duration,
) -> io::Result<Measured> {
    run_over(move || connect(address), talks, time).await
}

/// Like [`run`], over the connections that `open` makes. The first connections are opened before the measurement begins.
/// A proxy closes a connection after some requests, and `open` then makes the next one.
async fn run_over<S: Connection, F: Future<Output = io::Result<S>> + Send + 'static, T: Talk>(
    open: impl Fn() -> F + Clone + Send + 'static,
    talks: Vec<T>,
    time: Duration,
) -> io::Result<Measured> {
    let mut connected = Vec::with_capacity(talks.len());
    for talk in talks {
        connected.push((open().await?, talk));
    }
    measure(connected, open, time).await
}

/// Like [`run`], over open connections, which may have been used before.
///
/// # Errors
/// If a connection ends, a request fails or an answer takes too long.
pub async fn drive<S: Connection, T: Talk>(
    connected: Vec<(S, T)>,
    time: Duration,
) -> io::Result<Measured> {
    let reopen = || async { Err(io::Error::other("the server has closed the connection")) };
    measure(connected, reopen, time).await
}

async fn measure<S: Connection, F: Future<Output = io::Result<S>> + Send + 'static, T: Talk>(
    connected: Vec<(S, T)>,
    reopen: impl Fn() -> F + Clone + Send + 'static,
    time: Duration,
) -> io::Result<Measured> {
    let started = Instant::now();
    let mut connections = JoinSet::new();
    for (stream, talk) in connected {
        connections.spawn(converse(stream, reopen.clone(), talk, started + time));
    }
    let mut all = histogram();
    while let Some(joined) = connections.join_next().await {
        let times = joined.map_err(io::Error::other)??;
        all.add(&times).map_err(io::Error::other)?;
    }
    Ok(Measured { requests: all.len(), elapsed: started.elapsed(), microseconds: all })
}

async fn converse<S: Connection, F: Future<Output = io::Result<S>>>(
    mut stream: S,
    reopen: impl Fn() -> F,
    mut talk: impl Talk,
    end: Instant,
) -> io::Result<Histogram<u64>> {
    let mut times = histogram();
    let (mut request, mut received) = (Vec::new(), Vec::with_capacity(16 << 10));
    while Instant::now() < end && talk.ask(&mut request) {
        let began = Instant::now();
        let answered = exchange(&mut stream, &mut talk, &request, &mut received);
        tokio::time::timeout(ANSWER_TIMEOUT, answered).await??;
        times.saturating_record(began.elapsed().as_micros() as u64);
        request.clear();
        if talk.is_closing() {
            stream = reopen().await?;
        }
    }
    Ok(times)
}

async fn exchange(
    stream: &mut (impl AsyncRead + AsyncWrite + Unpin),
    talk: &mut impl Talk,
    request: &[u8],
    received: &mut Vec<u8>,
) -> io::Result<()> {
    stream.write_all(request).await?;
    loop {
        if let Some(bytes) = talk.answer(received).map_err(io::Error::other)? {
            received.drain(..bytes);
            return Ok(());
        }
        if stream.read_buf(received).await? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
    }
}

/// A histogram for 1 µs to 1 min with three significant digits.
fn histogram() -> Histogram<u64> {
    Histogram::new_with_bounds(1, 60_000_000, 3).expect("the bounds are valid")
}
