//! The coordinator of writes. A write reaches a majority as a [write set](crate::replication), like any plain click. The
//! coordinator only decides beforehand what to write, so that the write never has to be redone.
//!
//! | request | what is read from a majority first | what is written |
//! |---|---|---|
//! | a like or an unlike with `seen` | nothing, unless this node would refuse it | the target |
//! | a like or an unlike without `seen` | the present length | the target |
//! | the unlike of a group such as `vote:` | the user's choice | the unlike of that choice |
//! | a clear, a deletion or a reopening | the post, so that the floor covers all its likes | the floor |
//!
//! A *target* is the causal length that a write raises its like to. Once the target is written, the request keeps it. Reading
//! again and choosing another target could toggle the like twice.

use likewise_state::delta::Delta;
use likewise_state::exclusive;
use likewise_state::id::{Kind, Like, PostId};
use likewise_state::length::{Action, CausalLength};
use likewise_state::mistake;
use likewise_state::state::State;
use likewise_state::value::Value;

use crate::quorum::Quorum;
use crate::quorum::operations::Step;
use crate::replication::Replication;
use crate::request::answer::Durable;
use crate::request::error::RequestError;
use crate::request::id::{Origin, RequestId};
use crate::request::majority::{Agreed, Operation};
use crate::request::memory::Memory;
use crate::request::write::{
    Change, Refusal, Write, Writes, Written, is_past_deletion, target, unlike_of_choice,
};

/// A target that waits for its confirmation.
#[derive(Clone, Copy)]
pub(super) struct Target {
    length: CausalLength,
    /// The length in the answer to the client.
    answer: CausalLength,
    /// Whether a floor that turns up now changes the answer.
    minds_floors: bool,
}

impl Quorum {
    /// Writes the target of a request if it is known, and otherwise begins the read that the request needs.
    pub(super) fn prepare(&mut self, request: RequestId, replication: &mut Replication) {
        let pending = &self.operations[&request];
        let read = match pending.writes.only() {
            Write::Like(Like { post, kind, user }, _) if kind.is_group() => {
                Operation::list(post, kind, Some(user))
            }
            Write::Like(like, Change::Action { action, seen, is_stored, .. }) => {
                mistake!("a write without a target starts with a guess" => if seen.is_none() {
                    let guess = replication.state.length(like).target(action).unwrap_or_default();
                    let mut entry = Delta::default();
                    (guess != CausalLength::UNTOUCHED).then(|| entry.push(like, Value::from(guess)));
                    replication.merge(&entry);
                });
                let state = &replication.state;
                // Without room for a new entry, a stored unlike must first learn whether there is a like to remove.
                let has_room = !is_stored || replication.runtime.memory == Memory::Available;
                match seen
                    .filter(|_| has_room)
                    .map(|_| decide(like, action, seen, CausalLength::UNTOUCHED, state))
                {
                    Some(Ok(length)) => return self.write_target(request, length, replication),
                    // This node's own length may be outdated, and the voters may know of a reopening or a clear.
                    None
                    | Some(Err(Refusal::PostDeleted | Refusal::UserErased | Refusal::Behind)) => {
                        Operation::length(pending.level, like)
                    }
                    Some(Err(why)) => return self.finish(request, Err(why.into()), replication),
                }
            }
            Write::Floor(floor, ..) => {
                Operation::list(floor.post().unwrap_or(PostId::ALL), Kind::LIKE, None)
            }
            Write::Like(..) | Write::Entry(..) => {
                panic!("voters take only likes, unlikes and changes of floors")
            }
        };
        self.read(request, read, replication);
    }

    /// Goes on with a write whose read has ended. `is_everywhere` tells whether all voters of the majority have the agreed length.
    pub(super) fn write_after_read(
        &mut self,
        request: RequestId,
        agreed: &Agreed,
        is_everywhere: bool,
        replication: &mut Replication,
    ) {
        let pending = self.operations.get_mut(&request).expect("the request has just been read");
        let asked = pending.writes.clone();
        let Write::Like(like, Change::Action { action, seen, is_stored, .. }) = asked.only() else {
            return self.write(request, asked, None, replication);
        };
        // A majority may be in one zone. So even a write that changes nothing waits for the copies that its answer promises.
        let needs_zones = replication.peers.counts_voters();
        if let Some(choices) = &agreed.kinds {
            pending.group_length = Some(choices.length);
            pending.writes = asked.without_writes();
            // Voters know every choice that they have confirmed, so a greater `seen` is from a write that never took effect.
            if let Some((choice, seen)) = unlike_of_choice(like, choices, seen) {
                pending.writes.push(choice, Action::Unlike, Some(seen), None);
                return self.prepare(request, replication);
            }
            pending.writes.push(like, Action::Unlike, Some(CausalLength::UNTOUCHED), None);
            let nothing = pending.writes.clone();
            return match needs_zones {
                true => self.write(request, nothing, None, replication),
                false => self.finish(request, Ok(Written::default()), replication),
            };
        }
        let needs_zones = needs_zones && agreed.length != CausalLength::UNTOUCHED;
        let state = &replication.state;
        let seen =
            if is_stored { seen_for_storing(like, seen, agreed.length, replication) } else { seen };
        match decide(like, action, seen, agreed.length, state) {
            Ok(length) if length != agreed.length || !is_everywhere || needs_zones => {
                self.write_target(request, length, replication);
            }
            decided => {
                let written = decided.map(|length| written_at(like, length, &replication.state));
                self.finish(request, written.map_err(Into::into), replication);
            }
        }
    }

    /// Raises the like of a request to this length. The write set has the entries that decide the like afterwards: the target,
    /// a later version, the floors that make the target void, or the user's other choice.
    pub(super) fn write_target(
        &mut self,
        request: RequestId,
        length: CausalLength,
        replication: &mut Replication,
    ) {
        let (pending, state) = (&self.operations[&request], &replication.state);
        let Write::Like(like, Change::Action { seen, .. }) = pending.writes.only() else {
            unreachable!("only a like or an unlike has a target")
        };
        let (floors, held) = (state.floors_of(like), state.value(like));
        if let Some(deleted) = floors.deleted().filter(|_| length.liked() && !pending.is_reader) {
            return self.finish(request, Err(RequestError::Refused(deleted.into())), replication);
        }
        // This node has dropped the floors and choices in the voters' replies, without which the target may be wrong.
        if !replication.runtime.memory.has_reserve() {
            return self.finish(request, Err(Refusal::MemoryFull.into()), replication);
        } else if !replication.takes_entries() {
            return self.finish(request, Err(RequestError::ReadOnly(None)), replication);
        }
        let is_void = is_under(floors.length(), length);
        // Only a new like gets the present time. A like that the client or a reader has seen already has a time at other nodes.
        let now = pending.writes.now.filter(|_| seen != Some(length));
        let value = if is_void || held.length() == length { held } else { Value::new(length, now) };
        let answer = match seen {
            // This write has read from a majority that had no such floor, so it comes before the clear.
            None => length,
            // A switch with an outdated `seen` has lost, and may never have been the choice.
            Some(_) if !state.rival_entry(like).is_empty() => held.length().max(length),
            Some(_) => value.length(),
        };
        let mut writes = pending.writes.without_writes();
        writes.push_entry(like, value);
        // A reader writes the change of another node, for which a full node still has a reserve.
        if pending.is_reader {
            let mut entry = Delta::default();
            entry.push(like, value);
            replication.merge(&entry);
        }
        let target = Target { length, answer, minds_floors: seen.is_some() && !is_void };
        self.write(request, writes, Some(target), replication);
    }

    /// Hands a write to the replication, which tells [`Self::write_ended`] when a majority has confirmed it.
    fn write(
        &mut self,
        request: RequestId,
        writes: Writes,
        target: Option<Target>,
        replication: &mut Replication,
    ) {
        let pending = self.operations.get_mut(&request).expect("only an open request writes");
        pending.step = Some(Step::Write(target));
        pending.rounds += 1;
        replication
            .write_or_wait(Origin::Coordinator { request, is_reader: pending.is_reader }, writes);
    }

    /// A majority has confirmed the write set of a request, or the write has failed.
    pub(crate) fn write_ended(
        &mut self,
        request: RequestId,
        result: Result<Durable, RequestError>,
        replication: &mut Replication,
    ) {
        let Some(pending) = self.operations.get(&request) else { return };
        let mut result = result.and_then(|mut durable| Ok(durable.outcomes.remove(0)?));
        if let (Some(Step::Write(Some(target))), Ok(written)) = (pending.step, &mut result) {
            let like = pending.writes.only().entry().like().expect("a target is that of a like");
            let state = &replication.state;
            // A voter has reported a clear or a deletion that this node had missed. No reader would find the like, so the
            // client must get the present version, or a refusal.
            let is_void = written.value.length() > target.length
                && is_under(state.floors_of(like).length(), target.length);
            if is_void && target.minds_floors {
                return self.write_target(request, target.length, replication);
            }
            *written = written_at(like, target.answer, state);
        }
        self.finish(request, result, replication);
    }
}

/// The `seen` that gives a stored unlike its target, if a majority has the length `agreed`.
fn seen_for_storing(
    like: Like<'_>,
    seen: Option<CausalLength>,
    agreed: CausalLength,
    replication: &Replication,
) -> Option<CausalLength> {
    let floors = replication.state.floors_of(like);
    if agreed != floors.length() || floors.deleted().is_some() {
        return seen;
    }
    // The user has no entry. A plain unlike of such a like writes nothing.
    if replication.runtime.memory != Memory::Available {
        return None;
    }
    seen.or_else(|| agreed.next_round())
}

/// The target of a like or unlike. `agreed` is the length at a majority, or untouched if the voters were not asked.
fn decide(
    like: Like<'_>,
    action: Action,
    seen: Option<CausalLength>,
    agreed: CausalLength,
    state: &State,
) -> Result<CausalLength, Refusal> {
    let floors = state.floors_of(like);
    let mut held = agreed.max(if seen.is_some() { state.length(like) } else { floors.length() });
    // A plain vote gets a greater version than the user's other choice, as it does without voters.
    if seen.is_none()
        && action == Action::Like
        && !held.liked()
        && let Some((rival, entry)) = state.rival_entry(like).likes().next()
    {
        held = held.max(exclusive::value(like.kind.or_group(), rival.kind, entry).length());
    }
    match floors.deleted() {
        Some(_) if seen.is_some_and(|seen| is_past_deletion(seen, held)) => Err(Refusal::Behind),
        Some(deleted) if action == Action::Like => Err(deleted.into()),
        _ => target(held, action, seen),
    }
}

/// Whether there is a floor, and it makes this length void.
fn is_under(floor: CausalLength, length: CausalLength) -> bool {
    floor != CausalLength::UNTOUCHED && length <= floor
}

/// The outcome of a write for which the voters agree on this length. The time is that of this node.
fn written_at(like: Like<'_>, length: CausalLength, state: &State) -> Written {
    let value = Some(state.value(like)).filter(|held| held.length() == length);
    Written { value: value.unwrap_or_else(|| length.into()), ..Written::default() }
}
