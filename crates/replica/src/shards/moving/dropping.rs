//! Dropping: the only place where a node forgets valid entries. Everywhere else, an entry goes only when a newer entry
//! or a floor replaces it.
//!
//! An *orphan* is a slot that a node has entries of, and neither owns nor serves. A node drops an orphan when a majority
//! of the owning shard's [voters](crate::voters) has confirmed that it has the slot on disk, under the present map. The nodes that
//! have confirmed must also be in `min_copies` zones, and be at least `copies`, a number that the shard map has for each shard.
//! With one copy, only `copies` counts.
//!
//! That can't lose an entry, even if the map changes meanwhile. A node confirms a slot only while it owns the slot. So
//! that node can drop the slot only under a greater map, and only after yet another node has confirmed the slot under
//! the greater map. There are only finitely many maps, so the last node of this chain still has the slot's entries.
//! With `copies` confirmations at each step, the entries also survive the loss of `copies - 1` disks.

use std::time::Duration;

use likewise_state::digest::Digest;
use likewise_state::mistake;
use likewise_state::state::State;
use likewise_state::state::dropping::Remainder;

use super::Moving;
use crate::limits::DROP_STEP;
use crate::replication::peers::Peers;
use crate::replication::runtime::Runtime;

/// The slot that is being dropped.
#[derive(Default)]
pub(super) struct Dropping {
    /// What is left of the slot. A slot is dropped in small steps, so that likes never wait long for its lock.
    pub(super) remainder: Option<Remainder>,
    /// `None` while there is nothing to drop.
    pub(super) next_step: Option<Duration>,
    /// How many entries were dropped since a snapshot was last asked for.
    entries: u64,
    /// How many slots were dropped since the node started.
    pub(super) slots: u64,
}

impl Moving {
    /// Whether an orphan with this digest may be dropped. There is no time-out, and no way to force it.
    fn may_drop(&self, slot: usize, digest: Digest, peers: &Peers) -> bool {
        let placement = &self.placement;
        // A confirmation is about the slot as it was. If a late entry has arrived since, the destinations may lack that
        // entry.
        let is_same = |confirmed: &Digest| {
            *confirmed == digest || mistake!("a confirmation counts although something came since")
        };
        let migrations = self.migrations.iter();
        let confirmed =
            migrations.filter(|(_, migration)| migration.confirmed.get(&slot).is_some_and(is_same));
        let destinations = Vec::from_iter(confirmed.map(|(&node, _)| node));
        let has_copies = self
            .lack_of_copies(placement.owners.owner(slot), destinations.iter().copied(), peers)
            .is_none();
        mistake!("one confirmation is enough" => let has_copies = !destinations.is_empty());
        mistake!("a confirmation outlives its link" =>
            let has_copies = destinations.len() >= placement.map().copies(placement.owners.owner(slot)));
        // While the file `placement` names the slot, this node would serve it again after a crash, with some likes missing.
        let is_served = placement.served_on_disk().contains(slot)
            && !mistake!("the file still names a dropped slot");
        let is_empty = digest == Digest::default();
        !is_served && placement.map_hash_if_saved().is_some() && (is_empty || has_copies)
    }

    /// Drops a part of a slot if a step is due. While no slot is being dropped, this looks for an orphan only if
    /// `is_polling` says that it is time to look for new work.
    pub(super) fn advance_dropping(&mut self, is_polling: bool, peers: &Peers, runtime: &Runtime) {
        let is_due = match self.dropping.next_step {
            Some(at) => at <= runtime.now,
            None => is_polling,
        };
        if !is_due {
            return;
        }
        let state = &runtime.state;
        let Some(remainder) =
            self.dropping.remainder.take().or_else(|| self.choose_orphan(peers, runtime))
        else {
            return self.end_dropping(state);
        };
        let in_use = self.placement.owned() | self.placement.serving;
        assert!(
            !in_use.contains(remainder.slot),
            "a slot is dropped that this node owns or serves"
        );
        // The step stops early if a new entry has arrived in the slot. The rest is then an orphan again.
        let (remainder, next) =
            runtime.pace.step(runtime.now, || state.drop_step(remainder, DROP_STEP));
        self.dropping.remainder = remainder;
        self.dropping.next_step = Some(next);
    }

    /// Ends the dropping for now, because no further orphan may be dropped.
    fn end_dropping(&mut self, state: &State) {
        self.dropping.next_step = None;
        // The snapshot and the journal still have the dropped entries, and a restart would load them again. A new
        // snapshot is worth its cost once they are an eighth of the likes that are left.
        if self.dropping.entries > state.totals().likes / 8 {
            self.dropping.entries = 0;
            self.placement.has_shrunk = true;
            self.placement.has_unsaved = true;
        }
    }

    /// Begins to drop the first orphan that may be dropped.
    fn choose_orphan(&mut self, peers: &Peers, runtime: &Runtime) -> Option<Remainder> {
        let state = &runtime.state;
        let mut orphans =
            self.placement.orphans(state).iter().map(|slot| (slot, state.posts_digest(slot)));
        let (slot, digest) = orphans.find(|&(slot, digest)| self.may_drop(slot, digest, peers))?;
        for migration in self.migrations.values_mut() {
            migration.forget(slot);
        }
        self.dropping.entries += (state.entries_in(slot) - state.user_floors_in(slot)) as u64;
        self.dropping.slots += 1;
        Some(Remainder::all(slot, digest))
    }
}
