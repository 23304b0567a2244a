//! Reading entries: all of a slot, those of all slots page by page, or some by [reference](super::entry_ref).

use std::ops::ControlFlow;

use serde::{Deserialize, Serialize};

use crate::algebra::entry::Entry;
use crate::algebra::floor::Floor;
use crate::algebra::id::{Kind, Like, PostId, UserId};
use crate::algebra::value::Value;
use crate::encoding::delta::Delta;
use crate::state::State;
use crate::state::entry_ref::EntryRef;
use crate::storage::kinds::Selected;
use crate::storage::posts::Found;
use crate::storage::slot::{PostRef, Slots};
use crate::store::scan::{Scan, UsersOfBlock};
use crate::store::{KIND_FLOOR, POST_FLOOR, floor_entries, floor_of};

/// The floors of users on one page. Such a page has about 75 kB.
pub(crate) const USER_FLOORS_PER_PAGE: usize = 1_024;

/// Where a page of entries begins. It is only valid in the process that returned it: see [`State::instance_id`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Position {
    slot: u16,
    post: u32,
    /// The last user before it.
    after: Option<u32>,
}

/// Which entries are visited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Visit {
    /// All of them.
    All,
    /// The floors of posts.
    Floors,
    /// Each kind of a post that has likes, as its floor. That may be 0.
    Kinds,
}

impl Position {
    /// The beginning of a slot.
    #[must_use]
    pub const fn start_of(slot: usize) -> Self {
        Self { slot: slot as u16, post: 0, after: None }
    }

    /// Its slot.
    #[must_use]
    pub const fn slot(self) -> usize {
        self.slot as usize
    }

    /// The beginning of the same slot, which is valid in every process.
    #[must_use]
    pub const fn of_slot(self) -> Self {
        Self::start_of(self.slot())
    }
}

impl State {
    /// All entries of a slot: post, kind and user as formats [encode](crate::algebra::entry) them, and the value. O(entries).
    #[must_use]
    pub fn entries(&self, slot: usize) -> Vec<(String, String, String, Value)> {
        let mut entries = Vec::new();
        self.for_each_entry(slot, |entry, value| {
            let (post, kind, user) = entry.encode();
            let [post, kind, user] = [post.as_str(), kind.as_str(), user.as_str()];
            entries.push((post.to_owned(), kind.to_owned(), user.to_owned(), value));
        });
        entries
    }

    /// Like [`Self::try_for_each_entry`], for a caller that wants all entries.
    pub fn for_each_entry(&self, slot: usize, mut visit: impl FnMut(Entry<'_>, Value)) {
        let _: ControlFlow<()> = self.try_for_each_entry(slot, |entry, value| {
            visit(entry, value);
            ControlFlow::Continue(())
        });
    }

    /// Calls `visit` for each entry of a slot until it breaks. `visit` can take its time: it gets entries of a copy,
    /// and no lock is held meanwhile. O(entries).
    pub fn try_for_each_entry<B>(
        &self,
        slot: usize,
        mut visit: impl FnMut(Entry<'_>, Value) -> ControlFlow<B>,
    ) -> ControlFlow<B> {
        for (pseudonym, floor) in self.user_floors_of_slot(slot) {
            pseudonym.with_entry(None, |entry| visit(entry, floor.into()))?;
        }
        let first = Position::start_of(slot);
        self.visit_slot(first, Visit::All, visit).map_break(|(_, stop)| stop)
    }

    /// Calls `visit` for each entry of some slots from a position on, until it breaks. Returns the position after the last one, or `None`
    /// at the end. Floors of users are left out. An entry that is there
    /// during the whole reading is on one page, because posts and users keep their numbers. O(entries).
    pub fn visit_entries(
        &self,
        within: &Slots,
        from: Position,
        which: Visit,
        mut visit: impl FnMut(Entry<'_>, Value) -> ControlFlow<()>,
    ) -> Option<Position> {
        let slots = within.iter().filter(|&slot| slot >= from.slot());
        let mut slots = slots.map(|slot| from.max(Position::start_of(slot)));
        let visited = slots.try_for_each(|first| self.visit_slot(first, which, &mut visit));
        visited.break_value().map(|(position, ())| position)
    }

    /// Visits a copy of a slot from a position on. If `visit` breaks, it also returns the position after that entry.
    fn visit_slot<B>(
        &self,
        from: Position,
        which: Visit,
        mut visit: impl FnMut(Entry<'_>, Value) -> ControlFlow<B>,
    ) -> ControlFlow<(Position, B)> {
        if which != Visit::All {
            return self.visit_posts(from, which, visit);
        }
        let ids = &self.store.ids;
        let slot = usize::from(from.slot);
        let posts = self.store.copy(slot);
        let mut post_id = Vec::new();
        let mut scan = Scan { post: from.post, after: from.after };
        let mut block = Vec::new();
        // The blocks grow, because a caller may want only a few entries.
        let mut block_entries = UsersOfBlock::ENTRIES / 64;
        while scan.read(&posts, block_entries, &mut block) {
            block_entries = (4 * block_entries).min(UsersOfBlock::ENTRIES);
            let users = UsersOfBlock::read(ids, &block);
            let mut entries = block.iter().zip(users.iter());
            for of_post in block.chunk_by(|one, next| one.post == next.post) {
                // A post or a user that was removed since the copy has no id any more.
                let post_ids = posts.ids(ids, of_post[0].post, &mut post_id);
                for (numbered, user) in entries.by_ref().take(of_post.len()) {
                    let Some((post, kind)) = post_ids else { continue };
                    let entry = if numbered.is_floor() {
                        floor_of(post, kind, numbered.user).into()
                    } else {
                        let Some(user) = user else { continue };
                        Like { post, kind, user }.into()
                    };
                    let next = Position { post: numbered.post, after: Some(numbered.user), ..from };
                    visit(entry, numbered.value).map_break(|stop| (next, stop))?;
                }
            }
        }
        ControlFlow::Continue(())
    }

    /// Visits the floors or the kinds in a copy of a slot, without reading any like.
    fn visit_posts<B>(
        &self,
        from: Position,
        which: Visit,
        mut visit: impl FnMut(Entry<'_>, Value) -> ControlFlow<B>,
    ) -> ControlFlow<(Position, B)> {
        let ids = &self.store.ids;
        let slot = from.slot();
        let only_floors = which == Visit::Floors;
        if only_floors && self.store.slots[slot].read().totals.floors == 0 {
            return ControlFlow::Continue(());
        }
        let posts = self.store.copy(slot);
        let mut post_id = Vec::new();
        for number in from.post..posts.end() {
            let likers = posts.likers(number);
            let after = from.after.filter(|_| number == from.post);
            if only_floors && likers.base().value() == 0 {
                continue;
            }
            let Some((post, kind)) = posts.ids(ids, number, &mut post_id) else { continue };
            let mut visit = |user, entry: Entry<'_>, value| {
                let next = Position { post: number, after: Some(user), ..from };
                visit(entry, value).map_break(|stop| (next, stop))
            };
            if only_floors {
                let floors = floor_entries(likers.floors(), kind);
                for (floor, length) in floors.filter(|&(floor, _)| Some(floor) > after) {
                    visit(floor, floor_of(post, kind, floor).into(), length.into())?;
                }
            } else if after.is_none() && likers.count() > 0 {
                visit(KIND_FLOOR, Floor::Kind(post, kind).into(), likers.base().into())?;
            }
        }
        ControlFlow::Continue(())
    }

    /// The floors of a slot. O(posts of the slot), or O(1) if it has none.
    #[must_use]
    pub fn floors(&self, slot: usize) -> Delta {
        let mut floors = Delta::default();
        for (pseudonym, length) in self.user_floors_of_slot(slot) {
            pseudonym.with_entry(None, |entry| floors.push(entry, length));
        }
        let first = Position::start_of(slot);
        let _: ControlFlow<(_, ())> = self.visit_slot(first, Visit::Floors, |entry, value| {
            floors.push(entry, value);
            ControlFlow::Continue(())
        });
        floors
    }

    /// The entries of the floors that cover an entry, itself included, for nodes that have not heard of them.
    #[must_use]
    pub fn floor_entries<'a>(&self, entry: impl Into<Entry<'a>>) -> Delta {
        if !self.has_floors() {
            return Delta::default();
        }
        let (post, user) = match entry.into() {
            Entry::Like(Like { post, kind, user }) => (Some((post, kind.or_group())), Some(user)),
            Entry::Floor(Floor::Post(post)) => (Some((post, Kind::LIKE)), None),
            Entry::Floor(Floor::Kind(post, kind)) => (Some((post, kind.or_group())), None),
            Entry::Floor(Floor::User(user)) => (None, Some(user)),
            Entry::Floor(Floor::Pseudonym(_, user)) => (None, user),
        };
        let of_post = |(post, kind)| {
            self.store.read(post, kind, |found, _| floor_refs(self.slot(post), found))
        };
        let mut floors = post.map(of_post).unwrap_or_default();
        if let Some(user) = user {
            let of_users = self.user_floors.read();
            floors
                .extend(of_users.numbers_of(user.as_str().as_bytes()).map(EntryRef::of_user_floor));
        }
        self.delta_of(&floors)
    }

    /// A delta of these entries with their current values. It is smallest if the references are sorted. O(entries).
    #[must_use]
    pub fn delta_of(&self, entries: &[EntryRef]) -> Delta {
        let mut delta = Delta::default();
        let mut post_id = Vec::new();
        let mut user_id = Vec::new();
        for group in entries.chunk_by(|one, other| one.post == other.post) {
            if group[0].is_of_user_floor() {
                group.iter().for_each(|entry| self.push_user_floor(entry.user, &mut delta));
                continue;
            }
            let ids = &self.store.ids;
            let at = group[0].post;
            let posts = &self.store.slots[at.slot()].read().posts;
            let Some((post, kind)) = posts.ids(ids, at.number, &mut post_id) else { continue };
            let likers = posts.likers(at.number);
            for &EntryRef { user, .. } in group {
                if let Some((floor, length)) =
                    floor_entries(likers.floors(), kind).find(|&(floor, _)| floor == user)
                {
                    delta.push(floor_of(post, kind, floor), length);
                } else if let Some((value, user)) =
                    likers.get(user).zip(ids.user(user, &mut user_id))
                {
                    delta.push(Like { post, kind, user }, value);
                }
            }
        }
        delta
    }

    fn push_user_floor(&self, number: u32, delta: &mut Delta) {
        let floors = self.user_floors.read();
        let (pseudonym, floor) = floors.get(number);
        // With the id, other nodes find the user without comparing all of them.
        let user = floors.ids.get(&number).and_then(|id| UserId::new(id).ok());
        pseudonym.with_entry(user, |entry| delta.push(entry, floor));
    }

    /// Up to `max` floors of users, after the first `skipped`. They keep their order as long as the process runs.
    #[must_use]
    pub fn some_user_floors(&self, skipped: u32, max: usize) -> Delta {
        let mut delta = Delta::default();
        let end = self.user_floors.read().len() as u32;
        for number in (skipped..end).take(max) {
            let (pseudonym, floor) = self.user_floors.read().get(number);
            pseudonym.with_entry(None, |entry| delta.push(entry, floor));
        }
        delta
    }

    /// The floors of all users who have one now, page by page.
    pub fn pages_of_user_floors(&self) -> impl Iterator<Item = Delta> {
        let end = self.user_floors.read().len() as u32;
        (0..end)
            .step_by(USER_FLOORS_PER_PAGE)
            .map(|first| self.some_user_floors(first, USER_FLOORS_PER_PAGE))
    }

    /// References to the floors of all users.
    #[must_use]
    pub fn user_floor_refs(&self) -> Vec<EntryRef> {
        (0..self.user_floors.read().len() as u32).map(EntryRef::of_user_floor).collect()
    }

    /// References to all entries of a post if there are at most `entries_max`, else to the newest ones of the post in
    /// `recent`, which has the newest last. For a choice they are those of its group. O(entries of the post), else O(`recent`).
    #[must_use]
    pub fn entry_refs(
        &self,
        post: PostId<'_>,
        kind: Kind<'_>,
        entries_max: usize,
        recent: impl DoubleEndedIterator<Item = EntryRef>,
    ) -> Vec<EntryRef> {
        let slot = self.slot(post);
        let kind = kind.or_group();
        let mut entries = self.store.read(post, kind, |found, posts| {
            let mut entries = floor_refs(slot, found);
            let kinds: Vec<_> = posts.select(&self.store.ids, found.post, kind.into()).collect();
            let at = |kind: &Selected<'_>| PostRef::new(slot, kind.number);
            let len: u64 = kinds.iter().map(|kind| kind.likers.entries_len()).sum();
            if len <= entries_max as u64 {
                for kind in &kinds {
                    kind.likers.for_each(|user, _| entries.push(EntryRef::new(at(kind), user)));
                }
            } else {
                let is_of_post =
                    |entry: &EntryRef| kinds.binary_search_by_key(&entry.post, at).is_ok();
                entries.extend(recent.rev().filter(is_of_post).take(entries_max));
            }
            entries
        });
        entries.extend(self.user_floors.read().recent().map(EntryRef::of_user_floor));
        entries.sort_unstable();
        entries.dedup();
        entries
    }
}

/// References to the floors of a post and of one of its kinds, if it has them.
fn floor_refs(slot: usize, Found { post, number, floors, .. }: Found<'_>) -> Vec<EntryRef> {
    let all = [(post, POST_FLOOR, floors.post), (number, KIND_FLOOR, floors.kind)].into_iter();
    let raised = all.filter(|&(_, _, length)| length.value() > 0);
    raised
        .filter_map(|(at, floor, _)| Some(EntryRef::new(PostRef::new(slot, at?), floor)))
        .collect()
}
