//! Clients of the voters, their posts, and the history of each post, which must be linearizable.
//!
//! A few clients at a time use one post for a session, and then the next one. Many short histories find more
//! violations than a long one, and are faster to check.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use likewise_history::{Call, History, Reply, Verdict};
use likewise_replica::request::majority::{Level, Operation};
use likewise_state::id::{Kind, Like, PostId};
use likewise_state::length::{Action, CausalLength};

use crate::model::{KIND, Model, Violation};
use crate::options::{Options, QuorumOptions};
use crate::rng::Rng;

/// The most states that a linearizability check visits.
const STATES_MAX: u64 = 200_000;

/// How often a client sends a write with a target, which is safe to retry.
const ATTEMPTS_MAX: u32 = 3;

/// The usual time between two requests of clients whose session is over.
const IDLE_PAUSE: Duration = Duration::from_millis(100);

/// The timeout of writes to an isolated node.
const PATIENT_TIMEOUT: Duration = Duration::from_secs(30);

/// The fraction of likes and unlikes that claim a version which may not exist yet.
const FUTURE_VERSIONS: f64 = 0.1;

/// The fraction of requests that clear the post, in runs where clients do that.
const CLEARS: f64 = 0.1;

/// The time of the first clear, in microseconds since 1970.
const FIRST_CLEAR: u64 = 1_772_352_900_000_000;

/// The time between two clears. A node answers that it is behind if a client has seen a version so far ahead.
const CLEAR_INTERVAL: u64 = 10_000;

/// A request of a client, with its retries.
pub(crate) struct QuorumCall {
    pub(crate) session: usize,
    pub(crate) caller: usize,
    pub(crate) call: Call,
    /// The action of a write, and the version that the client sends.
    pub(crate) write: Option<(Action, Option<CausalLength>)>,
    /// Whether it is a local write.
    pub(crate) is_local: bool,
    /// Whether it clears the post. The call is then the raise of one like, and stands for those of all users.
    pub(crate) is_clear: bool,
    pub(crate) timeout: Duration,
    pub(crate) attempts: u32,
    begun: Duration,
    ended: Option<(Duration, Reply)>,
    /// The number of likes in the reply.
    likes: Option<u64>,
    /// Whether all attempts are known to have failed without effect.
    is_void: bool,
    /// Whether the client still waits.
    pub(crate) is_open: bool,
}

/// What a client learns about a request.
#[derive(Clone, Debug)]
pub(crate) enum Outcome {
    /// The reply, and the number of likes if it contained that.
    Reply(Reply, Option<u64>),
    /// The request failed, and has no effect later.
    Failed,
    /// The outcome is unknown.
    Unknown,
}

/// A period in which some clients use one post.
pub(crate) struct Session {
    /// The number of the post.
    pub(crate) post: usize,
    pub(crate) level: Level,
    /// The usual time between two requests of a client.
    pub(crate) rest: Duration,
    left: usize,
    /// The number of clients that are not done.
    busy: usize,
}

/// A client.
struct Caller {
    rng: Rng,
    /// The versions that it has seen, of the present post.
    seen: BTreeMap<usize, CausalLength>,
}

/// All clients of the voters, with their requests.
pub(crate) struct QuorumClients {
    options: QuorumOptions,
    pub(crate) sessions: Vec<Session>,
    pub(crate) calls: Vec<QuorumCall>,
    callers: Vec<Caller>,
    /// How often a post was cleared.
    clears: u64,
    rng: Rng,
    first_post: usize,
    until: Duration,
    latency: Duration,
    loss: f64,
}

/// The result of checking histories.
#[derive(Clone, Copy, Default)]
pub(crate) struct Checked {
    pub(crate) histories: u64,
    pub(crate) undecided: u64,
}

impl QuorumClients {
    pub(crate) fn new(options: &Options, quorum: &QuorumOptions) -> Self {
        let caller = |number| Caller {
            rng: Rng::new(options.seed, &format!("caller {number}")),
            seen: BTreeMap::new(),
        };
        Self {
            sessions: Vec::new(),
            calls: Vec::new(),
            callers: (0..quorum.at_once * quorum.clients).map(caller).collect(),
            clears: 0,
            rng: Rng::new(options.seed, "polls"),
            first_post: options.posts,
            until: options.fault_phase,
            latency: options.latency,
            loss: options.loss,
            options: quorum.clone(),
        }
    }

    /// The number of groups, each of which uses one post at a time.
    pub(crate) fn groups(&self) -> usize {
        self.options.at_once
    }

    /// The callers of a group.
    pub(crate) fn group(&self, group: usize) -> std::ops::Range<usize> {
        group * self.options.clients..(group + 1) * self.options.clients
    }

    pub(crate) fn group_of(&self, caller: usize) -> usize {
        caller / self.options.clients
    }

    /// Begins the next session of a group. Returns its number and start, or `None` after the last one.
    pub(crate) fn open(&mut self, group: usize) -> Option<(usize, Duration)> {
        let number = self.sessions.len();
        if number >= self.options.posts {
            return None;
        }
        let is_quorum = self.rng.chance(self.options.quorum_level);
        let level = if is_quorum { Level::Quorum } else { Level::Linearizable };
        let rest = *self.rng.choose(&[self.latency / 4, self.latency, self.latency * 10]);
        let left = self.options.requests;
        self.sessions.push(Session { post: self.first_post + number, level, rest, left, busy: 0 });
        for caller in self.group(group) {
            self.callers[caller].seen.clear();
        }
        // Spreads the sessions over the fault phase.
        let share = self.until * number as u32 / self.options.posts as u32;
        Some((number, share))
    }

    /// A client begins a session.
    pub(crate) fn enter(&mut self, session: usize) {
        self.sessions[session].busy += 1;
    }

    /// A client ends its session. Returns whether it was the last one.
    pub(crate) fn leave(&mut self, session: usize) -> bool {
        self.sessions[session].busy -= 1;
        self.sessions[session].busy == 0
    }

    /// Whether all sessions are over.
    pub(crate) fn are_done(&self) -> bool {
        self.sessions.iter().all(|session| session.busy == 0)
    }

    /// Begins no further session, and limits the requests of the present ones.
    pub(crate) fn limit_calls(&mut self, requests: usize) {
        self.options.posts = self.sessions.len();
        self.sessions.iter_mut().for_each(|session| session.left = session.left.min(requests));
    }

    /// The time until the next request of a client.
    pub(crate) fn rest(&mut self, caller: usize, session: usize) -> Duration {
        let Session { rest, left, .. } = self.sessions[session];
        let rest = if left == 0 { rest.max(IDLE_PAUSE) } else { rest };
        self.callers[caller].rng.jitter(rest, 0.05)
    }

    /// The random stream of a client.
    pub(crate) fn rng(&mut self, caller: usize) -> &mut Rng {
        &mut self.callers[caller].rng
    }

    /// Makes the next request of a session; `None` after the last one.
    pub(crate) fn begin(&mut self, caller: usize, session: usize, now: Duration) -> Option<usize> {
        let running = &mut self.sessions[session];
        running.left = running.left.checked_sub(1)?;
        let level = running.level;
        let Caller { rng, seen } = &mut self.callers[caller];
        let user = rng.below(self.options.users);
        if self.options.clears && rng.chance(CLEARS) {
            let timeout = Duration::from_secs(2);
            let call = Call::Raise { user, to: 0 };
            let clear = QuorumCall::new(session, caller, call, None, timeout, now);
            return Some(self.add(QuorumCall { is_clear: true, ..clear }));
        }
        let is_local = rng.chance(self.options.local);
        let action = if rng.chance(0.6) { Action::Like } else { Action::Unlike };
        let (mut call, mut write) = (Call::Version { user }, None);
        match rng.below(if level == Level::Quorum { 10 } else { 14 }) {
            _ if is_local => write = Some((action, Some(sent_version(rng, seen, user)))),
            0..3 => write = Some((action, Some(sent_version(rng, seen, user)))),
            3..6 => write = Some((action, None)),
            6..10 => {}
            10..12 => call = Call::Count,
            _ => call = Call::List,
        }
        if let Some((action, seen)) = write {
            call = match seen.and_then(|seen| seen.target(action)) {
                Some(to) => Call::Raise { user, to: to.value() },
                None => Call::Set { user, liked: action == Action::Like },
            };
        }
        let second = Duration::from_secs(1);
        let timeout = *rng.choose(&[second / 10, second / 2, second * 2, second * 10]);
        Some(self.add(QuorumCall {
            is_local,
            ..QuorumCall::new(session, caller, call, write, timeout, now)
        }))
    }

    /// Makes the time of a clear that arrives at a node now, and notes the length to which the clear raises all likes.
    /// It is later than all earlier ones, so the length doesn't depend on what the node knows.
    pub(crate) fn clear_time(&mut self, call_id: usize) -> u64 {
        self.clears += 1;
        let time = FIRST_CLEAR + self.clears * CLEAR_INTERVAL;
        if let Call::Raise { to, .. } = &mut self.calls[call_id].call {
            // The next multiple of four.
            *to = time + 4;
        }
        time
    }

    /// Makes a read of a client whose requests are done, while a write of another one is pending and may still take
    /// effect.
    pub(crate) fn watch(&mut self, caller: usize, session: usize, now: Duration) -> Option<usize> {
        let is_write =
            |call: &&QuorumCall| call.is_open && call.session == session && call.write.is_some();
        self.calls.iter().rev().find(is_write)?;
        let Caller { rng, .. } = &mut self.callers[caller];
        let user = rng.below(self.options.users);
        let is_post = self.sessions[session].level == Level::Linearizable && rng.chance(0.7);
        let call = if is_post { Call::List } else { Call::Version { user } };
        let timeout = Duration::from_millis(500);
        Some(self.add(QuorumCall::new(session, caller, call, None, timeout, now)))
    }

    /// A post that is in use or will be next.
    pub(crate) fn present(&mut self) -> Option<usize> {
        let last = self.sessions.len().checked_sub(1)?;
        Some(last - self.rng.below(self.options.at_once.min(last + 1)))
    }

    /// Makes a write with a long timeout, given the present length of the like.
    pub(crate) fn patient(
        &mut self,
        session: usize,
        user: usize,
        length: CausalLength,
        now: Duration,
    ) -> usize {
        let action = if length.liked() { Action::Unlike } else { Action::Like };
        let to = length.target(action).unwrap_or(length).value();
        let (call, write) = (Call::Raise { user, to }, Some((action, Some(length))));
        self.add(QuorumCall::new(session, self.callers.len(), call, write, PATIENT_TIMEOUT, now))
    }

    /// Makes a read in the recovery phase.
    pub(crate) fn last_reader(
        &mut self,
        reader: usize,
        session: usize,
        call: Call,
        now: Duration,
    ) -> usize {
        let caller = self.callers.len() + reader;
        self.add(QuorumCall::new(session, caller, call, None, Duration::from_secs(2), now))
    }

    fn add(&mut self, call: QuorumCall) -> usize {
        self.calls.push(call);
        self.calls.len() - 1
    }

    /// The number of users who may like these posts.
    pub(crate) fn users(&self) -> usize {
        self.options.users
    }

    /// Whether it is a client with sessions, in contrast to those of single requests.
    pub(crate) fn is_caller(&self, caller: usize) -> bool {
        caller < self.callers.len()
    }

    /// Whether an answer is lost.
    pub(crate) fn answer_is_lost(&mut self, call_id: usize) -> bool {
        let (caller, loss) = (self.calls[call_id].caller, self.loss);
        self.callers.get_mut(caller).is_some_and(|client| client.rng.chance(loss))
    }

    /// The read that a node is asked for.
    pub(crate) fn operation(&self, call_id: usize, model: &Model) -> Operation {
        let QuorumCall { session, call, .. } = &self.calls[call_id];
        let Session { post, level, .. } = self.sessions[*session];
        let like = |user: usize| -> Like<'_> { model.like((post, user)) };
        let (id, kind): (PostId<'_>, Kind<'_>) = (like(0).post, like(0).kind);
        debug_assert_eq!(kind.as_str(), KIND);
        match *call {
            Call::Count => Operation::count(id, kind, None),
            Call::List => Operation::list(id, kind, None),
            Call::Version { user } => Operation::length(level, like(user)),
            Call::Raise { .. } | Call::Set { .. } => unreachable!("it is a read"),
        }
    }

    /// Processes what a client learns about its last attempt. Returns whether the request is over.
    pub(crate) fn handle_outcome(
        &mut self,
        call_id: usize,
        outcome: Outcome,
        now: Duration,
    ) -> bool {
        let call = &mut self.calls[call_id];
        match outcome {
            Outcome::Reply(reply, likes) => {
                let seen = self.callers.get_mut(call.caller).map(|caller| &mut caller.seen);
                let observed = match (&call.call, &reply) {
                    (&Call::Raise { user, to }, _) => Some((user, to)),
                    (
                        &(Call::Set { user, .. } | Call::Version { user }),
                        &Reply::Version(length),
                    ) => Some((user, length)),
                    _ => None,
                };
                if let Some((seen, (user, length))) = seen.zip(observed) {
                    let known = seen.entry(user).or_default();
                    *known =
                        CausalLength::new(length).expect("a reply has a valid length").max(*known);
                }
                call.ended = Some((now, reply));
                call.likes = likes;
                call.is_void = false;
                call.is_open = false;
            }
            Outcome::Failed | Outcome::Unknown => {
                call.is_void &= matches!(outcome, Outcome::Failed);
                call.is_open = matches!(call.call, Call::Raise { .. })
                    && !call.is_clear
                    && call.caller < self.callers.len()
                    && call.attempts < ATTEMPTS_MAX;
            }
        }
        !call.is_open
    }

    /// The history of a session.
    fn history(&self, session: usize) -> History {
        let mut history = History::default();
        for it in self
            .calls
            .iter()
            .filter(|call| call.session == session && (call.is_open || !call.is_void))
        {
            let at = |time: Duration| time.as_nanos() as u64;
            if let Call::Raise { to, .. } = it.call
                && it.is_clear
            {
                // The checker knows no writes to several likes, so other operations may come between these.
                for user in (0..self.options.users).filter(|_| to > 0) {
                    let number = history.begin(it.caller, Call::Raise { user, to }, at(it.begun));
                    if let Some((end, reply)) = &it.ended {
                        history.end(number, reply.clone(), at(*end));
                    }
                }
                continue;
            }
            let number = history.begin(it.caller, it.call, at(it.begun));
            let Some((end, reply)) = &it.ended else { continue };
            history.end(number, reply.clone(), at(*end));
            // The count in the reply belongs to the same instant.
            if let Some(likes) = it.likes.filter(|_| it.call != Call::Count) {
                let number = history.begin(it.caller, Call::Count, at(it.begun));
                history.end(number, Reply::Count(likes), at(*end));
            }
        }
        history
    }

    /// Checks that the history of a session is linearizable.
    pub(crate) fn check(&self, session: usize) -> Result<Checked, Violation> {
        let history = self.history(session);
        let histories = match self.sessions[session].level {
            Level::Linearizable => vec![history],
            Level::Quorum => (0..self.options.users).map(|user| history.of_user(user)).collect(),
        };
        let mut checked = Checked::default();
        for history in histories {
            checked.histories += 1;
            match history.check(STATES_MAX) {
                Verdict::Linearizable => {}
                Verdict::Undecided => checked.undecided += 1,
                Verdict::Violated(why) => return Err(why.to_string()),
            }
        }
        Ok(checked)
    }
}

impl QuorumCall {
    fn new(
        session: usize,
        caller: usize,
        call: Call,
        write: Option<(Action, Option<CausalLength>)>,
        timeout: Duration,
        begun: Duration,
    ) -> Self {
        Self {
            session,
            caller,
            call,
            write,
            is_local: false,
            is_clear: false,
            timeout,
            attempts: 0,
            begun,
            ended: None,
            likes: None,
            is_void: true,
            is_open: true,
        }
    }

    /// The user of the request; user 0 if it is about the whole post.
    pub(crate) const fn user(&self) -> usize {
        match self.call {
            Call::Raise { user, .. } | Call::Set { user, .. } | Call::Version { user } => user,
            Call::Count | Call::List => 0,
        }
    }

    /// Whether it is a read without a reply.
    pub(crate) const fn is_unread(&self) -> bool {
        self.ended.is_none() && self.write.is_none()
    }
}

/// The version that a client sends: what it has seen, and sometimes more.
fn sent_version(rng: &mut Rng, seen: &BTreeMap<usize, CausalLength>, user: usize) -> CausalLength {
    let known = seen.get(&user).copied().unwrap_or_default();
    let more = if rng.chance(FUTURE_VERSIONS) { 1 + rng.below(2) as u64 } else { 0 };
    CausalLength::new(known.value() + more).unwrap_or(known)
}

/// The numbers of these users.
pub(crate) fn numbers<'a>(
    names: impl Iterator<Item = &'a String>,
    model: &Model,
) -> Option<BTreeSet<usize>> {
    names.map(|name| model.user(name)).collect()
}
