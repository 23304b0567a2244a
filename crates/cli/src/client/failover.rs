//! A client of several nodes, for commands that run for a long time: it stays at one node until that fails, or is cut
//! off from the others.

use std::time::{Duration, Instant};

use likewise_api::headers::{ALONE, STALE};
use ureq::http::{HeaderMap, StatusCode};

use super::{Client, refused};
use crate::args::NodeArgs;
use crate::error::ClientError;

/// How long a node may take for a whole answer, beyond the time that the request lets it wait. Then the next node is asked.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(15);

/// The largest answer in bytes. A page of 10,000 changes with the longest ids, all of them escaped, has half as many.
const ANSWER_BYTES_MAX: u64 = 128 << 20;

/// The time between two searches for a better node than one that is alone. A search may take the timeouts of dead nodes.
const SEARCH_INTERVAL: Duration = Duration::from_secs(30);

/// The first wait between two attempts. Each further one is twice as long.
const BACKOFF_MIN: Duration = Duration::from_millis(100);

/// The longest wait between two attempts.
const BACKOFF_MAX: Duration = Duration::from_secs(5);

/// Clients of the nodes in `--url`, which are separated by commas.
pub struct Failover {
    /// The one that answered last comes first.
    clients: Vec<Client>,
    /// When a search has last found only nodes that are alone or down.
    searched: Option<Instant>,
}

/// A successful response.
pub struct Fetched {
    /// The URL of the node that has answered.
    pub url: String,
    /// The headers.
    pub headers: HeaderMap,
    /// The body.
    pub body: Vec<u8>,
}

/// Growing waits between attempts.
pub struct Backoff(Duration);

impl Failover {
    /// Clients with the URLs, the certificates and the token from the command line.
    ///
    /// # Errors
    /// If a URL is invalid, or the certificates or the token can't be read.
    pub fn of(nodes: &NodeArgs) -> Result<Self, ClientError> {
        let client = |url: &str| Client::of(&NodeArgs { url: url.trim().into(), ..nodes.clone() });
        let clients = nodes.url.split(',').map(client).collect::<Result<_, _>>()?;
        Ok(Self { clients, searched: None })
    }

    /// GET at each node in turn, until one answers. A node that is cut off from the others answers only if no better one
    /// does. `wait` is how long the request lets the node wait.
    ///
    /// # Errors
    /// A refusal that other nodes would repeat, or else the error of the last node, which [is
    /// transient](ClientError::is_transient).
    pub fn get(&mut self, path: &str, wait: Duration) -> Result<Fetched, ClientError> {
        let fetched = self.get_anywhere(path, wait)?;
        let may_search = self.searched.is_none_or(|at| at.elapsed() >= SEARCH_INTERVAL);
        if !fetched.is_alone() || !may_search {
            return Ok(fetched);
        }
        for other in 1..self.clients.len() {
            let answer = fetch(&self.clients[other], path, wait + ANSWER_TIMEOUT);
            if let Some(better) = answer.ok().filter(|it| !it.is_alone()) {
                self.clients.rotate_left(other);
                return Ok(better);
            }
        }
        self.searched = Some(Instant::now());
        Ok(fetched)
    }

    fn get_anywhere(&mut self, path: &str, wait: Duration) -> Result<Fetched, ClientError> {
        let mut untried = self.clients.len();
        loop {
            match fetch(&self.clients[0], path, wait + ANSWER_TIMEOUT) {
                Err(error) if error.is_transient() => {
                    self.clients.rotate_left(1);
                    untried -= 1;
                    if untried == 0 {
                        return Err(error);
                    }
                }
                result => return result,
            }
        }
    }
}

impl Fetched {
    /// Whether the node has said that its answer may be old.
    pub(crate) fn is_stale(&self) -> bool {
        self.headers.contains_key(STALE)
    }

    fn is_alone(&self) -> bool {
        self.headers.contains_key(ALONE)
    }
}

impl ClientError {
    /// Whether the same request can succeed later, or at another node.
    #[must_use]
    pub fn is_transient(&self) -> bool {
        match self {
            Self::Unreachable { .. } => true,
            Self::Refused { status, .. } => {
                status.is_server_error() || *status == StatusCode::TOO_MANY_REQUESTS
            }
            _ => false,
        }
    }
}

impl Default for Backoff {
    fn default() -> Self {
        Self(BACKOFF_MIN)
    }
}

impl Backoff {
    /// How long to wait before the next attempt.
    pub fn next_wait(&mut self) -> Duration {
        let wait = self.0;
        self.0 = BACKOFF_MAX.min(wait * 2);
        wait
    }
}

fn fetch(client: &Client, path: &str, timeout: Duration) -> Result<Fetched, ClientError> {
    let request = client.reading(path).config().timeout_global(Some(timeout)).build();
    let (head, body) = request.call().map_err(|source| client.unreachable(source))?.into_parts();
    let body = body.into_with_config().limit(ANSWER_BYTES_MAX).read_to_vec();
    let body = body.map_err(|source| client.unreachable(source))?;
    if !head.status.is_success() {
        return Err(refused(head.status, &head.headers, &String::from_utf8_lossy(&body)));
    }
    Ok(Fetched { url: client.url().to_owned(), headers: head.headers, body })
}
