//! Divides the writes of a request between the nodes that answer for their posts, and puts the outcomes in order.
//!
//! Clearing or erasing a user raises a floor in every part. A node that knows higher versions raises its floor further,
//! and repair later copies that floor to the other nodes. There, the higher floor would remove likes that the user has given
//! since. So in a second round, before the client gets its response, all nodes raise their floors to the highest one.

use likewise_state::mistake;
use likewise_state::slot::Slots;
use likewise_state::state::State;

use crate::request::answer::Durable;
use crate::request::error::RequestError;
use crate::request::write::{Outcome, Refusal, Write, Writes, Written};

/// A request whose writes are divided.
#[derive(Debug)]
pub(crate) struct Division {
    /// The parts without an answer.
    pub(crate) open: usize,
    /// The outcomes of each write so far, one from each part that has it.
    outcomes: Vec<Vec<Outcome>>,
    /// The request, if it can need a second round.
    with_floors: Option<Writes>,
    /// In the second round, the outcomes of the first.
    first_round: Option<Vec<Outcome>>,
}

/// Some writes of a request.
#[derive(Debug)]
pub(crate) struct ShardWrites {
    pub(crate) writes: Writes,
    /// Their positions in the request.
    numbers: Vec<usize>,
    /// The slots of their posts, or those in which it raises the floor of a user.
    pub(crate) slots: Slots,
}

/// A request that the request thread has divided, because other nodes answer for some of the posts.
#[derive(Debug)]
pub(crate) struct Divided {
    pub(crate) division: Division,
    /// The writes that the thread has merged.
    pub(crate) merged: ShardWrites,
    /// The writes for other nodes, which the replica forwards.
    pub(crate) rest: ShardWrites,
}

impl Writes {
    /// The slots of their posts. The floor of a user concerns `all`.
    pub(crate) fn slots(&self, state: &State, all: &Slots) -> Slots {
        let mut slots = Slots::NONE;
        for write in self.iter() {
            match write.entry().post() {
                Some(post) => slots.insert(state.slot(post)),
                None => slots |= *all,
            }
        }
        slots
    }
}

impl Durable {
    /// Checks the reply of another node to so many writes. With another number of outcomes, each outcome is unknown.
    pub(crate) fn of_writes(mut self, writes: usize) -> Self {
        if self.outcomes.len() != writes {
            self.outcomes = vec![Err(Refusal::OutcomeUnknown); writes];
        }
        self
    }
}

impl ShardWrites {
    /// Divides this part by groups of slots, which together have all slots of the part. Each new part comes with the
    /// number of its group. A group gets another part when its last part has `bytes_max`.
    pub(crate) fn split(
        self,
        groups: &[Slots],
        bytes_max: usize,
        state: &State,
    ) -> Vec<(usize, Self)> {
        let mut parts: Vec<(usize, Self)> = Vec::new();
        // For each group, the index of the part that takes its next write.
        let mut filling: Vec<Option<usize>> = vec![None; groups.len()];
        for (write, &number) in self.writes.iter().zip(&self.numbers) {
            // A write to a post goes to one group. The floor of a user concerns all slots, so it goes to every group.
            let post = write.entry().post();
            let slots = post.map_or(self.slots, |post| Slots::one(state.slot(post)));
            mistake!("the floor of a user stays in one shard" => let slots = Slots::one(slots.iter().next().unwrap_or(0)));
            for (group, of_group) in groups.iter().enumerate() {
                if !of_group.intersects(&slots) {
                    continue;
                }
                let index = *filling[group].get_or_insert_with(|| {
                    parts.push((group, self.without_writes()));
                    parts.len() - 1
                });
                let (_, part) = &mut parts[index];
                part.writes.add(write);
                part.numbers.push(number);
                part.slots |= slots & *of_group;
                if part.writes.bytes() >= bytes_max {
                    filling[group] = None;
                }
            }
        }
        parts
    }

    fn without_writes(&self) -> Self {
        Self { writes: self.writes.without_writes(), numbers: Vec::new(), slots: Slots::NONE }
    }
}

/// What follows the answer to a part.
pub(crate) enum Joined {
    /// Other parts are still open.
    Waiting,
    /// These floors must be written in all shards before the client is answered.
    SecondRound(Box<ShardWrites>),
    /// The result for the client.
    Done(Result<Durable, RequestError>),
}

impl Division {
    /// The division of writes to these slots, and all of them as one part, which does not count as open yet.
    pub(crate) fn new(writes: Writes, slots: Slots) -> (Self, ShardWrites) {
        let outcomes = vec![Vec::new(); writes.len()];
        let with_floors = writes.concerns_floors().then(|| writes.clone());
        let part = ShardWrites { numbers: (0..writes.len()).collect(), writes, slots };
        (Self { open: 0, outcomes, with_floors, first_round: None }, part)
    }

    /// Takes the answer to a part that no longer counts as open.
    pub(crate) fn answered(
        &mut self,
        part: &ShardWrites,
        result: Result<Durable, RequestError>,
    ) -> Joined {
        let writes = part.numbers.len();
        let is_only_part =
            self.open == 0 && self.outcomes.iter().all(Vec::is_empty) && self.first_round.is_none();
        let outcomes = match result {
            Ok(durable) => durable.of_writes(writes).outcomes,
            // The client gets the error itself, which names the shard.
            Err(error) if is_only_part => return Joined::Done(Err(error)),
            // A shard that fails takes only the writes for its own posts with it.
            Err(error) => vec![Err(error.of_each_write()); writes],
        };
        mistake!("outcomes come back in another order" => let outcomes = outcomes.into_iter().rev().collect::<Vec<_>>());
        for (&number, outcome) in part.numbers.iter().zip(outcomes) {
            self.outcomes[number].push(outcome);
        }
        if self.open > 0 { Joined::Waiting } else { self.end_round() }
    }

    /// All parts of a round are answered.
    fn end_round(&mut self) -> Joined {
        let floors = self.highest_floors();
        let joined = self.outcomes.drain(..).map(|of_shards| of_shards.into_iter().reduce(join));
        let outcomes: Vec<_> =
            joined.map(|outcome| outcome.expect("each write is in a part")).collect();
        let done = |outcomes| Joined::Done(Ok(Durable { outcomes, rounds: 0 }));
        match self.first_round.take() {
            None if floors.is_empty() => done(outcomes),
            None => {
                let (second_round, all) = Self::new(floors, Slots::ALL);
                *self = Self { first_round: Some(outcomes), ..second_round };
                Joined::SecondRound(Box::new(all))
            }
            Some(mut first_round) => {
                // The first round has written, so no failure of the second round may say that nothing was done.
                if outcomes.iter().any(Result::is_err) {
                    first_round.fill(Err(Refusal::OutcomeUnknown));
                }
                done(first_round)
            }
        }
    }

    /// Writes that raise each floor that differs between shards to its highest value.
    fn highest_floors(&self) -> Writes {
        let mut floors = Writes::default();
        mistake!("the floors of a user differ between shards" => return floors);
        let Some(writes) = &self.with_floors else { return floors };
        for (write, outcomes) in writes.iter().zip(&self.outcomes) {
            let lengths = || outcomes.iter().flatten().map(|written| written.value.length());
            if let (Write::Floor(floor, ..), Some(highest)) = (write, lengths().max())
                && lengths().any(|length| length < highest)
            {
                floors.push_entry(floor, highest.into());
            }
        }
        floors
    }
}

/// The outcome of a write that concerns several shards.
fn join(one: Outcome, other: Outcome) -> Outcome {
    if one.is_ok() != other.is_ok() {
        // One shard has done the write, and repair brings it to the others. A refusal would say that nothing was done.
        return Err(Refusal::OutcomeUnknown);
    }
    let (one, other) = (one?, other?);
    Ok(Written {
        value: one.value.max(other.value),
        changed: one.changed || other.changed,
        is_new: one.is_new || other.is_new,
        likes: one.likes.saturating_add(other.likes),
        replaced: one.replaced.or(other.replaced),
        was_resent: one.was_resent || other.was_resent,
        is_blind: one.is_blind || other.is_blind,
    })
}

#[cfg(test)]
mod tests {
    use likewise_state::floor::{Floor, FloorChange};
    use likewise_state::id::UserId;
    use likewise_state::length::CausalLength;

    use super::*;

    fn floor_at(length: u64) -> Outcome {
        let value = CausalLength::new(length).unwrap().into();
        Ok(Written { value, changed: true, ..Written::default() })
    }

    fn erasure() -> (Division, ShardWrites) {
        let mut writes = Writes::default();
        writes.push_floor(Floor::User(UserId::new("ann").unwrap()), FloorChange::Clear, 1_000);
        Division::new(writes, Slots::ALL)
    }

    /// Two shards answer a round with these outcomes.
    fn round(division: &mut Division, part: &ShardWrites, outcomes: [Outcome; 2]) -> Joined {
        let [one, other] =
            outcomes.map(|outcome| Ok(Durable { outcomes: vec![outcome], rounds: 0 }));
        division.open = 1;
        assert!(matches!(division.answered(part, one), Joined::Waiting));
        division.open = 0;
        division.answered(part, other)
    }

    fn assert_unknown(joined: Joined) {
        let Joined::Done(Ok(durable)) = joined else { panic!("the request has no outcomes") };
        assert_eq!(durable.outcomes, [Err(Refusal::OutcomeUnknown)]);
    }

    #[test]
    fn a_write_that_one_shard_has_done_is_not_reported_as_refused() {
        let (mut division, all) = erasure();
        assert_unknown(round(&mut division, &all, [floor_at(1_004), Err(Refusal::Behind)]));
    }

    #[test]
    fn a_refusal_of_the_second_round_does_not_hide_that_the_first_has_written() {
        for refusal in [Refusal::MemoryFull, Refusal::ShardUnreachable] {
            let (mut division, all) = erasure();
            let first = round(&mut division, &all, [floor_at(1_004), floor_at(2_004)]);
            let Joined::SecondRound(floors) = first else { panic!("the floors differ") };
            assert_unknown(round(&mut division, &floors, [Err(refusal), Err(refusal)]));
        }
    }
}
