//! Merging many entries of one post at once, as [chunks](crate::reconciliation::chunk) have them.

use crate::algebra::floor::Floors;
use crate::algebra::id::{Kind, PostId};
use crate::algebra::value::Value;
use crate::encoding::digest::PostHasher;
use crate::indexes::user_posts::PostRef;
use crate::mistake;
use crate::state::State;
use crate::storage::interner::UserIndex;
use crate::storage::prefetch::GROUP_LEN;

impl State {
    /// Merges the likes of one post from a [chunk](crate::reconciliation::chunk), and calls `on_new` for each that has changed the
    /// state, in their order.
    pub(crate) fn merge_post(
        &self,
        post: PostId<'_>,
        kind: Kind<'_>,
        entries: &mut Vec<(UserIndex, Value)>,
        mut on_new: impl FnMut(UserIndex, Value),
    ) {
        if entries.is_empty() || kind == Kind::USER_FLOOR || kind == Kind::LIKE_FLOOR {
            return;
        }
        let (key, number) = self.key_to_insert(post, kind);
        let hasher = PostHasher::new(&self.keys.digest, post, kind);
        let mut slot = self.slots[number].write();
        let floors = slot.floors(&key, &self.codec);
        if self.has_floors() {
            let of_users = self.user_floors.read();
            entries.retain(|&(user, value)| {
                let user = of_users.of_index(user);
                mistake!("a chunk brings an erased user back" => let user = floors.user);
                Floors { user, ..floors }.counts(value.length())
            });
        }
        let mut found = slot.find(&key, &self.codec);
        if found.is_none()
            && !slot.posts.likers.has_floors()
            && let Some(sorted) = sorted(entries)
        {
            // When a node restarts, nearly all posts are new. Inserting all users at once is much faster.
            let before = slot.digests.lengths;
            self.for_each_prefetched(entries, |user, value| {
                slot.digests += self.entry_digests(&hasher, user, value);
                on_new(user, value);
            });
            let post = slot.insert(&key, &self.codec);
            let digest = slot.digests.lengths - before;
            let post_ref = PostRef::new(number, post, kind.is_like());
            sorted.iter().for_each(|&(user, _)| self.user_posts.push(user, post_ref));
            return slot.change(post, |likers| likers.fill(post, &sorted, digest));
        }
        self.for_each_prefetched(entries, |user, after| {
            let entry = found.and_then(|post| slot.posts.likers.of(post).entry(user));
            let before = entry.unwrap_or_else(|| floors.length().into());
            if after > before {
                let post = *found.get_or_insert_with(|| slot.insert(&key, &self.codec));
                if entry.is_none() {
                    self.user_posts.push(user, PostRef::new(number, post, kind.is_like()));
                }
                let change = self.entry_digests(&hasher, user, after)
                    - self.entry_digests(&hasher, user, entry.unwrap_or_default());
                let hash = |user, value| self.entry_digests(&hasher, user, value).lengths;
                slot.change(post, |it| it.raise(post, user, (before, after), change.lengths, hash));
                slot.digests += change;
                on_new(user, after);
            }
        });
    }

    /// Calls `visit` for each entry after prefetching the id of its user.
    fn for_each_prefetched(
        &self,
        entries: &[(UserIndex, Value)],
        mut visit: impl FnMut(UserIndex, Value),
    ) {
        for group in entries.chunks(GROUP_LEN) {
            self.users.prefetch_ids(group.iter().map(|&(user, _)| user));
            group.iter().for_each(|&(user, value)| visit(user, value));
        }
    }
}

/// The entries sorted by user. `None` if there are none, or if a user occurs twice.
fn sorted(entries: &[(UserIndex, Value)]) -> Option<Vec<(UserIndex, Value)>> {
    let mut sorted = entries.to_vec();
    sorted.sort_unstable();
    let is_once = sorted.windows(2).all(|pair| pair[0].0 != pair[1].0);
    (is_once && !sorted.is_empty()).then_some(sorted)
}
