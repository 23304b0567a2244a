//! Divides the writes of a request between the shards that hold their posts, and puts the outcomes in order.
//!
//! Clearing or erasing a user raises a floor in every shard. A shard that knows higher versions raises its floor further,
//! and repair later copies that floor to the others. It would then remove likes that the user has given since. So all
//! shards raise their floors to the highest one before the client gets its response, in a second round.

use std::collections::BTreeMap;

use likewise_state::mistake;
use likewise_state::state::State;

use super::{Outcome, Refusal, Write, Writes, Written};
use crate::error::RequestError;
use crate::forwarding::Question;
use crate::limits::FORWARDED_WRITES_BYTES;
use crate::output::{Answer, Durable};
use crate::shards::{OwnShard, Shard};

/// The number of the part for the shard of this node. The parts for other shards follow.
pub(crate) const OWN_PART: usize = 0;

/// A request whose writes are divided between shards.
#[derive(Debug)]
pub(crate) struct Division {
    /// The parts for other shards, until they are sent. Each has at most some [`FORWARDED_WRITES_BYTES`].
    pub(crate) unsent: Vec<(Shard, Question)>,
    /// Which writes of the request each part has, until the part is answered.
    open: BTreeMap<usize, Vec<usize>>,
    /// The outcomes of each write so far, one from each shard that the write concerns.
    outcomes: Vec<Vec<Outcome>>,
    /// The request, if it can need a second round.
    with_floors: Option<Writes>,
    /// In the second round, the outcomes of the first.
    pub(crate) first_round: Option<Vec<Outcome>>,
}

/// What follows when all parts are answered.
pub(crate) enum Joined {
    Answer(Answer),
    /// The client gets the outcomes when these floors are written.
    SecondRound(Writes, Vec<Outcome>),
}

impl Division {
    /// Returns the writes for the shard of this node, and the rest. `None` if there is no rest. `state` only tells the
    /// slots of posts.
    pub(crate) fn new(writes: &Writes, state: &State, own: &OwnShard) -> Option<(Writes, Self)> {
        let holders = |write: Write<'_>| {
            let Some(post) = write.entry().post() else {
                mistake!("the floor of a user stays in one shard" => return 0..1);
                return 0..own.list.names().len() as u16;
            };
            let Shard(holder) = own.list.holder(state.slot(post));
            holder..holder + 1
        };
        if writes.iter().all(|write| holders(write).eq([own.shard.0])) {
            return None;
        }
        let new_part =
            |shard| (shard, Writes { now: writes.now, trace: writes.trace, ..Writes::default() });
        let mut parts = vec![new_part(own.shard)];
        let mut filling = BTreeMap::from([(own.shard, OWN_PART)]);
        let mut open: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
        for (number, write) in writes.iter().enumerate() {
            for shard in holders(write).map(Shard) {
                let part = *filling.entry(shard).or_insert_with(|| {
                    parts.push(new_part(shard));
                    parts.len() - 1
                });
                parts[part].1.add(write);
                open.entry(part).or_default().push(number);
                if part != OWN_PART && parts[part].1.bytes() >= FORWARDED_WRITES_BYTES {
                    filling.remove(&shard);
                }
            }
        }
        let (_, here) = parts.remove(OWN_PART);
        let unsent = parts.iter().map(|(shard, part)| (*shard, Question::write(part))).collect();
        let outcomes = vec![Vec::new(); writes.len()];
        let with_floors = writes.concerns_floors.then(|| writes.clone());
        Some((here, Self { unsent, open, outcomes, with_floors, first_round: None }))
    }

    /// Takes the answer to a part. `None` while other parts are open. A shard that fails takes only the writes for its
    /// posts with it, unless the request has no others.
    pub(crate) fn answered(
        &mut self,
        part: usize,
        result: Result<Durable, RequestError>,
    ) -> Option<Joined> {
        let numbers = self.open.remove(&part).expect("each part is answered once");
        let outcomes = match result {
            Ok(Durable { outcomes, .. }) if outcomes.len() == numbers.len() => outcomes,
            Ok(_) => vec![Err(Refusal::OutcomeUnknown); numbers.len()],
            Err(error) if self.open.is_empty() && self.outcomes.iter().all(Vec::is_empty) => {
                return Some(Joined::Answer(Answer::Write(Err(error))));
            }
            Err(error) => vec![Err(error.of_each_write()); numbers.len()],
        };
        mistake!("outcomes come back in another order" => let outcomes = outcomes.into_iter().rev().collect());
        for (number, outcome) in numbers.into_iter().zip(outcomes) {
            self.outcomes[number].push(outcome);
        }
        self.open.is_empty().then(|| self.join())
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
