//! Which of a client's nodes answers a request. All commands use these three steps:
//!
//! | step | what it does |
//! |---|---|
//! | [`Client::ask_in_turn`] | goes on to the next node after a [transient](ClientError::is_transient) error |
//! | [`Client::ask_patiently`] | repeats that round while a node says that it will be ready soon |
//! | [`Client::prefer_current`] | looks for a better node after an answer that may be old |
//!
//! All requests of this program are safe to repeat.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use likewise_api::headers::{ALONE, STALE};
use likewise_api::wording::sanitized;
use parking_lot::Mutex;
use ureq::http::HeaderMap;

use super::Client;
use crate::error::ClientError;
use crate::output::note;

/// How often a request is sent to each node while the nodes answer that they are busy.
const ROUNDS_MAX: u32 = 30;

/// The longest time between two rounds, whatever the answers ask for.
const WAIT_MAX: Duration = Duration::from_secs(5);

/// The first wait of the default [`Backoff`]. Each further wait is twice as long, up to [`WAIT_MAX`].
const BACKOFF_MIN: Duration = Duration::from_millis(100);

/// The time between two searches for a current node. A search may take the timeouts of dead nodes.
const SEARCH_INTERVAL: Duration = Duration::from_secs(30);

/// The nodes of a client. The client stays at one node, so that it reads its own writes.
pub(super) struct Nodes {
    /// There is at least one URL.
    urls: Vec<String>,
    /// How often the client has gone on to the next node.
    moves: AtomicUsize,
    /// When a search has last found no current node.
    searched_at: Mutex<Option<Instant>>,
    /// The type of the problem that the client has last reported as the reason for a wait.
    reported_problem: Mutex<Option<String>>,
}

impl Nodes {
    pub(super) const fn new(urls: Vec<String>) -> Self {
        Self {
            urls,
            moves: AtomicUsize::new(0),
            searched_at: Mutex::new(None),
            reported_problem: Mutex::new(None),
        }
    }

    /// The URL of the node that gets the next request.
    pub(super) fn in_use(&self) -> &str {
        self.after(self.moves.load(Ordering::Relaxed))
    }

    fn after(&self, moves: usize) -> &str {
        &self.urls[moves % self.urls.len()]
    }
}

impl Client {
    /// Calls `ask` with the URL of each node in turn, until a node answers, or refuses the request as all nodes would.
    ///
    /// If every node fails, the result is the error that says most.
    pub(super) fn ask_in_turn<T>(
        &self,
        ask: impl Fn(&str) -> Result<T, ClientError>,
    ) -> Result<T, ClientError> {
        let nodes = &self.nodes;
        let first = nodes.moves.load(Ordering::Relaxed);
        let mut errors = Vec::new();
        for moves in first..first + nodes.urls.len() {
            match ask(nodes.after(moves)) {
                Err(error) if error.is_transient() => errors.push(error),
                result => return result,
            }
            // Requests of several threads that fail at the same node count once, so that no node is skipped.
            nodes.moves.fetch_max(moves + 1, Ordering::Relaxed);
        }
        Err(errors.into_iter().max_by_key(significance).expect("there is at least one node"))
    }

    /// Like [`Self::ask_in_turn`], and again while a node names a time to wait. It does not wait after a refusal of the
    /// type `final_problem`.
    pub(super) fn ask_patiently<T>(
        &self,
        final_problem: &str,
        ask: impl Fn(&str) -> Result<T, ClientError>,
    ) -> Result<T, ClientError> {
        for _ in 1..ROUNDS_MAX {
            match self.ask_in_turn(&ask) {
                Err(ClientError::Refused { detail, problem, retry_after: Some(wait), .. })
                    if problem != final_problem =>
                {
                    self.report_wait(problem, &detail);
                    std::thread::sleep(wait.min(WAIT_MAX));
                }
                result => return result,
            }
        }
        self.ask_in_turn(ask)
    }

    /// Says why the command waits. An import may wait often for the same reason, which is reported once.
    fn report_wait(&self, problem: String, detail: &str) {
        let mut reported = self.nodes.reported_problem.lock();
        if reported.as_ref() != Some(&problem) {
            note(&format!("waiting, for up to {ROUNDS_MAX} attempts: {}", sanitized(detail)));
            *reported = Some(problem);
        }
    }

    /// Replaces an answer that may be old by the answer of a current node, if there is one, and then stays at that node.
    /// Otherwise the `answer` stands, because its node may be the last survivor.
    pub(super) fn prefer_current<T>(
        &self,
        answer: T,
        headers_of: impl Fn(&T) -> &HeaderMap,
        ask: impl Fn(&str) -> Result<T, ClientError>,
    ) -> T {
        let nodes = &self.nodes;
        let may_be_old = |answer: &T| {
            let headers = headers_of(answer);
            headers.contains_key(STALE) || headers.contains_key(ALONE)
        };
        let has_just_searched =
            nodes.searched_at.lock().is_some_and(|at| at.elapsed() < SEARCH_INTERVAL);
        if !may_be_old(&answer) || has_just_searched {
            return answer;
        }
        let first = nodes.moves.load(Ordering::Relaxed);
        for moves in first + 1..first + nodes.urls.len() {
            if let Ok(other) = ask(nodes.after(moves))
                && !may_be_old(&other)
            {
                nodes.moves.fetch_max(moves, Ordering::Relaxed);
                return other;
            }
        }
        *nodes.searched_at.lock() = Some(Instant::now());
        answer
    }
}

/// Orders the errors of one round. A node that asks to wait matters most, and a node's own refusal says more than the
/// silence of another node, or than the error page of its proxy.
const fn significance(error: &ClientError) -> (bool, bool) {
    match error {
        ClientError::Refused { problem, retry_after, .. } => {
            (retry_after.is_some(), !problem.is_empty())
        }
        _ => (false, false),
    }
}

/// Growing waits between the attempts of a command that outlasts its nodes.
pub struct Backoff {
    next: Duration,
    longest: Duration,
}

impl Default for Backoff {
    fn default() -> Self {
        Self::between(BACKOFF_MIN, WAIT_MAX)
    }
}

impl Backoff {
    /// Waits that double from `first` up to `longest`.
    pub(crate) const fn between(first: Duration, longest: Duration) -> Self {
        Self { next: first, longest }
    }

    /// How long to wait before the next attempt.
    pub fn next_wait(&mut self) -> Duration {
        let wait = self.next;
        self.next = self.longest.min(wait * 2);
        wait
    }
}
