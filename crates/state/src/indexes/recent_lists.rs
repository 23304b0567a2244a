//! The sorted lists that were last used, one for each post, so that clients that read one post sort it once.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

/// The slot and the number of a post.
pub(crate) type Post = (usize, u32);

/// Up to `MAX` lists by post, each with the time when it was last used.
pub(crate) struct RecentLists<T, const MAX: usize>(Mutex<Lists<T>>);

struct Lists<T> {
    clock: u64,
    by_post: BTreeMap<Post, (u64, Arc<T>)>,
}

impl<T, const MAX: usize> Default for RecentLists<T, MAX> {
    fn default() -> Self {
        Self(Mutex::new(Lists { clock: 0, by_post: BTreeMap::new() }))
    }
}

impl<T, const MAX: usize> RecentLists<T, MAX> {
    pub(crate) fn get(&self, post: Post) -> Option<Arc<T>> {
        let Lists { clock, by_post } = &mut *self.0.lock();
        let (used, list) = by_post.get_mut(&post)?;
        *clock += 1;
        *used = *clock;
        Some(list.clone())
    }

    /// Keeps a list. Returns the post whose list had to go for it. O(lists).
    pub(crate) fn put(&self, post: Post, list: Arc<T>) -> Option<Post> {
        let Lists { clock, by_post } = &mut *self.0.lock();
        *clock += 1;
        by_post.insert(post, (*clock, list));
        if by_post.len() <= MAX {
            return None;
        }
        let (&oldest, _) = by_post.iter().min_by_key(|(_, (used, _))| *used)?;
        by_post.remove(&oldest);
        Some(oldest)
    }

    /// Replaces the lists for which `change` returns another one.
    pub(crate) fn update(&self, change: impl Fn(&T) -> Option<T>) {
        for (_, list) in self.0.lock().by_post.values_mut() {
            if let Some(changed) = change(list) {
                *list = Arc::new(changed);
            }
        }
    }
}
