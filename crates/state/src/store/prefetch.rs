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
use crate::algebra::id::{Kind, Like, PostId};
use crate::storage::names::NamesByNumber;
use crate::storage::posts::{Found, Name, Posts, SplitPost};
use crate::storage::prefetch::{GROUP_LEN, prefetch};
use crate::storage::slot::PostRef;
use crate::storage::table::Key;
use crate::store::Store;

/// Where the store has a post.
#[derive(Clone, Copy, Default)]
struct Place<'a> {
    slot: usize,
    id: SplitPost<'a>,
    key: Option<Key<'a>>,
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
        let mut hashes = [0; GROUP_LEN];
        let mut len = 0;
        for user in without_repeats(likes.clone().map(|like| like.user)) {
            hashes[len] = self.ids.user_key(user).hash;
            len += 1;
        }
        self.ids.users.prefetch_hashes(hashes[..len].iter().copied());
        self.locate(without_repeats(likes.map(|like| like.post)), &mut [Place::default(); _]);
    }

    /// Calls `read` with one kind of each post in turn, while the slot of that post is locked. Each id is hashed only once.
    pub(crate) fn read_each<'a>(
        &self,
        posts: &[PostId<'a>],
        kind: Kind<'_>,
        mut read: impl FnMut(PostId<'a>, Found<'_>, &Posts),
    ) {
        let mut places = [Place::default(); GROUP_LEN];
        for group in posts.chunks(GROUP_LEN) {
            self.locate(group.iter().copied(), &mut places);
            for (&post, place) in group.iter().zip(&places) {
                let posts = &self.slots[place.slot].read().posts;
                read(post, posts.find_by_key(&self.ids, place.key.as_ref(), kind), posts);
            }
        }
    }

    /// Writes the place of each post to `places`, and prefetches the records of the posts.
    fn locate<'a>(
        &self,
        posts: impl Iterator<Item = PostId<'a>>,
        places: &mut [Place<'a>; GROUP_LEN],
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
        for place in &mut *places {
            place.key = place.id.key(&self.ids);
            if let Some(key) = &place.key {
                self.slots[place.slot].read().posts.table.prefetch_cell(key.hash);
            }
        }
        let mut guesses = [None; GROUP_LEN];
        for (guess, place) in guesses.iter_mut().zip(&*places) {
            if let Some(key) = &place.key {
                *guess = self.slots[place.slot].read().posts.table.guess(key.hash);
            }
        }
        for (guess, place) in guesses.into_iter().zip(&*places) {
            if let Some(post) = guess {
                let slot = self.slots[place.slot].read();
                slot.posts.table.records.prefetch_record(post);
                slot.bounds.prefetch(post);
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
