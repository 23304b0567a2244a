//! Prefetching for batches of likes.
//!
//! Looking up a like takes up to nine memory accesses: the index cell, the offset and the record, of the user, the post and
//! its folder. In a large state these cache misses are most of the cost. For a batch of likes they can overlap: the first access
//! is prefetched for all likes, then the second for all, and so on. When each like is then looked up, its data is in the cache.
//!
//! Source: S. Chen, A. Ailamaki, P. Gibbons and T. Mowry, "Improving hash join performance through prefetching",
//! ICDE 2004 (group prefetching).

use std::array;

use crate::algebra::entry::Entry;
use crate::algebra::id::{Kind, Like, PostId, UserId};
use crate::storage::names::NamesByNumber;
use crate::storage::posts::{Found, Name, Posts, SplitPost};
use crate::storage::prefetch::{GROUP_LEN, prefetch};
use crate::storage::slot::PostRef;
use crate::storage::table::Key;
use crate::store::{Slot, Store};

/// Where the store has a post.
#[derive(Clone, Copy, Default)]
struct Place<'a> {
    slot: usize,
    id: SplitPost<'a>,
    key: Option<Key<'a>>,
    /// The record that probably is that of the post.
    guess: Option<u32>,
}

impl Store {
    /// Yields the same likes or entries in the same order, and prefetches what the store holds of them.
    pub(crate) fn prefetch<'a, E: Copy + Into<Entry<'a>>, T>(
        &self,
        likes: impl Iterator<Item = (E, T)>,
    ) -> impl Iterator<Item = (E, T)> {
        let mut likes = likes.fuse();
        // Filled in place, because most batches have one like: moving an array for 16 would cost more than it saves.
        let mut group: [Option<(E, T)>; GROUP_LEN] = array::from_fn(|_| None);
        let mut at = 0;
        std::iter::from_fn(move || {
            if group.get(at).is_none_or(Option::is_none) {
                group.iter_mut().zip(&mut likes).for_each(|(to, like)| *to = Some(like));
                at = 0;
                // There is nothing to overlap for a single like.
                if group[1].is_some() {
                    let entries = group.iter().flatten();
                    self.prefetch_group(entries.filter_map(|&(entry, _)| entry.into().like()));
                }
            }
            at += 1;
            group[at - 1].take()
        })
    }

    fn prefetch_group<'a>(&self, likes: impl Iterator<Item = Like<'a>> + Clone) {
        self.prefetch_users(likes.clone().map(|like| like.user));
        let posts = without_repeats(likes.map(|like| like.post));
        self.locate(posts, &mut [Place::default(); _], |slot, post| slot.bounds.prefetch(post));
    }

    /// Prefetches at most [`GROUP_LEN`] users.
    fn prefetch_users<'a>(&self, users: impl Iterator<Item = UserId<'a>>) {
        let mut hashes = [0; GROUP_LEN];
        let mut len = 0;
        for user in without_repeats(users) {
            hashes[len] = self.ids.user_key(user).hash;
            len += 1;
        }
        self.ids.users.prefetch_hashes(hashes[..len].iter().copied());
    }

    /// Calls `read` with one kind of the post of each item in turn, while the slot of that post is locked. The id of each
    /// post is hashed only once. If an item also has a user, that user is prefetched too.
    pub(crate) fn read_each<'a, T>(
        &self,
        items: &[T],
        ids_of: impl Fn(&T) -> (PostId<'a>, Option<UserId<'a>>),
        kind: Kind<'_>,
        mut read: impl FnMut(&T, Found<'_>, &Posts),
    ) {
        // There is nothing to overlap for a single post.
        if let [item] = items {
            return self.read(ids_of(item).0, kind, |found, posts| read(item, found, posts));
        }
        let mut places = [Place::default(); GROUP_LEN];
        let mut last_user: Option<UserId<'a>> = None;
        for group in items.chunks(GROUP_LEN) {
            self.locate(group.iter().map(|item| ids_of(item).0), &mut places, |_, _| {});
            let of_known_posts =
                group.iter().zip(&places).filter(|(_, place)| place.guess.is_some());
            let users = of_known_posts.filter_map(|(item, _)| ids_of(item).1);
            self.prefetch_users(users.filter(|&user| {
                last_user.replace(user).is_none_or(|last_user| !last_user.is_same_text(user))
            }));
            for (item, place) in group.iter().zip(&places) {
                let posts = &self.slots[place.slot].read().posts;
                read(item, posts.find_by_key(&self.ids, place.key.as_ref(), kind), posts);
            }
        }
    }

    /// Writes the place of each post to `places`, and prefetches the records of the posts. Each step reads only what the
    /// step before has prefetched. `prefetch_more` gets the slot and the number of each record.
    fn locate<'a>(
        &self,
        posts: impl Iterator<Item = PostId<'a>>,
        places: &mut [Place<'a>; GROUP_LEN],
        prefetch_more: impl Fn(&Slot, u32),
    ) {
        let mut len = 0;
        for (place, post) in places.iter_mut().zip(posts) {
            place.slot = self.slot_of(post);
            place.id = SplitPost::new(&self.ids, post);
            prefetch(&self.slots[place.slot]);
            len += 1;
        }
        let places = &mut places[..len];
        let hashes = places.iter().filter_map(|place| Some(place.id.folder.as_ref()?.hash));
        self.ids.folders.prefetch_hashes(hashes);
        // A thread that holds several slots must not wait for one. So the post of a busy slot is not prefetched.
        let slots: [_; GROUP_LEN] =
            array::from_fn(|at| self.slots[places.get(at)?.slot].try_read());
        slots.iter().flatten().for_each(|slot| slot.posts.table.prefetch_pages());
        for (place, slot) in places.iter_mut().zip(&slots) {
            place.key = place.id.key(&self.ids);
            if let (Some(key), Some(slot)) = (&place.key, slot) {
                slot.posts.table.prefetch_cell(key.hash);
            }
        }
        for (place, slot) in places.iter_mut().zip(&slots) {
            let both = place.key.as_ref().zip(slot.as_ref());
            place.guess = both.and_then(|(key, slot)| slot.posts.table.guess(key.hash));
        }
        for (place, slot) in places.iter().zip(&slots) {
            if let (Some(post), Some(slot)) = (place.guess, slot) {
                slot.posts.table.records.prefetch_record(post);
                prefetch_more(slot, post);
            }
        }
    }

    /// Prefetches the records of some posts.
    pub(crate) fn prefetch_posts(&self, posts: impl Iterator<Item = PostRef> + Clone) {
        let slot = |post: PostRef| self.slots[post.slot()].read();
        posts.clone().for_each(|post| slot(post).posts.table.records.prefetch_offset(post.number));
        posts.for_each(|post| slot(post).posts.table.records.prefetch_record(post.number));
    }

    /// Prefetches the records of at most [`GROUP_LEN`] posts, and the folders that begin their ids.
    pub(crate) fn prefetch_post_ids(&self, posts: impl Iterator<Item = PostRef> + Clone) {
        self.prefetch_posts(posts.clone());
        let mut folders = [None; GROUP_LEN];
        for (folder, post) in folders.iter_mut().zip(posts) {
            let slot = self.slots[post.slot()].read();
            let name =
                slot.posts.table.records.get(post.number).map(|record| Name::read(record.name));
            if let Some(Name::Post(number, _)) = name {
                *folder = number;
            }
        }
        self.ids.folders.prefetch(folders.iter().flatten().copied());
    }
}

/// Skips each item that equals the one before. A batch often has many likes of one user, or many of one post.
fn without_repeats<T: Copy + PartialEq>(items: impl Iterator<Item = T>) -> impl Iterator<Item = T> {
    let mut last = None;
    items.filter(move |&item| last.replace(item) != Some(item))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::algebra::length::CausalLength;
    use crate::state::{Keys, State};

    #[test]
    fn likes_come_out_unchanged_and_in_order() {
        let state = State::new(Keys::for_tests());
        let name = |n: usize| (format!("post-{}", n % 70), format!("user-{}", n / 3));
        for len in (0..=2 * GROUP_LEN + 1).chain([1_000]) {
            let names: Vec<(String, String)> = (0..len).map(name).collect();
            let likes = names.iter().map(|(post, user)| Like::new(post, "like", user).unwrap());
            let mut seen = 0;
            for (like, number) in state.prefetch(likes.zip(0..)) {
                assert_eq!((like.post.as_str(), like.user.as_str(), number), {
                    let (post, user) = &names[seen];
                    (post.as_str(), user.as_str(), seen)
                });
                let _ = state.raise(like, |_| Some(CausalLength::LIKED_ONCE));
                seen += 1;
            }
            assert_eq!(seen, len);
        }
    }
}
