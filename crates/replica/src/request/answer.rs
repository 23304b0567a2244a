//! The answers that clients get from the replica.

use likewise_state::slot::Slots;

use crate::request::error::RequestError;
use crate::request::majority::Agreed;
use crate::request::write::Outcome;

/// The answer to a request. Each kind of request has its own.
#[derive(Debug, PartialEq, Eq)]
pub enum Answer {
    /// To `Input::Write` and `Input::Merged`.
    Write(Result<Durable, RequestError>),
    /// To `Input::Coordinate`.
    Quorum(Result<Agreed, RequestError>),
    /// To `Input::Ask`.
    Query(Result<Lookup, RequestError>),
}

/// What became of a read that was meant for another node.
#[derive(Debug, PartialEq, Eq)]
pub enum Lookup {
    /// The other node has answered.
    Answered(Box<Read>),
    /// The first slot of the question has moved to this node, so the caller must read it here.
    ReadHere,
}

/// What another node has read.
#[derive(Debug, PartialEq, Eq)]
pub struct Read {
    /// Those slots of the question that the node answers for, which include the first. Ask again for the others.
    pub slots: Slots,
    /// The encoded answer.
    pub answer: Vec<u8>,
}

/// Writes that are as durable as their consistency promises.
#[derive(Debug, PartialEq, Eq)]
pub struct Durable {
    /// The outcome of each write, in order.
    pub outcomes: Vec<Outcome>,
    /// How often the voters were asked.
    pub rounds: u32,
}

impl Answer {
    /// The answer to writes that no voter was asked for.
    pub(crate) const fn written(outcomes: Vec<Outcome>) -> Self {
        Self::Write(Ok(Durable { outcomes, rounds: 0 }))
    }
}
