//! Divides the writes of a request between the shards that hold their posts, and puts the outcomes in order.
//!
//! Clearing or erasing a user raises a floor in every shard. A shard that knows higher versions raises its floor further,
//! and repair later copies that floor to the others. It would then remove likes that the user has given since. So all
//! shards raise their floors to the highest one before the client gets its response: see [`Joined::floors`].

use std::collections::BTreeMap;

use likewise_state::floor::Floor;
use likewise_state::id::UserId;
use likewise_state::mistake;
use likewise_state::state::State;

use super::{Outcome, Refusal, Write, Writes, Written};
use crate::limits::FORWARDED_WRITES_BYTES;
use crate::output::Answer;
use crate::shards::{Shard, Shards};

/// How the writes of a request were divided.
#[derive(Debug)]
pub struct Division {
    /// Which writes of the request each part has.
    parts: Vec<Vec<usize>>,
    /// The users whose floors the request changes, by the number of the write.
    users: BTreeMap<usize, String>,
    len: usize,
}

/// The outcomes of a divided request.
#[derive(Debug, PartialEq, Eq)]
pub struct Joined {
    /// The outcome of each write, in order.
    pub outcomes: Vec<Outcome>,
    /// Floors of users that differ between shards. These writes raise them to the highest one, and must be done before
    /// the client is answered.
    pub floors: Writes,
}

impl Division {
    /// Divides writes. Returns the parts with their shards, each at most some [`FORWARDED_WRITES_BYTES`]. `state` only
    /// tells the slots of posts.
    #[must_use]
    pub fn new(writes: Writes, state: &State, shards: &Shards) -> (Vec<(Shard, Writes)>, Self) {
        let len = writes.len();
        let mut division = Self { parts: Vec::new(), users: BTreeMap::new(), len };
        let mut parts: Vec<(Shard, Writes)> = Vec::new();
        let mut current: BTreeMap<Shard, usize> = BTreeMap::new();
        let mut push = |shard, number, write| {
            let part = current.get(&shard).copied();
            let part = part.filter(|&part| parts[part].1.bytes() < FORWARDED_WRITES_BYTES);
            let part = part.unwrap_or_else(|| {
                parts.push((
                    shard,
                    Writes { now: writes.now, trace: writes.trace, ..Writes::default() },
                ));
                division.parts.push(Vec::new());
                current.insert(shard, parts.len() - 1);
                parts.len() - 1
            });
            parts[part].1.add(write);
            division.parts[part].push(number);
        };
        for (number, write) in writes.iter().enumerate() {
            if let Write::Floor(Floor::User(user), ..) = write {
                division.users.insert(number, user.as_str().to_owned());
            }
            if let Some(post) = write.entry().post() {
                push(shards.holder(state.slot(post)), number, write);
            } else {
                mistake!("the floor of a user stays in one shard" =>
                    shards.all().take(1).for_each(|shard| push(shard, number, write)); continue);
                shards.all().for_each(|shard| push(shard, number, write));
            }
        }
        (parts, division)
    }

    /// Joins the outcomes of the parts, in their order. A part that failed as a whole has one refusal, and one with too few
    /// outcomes has an unknown one.
    ///
    /// # Panics
    /// If there are not as many outcomes as writes.
    #[must_use]
    pub fn join(self, parts: Vec<Result<Vec<Outcome>, Refusal>>) -> Joined {
        assert!(parts.len() == self.parts.len(), "{} of {} parts", parts.len(), self.parts.len());
        let mut outcomes: Vec<Vec<Outcome>> = vec![Vec::with_capacity(1); self.len];
        for (numbers, part) in self.parts.iter().zip(parts) {
            let part = match part {
                Ok(part) if part.len() == numbers.len() => part,
                Ok(_) => vec![Err(Refusal::OutcomeUnknown); numbers.len()],
                Err(refusal) => vec![Err(refusal); numbers.len()],
            };
            mistake!("outcomes come back in another order" => let part = part.into_iter().rev().collect());
            numbers.iter().zip(part).for_each(|(&number, outcome)| outcomes[number].push(outcome));
        }
        let mut floors = Writes::default();
        for (number, user) in &self.users {
            mistake!("the floors of a user differ between shards" => continue);
            let mut lengths = outcomes[*number].iter().flatten().map(|it| it.value.length());
            let (first, highest) = (lengths.next(), outcomes[*number].iter().flatten());
            let highest = highest.map(|written| written.value.length()).max();
            if let Some(highest) = highest.filter(|_| lengths.any(|length| Some(length) != first)) {
                let user = UserId::new(user).expect("it was one");
                floors.push_entry(Floor::User(user), highest.into());
            }
        }
        let outcomes = outcomes.into_iter().map(|of_shards| {
            let joined = of_shards.into_iter().reduce(join);
            joined.expect("each write is in a part")
        });
        Joined { outcomes: outcomes.collect(), floors }
    }
}

/// The outcomes of a part, from the answer to it.
///
/// # Errors
/// Why none of its writes has an outcome of its own.
pub fn outcomes(answer: Answer) -> Result<Vec<Outcome>, Refusal> {
    match answer {
        Answer::Done(outcomes) => Ok(outcomes),
        Answer::Unreachable => Err(Refusal::ShardUnreachable),
        Answer::Overloaded => Err(Refusal::ShardOverloaded),
        Answer::Unavailable => Err(Refusal::ShardReadOnly),
        _ => Err(Refusal::OutcomeUnknown),
    }
}

/// The outcome of a write that concerns several shards.
fn join(one: Outcome, other: Outcome) -> Outcome {
    if let (Ok(_), Err(refusal)) | (Err(refusal), Ok(_)) = (one, other)
        && refusal.is_temporary()
    {
        // One shard has done it, and repair brings it to the others.
        return Err(Refusal::OutcomeUnknown);
    }
    let (one, other) = (one?, other?);
    Ok(Written {
        value: one.value.max(other.value),
        changed: one.changed || other.changed,
        is_new: one.is_new || other.is_new,
        likes: one.likes + other.likes,
    })
}
