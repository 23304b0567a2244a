//! The times of the users in a bitmap, in the order of the users.
//!
//! A time is found by its rank: how many users are before it. The times are in blocks, so that an insertion moves some
//! kilobytes and not those of a million users.

use roaring::RoaringBitmap;

use crate::algebra::value::Time;
use crate::storage::records::reserve;

/// The most times in a block.
const BLOCK_LEN_MAX: usize = 512;

/// The times of all users of a bitmap. It is empty until one of them is known.
#[derive(Clone, Debug, Default)]
pub(crate) struct TimeColumn(Vec<Block>);

#[derive(Clone, Debug)]
struct Block {
    /// The block has the times of the users from this number up to the next block. It is 0 for the first one.
    first: u32,
    /// No time in the block is later.
    newest: Option<Time>,
    times: Vec<Option<Time>>,
}

impl TimeColumn {
    /// The column of some users, whose times must be in the same order.
    pub(crate) fn new(users: &RoaringBitmap, times: impl Iterator<Item = Option<Time>>) -> Self {
        let (mut blocks, mut is_known): (Vec<Block>, bool) = (Vec::new(), false);
        for (user, time) in users.iter().zip(times) {
            is_known |= time.is_some();
            match blocks.last_mut().filter(|last| last.times.len() < BLOCK_LEN_MAX) {
                Some(last) => last.insert(last.times.len(), time),
                None => {
                    let first = if blocks.is_empty() { 0 } else { user };
                    blocks.push(Block::new(first, vec![time]));
                }
            }
        }
        Self(if is_known { blocks } else { Vec::new() })
    }

    /// The time of a user, who must be in the bitmap.
    pub(crate) fn get(&self, users: &RoaringBitmap, user: u32) -> Option<Time> {
        let block = &self.0[self.block_of(user)?];
        block.times[rank(users, block, user)]
    }

    /// Adds the time of a user who has just been added to the bitmap.
    pub(crate) fn insert(&mut self, users: &RoaringBitmap, user: u32, time: Option<Time>) {
        let Some(at) = self.block_of(user) else {
            if time.is_some() {
                // It is the first one that is known.
                *self = Self::new(users, users.iter().map(|other| time.filter(|_| other == user)));
            }
            return;
        };
        let rank = rank(users, &self.0[at], user);
        self.0[at].insert(rank, time);
        if self.0[at].times.len() > BLOCK_LEN_MAX {
            self.split(users, at);
        }
    }

    /// Removes and returns the time of a user who is about to be removed from the bitmap.
    pub(crate) fn remove(&mut self, users: &RoaringBitmap, user: u32) -> Option<Time> {
        let at = self.block_of(user)?;
        let rank = rank(users, &self.0[at], user);
        let time = self.0[at].times.remove(rank);
        if self.0[at].times.is_empty() && at > 0 {
            self.0.remove(at);
        }
        time
    }

    /// No time is later.
    pub(crate) fn newest(&self) -> Option<Time> {
        self.0.iter().filter_map(|block| block.newest).max()
    }

    /// Calls `visit` with times that include all from `since` on. It skips the blocks that have only earlier ones.
    pub(crate) fn visit_since(&self, since: Time, mut visit: impl FnMut(&[Option<Time>])) {
        let blocks = self.0.iter().filter(|block| block.newest >= Some(since));
        blocks.for_each(|block| visit(&block.times));
    }

    /// The times of the users from `first` on. It never ends.
    pub(crate) fn iter_from(
        &self,
        users: &RoaringBitmap,
        first: u32,
    ) -> impl Iterator<Item = Option<Time>> {
        let at = self.block_of(first).unwrap_or(0);
        let skipped = self.0.get(at).map_or(0, |block| rank(users, block, first));
        let times = self.0[at..].iter().flat_map(|block| block.times.iter().copied());
        times.skip(skipped).chain(std::iter::repeat(None))
    }

    /// The block of a user. `None` if there are no blocks.
    fn block_of(&self, user: u32) -> Option<usize> {
        self.0.partition_point(|block| block.first <= user).checked_sub(1)
    }

    /// Most users are new ones with high numbers. So the first part of the last block stays nearly full.
    fn split(&mut self, users: &RoaringBitmap, at: usize) {
        let len = self.0[at].times.len();
        let keep = if at + 1 == self.0.len() { len - len / 8 } else { len / 2 };
        let first = users.range(self.0[at].first..).nth(keep).expect("a block has as many users");
        let times = self.0[at].times.split_off(keep);
        self.0[at].times.shrink_to_fit();
        self.0[at].newest = self.0[at].times.iter().copied().max().flatten();
        self.0.insert(at + 1, Block::new(first, times));
    }
}

impl Block {
    fn new(first: u32, times: Vec<Option<Time>>) -> Self {
        Self { first, newest: times.iter().copied().max().flatten(), times }
    }

    fn insert(&mut self, rank: usize, time: Option<Time>) {
        if self.times.len() == self.times.capacity() {
            reserve(&mut self.times, 4);
        }
        self.times.insert(rank, time);
        self.newest = self.newest.max(time);
    }
}

/// The number of users in a block before this one.
fn rank(users: &RoaringBitmap, block: &Block, user: u32) -> usize {
    // This reads only the range. `range_cardinality` would count twice from the start of a bitmap of 8 KiB.
    users.range(block.first..user).count()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn a_column_is_a_map_from_users_to_times() {
        let (mut users, mut times) = (RoaringBitmap::new(), TimeColumn::default());
        let mut model: BTreeMap<u32, Option<Time>> = BTreeMap::new();
        let mut random = 1u32;
        for step in 0..40_000u32 {
            random = random.wrapping_mul(0x0019_660d).wrapping_add(0x3c6e_f35f);
            // First all times are unknown. Half of the users come in order, and every fifth leaves again.
            let user = if step % 2 == 0 { step * 3 } else { random >> 14 };
            let time = Time::new(if step < 2_000 { 0 } else { random >> 20 });
            if let Some(held) = model.get(&user) {
                assert_eq!(times.get(&users, user), *held);
                assert_eq!(times.remove(&users, user), *held);
                users.remove(user);
                model.remove(&user);
            } else {
                users.insert(user);
                times.insert(&users, user, time);
                model.insert(user, time);
            }
            assert!(step >= 2_000 || times.0.is_empty(), "unknown times take no memory");
        }
        let all = |times: &TimeColumn| Vec::from_iter(times.iter_from(&users, 0).take(model.len()));
        assert!(all(&times).iter().eq(model.values()));
        let later = model.range(50_000..).map(|(_, &time)| time);
        assert!(later.zip(times.iter_from(&users, 50_000)).all(|(one, other)| one == other));
        let (since, mut recent) = (Time::new(4_090), 0);
        let count = |block: &[_]| recent += block.iter().filter(|&&time| time >= since).count();
        times.visit_since(since.unwrap(), count);
        assert_eq!(recent, model.values().filter(|&&time| time >= since).count());
        assert!(times.0.iter().all(|block| block.times.len() <= BLOCK_LEN_MAX));
        assert!(times.0.len() > 10, "{} blocks", times.0.len());
        let rebuilt = TimeColumn::new(&users, times.iter_from(&users, 0));
        assert_eq!(all(&rebuilt), all(&times));
        assert!(model.iter().all(|(&user, &time)| rebuilt.get(&users, user) == time));
    }
}
