//! Clients that send requests with consistency `linearizable` or `quorum`, and record them with their times and
//! responses. The linearizability checker then checks these histories.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::Duration;

use likewise_harness::client::agent;
use likewise_harness::random::Random;
use likewise_harness::wait::{self, check, wait_until};
use likewise_history::samples::record::{Record, history};
use likewise_history::{Call, History, Reply, Verdict};
use serde_json::Value;

/// The number of concurrent clients. They use the same post, so that their requests overlap.
const CLIENTS: usize = 5;

/// The number of users whose likes they change.
const USERS: usize = 4;

/// Requests per post. Then the clients use another post, because the checker is fast only for short histories.
const REQUESTS_PER_POST: usize = 60;

/// A request with an unknown outcome counts as this many requests, because each makes the search longer.
const UNKNOWN_OUTCOME_WEIGHT: usize = 10;

/// The timeout of a request, as sent to the node.
const TIMEOUT: &str = "800ms";

/// The timeout of the client.
const CLIENT_TIMEOUT: Duration = Duration::from_secs(2);

/// The pause of a client after it could not connect.
const RETRY_DELAY: Duration = Duration::from_millis(5);

/// The maximum number of steps of the checker. A history that is still undecided fails the test.
const STEPS_MAX: u64 = 5_000_000;

#[derive(Default)]
struct Shared {
    targets: Vec<String>,
    level: &'static str,
    /// A counter that orders all events that clients observe.
    clock: AtomicU64,
    requests: AtomicUsize,
    replies: AtomicUsize,
    stopped: AtomicBool,
    posts: Mutex<BTreeMap<usize, Vec<Record>>>,
}

/// Running clients.
pub(crate) struct RecordedClients {
    shared: Arc<Shared>,
    clients: Vec<JoinHandle<()>>,
}

impl RecordedClients {
    /// Starts clients that send requests with this consistency level to the nodes at `targets`.
    pub(crate) fn start(targets: Vec<String>, level: &'static str) -> Self {
        let shared = Arc::new(Shared { targets, level, ..Shared::default() });
        let client = |number| {
            let shared = Arc::clone(&shared);
            std::thread::spawn(move || client(&shared, number))
        };
        let clients = (0..CLIENTS).map(client).collect();
        Self { shared, clients }
    }

    /// Waits for `count` more responses.
    pub(crate) fn wait_for_responses(&self, count: usize) {
        let before = self.shared.replies.load(Ordering::Relaxed);
        wait_until(&format!("{count} more responses"), wait::TIMEOUT, || {
            let dead = self.clients.iter().any(|client| client.is_finished());
            assert!(!dead, "a client has failed");
            let more = self.shared.replies.load(Ordering::Relaxed) - before;
            check(more >= count, || format!("{more} replies"))
        });
    }

    /// The number of responses so far.
    pub(crate) fn replies(&self) -> usize {
        self.shared.replies.load(Ordering::Relaxed)
    }

    /// Stops all clients, checks their histories, and returns the number of responses.
    pub(crate) fn check(mut self) -> usize {
        self.shared.stopped.store(true, Ordering::Relaxed);
        for client in self.clients.drain(..) {
            client.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        }
        let mut posts = self.shared.posts.lock().unwrap();
        let mut checked = 0;
        for (post, mut records) in std::mem::take(&mut *posts) {
            checked += records.iter().filter(|record| record.end.is_some()).count();
            records.extend(stored_unlikes(&records));
            records.sort_by_key(|record| record.begin);
            let history = history(&records);
            let parts: Vec<History> = match self.shared.level {
                "linearizable" => vec![history],
                _ => (0..USERS).map(|user| history.of_user(user)).collect(),
            };
            for part in parts {
                match part.check(STEPS_MAX) {
                    Verdict::Linearizable => {}
                    Verdict::Violated(violation) => panic!("post {post}: {violation}"),
                    Verdict::Undecided => panic!("post {post} was not decided"),
                }
            }
        }
        checked
    }
}

impl Drop for RecordedClients {
    fn drop(&mut self) {
        self.shared.stopped.store(true, Ordering::Relaxed);
    }
}

/// A plain unlike that finds no entry stores version 2, while the checker's unlike leaves version 0. So each unlike that
/// may have done so gets a raise beside it, whose outcome is unknown.
fn stored_unlikes(records: &[Record]) -> Vec<Record> {
    let raise = |record: &Record| match (record.call, &record.end) {
        (Call::Set { user, liked: false }, None | Some((_, Reply::Version(2)))) => Some(Record {
            client: CLIENTS + record.client,
            call: Call::Raise { user, to: 2 },
            begin: record.begin,
            end: None,
        }),
        _ => None,
    };
    records.iter().filter_map(raise).collect()
}

fn client(shared: &Shared, number: usize) {
    let agent = agent(CLIENT_TIMEOUT);
    let mut random = Random::new(1_000 + number as u64);
    while !shared.stopped.load(Ordering::Relaxed) {
        let post = shared.requests.fetch_add(1, Ordering::Relaxed) / REQUESTS_PER_POST;
        let call = choose(&mut random, shared.level);
        let target = &shared.targets[random.below(shared.targets.len())];
        let began = shared.clock.fetch_add(1, Ordering::SeqCst);
        let outcome = send(&agent, target, post, &call, shared.level);
        let ended = shared.clock.fetch_add(1, Ordering::SeqCst);
        let reply = match outcome {
            Outcome::Replied(reply) => Some((ended, reply)),
            Outcome::Unknown => {
                shared.requests.fetch_add(UNKNOWN_OUTCOME_WEIGHT - 1, Ordering::Relaxed);
                None
            }
            Outcome::NotSent => {
                std::thread::sleep(RETRY_DELAY);
                continue;
            }
        };
        shared.replies.fetch_add(usize::from(reply.is_some()), Ordering::Relaxed);
        let mut posts = shared.posts.lock().unwrap();
        posts.entry(post).or_default().push(Record {
            client: number,
            call,
            begin: began,
            end: reply,
        });
    }
}

fn choose(random: &mut Random, level: &str) -> Call {
    let user = random.below(USERS);
    match random.below(if level == "linearizable" { 10 } else { 7 }) {
        0..=2 => Call::Raise { user, to: 1 + random.below(3) as u64 },
        3 | 4 => Call::Set { user, liked: random.below(2) == 0 },
        5 | 6 => Call::Version { user },
        7 | 8 => Call::Count,
        _ => Call::List,
    }
}

/// The outcome of a request.
enum Outcome {
    Replied(Reply),
    /// Unknown: it may have taken effect, or may do so later.
    Unknown,
    /// The connection was refused, so it has no effect.
    NotSent,
}

fn send(agent: &ureq::Agent, target: &str, post: usize, call: &Call, level: &str) -> Outcome {
    let post = format!("{target}/v1/posts/witnessed-{level}-{post}");
    let level = format!("consistency={level}&timeout={TIMEOUT}");
    let like = |user: usize| format!("{post}/likes/{user}?{level}");
    let sent = match *call {
        Call::Raise { user, to } if to % 2 == 1 => {
            agent.put(format!("{}&seen={}", like(user), to - 1)).send_empty()
        }
        Call::Raise { user, to } => agent.delete(format!("{}&seen={}", like(user), to - 1)).call(),
        Call::Set { user, liked: true } => agent.put(like(user)).send_empty(),
        Call::Set { user, liked: false } => agent.delete(like(user)).call(),
        Call::Version { user } => agent.get(like(user)).call(),
        Call::Count => agent.get(format!("{post}?{level}")).call(),
        Call::List => agent.get(format!("{post}/likes?{level}")).call(),
    };
    let mut response = match sent {
        Ok(response) => response,
        Err(ureq::Error::Io(error)) if error.kind() == ErrorKind::ConnectionRefused => {
            return Outcome::NotSent;
        }
        Err(_) => return Outcome::Unknown,
    };
    let Ok(body) = response.body_mut().read_to_string() else { return Outcome::Unknown };
    let answer: Value = serde_json::from_str(&body).unwrap();
    match response.status().as_u16() {
        200 => Outcome::Replied(reply(call, &answer)),
        503 => Outcome::Unknown,
        status => panic!("{call:?} at {target}: {status}: {body}"),
    }
}

fn reply(call: &Call, answer: &Value) -> Reply {
    let number = |name: &str| answer[name].as_u64().unwrap_or_else(|| panic!("{answer}"));
    match *call {
        Call::Raise { to, .. } => {
            assert_eq!(
                number("version"),
                to,
                "the response to a retried write must not change: {answer}"
            );
            Reply::Done
        }
        Call::Set { .. } | Call::Version { .. } => Reply::Version(number("version")),
        Call::Count => Reply::Count(number("likes")),
        Call::List => {
            let users = answer["users"].as_array().unwrap().iter();
            let users: BTreeSet<usize> =
                users.map(|user| user.as_str().unwrap().parse().unwrap()).collect();
            Reply::List(users)
        }
    }
}
