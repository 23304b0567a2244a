//! Dropping: the only place where a node forgets entries that count.
//!
//! Suppose a node drops the last copy of an entry under one map. A node of the owner had confirmed it under that map and has it
//! no more, so that node dropped it under a greater map. Then a third one had confirmed it under the greater map, and so on.
//! There are only finitely many maps. With `copies` confirmations, one disk fewer than that may be lost as well.

use std::time::Duration;

use likewise_state::digest::Digest;
use likewise_state::mistake;
use likewise_state::state::State;
use likewise_state::state::dropping::Remainder;

use super::Moving;
use crate::limits::{DROP_INTERVAL, DROP_STEP};
use crate::replication::peers::Peers;

/// The slot that is being dropped.
#[derive(Default)]
pub(super) struct Dropping {
    pub(super) remainder: Option<Remainder>,
    /// `None` while there is nothing to drop.
    pub(super) next_step: Option<Duration>,
    /// The entries that were dropped since a snapshot was last asked for, and the slots that ever were.
    entries: u64,
    pub(super) slots: u64,
}

impl Moving {
    /// Whether an orphan with this digest may be dropped. There is no time-out, and no way to force it.
    fn may_drop(&self, slot: usize, digest: Digest) -> bool {
        let placement = &self.placement;
        let copies = placement.map().copies(placement.owners.holder(slot));
        mistake!("one confirmation is enough" => let copies = 1);
        let is_same = |it: &Digest| {
            *it == digest || mistake!("a confirmation counts although something came since")
        };
        let confirmed =
            self.gifts.values().filter(|it| it.confirmed.get(&slot).is_some_and(is_same));
        let is_served = placement.served_on_disk().contains(slot)
            && !mistake!("the file still names a dropped slot");
        !is_served
            && placement.saved_hash().is_some()
            && (digest == Digest::default() || confirmed.count() >= copies)
    }

    /// Does a step if one is due, or if the node `is_looking` for work.
    pub(super) fn advance_dropping(&mut self, is_looking: bool, peers: &Peers) {
        let Peers { state, now, .. } = peers;
        if !self.dropping.next_step.map_or(is_looking, |at| at <= *now) {
            return;
        }
        let remainder = self.dropping.remainder.take().or_else(|| self.choose_orphan(state));
        self.dropping.next_step = remainder.map(|_| *now + peers.paced(DROP_INTERVAL));
        self.dropping.remainder = remainder.and_then(|it| state.drop_step(it, DROP_STEP));
        let dropped = self.dropping.entries;
        if remainder.is_none() && dropped > 0 && dropped > state.totals().likes / 8 {
            self.dropping.entries = 0;
            (self.placement.has_shrunk, self.placement.has_unsaved) = (true, true);
        }
    }

    fn choose_orphan(&mut self, state: &State) -> Option<Remainder> {
        let mut orphans =
            self.placement.orphans(state).iter().map(|slot| (slot, state.posts_digest(slot)));
        let (slot, digest) = orphans.find(|&(slot, digest)| self.may_drop(slot, digest))?;
        self.gifts.values_mut().for_each(|gift| gift.forget(slot));
        self.dropping.entries += (state.entries_in(slot) - state.user_floors_in(slot)) as u64;
        self.dropping.slots += 1;
        Some(Remainder::all(slot, digest))
    }
}
