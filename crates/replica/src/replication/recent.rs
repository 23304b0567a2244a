//! The newest changes of a node, in order. Where voters differ it is nearly always in these: replication brings
//! everything older within milliseconds.

use std::collections::VecDeque;

use likewise_state::slot::SLOTS;
use likewise_state::state::entry_ref::EntryRef;
use likewise_state::state::erasure::USER_FLOORS_SLOT;

use crate::limits::RECENT_CHANGES_MAX;
use crate::output::BatchId;

/// The newest changes, and the batch that makes each slot durable.
pub(crate) struct RecentChanges {
    entries: VecDeque<EntryRef>,
    /// The last batch with a change of each slot.
    batches: Box<[BatchId; SLOTS]>,
}

impl Default for RecentChanges {
    fn default() -> Self {
        Self { entries: VecDeque::new(), batches: Box::new([BatchId::default(); SLOTS]) }
    }
}

impl RecentChanges {
    /// An entry has changed, and becomes durable with this batch.
    pub(crate) fn push(&mut self, entry: EntryRef, batch: BatchId) {
        if self.entries.len() >= RECENT_CHANGES_MAX {
            self.entries.pop_front();
        }
        self.entries.push_back(entry);
        self.batches[entry.slot()] = batch;
    }

    /// Something in a slot has changed, and becomes durable with this batch.
    pub(crate) fn slot_changed(&mut self, slot: usize, batch: BatchId) {
        self.batches[slot] = batch;
    }

    /// The batch with which all of a slot is durable, and the floors of users, which cover likes in all slots.
    pub(crate) fn batch_of(&self, slot: usize) -> BatchId {
        self.batches[slot].max(self.batches[USER_FLOORS_SLOT])
    }

    /// How many changes are remembered.
    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    /// The changes, newest last.
    pub(crate) fn entries(&self) -> impl DoubleEndedIterator<Item = EntryRef> {
        self.entries.iter().copied()
    }
}
