//! Clients: they like and unlike posts, retry requests without an answer, and choose another machine each time.
//!
//! Most send the version that they saw last, so that a retry changes nothing twice. The others don't, like the
//! simplest clients: a retry can surprise them, but they must not lose a like.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_replica::request::write::Writes;
use likewise_state::length::{Action, CausalLength};

use crate::model::{Key, Model};
use crate::options::Options;
use crate::rng::Rng;

/// How long a client waits for an answer before it tries again.
pub(crate) const CLIENT_TIMEOUT: Duration = Duration::from_secs(2);

/// How often a client sends a request before it gives up.
pub(crate) const ATTEMPTS_MAX: u32 = 12;

/// The longest delay of a duplicate request.
pub(crate) const COPY_LATE_MAX: Duration = Duration::from_secs(30);

/// The client and the operation that a request belongs to.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RequestRef {
    pub(crate) client: usize,
    pub(crate) operation: usize,
}

/// One write of an operation.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ClientWrite {
    pub(crate) key: Key,
    action: Action,
    seen: Option<CausalLength>,
}

impl ClientWrite {
    /// The length that must result, if the client sent a version.
    pub(crate) fn target(&self) -> Option<u64> {
        Some(self.seen?.target(self.action)?.value())
    }
}

/// A request with its retries.
#[derive(Debug)]
pub(crate) struct Operation {
    pub(crate) writes: Vec<ClientWrite>,
    pub(crate) attempts: u32,
    pub(crate) is_done: bool,
}

impl Operation {
    pub(crate) fn to_writes(&self, model: &Model) -> Writes {
        let mut writes = Writes::default();
        for write in &self.writes {
            writes.push(model.like(write.key), write.action, write.seen, None);
        }
        writes
    }
}

/// A client.
pub(crate) struct Client {
    rng: Rng,
    /// Whether it sends the version that it has seen.
    sends_seen: bool,
    users: Vec<usize>,
    posts: usize,
    writes_max: usize,
    seen: BTreeMap<Key, CausalLength>,
    /// The number of requests to come.
    pub(crate) left: usize,
    pub(crate) operations: Vec<Operation>,
}

impl Client {
    /// All clients of a run.
    pub(crate) fn all(options: &Options) -> Vec<Self> {
        let mut rng = Rng::new(options.seed, "clients");
        let is_shared = rng.chance(0.3);
        let clients = options.clients;
        let sends_seen: Vec<bool> = (0..clients).map(|_| rng.chance(0.8)).collect();
        let new = |number: usize| {
            // In some runs two clients write for the same user, like two devices. Either both send versions or none
            // does.
            let other = number ^ 1;
            let shares = is_shared && sends_seen.get(other) == Some(&sends_seen[number]);
            let is_mine = |user: &usize| {
                let owner = user % clients;
                owner == number || shares && owner == other
            };
            let users: Vec<usize> = (0..options.users.max(clients)).filter(is_mine).collect();
            Self {
                rng: Rng::new(options.seed, &format!("client {number}")),
                sends_seen: sends_seen[number],
                users,
                posts: options.posts,
                writes_max: options.writes,
                seen: BTreeMap::new(),
                left: options.requests,
                operations: Vec::new(),
            }
        };
        (0..clients).map(new).collect()
    }

    /// Makes a new request.
    pub(crate) fn new_operation(&mut self, model: &mut Model) -> usize {
        let count = 1 + self.rng.below(self.writes_max);
        let mut writes: BTreeMap<Key, ClientWrite> = BTreeMap::new();
        for _ in 0..count {
            let key = (self.rng.below(self.posts), *self.rng.choose(&self.users));
            let action = if self.rng.chance(0.7) { Action::Like } else { Action::Unlike };
            let known = self.seen.get(&key).copied().unwrap_or(CausalLength::UNTOUCHED);
            let write = ClientWrite { key, action, seen: self.sends_seen.then_some(known) };
            writes.insert(key, write);
        }
        let writes: Vec<ClientWrite> = writes.into_values().collect();
        for write in &writes {
            if let Some(target) = write.target() {
                model.request(write.key, target);
            }
        }
        self.operations.push(Operation { writes, attempts: 0, is_done: false });
        self.operations.len() - 1
    }

    /// The same for one that the client neither waits for nor retries.
    pub(crate) fn unawaited_operation(&mut self, model: &mut Model) -> usize {
        let operation = self.new_operation(model);
        self.operations[operation].is_done = true;
        operation
    }

    /// An answer contains the length of a like.
    pub(crate) fn observe(&mut self, key: Key, length: CausalLength) {
        let known = self.seen.entry(key).or_default();
        *known = length.max(*known);
    }

    /// The delays of the copies of a request.
    pub(crate) fn copies(&mut self, duplicates: f64) -> Vec<Duration> {
        let mut copies = vec![Duration::ZERO];
        while copies.len() < 4 && self.rng.chance(duplicates) {
            let late = if self.rng.chance(0.2) { COPY_LATE_MAX } else { CLIENT_TIMEOUT };
            copies.push(self.rng.duration(Duration::from_millis(1)..late));
        }
        copies
    }

    pub(crate) fn rest(&mut self, usual: Duration) -> Duration {
        self.rng.jitter(usual, 0.02)
    }

    /// The machine to send a request to.
    pub(crate) fn choose_machine(&mut self, machines: usize) -> usize {
        self.rng.below(machines)
    }

    /// Whether the answer is lost.
    pub(crate) fn answer_is_lost(&mut self, loss: f64) -> bool {
        self.rng.chance(loss)
    }
}
