//! The work that deletions and erasures leave, done in steps so that other likes don't wait for it.
//!
//! A floor takes effect at once: no like under it is merged, or read as liked. Small tasks are done right away too.
//!
//! | task | until it is done |
//! |---|---|
//! | drop the likes of an erased user from their posts | they are still in counts and lists, except those that voters compare |
//! | search for the user of a floor that came without an id | the same |
//! | unlink the users of a deleted post | they take memory |
//! | remove users, posts and folders that nothing uses | they take memory |

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};

use parking_lot::Mutex;

use crate::algebra::floor::{Floors, is_closed};
use crate::algebra::id::{Kind, Like, PostId, UserId};
use crate::algebra::length::CausalLength;
use crate::mistake;
use crate::state::State;
use crate::state::entry_ref::EntryRef;
use crate::storage::likers::Likers;
use crate::storage::names::{GROUPS, number_of};
use crate::storage::slot::PostRef;
use crate::store::cut::Cut;
use crate::store::writer::Writer;

/// A deletion or an erasure of up to this many entries leaves no task. It takes less than half a millisecond.
pub(super) const AT_ONCE_MAX: usize = 256;

/// Voters search the users of a post with up to this many entries ahead of all others.
const SEARCHED_AHEAD_MAX: u64 = 50_000;

/// What is left to do.
#[derive(Default)]
pub(crate) struct SweepTasks {
    /// Locked last, and only for a moment.
    queues: Mutex<Queues>,
    /// Whether any queue may have something. It saves the lock.
    are_left: AtomicBool,
    /// Each is locked for a whole step of its task, before any slot.
    search: Mutex<Search>,
    unlinking: Mutex<()>,
}

#[derive(Default)]
struct Queues {
    erasures: VecDeque<Arc<Erasure>>,
    /// The numbers of floors whose users are to be searched, and whether a search has begun.
    floors: Vec<u32>,
    has_search: bool,
    /// Each with the next user to unlink.
    cuts: VecDeque<Arc<(Cut, AtomicU32)>>,
    /// Kinds that deletions have emptied since the last [`State::forget_kinds`], and before.
    kinds: [Vec<PostRef>; 2],
    posts: Vec<PostRef>,
    users: Vec<u32>,
}

struct Erasure {
    user: u32,
    floor: CausalLength,
    entry: EntryRef,
    /// The links of the user that have not been looked at.
    posts: Mutex<Vec<u64>>,
    likes: AtomicU64,
}

/// The sorted numbers of the floors that are being searched, and the group and position of the next user.
#[derive(Default)]
struct Search {
    floors: Vec<u32>,
    next: (usize, u32),
}

/// An erasure that a [sweep](State::sweep) has finished.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Erased {
    /// The floor of the user.
    pub floor: EntryRef,
    /// How many likes it has removed in all.
    pub likes: u64,
}

/// When to [sweep](State::sweep).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SweepDue {
    /// There is work.
    Now,
    /// There is work that waits for a reader, or for [`State::forget_kinds`].
    Later,
    /// Not until the next floor.
    Never,
}

impl SweepTasks {
    fn add(&self, add: impl FnOnce(&mut Queues)) {
        let mut queues = self.queues.lock();
        add(&mut queues);
        self.are_left.store(true, Ordering::Relaxed);
    }

    fn are_left(&self) -> bool {
        self.are_left.load(Ordering::Relaxed)
    }

    /// The kinds of deleted posts whose users are still linked.
    pub(crate) fn cuts_len(&self) -> u64 {
        if self.are_left() { self.queues.lock().cuts.len() as u64 } else { 0 }
    }

    fn has_erasure_of(&self, user: u32) -> bool {
        self.queues.lock().erasures.iter().any(|erasure| erasure.user == user)
    }

    pub(super) fn search_for(&self, floor: u32) {
        self.add(|queues| queues.floors.push(floor));
    }

    /// A floor has cut these entries off a post, and may have emptied these of its kinds. Its slot must still be locked.
    pub(super) fn add_deletion(&self, cuts: Vec<Cut>, kinds: impl Iterator<Item = PostRef>) {
        self.add(|queues| {
            queues.cuts.extend(cuts.into_iter().map(|cut| Arc::new((cut, AtomicU32::new(0)))));
            queues.kinds[0].extend(kinds);
        });
    }

    /// These posts may be unused.
    pub(crate) fn check_posts(&self, posts: Vec<PostRef>) {
        self.add(|queues| queues.posts.extend(posts));
    }

    /// These users may have no links.
    pub(crate) fn check_users(&self, users: impl IntoIterator<Item = u32>) {
        self.add(|queues| queues.users.extend(users));
    }
}

impl State {
    /// Does all tasks that wait for no reader.
    pub fn settle(&self) {
        self.sweep(usize::MAX);
    }

    /// Returns the memory that removed likes have left, which is otherwise kept for later likes until much of it is unused.
    /// It copies the whole state, and locks one slot or one group of names at a time.
    pub fn compact(&self) {
        for slot in &self.store.slots {
            slot.write().posts.table.records.compact();
        }
        self.store.ids.users.compact();
        self.store.ids.folders.compact();
    }

    /// Does tasks for about `entries` entries, at up to a microsecond each. O(1) if there are none.
    #[inline]
    pub fn sweep(&self, entries: usize) -> Vec<Erased> {
        if self.sweep_tasks.are_left() { self.sweep_queues(entries) } else { Vec::new() }
    }

    /// When there is something to sweep. O(1).
    #[must_use]
    #[inline]
    pub fn sweep_due(&self) -> SweepDue {
        if !self.sweep_tasks.are_left() {
            return SweepDue::Never;
        }
        let (queues, ids) = (self.sweep_tasks.queues.lock(), &self.store.ids);
        let (has_posts, has_users) = (!queues.posts.is_empty(), !queues.users.is_empty());
        if queues.is_erasing() || !queues.cuts.is_empty() {
            SweepDue::Now
        } else if !has_posts && !has_users && queues.kinds.iter().all(Vec::is_empty) {
            self.sweep_tasks.are_left.store(false, Ordering::Relaxed);
            SweepDue::Never
        } else if has_posts && ids.idle_posts.is_free() || has_users && ids.idle_users.is_free() {
            SweepDue::Now
        } else {
            SweepDue::Later
        }
    }

    /// Whether likes of an erased user may still be in counts and lists.
    #[must_use]
    pub fn is_erasing(&self) -> bool {
        self.sweep_tasks.are_left() && self.sweep_tasks.queues.lock().is_erasing()
    }

    /// Whether likes of this user, who was erased by id, are still in counts and lists.
    #[must_use]
    pub fn is_erasing_user(&self, user: UserId<'_>) -> bool {
        let (tasks, ids) = (&self.sweep_tasks, &self.store.ids);
        tasks.are_left()
            && ids.find_user(user).is_some_and(|user| tasks.has_erasure_of(user.number))
    }

    /// Begins to search for the users of floors that have arrived with only a pseudonym. The likes of such a user can
    /// be dropped only when the user is found.
    ///
    /// This call does as much work as a sweep of `entries` entries, which finishes the search in a small state. O(1) if
    /// there is no such floor, or if a search is under way.
    #[inline]
    pub fn begin_erased_user_search(&self, entries: usize) {
        let is_new = |queues: &Queues| !queues.has_search && !queues.floors.is_empty();
        let is_due = self.sweep_tasks.are_left() && is_new(&self.sweep_tasks.queues.lock());
        if is_due {
            self.search(&mut self.sweep_tasks.search.lock(), entries);
        }
    }

    /// Compares the users of one post with the floors that came without an id, because voters are about to compare the post.
    /// O(1) if there is no such floor, and else O(entries) at about 100 ns each. A very popular post finishes the search.
    pub fn search_ahead(&self, post: PostId<'_>, kind: Kind<'_>) {
        if !self.sweep_tasks.are_left() || !self.sweep_tasks.queues.lock().is_searching() {
            return;
        }
        let entries = self.store.select(post, kind.or_group().into(), |kinds| {
            let all = Vec::from_iter(kinds.map(|kind| kind.likers));
            let are_few =
                all.iter().map(|likers| likers.entries_len()).sum::<u64>() <= SEARCHED_AHEAD_MAX;
            are_few.then(|| Vec::from_iter(all.into_iter().flat_map(Likers::entries)))
        });
        let Some(entries) = entries else {
            self.search(&mut self.sweep_tasks.search.lock(), usize::MAX);
            return;
        };
        for (user, value) in entries {
            let is_void =
                |floor| !Floors { user: floor, ..Floors::default() }.keeps(value.length());
            if let Some((entry, floor)) = self.floor_of(user, |_| true)
                && is_void(floor)
                && !self.sweep_tasks.has_erasure_of(user)
            {
                self.erase(user, floor, entry);
            }
        }
    }

    /// Lets the kinds go that deletions had emptied before the last call. Until then, [`Self::kinds`] has them.
    pub fn forget_kinds(&self) {
        self.sweep_tasks.add(|Queues { kinds: [young, old], posts, .. }| {
            posts.extend(std::mem::replace(old, std::mem::take(young)));
        });
    }

    fn sweep_queues(&self, mut left: usize) -> Vec<Erased> {
        let (mut search, mut erased, tasks) =
            (self.sweep_tasks.search.lock(), Vec::new(), &self.sweep_tasks);
        left = self.search(&mut search, left);
        let next = || tasks.queues.lock().erasures.front().cloned();
        while let Some(erasure) = next().filter(|_| left > 0) {
            if self.drop_likes(&erasure, &mut left) {
                tasks.queues.lock().erasures.pop_front();
                let likes = erasure.likes.load(Ordering::Relaxed);
                erased.push(Erased { floor: erasure.entry, likes });
            }
        }
        left = self.unlink_cuts(left);
        let ids = &self.store.ids;
        if ids.idle_posts.is_free() {
            let posts = take(&mut tasks.queues.lock().posts, &mut left);
            for post in posts {
                self.remove_post(&mut self.store.write(post.slot()), post);
            }
        }
        if ids.idle_users.is_free() {
            self.remove_users(left);
        }
        erased
    }

    /// Removes up to `max` of the users who were waiting for that.
    pub(crate) fn remove_users(&self, mut max: usize) {
        let users = take(&mut self.sweep_tasks.queues.lock().users, &mut max);
        users.into_iter().for_each(|user| self.remove_user(user));
    }

    /// Unlinks about `left` users from deleted posts. Returns how many more it could have.
    pub(super) fn unlink_cuts(&self, mut left: usize) -> usize {
        let (_alone, queues) = (self.sweep_tasks.unlinking.lock(), &self.sweep_tasks.queues);
        let next = || queues.lock().cuts.front().cloned();
        while let Some((cut, first)) = next().filter(|_| left > 0).as_deref() {
            let from = first.load(Ordering::Relaxed);
            match cut.unlink(&self.store, from, left, |user| self.remove_user(user)) {
                Some(next) => first.store(next, Ordering::Relaxed),
                None => _ = queues.lock().cuts.pop_front(),
            }
            left = left.saturating_sub(cut.len() as usize);
        }
        left
    }

    /// Unlinks all users from the posts that are deleted by now, in steps between which other threads get their turn.
    pub(crate) fn finish_cuts(&self) {
        let last = self.sweep_tasks.queues.lock().cuts.back().map(Arc::downgrade);
        // The cuts are done in order, and each is freed when it is done. So all are done when the last one has no owner.
        while last.as_ref().is_some_and(|last| last.strong_count() > 0)
            && self.unlink_cuts(AT_ONCE_MAX) == 0
        {}
    }

    /// Takes the posts that were deleted out of the order of a user, which is about to be read.
    pub(crate) fn unlink_ahead(&self, user: u32) {
        if self.sweep_tasks.are_left() {
            let cuts = self.sweep_tasks.queues.lock().cuts.clone();
            cuts.iter().for_each(|cut| cut.0.note_ahead(&self.store, user));
        }
    }

    /// Begins to drop the likes of a user under a floor. Returns how many that were so far.
    pub(super) fn erase(&self, user: u32, floor: CausalLength, entry: EntryRef) -> u64 {
        let posts = Mutex::new(self.store.ids.users.links(user));
        let erasure = Erasure { user, floor, entry, posts, likes: AtomicU64::new(0) };
        // Most users have few likes, which go at once. Only a larger erasure leaves a task.
        let is_done = self.drop_likes(&erasure, &mut { AT_ONCE_MAX });
        let likes = erasure.likes.load(Ordering::Relaxed);
        if !is_done {
            self.sweep_tasks.add(|queues| queues.erasures.push_back(Arc::new(erasure)));
        }
        likes
    }

    /// Drops the likes of erased users from one post now, because voters are about to compare it.
    #[inline]
    pub(crate) fn erase_ahead(&self, post: PostId<'_>, kind: Kind<'_>) {
        if !self.sweep_tasks.are_left() {
            return;
        }
        let erasures = self.sweep_tasks.queues.lock().erasures.clone();
        if erasures.is_empty() {
            return;
        }
        let numbers: Vec<u32> = self
            .store
            .select(post, kind.or_group().into(), |kinds| kinds.map(|kind| kind.number).collect());
        for number in numbers {
            let at = PostRef::new(self.slot(post), number);
            erasures.iter().for_each(|erasure| self.drop_like(erasure, at));
        }
    }

    /// Goes through some posts of an erasure, and returns whether it is done.
    fn drop_likes(&self, erasure: &Erasure, left: &mut usize) -> bool {
        let links = take(&mut erasure.posts.lock(), left);
        links.into_iter().for_each(|link| self.drop_like(erasure, PostRef::from_link(link)));
        let is_done = erasure.posts.lock().is_empty();
        if is_done {
            self.remove_user(erasure.user);
        }
        is_done
    }

    fn drop_like(&self, erasure: &Erasure, at: PostRef) {
        let mut writer = self.store.write(at.slot());
        let floors = Floors { user: erasure.floor, ..Floors::default() };
        let value = writer.posts().likers(at.number).get(erasure.user);
        // After a clear or a reopening, the user may have liked the post again. That like is above the floor, and stays.
        let Some(value) = value.filter(|value| !floors.keeps(value.length())) else { return };
        let (ids, mut post, mut user) = (&self.store.ids, Vec::new(), Vec::new());
        let Some((post, kind)) = writer.posts().ids(ids, at.number, &mut post) else { return };
        let user = ids.user(erasure.user, &mut user);
        let target = writer.target(post, kind, [None, Some(at.number)]);
        writer.remove(&target, erasure.user, user.map_or("", |id| id.as_str()).as_bytes(), value);
        mistake!("the floor of a user leaves no removals" => let user = None);
        if let Some(user) = user {
            self.note_removed(Like { post, kind, user }, value);
        }
        erasure.likes.fetch_add(value.liked().into(), Ordering::Relaxed);
        self.remove_post(&mut writer, at);
    }

    /// Compares up to `left` users with the floors that came without an id. Returns how many more it could have.
    fn search(&self, search: &mut Search, mut left: usize) -> usize {
        let (ids, tasks) = (&self.store.ids, &self.sweep_tasks);
        while left > 0 {
            if search.floors.is_empty() {
                let mut queues = tasks.queues.lock();
                *search = Search { floors: std::mem::take(&mut queues.floors), next: (0, 0) };
                search.floors.sort_unstable();
                queues.has_search = !search.floors.is_empty();
                if !queues.has_search {
                    break;
                }
            }
            let (group, first) = search.next;
            let mut end =
                ids.users.end(group).min(first.saturating_add(left.min(AT_ONCE_MAX) as u32));
            let is_searched = |floor: &u32| search.floors.binary_search(floor).is_ok();
            let found = (first..end)
                .find_map(|at| Some((at, self.floor_of(number_of(group, at), is_searched)?)));
            mistake!("the floor of a user leaves earlier likes" => let found = None);
            if let Some((position, (entry, floor))) = found {
                let user = number_of(group, position);
                left = left.saturating_sub(ids.users.links_len(user).min(AT_ONCE_MAX));
                self.erase(user, floor, entry);
                end = position + 1;
            }
            left = left.saturating_sub((end - first).div_ceil(4) as usize);
            search.next = if end < ids.users.end(group) { (group, end) } else { (group + 1, 0) };
            if search.next.0 == GROUPS {
                self.settled(&std::mem::take(&mut search.floors));
            }
        }
        left
    }

    /// The first floor of a user whose number `is_wanted`, and the highest length of all the user's floors.
    fn floor_of(
        &self,
        user: u32,
        is_wanted: impl FnMut(&u32) -> bool,
    ) -> Option<(EntryRef, CausalLength)> {
        let floors = self.user_floors.read();
        self.store.ids.with_user(user, |id| {
            Some((EntryRef::of_user_floor(floors.numbers_of(id).find(is_wanted)?), floors.of(id)))
        })?
    }

    /// Removes a post that nothing uses, now or later.
    pub(super) fn remove_post(&self, writer: &mut Writer<'_>, post: PostRef) {
        if !writer.remove_unused(post.number) {
            self.sweep_tasks.add(|queues| queues.posts.push(post));
        }
    }

    /// Removes a user who has no links, now or later.
    fn remove_user(&self, user: u32) {
        let ids = &self.store.ids;
        let id = (ids.users.links_len(user) == 0).then(|| ids.with_user(user, <[u8]>::to_vec));
        let Some(id) = id.flatten() else { return };
        let floor = if self.has_user_floors() {
            self.user_floors.read().of(&id)
        } else {
            CausalLength::UNTOUCHED
        };
        match ids.remove_user(user, &id, is_closed(floor)) {
            None => return self.sweep_tasks.check_users([user]),
            Some(false) => return,
            Some(true) => {}
        }
        self.store.liked_posts.remove(user.into());
        // Also for a user who is only idle, because a later erasure would not find that user.
        self.store.pages.cache.clear();
        if is_closed(floor) {
            self.forgot(&id);
        }
    }
}

impl Queues {
    fn is_erasing(&self) -> bool {
        !self.erasures.is_empty() || self.is_searching()
    }

    const fn is_searching(&self) -> bool {
        !self.floors.is_empty() || self.has_search
    }
}

/// Takes up to `left` items from the end of a list, and counts them.
fn take<T>(list: &mut Vec<T>, left: &mut usize) -> Vec<T> {
    let start = list.len().saturating_sub(*left);
    *left -= list.len() - start;
    if start == 0 { std::mem::take(list) } else { list.split_off(start) }
}
