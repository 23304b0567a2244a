//! The work on sketches, which takes long. It advances by one step for each input of the replica.
//!
//! While users click, the work also [rests](crate::replication::pace), unless some node needs repair to become ready, or an active voter.

use std::time::Duration;

use super::{Repair, Stage};
use crate::limits::{SKETCH_RESTING_TIME_MAX, USER_HASHES_TIME};
use crate::message::Message;
use crate::replication::repair::Surroundings;
use crate::replication::runtime::Runtime;

impl Repair {
    /// When the oldest sketch began that has work left.
    #[inline]
    pub(super) fn working_since(&self) -> Option<Duration> {
        let of_round = self.round.as_ref().and_then(|round| match &round.stage {
            Stage::Sketching(sketch, _) | Stage::LookingUp(sketch, _) => Some(sketch.began_at),
            Stage::Comparing | Stage::Confirming(_) | Stage::Sent(_) => None,
        });
        let response = self.response.as_ref().filter(|response| response.has_work());
        of_round.into_iter().chain(response.map(|response| response.slot_sketch.began_at)).min()
    }

    /// Does a step as initiator and as responder, if one is due.
    #[inline]
    pub(super) fn work_on_sketches(&mut self, around: &mut Surroundings<'_>) {
        let Some(since) = self.working_since() else { return };
        let Runtime { now, pace, .. } = *around.runtime;
        if !self.steps.take(around.runtime) {
            return;
        }
        let ((), rested_at) = pace.step(now, || {
            self.advance_sketch(around.runtime);
            self.advance_lookup(around);
            self.advance_response(around.peers, around.runtime);
        });
        let Surroundings { health, peers, .. } = around;
        let is_for_copy = self.is_awaited_by_voter || peers.voters.is_unsettled();
        let is_urgent = || {
            is_for_copy || peers.links.keys().any(|&link| health.is_repair_urgent(link, peers, now))
        };
        if pace.has_clicks(now) && now < since + SKETCH_RESTING_TIME_MAX && !is_urgent() {
            self.steps.rest_until(rested_at);
        }
    }

    /// Looks up a part of the entries that the responder wants, and sends the entries after the last part.
    pub(super) fn advance_lookup(&mut self, around: &mut Surroundings<'_>) {
        let Surroundings { peers, runtime, .. } = around;
        let Some(round) = &mut self.round else { return };
        let Stage::LookingUp(slot_sketch, lookup) = &mut round.stage else { return };
        if !slot_sketch.look_up(lookup) {
            return;
        }
        let found = lookup.found.iter().map(|&(_, entry)| entry);
        match &mut round.push_repair {
            Some(push_repair) => push_repair.add(slot_sketch.set(), found),
            None => peers.receivers.send_missing(round.node, found.collect(), runtime.now),
        }
        let round = self.round.take().expect("the round has just been used");
        self.next_portion(round, around);
    }

    /// Does a part of the work on a sketch, and sends its symbols after the last part.
    fn advance_sketch(&mut self, runtime: &mut Runtime) {
        let Some(round) = &mut self.round else { return };
        let Stage::Sketching(slot_sketch, size) = &mut round.stage else { return };
        self.user_hashes_until = Some(runtime.now + USER_HASHES_TIME);
        if !slot_sketch.advance(&runtime.state, &mut self.user_hashes, Some(*size)) {
            return;
        }
        let message = Message::Sketch { first: 0, symbols: slot_sketch.sketch.take_symbols() };
        let link = round.link;
        round.last_message_at = runtime.now;
        let stage = std::mem::replace(&mut round.stage, Stage::Comparing);
        if let Stage::Sketching(slot_sketch, _) = stage {
            round.stage = Stage::Sent(slot_sketch);
        }
        runtime.send(link, &message);
    }
}
