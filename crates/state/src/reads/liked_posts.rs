//! The posts that a user likes, page by page, the newest like first.
//!
//! A user with many likes keeps their [order](crate::indexes::orders) once it was read, so each read here takes
//! O(log likes), plus what it returns.

use crate::algebra::id::{Kind, UserId};
use crate::algebra::value::Time;
use crate::indexes::sorted::{List, Sorted, Timed};
use crate::state::State;
use crate::storage::prefetch::GROUP_LEN;
use crate::storage::slot::PostRef;

/// A post that a user likes, and since when, if that is known.
pub type TimedPost = (String, Option<Time>);

impl State {
    /// The work before the likes of a user can be read. O(1).
    #[must_use]
    pub fn work_of_user(&self, user: UserId<'_>, kind: Kind<'_>) -> u64 {
        let Some(user) = self.store.ids.find_user(user).filter(|user| user.has_many) else {
            return 0;
        };
        let links = self.store.ids.users.links_len(user.number);
        self.store.histories.work(self.store.history_key(user.number, kind), links as u64)
            + self.chores.cuts_len()
    }

    /// How many posts a user likes.
    #[must_use]
    pub fn liked_posts_count(&self, user: UserId<'_>, kind: Kind<'_>) -> u64 {
        self.sorted_posts(user, kind, |sorted| sorted.len() as u64)
    }

    /// The first `limit` posts after `after` that a user likes, the newest like first, and those last whose time is
    /// unknown. Posts with the same time are sorted by the bytes of their ids.
    #[must_use]
    pub fn liked_posts(
        &self,
        user: UserId<'_>,
        kind: Kind<'_>,
        after: Option<(Option<Time>, &str)>,
        limit: usize,
    ) -> Vec<TimedPost> {
        self.sorted_posts(user, kind, |sorted| {
            let page = sorted.newest(after, limit);
            let (mut posts, mut id) = (Vec::with_capacity(page.len()), Vec::new());
            for group in page.chunks(GROUP_LEN) {
                self.store.prefetch_posts(group.iter().map(|&(_, post)| post));
                posts.extend(group.iter().filter_map(|&(at, post)| {
                    id.clear();
                    self.append_post(post, &mut id)?;
                    Some((std::str::from_utf8(&id).ok()?.to_owned(), at))
                }));
            }
            posts
        })
    }

    /// Calls `read` with the sorted likes of a user.
    fn sorted_posts<T: Default>(
        &self,
        user: UserId<'_>,
        kind: Kind<'_>,
        read: impl FnOnce(&Sorted<'_, PostRef>) -> T,
    ) -> T {
        let store = &self.store;
        let Some(user) = store.ids.find_user(user) else { return T::default() };
        let _posts = store.ids.idle_posts.hold();
        let load = || self.likes_of(user.number, kind);
        let id_of = &|post, id: &mut Vec<u8>| self.append_post(post, id);
        if !user.has_many {
            return read(&List::new(load(), id_of).with_ids(id_of));
        }
        let key = store.history_key(user.number, kind);
        let order = store.histories.get(key, store.ids.users.links_len(user.number));
        self.unlink_ahead(user.number);
        store.histories.read((key, &order), load, id_of, read)
    }

    /// The posts that a user likes now, in no order. One that was cleared and liked again can occur twice.
    fn likes_of(&self, user: u32, kind: Kind<'_>) -> Vec<Timed<PostRef>> {
        let links = self.store.ids.users.links(user);
        let mut likes = Vec::with_capacity(links.len());
        for group in links.chunks(GROUP_LEN) {
            let group = group.iter().map(|&link| PostRef::from_link(link));
            self.store.prefetch_posts(group.clone());
            likes.extend(group.filter_map(|post| {
                let posts = &self.store.slots[post.slot()].read().posts;
                let (_, likers) = posts.get(post.number).filter(|(name, _)| name.is_of(kind))?;
                Some((likers.get(user).filter(|value| value.liked())?.at(), post))
            }));
        }
        likes
    }

    fn append_post(&self, post: PostRef, id: &mut Vec<u8>) -> Option<()> {
        self.store.slots[post.slot()].read().posts.append_id(&self.store.ids, post.number, id)
    }
}
