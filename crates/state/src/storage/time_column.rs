//! The times of the users in a bitmap, in the order of the users.
//!
//! A time is found by its rank: how many users are before it. The times are in blocks, so that an insertion moves some
//! kilobytes and not those of a million users.

use roaring::RoaringBitmap;

use crate::algebra::value::Time;

/// The most times in a block.
const BLOCK_LEN_MAX: usize = 1_024;

/// Fewer users of a block than this are found one by one.
const FEW: usize = 16;

/// The times of all users of a bitmap. It is empty until one of them is known.
#[derive(Clone, Debug, Default)]
pub(crate) struct TimeColumn(Vec<Block>);

#[derive(Clone, Debug)]
struct Block {
    /// The block has the times of the users from this number up to the next block. It is 0 for the first one.
    first: u32,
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
                    blocks.push(Block { first, times: vec![time] });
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

    /// Removes the time of a user who is about to be removed from the bitmap.
    pub(crate) fn remove(&mut self, users: &RoaringBitmap, user: u32) {
        let Some(at) = self.block_of(user) else { return };
        let rank = rank(users, &self.0[at], user);
        self.0[at].times.remove(rank);
        if self.0[at].times.is_empty() && at > 0 {
            self.0.remove(at);
        }
    }

    /// The users whose time `is_wanted`.
    pub(crate) fn users_at(
        &self,
        users: &RoaringBitmap,
        is_wanted: impl Fn(Option<Time>) -> bool,
    ) -> Vec<(u32, Option<Time>)> {
        if self.0.is_empty() {
            let all = users.iter().map(|user| (user, None));
            return all.filter(|&(_, time)| is_wanted(time)).collect();
        }
        let (mut wanted, mut before) = (Vec::new(), 0);
        for block in &self.0 {
            let times = &block.times;
            match times.iter().filter(|&&time| is_wanted(time)).count() {
                0 => {}
                // To find a few users by their ranks is faster than to read all of the block.
                count if count < FEW => {
                    let ranked = (before..).zip(times).filter(|&(_, &time)| is_wanted(time));
                    let user = |rank| users.select(rank).expect("each time has a user");
                    wanted.extend(ranked.map(|(rank, &time)| (user(rank), time)));
                }
                _ => {
                    let timed = users.range(block.first..).zip(times);
                    let timed = timed.filter(|&(_, &time)| is_wanted(time));
                    wanted.extend(timed.map(|(user, &time)| (user, time)));
                }
            }
            before += times.len() as u32;
        }
        wanted
    }

    /// Calls `visit` with the time of each of these users, who are those of the column.
    pub(crate) fn for_each(&self, users: &RoaringBitmap, mut visit: impl FnMut(Option<Time>)) {
        if self.0.is_empty() {
            (0..users.len()).for_each(|_| visit(None));
        }
        self.0.iter().flat_map(|block| &block.times).for_each(|&time| visit(time));
    }

    /// All times. It ends early if none is known.
    pub(crate) fn iter(&self) -> impl Iterator<Item = Option<Time>> {
        self.0.iter().flat_map(|block| block.times.iter().copied())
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
        self.0.insert(at + 1, Block { first, times });
    }
}

impl Block {
    /// Grows by an eighth: a vector that doubles would waste a third of the memory.
    fn insert(&mut self, rank: usize, time: Option<Time>) {
        if self.times.len() == self.times.capacity() {
            self.times.reserve_exact(4.max(self.times.len() / 8));
        }
        self.times.insert(rank, time);
    }
}

/// The number of users in a block before this one.
fn rank(users: &RoaringBitmap, block: &Block, user: u32) -> usize {
    users.range_cardinality(block.first..user) as usize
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
                times.remove(&users, user);
                users.remove(user);
                model.remove(&user);
            } else {
                users.insert(user);
                times.insert(&users, user, time);
                model.insert(user, time);
            }
            assert!(step >= 2_000 || times.0.is_empty(), "unknown times take no memory");
        }
        assert!(times.iter().eq(model.values().copied()));
        assert!(times.0.iter().all(|block| block.times.len() <= BLOCK_LEN_MAX));
        assert!(times.0.len() > 10, "{} blocks", times.0.len());
        let rebuilt = TimeColumn::new(&users, times.iter());
        assert!(rebuilt.iter().eq(times.iter()));
        assert!(model.iter().all(|(&user, &time)| rebuilt.get(&users, user) == time));
    }
}
