//! Prefetching for batches of likes.
//!
//! Looking up a like takes about eight dependent memory accesses: the index cell of the user, the user's id, the same
//! for the post, its user set, its list. In a large state these cache misses are most of the cost. For a batch of likes
//! they can overlap: the first access is prefetched for all likes, then the second for all, and so on. When
//! [`State::raise`] then looks up each like, its data is in the cache.
//!
//! Source: S. Chen, A. Ailamaki, P. Gibbons and T. Mowry, "Improving hash join performance through prefetching",
//! ICDE 2004 (group prefetching).

use std::array;

use crate::algebra::entry::Entry;
use crate::algebra::id::Like;
use crate::state::State;
use crate::storage::interner::UserIndex;
use crate::storage::prefetch::GROUP_LEN;

/// The progress of the lookup of one like.
#[derive(Clone, Copy, Default)]
struct Lookup {
    user_hash: u64,
    post_hash: u64,
    slot: usize,
    /// Probably the user and the post: only six bits of their hashes are compared.
    user: Option<UserIndex>,
    post: Option<u32>,
}

impl State {
    /// Yields the same likes or entries in the same order, and prefetches what the state holds of them.
    pub fn prefetch<'a, E: Copy + Into<Entry<'a>>, T>(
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
        let mut group = [Lookup::default(); GROUP_LEN];
        let mut len = 0;
        for (lookup, like) in group.iter_mut().zip(likes) {
            *lookup = Lookup {
                user_hash: self.codec.hash(like.user.as_str()),
                post_hash: self.codec.hash(like.post.as_str()),
                slot: self.slot(like.post),
                ..Lookup::default()
            };
            self.users.prefetch_cell(lookup.user_hash);
            self.slots[lookup.slot].read().prefetch_cell(lookup.post_hash);
            len += 1;
        }
        let group = &mut group[..len];
        for lookup in &mut *group {
            lookup.user = self.users.guess(lookup.user_hash);
            lookup.user.iter().for_each(|&user| self.users.prefetch_offset(user));
            lookup.post = self.slots[lookup.slot].read().prefetch_set(lookup.post_hash);
        }
        for lookup in group {
            if let Some(user) = lookup.user {
                self.users.prefetch_id(user);
            }
            if let Some(post) = lookup.post {
                self.slots[lookup.slot].read().prefetch_post(post);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::algebra::length::CausalLength;
    use crate::state::Keys;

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
