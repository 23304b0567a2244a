//! Scans: pages of users or posts in the order of the numbers that a node has given them. No other order is as fast.
//!
//! Only the process that has given the numbers can go on. So a cursor names it, and is invalid at any other one.

use serde::{Deserialize, Serialize};

use super::{GlobalQuery, Query, work_of_sets};
use crate::algebra::id::{Kind, PostId};
use crate::reads::listing::Combination;
use crate::reads::posts::CURSOR_BITS;
use crate::state::State;
use crate::storage::slot::{SLOTS, Slots};

/// A page of ids, and the cursor of the next one, which is 0 at the end. `None` if another process has issued the cursor.
pub type ScannedPage = Option<(Vec<String>, u64)>;

/// The bits of a cursor. Clients in JavaScript, such as node-redis, parse cursors as doubles, which are exact up to 2^53.
const CURSOR_BITS_MAX: u32 = 53;

/// The bits of the position in a cursor of users.
const USER_BITS: u32 = 32;

/// Bytes of ids in one page. The last [`STEP`] ids may exceed it, and still the page fits a message between nodes.
const PAGE_BYTES_MAX: usize = 256 << 10;

/// Ids that are read at once.
const STEP: usize = 1_000;

/// A page of the users who like some posts, all of which are in one shard.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ScanLikers<'a> {
    /// The posts, at least one.
    #[serde(borrow)]
    pub posts: Vec<PostId<'a>>,
    /// The kind of like.
    #[serde(borrow)]
    pub kind: Kind<'a>,
    /// Whether to return those who like all posts, any of them, or only the first one.
    pub combination: Combination,
    /// The cursor of the page, 0 for the first one.
    pub cursor: u64,
    /// The most users. A page with long ids may have fewer.
    pub limit: usize,
}

impl Query for ScanLikers<'_> {
    type Answer = ScannedPage;

    fn work(&self, state: &State) -> u64 {
        let likes = self.posts.iter().map(|&post| state.count(post, self.kind)).sum();
        work_of_sets(likes) + likes.min(self.limit as u64)
    }

    fn answer(&self, state: &State) -> ScannedPage {
        let likers = state.combined(self.posts.iter().copied(), self.kind, self.combination);
        if likers.is_empty() {
            return Some((Vec::new(), 0));
        }
        Cursors::new(state, USER_BITS).page(self.cursor, self.limit, |from, limit| {
            let (users, next) = state.scan(&likers, from as u32, limit);
            (users, next.map(u64::from))
        })
    }
}

post_query!(ScanLikers<'_>; posts);

/// A page of the posts of one shard that have likes of the default kind.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct ScanPosts {
    /// The cursor of the page, 0 for the first one. Its position is that of [`State::scan_posts`].
    pub cursor: u64,
    /// How many posts to read. Those without likes are left out.
    pub limit: usize,
}

impl Query for ScanPosts {
    type Answer = ScannedPage;

    const IS_ABOUT_ALL: bool = true;

    fn work(&self, _: &State) -> u64 {
        (self.limit as u64).saturating_add(SLOTS as u64)
    }

    fn answer(&self, state: &State) -> ScannedPage {
        self.answer_in(state, &Slots::ALL)
    }

    fn answer_in(&self, state: &State, slots: &Slots) -> Self::Answer {
        let read = |from, limit| state.scan_posts(slots, from, limit);
        Cursors::new(state, CURSOR_BITS).page(self.cursor, self.limit, read)
    }
}

/// How many posts have likes of the default kind.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct LikedPostsTotal;

impl Query for LikedPostsTotal {
    type Answer = u64;

    const IS_ABOUT_ALL: bool = true;

    fn answer(&self, state: &State) -> u64 {
        self.answer_in(state, &Slots::ALL)
    }

    fn answer_in(&self, state: &State, slots: &Slots) -> Self::Answer {
        state.liked_posts_total(slots)
    }
}

impl GlobalQuery for LikedPostsTotal {
    fn combine(&self, answers: Vec<u64>) -> u64 {
        answers.iter().sum()
    }
}

/// The cursors of one process. The lower bits are a position, the upper ones stand for the process.
struct Cursors {
    position_bits: u32,
    /// Never 0, so that no cursor is 0.
    process: u64,
}

impl Cursors {
    fn new(state: &State, position_bits: u32) -> Self {
        let processes = (1 << (CURSOR_BITS_MAX - position_bits)) - 1;
        Self { position_bits, process: 1 + state.instance_id() % processes }
    }

    /// Reads up to `limit` ids from a cursor on. `read` gets a position and a number of ids, and returns the next
    /// position.
    fn page(
        &self,
        cursor: u64,
        limit: usize,
        read: impl Fn(u64, usize) -> (Vec<String>, Option<u64>),
    ) -> ScannedPage {
        if cursor != 0 && cursor >> self.position_bits != self.process {
            return None;
        }
        let mut next = Some(cursor & ((1 << self.position_bits) - 1));
        let (mut ids, mut bytes, mut left) = (Vec::new(), 0, limit);
        while let Some(from) = next
            && left > 0
            && bytes < PAGE_BYTES_MAX
        {
            let step = left.min(STEP);
            let (found, after) = read(from, step);
            bytes += found.iter().map(String::len).sum::<usize>();
            ids.extend(found);
            left -= step;
            next = after;
        }
        Some((ids, next.map_or(0, |next| self.process << self.position_bits | next)))
    }
}
