//! A history prepared for the search: users and operations are numbered, so that comparing them is cheap.

use std::collections::BTreeSet;

use crate::call::{Call, Reply};
use crate::history::Operation;

/// The operations that matter: first the completed ones by completion time, then the pending writes by call time.
/// So a step never waits for one with a larger number.
#[derive(Debug)]
pub(crate) struct Steps {
    pub(crate) steps: Vec<Step>,
    /// How many have completed.
    pub(crate) completed: usize,
    pub(crate) users: usize,
    /// Whether there is a reply that no post could give in any state.
    pub(crate) has_impossible_reply: bool,
}

/// An operation.
#[derive(Debug)]
pub(crate) struct Step {
    pub(crate) request: Request,
    pub(crate) begin: u64,
    /// The time of the reply; `u64::MAX` for a pending write.
    pub(crate) end: u64,
    pub(crate) completed: bool,
}

/// A call with its reply.
#[derive(Debug)]
pub(crate) enum Request {
    Raise { user: usize, to: u64 },
    Set { user: usize, liked: bool, reply: Option<u64> },
    Version { user: usize, reply: u64 },
    Count { reply: u64 },
    List { reply: Vec<bool> },
}

impl Steps {
    pub(crate) fn new(operations: &[Operation]) -> Self {
        let users: BTreeSet<usize> = operations.iter().filter_map(|op| op.call.user()).collect();
        let users: Vec<usize> = users.into_iter().collect();
        let relevant = operations.iter().filter(|op| op.end.is_some() || op.call.writes());
        let has_impossible_reply = relevant.clone().any(|op| is_reply_impossible(op, &users));
        let mut steps: Vec<Step> = relevant.map(|op| Step::new(op, &users)).collect();
        // The sort is stable: operations with equal times keep their order.
        steps.sort_by_key(|step| (!step.completed, step.end, step.begin));
        let completed = steps.iter().filter(|step| step.completed).count();
        Self { steps, completed, users: users.len(), has_impossible_reply }
    }
}

/// A list can't name a user without a write, and a set can't reply with a length of the wrong parity.
fn is_reply_impossible(operation: &Operation, users: &[usize]) -> bool {
    match (&operation.call, &operation.end) {
        (Call::Set { liked, .. }, Some((_, Reply::Version(length)))) => (length % 2 == 1) != *liked,
        (_, Some((_, Reply::List(liked)))) => {
            liked.iter().any(|user| users.binary_search(user).is_err())
        }
        _ => false,
    }
}

impl Step {
    fn new(operation: &Operation, users: &[usize]) -> Self {
        let number = |user: usize| users.partition_point(|&other| other < user);
        let reply = operation.end.as_ref().map(|(_, reply)| reply);
        let length = match reply {
            Some(&Reply::Version(length)) => Some(length),
            _ => None,
        };
        let request = match operation.call {
            Call::Raise { user, to } => Request::Raise { user: number(user), to },
            Call::Set { user, liked } => Request::Set { user: number(user), liked, reply: length },
            Call::Version { user } => {
                Request::Version { user: number(user), reply: length.unwrap_or_default() }
            }
            Call::Count => match reply {
                Some(&Reply::Count(count)) => Request::Count { reply: count },
                _ => Request::Count { reply: 0 },
            },
            Call::List => match reply {
                Some(Reply::List(liked)) => {
                    Request::List { reply: users.iter().map(|user| liked.contains(user)).collect() }
                }
                _ => Request::List { reply: Vec::new() },
            },
        };
        let end = operation.end.as_ref().map_or(u64::MAX, |&(at, _)| at);
        Self { request, begin: operation.begin, end, completed: reply.is_some() }
    }

    /// The length that the like of a user must have right after this step, if the reply says it.
    pub(crate) fn replied_length(&self) -> Option<(usize, u64)> {
        match self.request {
            Request::Set { user, reply: Some(length), .. }
            | Request::Version { user, reply: length } => Some((user, length)),
            _ => None,
        }
    }

    /// Whether both steps, each of which would change the post now, make the same change: they raise a like to the
    /// same length, or set the same like. Both sets then want the state that the like doesn't have.
    pub(crate) fn is_duplicate_of(&self, other: &Self) -> bool {
        match (&self.request, &other.request) {
            (Request::Raise { user, to }, Request::Raise { user: other, to: other_to }) => {
                user == other && to == other_to
            }
            (Request::Set { user, .. }, Request::Set { user: other, .. }) => user == other,
            _ => false,
        }
    }
}
