//! A reference to a like of this node in twelve bytes, without its text.
//!
//! Posts and users keep their numbers, so a reference is valid as long as the process runs. If a deletion has removed
//! its entry, it is skipped. It means nothing to other nodes. Outboxes store references and read the value when they send. So a like that changes twice
//! in an outbox is sent once.

use crate::algebra::entry::Entry;
use crate::algebra::id::{Kind, PostId, UserId};
use crate::encoding::delta::Delta;
use crate::state::State;
use crate::state::erasure::USER_FLOORS_SLOT;
use crate::storage::interner::UserIndex;
use crate::storage::short_id::TextBuffer;

/// The number of the post in references to floors of users, whose own number is in place of the user's.
const USER_FLOOR: u32 = u32::MAX;

/// A reference to an entry of a [`State`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct EntryRef {
    slot: u16,
    post: u32,
    user: UserIndex,
}

impl EntryRef {
    pub(crate) const fn new(slot: usize, post: u32, user: UserIndex) -> Self {
        Self { slot: slot as u16, post, user }
    }

    /// A reference to the floor of a user.
    pub(crate) const fn of_user_floor(number: u32) -> Self {
        Self::new(USER_FLOORS_SLOT, USER_FLOOR, UserIndex(number))
    }

    /// The slot of the entry.
    #[must_use]
    pub const fn slot(self) -> usize {
        self.slot as usize
    }
}

impl State {
    /// A delta of these entries with their current values. It is smallest if the references are sorted. O(entries).
    #[must_use]
    pub fn delta_of(&self, entries: &[EntryRef]) -> Delta {
        let (mut delta, mut buffer) = (Delta::default(), TextBuffer::default());
        for group in entries.chunk_by(|a, b| a.slot == b.slot) {
            let posts = &self.slots[usize::from(group[0].slot)].read().posts;
            for entry in group {
                if entry.post == USER_FLOOR {
                    let floors = self.user_floors.read();
                    let (pseudonym, floor) = floors.get(entry.user.0);
                    // With the id, other nodes find the user without comparing all of them.
                    let id = floors.ids.get(&entry.user.0);
                    let user = id.and_then(|id| UserId::new(id).ok());
                    pseudonym.with_entry(user, |entry| delta.push(entry, floor));
                    continue;
                }
                let (post, kind) = posts.ids(entry.post, &self.codec, &mut buffer);
                let Some(value) = posts.likers.of(entry.post).entry(entry.user) else { continue };
                self.users.with_text(entry.user, |user| {
                    delta.push(Entry::stored(post, kind, user), value);
                });
            }
        }
        delta
    }

    /// References to the floors of all users.
    #[must_use]
    pub fn user_floor_refs(&self) -> Vec<EntryRef> {
        let floors = 0..self.user_floors_in(USER_FLOORS_SLOT) as u32;
        floors.map(EntryRef::of_user_floor).collect()
    }

    /// References to all entries of a post if there are at most `entries_max`, else to the newest ones of the post in
    /// `recent`, which has the newest last. O(entries of the post), else O(`recent`).
    #[must_use]
    pub fn entry_refs(
        &self,
        post: PostId<'_>,
        kind: Kind<'_>,
        entries_max: usize,
        recent: impl DoubleEndedIterator<Item = EntryRef>,
    ) -> Vec<EntryRef> {
        let (key, number) = self.key(post, kind);
        let slot = self.slots[number].read();
        let post = slot.find(&key, &self.codec);
        let floors = slot.floor_holders(&key, &self.codec).into_iter().filter(|&it| it != post);
        let floors = floors.flatten().map(|holder| EntryRef::new(number, holder, UserIndex::FLOOR));
        let of_users: Vec<u32> = self.user_floors.read().recent().collect();
        let floors = floors.chain(of_users.into_iter().map(EntryRef::of_user_floor));
        let Some(post) = post else { return floors.collect() };
        let likers = slot.posts.likers.of(post);
        if likers.entries_len() <= entries_max {
            let users = likers.entries().into_iter().map(|(user, _)| user);
            return users.map(|user| EntryRef::new(number, post, user)).chain(floors).collect();
        }
        let is_of_post = |entry: &EntryRef| entry.slot() == number && entry.post == post;
        let mut newest: Vec<EntryRef> = recent.rev().filter(is_of_post).take(entries_max).collect();
        newest.extend(floors.chain([EntryRef::new(number, post, UserIndex::FLOOR)]));
        newest.sort_unstable();
        newest.dedup();
        newest
    }

    /// The likes in the slot that has the most. O(slots).
    #[must_use]
    pub fn largest_slot(&self) -> u64 {
        self.slots.iter().map(|slot| slot.read().totals().likes).max().unwrap_or(0)
    }

    /// The number of entries of a slot, including removed likes. O(posts of the slot).
    #[must_use]
    pub fn entries_in(&self, slot: usize) -> usize {
        let posts = &self.slots[slot].read().posts;
        let entries = posts.numbers().map(|number| posts.likers.of(number).entries_len());
        entries.sum::<usize>() + self.user_floors_in(slot)
    }
}
