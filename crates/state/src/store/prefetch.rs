//! Prefetching for batches of likes.
//!
//! Looking up a like takes six dependent memory accesses: the index cell, the offset and the record, of both the user and the
//! post. In a large state these cache misses are most of the cost. For a batch of likes they can overlap: the first access
//! is prefetched for all likes, then the second for all, and so on. When each like is then looked up, its data is in the cache.
//!
//! Source: S. Chen, A. Ailamaki, P. Gibbons and T. Mowry, "Improving hash join performance through prefetching",
//! ICDE 2004 (group prefetching).

use std::array;

use crate::algebra::entry::Entry;
use crate::algebra::id::Like;
use crate::storage::names::group_of;
use crate::storage::posts::post_key;
use crate::storage::prefetch::GROUP_LEN;
use crate::storage::slot::PostRef;
use crate::store::Store;

/// The progress of the lookup of one like.
#[derive(Clone, Copy, Default)]
struct Lookup {
    user_hash: u64,
    post_hash: u64,
    slot: usize,
    /// Probably the user and the post: only six bits of their hashes are compared.
    user: Option<u32>,
    post: Option<u32>,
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
                    self.prefetch_group(
                        group.iter().flatten().filter_map(|&(it, _)| it.into().like()),
                    );
                }
            }
            at += 1;
            group[at - 1].take()
        })
    }

    fn prefetch_group<'a>(&self, likes: impl Iterator<Item = Like<'a>>) {
        let (mut group, mut len, users) = ([Lookup::default(); GROUP_LEN], 0, &self.ids.users);
        for (lookup, like) in group.iter_mut().zip(likes) {
            let user_hash = self.ids.user_key(like.user).hash;
            let post_hash = post_key(&self.ids, like.post).map_or(0, |key| key.hash);
            *lookup = Lookup { user_hash, post_hash, slot: self.slot_of(like.post), ..*lookup };
            users.with_table(group_of(user_hash), |table| table.prefetch_cell(user_hash));
            self.slots[lookup.slot].read().posts.table.prefetch_cell(post_hash);
            len += 1;
        }
        for lookup in &mut group[..len] {
            let hash = lookup.user_hash;
            lookup.user = users.with_table(group_of(hash), |table| table.guess(hash));
            lookup.post = self.slots[lookup.slot].read().posts.table.guess(lookup.post_hash);
        }
        for &Lookup { user_hash, slot, user, post, .. } in &group[..len] {
            if let Some(user) = user {
                users.with_table(group_of(user_hash), |table| table.records.prefetch_record(user));
            }
            if let Some(post) = post {
                let slot = self.slots[slot].read();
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
