//! The posts that each user ever liked: the other direction of [`crate::storage::likers`].
//!
//! The index holds references to the entries of the state, not copies. A like that was removed keeps its reference,
//! because its entry stays too. The index is never sent: a node derives it from what it gets from clients and peers. Only
//! its own [memory image](crate::image) contains it.
//!
//! ```text
//! 4 bytes per user     0: no post. An odd number: one post. An even number: where the list begins in the heap
//! list                 varint bytes of the posts, post*, free bytes
//! post                 varint (number of the post << 11 | is of another kind than the default one << 10 | slot)
//! ```
//!
//! A list that outgrows its space moves to the end of the heap and leaves a hole. When the heap is full, all lists move
//! into a new one without holes.

use parking_lot::Mutex;

use crate::encoding::codec::{Reader, put_varint};
use crate::storage::id_arena::reserve_one;
use crate::storage::interner::UserIndex;

pub(crate) mod image;

const SHARDS: u32 = 64;

const SLOT_BITS: u32 = 10;

/// A post that a user ever liked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PostRef(u64);

/// The posts of all users. A user's shard is locked while the slot of a post is locked, and never the reverse.
pub(crate) struct UserPosts(Box<[Mutex<Shard>]>);

#[derive(Clone, Default)]
struct Shard {
    /// What the table above says, by the number of the user within the shard.
    users: Vec<u32>,
    heap: Vec<u8>,
    /// The bytes of the heap that belong to lists.
    used: usize,
    /// The posts that came and went since a memory image was begun, with the number of the user within the shard.
    changed: Option<Vec<(u32, PostRef)>>,
}

impl PostRef {
    pub(crate) fn new(slot: usize, number: u32, is_default_kind: bool) -> Self {
        let kind = u64::from(!is_default_kind) << SLOT_BITS;
        Self(u64::from(number) << (SLOT_BITS + 1) | kind | slot as u64)
    }

    pub(crate) const fn slot(self) -> usize {
        self.0 as usize & ((1 << SLOT_BITS) - 1)
    }

    /// The number of the post in its slot.
    pub(crate) const fn number(self) -> u32 {
        (self.0 >> (SLOT_BITS + 1)) as u32
    }

    pub(crate) const fn is_default_kind(self) -> bool {
        self.0 >> SLOT_BITS & 1 == 0
    }
}

impl Default for UserPosts {
    fn default() -> Self {
        Self((0..SHARDS).map(|_| Mutex::default()).collect())
    }
}

impl UserPosts {
    /// Adds a post to those of a user. It must be a new one. O(posts of the user) bytes at most, O(1) on average.
    pub(crate) fn push(&self, user: UserIndex, post: PostRef) {
        self.0[(user.0 % SHARDS) as usize].lock().push((user.0 / SHARDS) as usize, post);
    }

    /// Removes posts from those of their users. It reads each user's list once: O(posts of these users).
    pub(crate) fn remove(&self, mut likes: Vec<(UserIndex, PostRef)>) {
        likes.sort_unstable();
        for of_user in likes.chunk_by(|(one, _), (other, _)| one == other) {
            let (user, _) = of_user[0];
            let mut shard = self.0[(user.0 % SHARDS) as usize].lock();
            let user = (user.0 / SHARDS) as usize;
            for &(_, post) in of_user {
                shard.remember(user, post);
            }
            shard.retain(user, |post| of_user.binary_search_by_key(&post, |&(_, it)| it).is_err());
        }
    }

    /// Replaces the posts of a user. O(posts of the user).
    pub(crate) fn replace(&self, user: UserIndex, posts: impl Iterator<Item = PostRef>) {
        let mut shard = self.0[(user.0 % SHARDS) as usize].lock();
        let user = (user.0 / SHARDS) as usize;
        for post in shard.take(user) {
            shard.remember(user, post);
        }
        posts.for_each(|post| shard.push(user, post));
    }

    /// The bytes of the posts of a user. O(1).
    pub(crate) fn bytes_of(&self, user: UserIndex) -> usize {
        let shard = self.0[(user.0 % SHARDS) as usize].lock();
        match shard.users.get((user.0 / SHARDS) as usize) {
            Some(&at) if at != 0 && at % 2 == 0 => shard.list((at >> 1) as usize - 1).1,
            _ => 0,
        }
    }

    /// The posts of a user, in the order in which they were added.
    pub(crate) fn of(&self, user: UserIndex) -> Vec<PostRef> {
        self.0[(user.0 % SHARDS) as usize].lock().of((user.0 / SHARDS) as usize)
    }
}

impl Shard {
    #[inline]
    fn remember(&mut self, user: usize, post: PostRef) {
        if let Some(changed) = &mut self.changed {
            changed.push((user as u32, post));
        }
    }

    fn push(&mut self, user: usize, post: PostRef) {
        self.remember(user, post);
        while self.users.len() <= user {
            reserve_one(&mut self.users);
            self.users.push(0);
        }
        match self.users[user] {
            0 if post.0 < 1 << 31 => self.users[user] = (post.0 as u32) << 1 | 1,
            0 => self.insert(user, &[post]),
            one if one % 2 == 1 => self.insert(user, &[PostRef(u64::from(one >> 1)), post]),
            at => self.append((at >> 1) as usize - 1, user, post),
        }
    }

    /// Shortens a list where it is. The rest of its space becomes a hole.
    fn retain(&mut self, user: usize, is_kept: impl Fn(PostRef) -> bool) {
        let head = self.users.get(user).copied().unwrap_or(0);
        let mut kept = Vec::new();
        for post in self.take(user).into_iter().filter(|&post| is_kept(post)) {
            put_varint(&mut kept, post.0);
        }
        if kept.is_empty() {
            return;
        }
        self.users[user] = head;
        if head.is_multiple_of(2) {
            let mut list = Vec::new();
            put_varint(&mut list, kept.len() as u64);
            list.extend_from_slice(&kept);
            self.heap[(head >> 1) as usize - 1..][..list.len()].copy_from_slice(&list);
            self.used += space_for(list.len());
        }
    }

    fn take(&mut self, user: usize) -> Vec<PostRef> {
        let posts = self.of(user);
        let head = self.users.get_mut(user).map_or(0, std::mem::take);
        if head != 0 && head.is_multiple_of(2) {
            let at = (head >> 1) as usize - 1;
            let (start, len) = self.list(at);
            self.used -= space_for(start + len - at);
        }
        posts
    }

    fn of(&self, user: usize) -> Vec<PostRef> {
        match self.users.get(user) {
            None | Some(0) => Vec::new(),
            Some(one) if one % 2 == 1 => vec![PostRef(u64::from(one >> 1))],
            Some(at) => {
                let (head, len) = self.list((at >> 1) as usize - 1);
                let mut posts = Reader::new(&self.heap[head..head + len]);
                let next =
                    || (!posts.is_at_end()).then(|| posts.varint().expect("lists are whole"));
                std::iter::from_fn(next).map(PostRef).collect()
            }
        }
    }

    /// Where the posts of a list begin, and their bytes.
    fn list(&self, at: usize) -> (usize, usize) {
        let len = Reader::new(&self.heap[at..]).varint().expect("a list begins with its length");
        (at + varint_len(len), len as usize)
    }

    /// Adds a list for a user who has none in the heap.
    fn insert(&mut self, user: usize, posts: &[PostRef]) {
        let mut bytes = Vec::new();
        posts.iter().for_each(|post| put_varint(&mut bytes, post.0));
        self.insert_bytes(user, &bytes);
    }

    fn insert_bytes(&mut self, user: usize, posts: &[u8]) {
        self.users[user] = 0;
        let bytes = space_for(varint_len(posts.len() as u64) + posts.len());
        if self.heap.capacity() - self.heap.len() < bytes {
            self.compact(bytes);
        }
        let at = self.heap.len();
        put_varint(&mut self.heap, posts.len() as u64);
        self.heap.extend_from_slice(posts);
        self.heap.resize(at + bytes, 0);
        self.used += bytes;
        self.users[user] = list_at(at);
    }

    /// Appends a post to the list at this offset.
    fn append(&mut self, at: usize, user: usize, post: PostRef) {
        let (start, len) = self.list(at);
        let (end, more) = (start + len, varint_len(post.0));
        let space = space_for(end - at);
        let mut posts = Vec::new();
        if varint_len((len + more) as u64) == start - at && end + more <= at + space {
            put_varint(&mut posts, (len + more) as u64);
            put_varint(&mut posts, post.0);
            let (head, post) = posts.split_at(start - at);
            self.heap[at..start].copy_from_slice(head);
            self.heap[end..end + more].copy_from_slice(post);
            return;
        }
        posts.extend_from_slice(&self.heap[start..end]);
        put_varint(&mut posts, post.0);
        self.used -= space;
        self.insert_bytes(user, &posts);
    }

    /// Copies all lists into a new heap, with space for `more` bytes and an eighth of the used ones.
    fn compact(&mut self, more: usize) {
        let room = (self.used / 8).max(self.users.len() / 4);
        let mut heap = Vec::with_capacity(self.used + more + room);
        for at in 0..self.users.len() {
            let user = self.users[at];
            if user != 0 && user.is_multiple_of(2) {
                let list = (user >> 1) as usize - 1;
                let (start, len) = self.list(list);
                self.users[at] = (heap.len() as u32 + 1) << 1;
                heap.extend_from_slice(&self.heap[list..list + space_for(start + len - list)]);
            }
        }
        debug_assert_eq!(heap.len(), self.used);
        self.heap = heap;
    }
}

/// The head of a user whose list is at this offset.
fn list_at(at: usize) -> u32 {
    let at = u32::try_from(at + 1).ok().filter(|&at| at < 1 << 31);
    at.expect("the posts of a shard's users take less than 2 GiB") << 1
}

/// The bytes that a list of `len` bytes takes in the heap: up to an eighth more, to grow.
fn space_for(len: usize) -> usize {
    len.next_multiple_of((len.next_power_of_two() / 8).max(4))
}

const fn varint_len(n: u64) -> usize {
    (u64::BITS - (n | 1).leading_zeros()).div_ceil(7) as usize
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn every_user_has_the_posts_that_were_added() {
        let (posts, mut model) = (UserPosts::default(), BTreeMap::<u32, Vec<PostRef>>::new());
        let mut random = 1u32;
        for step in 0..200_000u32 {
            random = random.wrapping_mul(0x0019_660d).wrapping_add(0x3c6e_f35f);
            // A few users like thousands of posts, and many one or two.
            let user = if step % 3 == 0 { random >> 29 } else { random >> 14 };
            let number = if step % 5 == 0 { random >> 6 } else { step };
            let post = PostRef::new(step as usize % 1_024, number, step % 7 > 0);
            assert_eq!((post.slot(), post.number()), (step as usize % 1_024, number));
            assert_eq!(post.is_default_kind(), step % 7 > 0);
            let of_user = model.entry(user).or_default();
            if step % 11 == 0 && !of_user.is_empty() {
                let removed = of_user.len() / 2..of_user.len().min(of_user.len() / 2 + 3);
                posts.remove(of_user.drain(removed).map(|post| (UserIndex(user), post)).collect());
            }
            posts.push(UserIndex(user), post);
            of_user.push(post);
        }
        assert!(posts.of(UserIndex(u32::MAX)).is_empty());
        for (&user, expected) in &model {
            assert_eq!(&posts.of(UserIndex(user)), expected, "user {user}");
        }
        for shard in &posts.0 {
            let shard = shard.lock();
            assert!(shard.heap.capacity() <= shard.used * 9 / 8 + shard.users.len() / 4 + 20_000);
        }
    }

    #[test]
    fn an_image_remembers_only_the_posts_that_are_removed() {
        let posts = UserPosts::default();
        let likes = (0..1_000).map(|number| (UserIndex(0), PostRef::new(0, number, false)));
        likes.clone().for_each(|(user, post)| posts.push(user, post));
        posts.remember_changes(true);
        posts.remove(likes.step_by(2).collect());
        assert_eq!(posts.of(UserIndex(0)).len(), 500);
        assert_eq!(posts.0[0].lock().changed.as_ref().map(Vec::len), Some(500));
    }

    #[test]
    fn a_list_that_fits_its_space_keeps_it() {
        for len in 1..5_000 {
            let space = space_for(len);
            assert!((len..=len + 3 + len / 4).contains(&space), "{space} bytes for {len}");
            assert_eq!(space_for(space), space);
            assert!(space_for(len - 1) <= space);
            let mut bytes = Vec::new();
            put_varint(&mut bytes, len as u64);
            assert_eq!(bytes.len(), varint_len(len as u64));
        }
    }
}
