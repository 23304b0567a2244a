//! Clearing and erasing users: see [`crate::algebra::floor`] and `storage::user_floors`.
//!
//! A user's likes are in many slots, so no single lock covers them. The floor rises first, and from then on every like under
//! the floor is rejected. Then the thread lists the user's posts, and drops the likes in them one by one.
//!
//! Another thread could check a like against the old floor, and add the like after that list was made. To prevent that,
//! a thread that writes while another one may raise floors must first call [`State::try_lock_user_floors`]. The
//! recovery at the start of a node takes no such lock: it merges on all threads, and then calls [`State::settle`] to
//! drop what is under a floor.
//!
//! The id of an erased user must also leave the disk. So each floor of a user has the number of a *clean snapshot*.
//! That is the first snapshot that meets two conditions:
//!
//! - The snapshot has no entry from under the floor.
//! - The journal has got no such entry since the snapshot began.
//!
//! The id is off the disk once all older files are deleted. Each snapshot stores these numbers in its
//! [image](crate::image), so a restart neither repeats nor forgets the work.

use std::sync::atomic::Ordering;

use parking_lot::RwLockReadGuard;

use crate::algebra::floor::{CLEAR_RISE_MIN_REOPENED, Floor, FloorTarget, Known, is_closed};
use crate::algebra::generation::CLOCK_MAX;
use crate::algebra::id::UserId;
use crate::algebra::length::CausalLength;
use crate::algebra::value::Value;
use crate::encoding::digest::Digest;
use crate::mistake;
use crate::state::entry_ref::EntryRef;
use crate::state::{OnChange, Raised, State};
use crate::storage::clean_snapshots::UNKNOWN;
use crate::storage::slot::PostRef;
use crate::storage::user_floors::{Pseudonym, PseudonymKey};

/// The slot that the floors of users are counted with when nodes compare or copy their states.
///
/// The floor of a user covers likes in all slots, so it is stored outside of the slots. It does not move to another
/// shard with this slot: every shard has all floors of users.
pub const USER_FLOORS_SLOT: usize = 0;

/// As long as this guard exists, no floor of a user is raised.
#[must_use]
pub struct UserFloorsGuard<'a> {
    _guard: RwLockReadGuard<'a, ()>,
}

impl State {
    /// Takes a read lock on the floors of users, so that this thread can write likes while no such floor rises.
    ///
    /// Several threads can hold the lock at once. A thread must not raise a floor while it holds the lock. This never
    /// waits: it returns `None` if a floor is being raised.
    pub fn try_lock_user_floors(&self) -> Option<UserFloorsGuard<'_>> {
        Some(UserFloorsGuard { _guard: self.user_floors_change.try_read()? })
    }

    /// Waits until the threads that now hold the [read lock](Self::try_lock_user_floors) have written their likes.
    ///
    /// The handover of a slot relies on this: afterwards, no thread writes to a slot that the node has just stopped
    /// answering for.
    pub fn wait_for_writers(&self) {
        // The write lock is granted only after all those threads have released their read locks.
        drop(self.user_floors_change.write());
    }

    /// The length under which all likes of a user are void. O(1).
    #[must_use]
    #[inline]
    pub fn user_floor(&self, user: UserId<'_>) -> CausalLength {
        if !self.has_user_floors() {
            return CausalLength::UNTOUCHED;
        }
        self.user_floors.read().of(user.as_str().as_bytes())
    }

    /// Whether a user was erased.
    #[must_use]
    pub fn is_erased(&self, user: UserId<'_>) -> bool {
        is_closed(self.user_floor(user))
    }

    /// Whether any user was ever cleared or erased.
    pub(crate) fn has_user_floors(&self) -> bool {
        self.has_user_floors.load(Ordering::Relaxed)
    }

    /// Raises the floor of a user. [`Self::sweep`] drops the likes under it if they are many, or if the id is unknown.
    pub(crate) fn raise_user_floor(
        &self,
        floor: Floor<'_>,
        target: FloorTarget,
        mut on_change: impl OnChange,
    ) -> Raised {
        let _alone = self.user_floors_change.write();
        let Some((pseudonym, user)) = self.pseudonym(floor) else {
            return Raised::unchanged(Value::default(), 0);
        };
        let number_of_user = user.and_then(|user| Some(self.store.ids.find_user(user)?.number));
        // A user can have several pseudonyms, each with a floor. A request starts from the highest of them. The entry of one
        // pseudonym is merged even if another pseudonym is higher, because all nodes must end with the same entries.
        let before = match floor {
            Floor::User(user) => self.user_floor(user),
            _ => CausalLength::UNTOUCHED,
        };
        let mut raised = Raised::unchanged(before.into(), 0);
        // The new floor must be above the user's likes. It goes above the clock anyway, so the search for the highest
        // like can skip positions that are well below the clock. The margin is the larger of the two minimum rises of a
        // clear, so that it is enough in every generation.
        let least = match target {
            FloorTarget::Change(_, now, _) if !is_closed(before) => {
                now.min(CLOCK_MAX).saturating_sub(CLEAR_RISE_MIN_REOPENED)
            }
            _ => 0,
        };
        let position = || number_of_user.map_or(0, |user| self.highest_position(user, least));
        let known = || Known { present: before, position: position() };
        let Some(to) = target.length(floor, known).filter(|&to| to > before) else {
            return raised;
        };
        let Some(number) = self.raise_pseudonym(pseudonym, to, user.is_some()) else {
            return raised;
        };
        let entry = EntryRef::of_user_floor(number);
        if let Some(user) = user {
            self.settled(&[number]);
            if let Some(number_of_user) = number_of_user {
                raised.likes = self.erase(number_of_user, self.user_floor(user), entry);
            }
        }
        if let Floor::User(user) = floor {
            self.user_floors.write().ids.insert(number, user.as_str().to_owned());
        }
        pseudonym.with_entry(None, |stored| on_change(stored, to.into(), entry));
        Raised { entry: Some(entry), after: to.into(), ..raised }
    }

    /// The pseudonym of a user's floor if it is valid, and the id if it is known.
    fn pseudonym<'a>(&self, floor: Floor<'a>) -> Option<(Pseudonym, Option<UserId<'a>>)> {
        match floor {
            Floor::User(user) => {
                let new_key = PseudonymKey(self.keys.table.derive(b"pseudonyms"));
                Some((self.user_floors.read().pseudonym(user.as_str(), new_key), Some(user)))
            }
            Floor::Pseudonym(text, user) => {
                let pseudonym = Pseudonym::parse(text.0.as_str())?;
                Some((pseudonym, user.filter(|&user| pseudonym.is_of(user))))
            }
            Floor::Post(_) | Floor::Kind(..) => None,
        }
    }

    /// Forgets the ids of the users whose floors were raised on this node. Until then, these floors are sent with the
    /// ids, which saves the peers a search.
    pub fn forget_ids(&self) {
        self.user_floors.write().ids.clear();
    }

    /// Raises the floor of a pseudonym, and returns the number of the floor if it has risen.
    ///
    /// If `is_settled` is true, the caller knows the user, and removes the likes under the floor. Otherwise
    /// [`Self::sweep`] searches for the user.
    fn raise_pseudonym(
        &self,
        pseudonym: Pseudonym,
        to: CausalLength,
        is_settled: bool,
    ) -> Option<u32> {
        let mut floors = self.user_floors.write();
        let number = floors.raise(pseudonym, to, &self.keys.digest)?;
        if !is_settled {
            self.sweep_tasks.search_for(number);
        }
        self.seen_floors.add(to);
        self.has_user_floors.store(true, Ordering::Relaxed);
        Some(number)
    }

    /// The digest of the floors of all users, as nodes with this format compute it.
    #[cold]
    #[must_use]
    pub fn user_floors_digest(&self) -> Digest {
        self.user_floors.read().digests.values
    }

    /// How many floors of users the entries of a slot include.
    #[must_use]
    pub fn user_floors_in(&self, slot: usize) -> usize {
        if slot == USER_FLOORS_SLOT { self.user_floors.read().len() } else { 0 }
    }

    /// The floors of users among the entries of a slot. No lock is held between two of them.
    pub(crate) fn user_floors_of_slot(
        &self,
        slot: usize,
    ) -> impl Iterator<Item = (Pseudonym, CausalLength)> {
        (0..self.user_floors_in(slot) as u32).map(|number| self.user_floors.read().get(number))
    }

    /// The highest position of a user's entries, if that is at least `least`. It skips the slots that have no such entry.
    fn highest_position(&self, user: u32, least: u64) -> u64 {
        // Usually no slot has such an entry. For a user with many likes, the slots tell that sooner than the likes do.
        let slots = &self.store.slots;
        if self.store.ids.users.links_len(user) > slots.len()
            && slots.iter().all(|slot| slot.read().position_max < least)
        {
            return 0;
        }
        let posts = self.store.ids.users.links(user).into_iter().map(PostRef::from_link);
        let lengths = posts.filter_map(|post| {
            let slot = self.store.slots[post.slot()].read();
            (slot.position_max >= least).then(|| slot.posts.likers(post.number).length(user))?
        });
        lengths.map(|length| length.parts().position).max().unwrap_or_default()
    }

    /// A snapshot with this number begins.
    pub fn begin_snapshot(&self, number: u64) {
        self.snapshot.store(number, Ordering::SeqCst);
    }

    /// Ends a recovery from the snapshot with this number, or 0, and from the journal since.
    pub fn end_recovery(&self, snapshot: u64) {
        self.begin_snapshot(snapshot);
        self.settle();
        self.pending.is_recovering.store(false, Ordering::Relaxed);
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
        if self.store.ids.find_user(user).is_some() {
            return UNKNOWN;
        }
        let id = user.as_str().as_bytes();
        let floors = self.user_floors.read();
        let highest = floors.of(id);
        // Several nodes can make the same erasure under different pseudonyms. The first to arrive has removed the id.
        let erasures = floors.numbers_of(id).filter(|&number| floors.get(number).1 == highest);
        erasures.map(|number| floors.clean.of_floors[number as usize]).min().unwrap_or(UNKNOWN)
    }

    /// Notes that the search for the users of these floors is over. For each user who was found, [`Self::forgot`]
    /// follows.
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

    /// The snapshot after the next one. The next one is too early: a like of the user may still wait for the journal, and be
    /// written after that snapshot has begun.
    fn next_clean_snapshot(&self) -> u64 {
        // A recovery learns the number of its snapshot only at its end.
        let is_recovering = self.pending.is_recovering.load(Ordering::Relaxed)
            && !mistake!("a recovery counts snapshots from 0");
        if is_recovering { UNKNOWN } else { self.snapshot.load(Ordering::SeqCst) + 2 }
    }
}
