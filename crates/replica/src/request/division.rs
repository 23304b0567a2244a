//! Divides the writes of a request between the nodes that answer for their posts, and puts the outcomes in order.
//!
//! Clearing or erasing a user raises a floor in every part. A node that knows higher versions raises its floor further,
//! and repair later copies that floor to the others. It would then remove likes that the user has given since. So all
//! raise their floors to the highest one before the client gets its response, in a second round.

use likewise_state::mistake;
use likewise_state::slot::Slots;
use likewise_state::state::State;

use crate::request::answer::{Answer, Durable};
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
    pub(crate) first_round: Option<Vec<Outcome>>,
}

/// Some writes of a request.
#[derive(Debug)]
pub(crate) struct Part {
    pub(crate) writes: Writes,
    /// Their positions in the request.
    numbers: Vec<usize>,
    /// The slots of their posts, or those in which it raises the floor of a user.
    pub(crate) slots: Slots,
}

/// A request of which the thread of the client has merged a part.
#[derive(Debug)]
pub(crate) struct Divided {
    pub(crate) division: Division,
    pub(crate) merged: Option<Part>,
    pub(crate) rest: Part,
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

impl Part {
    /// Divides it by groups of slots, which together have all of its own. Each part comes with the number of its group, and
    /// ends when it has `bytes_max`.
    pub(crate) fn split(
        &self,
        groups: &[Slots],
        bytes_max: usize,
        state: &State,
    ) -> Vec<(usize, Self)> {
        let (mut parts, mut filling) = (Vec::new(), vec![None; groups.len()]);
        for (write, &number) in self.writes.iter().zip(&self.numbers) {
            let post = write.entry().post();
            let slots = post.map_or(self.slots, |post| Slots::one(state.slot(post)));
            mistake!("the floor of a user stays in one shard" => let slots = Slots::one(slots.iter().next().unwrap_or(0)));
            for (group, all) in groups.iter().enumerate().filter(|it| it.1.intersects(&slots)) {
                let at = *filling[group].get_or_insert_with(|| {
                    parts.push((group, self.without_writes()));
                    parts.len() - 1
                });
                let part: &mut Self = &mut parts[at].1;
                part.writes.add(write);
                part.numbers.push(number);
                part.slots |= slots & *all;
                filling[group].take_if(|_| part.writes.bytes() >= bytes_max);
            }
        }
        parts
    }

    fn without_writes(&self) -> Self {
        let mut writes = Writes::default().made_at(self.writes.now);
        writes.trace = self.writes.trace;
        Self { writes, numbers: Vec::new(), slots: Slots::NONE }
    }
}

/// What follows when all parts are answered.
pub(crate) enum Joined {
    Answer(Answer),
    /// The client gets the outcomes when these floors are written.
    SecondRound(Writes, Vec<Outcome>),
}

impl Division {
    /// The division of writes to these slots, and all of them as one part, which does not count as open yet.
    pub(crate) fn new(writes: Writes, slots: Slots) -> (Self, Part) {
        let outcomes = vec![Vec::new(); writes.len()];
        let with_floors = writes.concerns_floors().then(|| writes.clone());
        let part = Part { numbers: (0..writes.len()).collect(), writes, slots };
        (Self { open: 0, outcomes, with_floors, first_round: None }, part)
    }

    /// Takes the answer to a part. `None` while other parts are open. A shard that fails takes only the writes for its
    /// posts with it, unless the request has no others.
    pub(crate) fn answered(
        &mut self,
        Part { numbers, .. }: Part,
        result: Result<Durable, RequestError>,
    ) -> Option<Joined> {
        self.open -= 1;
        let outcomes = match result {
            Ok(Durable { outcomes, .. }) if outcomes.len() == numbers.len() => outcomes,
            Ok(_) => vec![Err(Refusal::OutcomeUnknown); numbers.len()],
            Err(error) if self.open == 0 && self.outcomes.iter().all(Vec::is_empty) => {
                return Some(Joined::Answer(Answer::Write(Err(error))));
            }
            Err(error) => vec![Err(error.of_each_write()); numbers.len()],
        };
        mistake!("outcomes come back in another order" => let outcomes = outcomes.into_iter().rev().collect());
        for (number, outcome) in numbers.into_iter().zip(outcomes) {
            self.outcomes[number].push(outcome);
        }
        (self.open == 0).then(|| self.join())
    }

    fn join(&mut self) -> Joined {
        let floors = self.highest_floors();
        let joined = self.outcomes.drain(..).map(|of_shards| of_shards.into_iter().reduce(join));
        let outcomes: Vec<_> = joined.map(|it| it.expect("each write is in a part")).collect();
        match self.first_round.take() {
            None if floors.is_empty() => Joined::Answer(Answer::written(outcomes)),
            None => Joined::SecondRound(floors, outcomes),
            Some(mut first_round) => {
                if let Some(refused) = outcomes.into_iter().find(Result::is_err) {
                    first_round.fill(refused);
                }
                Joined::Answer(Answer::written(first_round))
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
        likes: one.likes.saturating_add(other.likes),
    })
}
