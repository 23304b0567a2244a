//! Which files may still have the ids of erased users.
//!
//! Each floor of a user has a *clean snapshot*: the first snapshot that has nothing from under the floor, nor has the
//! journal since that snapshot began. The id is off the disk once no older file is left. An [image](crate::image) stores
//! these numbers, so a restart neither repeats nor forgets the work.

use std::sync::atomic::Ordering;

use crate::algebra::entry::Entry;
use crate::algebra::floor::Floor;
use crate::algebra::id::UserId;
use crate::encoding::delta::Delta;
use crate::state::State;
use crate::storage::clean_snapshots::UNKNOWN;
use crate::storage::user_floors::Pseudonym;

impl State {
    /// A snapshot with this number begins.
    pub fn begin_snapshot(&self, number: u64) {
        self.snapshot.store(number, Ordering::SeqCst);
    }

    /// Ends a recovery from the snapshot with this number, or 0, and from the journal since.
    pub fn end_recovery(&self, snapshot: u64) {
        self.begin_snapshot(snapshot);
        self.settle();
        let clean = &mut self.user_floors.write().clean;
        // No like waits for the journal, so the next snapshot is clean.
        for number in &mut clean.of_floors {
            *number = (*number).min(snapshot + 1);
        }
        clean.last = clean.of_floors.iter().copied().max().unwrap_or(0);
        clean.is_recovered = true;
    }

    /// The first snapshot without the id of any user who is erased by now, or 0 if there is no such user.
    #[must_use]
    pub fn clean_snapshot(&self) -> u64 {
        if self.has_user_floors() { self.user_floors.read().clean.last } else { 0 }
    }

    /// The first snapshot without the id of this erased user.
    #[must_use]
    pub fn clean_snapshot_of(&self, user: UserId<'_>) -> u64 {
        if self.users.find(&self.users.key(user.as_str())).is_some() {
            return UNKNOWN;
        }
        let id = user.as_str().as_bytes();
        let floors = self.user_floors.read();
        let highest = floors.of(id);
        // Several nodes can make the same erasure under different pseudonyms. The first to arrive has removed the id.
        let erasures = floors.numbers_of(id).filter(|&number| floors.get(number).1 == highest);
        erasures.map(|number| floors.clean.of_floors[number as usize]).min().unwrap_or(UNKNOWN)
    }

    /// No like is left in memory under these floors.
    pub(crate) fn settled(&self, floors: &[u32]) {
        let clean = &mut self.user_floors.write().clean;
        for &floor in floors {
            if clean.of_floors[floor as usize] == UNKNOWN {
                clean.set(floor, self.next_clean_snapshot());
            }
        }
    }

    /// The id of an erased user has just left the memory.
    pub(crate) fn forgot(&self, id: &[u8]) {
        let mut floors = self.user_floors.write();
        for floor in floors.numbers_of(id).collect::<Vec<_>>() {
            floors.clean.set(floor, self.next_clean_snapshot());
        }
    }

    /// Likes from before may still wait for the journal, and get behind the beginning of the next snapshot.
    fn next_clean_snapshot(&self) -> u64 {
        self.snapshot.load(Ordering::SeqCst) + 2
    }

    /// Takes over the clean snapshots of the floors in an image.
    pub(crate) fn load_clean_snapshots(&self, entries: &Delta, snapshots: &[u64]) {
        let mut floors = self.user_floors.write();
        for ((entry, _), &snapshot) in entries.entries().zip(snapshots) {
            let Entry::Floor(Floor::Pseudonym(text, _)) = entry else { continue };
            let pseudonym = Pseudonym::parse(text.0.as_str());
            if let Some(floor) = pseudonym.and_then(|pseudonym| floors.find(pseudonym)) {
                floors.clean.of_floors[floor as usize] = snapshot;
            }
        }
    }
}
