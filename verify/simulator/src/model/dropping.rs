//! What the model knows of slots that nodes drop.

use super::{Lengths, Model, Violation, raise};

impl Model {
    /// The lengths that are on the disks of all machines which hold the slot of a like.
    pub(crate) fn common(&self, holds: impl Fn(usize, usize) -> bool) -> Lengths {
        let least = |key: &(usize, usize)| {
            let holders = self
                .durable
                .iter()
                .enumerate()
                .filter(|&(holder, _)| holds(holder, self.slot(key.0)));
            holders.map(|(_, durable)| durable.get(key).copied().unwrap_or(0)).min().unwrap_or(0)
        };
        self.requested.keys().map(|key| (*key, least(key))).collect()
    }

    /// A machine has dropped a slot. Returns what it had of it.
    pub(crate) fn drop_slot(&mut self, machine: usize, slot: usize) -> Lengths {
        let is_of_slot = |&(post, _): &(usize, usize)| self.post_slots[post] == slot;
        let entries =
            Lengths::from_iter(self.observed[machine].extract_if(.., |key, _| is_of_slot(key)));
        self.observed_times[machine].retain(|key, _| !is_of_slot(key));
        self.durable[machine].retain(|key, _| !is_of_slot(key));
        entries.iter().for_each(|(&key, &length)| raise(&mut self.dropped[machine], key, length));
        entries
    }

    /// Checks that enough of these owners have had dropped entries on their disks, and that a disk still has them unless it was lost.
    pub(crate) fn check_copies(
        &self,
        machine: usize,
        entries: &Lengths,
        owners: &[usize],
        copies: usize,
    ) -> Result<(), Violation> {
        for (key, length) in entries {
            let has = |lengths: &Lengths| lengths.get(key) >= Some(length);
            let had = owners.iter().filter(|&&owner| has(&self.ever_durable[owner])).count();
            if had < copies {
                return Err(format!("{key:?} at {length} was on {had} of {copies} disks"));
            }
            let mut others = self.durable.iter().enumerate().filter(|&(other, _)| other != machine);
            if !others.any(|(_, durable)| has(durable)) && !has(&self.lost) {
                return Err(format!("{key:?} at {length} was the last copy"));
            }
        }
        Ok(())
    }
}
