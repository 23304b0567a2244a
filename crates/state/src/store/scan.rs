//! Reads the entries of a slot in blocks that span posts.
//!
//! Most posts have only a few likes, and the id of each user is somewhere else in memory. A reader that goes post by post
//! therefore waits for one cache miss after the other. With a block, the reader can prefetch many users at once.

use std::ops::{ControlFlow, Range};

use crate::algebra::id::UserId;
use crate::algebra::value::Value;
use crate::encoding::digest::Digests;
use crate::storage::ids::Ids;
use crate::storage::names::NamesByNumber;
use crate::storage::posts::Posts;
use crate::storage::short_id::TextBuffer;
use crate::store::{KIND_FLOOR, Store, floor_entries, floor_of};

/// How many users are prefetched together.
const PREFETCHED_USERS: usize = 32;

/// The entries of a block, for readers that have no other limit. This many entries stay in the cache of the processor.
pub(crate) const BLOCK_ENTRIES: usize = 1_024;

/// An entry with numbers in place of its ids.
#[derive(Clone, Copy)]
pub(crate) struct Numbered {
    /// The number of the post's record in its slot.
    pub(crate) post: u32,
    /// The number of the user, or the number that stands for a floor.
    pub(crate) user: u32,
    pub(crate) value: Value,
}

impl Numbered {
    pub(crate) const fn is_floor(&self) -> bool {
        self.user >= KIND_FLOOR
    }
}

/// A position in the entries of a slot. They are sorted by post and then by user, with the floors of a post last.
#[derive(Clone, Copy, Default)]
pub(crate) struct Scan {
    pub(crate) post: u32,
    /// The last user of this post that was read.
    pub(crate) after: Option<u32>,
}

impl Scan {
    /// Replaces `block` by up to `max` further entries. Returns whether there were any.
    pub(crate) fn read(&mut self, posts: &Posts, max: usize, block: &mut Vec<Numbered>) -> bool {
        block.clear();
        while self.post < posts.end() {
            if self.read_post(posts, max, block).is_break() {
                break;
            }
            *self = Self { post: self.post + 1, after: None };
        }
        !block.is_empty()
    }

    /// Appends the rest of the present post, and breaks when the block is full.
    #[inline]
    fn read_post(
        &mut self,
        posts: &Posts,
        max: usize,
        block: &mut Vec<Numbered>,
    ) -> ControlFlow<()> {
        let Self { post, after } = *self;
        let Some((name, likers)) = posts.get(post) else { return ControlFlow::Continue(()) };
        let mut push = |user, value| {
            block.push(Numbered { post, user, value });
            if block.len() < max {
                return ControlFlow::Continue(());
            }
            self.after = Some(user);
            ControlFlow::Break(())
        };
        likers.try_for_each(after.map_or(0, |user| user.saturating_add(1)), &mut push)?;
        if let Some(kind) = name.kind() {
            for (floor, length) in floor_entries(likers.floors(), kind) {
                if Some(floor) > after {
                    push(floor, length.into())?;
                }
            }
        }
        ControlFlow::Continue(())
    }
}

/// The ids of the users in a block, as one text. It is much faster to check that text for UTF-8 than each short id.
pub(crate) struct UsersOfBlock {
    text: String,
    /// Where the text has the id of each entry. The id of a floor is empty, and so is that of a user who was removed.
    ranges: Vec<Range<usize>>,
}

impl UsersOfBlock {
    /// The entries of a block for [`Self::read`]. The more users a group has in it, the fewer locks and waits there are.
    pub(crate) const ENTRIES: usize = 4_096;

    pub(crate) fn read(ids: &Ids, block: &[Numbered]) -> Self {
        let (mut bytes, mut ranges) = (Vec::new(), vec![0..0; block.len()]);
        let likes = block.iter().enumerate().filter(|(_, entry)| !entry.is_floor());
        let mut buffer = TextBuffer::default();
        ids.users.read_many(likes.map(|(index, entry)| (index, entry.user)), |index, name| {
            let id = ids.prefixes.decode(name, &mut buffer).unwrap_or_default();
            ranges[index] = bytes.len()..bytes.len() + id.len();
            bytes.extend_from_slice(id);
        });
        Self { text: String::from_utf8(bytes).expect("ids are checked when they come in"), ranges }
    }

    /// The user of each entry.
    pub(crate) fn iter(&self) -> impl Iterator<Item = Option<UserId<'_>>> {
        self.ranges.iter().map(|range| UserId::new(&self.text[range.clone()]).ok())
    }
}

/// Yields the entries of a block, and prefetches the ids of their users.
pub(crate) fn with_prefetched_users<'a>(
    users: &'a impl NamesByNumber,
    block: &'a [Numbered],
) -> impl Iterator<Item = &'a Numbered> {
    block.chunks(PREFETCHED_USERS).flat_map(|group| {
        users.prefetch(group.iter().filter(|entry| !entry.is_floor()).map(|entry| entry.user));
        group
    })
}

impl Store {
    /// Computes the digests of each entry in a block of `posts`. They are `None` if the post or the user was removed.
    pub(crate) fn for_each_digest(
        &self,
        users: &impl NamesByNumber,
        posts: &Posts,
        block: &[Numbered],
        mut visit: impl FnMut(&Numbered, Option<Digests>),
    ) {
        let (mut entries, mut post_id) = (with_prefetched_users(users, block), Vec::new());
        let mut user_id = TextBuffer::default();
        for of_post in block.chunk_by(|one, next| one.post == next.post) {
            let ids = posts.ids(&self.ids, of_post[0].post, &mut post_id);
            let hasher = ids.map(|(post, kind)| (post, kind, self.hasher(post, kind)));
            for entry in entries.by_ref().take(of_post.len()) {
                let digests = hasher.as_ref().and_then(|&(post, kind, ref hasher)| {
                    if entry.is_floor() {
                        let floor = floor_of(post, kind, entry.user);
                        Some(self.floor_digests(floor, entry.value.length()))
                    } else {
                        users.with_name(entry.user, |name| {
                            let id = self.ids.prefixes.decode(name, &mut user_id)?;
                            Some(hasher.digests(id, entry.value))
                        })?
                    }
                });
                visit(entry, digests);
            }
        }
    }
}
